//! All kinds of client approve, reject and seal the same invoices and overlapping payment runs at the same time. Each
//! works at its own node, behind a gateway that loses responses. Eight days later they give every order again, and the
//! [`audit`] compares all that they were told with the chain.
//!
//! `DGT_SEED` repeats the choice of orders.

mod audit;

use std::collections::BTreeMap;
use std::net::TcpListener;

use dgt_client::Client;
use serde_json::{Value, json};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::{PATIENCE, now_ms};
use txfamilies::dec::{AccountId, AccountOptions, Command, Signers};

use self::audit::{Books, Call, Payment, Report};
use super::gateway::Gateway;
use super::{NODES, jump_8_days};
use crate::clients::guarantees::customer::Customer;
use crate::clients::guarantees::drivers::{self, CLIENTS, Driver, Kind, Options};

const COINS: u64 = 1_000_000;
const ORDERS_PER_ROUND: usize = 3;
/// The commands give up if the gateway fails one of their reads, which spoils many of their calls.
const TRIES: usize = 40;

/// Three invoices of one account, and two runs that share the middle invoice.
#[derive(Clone)]
struct Bundle {
    account: AccountId,
    name: String,
}

impl Bundle {
    const INVOICES: u64 = 3;
    const RUNS: u64 = 2;

    fn line(&self, number: u64) -> Value {
        let id = format!("{}-invoice-{number}", self.name);
        json!({"to": AccountId::of_text("payee").to_string(), "amount": number + 1, "id": id})
    }

    fn invoice(&self, number: u64) -> Value {
        let Value::Object(mut order) = self.line(number) else { unreachable!() };
        order.insert("op".to_owned(), json!("approve"));
        order.insert("account".to_owned(), json!(self.account.to_string()));
        order.into()
    }

    fn run(&self, number: u64) -> Value {
        let (id, lines) = (format!("{}-run-{number}", self.name), [self.line(number), self.line(number + 1)]);
        json!({"op": "approve_run", "account": self.account.to_string(), "id": id, "lines": lines})
    }

    fn any_order(&self, random: &mut Random) -> Value {
        let payment = if random.once_in(2) {
            self.invoice(random.below(0..Self::INVOICES))
        } else {
            self.run(random.below(0..Self::RUNS))
        };
        match random.below(0..12) {
            0..3 => about("reject", &payment),
            3 => about("seal", &payment),
            _ => payment,
        }
    }
}

fn about(op: &str, payment: &Value) -> Value {
    json!({"op": op, "account": payment["account"], "id": payment["id"]})
}

fn without_once(payment: &Value) -> Value {
    let mut order = payment.clone();
    order["once"] = json!(false);
    order
}

/// One kind of client, whose key is an owner of both accounts.
struct Owner {
    kind: Kind,
    driver: Driver,
    random: Random,
    calls: Vec<Call>,
    customer: Customer,
    options: Options,
}

impl Owner {
    fn call(&mut self, order: Value) -> Call {
        let begun_ms = now_ms();
        let answer = (self.driver)(&order);
        let report = Report::of(&order, &answer);
        Call { kind: self.kind, order, answer, report, begun_ms, ended_ms: now_ms() }
    }

    fn give(&mut self, order: Value) {
        let call = self.call(order);
        self.calls.push(call);
    }

    /// Retries as a script would, and returns the first call whose outcome is known.
    fn insist(&mut self, order: &Value) -> Call {
        let mut calls = (0..TRIES).map(|_| self.call(order.clone()));
        let call = calls.find(|call| call.report != Report::Unknown);
        call.unwrap_or_else(|| panic!("{:?} learns nothing about {order}", self.kind))
    }

    /// A client that can sign nothing would pass the audit, too.
    fn repeat_a_void_payment(&mut self) {
        let is_void_payment = |call: &&Call| call.report == Report::IdVoid && call.order["op"] == "approve";
        let order = without_once(&self.calls.iter().find(is_void_payment).unwrap().order);
        let call = self.insist(&order);
        assert_eq!(call.report, Report::IdVoid, "{call:?}");
    }

    /// Orders that nobody competes for. Chance alone would take long to give a slow client every report.
    fn drill(&mut self, sole: &Bundle, shared: &Bundle) {
        let orders = [
            (sole.run(0), Report::RunPaid),
            (sole.invoice(0), Report::Paid),
            (about("reject", &sole.invoice(0)), Report::TooLate),
            (about("reject", &sole.invoice(2)), Report::Void),
            (sole.invoice(2), Report::IdVoid),
            (sole.run(1), Report::Refused),
            (shared.run(0), Report::Pending),
            (about("reject", &shared.run(0)), Report::Void),
            (about("seal", &shared.invoice(2)), Report::Sealed),
        ];
        for (order, report) in orders {
            let call = self.insist(&order);
            assert_eq!(call.report, report, "{call:?}");
            self.calls.push(call);
        }
    }
}

