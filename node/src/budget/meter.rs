//! Decides whether a list is within its payers' budgets and shares of the disks. The meter is a state machine without a
//! clock or I/O of its own.
//!
//! [`Meter::check`] changes nothing, so it is safe for batches whose signatures are not verified yet. Only
//! [`Meter::spend`], for a list that has entered the pool, and [`Meter::charge`], for a committed block, lower anything.

use std::collections::{BTreeMap, HashSet};

use consensus::Now;
use dgt_client::api::BudgetStatus;
use ledger::execute::BatchKind;
use ledger::pool::{Billing, Estimates, PayerId};
use ledger_types::PublicKey;
use ledger_types::budget::Budget;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::account::{Account, Limit};
use super::allowance::{Allowance, Draw};
use super::clock::RefillClock;
use super::shares::DiskShare;
use super::table::BudgetTable;

/// The wait if only the batches in the pool are in the way. The next blocks will probably decide them.
const POOL_WAIT_MS: u64 = 1_000;

/// What one new batch of a list asks for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Request {
    /// `draw` is present if the batch is governance of keys that may govern, or a member's stop.
    Billed { billing: Billing, draw: Option<Draw> },
    /// Governance that a vote key has signed. No member pays for it, so only its allowance limits it.
    OfVoteKey(Draw),
}

/// What a list uses up when it enters the pool.
#[derive(Debug, Default)]
#[must_use = "pass it to `spend` once the list is in the pool"]
pub(crate) struct Permit {
    payers: HashSet<PayerId>,
    allowances: BTreeMap<PublicKey, u64>,
}

/// Why a list is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Denial {
    pub(super) payer: PayerId,
    pub(super) budget: Budget,
    pub(super) cause: Cause,
    /// `None` if waiting does not help: the payer is suspended, or the list alone exceeds the share.
    pub(super) wait_ms: Option<u64>,
}

/// What the payer has used up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    Budget,
    DiskShare,
}

impl Denial {
    fn duration_ms(&self) -> u64 {
        self.wait_ms.unwrap_or(u64::MAX)
    }
}

/// The cost of one entry of a block.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cost {
    pub(super) payer: PayerId,
    pub(super) kind: BatchKind,
    pub(super) is_stop: bool,
    pub(super) bytes: u64,
    /// The part of `bytes` that takes disk space.
    pub(super) stored_bytes: u64,
}

/// What is wrong with the state of a meter. It always means a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub(super) enum BrokenInvariant {
    #[error("B1: the levels of {0:?} are out of range, or belong to another budget")]
    Levels(PayerId),
    #[error("B1: the levels of {0:?} are refilled beyond the present")]
    Time(PayerId),
    #[error("B4: the allowance of {0} needs more than a minute for one batch")]
    Allowance(PublicKey),
}

/// The state that survives a restart. Keys are hex, and the shared payer has none.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SavedMeter {
    confirmed_ms: u64,
    accounts: Vec<(Option<String>, Account)>,
    allowances: Vec<(String, Allowance)>,
}

#[derive(Clone, Debug)]
pub(super) struct Meter {
    table: BudgetTable,
    clock: RefillClock,
    /// Only payers with a limit have an account. Without one, their levels are full.
    accounts: BTreeMap<PayerId, Account>,
    /// Only members and keys that may govern have one, so the members' votes bound their number.
    allowances: BTreeMap<PublicKey, Allowance>,
}

impl Meter {
    pub(super) fn new(table: BudgetTable, now: Now) -> Self {
        Self { table, clock: RefillClock::start(now), accounts: BTreeMap::new(), allowances: BTreeMap::new() }
    }

    pub(super) fn table(&self) -> &BudgetTable {
        &self.table
    }

    /// A payer starts full only if the numbers of its own budget have changed, wherever they come from.
    pub(super) fn set_table(&mut self, table: BudgetTable) {
        self.accounts.retain(|payer, account| Limit::of(table.of(*payer)) == Some(account.limit));
        self.table = table;
    }

