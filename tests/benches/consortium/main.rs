//! Benchmarks the throughput and latency of a network: `cargo bench --bench consortium [-- 1x4 2x4]`. To
//! compare two builds: `cargo bench --bench consortium -- compare --base DGT --with DGT`. `docs/internals/benchmark.md`
//! explains the method and the figures.
#![allow(
    clippy::print_stdout,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]

mod application;
mod compare;
mod contracts;
mod import;
mod processors;
mod scale;
mod shaping;
mod users;

use std::path::PathBuf;

use application::Application;
use clap::{Parser, ValueEnum};
use compare::Compare;
use import::Importing;
use ledger_types::signature::Curve;
use scale::Scale;
use shaping::Shaping;
use tests::lab::Links;
use tests::load_generator::CurveName;
use tests::measure::{
    Calibration, Figures, Output, Shape, Stand, Summary, at_most, ceiling, number_from_env, words,
};

/// The default number of runs of each kind. `DGT_BENCH_RUNS` overrides it.
const RUNS: u32 = 3;
/// The default number of accounts. `DGT_BENCH_ACCOUNTS` overrides it.
const ACCOUNTS: u32 = 200_000;
/// The percentage of transactions that update the same hot account.
const HOT_SHARE: u32 = 5;
/// The number of transactions in flight (the *window*) when measuring peak throughput. Each entry is (minimum batch
/// size, window). [`Part::Window`] doubles the window, to show that a larger one does not raise the throughput.
const IN_FLIGHT: [(u32, u32); 2] = [(100, 6_400), (1, 1_024)];
/// Transactions per second for [`Part::Lone`]: slow enough that each is decided long before the next is sent.
const LONE: u32 = 5;
/// An upper bound on the transactions per second that a client can reach if it waits for each commit.
const ONE_BY_ONE: f64 = 400.0;
/// The number of state versions that a pruned network keeps.
const KEPT: u64 = 100;

#[derive(Debug, Parser)]
#[command(name = "consortium", args_conflicts_with_subcommands = true)]
struct Arguments {
    #[command(subcommand)]
    compare: Option<Compare>,
    #[command(flatten)]
    full: Full,
}

#[derive(Debug, Parser)]
struct Full {
    /// Network shapes to measure, each written as CLUSTERSxNODES
    #[arg(default_values = ["1x4", "2x4"])]
    shapes: Vec<Shape>,
    /// Curve to use for all signatures
    #[arg(long = "curve", value_enum, default_values = ["ed25519", "secp256k1"])]
    curves: Vec<CurveName>,
    /// Number of transactions in each batch
    #[arg(long = "batch-size", default_values_t = [100, 1])]
    batch_sizes: Vec<u32>,
    /// Parts of the benchmark to run
    #[arg(long = "only", value_enum,
          default_values = ["overview", "peak", "window", "open", "lone", "pruned"])]
    parts: Vec<Part>,
    /// The families of the part `contracts`
    #[arg(long = "family", default_values = &contracts::FAMILIES[..3], value_parser = contracts::FAMILIES)]
    families: Vec<String>,
    /// In the part `contracts`, this percentage of the transactions changes one row
    #[arg(long, default_value_t = HOT_SHARE)]
    hot_share: u32,
    /// Measure at this fixed rate (open loop) instead of at peak throughput
    #[arg(long, value_name = "TX_PER_S")]
    rate: Option<u32>,
    #[command(flatten)]
    scale: Scale,
    /// Signature verifications per second across all cores; skips the calibration
    #[arg(long, hide = true)]
    verifications: Option<f64>,
    /// Append each set of figures to this file as one line of JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    #[command(flatten)]
    shaping: Shaping,
    #[command(flatten)]
    importing: Importing,
    #[command(flatten)]
    application: Application,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Part {
    /// Independent arrivals and callers that pause: with a library's defaults, through the gateway, and tuned
    Overview,
    /// Peak throughput, with a fixed number of batches in flight (the window)
    Peak,
    /// One run of the peak measurement with twice the window
    Window,
    /// Latency in an open loop, at 25% and 50% of peak throughput
    Open,
    /// Latency of single transactions on an idle network
    Lone,
    /// Peak throughput of a network that keeps only the newest state versions
    Pruned,
    /// Peak throughput of an external family, with a Python or a Rust processor beside each node
    Processors,
    /// Peak throughput of a contract that transfers tokens, beside that of intkey
    Contracts,
    /// Rate, cost and latency of one application's calls, through a library or the gateway
    Application,
    /// Peak throughput of a closed network with 10,000 users, beside that of an open one
    Users,
    /// Time and CPU for single transactions, and the CPU of idle nodes; meant for large networks
    Scale,
    /// An import behind slow links, and other clients' single writes beside it
    Import,
}

