//! A benchmark network that can be reset to the same initial state before each run.
//!
//! The accounts are created once. Then the network is stopped, and its keys and data are copied. Each run starts from
//! that copy, so the chain and the files always have the same initial size.
#![allow(clippy::print_stdout, reason = "prints figures")]

use std::fmt::{self, Display, Formatter};
use std::fs::{copy, create_dir, read_dir, read_to_string, remove_dir_all, write};
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;
use std::time::Instant;

use clap::Parser as _;
use ledger_types::PrivateKey;
use rustix::fs::sync;
use tokio::runtime::Runtime;

use super::{Figures, Gauge, Usage, number_from_env};
use crate::lab::{Lab, Links};
use crate::load_generator::{Ended, Options, Report, make_accounts, run_watched, signers};
use crate::testnet::Testnet;

/// The default length of a measurement. `DGT_BENCH_SECONDS` overrides it.
const SECONDS: u32 = 30;
/// The default length of the warm-up. `DGT_BENCH_WARM_UP` overrides it.
const WARM_UP: u32 = 5;
/// The seed from which the accounts are derived. It is separate from the seeds of the runs, which are 1, 2, and so on.
const ACCOUNTS: u64 = 1_000_000;
/// The memory limit for transactions signed in advance. A run of ten minutes needs most of it.
const SIGNED_BYTES: f64 = 6e9;
/// The approximate size in bytes of a signed transaction with a small payload, including batch overhead.
const SIGNED_TRANSACTION: u32 = 1_300;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shape {
    pub clusters: u16,
    /// The number of nodes in each cluster.
    pub nodes: u16,
}

impl Shape {
    /// The total number of nodes across all clusters.
    pub fn all_nodes(self) -> usize {
        usize::from(self.clusters) * usize::from(self.nodes)
    }
}

impl Display for Shape {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}x{}", self.clusters, self.nodes)
    }
}

impl FromStr for Shape {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let numbers = text.split_once('x').and_then(|(a, b)| Some((a.parse().ok()?, b.parse().ok()?)));
        numbers
            .map(|(clusters, nodes)| Self { clusters, nodes })
            .filter(|shape| shape.all_nodes() > 0)
            .ok_or_else(|| format!("{text}: a shape is CLUSTERSxNODES, such as 2x4"))
    }
}

/// A running network to measure. Keeps count of the accounts that were created on it.
pub struct Stand {
    network: Testnet,
    /// `None` on loopback.
    lab: Option<Arc<Lab>>,
    accounts: u32,
    runs: u64,
    /// The number of transactions on the chain.
    transactions: u64,
}

impl Stand {
    /// Creates and starts a network without accounts. `keep_versions` limits how many versions of the state it keeps.
    pub fn new(shape: Shape, keep_versions: Option<u64>) -> Self {
        Self::behind(None, shape, keep_versions)
    }

    /// Like [`Self::new`], behind slow links if there are any.
    pub fn behind(links: Option<Links>, shape: Shape, keep_versions: Option<u64>) -> Self {
        let network = Testnet::create(shape.clusters, shape.nodes);
        if let Some(versions) = keep_versions {
            keep(&network, versions);
        }
        Self::start(network, links)
    }

    /// Starts a network that has never run.
    pub fn start(mut network: Testnet, links: Option<Links>) -> Self {
        let lab = links.map(|links| Arc::new(Lab::house(&mut network, links, 0)));
        network.start_all();
        network.wait_ready();
        Self { network, lab, accounts: 0, runs: 0, transactions: 0 }
    }

    pub fn network(&mut self) -> &mut Testnet {
        &mut self.network
    }

    /// The number of transactions on the chain, excluding block 0. This counts the transactions that created the
    /// accounts, plus those committed since the last reset.
    pub fn transactions(&self) -> u64 {
        self.transactions
    }

    /// Creates accounts until there are `accounts` in total, and prints how long it took.
    pub fn fill(&mut self, accounts: u32) {
        let start = Instant::now();
        let new = self.accounts..accounts;
        let options = self.options(&format!("--accounts {accounts}"));
        let made = runtime().block_on(make_accounts(&options, ACCOUNTS, new));
        made.unwrap_or_else(|error| panic!("creating accounts: {error:#}"));
        let seconds = start.elapsed().as_secs_f64();
        let rate = f64::from(accounts - self.accounts) / seconds;
        self.transactions += u64::from(accounts - self.accounts);
        self.accounts = accounts;
        println!("  {accounts} accounts, created in {seconds:.1} s, {rate:.0} /s");
    }

