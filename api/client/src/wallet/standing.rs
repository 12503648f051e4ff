//! Finds out what has become of an order whose own batch has not executed it. If the transfer id has an order, the node
//! compares the two.

use std::time::Duration;

use dgt_api_types::{BatchStatus, ErrorKind, OrderVerdict, RejectionCode, Verdict};
use txfamilies::dec::{
    Cancellation, Execution, Label, Payer, PendingTransfer, Reuse, Tally, Ticket, Transfer, TransferStatus,
};

use super::{Intent, OpenAttempt, Wallet};
use crate::error::{Result, escaped};
use crate::submit::rejection_in;

/// What the state of a transfer id means for an order or a cancellation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The id has executed this very order.
    Repeated(Execution),
    /// The id executed the same order without `once`, and had become free again. So the caller may mean a new payment.
    Lapsed(Execution),
    /// The id has opened this very offer, which is still open.
    StillOffered(Execution),
    /// The id has made this very hold, but the call that it is named after has not taken the coins.
    HeldWithoutCall(Execution),
    /// The id has made this very hold, but the call that it was asked with was never made for it.
    NotCalled(Execution),
    /// The id has executed another order.
    Executed(Execution),
    /// The id has opened another offer, or one that has expired. It was neither accepted nor cancelled.
    Offered(Execution),
    /// The id is void: for ever after a rejection, and otherwise for 7 days.
    Cancelled(Cancellation),
    /// This very order awaits approval, and the signer's approval counts.
    Approved(Tally),
    /// This very order awaits approval, and was rejected for what it does, not for who approved it or how.
    Blocked { tally: Tally, is_approved: bool },
    /// Another order awaits approval, or this one lacks the signer's.
    Pending(Tally),
    /// The id is in use or sealed, perhaps for this very order.
    Unknown,
    /// The id is free, but an earlier attempt can still use it.
    Contested,
    /// The id is free, so the order failed for a reason of its own.
    Unused,
}

impl Standing {
    /// The state of the id, as if it were used for none of the caller's orders. `was_used` is whether the id was in use
    /// for the caller, although it may be free by now.
    pub fn of(transfer: &Transfer, reuse: Reuse, was_used: bool) -> Self {
        let is_used = was_used || transfer.time_ms < transfer.free_ms;
        match (transfer.execution.clone(), transfer.cancellation) {
            (Some(execution), _) if reuse == Reuse::Never => Self::Executed(execution),
            _ if !is_used => {
                transfer.pending.as_ref().map(PendingTransfer::tally).map_or(Self::Unused, Self::Pending)
            }
            (_, Some(cancellation)) => Self::Cancelled(cancellation),
            (Some(execution), None) => Self::Executed(execution),
            (None, None) => transfer.offer.clone().map_or(Self::Unknown, Self::Offered),
        }
    }

    pub fn is_free(&self) -> bool {
        matches!(self, Self::Contested | Self::Unused)
    }

    /// Like [`Self::of`], for a ticket whose batch was perhaps rejected.
    pub(super) fn before_comparing(
        transfer: &Transfer,
        ticket: &Ticket,
        rejection: Option<RejectionCode>,
    ) -> Self {
        let was_used =
            rejection == Some(RejectionCode::TransferIdUsed) || ticket.timestamp_ms < transfer.free_ms;
        // Whoever cancels wants to know that the id has never paid.
        let reuse = if ticket.instruction.is_cancel() { Reuse::Never } else { ticket.reuse };
        Self::of(transfer, reuse, was_used)
    }

    /// Whether the id has an order that may be the caller's.
    pub(super) fn needs_verdict(&self, transfer: &Transfer) -> bool {
        match self {
            Self::Executed(_) | Self::Pending(_) => true,
            Self::Offered(_) => transfer.status() == TransferStatus::Offered,
            _ => false,
        }
    }
}

/// What a rejection has achieved, from the best result to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Closure {
    /// The id has not paid, and never will.
    Void,
    /// The id can never pay again, which is all that a seal is for.
    Sealed,
    Paid,
    /// Some parts of a run have paid, and the others are void.
    PartlyPaid,
    /// The id is in use, perhaps for a payment that the ledger no longer shows.
    Used,
    /// An order can still use the id, or its offer is open.
    Open,
    /// Other owners can still approve the order.
    Pending,
}

impl Closure {
    pub fn of(transfer: &Transfer, is_seal: bool) -> Self {
        match transfer.status() {
            TransferStatus::Pending => Self::Pending,
            TransferStatus::Offered => Self::Open,
            _ if transfer.is_void() && transfer.execution.is_none() => Self::Void,
            _ if is_seal && transfer.is_used_for_ever() => Self::Sealed,
            _ if transfer.execution.is_some() => Self::Paid,
            TransferStatus::Used => Self::Used,
            _ => Self::Open,
        }
    }

    /// The worst result among the parts of a run, and the index of the first part that has it.
    pub fn of_parts(parts: &[Transfer], is_seal: bool) -> (Self, usize) {
        let closures = Vec::from_iter(parts.iter().map(|part| Self::of(part, is_seal)));
        let worst = closures.iter().copied().max().unwrap_or(Self::Open);
        let index = closures.iter().position(|closure| *closure == worst).unwrap_or(0);
        let is_partial = worst == Self::Paid && closures.contains(&Self::Void);
        (if is_partial { Self::PartlyPaid } else { worst }, index)
    }

    pub fn is_success(self) -> bool {
        matches!(self, Self::Void | Self::Sealed)
    }
}