fn main() {
    let arguments = Arguments::parse_from(words());
    match arguments.compare {
        Some(compare) => compare.run(),
        None => arguments.full.run(),
    }
}

/// A combination of workload and network.
#[derive(Clone, Copy)]
struct Kind {
    shape: Shape,
    curve: CurveName,
    batch_size: u32,
}

impl Full {
    fn run(&self) {
        let mut output = Output::new("consortium", self.json.as_deref());
        let links = self.shaping.links();
        // The part `import` has other defaults, and names its links itself.
        if let Some(links) = links.filter(|_| self.parts != [Part::Import]) {
            output.note("links", links.to_string());
        }
        for shape in &self.shapes {
            println!("{shape}");
            if self.has(Part::Overview) {
                application::overview::measure(&self.application, *shape, links, &mut output);
            }
            if self.has(Part::Processors) {
                processors::measure(*shape, links, &self.batch_sizes, runs(), &mut output);
            }
            if self.has(Part::Contracts) {
                contracts::measure(self, *shape, &mut output);
            }
            if self.has(Part::Application) {
                self.application.measure(*shape, links, &mut output);
            }
            if self.has(Part::Users) {
                users::measure(self, *shape, &mut output);
            }
            if self.has(Part::Scale) {
                self.scale.measure(*shape, links, runs(), &mut output);
            }
            if self.has(Part::Import) {
                self.importing.measure(*shape, self.shaping.or(Links::SLOW), runs(), &mut output);
            }
            let own_network = [
                Part::Overview,
                Part::Processors,
                Part::Contracts,
                Part::Application,
                Part::Users,
                Part::Scale,
                Part::Import,
            ];
            if self.parts.iter().all(|part| own_network.contains(part)) {
                continue;
            }
            let mut stand = prepare(*shape, links, None);
            for curve in &self.curves {
                for batch_size in &self.batch_sizes {
                    let kind = Kind { shape: *shape, curve: *curve, batch_size: *batch_size };
                    self.measure(kind, &mut stand, &mut output);
                }
            }
            if self.has(Part::Lone) {
                lone(*shape, &mut stand, &mut output);
            }
            drop(stand);
            if self.has(Part::Pruned) {
                self.pruned(*shape, &mut output);
            }
        }
    }

    fn has(&self, part: Part) -> bool {
        self.parts.contains(&part)
    }

    /// Measures a network's peak throughput, and its latency at lower rates.
    fn measure(&self, kind: Kind, stand: &mut Stand, output: &mut Output) {
        if ![Part::Peak, Part::Window, Part::Open].iter().any(|part| self.has(*part)) {
            return;
        }
        let ceiling = self.ceiling(kind, output);
        let pace = self.rate.map_or_else(|| kind.window(1), |rate| format!("--rate {rate}"));
        let peak = kind.show(&pace, stand, output, runs(), ceiling).median("committed_per_second");
        if self.has(Part::Window) {
            let twice = kind.show(&kind.window(2), stand, output, 1, ceiling);
            let ratio = twice.median("committed_per_second") / peak;
            println!("    with twice the window, throughput is {ratio:.2} times the median peak\n");
        }
        if self.has(Part::Open) {
            for share in [0.25, 0.5] {
                let rate = (peak * share).max(1.0) as u32;
                kind.show(&format!("--rate {rate}"), stand, output, runs(), ceiling);
            }
        }
    }

    /// The throughput that this machine could reach under its current load if it did nothing but verify signatures.
    fn ceiling(&self, kind: Kind, output: &mut Output) -> f64 {
        let curve = Curve::from(kind.curve);
        let verifications =
            self.verifications.unwrap_or_else(|| show_calibration(output).verifications(curve));
        ceiling(verifications, kind.shape.all_nodes(), kind.batch_size)
    }

