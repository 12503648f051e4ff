//! The node's verdict on an order: whether its transfer id was used for this very order, for another one, or not at all.

use ledger_types::TransactionId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::codes::RejectionCode;
use crate::coin::{AccountId, Amount};
use crate::scalars::{Base64, Hex, U64, words};
use crate::transfer_ids::Transfer;

/// An order, and the parts of its caller's request that its payload does not contain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct VerdictRequest {
    /// Only for a hold that is followed by a call which it is not named after.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<VerdictCall>,
    /// Only for a release or a refund: the amount that its hold must have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Amount>")]
    pub hold_amount: Option<String>,
    /// Only if the order's end was given as a duration, which gives each attempt another end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lasts_ms: Option<U64>,
    /// The payload of the order's transaction, of the family `dec`, `dgt_trade` or `dgt_run`. Its verb determines the
    /// family. No signature is needed.
    pub payload: Base64,
    /// The code with which the order's batch was rejected, if it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rejection_code: Option<RejectionCode>,
    /// The account of the owner who signs: that of its key, or of the role for which it acts.
    #[schemars(with = "AccountId")]
    pub signer: String,
    /// The family version of the order's transaction.
    pub version: String,
}

/// The call that follows a hold in its batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct VerdictCall {
    pub contract: String,
    pub payload: Base64,
    /// Omit it if any version will do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// What the state of a transfer id means for an order, as of one block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OrderVerdict {
    /// Whether this very order is pending, and the signer's approval counts.
    pub approved: bool,
    /// With `already_done`: the call that the hold was for. With `held_without_call`: the call that followed the hold in
    /// its batch, and left the coins in it.
    #[serde(default)]
    #[schemars(with = "Option<Hex<128>>")]
    pub call_transaction_id: Option<TransactionId>,
    /// With `unknown`: why the node cannot compare. With `held_without_call`: why it cannot determine whether a call
    /// followed the hold.
    #[serde(default)]
    pub reason: Option<String>,
    /// Whether this very order is pending, whoever has approved it.
    pub same_order: bool,
    /// The state of the transfer id in the same block.
    pub transfer: Transfer,
    pub verdict: Verdict,
}

words! {
    /// What has become of an order, in one word. Treat any other word as `unknown`.
    Verdict {
        /// The id has executed this very order.
        AlreadyDone = "already_done",
        /// The id has opened this very offer, which is still open.
        StillOffered = "still_offered",
        /// The id executed the same order without `once`, and its 7 days were over when this order was signed.
        Lapsed = "lapsed",
        /// The id has made this very hold, but the call that it is named after was not made.
        HeldWithoutCall = "held_without_call",
        /// The id has made this very hold, but the call that it was asked with was never made for it.
        NotCalled = "not_called",
        /// The id has executed another order.
        Used = "used",
        /// The id has opened another offer, or one that has expired.
        OtherOffer = "other_offer",
        Cancelled = "cancelled",
        /// This very order is pending, and the signer's approval counts.
        Approved = "approved",
        /// This very order is pending, and was rejected for what it does, not for who approved it or how.
        Blocked = "blocked",
        /// Another order is pending, or this one lacks the signer's approval.
        Pending = "pending",
        /// The id is sealed, or the node cannot compare.
        Unknown = "unknown",
        /// The id is free for this order.
        Unused = "unused",
    } else Other
}
