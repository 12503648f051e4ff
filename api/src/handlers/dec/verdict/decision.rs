//! Decides whether the order that has used a transfer id, or awaits approval under it, is the one that a caller means.
//!
//! The id's record has an order's fields. It does not show the duration from which the order's end was computed, the
//! call that came with a hold, or the amount of a settled hold. docs/reference/transfer-ids.md has the rule.

use dgt_api_types::{RejectionCode, Verdict, VerdictCall};
use ledger::reader::ReadError;
use ledger_types::TransactionId;
use txfamilies::dec::{
    AccountId, ContractCall, Decimal, Execution, Instruction, Label, Order, Payer, PendingTransfer, Reuse,
    Ticket, Trade, Transfer, TransferStatus, is_hold_name,
};

/// How far a signer's clock may be ahead. The ledger allows no more.
const CLOCK_SKEW_MS: u64 = 300_000;
/// How far two ends may differ that were computed for the same order: by two signers' clocks, or by a clock and a block.
const SLACK_MS: u64 = 2 * CLOCK_SKEW_MS;

/// An order, and the parts of its caller's request that the ticket does not contain.
pub(super) struct Question {
    pub(super) ticket: Ticket,
    pub(super) signer: AccountId,
    pub(super) lasts_ms: Option<u64>,
    pub(super) call: Option<VerdictCall>,
    pub(super) hold_amount: Option<Decimal>,
    pub(super) rejection: Option<RejectionCode>,
}

pub(super) struct Decision {
    pub(super) finding: Finding,
    /// Whether this very order awaits approval.
    pub(super) is_pending: bool,
    /// Whether it also has the signer's approval.
    pub(super) is_approved: bool,
}

pub(super) struct Finding {
    pub(super) verdict: Verdict,
    /// The call that a hold was for.
    pub(super) call: Option<TransactionId>,
    /// What the node could not look up.
    pub(super) reason: Option<&'static str>,
}

impl From<Verdict> for Finding {
    fn from(verdict: Verdict) -> Self {
        Self { verdict, call: None, reason: None }
    }
}

/// A committed transaction, read as the call of a contract.
pub(super) struct MadeCall {
    pub(super) transaction: TransactionId,
    pub(super) call: ContractCall,
}

pub(super) struct OpenHold {
    pub(super) made_by: [u8; 64],
    pub(super) amount: Decimal,
}

pub(super) enum LookupError {
    /// The node's history does not show it, for this reason.
    Missing(&'static str),
    Read(ReadError),
}

impl From<ReadError> for LookupError {
    fn from(error: ReadError) -> Self {
        Self::Read(error)
    }
}

/// The facts that the record of a transfer id lacks, as of the same block.
pub(super) trait Evidence {
    fn approvals_needed(&self, account: AccountId) -> Result<usize, ReadError>;

    fn open_hold(&self, payer: AccountId, name: &Label) -> Result<Option<OpenHold>, ReadError>;

    /// The transactions that follow one in its batch.
    fn calls_after(&self, transaction: TransactionId) -> Result<Vec<MadeCall>, LookupError>;

    /// The transaction that has released or refunded the hold which `made_by` made.
    fn settlement_of(
        &self,
        hold: (AccountId, &Label),
        made_by: TransactionId,
    ) -> Result<MadeCall, LookupError>;

