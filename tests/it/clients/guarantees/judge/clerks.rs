//! Scripts that pay invoices with `dgt dec send --strict`, and retry each one until it is paid. The response to
//! the first post of every invoice is lost.
//!
//! Each clerk has its own account, and an invoice's amount is its number. So the chain shows how often an invoice was
//! paid, also without a transfer id.

use std::net::TcpListener;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use dgt_client::Client;
use parking_lot::Mutex;
use serde_json::Value;
use tests::front;
use tests::money::{Payer, batches, commit_everywhere, payout};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::tools;
use tests::user::User;
use tests::wait::until;
use txfamilies::dec::AccountId;

use super::gateway::{Gateway, Mishap, Passed};
use crate::clients::guarantees::customer::Customer;

const COINS: u64 = 10_000_000;
/// In seconds. The first run waits in vain, because the gateway fails until it ends.
const FIRST_WAIT: u64 = 2;
const LATER_WAIT: u64 = 10;

#[derive(Clone, Copy, Debug, PartialEq)]
enum HomeFolder {
    Kept,
    /// A read-only mount, because permissions do not stop root.
    ReadOnly,
    /// As in a container that is replaced for each retry.
    NewAtEachRun,
}

#[derive(Clone, Copy, Debug)]
struct Setup {
    home: HomeFolder,
    has_tid: bool,
}

/// A new folder without `--tid` is missing: nothing can tell that retry from a second payment.
const SETUPS: [Setup; 4] = [
    Setup { home: HomeFolder::Kept, has_tid: false },
    Setup { home: HomeFolder::ReadOnly, has_tid: false },
    Setup { home: HomeFolder::ReadOnly, has_tid: true },
    Setup { home: HomeFolder::NewAtEachRun, has_tid: true },
];

#[derive(Debug)]
struct Invoice {
    amount: u64,
    /// Whether a node accepted the batch whose response was lost.
    has_lost_response: bool,
    /// What each run has printed.
    runs: Vec<Value>,
}

impl Invoice {
    fn is_called_paid(&self) -> bool {
        self.runs.iter().any(|run| run["outcome"] == "committed" || run["outcome"] == "already_done")
    }

    fn is_refused_by_strict(&self) -> bool {
        !self.runs.is_empty() && self.runs.iter().all(|run| run["code"] == "strict")
    }
}

pub(super) struct Clerk {
    setup: Setup,
    user: User,
    account: AccountId,
    payee: AccountId,
    gateway: Gateway,
    invoices: Mutex<Vec<Invoice>>,
}

impl Clerk {
    /// One for each setup. The coin must exist. Their requests go to the `nodes` in turn.
    pub(super) fn all(
        network: &Testnet,
        nodes: &[String],
        payee: AccountId,
        random: &mut Random,
    ) -> Vec<Self> {
        tools::require_root();
        tools::require("unshare");
        let (nodes, turn) = (nodes.to_vec(), AtomicUsize::new(0));
        let balancer = front::serve(move |request| {
            request.pass_to(&nodes[turn.fetch_add(1, Ordering::Relaxed) % nodes.len()])
        });
        let clerks = SETUPS.map(|setup| {
            let Customer { user, payer } = Customer::at(network.client(0));
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let user = user.with("DGT_API_URL", format!("http://{}", listener.local_addr().unwrap()));
            let user = user.under(vec!["unshare".into(), "--mount".into()]);
            let gateway = Gateway::serve(listener, &balancer, random.fork());
            Self { setup, user, account: payer.account, payee, gateway, invoices: Mutex::default() }
        });
        let admin = Payer::voter_of(network);
        let accounts = clerks.iter().map(|clerk| clerk.account).chain([payee]);
        commit_everywhere(network, &batches(accounts.map(|account| admin.gives(payout(account, COINS)))));
        clerks.into()
    }

    pub(super) fn work(&self, mut random: Random, is_over: &AtomicBool) {
        let is_working = || !is_over.load(Ordering::Relaxed);
        for amount in (1..).take_while(|_| is_working()) {
            let mishap = Mishap { passed: Passed::BeforeReply, ..Mishap::draw(&mut random) };
            let (first, struck) = self.gateway.during(mishap, || self.run(amount, FIRST_WAIT));
            let has_lost_response = struck.is_some_and(|post| post.accepted.is_some());
            let mut invoice = Invoice { amount, has_lost_response, runs: vec![first] };
            while is_working() && !self.is_settled(&invoice) {
                invoice.runs.push(self.run(amount, LATER_WAIT));
            }
            self.invoices.lock().push(invoice);
            // That leaves the cores to the nodes.
            std::thread::sleep(Duration::from_millis(random.below(200..1_000)));
        }
    }

    fn run(&self, amount: u64, wait: u64) -> Value {
        let home = match self.setup.home {
            HomeFolder::Kept => "",
            HomeFolder::ReadOnly => {
                "mkdir -p ro; mount -t tmpfs -o ro none ro; test ! -w ro; export HOME=$PWD/ro"
            }
            HomeFolder::NewAtEachRun => "export HOME=$(mktemp -d -p \"$PWD\")",
        };
        let tid = if self.setup.has_tid { format!("--tid invoice-{amount}") } else { String::new() };
        // With `--by` and without, the command protects a retry in different ways.
        let by = if amount.is_multiple_of(2) { "--by m0.pub" } else { "" };
        let send = format!("dgt dec send {} {amount} {tid} {by} --key m0.priv", self.payee);
        let ran = self.user.run(&format!("{home}\n{send} --strict --wait {wait} -F json"));
        serde_json::from_str(&ran.stdout)
            .unwrap_or_else(|_| panic!("{:?} has no outcome: {ran:?}", self.setup))
    }

    /// Whether `dgt` can neither store nor be told what makes a retry safe.
    fn is_unprotected(&self) -> bool {
        self.setup.home == HomeFolder::ReadOnly && !self.setup.has_tid
    }

    fn is_settled(&self, invoice: &Invoice) -> bool {
        let is_refused = invoice.runs.last().is_some_and(|run| run["code"] == "strict");
        invoice.is_called_paid() || (self.is_unprotected() && is_refused)
    }

    /// Waits until one more invoice has been retried after a lost response, or was refused because that is unsafe.
    pub(super) fn await_retry(&self, since: usize) {
        let is_tested = |invoice: &Invoice| {
            self.is_settled(invoice) && (invoice.has_lost_response || invoice.is_refused_by_strict())
        };
        let look = || {
            let invoices = self.invoices.lock();
            (invoices[since..].iter().any(is_tested), format!("{:?}", invoices.last()))
        };
        until(&format!("{:?} has retried a payment", self.setup), look, |(is_done, _)| *is_done);
    }

    pub(super) fn invoice_count(&self) -> usize {
        self.invoices.lock().len()
    }

    /// Compares the outcomes with a node that has all blocks, and returns what is wrong.
    pub(super) fn audit(&self, node: &Client) -> Vec<String> {
        let changes = Vec::from_iter(node.balance_changes(&self.account).map(|entry| entry.unwrap().change));
        let fault_in = |invoice: &Invoice| {
            let debit = format!("-{}", invoice.amount);
            let times = changes.iter().filter(|change| **change == debit).count();
            let is_right = match times {
                0 => !invoice.is_called_paid(),
                1 => !invoice.is_refused_by_strict(),
                _ => false,
            };
            (!is_right).then(|| format!("{:?} has paid {times} times: {invoice:?}", self.setup))
        };
        self.invoices.lock().iter().filter_map(fault_in).collect()
    }
}
