//! Who may move what, written from the manual. It knows parties by name, and shares no code with the ledger.

mod protocol_7;

use std::collections::{BTreeMap, BTreeSet};

pub(super) use self::protocol_7::{Closure, Line};
use super::world::{BONDS, COINS, DAY_MS, ESCROW, FUNDED, POOLS, Party, SHARED, Signer, TELLER};

pub(super) const WEEK_MS: u64 = 7 * DAY_MS;
const NEVER: u64 = u64::MAX;

pub(super) type Owners = (usize, Vec<Party>);
/// A payer and one of its transfer ids.
pub(super) type Id = (Party, u64);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HoldName {
    Plain(u64),
    /// For the call of the escrow in which this payer pays this beneficiary.
    ForCall(Party, Party),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lot {
    pub(super) token: String,
    pub(super) units: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Wish {
    Options { limit: u64, period_s: u64, is_on: bool },
    Pay { to: Party, coins: u64 },
    Sell { thing: u64, coins: u64 },
    Buy { thing: (Party, u64), from: Party, coins: u64 },
    BurnCoins,
    Govern { of: Party, limit: Option<u64>, is_frozen: bool },
    Hold { name: HoldName, payee: Party, arbiter: Option<Party>, coins: u64, until_ms: u64 },
    Settle { is_release: bool, payer: Party, name: HoldName, payee: Party },
    Define { token: String },
    Mint { lot: Lot, to: Party },
    Transfer { lot: Lot, to: Party },
    Burn { lot: Lot },
    Offer { lot: Lot, buyer: Party, coins: u64, until_ms: u64 },
    Accept { lot: Lot, seller: Party, offer: u64, coins: u64 },
    Payout { to: Party, coins: u64 },
    Run(Vec<Line>),
}

#[derive(Clone, Debug)]
pub(super) enum Step {
    Approve {
        signer: Signer,
        by: Party,
        tid: u64,
        wish: Wish,
        is_once: bool,
    },
    Reject {
        signer: Signer,
        by: Party,
        tid: u64,
        is_seal: bool,
    },
    Cancel {
        signer: Signer,
        by: Party,
        tid: u64,
    },
    /// Calls the escrow to pay out a hold of the caller.
    CallOwn {
        signer: Signer,
        name: HoldName,
        beneficiary: Party,
    },
    CallApproved {
        signer: Signer,
        payer: Party,
        beneficiary: Party,
    },
    Claim {
        voter: Signer,
        of: Party,
        owners: Owners,
    },
    /// Removes a user, or enrols it again.
    ToggleUser(String),
    ReplaceAdminKey,
    AppointIssuers(Owners),
    VoteForProtocol7,
    Wait(u64),
}

#[derive(Clone, Default)]
pub(super) struct Account {
    pub(super) coins: u64,
    /// `None` if it belongs to its party.
    pub(super) owners: Option<Owners>,
    pub(super) is_frozen: bool,
    pub(super) is_off: bool,
    limit: u64,
    bound: u64,
    period_s: u64,
    paid_ms: Option<u64>,
}

#[derive(Clone)]
pub(super) struct Hold {
    pub(super) payee: Party,
    pub(super) arbiter: Option<Party>,
    pub(super) coins: u64,
    until_ms: u64,
    made_ms: u64,
}

#[derive(Clone)]
pub(super) struct Pending {
    pub(super) wish: Wish,
    /// For a settlement, when its hold was made.
    hold_ms: Option<u64>,
    pub(super) approvers: BTreeSet<Party>,
    /// Who has rejected it, and whether as a seal.
    pub(super) rejecters: BTreeMap<Party, bool>,
    is_once: bool,
    pub(super) begun_ms: u64,
}

#[derive(Clone, Default)]
pub(super) struct Model {
    pub(super) now_ms: u64,
    pub(super) accounts: BTreeMap<Party, Account>,
    pub(super) holdings: BTreeMap<(Party, String), u64>,
    pub(super) issuers: BTreeMap<String, Party>,
    pub(super) holds: BTreeMap<(Party, HoldName), Hold>,
    /// Each thing's owner, and its price while it is for sale.
    pub(super) things: BTreeMap<(Party, u64), (Party, Option<u64>)>,
    pub(super) pending: BTreeMap<(Party, u64), Pending>,
    /// Those that are neither accepted nor cancelled.
    pub(super) offers: BTreeMap<(Party, u64), Wish>,
    pub(super) free_ms: BTreeMap<Id, u64>,
    /// The ids whose execution the ledger remembers, and the time of the latest one.
    pub(super) executed: BTreeMap<Id, u64>,
    /// The ids that a rejection has closed, and when.
    pub(super) closed: BTreeMap<Id, (Closure, u64)>,
    /// The ids that the pools have used before protocol 7, whether they paid or were cancelled.
    old_payouts: BTreeSet<Id>,
    /// When the members voted for protocol 7.
    pub(super) voted_ms: Option<u64>,
    /// The new owners, and when they were named.
    pub(super) claims: BTreeMap<Party, (Owners, u64)>,
    pub(super) removed: BTreeSet<String>,
    pub(super) replacements: u64,
}

fn need(condition: bool) -> Option<()> {
    condition.then_some(())
}

/// beta's admin key after so many replacements.
pub(super) fn admin_key(replacements: u64) -> String {
    if replacements == 0 { "beta".to_owned() } else { format!("beta+{replacements}") }
}

impl Model {
    pub(super) fn new() -> Self {
        let mut model = Self::default();
        model.issuers.insert("BOND".to_owned(), "admin");
        model.account(POOLS).owners = Some((1, vec!["admin"]));
        for party in FUNDED {
            model.account(party).coins = COINS;
            model.holdings.insert((party, "BOND".to_owned()), BONDS);
        }
        for (party, needed, owners) in SHARED {
            model.account(party).owners = Some((needed, owners.to_vec()));
        }
        model
    }

    pub(super) fn account(&mut self, party: Party) -> &mut Account {
        self.accounts.entry(party).or_default()
    }

    pub(super) fn owners(&self, party: Party) -> Owners {
        self.accounts.get(party).and_then(|it| it.owners.clone()).unwrap_or((1, vec![party]))
    }

    /// `None` if the ledger must reject the step. Otherwise also whether it executes an order or takes a hold.
    pub(super) fn after(&self, step: &Step) -> Option<(Self, bool)> {
        let mut next = self.clone();
        next.pending.retain(|_, pending| self.now_ms < pending.begun_ms + WEEK_MS);
        let is_executed = match step {
            Step::Approve { signer, by, tid, wish, is_once } => {
                // A contract cannot send a run. It calls only version 1.0 of dec, without `once` and rejections.
                need(signer.party != TELLER || !matches!(wish, Wish::Run(_)))?;
                let is_once = *is_once && signer.party != TELLER;
                next.approve(self.seen(signer)?, (by, *tid), wish, is_once)?
            }
            Step::Reject { signer, by, tid, .. } if signer.party == TELLER => {
                next.cancel(self.seen(signer)?, (by, *tid)).map(|()| false)?
            }
            Step::Reject { signer, by, tid, is_seal } => {
                next.reject(self.seen(signer)?, (by, *tid), *is_seal).map(|()| false)?
            }
            Step::Cancel { signer, by, tid } => {
                next.cancel(self.seen(signer)?, (by, *tid)).map(|()| false)?
            }
            Step::CallOwn { signer, name, beneficiary } => {
                // Only somebody who could spend the coins alone may say where they go.
                let caller = self.seen(signer)?;
                let (needed, owners) = self.owners(caller);
                need(needed == 1 && owners.contains(&caller) && matches!(name, HoldName::Plain(_)))?;
                next.pay_out(&(caller, name.clone()), beneficiary).map(|()| true)?
            }
            Step::CallApproved { signer, payer, beneficiary } => {
                self.seen(signer)?;
                next.pay_out(&(payer, HoldName::ForCall(payer, beneficiary)), beneficiary).map(|()| true)?
            }
            Step::Claim { voter, of, owners } => next.claim(self.seen(voter)?, of, owners)?,
            Step::ToggleUser(key) => {
                if !next.removed.remove(key) {
                    next.removed.insert(key.clone());
                }
                false
            }
            Step::ReplaceAdminKey => {
                next.replacements += 1;
                false
            }
            Step::AppointIssuers(issuers) => {
                next.appoint(issuers);
                false
            }
            Step::VoteForProtocol7 => {
                next.voted_ms = Some(self.now_ms);
                false
            }
            Step::Wait(_) => false,
        };
        Some((next, is_executed))
    }

    /// For whom a signer acts, if it may sign at all.
    fn seen(&self, Signer { key, party }: &Signer) -> Option<Party> {
        need(!self.removed.contains(key))?;
        need(*party != "beta" || *key == admin_key(self.replacements))?;
        need(!party.contains(':') || key.starts_with(&party.replace(':', ".")))?;
        Some(party)
    }

    fn is_free(&self, id: (Party, u64)) -> bool {
        self.free_ms.get(&id).is_none_or(|free_ms| *free_ms <= self.now_ms)
    }

    fn approve(&mut self, signer: Party, id: Id, wish: &Wish, is_once: bool) -> Option<bool> {
        let ((by, _), now_ms) = (id, self.now_ms);
        let (needed, owners) = self.owners(by);
        let is_once = is_once || matches!(wish, Wish::Offer { .. } | Wish::Accept { .. } | Wish::Run(_));
        let is_recorded = by != POOLS || self.has_protocol_7();
        need(is_recorded || !is_once)?;
        need(owners.contains(&signer) && !self.account(by).is_frozen)?;
        need(self.is_free(id) && !(is_once && self.may_have_paid(id)))?;
        let hold_ms = match wish {
            Wish::Settle { payer, name, .. } => Some(self.holds.get(&(*payer, name.clone()))?.made_ms),
            _ => None,
        };
        let (approvers, rejecters) = Default::default();
        let begun = Pending { wish: wish.clone(), hold_ms, approvers, rejecters, is_once, begun_ms: now_ms };
        let pending = self.pending.entry(id).or_insert(begun);
        need(pending.wish == *wish && pending.hold_ms == hold_ms && pending.approvers.insert(signer))?;
        need(!pending.rejecters.contains_key(signer))?;
        pending.is_once |= is_once;
        if pending.approvers.len() < needed {
            return self.clone().execute(id, wish).map(|()| false);
        }
        self.free_ms.insert(id, if pending.is_once { NEVER } else { now_ms + WEEK_MS });
        self.pending.remove(&id);
        if is_recorded {
            self.executed.insert(id, now_ms);
        } else {
            self.old_payouts.insert(id);
        }
        self.execute(id, wish).map(|()| true)
    }

    fn cancel(&mut self, signer: Party, id: (Party, u64)) -> Option<()> {
        let (needed, owners) = self.owners(id.0);
        need(owners.contains(&signer))?;
        if self.offers.remove(&id).is_some() {
            return Some(());
        }
        need(self.is_free(id))?;
        let is_approved = |pending: &Pending| pending.approvers.contains(signer);
        let has_approved_run = self.pending.iter().any(|((by, _), pending)| {
            *by == id.0 && is_approved(pending) && matches!(pending.wish, Wish::Run(_))
        });
        need(needed == 1 || !has_approved_run || self.pending.get(&id).is_some_and(is_approved))?;
        if needed == 1 {
            self.free_ms.insert(id, self.now_ms + WEEK_MS);
            if id.0 == POOLS && !self.has_protocol_7() {
                self.old_payouts.insert(id);
            }
        }
        self.pending.get_mut(&id).map(|pending| pending.approvers.remove(signer));
        self.pending.retain(|_, pending| !pending.approvers.is_empty());
        Some(())
    }

    fn execute(&mut self, (by, tid): (Party, u64), wish: &Wish) -> Option<()> {
        match wish.clone() {
            Wish::Options { limit, period_s, is_on } => {
                let account = self.account(by);
                need(account.bound == 0 || (1..=account.bound).contains(&limit))?;
                (account.limit, account.period_s, account.is_off) = (limit, period_s, !is_on);
            }
            Wish::Pay { to, coins } => self.pay(by, to, coins)?,
            Wish::Sell { thing, coins } => {
                need(self.account(by).owners.is_none())?;
                need(self.things.insert((by, thing), (by, Some(coins))).is_none())?;
            }
            Wish::Buy { thing, from, coins } => {
                need(self.account(by).owners.is_none() && !self.account(from).is_frozen)?;
                need(self.things.insert(thing, (by, None)) == Some((from, Some(coins))))?;
                self.pay(by, from, coins)?;
            }
            // Only the consortium's account burns coins.
            Wish::BurnCoins => return None,
            Wish::Govern { of, limit, is_frozen } => {
                need(by == "admin" && of != by)?;
                let account = self.account(of);
                account.is_frozen = is_frozen;
                (account.bound, account.limit) = limit.map_or((account.bound, account.limit), |it| (it, it));
            }
            Wish::Hold { name, payee, arbiter, coins, until_ms } => {
                need(payee != by && arbiter != Some(by) && self.now_ms < until_ms)?;
                let hold = Hold { payee, arbiter, coins, until_ms, made_ms: self.now_ms };
                need(self.holds.insert((by, name), hold).is_none())?;
                self.debit(by, coins)?;
            }
            Wish::Settle { is_release, payer, name, payee } => {
                self.settle(by, is_release, &(payer, name), payee)?;
            }
            Wish::Define { token } => need(self.issuers.insert(token, by).is_none())?,
            Wish::Mint { lot, to } => {
                need(self.issuers.get(&lot.token) == Some(&by))?;
                self.give(to, lot);
            }
            Wish::Transfer { lot, to } => {
                self.take(by, &lot)?;
                self.give(to, lot);
            }
            Wish::Burn { lot } => self.take(by, &lot)?,
            Wish::Offer { lot, buyer, until_ms, .. } => {
                need(buyer != by && self.now_ms < until_ms && self.issuers.contains_key(&lot.token))?;
                need(!self.account(by).is_off)?;
                self.offers.insert((by, tid), wish.clone());
            }
            Wish::Accept { lot, seller, offer, coins } => {
                let offer = self.offers.remove(&(seller, offer))?;
                let Wish::Offer { until_ms, .. } = offer else { return None };
                need(offer == Wish::Offer { lot: lot.clone(), buyer: by, coins, until_ms })?;
                need(self.now_ms < until_ms && !self.account(seller).is_frozen)?;
                self.take(seller, &lot)?;
                self.give(by, lot);
                self.pay(by, seller, coins)?;
            }
            Wish::Payout { to, coins } => self.account(to).coins += coins,
            Wish::Run(lines) => self.pay_run((by, tid), &lines)?,
        }
        Some(())
    }

    fn settle(&mut self, by: Party, is_release: bool, id: &(Party, HoldName), payee: Party) -> Option<()> {
        let (hold, payer) = (self.holds.remove(id)?, id.0);
        let is_arbiter = hold.arbiter == Some(by);
        need(hold.payee == payee)?;
        if is_release {
            need(is_arbiter || by == payer)?;
        } else {
            need(is_arbiter || by == payee || (by == payer && hold.until_ms <= self.now_ms))?;
        }
        self.account(if is_release { payee } else { payer }).coins += hold.coins;
        Some(())
    }

    fn pay_out(&mut self, id: &(Party, HoldName), beneficiary: Party) -> Option<()> {
        let hold = self.holds.remove(id)?;
        need(hold.payee == ESCROW && hold.arbiter == Some(ESCROW))?;
        self.account(beneficiary).coins += hold.coins;
        Some(())
    }

    /// There are two members, of whom either decides a setting.
    fn claim(&mut self, voter: Party, of: Party, owners: &Owners) -> Option<bool> {
        let now_ms = self.now_ms;
        need(["admin", "beta"].contains(&voter) && self.owners(of) != *owners)?;
        let open =
            self.claims.get(of).filter(|(named, made_ms)| named == owners && now_ms < made_ms + 30 * DAY_MS);
        match open {
            None => {
                need(voter == "beta")?;
                self.claims.insert(of, (owners.clone(), now_ms));
                Some(false)
            }
            Some((_, made_ms)) if voter == "beta" && now_ms < made_ms + WEEK_MS => Some(false),
            Some(_) => {
                self.claims.remove(of);
                self.pending.retain(|(by, _), _| *by != of);
                self.account(of).owners = Some(owners.clone()).filter(|it| *it != (1, vec![of]));
                Some(true)
            }
        }
    }

    fn debit(&mut self, by: Party, coins: u64) -> Option<()> {
        let now_ms = self.now_ms;
        let account = self.account(by);
        need(!account.is_off && (account.limit == 0 || coins <= account.limit))?;
        need(account.paid_ms.is_none_or(|paid_ms| paid_ms + 1_000 * account.period_s <= now_ms))?;
        (account.coins, account.paid_ms) = (account.coins.checked_sub(coins)?, Some(now_ms));
        Some(())
    }

    fn pay(&mut self, by: Party, to: Party, coins: u64) -> Option<()> {
        if by == to {
            return self.clone().debit(by, coins);
        }
        self.debit(by, coins)?;
        self.account(to).coins += coins;
        Some(())
    }

    fn take(&mut self, from: Party, lot: &Lot) -> Option<()> {
        need(!self.account(from).is_off)?;
        let held = self.holdings.get_mut(&(from, lot.token.clone()))?;
        *held = held.checked_sub(lot.units)?;
        Some(())
    }

    fn give(&mut self, to: Party, lot: Lot) {
        *self.holdings.entry((to, lot.token)).or_default() += lot.units;
    }
}
