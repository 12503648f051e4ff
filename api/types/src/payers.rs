//! The accounts of one key that have a transfer id.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::coin::AccountId;

/// A key, and the transfer ids to look for in its accounts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct PayersRequest {
    /// An order's transfer id. For a payment run, the ids of at most 50,000 lines follow.
    pub ids: Vec<String>,
    /// The public key that signs.
    pub key: String,
    /// The account of the signer as the ledger sees it: that of the key, or of the role for which it acts.
    #[schemars(with = "AccountId")]
    pub signer: String,
}

/// An account that has a transfer id pending or used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TransferIdUse {
    /// For a payout, the pools' reserved account.
    #[schemars(with = "AccountId")]
    pub account: String,
    /// The first of the request's ids that the account has.
    pub id: String,
    /// The owner of the account as which the key can sign.
    #[schemars(with = "AccountId")]
    pub owner: String,
    /// Whether the id awaits approval. Otherwise it has executed an order, has opened an offer, or is closed.
    pub pending: bool,
    /// The key's role, if the owner is one.
    pub role: Option<String>,
    /// The id of the pending run, if the id is one of its lines.
    pub run: Option<String>,
}