    /// Whether a transaction has added this amount to a balance.
    fn has_credited(&self, transaction: TransactionId, amount: Decimal) -> Result<bool, LookupError>;
}

pub(super) fn decide(
    question: &Question,
    transfer: &Transfer,
    evidence: &impl Evidence,
) -> Result<Decision, ReadError> {
    let (mut is_pending, mut is_approved) = (false, false);
    if let Some(pending) = &transfer.pending {
        is_pending = question.is_pending_as(pending, evidence)?;
        is_approved = is_pending
            && pending.reuse >= question.ticket.reuse
            && pending.approved_by.contains(&question.signer);
    }
    let finding = match question.find_use(transfer, evidence) {
        Ok(Some(finding)) => finding,
        Ok(None) => match &transfer.pending {
            None => Verdict::Unused.into(),
            Some(pending) if is_pending && question.is_blocked(pending) => Verdict::Blocked.into(),
            Some(_) if is_approved => Verdict::Approved.into(),
            Some(_) => Verdict::Pending.into(),
        },
        Err(LookupError::Missing(reason)) => unknown(reason),
        Err(LookupError::Read(error)) => return Err(error),
    };
    Ok(Decision { finding, is_pending, is_approved })
}

fn unknown(reason: &'static str) -> Finding {
    Finding { reason: Some(reason), ..Verdict::Unknown.into() }
}

impl Question {
    /// `None` if the id is free for this order, although another order may be pending.
    fn find_use(
        &self,
        transfer: &Transfer,
        evidence: &impl Evidence,
    ) -> Result<Option<Finding>, LookupError> {
        // The id may have been in use for this order, although it is free by now.
        let is_used = self.rejection == Some(RejectionCode::TransferIdUsed)
            || self.ticket.timestamp_ms.min(transfer.time_ms) < transfer.free_ms;
        let has_once = self.ticket.reuse == Reuse::Never;
        if let Some(first) = &transfer.execution
            && (has_once || (is_used && transfer.cancellation.is_none()))
        {
            let mut finding = self.compare_execution(transfer, first, evidence)?;
            // Only an id that had become free again can have both an execution and a cancellation.
            let has_lapsed = self.ticket.timestamp_ms >= transfer.free_ms || transfer.cancellation.is_some();
            if finding.verdict == Verdict::AlreadyDone && has_once && has_lapsed {
                finding = Verdict::Lapsed.into();
            }
            return Ok(Some(finding));
        }
        if !is_used {
            return Ok(None);
        }
        if transfer.cancellation.is_some() {
            return Ok(Some(Verdict::Cancelled.into()));
        }
        if let Some(opening) = &transfer.offer {
            let is_open = transfer.status() == TransferStatus::Offered;
            let is_same = is_open && self.is_asked_for(transfer, opening, evidence)?;
            let verdict = if is_same { Verdict::StillOffered } else { Verdict::OtherOffer };
            return Ok(Some(verdict.into()));
        }
        Ok(Some(unknown(if transfer.is_sealed() {
            "the transfer id is sealed as already used, and the ledger does not show for which order"
        } else {
            "the transfer id is used, but this node cannot determine which order used the id"
        })))
    }

    fn compare_execution(
        &self,
        transfer: &Transfer,
        first: &Execution,
        evidence: &impl Evidence,
    ) -> Result<Finding, LookupError> {
        if !self.is_asked_for(transfer, first, evidence)? {
            return Ok(Verdict::Used.into());
        }
        let transaction = TransactionId(first.transaction);
        match (transfer.payer, first.instruction.order()) {
            (Payer::Account(payer), Some(hold @ Order::Hold { name, .. })) if is_hold_name(name) => {
                find_named_call((payer, name), hold, transaction, evidence)
            }
            (_, Some(Order::Hold { .. })) if let Some(meant) = &self.call => {
                let calls = evidence.calls_after(transaction)?;
                Ok(called_by(calls.iter().find(|made| is_meant(meant, &made.call))))
            }
            (_, Some(Order::Settle { .. })) if let Some(amount) = self.hold_amount => {
                let is_same = evidence.has_credited(transaction, amount)?;
                let verdict = if is_same { Verdict::AlreadyDone } else { Verdict::Used };
                Ok(verdict.into())
            }
            _ => Ok(Verdict::AlreadyDone.into()),
        }
    }

    /// Whether an order that was executed, or an offer that was opened, has the fields and the end that were requested.
    fn is_asked_for(
        &self,
        transfer: &Transfer,
        first: &Execution,
        evidence: &impl Evidence,
    ) -> Result<bool, ReadError> {
        let own = &self.ticket.instruction;
        if !own.repeats(&first.instruction) {
            return Ok(false);
        }
        // The execution of an offer has the time of its acceptance.
        let Execution { instruction, time_ms, approved_by, .. } = transfer.offer.as_ref().unwrap_or(first);
        let until_ms = end_of(instruction);
        let Some(lasts_ms) = self.lasts_ms else { return Ok(until_ms == end_of(own)) };
        let meant_ms = time_ms.saturating_add(lasts_ms);
        // An order that is valid for longer may have been signed that much before its block.
        let early_ms = self.ticket.valid.saturating_mul(1_000).saturating_add(CLOCK_SKEW_MS).max(SLACK_MS);
        let is_same_duration =
            (meant_ms.saturating_sub(early_ms)..=meant_ms.saturating_add(SLACK_MS)).contains(&until_ms);
        // A program with a fixed date computes a shorter duration for each retry.
        if is_same_duration || until_ms.abs_diff(end_of(own)) <= SLACK_MS {
            return Ok(true);
        }
        // An earlier end is right only if this caller may have joined another owner's order, perhaps days later.
        let approvals = match (approved_by.len(), transfer.payer) {
            // Before protocol 6, no record lists the approvals.
            (0, Payer::Account(account)) => evidence.approvals_needed(account)?,
            (approvals, _) => approvals,
        };
        Ok(until_ms < meant_ms && approvals > 1)
    }

