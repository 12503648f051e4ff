//! Asks what has become of a transfer id.

use dgt_api_types::{self as shape, ErrorKind};
use ledger_types::Rule;
use serde_json::json;
use txfamilies::dec::{
    AccountId, ApprovalSigner, Cancellation, ContractCall, Execution, Instruction, Label, OrderRejection,
    Payer, PendingTransfer, Reuse, Transfer, TransferStatus, Violation,
};
use ureq::http::StatusCode;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::Request;

impl Client {
    /// What has become of a transfer id of an account, or of the pools. Unless the id is paid for ever, the read is
    /// [fresh](Self::fresh).
    pub fn transfer(&self, payer: impl Into<Payer>, transfer_id: &Label) -> Result<Transfer> {
        let payer = payer.into();
        self.current_status(
            |client| client.known_transfer(payer, transfer_id),
            |transfer| transfer.status() == TransferStatus::Done && transfer.is_used_for_ever(),
        )
    }

    /// Like [`Self::transfer`], as far as the node knows. For the steps of a write, which the ledger checks.
    #[doc(hidden)]
    pub fn known_transfer(&self, payer: impl Into<Payer>, transfer_id: &Label) -> Result<Transfer> {
        let account = payer.into().account();
        let path = format!("/dec/accounts/{account}/transfer");
        let answer = self.data(&self.reading(path.as_str()).query("id", transfer_id.as_str()))?;
        typed(answer, account, transfer_id)
            .ok_or_else(|| self.unexpected(&path, "expected a known state of this transfer id"))
    }

    /// The node's verdict on an order under the id of `known`, and the state of that id in the same or a later block.
    pub(crate) fn order_verdict(
        &self,
        known: &Transfer,
        order: &shape::VerdictRequest,
    ) -> Result<(shape::OrderVerdict, Transfer)> {
        let account = known.payer.account();
        let path = format!("/dec/accounts/{account}/verdict");
        let request = self.pinned(Request::post(path.as_str(), &json!(order)));
        let ask = |node: &Self| match node.data::<shape::OrderVerdict>(&request) {
            Err(Error::Http { status: StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED, .. }) => {
                Err(Error::NoVerdict { url: node.url().to_owned() })
            }
            verdict => verdict,
        };
        let verdict = self.retry(|error| Some(error), ask)?;
        let Some(transfer) = typed(verdict.transfer.clone(), account, &known.tid) else {
            return Err(self.unexpected(&path, "expected a known state of this transfer id"));
        };
        // The client's position sees to that, unless a proxy drops it.
        if transfer.height < known.height {
            return Err(self.unexpected(&path, "the node is behind the one that reported the transfer id"));
        }
        Ok((verdict, transfer))
    }

    /// The status of all parts of the payment run to which a transfer id belongs. `None` if the id is not that of a run.
    /// Unless the run is paid, the read is [fresh](Self::fresh).
    pub fn payment_run(&self, account: &AccountId, transfer_id: &Label) -> Result<Option<shape::PaymentRun>> {
        let run = self.current_run(account, transfer_id)?;
        Ok(if run.parts.is_empty() { None } else { Some(run) })
    }

    pub(crate) fn current_run(&self, account: &AccountId, id: &Label) -> Result<shape::PaymentRun> {
        self.current_status(
            |client| client.known_run(account, id, None),
            |run| run.status == shape::RunStatus::Paid,
        )
    }

    /// The status of a run as of the client's position. With `part`, it includes that part's lines.
    pub(crate) fn known_run(
        &self,
        account: &AccountId,
        id: &Label,
        part: Option<u8>,
    ) -> Result<shape::PaymentRun> {
        let request = self.reading(format!("/dec/accounts/{account}/run")).query("id", id.as_str());
        self.data(&part.into_iter().fold(request, |request, part| request.query("part", part)))
    }

    /// Repeats a read as a fresh one, because a node that is behind would report a paid invoice as unpaid. A status
    /// that `is_final` is true at any node, so it stays readable while the network has no quorum.
    fn current_status<T>(
        &self,
        read: impl Fn(&Self) -> Result<T>,
        is_final: impl Fn(&T) -> bool,
    ) -> Result<T> {
        let known = read(self)?;
        if self.is_fresh || self.head.is_some() || is_final(&known) {
            return Ok(known);
        }
        match read(&self.fresh()) {
            // An old network has no fresh reads. On a newer one, this error means that a proxy drops the confirmation.
            Err(error)
                if error.is(ErrorKind::FreshUnsupported)
                    && self.protocol_number()? < Rule::FreshReads.since().number() =>
            {
                Ok(known)
            }
            confirmed => confirmed,
        }
    }
}