    /// Gives the accounts that exist a value in another family, too.
    pub fn fill_family(&self, family: &str) {
        let options = self.options(&format!("--accounts {} --family {family}", self.accounts));
        let made = runtime().block_on(make_accounts(&options, ACCOUNTS, 0..self.accounts));
        made.unwrap_or_else(|error| panic!("creating accounts of {family}: {error:#}"));
    }

    /// The keys that sign a run with these arguments.
    pub fn signers(&self, words: &str) -> Vec<PrivateKey> {
        signers(&self.options(words), ACCOUNTS)
    }

    /// Stops the network and saves a copy of it, which [`Self::begin`] restores.
    pub fn lay_aside(&mut self) {
        self.network.stop_all();
        let aside = self.aside();
        if aside.exists() {
            remove_dir_all(&aside).expect("removing the previous copy");
        }
        copy_folder(&self.network.path(), &aside);
    }

    /// Resets the network to the copied state and starts it.
    pub fn begin(&mut self) {
        // The data written since the last reset is not needed, so a clean stop is unnecessary.
        self.network.kill_all();
        remove_dir_all(self.network.path()).expect("removing a run's data");
        copy_folder(&self.aside(), &self.network.path());
        // Flush the copied files now, so that their writeback does not slow down the run.
        sync();
        self.network.start_all();
        self.network.wait_ready();
        self.transactions = self.accounts.into();
    }

    fn aside(&self) -> PathBuf {
        self.network.home(0).scratch("aside")
    }

    fn options(&self, words: &str) -> Options {
        let urls = self.network.running().into_iter().map(|index| self.network.client(index).url());
        let urls = urls.flat_map(|url| ["--url", url]);
        let options = Options::parse_from(["load"].into_iter().chain(urls).chain(words.split_whitespace()));
        Options { signers: number_from_env("DGT_BENCH_SIGNERS", options.signers), ..options }
    }

    /// Runs the load generator against the network. `words` are command-line arguments for `load`. The duration comes
    /// from environment variables. A closed-loop run (no `--rate`) signs its transactions in advance: `per_second`
    /// transactions for each second of the run.
    ///
    /// # Panics
    /// If a batch is rejected or stays undecided, or if a node fails.
    pub fn measure(&mut self, words: &str, per_second: f64) -> Figures {
        self.runs += 1;
        let warm_up = number_from_env("DGT_BENCH_WARM_UP", WARM_UP);
        let seconds = number_from_env("DGT_BENCH_SECONDS", SECONDS);
        let fixed = format!(
            "--accounts {} --accounts-of {ACCOUNTS} --seed {} --warm-up {warm_up} --seconds {seconds}",
            self.accounts, self.runs
        );
        let mut options = self.options(&format!("{fixed} {words}"));
        if options.rate.is_none() {
            options.transactions = Some(supply(&options, per_second));
        }
        let gauge = Gauge::on(&self.network);
        let look = {
            let (gauge, lab) = (gauge.clone(), self.lab.clone());
            move || (lab.as_ref().map(|lab| lab.sent()), gauge.look())
        };
        let ran = runtime().block_on(run_watched(options, look));
        let (report, [(sent_before, before), (sent, after)]) =
            ran.unwrap_or_else(|error| panic!("{words}: {error:#}"));
        self.transactions += report.whole_run.committed;
        let unclear = (report.whole_run.rejected, report.whole_run.undecided, report.whole_run.foreign);
        assert_eq!(unclear, (0, 0, 0), "{report}");
        if report.measured.ended_by == Ended::Supply {
            println!(
                "  cut short after {:.1} s: ran out of pre-signed transactions",
                report.measured.seconds
            );
        }
        let nodes = self.network.running().len();
        let chain = after.on_disk / nodes as f64 / self.transactions as f64;
        let mut figures = figures(&report, &after.since(&before), nodes);
        figures.add("files_bytes_per_tx_of_chain", chain);
        figures.add("files_to_posted", chain / report.measured.posted_bytes_per_transaction);
        figures.add("peak_memory_mib", gauge.peak_memory() / f64::from(1 << 20));
        if let Some((before, after)) = sent_before.zip(sent) {
            let sent = || after.iter().zip(&before).map(|(after, before)| (after - before) as f64);
            figures.add("uplink_bytes_per_tx", sent().sum::<f64>() / report.measured.committed.max(1) as f64);
            figures.add("busiest_node_mbit", sent().fold(0.0, f64::max) * 8e-6 / report.measured.seconds);
        }
        figures
    }
}

/// The number of transactions to sign in advance for a closed-loop run: those that will be committed during the run,
/// plus those still in flight at the end. The number is capped by the memory limit.
fn supply(options: &Options, per_second: f64) -> u64 {
    let in_flight = f64::from(options.window.unwrap_or(1)) * f64::from(options.batch_size);
    let needed = per_second * f64::from(options.warm_up + options.seconds) + in_flight;
    let each = f64::from(SIGNED_TRANSACTION + options.payload_bytes.unwrap_or_default());
    needed.min(SIGNED_BYTES / each) as u64
}

