//! The books, kept from the requests alone by the rules of the manual. The model uses no code of the ledger or of a
//! client, and never learns what the network has done.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use super::request::{Account, Action, Company, Line, Order, Outcome, Person, Request, Write};

/// How long approvals, withdrawals and ids without `once` last.
pub(super) const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Asset {
    Coins,
    Bonds,
}

#[derive(Clone, Debug)]
pub(super) struct Movement {
    pub(super) at: Timestamp,
    pub(super) asset: Asset,
    pub(super) payer: Account,
    pub(super) payee: Account,
    pub(super) hundredths: i64,
    pub(super) verb: &'static str,
    /// Empty if the order had no transfer id.
    pub(super) id: String,
    /// The name of the hold, the id of the run, or empty.
    pub(super) reference: String,
}

/// What a member has sent on one day.
#[derive(Clone, Debug, Default)]
pub(super) struct Traffic {
    batches: u64,
    transactions: u64,
    /// Requests that change nothing. A client may answer one from a read, or commit one transaction for it.
    idle: u64,
    /// All attempts, of which each may have ended in a rejected batch.
    pub(super) attempts: u64,
}

impl Traffic {
    pub(super) fn batches(&self) -> RangeInclusive<u64> {
        self.batches..=self.batches + self.idle
    }

    pub(super) fn transactions(&self) -> RangeInclusive<u64> {
        self.transactions..=self.transactions + self.idle
    }
}

#[derive(Clone, Debug)]
enum Transfer {
    Pending { order: Order, role: &'static str },
    Executed { order: Order, is_for_ever: bool },
    Withdrawn,
    Void,
}

#[derive(Clone, Debug)]
enum Key {
    Used { write: Write, output: Option<u64> },
    Cancelled,
}

#[derive(Clone, Default)]
pub(super) struct Model {
    /// When today's business began. It ends within minutes.
    pub(super) now: Timestamp,
    pub(super) movements: Vec<Movement>,
    pub(super) prices: BTreeMap<u64, i64>,
    pub(super) deals: BTreeMap<String, i64>,
    pub(super) traffic: BTreeMap<(Date, Company), Traffic>,
    /// Removed users.
    pub(super) leavers: BTreeSet<Person>,
    /// Members that a relaunch has removed.
    pub(super) departed: BTreeSet<Company>,
    /// The day of the last block before the relaunch.
    pub(super) agreed_day: Date,
    /// Members whose budget is 0.
    pub(super) suspended: BTreeSet<Company>,
    /// Members whose job has used up today's budget.
    exhausted: BTreeSet<Company>,
    /// The days on which a member's job ran wild, with the rows that it stored.
    pub(super) runaway_rows: BTreeMap<(Date, Company), u64>,
    /// Each id's state, and since when it has that state.
    transfers: BTreeMap<(Account, String), (Transfer, Timestamp)>,
    holds: BTreeMap<(Account, String), i64>,
    keys: BTreeMap<(Company, String), Key>,
    /// What the shop outputs at its next call.
    last_item: Option<u64>,
}

impl Model {
    pub(super) fn begin_day(&mut self, now: Timestamp) {
        self.now = now;
        self.exhausted.clear();
    }

    pub(super) fn today(&self) -> Date {
        self.now.to_zoned_datetime(TimeZone::UTC).date()
    }

    /// Books a request, and returns its outcome.
    pub(super) fn apply(&mut self, request: &Request) -> Outcome {
        let Request { by, id, action } = request;
        if self.leavers.contains(by) || self.departed.contains(&by.company) {
            return Outcome::Denied;
        }
        if (self.exhausted.contains(&by.company) && !request.is_payment())
            || (self.suspended.contains(&by.company) && !request.is_stop())
        {
            return Outcome::OverBudget;
        }
        match action {
            Action::Give(order) => self.give(*by, id, order),
            Action::Approve => match self.transfer(by.account(), id) {
                Some(Transfer::Pending { order, .. }) => self.give(*by, id, &order),
                other => panic!("the scenario approves only pending orders, but {id} is {other:?}"),
            },
            Action::Reject | Action::Cancel => self.reject(*by, id),
            Action::Withdraw => {
                assert!(self.transfer(by.account(), id).is_none(), "the scenario withdraws only free ids");
                self.set(by.account(), id, Transfer::Withdrawn);
                self.count_batch(by.company, 1);
                Outcome::Closed
            }
            Action::Write(write) => self.write(*by, id, write),
            Action::CancelKey => self.cancel_key(by.company, id),
        }
    }

    /// For an approval that has been booked, the request that gives the same order.
    pub(super) fn order_behind(&self, request: &Request) -> Option<Request> {
        match self.transfer(request.by.account(), &request.id)? {
            Transfer::Executed { order, .. } if request.action == Action::Approve => {
                Some(Request { action: Action::Give(order), ..request.clone() })
            }
            _ => None,
        }
    }

