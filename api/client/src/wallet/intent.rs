//! What a caller has asked for, and whether the order that has used its transfer id is all of that.
//!
//! The ledger's record of an id has an order's fields. It does not show the duration from which the order's end was
//! computed, nor the call that came with a hold. docs/reference/transfer-ids.md has the rule for all clients.

use std::time::Duration;

use dgt_api_types::{MatchKind, Transaction};
use ledger_types::{Address, TransactionId};
use txfamilies::dec::{
    AccountId, ContractCall, DecRecord, Execution, Hold, Instruction, Order, Payer, RecordName, Ticket,
    Trade, Transfer, is_hold_name,
};

use super::{Standing, Wallet};
use crate::error::Result;
use crate::signer::end_ms;

/// How far a signer's clock may be ahead. The ledger allows no more.
const CLOCK_SKEW_MS: u64 = 300_000;
/// How far two ends may differ that were computed for the same order: by two signers' clocks, or by a clock and a block.
const SLACK_MS: u64 = 2 * CLOCK_SKEW_MS;
/// How many revisions of a hold's address are read. Only holds for the very same call share an address.
const SEARCHED_REVISIONS: u64 = 1_000;
const ASK_ANOTHER: &str = "retry at a node with a longer history, and do not pay under another id";

/// A ticket, and the parts of its caller's request that the ticket does not contain.
#[derive(Clone, Debug)]
pub struct Intent {
    pub ticket: Ticket,
    /// Set if the order's end was given as a duration, which gives each attempt another end.
    pub lasts: Option<Duration>,
    /// The call in the batch of a hold that is not named after it.
    pub call: Option<ContractCall>,
    /// Whether the caller has left that call's version open, so that a retry may fill in a newer one.
    pub takes_any_version: bool,
    /// The first transaction of the only pending order that the ticket may [join](Ticket::approval_of).
    pub approves: Option<TransactionId>,
}

impl From<Ticket> for Intent {
    fn from(ticket: Ticket) -> Self {
        Self { ticket, lasts: None, call: None, takes_any_version: false, approves: None }
    }
}

impl Intent {
    pub(super) fn lasting(ticket: Ticket, lasts: Duration) -> Self {
        Self { lasts: Some(lasts), ..ticket.into() }
    }

    /// Whether a pending order is this one. Co-signers must repeat the first one's end, so a duration is an upper bound.
    pub(super) fn is_pending_as(&self, first: &Instruction) -> bool {
        let (own_ms, first_ms) = (end_of(&self.ticket.instruction), end_of(first));
        let has_end = match self.lasts {
            Some(_) => first_ms <= own_ms.saturating_add(CLOCK_SKEW_MS),
            None => first_ms == own_ms,
        };
        has_end && self.ticket.instruction.repeats(first)
    }
}

impl Wallet {
    /// Whether an order that was executed, or an offer that was opened, has the fields and the end that were asked for.
    pub(super) fn is_asked_for(
        &self,
        intent: &Intent,
        transfer: &Transfer,
        first: &Execution,
    ) -> Result<bool> {
        let own = &intent.ticket.instruction;
        if !own.repeats(&first.instruction) {
            return Ok(false);
        }
        // The execution of an offer has the time of its acceptance.
        let Execution { instruction, time_ms, approved_by, .. } = transfer.offer.as_ref().unwrap_or(first);
        let until_ms = end_of(instruction);
        let Some(lasts) = intent.lasts else { return Ok(until_ms == end_of(own)) };
        let meant_ms = end_ms(*time_ms, lasts);
        // An order that is valid for longer may have been signed that much before its block.
        let early_ms = intent.ticket.valid.saturating_mul(1_000).saturating_add(CLOCK_SKEW_MS).max(SLACK_MS);
        let is_same_duration =
            (meant_ms.saturating_sub(early_ms)..=meant_ms.saturating_add(SLACK_MS)).contains(&until_ms);
        // A program with a fixed date computes a shorter duration for each retry.
        if is_same_duration || until_ms.abs_diff(end_of(own)) <= SLACK_MS {
            return Ok(true);
        }
        // An earlier end is right only if this caller may have joined another owner's order, perhaps days later.
        Ok(until_ms < meant_ms
            && match (approved_by.len(), transfer.payer) {
                // Before protocol 6, no record lists the approvals.
                (0, Payer::Account(account)) => self.approvals_needed(account)? > 1,
                (approvals, _) => approvals > 1,
            })
    }