/// The figures of a run. Storage figures are averaged over the nodes; CPU time and network traffic are summed.
fn figures(report: &Report, used: &Usage, nodes: usize) -> Figures {
    let measured = &report.measured;
    let transactions = measured.committed.max(1) as f64;
    let of_a_node = |bytes: f64| bytes / transactions / nodes as f64;
    let posted = measured.posted_bytes_per_transaction;
    let cpu_us = |seconds: f64| seconds * 1e6 / transactions;
    let mut figures = Figures::from([
        ("committed_per_second", measured.committed_per_second),
        ("blocks_per_second", measured.blocks_per_second),
        ("cpu_us_per_tx", cpu_us(used.cpu.total())),
        ("generator_cpu_us_per_tx", report.generator.cpu_us_per_transaction),
    ]);
    if let Some(latency) = &measured.latency {
        figures.add("latency_mean_ms", latency.mean_ms);
        figures.add("latency_p50_ms", latency.p50_ms);
        figures.add("latency_p90_ms", latency.p90_ms);
        figures.add("latency_p99_ms", latency.p99_ms);
        figures.add("latency_max_ms", latency.max_ms);
    }
    for (name, value) in [
        ("generator_lag_ms_max", report.generator.lag_ms_max),
        ("refusals", measured.refusals as f64),
        ("sent_frames_per_block", used.frames / measured.blocks.max(1) as f64),
        ("sent_bytes_per_tx", used.frame_bytes / transactions),
        ("posted_bytes_per_tx", posted),
        ("written_bytes_per_tx", of_a_node(used.written)),
        ("written_to_posted", of_a_node(used.written) / posted),
        ("dirtied_bytes_per_tx", of_a_node(used.dirtied)),
        ("disk_bytes_per_tx", of_a_node(used.on_disk)),
        ("disk_to_posted", of_a_node(used.on_disk) / posted),
    ] {
        figures.add(name, value);
    }
    for (thread, seconds) in used.cpu.threads() {
        figures.add(format!("cpu_us_per_tx/{thread}"), cpu_us(*seconds));
    }
    let busiest = used.cpu.busiest();
    figures.add("busiest_thread_us_per_tx", cpu_us(busiest.values().copied().fold(0.0, f64::max)));
    for (thread, seconds) in busiest {
        figures.add(format!("busiest_thread_us_per_tx/{thread}"), cpu_us(seconds));
    }
    figures
}

/// Writes `keep_versions` into every `network.toml`. The network must not have been started yet.
fn keep(network: &Testnet, versions: u64) {
    let homes = (0..network.len()).map(|index| network.home(index).path().join("etc/network.toml"));
    for path in homes.chain([network.path().join("network.toml")]) {
        let text = read_to_string(&path).expect("reading network.toml");
        let text = text.replacen("[settings]\n", &format!("[settings]\nkeep_versions = {versions}\n"), 1);
        write(&path, text).expect("writing network.toml");
    }
}

fn runtime() -> Runtime {
    Runtime::new().expect("creating the Tokio runtime")
}

fn copy_folder(from: &Path, to: &Path) {
    create_dir(to).unwrap_or_else(|error| panic!("{}: {error}", to.display()));
    for entry in read_dir(from).expect("a folder").flatten() {
        let from = entry.path();
        let to = to.join(entry.file_name());
        if from.is_dir() {
            copy_folder(&from, &to);
        } else {
            copy(&from, &to).unwrap_or_else(|error| panic!("{}: {error}", from.display()));
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::{Options, Shape, supply};

    #[test]
    fn a_shape_is_parsed_as_it_is_printed() {
        let shape: Shape = "2x4".parse().unwrap();
        assert_eq!((shape.clusters, shape.nodes, shape.all_nodes()), (2, 4, 8));
        assert_eq!(shape.to_string(), "2x4");
        for wrong in ["", "4", "0x4", "2x", "2x4x1", "ax4"] {
            assert!(wrong.parse::<Shape>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_supply_lasts_within_the_memory_limit() {
        let options = |words: &str| Options::parse_from(["load"].into_iter().chain(words.split_whitespace()));
        let small = options("--warm-up 5 --seconds 30 --window 64 --batch-size 100");
        assert_eq!(supply(&small, 1_000.0), 35_000 + 6_400);
        let large = options("--warm-up 5 --seconds 30 --payload-bytes 100000");
        assert!(supply(&large, 2_000.0) < 60_000);
    }
}
