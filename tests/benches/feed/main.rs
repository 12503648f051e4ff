//! Benchmarks the PostgreSQL mirror: `cargo bench --bench feed`. `docs/internals/benchmark.md` explains the figures.
#![allow(
    clippy::print_stdout,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]

mod catch_up;
mod delay;
mod profile;

use std::path::PathBuf;

use clap::Parser;
use ledger_types::signature::Curve;
use tests::feed::{Feed, feed_command};
use tests::measure::{Calibration, Figures, Output, Shape, Stand, at_most, ceiling, number_from_env, words};
use tests::postgres::Postgres;

use profile::Profile;

const MIRROR: &str = "mirror";

#[derive(Debug, Parser)]
#[command(name = "feed")]
struct Arguments {
    /// The network's shape, as CLUSTERSxNODES
    #[arg(long, default_value = "1x4")]
    shape: Shape,
    /// Number of batches in flight while peak throughput is measured
    #[arg(long, default_value_t = 64)]
    window: u32,
    /// Append every set of figures to this file, as a line of JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

fn main() {
    let Arguments { shape, window, json } = Arguments::parse_from(words());
    let mut output = Output::new("feed", json.as_deref());
    let calibration = Calibration::measure();
    output.show("calibration", &[], &[calibration.figures()]);
    let mut show = |part: &str, runs: &[Figures]| output.show(part, &[("part", part.to_owned())], runs);
    let postgres = Postgres::start_durable();
    let mut stand = Stand::new(shape, None);
    stand.fill(number_from_env("DGT_BENCH_ACCOUNTS", 20_000));
    let nodes = shape.all_nodes();
    let supply = at_most(ceiling(calibration.verifications(Curve::Ed25519), nodes, 100), nodes, 100);
    let peak = figure(
        &stand.measure(&format!("--batch-size 100 --window {window}"), supply),
        "committed_per_second",
    );

    let catching_up = show("catching up", &[catch_up::transactions(&postgres, &mut stand)]);
    let half = format!("--batch-size 100 --rate {:.0}", peak / 2.0);
    let runs = Vec::from_iter(
        (0..number_from_env("DGT_BENCH_RUNS", 3)).map(|_| in_step(&postgres, &mut stand, &half)),
    );
    let in_step = show("in step at half load", &runs);
    drop(stand);
    show("catching up on a container", &[catch_up::container_rows(&postgres)]);

    for (summary, name, goal, met) in [
        (&catching_up, "feed_to_copy", "at least 0.7", 0.7..=f64::MAX),
        (&in_step, "p99_with_to_without", "at most 1.2", 0.0..=1.2),
        (&in_step, "delay_p50_ms", "at most 100", 0.0..=100.0),
    ] {
        let value = summary.median(name);
        let verdict =
            if met.contains(&value) { "met" } else { "MISSED; see the cpu_us_per_tx profile above" };
        println!("{name} {value:.2}, goal {goal}: {verdict}");
    }
}

/// Runs a load three times: without a feed, with a feed, and again with the feed while sampling how far the mirror
/// lags. Sampling needs its own run because it puts extra load on the node.
fn in_step(postgres: &Postgres, stand: &mut Stand, load: &str) -> Figures {
    let without = stand.measure(load, 0.0);
    let source = stand.network().client(0).clone();
    let mut feed =
        Feed::start(&mut feed_command(stand.network().home(0), source.url(), &postgres.url(MIRROR)));
    feed.await_output("in step");
    postgres.psql(MIRROR, "CHECKPOINT");
    let profile = Profile::start(postgres, &feed, stand.network().pids());
    let before = stand.transactions();
    let with = stand.measure(load, 0.0);
    let mut figures = profile.per("tx", (stand.transactions() - before) as f64);
    let delays = delay::sample(&source, &postgres.url(MIRROR), || drop(stand.measure(load, 0.0)));
    let [p99_without, p99_with] = [&without, &with].map(|run| figure(run, "latency_p99_ms"));
    figures.add("committed_per_second", figure(&with, "committed_per_second"));
    figures.add("p99_without_ms", p99_without);
    figures.add("p99_with_ms", p99_with);
    figures.add("p99_with_to_without", p99_with / p99_without);
    figures.add("delay_samples", delays.len() as f64);
    for percent in [50, 90] {
        figures.add(format!("delay_p{percent}_ms"), delays[delays.len() * percent / 100].as_secs_f64() * 1e3);
    }
    figures
}

fn figure(figures: &Figures, name: &str) -> f64 {
    figures.get(name).expect("invariant: every run reports this figure")
}