    /// The standing of an order that [was asked for](Self::is_asked_for), depending on the call that a hold is for.
    pub(super) fn with_call(&self, intent: &Intent, payer: Payer, first: Execution) -> Result<Standing> {
        let (Payer::Account(payer), Some(Order::Hold { name, .. })) = (payer, first.instruction.order())
        else {
            return Ok(Standing::Repeated(first));
        };
        let made_by = TransactionId(first.transaction);
        if self.awaits_call(payer.into(), &first)? {
            return Ok(Standing::HeldWithoutCall(first));
        }
        let was_called = if is_hold_name(name) {
            self.call_of_hold(payer, &first)?.is_some()
        } else if let Some(call) = &intent.call {
            self.transactions_after(made_by)?.iter().map(call_in).any(|made| {
                (intent.takes_any_version || made.version == call.version)
                    && (&made.contract, &made.payload) == (&call.contract, &call.payload)
            })
        } else {
            true
        };
        Ok(if was_called { Standing::Repeated(first) } else { Standing::NotCalled(first) })
    }

    /// The transaction with the call that a settled hold is named after. `None` for any other order, and if the hold was
    /// settled without that call.
    pub(super) fn call_of_hold(&self, payer: AccountId, first: &Execution) -> Result<Option<TransactionId>> {
        let Some(order @ Order::Hold { name, .. }) = first.instruction.order() else { return Ok(None) };
        if !is_hold_name(name) {
            return Ok(None);
        }
        if let Some(call) = self.call_in_batch_of(first)? {
            return Ok(Some(call));
        }
        let address = RecordName::Hold(payer, name.clone()).address();
        let settlement = self.settlement_of(&address, TransactionId(first.transaction))?;
        Ok(call_in(&settlement).is_for(order).then_some(settlement.header_signature))
    }

    /// The transaction with the call that a hold is named after, if that call followed the hold in its batch.
    pub(super) fn call_in_batch_of(&self, first: &Execution) -> Result<Option<TransactionId>> {
        let Some(order) = first.instruction.order() else { return Ok(None) };
        let later = self.transactions_after(TransactionId(first.transaction))?;
        Ok(later.iter().find(|made| call_in(made).is_for(order)).map(|made| made.header_signature))
    }

    /// Whether an execution has made a hold that is named after a call, and the coins are still in it.
    #[doc(hidden)]
    pub fn awaits_call(&self, payer: Payer, execution: &Execution) -> Result<bool> {
        match (payer, execution.instruction.order()) {
            (Payer::Account(payer), Some(Order::Hold { name, .. })) if is_hold_name(name) => {
                let hold = self.hold_at(&RecordName::Hold(payer, name.clone()).address())?;
                Ok(hold.is_some_and(|hold| hold.made_by == execution.transaction))
            }
            _ => Ok(false),
        }
    }

    pub(super) fn hold_at(&self, address: &Address) -> Result<Option<Hold>> {
        let client = self.client();
        let hold = client.state(address)?.map(|value| DecRecord::decode_as::<Hold>(&value));
        hold.transpose().map_err(|_| client.unexpected("/state", "expected a hold"))
    }

    /// The transactions that follow one in its batch.
    fn transactions_after(&self, id: TransactionId) -> Result<Vec<Transaction>> {
        let client = self.client();
        let found =
            client.find(&id.to_string())?.into_iter().find(|found| found.kind == MatchKind::Transaction);
        let block = found.and_then(|found| found.block_id).ok_or_else(|| {
            client.unexpected(
                "/find",
                &format!(
                    "the node cannot determine which call the hold was for, because the node has pruned the block \
                     with that call; {ASK_ANOTHER}"
                ),
            )
        })?;
        let later = client.block(&block)?.batches.into_iter().flat_map(|batch| {
            batch
                .transactions
                .into_iter()
                .skip_while(move |transaction| transaction.header_signature != id)
                .skip(1)
        });
        Ok(later.collect())
    }

    /// The transaction that has released or refunded a hold, which is the next one that wrote to its address.
    fn settlement_of(&self, hold: &Address, made_by: TransactionId) -> Result<Transaction> {
        let (client, mut next) = (self.client(), None);
        for revision in client.revisions(hold).at_most(SEARCHED_REVISIONS) {
            for writer in revision?.transactions.into_iter().rev() {
                if let Some(settlement) = next.filter(|_| writer == made_by) {
                    return client.transaction(&settlement);
                }
                next = Some(writer);
            }
        }
        Err(client
            .unexpected("/state", &format!("the node cannot determine what settled the hold; {ASK_ANOTHER}")))
    }
}

fn call_in(Transaction { header, payload, .. }: &Transaction) -> ContractCall {
    let (contract, version) = (header.family_name.clone(), header.family_version.clone());
    ContractCall { contract, version, payload: payload.0.to_vec() }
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