#[doc(hidden)]
impl Wallet {
    /// Reads the state of the ticket's id, and decides. `verdict` is `None` if no node has taken the ticket's batch.
    pub fn look_up(
        &self,
        (payer, tid): (Payer, &Label),
        intent: &Intent,
        verdict: Option<&BatchStatus>,
        earlier: &[OpenAttempt],
    ) -> Result<(Standing, Transfer)> {
        let rejection = verdict.and_then(BatchStatus::rejected_for);
        let decide = |transfer: Transfer| self.standing(transfer, intent, rejection, earlier);
        if let Some(verdict) = verdict {
            return decide(self.transfer_after(payer, tid, verdict)?);
        }
        let known = decide(self.signer.client.known_transfer(payer, tid)?)?;
        if !known.0.is_free() {
            return Ok(known);
        }
        // A node that refuses batches may also be behind, for example after a restore.
        match self.signer.client.fresh().transfer(payer, tid) {
            Err(error) if error.is(ErrorKind::FreshUnsupported) => Ok(known),
            confirmed => decide(confirmed?),
        }
    }

    /// `rejection` is that of the ticket's batch, if it was posted, and `earlier` are the other attempts with its id.
    /// The result has the state of the id to which the standing belongs, which may be newer than `transfer`. After an
    /// error, the order's outcome is unknown.
    pub fn standing(
        &self,
        mut transfer: Transfer,
        intent: &Intent,
        rejection: Option<RejectionCode>,
        earlier: &[OpenAttempt],
    ) -> Result<(Standing, Transfer)> {
        let mut standing = Standing::before_comparing(&transfer, &intent.ticket, rejection);
        // A cancellation repeats no order, and must also work at a node that gives no verdicts.
        if standing.needs_verdict(&transfer) && !intent.ticket.instruction.is_cancel() {
            let (verdict, newer) = self.ask_verdict(&transfer, intent, rejection, None)?;
            standing = self.standing_in(&verdict, &newer)?;
            transfer = newer;
        }
        if standing == Standing::Unused && self.may_commit(earlier, transfer.time_ms) {
            standing = Standing::Contested;
        }
        Ok((standing, transfer))
    }
}

impl Wallet {
    /// The transfer as of the block that decided a batch, or a later one. An older one may lack the payment.
    pub(super) fn transfer_after(
        &self,
        payer: Payer,
        tid: &Label,
        verdict: &BatchStatus,
    ) -> Result<Transfer> {
        let client = match rejection_in(verdict) {
            Some(_) => self.client(),
            None => self.client().after(verdict.id),
        };
        // The client's position sees to that, unless a proxy drops it.
        let transfer = client.known_transfer(payer, tid)?;
        if verdict.block_num.is_some_and(|decided| transfer.height < decided.0) {
            return Err(client.unexpected("/dec", "the node does not have the block that decided the batch"));
        }
        Ok(transfer)
    }

    /// Adds the details to a node's verdict. `transfer` came with that verdict.
    pub(super) fn standing_in(&self, verdict: &OrderVerdict, transfer: &Transfer) -> Result<Standing> {
        let (execution, offer) = (transfer.execution.clone(), transfer.offer.clone());
        let tally = transfer.pending.as_ref().map(PendingTransfer::tally);
        let standing = match verdict.verdict {
            Verdict::AlreadyDone => execution.map(Standing::Repeated),
            Verdict::Lapsed => execution.map(Standing::Lapsed),
            Verdict::HeldWithoutCall => execution.map(Standing::HeldWithoutCall),
            Verdict::NotCalled => execution.map(Standing::NotCalled),
            Verdict::Used => execution.map(Standing::Executed),
            Verdict::StillOffered => offer.map(Standing::StillOffered),
            Verdict::OtherOffer => offer.map(Standing::Offered),
            Verdict::Cancelled => transfer.cancellation.map(Standing::Cancelled),
            Verdict::Approved => tally.map(Standing::Approved),
            Verdict::Blocked => tally.map(|tally| Standing::Blocked { tally, is_approved: verdict.approved }),
            Verdict::Pending => tally.map(Standing::Pending),
            Verdict::Unused => Some(Standing::Unused),
            Verdict::Unknown | Verdict::Other => {
                self.check_compared(verdict)?;
                Some(Standing::Unknown)
            }
        };
        let misfit = "the verdict does not fit the state of the transfer id";
        standing.ok_or_else(|| self.signer.client.unexpected("/dec", misfit))
    }

    /// Fails if the node's history lacks something that the comparison needs.
    pub(super) fn check_compared(&self, verdict: &OrderVerdict) -> Result<()> {
        let Some(reason) = &verdict.reason else { return Ok(()) };
        let problem = format!(
            "{}; retry at a node with a longer history, and do not pay under another id",
            escaped(reason)
        );
        Err(self.signer.client.unexpected("/dec", &problem))
    }

    /// Whether one of these attempts can commit after the block of this time. It can if its status is not available.
    fn may_commit(&self, attempts: &[OpenAttempt], time_ms: u64) -> bool {
        let is_over = |attempt: &OpenAttempt| {
            let status = || self.signer.client.statuses(&[&attempt.batch], Duration::ZERO);
            attempt.expires_ms <= time_ms
                || (!attempt.batch.is_empty()
                    && status().is_ok_and(|found| found.iter().all(|status| status.is_final)))
        };
        !attempts.iter().all(is_over)
    }
}
