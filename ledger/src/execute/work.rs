//! Measures the work of executing batches: state accesses and, from protocol 3 on, steps and fuel. The block size
//! limit alone does not bound this work: an 8 MiB block of small rows would cause 400,000 state changes, and a small
//! transaction can make a family decode and rewrite a large value.
//!
//! From protocol 2 on, a batch is rejected if it exceeds the limits on state changes
//! (docs/reference/container-rules.md), and a block that has reached them takes no further batch. Rejected batches
//! count, and each transaction counts as at least one change. Dependencies are checked before a batch is executed, so a
//! waiting batch does not count.
//!
//! From protocol 3 on, computation is limited in the same way (docs/reference/limits.md). Its unit is the *step*, about
//! a nanosecond. The context counts the bytes of payloads and state at the family's rate, and a family adds what bytes
//! do not show with `Context::count_steps`. A batch stops in the transaction that passes the limit.
//!
//! A contract's fuel is added to its batch's work, whatever the outcome. Of an external transaction only the recorded
//! writes count, because a replay cannot know what a processor read, or wrote in a rejected batch.
//!
//! The records and events that protocol 6 adds to dec are *exempt* from a batch's limits, so that a batch that fitted
//! before still does. They count towards the block's. They are small, and a few come with each write of an account, which
//! is not exempt.

use std::ops::AddAssign;

use ledger_types::{Batch, Protocol, Rule, limits};

/// A byte that is written is encoded, copied into the receipt, and hashed there and in the state tree.
const STEPS_PER_WRITTEN_BYTE: usize = 4;
/// To find an address in the state tree, and to check its transaction.
const NANOSECONDS_PER_CHANGE: u64 = 20_000;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Work {
    changes: usize,
    written_bytes: usize,
    read_bytes: usize,
    steps: usize,
    fuel: u64,
}

impl Work {
    pub(super) const UNLIMITED: Self = Self {
        changes: usize::MAX,
        written_bytes: usize::MAX,
        read_bytes: usize::MAX,
        steps: usize::MAX,
        fuel: u64::MAX,
    };

    /// The work limit. A block is full once its total work reaches it, and no single batch may exceed it.
    pub(super) fn limit(protocol: Protocol) -> Self {
        if !protocol.has(Rule::WorkLimits) {
            return Self::UNLIMITED;
        }
        Self {
            changes: limits::STATE_CHANGES,
            written_bytes: limits::STATE_CHANGE_BYTES,
            read_bytes: limits::STATE_READ_BYTES,
            steps: if protocol.has(Rule::StepLimits) { limits::STEPS } else { usize::MAX },
            fuel: limits::BLOCK_FUEL,
        }
    }

    /// A rough estimate of the time that it took.
    pub(super) fn nanoseconds(self) -> u64 {
        let changes = (self.changes as u64).saturating_mul(NANOSECONDS_PER_CHANGE);
        changes.saturating_add(self.steps as u64).saturating_add(self.fuel)
    }

    pub(super) fn halved(self) -> Self {
        Self {
            changes: self.changes / 2,
            written_bytes: self.written_bytes / 2,
            read_bytes: self.read_bytes / 2,
            steps: self.steps / 2,
            fuel: self.fuel / 2,
        }
    }

    /// How many thousandths of `limit` the fullest dimension has used.
    pub(super) fn thousandths_of(self, limit: Self) -> u64 {
        let part = |done: u64, limit: u64| done.saturating_mul(1_000) / limit.max(1);
        let sizes =
            |it: Self| [it.changes, it.written_bytes, it.read_bytes, it.steps].map(|size| size as u64);
        let parts = sizes(self).into_iter().zip(sizes(limit)).map(|(done, limit)| part(done, limit));
        parts.fold(part(self.fuel, limit.fuel), u64::max)
    }

    pub(super) fn is_below(self, limit: Self) -> bool {
        self.changes < limit.changes
            && self.written_bytes < limit.written_bytes
            && self.read_bytes < limit.read_bytes
            && self.steps < limit.steps
            && self.fuel < limit.fuel
    }
}

impl AddAssign for Work {
    fn add_assign(&mut self, more: Self) {
        self.changes = self.changes.saturating_add(more.changes);
        self.written_bytes = self.written_bytes.saturating_add(more.written_bytes);
        self.read_bytes = self.read_bytes.saturating_add(more.read_bytes);
        self.steps = self.steps.saturating_add(more.steps);
        self.fuel = self.fuel.saturating_add(more.fuel);
    }
}

