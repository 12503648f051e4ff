//! Measures how costs scale: `cargo bench --bench growth [-- PARTS..] [--large]`. The parts are `accounts`,
//! `nodes`, `payloads`, `sync`, `replica`, `epochs` and `history`; `docs/internals/benchmark.md` explains the figures.
#![allow(
    clippy::print_stdout,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]
#![allow(clippy::disallowed_methods, reason = "the list in clippy.toml is for the node's own code")]

mod epochs;
mod history;
mod replica;
mod sync;

use std::path::PathBuf;

use clap::{Parser, ValueEnum};
use ledger_types::signature::Curve;
use tests::measure::{Calibration, Figures, Output, Shape, Stand, at_most, ceiling, number_from_env, words};

/// The default number of accounts in every part of the benchmark except `accounts`. `DGT_BENCH_ACCOUNTS` overrides it.
const ACCOUNTS: u32 = 20_000;
/// The numbers of accounts at which the benchmark's `accounts` part takes measurements.
const SIZES: [u32; 2] = [100_000, 1_000_000];
/// The account count that `--large` adds to `SIZES`. That run takes hours and needs about 50 GB.
const LARGE: u32 = 10_000_000;
/// The networks for the `nodes` part, as (clusters, nodes per cluster). The last two have the same total number of
/// nodes.
const SHAPES: [(u16, u16); 5] = [(1, 1), (1, 2), (1, 4), (1, 8), (2, 4)];
/// The payload sizes in bytes for the `payloads` part.
const PAYLOADS: [u32; 3] = [100, 1_000, 10_000];
/// The load for all parts except `payloads`. It saturates every network in `SHAPES`.
const LOAD: &str = "--batch-size 100 --window 64";
/// The load generator's options for large payloads. The window is smaller, because all batches in flight must fit into
/// a node's pool.
const LOAD_OF_LARGE: &str = "--batch-size 100 --window 32";

#[derive(Debug, Parser)]
#[command(name = "growth")]
struct Arguments {
    /// Parts to measure
    #[arg(value_enum, default_values = ["accounts", "nodes", "payloads", "sync", "replica", "epochs"])]
    parts: Vec<Part>,
    /// Network for the `accounts` part, as CLUSTERSxNODES
    #[arg(long, default_value = "1x4")]
    shape: Shape,
    /// Also run the benchmark with ten million accounts
    #[arg(long)]
    large: bool,
    /// Append every set of figures to this file, as a line of JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Part {
    /// Cost of a transaction as the number of accounts grows
    Accounts,
    /// Cost of a transaction as the number of nodes grows
    Nodes,
    /// Cost of a transaction as the payload grows
    Payloads,
    /// Sync rate of a wiped node, and startup time with a long chain
    Sync,
    /// Catch-up rate of a new replica, and commit latency with and without a replica
    Replica,
    /// Length of the pause at an epoch boundary, time to add a node, and time to rotate all keys
    Epochs,
    /// Commit rate of one node under Docker resource limits as its chain grows; takes half an hour and is not run by
    /// default
    History,
}

fn main() {
    let arguments = Arguments::parse_from(words());
    let mut output = Output::new("growth", arguments.json.as_deref());
    let calibration = Calibration::measure();
    output.show("calibration", &[], &[calibration.figures()]);
    let mut growth = Growth { output, verifications: calibration.verifications(Curve::Ed25519) };
    for part in &arguments.parts {
        match part {
            Part::Accounts => growth.accounts(arguments.shape, arguments.large),
            Part::Nodes => growth.nodes(),
            Part::Payloads => growth.payloads(),
            Part::Sync => sync::measure(&mut growth),
            Part::Replica => replica::measure(&mut growth),
            Part::Epochs => epochs::measure(&mut growth),
            Part::History => history::measure(&mut growth),
        }
    }
}

/// The state shared by all parts of the benchmark.
struct Growth {
    output: Output,
    /// The number of ed25519 signatures that all CPU cores together verify per second.
    verifications: f64,
}

impl Growth {
    /// Measures one network at increasing numbers of accounts. All runs share one chain, because copying millions of
    /// accounts is slow.
    fn accounts(&mut self, shape: Shape, is_large: bool) {
        let sizes: Vec<u32> = match std::env::var("DGT_BENCH_ACCOUNTS") {
            Ok(_) => vec![accounts(), 2 * accounts()],
            Err(_) => SIZES.into_iter().chain(is_large.then_some(LARGE)).collect(),
        };
        let mut stand = Stand::new(shape, None);
        for size in sizes {
            stand.fill(size);
            let runs: Vec<Figures> = (0..runs()).map(|_| self.run(shape, &mut stand, LOAD)).collect();
            self.show("accounts", &format!("{shape}, {size} accounts"), &runs);
        }
    }

    fn nodes(&mut self) {
        for (clusters, nodes) in SHAPES {
            let shape = Shape { clusters, nodes };
            let mut stand = filled(shape);
            let runs: Vec<Figures> = (0..runs()).map(|_| self.run(shape, &mut stand, LOAD)).collect();
            self.show("nodes", &shape.to_string(), &runs);
        }
    }

    fn payloads(&mut self) {
        let shape = Shape { clusters: 1, nodes: 4 };
        let mut stand = filled(shape);
        for bytes in PAYLOADS {
            let load = format!("{LOAD_OF_LARGE} --payload-bytes {bytes}");
            let runs: Vec<Figures> = (0..runs()).map(|_| self.run(shape, &mut stand, &load)).collect();
            self.show("payloads", &format!("{shape}, payloads of {bytes} B"), &runs);
        }
    }

    /// Runs one load test against the network in its current state.
    fn run(&self, shape: Shape, stand: &mut Stand, load: &str) -> Figures {
        let ceiling = ceiling(self.verifications, shape.all_nodes(), 100);
        let mut figures = stand.measure(load, at_most(ceiling, shape.all_nodes(), 100));
        let get = |name| figures.get(name).expect("invariant: every run reports this figure");
        let committed = get("committed_per_second");
        let cpu = get("cpu_us_per_tx");
        figures.add("share_of_ceiling", committed / ceiling);
        figures.add("cpu_us_per_tx_and_node", cpu / shape.all_nodes() as f64);
        figures
    }

    fn show(&mut self, part: &str, what: &str, runs: &[Figures]) {
        let setting = [("part", part.to_owned()), ("what", what.to_owned())];
        self.output.show(&format!("{part}: {what}, {} run(s)", runs.len()), &setting, runs);
    }
}

fn filled(shape: Shape) -> Stand {
    let mut stand = Stand::new(shape, None);
    stand.fill(accounts());
    stand
}

fn accounts() -> u32 {
    number_from_env("DGT_BENCH_ACCOUNTS", ACCOUNTS)
}

fn runs() -> u32 {
    number_from_env("DGT_BENCH_RUNS", 3)
}
