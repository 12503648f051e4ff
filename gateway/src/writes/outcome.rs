//! The response of every request to `/writes` and `/orders`. Its names and words are those of `-F json`.

use std::fmt::Display;

use dgt_client::StatusCode;
use dgt_client::api::{Base64, ErrorKind, Event, Receipt, RejectionCode, TransferStatus, U64};
use ledger_types::contract::CALL_EVENT;
use ledger_types::{BatchId, TransactionId};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::value::RawValue;

use super::json;

/// A message may quote the request, whose texts have no other limit than the body's.
const MESSAGE_CHARACTERS: usize = 2_000;

pub(crate) struct Reply {
    pub(crate) status: StatusCode,
    /// Serialize it directly. A `serde_json::Value` in between would round the numbers of its outputs.
    pub(crate) body: Outcome,
    /// The seconds for the header `Retry-After`, if a node has named them.
    pub(crate) retry_after: Option<u64>,
}

/// What became of a request.
#[derive(Default, Serialize, JsonSchema)]
#[schemars(rename = "WriteOutcome")]
pub(crate) struct Outcome {
    /// `committed`, `already_done`, `awaiting_approval`, `cancelled`, `unused`, `incomplete`, `rejected`, `refused` or
    /// `unknown`. Treat any other word as `unknown`.
    outcome: &'static str,
    /// For `/writes`: the idempotency key, as the gateway has decoded it.
    pub(crate) key: Option<String>,
    /// For `/orders`: the transfer id, as the gateway has decoded it.
    pub(crate) id: Option<String>,
    /// Why the request was rejected or refused.
    pub(crate) code: Option<String>,
    /// The cause, for people.
    pub(crate) message: Option<String>,
    /// The batch of a write.
    #[schemars(with = "Option<String>")]
    pub(crate) batch_id: Option<BatchId>,
    /// The transaction that recorded the key, or that executed the order.
    #[schemars(with = "Option<String>")]
    pub(crate) transaction_id: Option<TransactionId>,
    /// When an earlier request took effect under the key or id: the time of its block, in milliseconds since 1970.
    pub(super) first_time_ms: Option<U64>,
    /// The status of an order's id: `free`, `pending`, `offered`, `expired`, `cancelled`, `done` or `used`.
    #[schemars(with = "Option<String>")]
    pub(super) transfer_status: Option<TransferStatus>,
    /// How many owners have approved a pending order.
    pub(super) approvals: Option<usize>,
    /// How many approvals a pending order needs.
    pub(super) approvals_needed: Option<usize>,
    /// One item for each call of a contract. Null if nothing took effect, or if the node no longer stores the receipts.
    pub(super) results: Option<Vec<CallResult>>,
}

/// What one call of a contract did.
#[derive(Serialize, JsonSchema)]
pub(super) struct CallResult {
    contract: String,
    /// The contract's output, if there is exactly one and it is JSON. Its numbers may need more digits than a double has.
    #[schemars(with = "Option<serde_json::Value>")]
    output: Option<Box<RawValue>>,
    /// All outputs, as the contract wrote them.
    data: Vec<Base64>,
    events: Vec<Event>,
}

impl CallResult {
    pub(super) fn new(contract: String, Receipt { data, mut events, .. }: Receipt) -> Self {
        // These repeat the contract's writes to containers, for the nodes' own use.
        events.retain(|event| event.event_type != CALL_EVENT);
        let output = if let [only] = &data[..] { json::embeddable(&only.0) } else { None };
        Self { contract, output, data, events }
    }
}

impl Outcome {
    pub(crate) fn name(&self) -> &'static str {
        self.outcome
    }
}

impl Reply {
    pub(super) fn new(status: StatusCode, outcome: &'static str) -> Self {
        Self { status, body: Outcome { outcome, ..Outcome::default() }, retry_after: None }
    }

    pub(super) fn done(is_repeat: bool) -> Self {
        Self::new(StatusCode::OK, if is_repeat { "already_done" } else { "committed" })
    }

    /// The response of `GET` for a key or id that nothing has used.
    pub(super) fn unused() -> Self {
        Self::new(StatusCode::NOT_FOUND, "unused")
    }

    /// This attempt had no effect.
    pub(crate) fn refused(status: StatusCode, code: &str, message: impl Display) -> Self {
        Self::new(status, "refused").with_code(code).with_message(message)
    }

    /// This attempt had no effect, because something else has used the key or id.
    pub(super) fn conflict(code: &str, message: impl Display) -> Self {
        Self::refused(StatusCode::CONFLICT, code, message)
    }

    pub(super) fn rejected(code: RejectionCode, reason: &str) -> Self {
        let hint =
            if code == RejectionCode::Postdated { ". Check the clock of the gateway's machine" } else { "" };
        let reply = Self::new(StatusCode::UNPROCESSABLE_ENTITY, "rejected").with_code(code.name());
        reply.with_message(format_args!("{reason}{hint}"))
    }

    /// The request may have taken effect, or still may.
    pub(crate) fn unknown(status: StatusCode, code: &str, message: impl Display) -> Self {
        Self::new(status, "unknown").with_code(code).with_message(message)
    }

    /// Like [`Self::unknown`], if the nodes have left the outcome open.
    pub(super) fn undecided(message: impl Display) -> Self {
        let (reply, message) = (Self::new(StatusCode::SERVICE_UNAVAILABLE, "unknown"), message.to_string());
        // The client reports the cause of an unknown outcome only as text. This one would pass for the caller's own token.
        let (_, _, login_required, _) = ErrorKind::LoginRequired.row();
        if message.contains(login_required) {
            let advice =
                "the node refuses this caller's `credentials`, which the gateway's operator must correct";
            return reply.with_code("node_login").with_message(format_args!("{advice}: {message}"));
        }
        reply.with_message(message)
    }

    pub(super) fn with_code(mut self, code: &str) -> Self {
        self.body.code = Some(code.to_owned());
        self
    }

    pub(super) fn with_message(mut self, message: impl Display) -> Self {
        let mut text = message.to_string();
        if let Some((end, _)) = text.char_indices().nth(MESSAGE_CHARACTERS) {
            text.replace_range(end.., "...");
        }
        self.body.message = Some(text);
        self
    }
}