    /// `pending` has the batches in the pool, without the list. So a level refuses no list for its size.
    ///
    /// # Errors
    /// Of all reasons to refuse the list, the one that lasts longest.
    pub(super) fn check(
        &self,
        list: &[Request],
        pending: &Estimates,
        share: DiskShare,
        now: Now,
    ) -> Result<Permit, Denial> {
        let time_ms = self.clock.time_ms(now);
        let (mut permit, mut denials) = (Permit::default(), Vec::new());
        let mut over_budget: BTreeMap<PublicKey, (Draw, Denial)> = BTreeMap::new();
        let mut needs_allowance = |draw: Draw, denial| {
            let (total, _) = over_budget.entry(draw.key).or_insert((Draw { batches: 0, ..draw }, denial));
            total.batches += draw.batches;
            total.rewrite = total.rewrite.max(draw.rewrite);
        };
        for request in list {
            match *request {
                Request::OfVoteKey(draw) => {
                    needs_allowance(
                        draw,
                        Denial {
                            payer: Some(draw.key),
                            budget: Budget::Suspended,
                            cause: Cause::Budget,
                            wait_ms: None,
                        },
                    );
                }
                Request::Billed { billing, draw } => {
                    permit.payers.insert(billing.payer);
                    // Anybody can post a repeat, so a repeat must not use up its signer's allowance.
                    let draw = draw.filter(|_| !billing.is_repeat);
                    let own_share = if draw.is_some() { share.doubled() } else { share };
                    match (self.denial_by_own_account(billing, pending, own_share, time_ms), draw) {
                        (Some(denial), Some(draw)) => needs_allowance(draw, denial),
                        (denial, _) => denials.extend(denial),
                    }
                    if billing.is_repeat {
                        permit.payers.insert(None);
                        denials.extend(self.denial_of_repeats(pending, share, time_ms));
                    }
                }
            }
        }
        for (key, (Draw { batches, rewrite, .. }, denial)) in over_budget {
            // Other members decide how large the open proposals are, so one rewrite need not be covered in advance (B4).
            let needed = if denial.budget == Budget::Suspended { batches } else { batches - rewrite };
            match self.allowances.get(&key).copied().unwrap_or_default().wait_ms(needed, time_ms) {
                Some(0) => _ = permit.allowances.insert(key, batches),
                wait_ms => denials
                    .push(Denial { wait_ms: wait_ms.into_iter().chain(denial.wait_ms).min(), ..denial }),
            }
        }
        denials.into_iter().max_by_key(Denial::duration_ms).map_or(Ok(permit), Err)
    }

    fn denial_by_own_account(
        &self,
        billing: Billing,
        pending: &Estimates,
        share: DiskShare,
        time_ms: u64,
    ) -> Option<Denial> {
        let repeats = if billing.is_repeat { pending.of(billing) } else { 0 };
        let estimate = pending.of(Billing { is_repeat: false, ..billing }) + repeats;
        self.denial(billing, estimate, share, time_ms)
    }

    /// The shared payer pays if a repeat is rejected again.
    fn denial_of_repeats(&self, pending: &Estimates, share: DiskShare, time_ms: u64) -> Option<Denial> {
        let shared = Billing { payer: None, is_payment: false, is_repeat: false };
        self.denial(shared, pending.of(shared) + pending.of_repeats(), share, time_ms)
    }

    /// The denial by the level or by the share, whichever lasts longer.
    fn denial(&self, billing: Billing, estimate: u64, share: DiskShare, time_ms: u64) -> Option<Denial> {
        let Billing { payer, is_payment, .. } = billing;
        let account = self.account(payer, time_ms)?;
        let (level, stored) = if is_payment {
            (account.payment_level, account.stored_by_payments)
        } else {
            (account.level, account.stored)
        };
        let (budget, mut denials) = (self.table.of(payer), Vec::new());
        if !share.admits(stored, estimate) {
            let wait_ms = match share.wait_ms(stored, time_ms) {
                Some(0) => Some(POOL_WAIT_MS),
                wait_ms => wait_ms,
            };
            denials.push(Denial { payer, budget, cause: Cause::DiskShare, wait_ms });
        }
        // The last of equal denials counts, so a suspension is reported as one.
        if i128::from(level) <= estimate.into() {
            let wait_ms = if level > 0 { Some(POOL_WAIT_MS) } else { account.limit.wait_ms(level) };
            denials.push(Denial { payer, budget, cause: Cause::Budget, wait_ms });
        }
        denials.into_iter().max_by_key(Denial::duration_ms)
    }

