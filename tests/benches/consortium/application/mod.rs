//! Measures an application that calls a network through one of the three libraries, or through the gateway.

pub(super) mod overview;
mod pace;
mod script;
mod threads;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use tests::measure::{DiskUse, Figures, Gauge, Output, Shape, Stand, Summary, number_from_env};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::testnet::Testnet;
use tests::{lab, workspace};

use self::script::Script;
use self::threads::Threads;
use super::{contracts, runs};

const SECONDS: u64 = 30;
const WARM_UP: u64 = 5;
/// A run is prolonged until it has about this many arrivals. With fewer, chance would change their rate too much.
const LEAST_ARRIVALS: u64 = 400;
/// More than any run can spend.
const COINS: u64 = 1_000_000;

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "The part `application`")]
pub(crate) struct Application {
    /// The threads, or in JavaScript the loops. With --arrivals, this limits the calls in flight
    #[arg(long, default_value_t = 64)]
    callers: usize,
    /// Calls arrive independently, at this mean rate. Otherwise each caller waits for its result, and calls again
    #[arg(long, value_name = "PER_S", value_parser = clap::value_parser!(u32).range(1..))]
    arrivals: Option<u32>,
    /// Each caller pauses between its calls for a random time with this mean
    #[arg(long, default_value_t = 0, conflicts_with = "arrivals")]
    pause_ms: u32,
    /// What each call does
    #[arg(long, value_enum, default_value = "call")]
    work: Work,
    #[arg(long, value_enum, default_value = "rust")]
    library: Library,
    #[arg(long, value_enum, default_value = "defaults")]
    options: Options,
    /// Take the library for Python or JavaScript from this checkout
    #[arg(long, value_name = "FOLDER")]
    checkout: Option<PathBuf>,
    /// The callers share a client for each of this many nodes [default: all]
    #[arg(long)]
    clients: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Options {
    /// The library simulates each call of a contract, and posts each batch alone
    Defaults,
    /// The library simulates nothing, and shares requests
    Tuned,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Work {
    /// Update a row through the contract `assets`
    Call,
    /// Pay from one account, with a transfer id
    Pay,
    /// Put a row
    Put,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Library {
    Rust,
    Python,
    Javascript,
    /// No library: threads send JSON to one gateway
    Gateway,
}

/// Callers that work until they are dropped.
trait Running {
    /// The latencies of the calls that have succeeded since the last time, in milliseconds. Panics if a call has failed.
    fn take_latencies(&mut self) -> Vec<f64>;
}

impl Application {
    pub(super) fn measure(&self, shape: Shape, links: Option<lab::Links>, output: &mut Output) {
        self.show(shape, &mut self.prepare(shape, links), output);
    }

    fn prepare(&self, shape: Shape, links: Option<lab::Links>) -> Stand {
        let families: &[&str] = if self.work == Work::Call { &["assets"] } else { &[] };
        contracts::prepare(shape, links, families, false)
    }

    fn show(&self, shape: Shape, stand: &mut Stand, output: &mut Output) -> Summary {
        let runs: Vec<Figures> = (0..runs()).map(|_| self.run_once(stand)).collect();
        let setting = [("what", "application".to_owned()), ("shape", shape.to_string())];
        output.show(&format!("{shape}, an application with{}", self.words()), &setting, &runs)
    }

    /// The same application with other libraries.
    pub(super) fn with_checkout(&self, checkout: Option<PathBuf>) -> Self {
        Self { checkout: checkout.or_else(|| self.checkout.clone()), ..self.clone() }
    }

    /// The options that give another process the same application, each after a space.
    pub(super) fn words(&self) -> String {
        let (work, library, options) = (name_of(&self.work), name_of(&self.library), name_of(&self.options));
        let mut words =
            format!(" --callers {} --work {work} --library {library} --options {options}", self.callers);
        words.extend(self.arrivals.map(|rate| format!(" --arrivals {rate}")));
        words.extend((self.pause_ms > 0).then(|| format!(" --pause-ms {}", self.pause_ms)));
        words.extend(self.checkout.iter().map(|folder| format!(" --checkout {}", folder.display())));
        words.extend(self.clients.iter().map(|count| format!(" --clients {count}")));
        words
    }

    fn run_once(&self, stand: &mut Stand) -> Figures {
        stand.begin();
        let network = &*stand.network();
        let mut running = self.start(network);
        std::thread::sleep(Duration::from_secs(number_from_env("DGT_BENCH_WARM_UP", WARM_UP)));
        let gauge = Gauge::on(network);
        let mut look = || {
            let (latencies, now) = (running.take_latencies(), Instant::now());
            (latencies, now, gauge.look(), network.client(0).head().height, DiskUse::of(network))
        };
        let (_, began, used_before, height_before, disk_before) = look();
        let least_seconds = self.arrivals.map_or(0, |rate| LEAST_ARRIVALS / u64::from(rate));
        std::thread::sleep(Duration::from_secs(
            number_from_env("DGT_BENCH_SECONDS", SECONDS).max(least_seconds),
        ));
        let (mut latencies, ended, used, height, disk) = look();

        assert!(!latencies.is_empty(), "no call ended within the measured time");
        latencies.sort_by(f64::total_cmp);
        let percentile = |percent: usize| latencies[(latencies.len() * percent).div_ceil(100) - 1];
        let (used, calls) = (used.since(&used_before), latencies.len() as f64);
        let mut figures = Figures::from([
            ("committed_per_second", calls / (ended - began).as_secs_f64()),
            ("cpu_us_per_tx", used.cpu.total() * 1e6 / calls),
            ("used_bytes_per_tx", (disk.used_bytes - disk_before.used_bytes) / calls),
            ("latency_p50_ms", percentile(50)),
            ("latency_p99_ms", percentile(99)),
            ("calls_per_block", calls / (height - height_before) as f64),
        ]);
        for (thread, seconds) in used.cpu.threads() {
            figures.add(format!("cpu_us_per_tx/{thread}"), seconds * 1e6 / calls);
        }
        figures
    }

    fn start(&self, network: &Testnet) -> Box<dyn Running> {
        let payer = Payer::numbered(0);
        self.work.prepare(network, &payer);
        let nodes = network.running().into_iter().take(self.clients.unwrap_or(usize::MAX));
        let urls: Vec<&str> = nodes.map(|node| network.client(node).url()).collect();
        let checkout = self.checkout.as_deref().unwrap_or(workspace::root());
        let id = network.lineage(0).current();
        match self.library {
            Library::Rust => Box::new(Threads::with_library(self, &urls, id, &payer.key)),
            Library::Gateway => Box::new(Threads::with_gateway(self, &urls, &network.user())),
            Library::Python => Box::new(Script::start(script::python(checkout), self, &urls, id, &payer.key)),
            Library::Javascript => {
                Box::new(Script::start(script::node(checkout), self, &urls, id, &payer.key))
            }
        }
    }
}

impl Work {
    fn prepare(self, network: &Testnet, payer: &Payer) {
        match self {
            Self::Call => {}
            Self::Pay => {
                let issuer = Payer::voter_of(network);
                commit_everywhere(network, &batches([issuer.gives(emission(issuer.account))]));
                commit_everywhere(network, &batches([issuer.gives(payout(payer.account, COINS))]));
            }
            Self::Put => {
                network.user_of(0).ok(&format!(
                    "dgt container create orders 'id STRING PRIMARY KEY, customer STRING, total DECIMAL(12,2)' \
                     --writer {} --key net/keys/admin.priv",
                    payer.key.public_key()
                ));
                network.wait_same_head();
            }
        }
    }
}

fn name_of(choice: &impl ValueEnum) -> String {
    choice.to_possible_value().expect("invariant: no choice is skipped").get_name().to_owned()
}
