//! Compares two builds by alternating short runs of each, so that background load on the machine affects both builds
//! alike. Every run uses a new network.

use std::path::{Path, PathBuf};
use std::process::Command;

use clap::Subcommand;
use ledger_types::signature::Curve;
use tests::binary::run;
use tests::load_generator::CurveName;
use tests::measure::{Calibration, Figures, Output, Shape, Summary, number_from_env};

use super::application::Application;
use super::scale::Scale;
use super::shaping::Shaping;

/// The default number of runs of each build. `DGT_BENCH_RUNS` overrides it.
const RUNS: u32 = 5;
/// The default duration of a measurement. `DGT_BENCH_SECONDS` overrides it.
const SECONDS: u32 = 15;
/// The default number of accounts in each network. `DGT_BENCH_ACCOUNTS` overrides it.
const ACCOUNTS: u32 = 20_000;

#[derive(Debug, Subcommand)]
pub(crate) enum Compare {
    /// Measure two binaries alternately and print the ratios of their figures
    Compare {
        /// Baseline binary
        #[arg(long, value_name = "DGT")]
        base: PathBuf,
        /// Binary to evaluate
        #[arg(long, value_name = "DGT")]
        with: PathBuf,
        /// Network shape, as CLUSTERSxNODES
        #[arg(long, default_value = "1x4")]
        shape: Shape,
        /// Curve to use for all signatures
        #[arg(long, value_enum, default_value = "ed25519")]
        curve: CurveName,
        /// Transactions in each batch
        #[arg(long, default_value_t = 100)]
        batch_size: u32,
        /// Measure latency at this fixed rate (open loop) instead of peak throughput
        #[arg(long, value_name = "TX_PER_S")]
        rate: Option<u32>,
        /// Measure this contract, or the part `application`, instead of intkey
        #[arg(long, value_parser = ["token", "assets", "busy", "application"], conflicts_with_all = ["rate", "is_scale"])]
        load: Option<String>,
        /// With a contract, this percentage of the calls changes one row
        #[arg(long, requires = "load")]
        hot_share: Option<u32>,
        /// With `application`, the baseline has the libraries for Python and JavaScript of this checkout
        #[arg(long, value_name = "FOLDER", requires = "load")]
        base_checkout: Option<PathBuf>,
        /// Run the baseline with this build of the benchmark, and so with its library for Rust
        #[arg(long, value_name = "PROGRAM")]
        base_benchmark: Option<PathBuf>,
        /// Run the part `scale` instead of measuring throughput
        #[arg(long = "scale")]
        is_scale: bool,
        #[command(flatten)]
        scale: Scale,
        /// Append the figures to this file, as lines of JSON
        #[arg(long, value_name = "FILE")]
        json: Option<PathBuf>,
        #[command(flatten)]
        shaping: Shaping,
        #[command(flatten)]
        application: Application,
    },
}

