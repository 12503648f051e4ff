//! The governance batches that a key may post while its payer is over budget: 100 at once, and then one a minute.
//!
//! A large batch counts as several. Otherwise a suspended member could store gigabytes by calling them proposals. So
//! does a small vote while large proposals are open, because it stores all of them again.
//!
//! Each member has one more such allowance, for its rejections and cancellations of transfer ids.

use ledger::pool::Estimates;
use ledger_types::acting::role_key;
use ledger_types::{Batch, PublicKey};
use serde::{Deserialize, Serialize};

use super::proposals::{ProposalsSize, ballots};

const BATCHES_AT_ONCE: u64 = 100;
const MS_PER_BATCH: u64 = 60_000;
/// How long an empty allowance takes to become full.
const REFILL_MS: u64 = BATCHES_AT_ONCE * MS_PER_BATCH;
/// How many rewritten bytes count as one batch.
const BYTES_PER_BATCH: usize = 20_000;

/// What one governance batch would take from a key's allowance.
#[derive(Clone, Copy, Debug)]
pub(super) struct Draw {
    pub(super) key: PublicKey,
    pub(super) batches: u64,
    /// The part of `batches` that one transaction owes for rewriting the open proposals.
    pub(super) rewrite: u64,
}

impl Draw {
    /// The batch counts as so many small ones as have the same estimate.
    pub(super) fn of(key: PublicKey, bytes: usize) -> Self {
        Self { key, batches: Estimates::of_batch(bytes).div_ceil(Estimates::of_batch(0)), rewrite: 0 }
    }

    /// Adds the cost of the batch's proposals and votes. Each stores the open proposals in the state and in its receipt.
    pub(super) fn with_rewrites(self, batch: &Batch, proposals: ProposalsSize) -> Self {
        let count = ballots(batch).count() as u64;
        if count == 0 {
            return self;
        }
        // A full allowance must suffice for one vote, or a network could lose the votes that end a suspension.
        let rewrite = ((2 * proposals.bytes() / BYTES_PER_BATCH) as u64).min(BATCHES_AT_ONCE - 1);
        Self { batches: self.batches + count * rewrite, rewrite, ..self }
    }

    /// Each transfer id counts, because each stores a record. The allowance belongs to a key that nobody has, so that a
    /// job's rejections cannot use up the allowance of its member's admin key (B4).
    pub(super) fn of_stops(member: &PublicKey, batch: &Batch) -> Self {
        let draw = Self::of(role_key(member, ""), batch.encoded_len());
        Self { batches: draw.batches.max(batch.transactions.len() as u64), ..draw }
    }
}

/// A token bucket that is stored as the time at which it is full again. The default is a full one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Allowance {
    full_ms: u64,
}

impl Allowance {
    /// How long until this many batches are allowed. `None` if they never are at once.
    pub(super) fn wait_ms(self, batches: u64, time_ms: u64) -> Option<u64> {
        let rest = BATCHES_AT_ONCE.checked_sub(batches)?;
        Some(self.full_ms.saturating_sub(time_ms).saturating_sub(rest * MS_PER_BATCH))
    }

    /// An allowance has no debt, so the next batch is at most a minute away (B4).
    pub(super) fn take(&mut self, batches: u64, time_ms: u64) {
        let full_ms = self.full_ms.max(time_ms).saturating_add(batches * MS_PER_BATCH);
        *self = Self { full_ms }.at_least_empty(time_ms);
    }

    pub(super) fn is_full(self, time_ms: u64) -> bool {
        self.full_ms <= time_ms
    }

    /// The same allowance, but never less than empty, which a wrong clock could have made it.
    pub(super) fn at_least_empty(self, time_ms: u64) -> Self {
        Self { full_ms: self.full_ms.min(time_ms.saturating_add(REFILL_MS)) }
    }
}
