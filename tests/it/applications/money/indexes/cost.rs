//! An approval, the inbox and the guard against a forgotten `--by` do not get more expensive with more accounts.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use tests::front::serve;
use tests::money::{Payer, batches, commit_everywhere, emission, pay, payout};
use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use txfamilies::dec::AccountId;

use super::{list, records_read, through_the_index};

const STEPS: [&str; 3] = ["inbox", "guard", "approve"];

/// A firm with a maker and a checker, among the accounts of customers.
struct Bank {
    network: Testnet,
    admin: Payer,
    orders: usize,
}

/// What one step has cost.
#[derive(Clone, Copy, Debug)]
struct Cost {
    requests: usize,
    bytes: usize,
    time: Duration,
}

impl Bank {
    fn open() -> Self {
        let network = Testnet::start(1, 1);
        let admin = Payer::voter_of(&network);
        let setup = [admin.gives(emission(admin.account)), admin.gives(payout(admin.account, 1_000_000))];
        network.client(0).commit(&batches(setup)[0]);
        network.user().ok("for name in firm maker checker; do dgt keygen $name --key-dir .; done
            dgt dec account open --owners 2 maker.pub checker.pub --key firm.priv
            for name in firm maker; do dgt dec send $name.pub 1000 --tid $name --key net/keys/admin.priv; done");
        Self { network, admin, orders: 0 }
    }

    fn add_customers(&self, numbers: Range<usize>) {
        let accounts = numbers.map(|number| AccountId::of_text(&format!("customer {number}")));
        commit_everywhere(&self.network, &batches(accounts.map(|account| self.admin.gives(pay(account, 1)))));
    }

    /// Enters an order, and runs the [`STEPS`] for it through a front that counts.
    fn approve_an_order(&mut self) -> [Cost; 3] {
        self.orders += 1;
        let tid = format!("T{:03}", self.orders);
        let payment = format!("dgt dec send maker.pub 1 --tid {tid}");
        self.network.user().ok(&format!("{payment} --by firm.pub --for-approval --key maker.priv"));
        let approve =
            format!("dgt dec approve {tid} --transaction {} --key checker.priv", self.first_approval(&tid));
        [
            self.measure(|user| assert_says(&user.ok("dgt dec approvals --mine --key checker.priv"), &tid)),
            self.measure(|user| {
                let slip = user.run(&format!("{payment} --key maker.priv"));
                assert_says(&slip.failed(2), "--by may be missing");
            }),
            self.measure(|user| drop(user.ok(&approve))),
        ]
    }

    fn first_approval(&self, tid: &str) -> String {
        let pending = self.network.user().json(&format!("dgt dec approvals {tid} --by firm.pub"));
        pending[0]["transaction"].as_str().unwrap().to_owned()
    }

    fn measure(&self, step: impl Fn(&User)) -> Cost {
        let counts = Arc::new([AtomicUsize::new(0), AtomicUsize::new(0)]);
        let (url, counted) = (self.network.client(0).url().to_owned(), Arc::clone(&counts));
        let front = serve(move |request| {
            let response = request.pass_to(&url);
            counted[0].fetch_add(1, Ordering::Relaxed);
            counted[1].fetch_add(response.len(), Ordering::Relaxed);
            response
        });
        let (user, began) = (self.network.user().with("DGT_API_URL", front), Instant::now());
        step(&user);
        let [requests, bytes] = counts.each_ref().map(|count| count.load(Ordering::Relaxed));
        Cost { requests, bytes, time: began.elapsed() }
    }

    /// Waits until the index has all accounts. Returns how long that took.
    fn await_index(&self) -> Duration {
        let (client, began) = (self.network.client(0), Instant::now());
        let path = format!("/dec/accounts?owner={}", self.admin.account);
        through_the_index(client, || assert_eq!(list(client, &path).len(), 1));
        began.elapsed()
    }
}

#[test]
fn o5_an_approval_the_inbox_and_the_guard_read_no_accounts_of_others() {
    let mut bank = Bank::open();
    let few = bank.approve_an_order();
    bank.add_customers(0..400);
    let many = bank.approve_an_order();
    for (step, (few, many)) in STEPS.iter().zip(few.iter().zip(many)) {
        let is_flat = many.requests <= few.requests + 1 && many.bytes * 2 <= few.bytes * 3;
        assert!(is_flat, "{step}: {few:?} with few accounts, but {many:?} with 400 more");
    }
    bank.await_index();
    let read = |bank: &Bank| ["index", "search"].map(|source| records_read(bank.network.client(0), source));
    let before: u64 = read(&bank).iter().sum();
    bank.approve_an_order();
    let records = read(&bank).iter().sum::<u64>() - before;
    assert!((1..40).contains(&records), "the node has read {records} accounts");
}

#[test]
fn the_inventory_after_a_revocation_reads_no_accounts_of_others() {
    let (bank, admin) = (Bank::open(), "--key net/keys/admin.priv");
    bank.network.user().ok(&format!(
        "dgt member set alpha --no-nodes {admin}; dgt member enrol maker.priv checker.priv {admin}
        dgt dec hold deposit net/keys/admin.pub 1 --until 1d --by firm.pub --tid H --for-approval --key maker.priv"
    ));
    let first = bank.first_approval("H");
    bank.network.user().ok(&format!("dgt dec approve H --transaction {first} --key checker.priv"));
    let removal = |name: &str| {
        bank.measure(|user| {
            let warnings = user.run(&format!("dgt member remove {name} {admin}")).failed(5);
            assert_says(&warnings, "is an owner of the account");
            assert_eq!(warnings.matches("gets the coins of the hold deposit back").count(), 1, "{warnings}");
        })
    };
    let few = removal("maker");
    bank.add_customers(0..400);
    let many = removal("checker");
    assert!(many.bytes * 2 <= few.bytes * 3, "{few:?} with few accounts, but {many:?} with 400 more");
}

mod long {
    use super::*;

    const ROUNDS: usize = 21;

    /// Both banks run side by side and take turns, so that other load on the machine slows both alike.
    #[test]
    #[ignore = "timed"]
    fn o5_with_100000_accounts_each_step_costs_at_most_one_and_a_half_times_as_much_as_with_1000() {
        let mut banks = [1_000, 100_000].map(|accounts| {
            let bank = Bank::open();
            bank.add_customers(0..accounts);
            println!(
                "{accounts} accounts: the first list took {:.2?}, and built the index",
                bank.await_index()
            );
            bank
        });
        let rounds = Vec::from_iter((0..ROUNDS).map(|_| banks.each_mut().map(Bank::approve_an_order)));
        let median = |bank: usize, step: usize| {
            let mut costs = Vec::from_iter(rounds.iter().map(|round| round[bank][step]));
            costs.sort_by_key(|cost| cost.time);
            costs[ROUNDS / 2]
        };
        let mut too_dear = Vec::new();
        for (position, step) in STEPS.iter().enumerate() {
            let (few, many) = (median(0, position), median(1, position));
            let ratio = many.time.div_duration_f64(few.time);
            println!("{step}: time x{ratio:.2}; with 1,000 accounts {few:?}; with 100,000 {many:?}");
            if ratio > 1.5 || many.requests * 2 > few.requests * 3 || many.bytes * 2 > few.bytes * 3 {
                too_dear.push(step);
            }
        }
        assert!(too_dear.is_empty(), "{too_dear:?}");
    }
}
