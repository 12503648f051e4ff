//! The rules for one line of a run. The ledger and the plan both call them, so a plan cannot disagree with a block.

use std::collections::BTreeSet;

use super::{Run, RunLine};
use crate::dec::approvals::Approver;
use crate::dec::names::{AccountId, Label};
use crate::dec::records::Account;
use crate::dec::transfer_record::{Reuse, TransferRecord};
use crate::dec::violation::{Violation, require};

/// Checks the lines of one list, in their order.
pub(in crate::dec) struct LineChecks<'a> {
    /// Its lapsed approvals must be pruned.
    payer: &'a Account,
    by: &'a Approver,
    seen: BTreeSet<Label>,
}

impl<'a> LineChecks<'a> {
    pub(in crate::dec) fn new(payer: &'a Account, by: &'a Approver) -> Self {
        Self { payer, by, seen: BTreeSet::new() }
    }

    /// Checks what does not depend on the line's record. Returns its amount in the coin's smallest unit.
    pub(in crate::dec) fn check_payment(&mut self, line: &RunLine) -> Result<u64, Violation> {
        require!(self.seen.insert(line.tid.clone()), LineRepeated { tid: line.tid.clone() });
        require!(line.to != self.payer.id, LineToPayer);
        require!(line.to != AccountId::POOLS, PayeeIsPools);
        line.amount.positive_units(self.payer.decimals)
    }

    /// Checks that a `send` with `once` could use the line's id, and would not meet a pending order.
    pub(in crate::dec) fn check_unused(&self, record: &TransferRecord) -> Result<(), Violation> {
        let (tid, approvals) = (&record.tid, &self.payer.approvals);
        let is_free = record.is_free(self.by, Reuse::Never) && approvals.check_unused(tid, self.by).is_ok();
        require!(is_free, LineUsed { tid: tid.clone() });
        require!(!approvals.pending.contains_key(tid), LinePending { tid: tid.clone() });
        Ok(())
    }
}

/// The transfer ids of a list's parts. No line may have one, since that part could then never be paid.
pub(in crate::dec) struct PartIds(BTreeSet<Label>);

impl PartIds {
    /// Fails if the last part's id would be too long.
    pub(in crate::dec) fn new(id: &Label, parts: u8) -> Result<Self, Violation> {
        (1..=parts).map(|part| Run::part_id(id, part)).collect::<Result<_, _>>().map(Self)
    }

    pub(in crate::dec) fn check(&self, line: &RunLine) -> Result<(), Violation> {
        require!(!self.0.contains(&line.tid), LineHasRunId { tid: line.tid.clone() });
        Ok(())
    }
}