    /// Notes that the list of this permit has entered the pool.
    pub(super) fn spend(&mut self, permit: Permit, now: Now) {
        let time_ms = self.clock.time_ms(now);
        // Blocks that seem old can then no longer be paid from a refill that exceeded the burst.
        for payer in permit.payers {
            self.accounts.entry(payer).and_modify(|account| *account = account.refilled(time_ms));
        }
        if !permit.allowances.is_empty() {
            self.allowances.retain(|_, allowance| !allowance.is_full(time_ms));
        }
        for (key, batches) in permit.allowances {
            self.allowances.entry(key).or_default().take(batches, time_ms);
        }
    }

    /// Lowers the levels by the costs of a committed block, perhaps below zero.
    pub(super) fn charge(&mut self, block_ms: u64, costs: impl IntoIterator<Item = Cost>, now: Now) {
        let time_ms = self.clock.date_block(block_ms, now);
        for Cost { payer, kind, is_stop, bytes, stored_bytes } in costs {
            let Some(limit) = Limit::of(self.table.of(payer)) else { continue };
            let account = self.accounts.entry(payer).or_insert_with(|| Account::full(limit, time_ms));
            account.charge(kind, is_stop, bytes, stored_bytes, time_ms);
        }
    }

    /// `None` if the payer has no limit.
    fn account(&self, payer: PayerId, time_ms: u64) -> Option<Account> {
        let limit = Limit::of(self.table.of(payer))?;
        Some(
            self.accounts
                .get(&payer)
                .map_or(Account::full(limit, time_ms), |account| account.refilled(time_ms)),
        )
    }

    /// `None` if the payer has no limit. The meter does not count refusals.
    pub(super) fn status(&self, payer: PayerId, now: Now) -> Option<BudgetStatus> {
        let account = self.account(payer, self.clock.time_ms(now))?;
        Some(BudgetStatus {
            burst: account.limit.burst,
            is_default: !self.table.overrides.contains_key(&payer),
            level: account.level,
            overdraft: account.overdraft(),
            payment_level: account.payment_level,
            per_day: account.limit.per_day,
            refusals: 0,
            text: self.table.of(payer).to_string(),
            wait_ms: account.limit.wait_ms(account.level),
        })
    }

    /// `None` if a new meter would be the same.
    pub(super) fn save(&self) -> Option<SavedMeter> {
        let accounts =
            self.accounts.iter().map(|(payer, account)| (payer.map(|id| id.to_string()), *account));
        let allowances = self.allowances.iter().map(|(key, allowance)| (key.to_string(), *allowance));
        (!self.accounts.is_empty() || !self.allowances.is_empty()).then(|| SavedMeter {
            confirmed_ms: self.clock.confirmed_ms(),
            accounts: accounts.collect(),
            allowances: allowances.collect(),
        })
    }

    /// Continues from a saved state. The time since then refills the levels. Accounts of other budgets are left out.
    pub(super) fn restore(&mut self, saved: SavedMeter, now: Now) {
        self.clock.confirm(saved.confirmed_ms, now);
        let time_ms = self.clock.time_ms(now);
        for (payer, account) in saved.accounts {
            let Ok(payer) = payer.map(|id| id.parse()).transpose() else { continue };
            if Limit::of(self.table.of(payer)) == Some(account.limit) && account.is_consistent() {
                self.accounts.insert(payer, account.not_after(time_ms));
            }
        }
        for (key, allowance) in saved.allowances {
            self.allowances.extend(key.parse().ok().map(|key| (key, allowance.at_least_empty(time_ms))));
        }
    }

    /// Checks the state on which B1 and B4 depend.
    ///
    /// # Errors
    /// The first broken invariant.
    pub(super) fn check_invariants(&self, now: Now) -> Result<(), BrokenInvariant> {
        let time_ms = self.clock.time_ms(now);
        for (payer, account) in &self.accounts {
            if Limit::of(self.table.of(*payer)) != Some(account.limit) || !account.is_consistent() {
                return Err(BrokenInvariant::Levels(*payer));
            }
            if account.refilled_ms > time_ms {
                return Err(BrokenInvariant::Time(*payer));
            }
        }
        let overdrawn =
            self.allowances.iter().find(|(_, allowance)| allowance.at_least_empty(time_ms) != **allowance);
        overdrawn.map_or(Ok(()), |(key, _)| Err(BrokenInvariant::Allowance(*key)))
    }
}
