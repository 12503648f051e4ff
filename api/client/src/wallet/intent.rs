//! What a caller has requested, and how the wallet has a node compare that with the state of the transfer id.

use std::time::Duration;

use dgt_api_types::{Base64, OrderVerdict, RejectionCode, U64, VerdictCall, VerdictRequest};
use ledger_types::{Address, TransactionId};
use txfamilies::dec::{ContractCall, DecRecord, Decimal, Hold, Ticket, Transfer};

use super::Wallet;
use crate::error::Result;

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
}

impl Wallet {
    /// The node's verdict on an order under the id of `known`, and the state of that id in the same or a later block.
    /// `hold_amount` is the amount that a release or a refund states.
    pub(super) fn ask_verdict(
        &self,
        known: &Transfer,
        intent: &Intent,
        rejection: Option<RejectionCode>,
        hold_amount: Option<Decimal>,
    ) -> Result<(OrderVerdict, Transfer)> {
        let ticket = Ticket { tid: Some(known.tid.clone()), ..intent.ticket.clone() };
        let order = ticket.transaction(self.account());
        let request = VerdictRequest {
            call: intent.call.as_ref().map(|call| VerdictCall {
                contract: call.contract.clone(),
                payload: call.payload.clone().into(),
                version: if intent.takes_any_version { None } else { Some(call.version.clone()) },
            }),
            hold_amount: hold_amount.map(|amount| amount.to_string()),
            lasts_ms: intent.lasts.map(|lasts| U64(lasts.as_millis().try_into().unwrap_or(u64::MAX))),
            payload: Base64(order.payload),
            rejection_code: rejection,
            signer: self.signer.account().to_string(),
            version: order.family_version,
        };
        self.client().order_verdict(known, &request)
    }

    pub(super) fn hold_at(&self, address: &Address) -> Result<Option<Hold>> {
        let client = self.client();
        let hold = client.state(address)?.map(|value| DecRecord::decode_as::<Hold>(&value));
        hold.transpose().map_err(|_| client.unexpected("/state", "expected a hold"))
    }
}
