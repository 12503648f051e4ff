//! Scripts that pay invoices with `dgt dec send`, and decide by the exit code alone: after 3 they retry, and with 0 the
//! invoice is paid. The response to the first post of every invoice is lost.
//!
//! Each clerk has its own account, and an invoice's amount is its number. So the chain shows how often an invoice was
//! paid, also without a transfer id.

use std::net::TcpListener;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use dgt_client::Client;
use parking_lot::Mutex;
use tests::binary::Ran;
use tests::front;
use tests::homes::HomeFolder;
use tests::money::{Payer, batches, commit_everywhere, payout};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::user::User;
use tests::wait::until;
use txfamilies::dec::AccountId;

use super::gateway::{Gateway, Mishap, Passed};
use crate::clients::guarantees::customer::Customer;

const COINS: u64 = 10_000_000;
/// In seconds. The first run waits in vain, because the gateway fails until it ends.
const FIRST_WAIT: u64 = 2;
const LATER_WAIT: u64 = 10;

const PAID: Option<i32> = Some(0);
const WRONG_COMMAND_LINE: Option<i32> = Some(2);
const RETRY: Option<i32> = Some(3);

#[derive(Clone, Copy, Debug)]
struct Setup {
    home: HomeFolder,
    has_tid: bool,
}

/// The clerk without `--tid` must be refused: nothing could distinguish its retry from a second payment.
const SETUPS: [Setup; 4] = [
    Setup { home: HomeFolder::Kept, has_tid: true },
    Setup { home: HomeFolder::ReadOnly, has_tid: true },
    Setup { home: HomeFolder::New, has_tid: true },
    Setup { home: HomeFolder::Kept, has_tid: false },
];

#[derive(Debug)]
struct Invoice {
    amount: u64,
    /// Whether a node accepted the batch whose response was lost.
    has_lost_response: bool,
    /// Never empty.
    runs: Vec<Ran>,
}

impl Invoice {
    fn last_code(&self) -> Option<i32> {
        self.runs.last().unwrap().code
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
        let (nodes, turn) = (nodes.to_vec(), AtomicUsize::new(0));
        let balancer = front::serve(move |request| {
            request.pass_to(&nodes[turn.fetch_add(1, Ordering::Relaxed) % nodes.len()])
        });
        let clerks = SETUPS.map(|setup| {
            let Customer { user, payer } = Customer::at(network.client(0));
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let user = user.with("DGT_API_URL", format!("http://{}", listener.local_addr().unwrap()));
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
            let (first, struck) = self.gateway.during(mishap, || self.run(&self.user, amount, FIRST_WAIT));
            let has_lost_response = struck.is_some_and(|post| post.accepted.is_some());
            let mut invoice = Invoice { amount, has_lost_response, runs: vec![first] };
            while is_working() && invoice.last_code() == RETRY {
                invoice.runs.push(self.run(&self.user, amount, LATER_WAIT));
            }
            self.invoices.lock().push(invoice);
            // That leaves the cores to the nodes.
            std::thread::sleep(Duration::from_millis(random.below(200..1_000)));
        }
    }

    /// Runs the script for each invoice again, with a clock that is 8 days ahead.
    pub(super) fn retry_all_on_day_8(&self) {
        let user = self.user.clone().under(at_another_time("+8d"));
        for invoice in self.invoices.lock().iter_mut() {
            let run = || self.run(&user, invoice.amount, LATER_WAIT);
            let ran = until("the retry on day 8 has an outcome", run, |ran| ran.code != RETRY);
            invoice.runs.push(ran);
        }
    }

    fn run(&self, user: &User, amount: u64, wait: u64) -> Ran {
        let tid = if self.setup.has_tid { format!("--tid invoice-{amount}") } else { String::new() };
        let send = format!("dgt dec send {} {amount} {tid} --key m0.priv --wait {wait}", self.payee);
        self.setup.home.run(user, &send)
    }

    /// Waits until one more invoice has been retried after a lost response, or was refused because that is unsafe.
    pub(super) fn await_retry(&self, since: usize) {
        let is_tested = |invoice: &Invoice| {
            invoice.last_code() != RETRY && (invoice.has_lost_response || !self.setup.has_tid)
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
            let (final_code, most_times) =
                if self.setup.has_tid { (PAID, 1) } else { (WRONG_COMMAND_LINE, 0) };
            let fewest_times = usize::from(invoice.runs.iter().any(|ran| ran.code == PAID));
            let has_right_codes = invoice.runs.iter().all(|ran| [RETRY, final_code].contains(&ran.code));
            let is_right = has_right_codes && (fewest_times..=most_times).contains(&times);
            (!is_right).then(|| format!("{:?} has paid {times} times: {invoice:?}", self.setup))
        };
        self.invoices.lock().iter().filter_map(fault_in).collect()
    }
}
