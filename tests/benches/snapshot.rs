//! Benchmarks a snapshot of a chain that `numbered` has generated: `cargo bench --bench snapshot -- FOLDER/CHAIN`.
//! `docs/internals/benchmark.md` explains the method.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::Parser;
use tests::client::Client;
use tests::load::set;
use tests::load::signed;
use tests::load_generator::{self, Options, make_accounts};
use tests::measure::{Output, number_from_env, settled, words};
use tests::node::{Home, Start, folder};
use tokio::runtime::Runtime;

#[derive(Debug, Parser)]
#[command(name = "snapshot")]
struct Arguments {
    /// The folder of a chain that the benchmark `numbered` has generated
    chain: PathBuf,
    /// Append every set of figures to this file, as a line of JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

fn main() -> Result<()> {
    let arguments = Arguments::parse_from(words());
    let mut output = Output::new("snapshot", arguments.json.as_deref());
    let scratch = folder();
    let source = Home::within(&scratch, std::path::absolute(&arguments.chain)?);
    let node = settled(&source, Duration::from_secs(600));
    let client = node.client();
    let accounts = u32::try_from(number_from_env("DGT_BENCH_ACCOUNTS", 1_000_000))?;
    Runtime::new()?.block_on(make_accounts(&load(client, 1), client.head().height, 0..accounts))?;
    let snapshot = |words: &[&str]| {
        let mut command = source.command();
        command.arg("snapshot").args(words).args(["--block", &client.head().id, "--network"]);
        command.arg(source.path().join("etc/network.toml"));
        command
    };

    let seconds = number_from_env("DGT_BENCH_SECONDS", 40);
    let alone = p99_ms(client, seconds)?;
    let mut save = snapshot(&["save", "saved", "--from", client.url()]);
    let (serving, saved) = std::thread::scope(|scope| {
        let serving = scope.spawn(|| p99_ms(client, seconds));
        // The load signs its transactions first.
        let before = client.head().height;
        while client.head().height < before + 50 && !serving.is_finished() {
            std::thread::sleep(Duration::from_millis(50));
        }
        let saved = watch(&mut save);
        (serving.join().expect("the load must not panic"), saved)
    });
    let (serving, (save_seconds, _)) = (serving?, saved?);
    let figures = [
        ("p99_ms", alone),
        ("p99_ms_serving", serving),
        ("p99_ratio", serving / alone),
        ("save_seconds", save_seconds),
    ];
    output.show("serving", &[], &[figures.into()]);
    fs::remove_dir_all(source.scratch("saved"))?;

    let new = Home::within(&scratch, "new");
    let (install_seconds, install_mib) =
        watch(snapshot(&["install", client.url()]).arg("--home").arg(new.path()))?;
    node.stop();
    fs::create_dir_all(new.path().join("keys"))?;
    for name in ["vote.priv", "net.priv"] {
        fs::copy(source.path().join("keys").join(name), new.path().join("keys").join(name))?;
    }
    let began = Instant::now();
    let node = Start::new(&new).arg("--trust-vote-store").serve();
    node.client().commit(&signed(&[set("installed", 1)]));
    let vote_seconds = install_seconds + began.elapsed().as_secs_f64();
    p99_ms(node.client(), 5)?;
    let figures = [
        ("install_seconds", install_seconds),
        ("seconds_to_first_vote", vote_seconds),
        ("install_anonymous_mib", install_mib),
        ("node_anonymous_mib", anonymous_mib(node.pid() as u32).context("the node has ended")?),
    ];
    node.stop();
    output.show("installing", &[], &[figures.into()]);
    Ok(())
}

fn load(client: &Client, seconds: u64) -> Options {
    let load =
        format!("load --url {} --batch-size 10 --rate 2000 --warm-up 1 --seconds {seconds}", client.url());
    Options::parse_from(load.split(' '))
}

fn p99_ms(client: &Client, seconds: u64) -> Result<f64> {
    let report = Runtime::new()?.block_on(load_generator::run(load(client, seconds)))?;
    ensure!(report.whole_run.rejected + report.whole_run.undecided == 0, "{report}");
    Ok(report.measured.latency.context("no batch was committed")?.p99_ms)
}

/// Runs a command, and returns its seconds and the most anonymous memory that it was seen to have.
fn watch(command: &mut Command) -> Result<(f64, f64)> {
    let began = Instant::now();
    let mut child = command.stdout(Stdio::null()).spawn()?;
    let mut most = 0.0;
    while child.try_wait()?.is_none() {
        most = anonymous_mib(child.id()).map_or(most, |now| now.max(most));
        std::thread::sleep(Duration::from_millis(20));
    }
    ensure!(child.wait()?.success(), "{command:?} failed");
    Ok((began.elapsed().as_secs_f64(), most))
}

/// `None` once the process has ended.
fn anonymous_mib(pid: u32) -> Option<f64> {
    let status = tests::process::status(pid.try_into().ok()?)?;
    Some(status.rssanon? as f64 / 1024.0)
}