    /// What the call with this idempotency key has output.
    pub(super) fn output(&self, request: &Request) -> Option<u64> {
        match self.keys.get(&(request.by.company, request.id.clone()))? {
            Key::Used { output, .. } => *output,
            Key::Cancelled => None,
        }
    }

    /// Whether the id's state may end during today's business, so that the outcome depends on minutes.
    pub(super) fn is_borderline(&self, request: &Request) -> bool {
        let state = self.transfers.get(&(request.by.account(), request.id.clone()));
        state.is_some_and(|(_, since)| (self.now.duration_since(*since) - WEEK).abs().as_hours() < 2)
    }

    /// The balance just before an instant.
    pub(super) fn balance(&self, asset: Asset, account: Account, before: Timestamp) -> i64 {
        let earlier = self.movements.iter().filter(|moved| moved.asset == asset && moved.at < before);
        earlier.map(|moved| moved.change_of(account)).sum()
    }

    pub(super) fn mint(&mut self, to: Account, bonds: i64, id: &str) {
        self.book(Asset::Bonds, [Account::Supply, to], 100 * bonds, "token_mint", id, "");
    }

    /// Books what a runaway job has stored until its member's budget was used up.
    pub(super) fn exhaust(&mut self, company: Company, rows: u64) {
        (0..rows).for_each(|_| self.count_batch(company, 1));
        self.runaway_rows.insert((self.today(), company), rows);
        self.exhausted.insert(company);
    }

    pub(super) fn count_batch(&mut self, company: Company, transactions: u64) {
        let traffic = self.traffic_of(company);
        traffic.batches += 1;
        traffic.transactions += transactions;
    }

    /// Counts a transaction that only checks a container's definition, or the version of a row.
    pub(super) fn count_condition(&mut self, company: Company) {
        self.traffic_of(company).transactions += 1;
    }

    /// Counts an attempt. It `is_extra` if another attempt of the same request may commit, too.
    pub(super) fn count_attempt(&mut self, request: &Request, is_extra: bool) {
        let traffic = self.traffic_of(request.by.company);
        traffic.attempts += 1;
        // A repeated rejection commits, too.
        traffic.idle += u64::from(is_extra && request.is_stop());
    }

    fn traffic_of(&mut self, company: Company) -> &mut Traffic {
        self.traffic.entry((self.today(), company)).or_default()
    }

    /// The state of an id, unless the id is free.
    fn transfer(&self, account: Account, id: &str) -> Option<Transfer> {
        let (transfer, since) = self.transfers.get(&(account, id.to_owned()))?;
        let is_for_ever = matches!(transfer, Transfer::Void | Transfer::Executed { is_for_ever: true, .. });
        (is_for_ever || self.now.duration_since(*since) < WEEK).then(|| transfer.clone())
    }

    /// Whether a free id has paid this order before, which an order with `once` must not take for a new payment.
    fn has_lapsed(&self, account: Account, id: &str, order: &Order) -> bool {
        let Some((Transfer::Executed { order: first, .. }, _)) =
            self.transfers.get(&(account, id.to_owned()))
        else {
            return false;
        };
        is_same(first, order) && !matches!(order, Order::Send { once: false, .. })
    }

    fn set(&mut self, account: Account, id: &str, transfer: Transfer) {
        self.transfers.insert((account, id.to_owned()), (transfer, self.now));
    }

    fn give(&mut self, by: Person, id: &str, order: &Order) -> Outcome {
        let account = by.account();
        match self.transfer(account, id) {
            Some(Transfer::Executed { order: first, .. }) if is_same(&first, order) => {
                return Outcome::Repeat;
            }
            Some(Transfer::Executed { .. } | Transfer::Withdrawn | Transfer::Void) => return Outcome::Used,
            Some(Transfer::Pending { order: first, role }) => {
                assert_eq!(first, *order, "the scenario alters no pending order");
                if role == by.role() {
                    return Outcome::Pending;
                }
            }
            None if self.has_lapsed(account, id, order) => return Outcome::Lapsed,
            None if matches!(account, Account::Treasury(_)) => {
                self.set(account, id, Transfer::Pending { order: order.clone(), role: by.role() });
                self.count_batch(by.company, 1);
                return Outcome::Pending;
            }
            None => {}
        }
        if let Order::Send { cents, .. } = order
            && account.is_real()
            && *cents > self.balance(Asset::Coins, account, Timestamp::MAX)
        {
            return Outcome::NoFunds;
        }
        self.execute(account, id, order);
        let is_for_ever = !matches!(order, Order::Send { once: false, .. });
        self.set(account, id, Transfer::Executed { order: order.clone(), is_for_ever });
        self.count_batch(by.company, if matches!(order, Order::Purchase { .. }) { 2 } else { 1 });
        Outcome::Done
    }