    /// Co-signers must repeat the first one's end, so a duration is an upper bound.
    fn is_pending_as(&self, pending: &PendingTransfer, evidence: &impl Evidence) -> Result<bool, ReadError> {
        let Some(first) = &pending.instruction else {
            // The node cannot show the order, but the ledger has compared it.
            return Ok(self.rejection == Some(RejectionCode::AlreadyApproved));
        };
        let own = &self.ticket.instruction;
        let has_end = if self.lasts_ms.is_some() {
            end_of(first) <= end_of(own).saturating_add(CLOCK_SKEW_MS)
        } else {
            end_of(first) == end_of(own)
        };
        if !has_end || !own.repeats(first) {
            return Ok(false);
        }
        if let Some(amount) = self.hold_amount
            && let Some(Order::Settle { payer, name, made_by: Some(made_by), .. }) = own.order()
            && let Some(hold) = evidence.open_hold(*payer, name)?
            && hold.made_by == *made_by
        {
            return Ok(hold.amount == amount);
        }
        Ok(true)
    }

    /// Whether the pending order was rejected for what it does, not for who approved it or how.
    fn is_blocked(&self, pending: &PendingTransfer) -> bool {
        use RejectionCode::{AlreadyApproved, ApprovalVoid, ApprovalsMissing, NotAuthorized};
        let own = &self.ticket.instruction;
        let is_about_order = !matches!(
            self.rejection,
            None | Some(AlreadyApproved | NotAuthorized | ApprovalVoid | ApprovalsMissing)
        );
        // One side of an exchange by files is not meant to be approved at all.
        let has_price = matches!(own.order(), Some(Order::TokenTransfer { price: Some(_), .. }));
        pending.instruction.as_ref() == Some(own) && is_about_order && !has_price
    }
}

/// The call that a hold is named after follows the hold in its batch, or settles it later.
fn find_named_call(
    (payer, name): (AccountId, &Label),
    hold: &Order,
    made_by: TransactionId,
    evidence: &impl Evidence,
) -> Result<Finding, LookupError> {
    let is_held = matches!(evidence.open_hold(payer, name)?, Some(open) if open.made_by == made_by.0);
    let calls = evidence.calls_after(made_by)?;
    let in_batch = calls.iter().find(|made| made.call.is_for(hold));
    // A contract may succeed and still leave the coins in the hold. Its call must not be made again.
    if in_batch.is_some() {
        return Ok(called_by(in_batch));
    }
    if is_held {
        return Ok(Verdict::HeldWithoutCall.into());
    }
    let settlement = evidence.settlement_of((payer, name), made_by)?;
    Ok(if settlement.call.is_for(hold) { called_by(Some(&settlement)) } else { Verdict::NotCalled.into() })
}

fn called_by(made: Option<&MadeCall>) -> Finding {
    match made {
        Some(made) => Finding { call: Some(made.transaction), ..Verdict::AlreadyDone.into() },
        None => Verdict::NotCalled.into(),
    }
}

fn is_meant(meant: &VerdictCall, made: &ContractCall) -> bool {
    let has_version = meant.version.is_none() || meant.version.as_ref() == Some(&made.version);
    has_version && meant.contract == made.contract && meant.payload.0 == made.payload
}

/// 0 for an order that has no end.
fn end_of(instruction: &Instruction) -> u64 {
    match (instruction, instruction.order()) {
        (Instruction::Trade(Trade::Offer { until_ms, .. }), _) | (_, Some(Order::Hold { until_ms, .. })) => {
            *until_ms
        }
        _ => 0,
    }
}