struct Firm {
    network: Testnet,
    /// Any one owner signs for it.
    sole: AccountId,
    /// It needs two owners.
    shared: AccountId,
    owners: Vec<Owner>,
    bundles: Vec<Bundle>,
}

impl Firm {
    fn open(random: &mut Random) -> Self {
        let mut network = Testnet::create(1, NODES as u16);
        network.start_all();
        network.wait_linked();
        let customers = CLIENTS.map(|_| Customer::at(network.client(0)));
        let (admin, sole, shared) = (Payer::voter_of(&network), Payer::numbered(0), Payer::numbered(1));
        let open = |needed| {
            let members = customers.iter().map(|customer| customer.payer.account).collect();
            Command::Open { options: AccountOptions::default(), owners: Some(Signers { needed, members }) }
        };
        let funds = [sole.account, shared.account].map(|account| admin.gives(payout(account, COINS)));
        let setup = [admin.gives(emission(admin.account)), sole.gives(open(1)), shared.gives(open(2))];
        commit_everywhere(&network, &batches(setup.into_iter().chain(funds)));

        let owner = |(node, (kind, customer)): (usize, (Kind, Customer))| {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let urls = vec![format!("http://{}", listener.local_addr().unwrap())];
            Gateway::serve(listener, network.client(node).url(), random.fork());
            let options = Options { urls, timeout_ms: Some(super::PATIENT_MS), ..Options::default() };
            let driver = drivers::start(kind, &customer.user, &options);
            Owner { kind, driver, random: random.fork(), calls: Vec::new(), customer, options }
        };
        let owners = CLIENTS.into_iter().zip(customers).enumerate().map(owner).collect();
        Self { network, sole: sole.account, shared: shared.account, owners, bundles: Vec::new() }
    }

    fn new_bundle(&mut self, account: AccountId) -> Bundle {
        let bundle = Bundle { account, name: self.bundles.len().to_string() };
        self.bundles.push(bundle.clone());
        bundle
    }

    /// The owners work at the same time as `meanwhile`.
    fn together(&mut self, work: impl Fn(&mut Owner) + Sync, meanwhile: impl FnOnce(&mut Testnet)) {
        std::thread::scope(|scope| {
            for owner in &mut self.owners {
                scope.spawn(|| work(owner));
            }
            meanwhile(&mut self.network);
        });
    }

    /// The owners compete for a new bundle, and now and then return to an older one.
    fn round(&mut self, meanwhile: impl FnOnce(&mut Testnet)) {
        let account = if self.bundles.len().is_multiple_of(3) { self.sole } else { self.shared };
        let (newest, all) = (self.new_bundle(account), self.bundles.clone());
        let work = |owner: &mut Owner| {
            for _ in 0..ORDERS_PER_ROUND {
                let bundle =
                    if owner.random.once_in(4) { &all[owner.random.index(all.len())] } else { &newest };
                let order = bundle.any_order(&mut owner.random);
                owner.give(order);
            }
        };
        self.together(work, meanwhile);
    }

    fn drill(&mut self) {
        for at in 0..self.owners.len() {
            let (sole, shared) = (self.new_bundle(self.sole), self.new_bundle(self.shared));
            self.owners[at].drill(&sole, &shared);
        }
    }

    fn jump_8_days(&mut self) {
        jump_8_days(&mut self.network);
        for owner in &mut self.owners {
            let options = Options { days_ahead: 8, ..owner.options.clone() };
            owner.driver = drivers::start(owner.kind, &owner.customer.user, &options);
        }
    }

    /// Enough owners approve each id that was reported closed or paid. In every other bundle, they turn `once` off.
    fn repeat_settled_orders(&mut self) {
        let calls = Vec::from_iter(self.owners.iter().flat_map(|owner| &owner.calls));
        let is_settled = |order: &Value| {
            let is_open =
                |call: &Call| matches!(call.report, Report::Pending | Report::Refused | Report::Unknown);
            calls.iter().any(|call| order["id"] == call.id() && !is_open(call))
        };
        let mut shares = BTreeMap::<usize, Vec<Value>>::new();
        let mut turns = (0..CLIENTS.len()).cycle();
        for (place, bundle) in self.bundles.iter().enumerate() {
            let invoices = (0..Bundle::INVOICES).map(|number| {
                let invoice = bundle.invoice(number);
                if place.is_multiple_of(2) { invoice } else { without_once(&invoice) }
            });
            for order in invoices.chain((0..Bundle::RUNS).map(|number| bundle.run(number))).filter(is_settled)
            {
                for owner in turns.by_ref().take(if bundle.account == self.sole { 1 } else { 2 }) {
                    shares.entry(owner).or_default().push(order.clone());
                }
            }
        }
        let work = |owner: &mut Owner| {
            let at = CLIENTS.iter().position(|kind| *kind == owner.kind).unwrap();
            shares[&at].iter().for_each(|order| owner.give(order.clone()));
            owner.repeat_a_void_payment();
        };
        self.together(work, |_| ());
    }

