//! Measures how fast an empty node fetches and executes an existing chain, and how fast the node restarts afterwards:
//! `cargo bench --bench sync`.
#![allow(clippy::print_stdout, reason = "a benchmark prints its results")]
#![allow(clippy::panic, reason = "a benchmark panics on failure")]
#![allow(clippy::disallowed_methods, reason = "the list in clippy.toml is for the node's own code")]

use std::time::{Duration, Instant};

use ledger_types::signature::Curve;
use tests::lmdb::FILES;
use tests::measure::{Calibration, Figures, Output, Shape, Stand, at_most, ceiling, number_from_env};
use tests::testnet::Testnet;
use tests::wait::wait;

/// A load that saturates the network.
const FULL_BLOCKS: &str = "--batch-size 100 --window 64";
/// A load that produces many small blocks: a few clients, each waiting for one batch to commit before sending the next.
const SMALL_BLOCKS: &str = "--batch-size 1 --window 4";
/// How often the height of the syncing node is checked.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// How long the sync may stall before the benchmark fails.
const PATIENCE: Duration = Duration::from_secs(120);

/// Measures two chains: one created at the peak rate, and one made of small blocks.
fn main() {
    let mut output = Output::new("sync", None);
    let calibration = Calibration::measure();
    output.show("calibration", &[], &[calibration.figures()]);
    let shape = Shape { clusters: 1, nodes: 4 };
    let ceiling = ceiling(calibration.verifications(Curve::Ed25519), shape.all_nodes(), 100);
    for (what, load) in [("a chain of full blocks", FULL_BLOCKS), ("a chain of small blocks", SMALL_BLOCKS)] {
        let mut stand = Stand::new(shape, None);
        stand.fill(number_from_env("DGT_BENCH_ACCOUNTS", 20_000));
        let made = stand.measure(load, at_most(ceiling, shape.all_nodes(), 100));
        output.show(what, &[], &[fetch_and_start(&mut stand, &made)]);
    }
}

/// Wipes the last node and measures how long it takes to catch up. Then measures its startup time after a clean stop
/// and after a kill.
fn fetch_and_start(stand: &mut Stand, made: &Figures) -> Figures {
    let transactions = stand.transactions() as f64;
    let network = stand.network();
    let last = network.len() - 1;
    wait("nothing is pending", || {
        let status = network.status(0);
        if status["pool_batches"] == 0 { Ok(()) } else { Err(status.to_string()) }
    });
    let height = height(network, 0);
    network.wipe(last);
    let fetched = timed(network, last, |network| await_height(network, last, height));
    let rate = transactions / fetched.as_secs_f64();
    let made_at = made.get("committed_per_second").expect("invariant: every run reports this figure");
    let size = |name| std::fs::metadata(network.home(last).file(name)).expect("a node's file").len();
    let mut figures = Figures::from([
        ("chain_blocks", height as f64),
        ("chain_transactions", transactions),
        ("chain_made_at_tx_per_second", made_at),
        ("files_mib", FILES.map(size).iter().sum::<u64>() as f64 / f64::from(1 << 20)),
        ("sync_seconds", fetched.as_secs_f64()),
        ("sync_tx_per_second", rate),
        ("sync_to_made", rate / made_at),
    ]);
    network.wait_node_ready(last);
    drop(network.stop(last));
    add_start(&mut figures, network, last, "start");
    drop(network.kill(last));
    add_start(&mut figures, network, last, "start_after_kill");
    figures
}

/// Starts a node, and adds two durations to `figures`: the time until the node serves requests, and the time until it
/// is ready.
fn add_start(figures: &mut Figures, network: &mut Testnet, index: usize, name: &str) {
    let start = Instant::now();
    network.start_node(index);
    figures.add(format!("{name}_serves_seconds"), start.elapsed().as_secs_f64());
    network.wait_node_ready(index);
    figures.add(format!("{name}_ready_seconds"), start.elapsed().as_secs_f64());
}

/// Starts a node and measures how long it takes for the callback `until` to return.
fn timed(network: &mut Testnet, index: usize, until: impl FnOnce(&Testnet)) -> Duration {
    let start = Instant::now();
    network.start_node(index);
    until(network);
    start.elapsed()
}

fn await_height(network: &Testnet, index: usize, target: u64) {
    let mut reached = 0;
    let mut since = Instant::now();
    loop {
        let now = height(network, index);
        if now >= target {
            return;
        }
        if now > reached {
            (reached, since) = (now, Instant::now());
        }
        assert!(since.elapsed() < PATIENCE, "stuck at height {now} of {target}: {}", network.status(index));
        std::thread::sleep(LOOK_EVERY);
    }
}

fn height(network: &Testnet, index: usize) -> u64 {
    let status = network.status(index);
    let height = status["height"].as_str().and_then(|text| text.parse().ok());
    height.unwrap_or_else(|| panic!("no height in {status}"))
}