impl Compare {
    pub(crate) fn run(&self) {
        let Self::Compare {
            base,
            with,
            shape,
            curve,
            batch_size,
            rate,
            load,
            hot_share,
            base_checkout,
            base_benchmark,
            is_scale,
            scale,
            json,
            shaping,
            application,
        } = self;
        let curve = Curve::from(*curve);
        let mut output = Output::new("compare", json.as_deref());
        let calibration = Calibration::measure();
        output.show("calibration", &[], &[calibration.figures()]);
        let verifications = calibration.verifications(curve);
        let part = match load.as_deref() {
            None => "peak".to_owned(),
            Some(part @ "application") => part.to_owned(),
            Some(family) => format!("contracts --family {family}"),
        };
        let mut words = format!(
            "{shape} --curve {curve} --batch-size {batch_size} --only {part} --verifications {verifications}"
        );
        if let Some(rate) = rate {
            words += &format!(" --rate {rate}");
        }
        if let Some(share) = hot_share {
            words += &format!(" --hot-share {share}");
        }
        if *is_scale {
            words = format!("{shape} --only scale --delta0-ms {}", scale.delta0_ms);
        }
        words += &shaping.words();
        let mut of_base = Vec::new();
        let mut of_with = Vec::new();
        let benchmark = std::env::current_exe().expect("finding this benchmark's executable");
        let base_benchmark = base_benchmark.as_ref().unwrap_or(&benchmark);
        let base_application = application.with_checkout(base_checkout.clone());
        for _ in 0..number_from_env("DGT_BENCH_RUNS", RUNS) {
            for (name, binary, benchmark, application, runs) in [
                ("base", base, base_benchmark, &base_application, &mut of_base),
                ("with", with, &benchmark, application, &mut of_with),
            ] {
                let figures = measure(benchmark, binary, &format!("{words}{}", application.words()));
                let get = |figure: &str| figures.get(figure).unwrap_or(f64::NAN);
                let rate = get("committed_per_second");
                let cpu = get("cpu_us_per_tx");
                println!("  {name}  {rate:>6.0} tx/s  {cpu:>5.0} us CPU/tx  {}", binary.display());
                runs.push(figures);
            }
        }
        println!();
        let setting = |which: &str| [("which", which.to_owned()), ("load", words.clone())];
        let base = output.show("base", &setting("base"), &of_base);
        let with = output.show("with", &setting("with"), &of_with);
        let ratios: Vec<Figures> =
            of_base.iter().zip(&of_with).map(|(base, with)| ratios(base, with)).collect();
        let pairs = output.show("with / base, pair by pair", &setting("pairs"), &ratios);
        print_ratios(&base, &with, &pairs);
    }
}

/// Runs the benchmark once against `binary`, in a separate process and on a new network.
fn measure(benchmark: &Path, binary: &Path, words: &str) -> Figures {
    let binary = binary.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", binary.display()));
    let file = tempfile::NamedTempFile::new().expect("cannot create a temporary file");
    let mut command = Command::new(benchmark);
    command.args(words.split(' ')).arg("--json").arg(file.path());
    command.env("DGT_BINARY", binary).env("DGT_BENCH_RUNS", "1");
    for (name, default) in [("DGT_BENCH_SECONDS", SECONDS), ("DGT_BENCH_ACCOUNTS", ACCOUNTS)] {
        command.env(name, number_from_env(name, default).to_string());
    }
    run(&mut command).ok();
    let text = std::fs::read_to_string(file.path()).expect("reading the run's results");
    let summary: Summary =
        serde_json::from_str(text.trim()).unwrap_or_else(|error| panic!("{error}: {text}"));
    let mut figures = Figures::default();
    summary.figures.into_iter().for_each(|(name, spread)| figures.add(name, spread.median));
    figures
}

/// Divides each figure of `with` by the same figure of `base`. Figures that are zero in either run are left out.
fn ratios(base: &Figures, with: &Figures) -> Figures {
    let mut ratios = Figures::default();
    for (name, value) in with.iter() {
        if let Some(base) = base.get(name).filter(|base| *base > 0.0 && value > 0.0) {
            ratios.add(name, value / base);
        }
    }
    ratios
}

/// Prints, for each figure, the ratio of the two medians and the range of the per-pair ratios. (A pair is one run of
/// each build.) A difference counts as significant if the ratio is above 1 in every pair, or below 1 in every pair.
fn print_ratios(base: &Summary, with: &Summary, pairs: &Summary) {
    println!("  {:<34} {:>10} {:>10}   with / base", "medians", "base", "with");
    for (name, spread) in pairs.whole() {
        let base = base.median(name);
        let with = with.median(name);
        let verdict = match (spread.min > 1.0, spread.max < 1.0) {
            (true, _) => "higher in all pairs",
            (_, true) => "lower in all pairs",
            _ => "",
        };
        let least = spread.min;
        let most = spread.max;
        println!(
            "  {name:<34} {base:>10.1} {with:>10.1}   {:.3}  pairs {least:.3} to {most:.3}  {verdict}",
            with / base
        );
    }
}