    fn payments(&self) -> Vec<Payment> {
        self.network.wait_same_head();
        let url = self.network.client(0).url();
        let client = Client::builder(url).no_proxy().build().unwrap().retrying_for(PATIENCE);
        client.confirm().unwrap();
        let changes =
            [self.sole, self.shared].into_iter().flat_map(|account| client.balance_changes(&account));
        let debits = changes.map(Result::unwrap).filter(|change| change.change.starts_with('-'));
        debits
            .map(|change| Payment { id: change.tid.unwrap(), run: change.run, block_ms: change.time_ms.0 })
            .collect()
    }
}

/// Two faults on the real chain, which show only on the eighth day: a client that withdraws where it should reject, and a
/// payment that has lost its `once`. The audit must find both.
struct PlantedFaults {
    /// Each has the words with which the audit must refuse it.
    faults: [(Value, Call, &'static str); 2],
}

impl PlantedFaults {
    const NAME: &str = "planted";

    fn plant(firm: &mut Firm) -> Self {
        let (bundle, owner) =
            (Bundle { account: firm.sole, name: Self::NAME.to_owned() }, &mut firm.owners[0]);
        let [withdrawn, paid] = [0, 1].map(|number| without_once(&bundle.invoice(number)));
        let mut answers = (0..TRIES).map(|_| (owner.driver)(&about("withdraw", &withdrawn)));
        let answer = answers.find(|answer| answer["ok"] == "withdrawn").unwrap();
        let payment = owner.insist(&paid);
        let lie =
            Call { order: about("reject", &withdrawn), answer, report: Report::Void, ..payment.clone() };
        Self { faults: [(withdrawn, lie, "Void is false"), (paid, payment, "paid twice")] }
    }

    fn assert_found_on_day_8(self, firm: &mut Firm) {
        for (order, call, words) in self.faults {
            let audit = |firm: &Firm| {
                let payments =
                    firm.payments().into_iter().filter(|payment| payment.id == call.id()).collect();
                Books { calls: vec![call.clone()], payments }.audit()
            };
            assert_eq!(audit(firm), Ok(()));
            firm.owners[0].insist(&order);
            assert_says(&audit(firm).expect_err(words), words);
        }
    }
}

/// `disturb` runs during each round.
fn judge(rounds: usize, mut disturb: impl FnMut(&mut Testnet, &mut Random)) {
    let mut random = Random::from_env();
    let mut firm = Firm::open(&mut random);
    (0..rounds).for_each(|_| firm.round(|network| disturb(network, &mut random)));
    firm.network.wait_linked();
    firm.drill();
    let planted = PlantedFaults::plant(&mut firm);

    firm.jump_8_days();
    firm.repeat_settled_orders();
    let calls = firm.owners.iter().flat_map(|owner| owner.calls.clone()).collect();
    let books = Books { calls, payments: firm.payments() };
    let mut counts = BTreeMap::<Report, usize>::new();
    books.calls.iter().for_each(|call| *counts.entry(call.report).or_default() += 1);
    println!("{} payments; {counts:?}", books.payments.len());
    books.audit().unwrap_or_else(|fault| panic!("{fault}"));
    books.assert_refuses_forgeries();
    planted.assert_found_on_day_8(&mut firm);
}

#[test]
#[ignore = "needs the libraries' tools and faketime"]
fn d6_no_id_pays_twice_or_after_it_was_reported_void_even_8_days_later() {
    judge(8, |_, _| ());
}

mod long {
    use std::time::Duration;

    use super::{NODES, judge};

    #[test]
    #[ignore = "needs the libraries' tools and faketime"]
    fn d6_that_also_holds_while_nodes_are_killed_and_paused() {
        judge(80, |network, random| {
            let (node, lasts) = (random.index(NODES), Duration::from_millis(random.below(200..2_000)));
            std::thread::sleep(Duration::from_millis(random.below(0..300)));
            if random.once_in(2) {
                network.kill(node);
                std::thread::sleep(lasts);
                network.start_node(node);
            } else {
                network.pause(node);
                std::thread::sleep(lasts);
                network.resume(node);
            }
        });
    }
}
