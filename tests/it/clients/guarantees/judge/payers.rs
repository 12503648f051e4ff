//! Clients that pay, repeat, change and cancel the invoices of two accounts, for which each of them can sign alone.
//!
//! The rich account pays the poor one, whose own invoices are higher. So that one is often short, and soon funded.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use dgt_client::Client;
use dgt_client::api::BalanceChange;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::wait::{PATIENCE, now_ms, until};
use txfamilies::dec::{AccountId, AccountOptions, Command, Signers};
use txfamilies::describe::dec_command;

use super::audit::{Books, Call, Payment, Told};
use super::gateway::Mishap;
use super::surroundings::{Entrance, Party};
use crate::clients::guarantees::drivers::{CLIENTS, Driver};

pub(super) const CERTAIN: [Told; 6] =
    [Told::Paid, Told::PaidBefore, Told::NotPaid, Told::IdUsed, Told::Cancelled, Told::TooLate];

/// What both accounts have together.
const COINS: u64 = 1_000_000;
const RICH_PRICE: u64 = 2;
const POOR_PRICE: u64 = 7;
/// Clients compete for so many of the newest invoices.
const RECENT: u64 = 4;
/// Once a payer has had each outage of its gateway, one of so many of its orders has another.
const ORDERS_PER_OUTAGE: u64 = 6;

pub(super) struct Payers {
    rich: AccountId,
    poor: AccountId,
    /// The number of invoices so far. Those with even numbers are the rich account's.
    invoices: AtomicU64,
    calls: Mutex<Vec<Call>>,
}

impl Payers {
    /// Issues the coin, and opens both accounts.
    pub(super) fn new(network: &Testnet, signers: &[AccountId]) -> Self {
        let (admin, rich, poor) = (Payer::voter_of(network), Payer::numbered(0), Payer::numbered(1));
        let owners = Some(Signers { needed: 1, members: signers.to_vec() });
        let open = Command::Open { options: AccountOptions::default(), owners };
        let commands = [
            admin.gives(emission(admin.account)),
            rich.gives(open.clone()),
            poor.gives(open),
            admin.gives(payout(rich.account, COINS)),
        ];
        commit_everywhere(network, &batches(commands));
        Self {
            rich: rich.account,
            poor: poor.account,
            invoices: AtomicU64::new(RECENT),
            calls: Mutex::default(),
        }
    }

