//! One payer's token buckets, and what it has stored recently.

use ledger::execute::BatchKind;
use ledger_types::budget::{Budget, MAX_BYTES};
use serde::{Deserialize, Serialize};

use super::shares::RecentBytes;

const DAY_MS: u128 = 86_400_000;
/// For this long after a debt began, blocks may still contain batches that nodes admitted before.
const DRAINING_MS: u64 = 60_000;
/// An overdraft is reported until no late cost has been added for this long.
const OVERDRAFT_MS: u64 = 600_000;
/// Debts stop growing here, so that JSON parsers represent every level exactly.
const LOWEST_LEVEL: i64 = -MAX_BYTES.cast_signed();

/// A budget that sets a limit. Both numbers are 0 for a suspended payer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Limit {
    pub(super) per_day: u64,
    pub(super) burst: u64,
}

impl Limit {
    pub(super) fn of(budget: Budget) -> Option<Self> {
        match budget {
            Budget::Unlimited => None,
            Budget::Limited { per_day, burst } => Some(Self { per_day, burst }),
            Budget::Suspended => Some(Self { per_day: 0, burst: 0 }),
        }
    }

    /// How long a level needs to rise above zero. `None` if it never does.
    pub(super) fn wait_ms(self, level: i64) -> Option<u64> {
        let missing = u128::try_from(1 - i128::from(level)).unwrap_or(0);
        let wait_ms = (self.per_day > 0).then(|| (missing * DAY_MS).div_ceil(self.per_day.into()))?;
        Some(u64::try_from(wait_ms).unwrap_or(MAX_BYTES).min(MAX_BYTES))
    }

    /// The refill since time 0. Differences of this value lose no fraction of a byte, however short the steps are.
    fn refill_until(self, time_ms: u64) -> u128 {
        u128::from(time_ms) * u128::from(self.per_day) / DAY_MS
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Account {
    pub(super) limit: Limit,
    /// The time up to which the levels are refilled.
    pub(super) refilled_ms: u64,
    pub(super) level: i64,
    pub(super) payment_level: i64,
    /// The counts for the payer's share of the disks, which correspond to the two levels. 0.6.0 saved none.
    #[serde(default)]
    pub(super) stored: RecentBytes,
    #[serde(default)]
    pub(super) stored_by_payments: RecentBytes,
    /// Present from the charge that uses up `level` until `level` is above zero again.
    debt: Option<Debt>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Debt {
    since_ms: u64,
    /// The cost, without governance and stops, that was committed after [`DRAINING_MS`], less the refill since.
    late_cost: u64,
    last_late_ms: u64,
}

impl Account {
    pub(super) fn full(limit: Limit, time_ms: u64) -> Self {
        let level = limit.burst.cast_signed();
        let stored = RecentBytes::default();
        Self {
            limit,
            refilled_ms: time_ms,
            level,
            payment_level: level,
            stored,
            stored_by_payments: stored,
            debt: None,
        }
    }

    /// The account at a later time. An earlier time changes nothing.
    pub(super) fn refilled(self, time_ms: u64) -> Self {
        let (limit, refilled_ms) = (self.limit, self.refilled_ms.max(time_ms));
        let refill = limit.refill_until(refilled_ms) - limit.refill_until(self.refilled_ms);
        let refill = u64::try_from(refill).unwrap_or(u64::MAX);
        let raised = |level: i64| level.saturating_add_unsigned(refill).min(limit.burst.cast_signed());
        let level = raised(self.level);
        let debt = self.debt.filter(|_| level <= 0);
        let debt = debt.map(|debt| Debt { late_cost: debt.late_cost.saturating_sub(refill), ..debt });
        Self {
            limit,
            refilled_ms,
            level,
            payment_level: raised(self.payment_level),
            stored: self.stored.decayed(self.refilled_ms, refilled_ms),
            stored_by_payments: self.stored_by_payments.decayed(self.refilled_ms, refilled_ms),
            debt,
        }
    }

    pub(super) fn charge(
        &mut self,
        kind: BatchKind,
        is_stop: bool,
        cost: u64,
        stored_bytes: u64,
        time_ms: u64,
    ) {
        *self = self.refilled(time_ms);
        let lowered = |level: i64| level.saturating_sub_unsigned(cost).max(LOWEST_LEVEL);
        self.level = lowered(self.level);
        self.stored.add(stored_bytes);
        if kind == BatchKind::Payment {
            self.payment_level = lowered(self.payment_level);
            self.stored_by_payments.add(stored_bytes);
        }
        if self.level > 0 {
            return;
        }
        let now_ms = self.refilled_ms;
        let debt = self.debt.get_or_insert(Debt { since_ms: now_ms, late_cost: 0, last_late_ms: 0 });
        // Honest nodes admit these during a debt, so they are no sign of a node that ignores the budget.
        let has_allowance = is_stop || kind == BatchKind::Governance;
        if !has_allowance && now_ms.saturating_sub(debt.since_ms) > DRAINING_MS {
            debt.late_cost = debt.late_cost.saturating_add(cost).min(MAX_BYTES);
            debt.last_late_ms = now_ms;
        }
    }

    /// The late cost that neither explains: a burst of payments, or a burst from a node that has lost its levels.
    pub(super) fn overdraft(&self) -> u64 {
        let recent =
            self.debt.filter(|debt| self.refilled_ms.saturating_sub(debt.last_late_ms) < OVERDRAFT_MS);
        recent.map_or(0, |debt| debt.late_cost.saturating_sub(2 * self.limit.burst))
    }

    /// Moves all times back to `time_ms`, if a wrong clock had put them beyond it.
    pub(super) fn not_after(self, time_ms: u64) -> Self {
        let debt = self.debt.map(|debt| Debt {
            since_ms: debt.since_ms.min(time_ms),
            last_late_ms: debt.last_late_ms.min(time_ms),
            ..debt
        });
        Self { refilled_ms: self.refilled_ms.min(time_ms), debt, ..self }
    }

    pub(super) fn is_consistent(&self) -> bool {
        let levels = LOWEST_LEVEL..=self.limit.burst.cast_signed();
        levels.contains(&self.level)
            && levels.contains(&self.payment_level)
            && self.level <= self.payment_level
            && self.debt.is_none_or(|debt| self.level <= 0 && debt.since_ms <= self.refilled_ms)
    }
}