/// `None` if the answer is about another id, or has what only a later version knows.
fn typed(answer: shape::Transfer, account: AccountId, tid: &Label) -> Option<Transfer> {
    let is_meant = answer.account == account.to_string() && answer.id == tid.as_str();
    if !is_meant || answer.status == shape::TransferStatus::Other {
        return None;
    }
    let free_ms = answer.free_ms.map_or(0, |free_ms| free_ms.0);
    let rejected_run = answer.run.as_ref().filter(|run| run.payment.is_none() && answer.pending.is_none());
    let rejected =
        answer.rejected.as_ref().map(|order| &order.encoded).or(rejected_run.map(|run| &run.encoded));
    Some(Transfer {
        payer: account.into(),
        tid: tid.clone(),
        height: answer.block_num.0,
        time_ms: answer.time_ms.0,
        free_ms: if answer.once { u64::MAX } else { free_ms },
        pending: answer.pending.as_ref().map(typed_pending).transpose().ok()?,
        execution: match (&answer.execution, &answer.run) {
            (Some(execution), _) => Some(typed_execution(execution).ok()?),
            (None, Some(run)) => typed_run_payment(run).ok()?,
            (None, None) => None,
        },
        rejected: rejected.map(|encoded| Instruction::from_bytes(&encoded.0)).transpose().ok()?,
        rejections: typed_rejections(&answer.rejections).ok()?,
        signers: typed_signers(&answer.signers)?,
        offer: answer.offer.as_ref().map(typed_execution).transpose().ok()?,
        cancellation: answer
            .cancellation
            .map(|it| Cancellation { transaction: it.transaction_id.0, time_ms: it.time_ms.0 }),
    })
}

pub(crate) fn typed_pending(pending: &shape::PendingOrder) -> Result<PendingTransfer, Violation> {
    let encoded = pending.order.as_ref().map(|order| &order.encoded);
    let encoded = encoded.or(pending.run.as_ref().map(|run| &run.encoded));
    let instruction = encoded.map(|encoded| Instruction::from_bytes(&encoded.0)).transpose()?;
    let call = pending.call.as_ref().map(|call| ContractCall {
        contract: call.contract.clone(),
        version: call.version.clone(),
        payload: call.payload.0.to_vec(),
    });
    let order = instruction.as_ref().and_then(Instruction::order);
    Ok(PendingTransfer {
        payer: pending.account.parse::<AccountId>()?.into(),
        tid: pending.id.parse()?,
        // The owner reads the call, but signs only the hold.
        call: call.filter(|call| order.is_some_and(|order| call.is_for(order))),
        instruction,
        reuse: if pending.once { Reuse::Never } else { Reuse::AfterAWeek },
        transaction: pending.transaction_id,
        approved_by: accounts(&pending.approved_by)?,
        rejections: typed_rejections(&pending.rejections)?,
        signers: typed_signers(&pending.signers).ok_or(Violation::Unreadable)?,
        needed: pending.needed,
        lapses_ms: pending.lapses_ms.0,
    })
}

fn typed_execution(execution: &shape::Execution) -> Result<Execution, Violation> {
    Ok(Execution {
        transaction: execution.transaction_id.0,
        time_ms: execution.time_ms.0,
        instruction: Instruction::from_bytes(&execution.order.encoded.0)?,
        approved_by: accounts(&execution.approved_by)?,
    })
}

/// A run's execution has a field of its own in the response.
fn typed_run_payment(run: &shape::RunSummary) -> Result<Option<Execution>, Violation> {
    let Some(payment) = &run.payment else { return Ok(None) };
    Ok(Some(Execution {
        transaction: payment.transaction_id.0,
        time_ms: payment.time_ms.0,
        instruction: Instruction::from_bytes(&run.encoded.0)?,
        approved_by: accounts(&payment.approved_by)?,
    }))
}

#[doc(hidden)]
pub fn typed_rejections(rejections: &[shape::OrderRejection]) -> Result<Vec<OrderRejection>, Violation> {
    let typed = |rejection: &shape::OrderRejection| {
        Ok(OrderRejection {
            owner: rejection.owner.parse()?,
            transaction: rejection.transaction_id,
            time_ms: rejection.time_ms.0,
            reason: rejection.reason.clone(),
        })
    };
    rejections.iter().map(typed).collect()
}

#[doc(hidden)]
pub fn typed_signers(signers: &[shape::OrderSigner]) -> Option<Vec<ApprovalSigner>> {
    let typed = |signer: &shape::OrderSigner| {
        Some(ApprovalSigner {
            owner: signer.owner.parse().ok()?,
            key: signer.key.as_deref().map(str::parse).transpose().ok()?,
            transaction: signer.transaction_id,
            user: signer.user.clone(),
        })
    };
    signers.iter().map(typed).collect()
}

fn accounts(texts: &[String]) -> Result<Vec<AccountId>, Violation> {
    texts.iter().map(|text| text.parse()).collect()
}
