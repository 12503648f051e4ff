//! Benchmarks long chains stored in numbered files: `cargo bench --bench numbered -- FOLDER CHAIN..`.
//! `docs/internals/benchmark.md` explains the method and the figures.
#![allow(clippy::print_stdout, reason = "a benchmark prints")]

use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::Parser;
use ledger::store::free_bytes;
use tests::client::Client;
use tests::load_generator::{self, Options};
use tests::long_chain::{BATCH_SIZE, TRANSACTIONS_PER_BLOCK, generate};
use tests::measure::{Figures, Output, number_from_env, per_second, settled, words};
use tests::node::{Home, folder};
use tests::random::Random;

/// A file with ids of transactions sampled from the whole chain. It is written last, so its presence also shows that
/// the chain is complete.
const SAMPLE: &str = "sample.txt";
/// The disk space used by one generated transaction.
const TRANSACTION_BYTES: u64 = 720;
/// The part of `TRANSACTION_BYTES` that is stored in a receipts file.
const RECEIPT_BYTES: u64 = 160;
/// The disk space that must stay free when the chains are generated. The measurements add about a GiB to each chain.
const SPARE_BYTES: u64 = 4 << 30;
const READERS: u64 = 8;
const STARTS: usize = 5;

#[derive(Debug, Parser)]
#[command(name = "numbered")]
struct Arguments {
    /// Folder in which the chains are kept; missing chains are generated
    folder: PathBuf,
    /// Chains to measure, each written as TRANSACTIONSxPAIRS, such as 5000000x21. A pair is a block file and its
    /// receipts file. Each chain is compared with the first
    #[arg(required = true)]
    chains: Vec<Chain>,
    /// Generate the chains, but do not measure them
    #[arg(long)]
    generate: bool,
    /// Folder on another file system in which to store closed receipts files, for when the main disk is too small
    #[arg(long, value_name = "FOLDER")]
    spill: Option<PathBuf>,
    /// Maximum time to wait for a node to finish checking its files, in seconds
    #[arg(long, default_value_t = 600)]
    settle: u64,
    /// Append every set of figures to this file, as a line of JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

#[derive(Clone, Debug)]
struct Chain {
    name: String,
    transactions: u64,
    pairs: u64,
}

impl FromStr for Chain {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self> {
        let (transactions, pairs) = text.split_once('x').context("expected TRANSACTIONSxPAIRS")?;
        Ok(Self { name: text.to_owned(), transactions: transactions.parse()?, pairs: pairs.parse()? })
    }
}

fn main() -> Result<()> {
    let arguments = Arguments::parse_from(words());
    let homes =
        arguments.chains.iter().map(|chain| prepare(&arguments.folder, arguments.spill.as_deref(), chain));
    let homes = homes.collect::<Result<Vec<_>>>()?;
    if arguments.generate {
        return Ok(());
    }
    let mut runs = vec![Vec::new(); homes.len()];
    // Measure the chains round-robin, so that changes in the machine's speed affect them all equally.
    for _ in 0..STARTS {
        runs.iter_mut().zip(&homes).for_each(|(runs, home)| runs.push(measure_start(home)));
    }
    let nodes: Vec<_> =
        homes.iter().map(|home| settled(home, Duration::from_secs(arguments.settle))).collect();
    // Measure all reads before any commits. Otherwise one node's commits would still keep the disk busy while the next
    // node's reads are measured.
    for measure in [measure_reads, |_: &Home, client: &Client| measure_commits(client)] {
        for _ in 0..number_from_env("DGT_BENCH_RUNS", 3) {
            for ((runs, home), node) in runs.iter_mut().zip(&homes).zip(&nodes) {
                runs.push(measure(home, node.client())?);
            }
        }
    }
    nodes.into_iter().for_each(|node| drop(node.stop()));
    report(&arguments, &runs);
    Ok(())
}

fn report(arguments: &Arguments, runs: &[Vec<Figures>]) {
    let mut output = Output::new("numbered", arguments.json.as_deref());
    let first_name = &arguments.chains[0].name;
    let first = output.show(first_name, &[], &runs[0]);
    for (chain, runs) in arguments.chains.iter().zip(runs).skip(1) {
        let summary = output.show(&chain.name, &[], runs);
        let ratios = ["committed_per_second", "reads_per_second", "start_ms"]
            .map(|name| (name, summary.median(name) / first.median(name)));
        output.show(&format!("{} relative to {first_name}", chain.name), &[], &[ratios.into()]);
    }
}

fn prepare(within: &Path, spill: Option<&Path>, chain: &Chain) -> Result<Home> {
    let home = Home::within(&folder(), std::path::absolute(within)?.join(&chain.name));
    if home.path().join(SAMPLE).exists() {
        return Ok(home);
    }
    ensure!(!home.path().exists(), "{} is incomplete; remove it", home.path().display());
    let began = Instant::now();
    std::fs::create_dir_all(within)?;
    let mut room = free_bytes(within)?.saturating_sub(SPARE_BYTES);
    let spill = spill.map(|spill| std::path::absolute(spill.join(&chain.name))).transpose()?;
    if let Some(spill) = &spill {
        std::fs::create_dir_all(spill)?;
        let file_bytes = (chain.transactions * RECEIPT_BYTES / chain.pairs.max(1)).max(1);
        room += (free_bytes(spill)? / file_bytes).min(chain.pairs.saturating_sub(1)) * file_bytes;
    }
    let transactions = chain.transactions.min(room / TRANSACTION_BYTES);
    if transactions < chain.transactions {
        println!("  {}: the disk has room for only {transactions} transactions", chain.name);
    }
    let sample = generate(&home, transactions / TRANSACTIONS_PER_BLOCK, chain.pairs, spill.as_deref())?;
    std::fs::write(home.path().join("etc/dgt.toml"), "store.file_mib = 0\n")?;
    std::fs::write(home.path().join(SAMPLE), sample.iter().map(|id| format!("{id}\n")).collect::<String>())?;
    let bytes = std::fs::read_dir(home.data())?
        .map(|file| Ok(file?.path().metadata()?.len()))
        .sum::<Result<u64>>()?;
    println!(
        "  {}: generated in {:.0?}, {} bytes per transaction",
        chain.name,
        began.elapsed(),
        bytes / transactions
    );
    Ok(home)
}

fn measure_start(home: &Home) -> Figures {
    let began = Instant::now();
    let node = home.start();
    let elapsed = began.elapsed();
    node.stop();
    Figures::from([("start_ms", elapsed.as_secs_f64() * 1e3)])
}

fn seconds() -> u64 {
    number_from_env("DGT_BENCH_SECONDS", 10)
}

/// Reads the receipts of random transactions. For each read, the node does one lookup by id and one by height.
fn measure_reads(home: &Home, client: &Client) -> Result<Figures> {
    let sample = std::fs::read_to_string(home.path().join(SAMPLE))?;
    let ids: Vec<_> = sample.lines().collect();
    let height = client.head().height;
    let read = &|reader| {
        let client = Client::new(client.url());
        let mut random = Random::new(height * READERS + reader);
        per_second(Duration::from_secs(seconds()) / 2, || {
            let id = ids[random.index(ids.len())];
            let receipts = client.get(&format!("/receipts?id={id}"));
            assert!(receipts["data"][0].to_string().contains(id), "{receipts}");
        })
    };
    let rate = std::thread::scope(|scope| {
        let readers: Vec<_> = (0..READERS).map(|reader| scope.spawn(move || read(reader))).collect();
        readers.into_iter().map(|reader| reader.join().expect("no read may fail")).sum()
    });
    Ok(Figures::from([
        ("reads_per_second", rate),
        ("generated_transactions", (ids.len() as u64 * BATCH_SIZE) as f64),
    ]))
}

fn measure_commits(client: &Client) -> Result<Figures> {
    let seconds = seconds();
    let supply = number_from_env("DGT_BENCH_SUPPLY", 30_000) * (seconds + 2);
    let load = format!(
        "load --url {} --batch-size 100 --warm-up 2 --seconds {seconds} --transactions {supply}",
        client.url()
    );
    let report = tokio::runtime::Runtime::new()?
        .block_on(load_generator::run(Options::parse_from(load.split(' '))))?;
    ensure!(report.whole_run.rejected + report.whole_run.undecided == 0, "{report}");
    Ok(Figures::from([
        ("committed_per_second", report.measured.committed_per_second),
        ("measured_seconds", report.measured.seconds),
    ]))
}
