//! Where `dgt` cannot be sure, it must stop instead of guessing. One validator's clock is two hours ahead, while
//! [clerks](super::clerks) pay with all kinds of home folder, and an accountant reads [statements](super::statements).
//!
//! The gate runs that alone and briefly, and 8 days later the clerks retry each invoice. The long test adds it to [the whole judge](super).

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::Scope;

use dgt_client::Client;
use tests::money::{Payer, batches, commit_everywhere, emission};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::wait::{PATIENCE, now_ms};

use super::clerks::Clerk;
use super::statements::Statements;
use super::{NODES, jump_8_days};

/// The validator whose clock is ahead.
const FAST: usize = 1;

pub(super) fn set_clock_ahead(network: &mut Testnet) {
    network.also_run_under(FAST, at_another_time("+2h"));
}

pub(super) struct Scripts {
    fast: String,
    nodes: Vec<String>,
    clerks: Vec<Clerk>,
    statements: Statements,
}

impl Scripts {
    /// The coin must exist.
    pub(super) fn new(network: &Testnet, nodes: &[String], random: &mut Random) -> Self {
        let fast_ms: u64 = network.status(FAST)["time_ms"].as_str().unwrap().parse().unwrap();
        assert!(fast_ms > now_ms() + 7_000_000, "the clock should be ahead");
        let payee = Payer::numbered(2).account;
        let clerks = Clerk::all(network, nodes, payee, random);
        let (fast, statements) =
            (network.client(FAST).url().to_owned(), Statements::new(network.user(), payee));
        Self { fast, nodes: nodes.to_vec(), clerks, statements }
    }

    pub(super) fn start<'s>(
        &'s self,
        scope: &'s Scope<'s, '_>,
        random: &mut Random,
        is_over: &'s AtomicBool,
    ) {
        for clerk in &self.clerks {
            let random = random.fork();
            scope.spawn(move || clerk.work(random, is_over));
        }
        let random = random.fork();
        scope.spawn(move || self.statements.work(&self.fast, &self.nodes, random, is_over));
    }

    /// Waits until each script has had its hard case once more. A slow machine thus makes the run longer, and not poorer.
    pub(super) fn await_progress(&self) {
        let (since_ms, counts) = (now_ms(), Vec::from_iter(self.clerks.iter().map(Clerk::invoice_count)));
        self.clerks.iter().zip(counts).for_each(|(clerk, count)| clerk.await_retry(count));
        self.statements.await_one_from(&self.fast, since_ms);
    }

    pub(super) fn audit(&self, network: &Testnet) {
        self.audit_clerks(network);
        let faults = self.statements.audit(network.client(0).url());
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }

    fn audit_clerks(&self, network: &Testnet) {
        network.wait_same_head();
        let url = network.client(0).url();
        let node = Client::builder(url).no_proxy().build().unwrap().retrying_for(PATIENCE);
        node.confirm().unwrap();
        let faults: Vec<String> = self.clerks.iter().flat_map(|clerk| clerk.audit(&node)).collect();
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }
}

#[test]
#[ignore = "needs faketime"]
fn scripts_pay_once_even_8_days_later_and_closed_statements_never_change() {
    let (mut network, mut random) = (Testnet::create(1, NODES as u16), Random::from_env());
    set_clock_ahead(&mut network);
    network.start_all();
    network.wait_linked();
    let admin = Payer::voter_of(&network);
    commit_everywhere(&network, &batches([admin.gives(emission(admin.account))]));
    let nodes = Vec::from_iter((0..NODES).map(|node| network.client(node).url().to_owned()));
    let scripts = Scripts::new(&network, &nodes, &mut random);
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scripts.start(scope, &mut random, &is_over);
        let progress = scope.spawn(|| {
            scripts.await_progress();
            // After a start, it has not yet compared its clock with the others.
            network.kill(FAST);
            network.start_node(FAST);
            scripts.await_progress();
        });
        let progress = progress.join();
        is_over.store(true, Ordering::Relaxed);
        progress.unwrap();
    });
    scripts.audit(&network);

    jump_8_days(&mut network);
    std::thread::scope(|scope| {
        for clerk in &scripts.clerks {
            scope.spawn(|| clerk.retry_all_on_day_8());
        }
    });
    scripts.audit_clerks(&network);
}

mod long {
    use crate::clients::guarantees::judge::{Clocks, judge};

    #[test]
    #[ignore = "needs root, faketime, nginx, the libraries' tools and the judge"]
    fn all_guarantees_hold_beside_a_fast_clock_and_without_home_folders() {
        judge(Clocks::OneIsAhead);
    }
}