    fn pruned(&self, shape: Shape, output: &mut Output) {
        let kind = Kind { shape, curve: CurveName::Ed25519, batch_size: 100 };
        let ceiling = self.ceiling(kind, output);
        println!("{shape}, the newest {KEPT} states kept");
        let mut stand = prepare(shape, self.shaping.links(), Some(KEPT));
        kind.show_as("pruned", &kind.window(1), &mut stand, output, runs(), ceiling);
    }
}

impl Kind {
    /// The arguments for a closed-loop run. The in-flight limit is the peak measurement's limit multiplied by `times`.
    fn window(self, times: u32) -> String {
        let (_, in_flight) = IN_FLIGHT
            .into_iter()
            .find(|(size, _)| self.batch_size >= *size)
            .expect("invariant: a batch has at least one transaction");
        format!("--window {}", (times * in_flight / self.batch_size).max(1))
    }

    fn show(self, pace: &str, stand: &mut Stand, output: &mut Output, runs: u32, ceiling: f64) -> Summary {
        self.show_as("load", pace, stand, output, runs, ceiling)
    }

    /// Repeats the measurement `runs` times, starting from the initial state each time.
    fn show_as(
        self,
        what: &str,
        pace: &str,
        stand: &mut Stand,
        output: &mut Output,
        runs: u32,
        ceiling: f64,
    ) -> Summary {
        let Self { shape, curve, batch_size } = self;
        let curve = Curve::from(curve).to_string();
        let words = format!("--curve {curve} --batch-size {batch_size} {pace}");
        let words =
            if pace.contains("--hot-share") { words } else { format!("{words} --hot-share {HOT_SHARE}") };
        let per_second = at_most(ceiling, shape.all_nodes(), batch_size);
        let run = |_| {
            stand.begin();
            let mut figures = stand.measure(&words, per_second);
            let committed =
                figures.get("committed_per_second").expect("invariant: every run reports this figure");
            figures.add("share_of_ceiling", committed / ceiling);
            figures
        };
        let runs: Vec<Figures> = (0..runs).map(run).collect();
        let setting = [
            ("what", what.to_owned()),
            ("shape", shape.to_string()),
            ("curve", curve.clone()),
            ("batch_size", batch_size.to_string()),
            ("pace", pace.to_owned()),
        ];
        output.show(
            &format!("{shape} {curve}, batches of {batch_size}, {pace}, {} run(s)", runs.len()),
            &setting,
            &runs,
        )
    }
}

/// Measures the latency of single transactions in two ways. First they are sent at intervals, so that the network is
/// idle when each arrives. Then each is sent as soon as all nodes have decided the previous one. The latency of a disk
/// sync is shown for comparison.
fn lone(shape: Shape, stand: &mut Stand, output: &mut Output) {
    let calibration = show_calibration(output);
    for (pace, words) in [
        (format!("{LONE} per second on an idle network"), format!("--rate {LONE}")),
        ("one after the other".into(), "--window 1".into()),
    ] {
        let run = |_| {
            stand.begin();
            let mut figures = stand.measure(&words, ONE_BY_ONE);
            figures.add("fdatasync_ms", calibration.fdatasync_ms);
            figures.add("synced_commit_ms", 1e3 / calibration.synced_commits);
            figures
        };
        let runs: Vec<Figures> = (0..runs()).map(run).collect();
        let setting = [("what", "lone".to_owned()), ("shape", shape.to_string()), ("pace", words.clone())];
        output.show(&format!("{shape} single transactions, {pace}, {} run(s)", runs.len()), &setting, &runs);
    }
}

fn show_calibration(output: &mut Output) -> Calibration {
    let calibration = Calibration::measure();
    output.show("calibration", &[("what", "calibration".to_owned())], &[calibration.figures()]);
    calibration
}

fn prepare(shape: Shape, links: Option<Links>, keep_versions: Option<u64>) -> Stand {
    let mut stand = Stand::behind(links, shape, keep_versions);
    stand.fill(number_from_env("DGT_BENCH_ACCOUNTS", ACCOUNTS));
    stand.lay_aside();
    stand
}

fn runs() -> u32 {
    number_from_env("DGT_BENCH_RUNS", RUNS)
}
