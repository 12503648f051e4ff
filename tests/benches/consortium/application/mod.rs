//! Measures an application whose callers each wait for their own verdict, through one of the three libraries.

mod script;
mod threads;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use tests::measure::{Figures, Gauge, Output, Shape, number_from_env};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::testnet::Testnet;
use tests::{lab, workspace};

use self::script::Script;
use self::threads::Threads;
use super::{contracts, runs};

const SECONDS: u64 = 30;
const WARM_UP: u64 = 5;
/// More than any run can spend.
const COINS: u64 = 1_000_000;

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "The part `application`")]
pub(crate) struct Application {
    /// The threads, or in JavaScript the loops
    #[arg(long, default_value_t = 64)]
    callers: usize,
    /// What each of them does, again and again
    #[arg(long, value_enum, default_value = "call")]
    work: Work,
    #[arg(long, value_enum, default_value = "rust")]
    library: Library,
    /// Take the library for Python or JavaScript from this checkout
    #[arg(long, value_name = "FOLDER")]
    checkout: Option<PathBuf>,
    /// The callers share a client for each of this many nodes [default: all]
    #[arg(long)]
    clients: Option<usize>,
    /// Simulate each call of a contract, and post each batch alone
    #[arg(long)]
    simulate_each: bool,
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
}

/// Callers that work until they are dropped.
trait Running {
    /// How many calls have succeeded so far. It panics if one has failed.
    fn calls(&mut self) -> u64;
}

impl Application {
    pub(super) fn measure(&self, shape: Shape, links: Option<lab::Links>, output: &mut Output) {
        let families: &[&str] = if self.work == Work::Call { &["assets"] } else { &[] };
        let mut stand = contracts::prepare(shape, links, families, false);
        let run = |_| {
            stand.begin();
            self.run_once(stand.network())
        };
        let runs: Vec<Figures> = (0..runs()).map(run).collect();
        let setting = [("what", "application".to_owned()), ("shape", shape.to_string())];
        output.show(&format!("{shape}, an application with{}", self.words()), &setting, &runs);
    }

    /// The same application with other libraries.
    pub(super) fn with_checkout(&self, checkout: Option<PathBuf>) -> Self {
        Self { checkout: checkout.or_else(|| self.checkout.clone()), ..self.clone() }
    }

    /// The options that give another process the same application, each after a space.
    pub(super) fn words(&self) -> String {
        let (work, library) = (name_of(&self.work), name_of(&self.library));
        let mut words = format!(" --callers {} --work {work} --library {library}", self.callers);
        words.extend(self.checkout.iter().map(|folder| format!(" --checkout {}", folder.display())));
        words.extend(self.clients.iter().map(|count| format!(" --clients {count}")));
        words.extend(self.simulate_each.then_some(" --simulate-each"));
        words
    }

    fn run_once(&self, network: &Testnet) -> Figures {
        let mut running = self.start(network);
        std::thread::sleep(Duration::from_secs(number_from_env("DGT_BENCH_WARM_UP", WARM_UP)));
        let gauge = Gauge::on(network);
        let mut look = || (gauge.look(), network.client(0).head().height, running.calls(), Instant::now());
        let (used_before, height_before, calls_before, began) = look();
        std::thread::sleep(Duration::from_secs(number_from_env("DGT_BENCH_SECONDS", SECONDS)));
        let (used, height, calls, ended) = look();

        let (used, calls) = (used.since(&used_before), (calls - calls_before) as f64);
        let seconds = (ended - began).as_secs_f64();
        let mut figures = Figures::from([
            ("committed_per_second", calls / seconds),
            ("cpu_us_per_tx", used.cpu.total() * 1e6 / calls),
            ("call_ms", self.callers as f64 * seconds * 1e3 / calls),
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
        match self.library {
            Library::Rust => Box::new(Threads::start(self, &urls, &payer.key)),
            Library::Python => Box::new(Script::start(script::python(checkout), self, &urls, &payer.key)),
            Library::Javascript => Box::new(Script::start(script::node(checkout), self, &urls, &payer.key)),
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