    fn execute(&mut self, account: Account, id: &str, order: &Order) {
        match order {
            Order::Send { to, cents, .. } => self.book(Asset::Coins, [account, *to], *cents, "send", id, ""),
            Order::Run(lines) => {
                for Line { to, cents, id: line } in lines {
                    // A line that another order has paid is left out.
                    if self.transfer(account, line).is_none() {
                        self.book(Asset::Coins, [account, *to], *cents, "send", line, id);
                        let order = Order::Send { to: *to, cents: *cents, once: true };
                        self.set(account, line, Transfer::Executed { order, is_for_ever: true });
                    }
                }
            }
            Order::Offer { .. } => {}
            Order::Accept { seller, offer, bonds, cents } => {
                self.book(Asset::Coins, [account, *seller], *cents, "accept", id, "");
                self.book(Asset::Bonds, [*seller, account], 100 * bonds, "accept", offer, "");
            }
            Order::Hold { cents, .. } => {
                self.holds.insert((account, id.to_owned()), *cents);
                self.book(Asset::Coins, [account, Account::Holds], *cents, "hold", id, id);
            }
            Order::Release { hold, to } => {
                let cents = self.holds.remove(&(account, hold.clone())).expect("an open hold");
                self.book(Asset::Coins, [Account::Holds, *to], cents, "release", id, hold);
            }
            Order::Purchase { item, cents, .. } => {
                self.pay_shop(account, *cents, id, id);
                self.last_item = Some(*item);
            }
        }
    }

    fn pay_shop(&mut self, account: Account, cents: i64, id: &str, hold: &str) {
        self.book(Asset::Coins, [account, Account::Holds], cents, "hold", id, hold);
        self.book(Asset::Coins, [Account::Holds, Account::Shop], cents, "release", "", hold);
    }

    /// No account has more owners than it needs, so one rejection is enough.
    fn reject(&mut self, by: Person, id: &str) -> Outcome {
        match self.transfer(by.account(), id) {
            Some(Transfer::Executed { order, .. }) => {
                self.set(by.account(), id, Transfer::Executed { order, is_for_ever: true });
                self.traffic_of(by.company).idle += 1;
                Outcome::TooLate
            }
            Some(Transfer::Void) => {
                self.traffic_of(by.company).idle += 1;
                Outcome::Closed
            }
            _ => {
                self.set(by.account(), id, Transfer::Void);
                self.count_batch(by.company, 1);
                Outcome::Closed
            }
        }
    }

    fn write(&mut self, by: Person, key: &str, write: &Write) -> Outcome {
        match self.keys.get(&(by.company, key.to_owned())) {
            Some(Key::Used { write: first, .. }) if first == write => return Outcome::Repeat,
            Some(_) => return Outcome::Used,
            None => {}
        }
        // The key's record is a transaction of its own.
        let (mut output, mut transactions) = (None, 2);
        match *write {
            Write::Price { item, cents } => drop(self.prices.insert(item, cents)),
            Write::Deal { cents } => drop(self.deals.insert(key.to_owned(), cents)),
            Write::Call { item, cents } => {
                output = self.last_item.replace(item);
                if let Some(cents) = cents {
                    self.pay_shop(by.account(), cents, "", key);
                    transactions += 1;
                }
            }
        }
        self.keys.insert((by.company, key.to_owned()), Key::Used { write: write.clone(), output });
        self.count_batch(by.company, transactions);
        Outcome::Done
    }

    fn cancel_key(&mut self, company: Company, key: &str) -> Outcome {
        match self.keys.get(&(company, key.to_owned())) {
            Some(Key::Used { .. }) => return Outcome::TooLate,
            Some(Key::Cancelled) => {}
            None => {
                self.keys.insert((company, key.to_owned()), Key::Cancelled);
                self.count_batch(company, 1);
            }
        }
        Outcome::Closed
    }

    fn book(
        &mut self,
        asset: Asset,
        [payer, payee]: [Account; 2],
        hundredths: i64,
        verb: &'static str,
        id: &str,
        reference: &str,
    ) {
        let (id, reference) = (id.to_owned(), reference.to_owned());
        self.movements.push(Movement { at: self.now, asset, payer, payee, hundredths, verb, id, reference });
    }
}

/// A repeat need not have the same `once`.
fn is_same(first: &Order, second: &Order) -> bool {
    match (first, second) {
        (Order::Send { to, cents, .. }, Order::Send { to: other_to, cents: other_cents, .. }) => {
            (to, cents) == (other_to, other_cents)
        }
        _ => first == second,
    }
}

impl Movement {
    pub(super) fn change_of(&self, account: Account) -> i64 {
        self.hundredths * (i64::from(self.payee == account) - i64::from(self.payer == account))
    }
}