    pub(super) fn accounts(&self) -> [(&'static str, AccountId); 2] {
        [("rich", self.rich), ("poor", self.poor)]
    }

    /// The gateway of its `entrance`, if that is given, has outages during its calls.
    pub(super) fn work(
        &self,
        party: Party,
        signer: AccountId,
        mut driver: Driver,
        entrance: Option<&Entrance<'_>>,
        mut random: Random,
        is_over: &AtomicBool,
    ) {
        let mut call = |order: &Value| {
            let begun_ms = now_ms();
            let answer = driver(order);
            let (ended_ms, told) = (now_ms(), told_by(&answer));
            let (id, amount) = (order["id"].as_str().unwrap().to_owned(), order["amount"].as_u64());
            self.calls.lock().push(Call { party, signer, id, amount, begun_ms, ended_ms, told, answer });
            told
        };
        let mut unsettled = None;
        while !is_over.load(Ordering::Relaxed) {
            if let Some((entrance, mishap)) = entrance.zip(entrance.and_then(Entrance::owed_mishap)) {
                entrance.suffer(mishap, || call(&self.uncontested_order(&mut random)));
                continue;
            }
            let invoice =
                unsettled.filter(|_| random.once_in(2)).unwrap_or_else(|| self.pick_invoice(&mut random));
            let order = match self.was_told(party, Told::Paid) {
                true => self.order(invoice, &mut random),
                false => self.uncontested_order(&mut random),
            };
            let told = match entrance.filter(|_| random.once_in(ORDERS_PER_OUTAGE)) {
                Some(entrance) => entrance.suffer(Mishap::draw(&mut random), || call(&order)),
                None => call(&order),
            };
            if matches!(told, Told::Paid | Told::PaidBefore) {
                // Chance alone would take long to give a slow client every outcome.
                for (outcome, sequel) in sequels(&order) {
                    if !self.was_told(party, outcome) {
                        call(&sequel);
                    }
                }
            }
            unsettled = matches!(told, Told::Unknown | Told::NotPaid | Told::NotSent).then_some(invoice);
            // That leaves the cores to the nodes.
            std::thread::sleep(Duration::from_millis(random.below(0..200)));
        }
    }

    fn pick_invoice(&self, random: &mut Random) -> u64 {
        let count = self.invoices.load(Ordering::Relaxed);
        match random.below(0..5) {
            0 | 1 => self.invoices.fetch_add(1, Ordering::Relaxed),
            2 | 3 => random.below(count - RECENT..count),
            _ => random.below(0..count),
        }
    }

    fn order(&self, invoice: u64, random: &mut Random) -> Value {
        let (account, to, price) = match invoice.is_multiple_of(2) {
            true => (self.rich, self.poor, RICH_PRICE),
            false => (self.poor, self.rich, POOR_PRICE),
        };
        let (account, id) = (account.to_string(), format!("invoice-{invoice}"));
        if random.once_in(4) {
            return json!({"op": "cancel", "account": account, "id": id});
        }
        let amount = price + u64::from(random.once_in(10));
        json!({"op": "pay", "account": account, "id": id, "to": to.to_string(), "amount": amount})
    }

    /// Faster clients take nearly every shared invoice before a slow one has paid it.
    fn uncontested_order(&self, random: &mut Random) -> Value {
        let (account, to) = (self.rich.to_string(), self.poor.to_string());
        let id = format!("own-{}", random.draw());
        json!({"op": "pay", "account": account, "id": id, "to": to, "amount": RICH_PRICE})
    }

    pub(super) fn count(&self, told: Told) -> usize {
        self.calls.lock().iter().filter(|call| call.told == told).count()
    }

    fn was_told(&self, party: Party, told: Told) -> bool {
        self.calls.lock().iter().any(|call| call.party == party && call.told == told)
    }

    /// Waits until each kind of client has been told each of these. A slow machine thus makes the run
    /// longer, and not poorer.
    pub(super) fn await_outcomes(&self, outcomes: &[Told]) {
        self.await_outcomes_of(&CLIENTS.map(Party::Client), outcomes);
    }

    pub(super) fn await_outcomes_of(&self, parties: &[Party], outcomes: &[Told]) {
        let missing = || {
            let wanted = outcomes.iter().flat_map(|told| parties.iter().map(|party| (*party, *told)));
            Vec::from_iter(wanted.filter(|(party, told)| !self.was_told(*party, *told)))
        };
        until("the clients have had these outcomes", missing, Vec::is_empty);
    }

    /// Waits until this party has repeated a payment of another, and another has repeated one of this party.
    pub(super) fn await_mutual_repeats(&self, party: Party) {
        let has_repeat = |is_own_payment: bool| {
            let calls = self.calls.lock();
            let ids = |told, is_own| {
                let wanted = calls.iter().filter(|call| call.told == told && (call.party == party) == is_own);
                BTreeSet::from_iter(wanted.map(|call| &call.id))
            };
            !ids(Told::Paid, is_own_payment).is_disjoint(&ids(Told::PaidBefore, !is_own_payment))
        };
        until("payments are repeated both ways", || [true, false].map(has_repeat), |met| *met == [true; 2]);
    }

    /// No batch may be pending any more.
    pub(super) fn books(&self, url: &str) -> Books {
        let client = Client::builder(url).no_proxy().build().unwrap().retrying_for(PATIENCE);
        client.confirm().unwrap();
        let changes = [self.rich, self.poor].into_iter().flat_map(|account| client.balance_changes(&account));
        let payments = changes.filter_map(|change| payment_of(&client, change.unwrap())).collect();
        Books { calls: self.calls.lock().clone(), payments }
    }
}

/// Orders that can follow one that has paid, each with the outcome that it has unless a fault interferes.
fn sequels(paid: &Value) -> [(Told, Value); 5] {
    let (account, id) = (&paid["account"], paid["id"].as_str().unwrap());
    let other_id = format!("{id}-b");
    let overdraw =
        |id: &str| json!({"op": "pay", "account": account, "id": id, "to": paid["to"], "amount": COINS + 1});
    let cancel = |id: &str| json!({"op": "cancel", "account": account, "id": id});
    [
        (Told::PaidBefore, paid.clone()),
        (Told::IdUsed, overdraw(id)),
        (Told::TooLate, cancel(id)),
        (Told::NotPaid, overdraw(&other_id)),
        (Told::Cancelled, cancel(&other_id)),
    ]
}

fn told_by(answer: &Value) -> Told {
    match answer["ok"].as_str().or(answer["error"].as_str()).unwrap() {
        "paid" if answer["is_repeat"] == true => Told::PaidBefore,
        "paid" => Told::Paid,
        "not paid" => Told::NotPaid,
        "id used" => Told::IdUsed,
        "cancelled" => Told::Cancelled,
        "too late" => Told::TooLate,
        "failed" => Told::NotSent,
        "rejected" | "undecided" => Told::Unknown,
        _ => panic!("no payment of a sole signer should give {answer}"),
    }
}

/// `None` if the account has received the coins.
fn payment_of(client: &Client, change: BalanceChange) -> Option<Payment> {
    let amount = change.change.strip_prefix('-')?.parse().unwrap();
    let transaction = client.transaction(&change.transaction_id).unwrap();
    let header = &transaction.header;
    let payload = dec_command(&header.family_name, &header.family_version, &transaction.payload.0).unwrap();
    Some(Payment {
        id: change.tid.unwrap(),
        amount,
        transaction: change.transaction_id.to_string(),
        signer: AccountId::of_text(&header.signer_public_key),
        signed_ms: payload.timestamp_ms,
        block_ms: change.time_ms.0,
    })
}