/// Counts the work of one batch against that batch's limit.
pub(super) struct WorkMeter {
    protocol: Protocol,
    limit: Work,
    done: Work,
    /// The part of `done` that external transactions have caused.
    external: Work,
    /// What counts only for the block. It is no part of `done`.
    exempt: Work,
}

impl WorkMeter {
    pub(super) fn new(protocol: Protocol, batch: &Batch) -> Self {
        let mut limit = Work { fuel: limits::BATCH_FUEL, ..Work::limit(protocol) };
        if protocol.has(Rule::WritesLimitedBySize) {
            let for_size = limits::WRITTEN_BYTES_PER_BYTE.saturating_mul(batch.encoded_len());
            limit.written_bytes =
                limit.written_bytes.min(for_size.saturating_add(limits::WRITTEN_BYTES_PER_BATCH));
        }
        Self { protocol, limit, done: Work::default(), external: Work::default(), exempt: Work::default() }
    }

    pub(super) fn done(&self) -> Work {
        let mut all = self.done;
        all += self.exempt;
        all
    }

    /// The work of a rejected batch. It has no record, so no node can tell what the leader's processors wrote.
    pub(super) fn done_without_record(&self) -> Work {
        let (done, external) = (self.done(), self.external);
        Work {
            changes: done.changes - external.changes,
            written_bytes: done.written_bytes - external.written_bytes,
            steps: done.steps - external.steps,
            ..done
        }
    }

    /// Returns whether the steps are still within their limit.
    pub(super) fn count_steps(&mut self, steps: usize) -> bool {
        self.done += Work { steps, ..Work::default() };
        self.done.steps <= self.limit.steps
    }

    pub(super) fn count_fuel(&mut self, fuel: u64) {
        self.done += Work { fuel, ..Work::default() };
    }

    pub(super) fn count_read(&mut self, read_bytes: usize) {
        self.done += Work { read_bytes, ..Work::default() };
    }

    pub(super) fn count_exempt_read(&mut self, read_bytes: usize) {
        self.exempt += Work { read_bytes, ..Work::default() };
    }

    pub(super) fn count_exempt_writes(&mut self, changes: usize, written_bytes: usize) {
        let steps = STEPS_PER_WRITTEN_BYTE.saturating_mul(written_bytes);
        self.exempt += Work { changes, written_bytes, steps, ..Work::default() };
    }

    /// Counts what one transaction has written. A transaction counts as at least one change. `receipt_bytes` is the
    /// size of its events and receipt data.
    pub(super) fn count_writes(
        &mut self,
        changes: usize,
        value_bytes: usize,
        receipt_bytes: usize,
        is_external: bool,
    ) {
        let written_bytes =
            value_bytes + if self.protocol.has(Rule::WritesLimitedBySize) { receipt_bytes } else { 0 };
        let steps = STEPS_PER_WRITTEN_BYTE.saturating_mul(written_bytes);
        let work = Work { changes: changes.max(1), written_bytes, steps, ..Work::default() };
        self.done += work;
        if is_external {
            self.external += work;
        }
    }

    /// The rejection message for the batch, or `None` if its work is within the limit.
    pub(super) fn excess(&self) -> Option<String> {
        let Self { protocol, limit, done, .. } = self;
        if done.changes > limit.changes {
            Some(format!("The batch makes more than {} state changes", limit.changes))
        } else if done.written_bytes > limit.written_bytes && protocol.has(Rule::WritesLimitedBySize) {
            Some(format!("The batch writes more than the {} bytes that its size allows", limit.written_bytes))
        } else if done.written_bytes > limit.written_bytes {
            Some(format!("The batch writes more than {} bytes of state", limit.written_bytes))
        } else if done.read_bytes > limit.read_bytes {
            Some(format!("The batch reads more than {} bytes of state", limit.read_bytes))
        } else if done.steps > limit.steps {
            Some(format!("The batch takes more than {} steps to execute", limit.steps))
        } else if done.fuel > limit.fuel {
            Some(format!("The batch uses more than {} fuel", limit.fuel))
        } else {
            None
        }
    }
}
