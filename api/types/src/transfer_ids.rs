//! What has become of an account's transfer id.

use ledger_types::{Address, TransactionId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::coin::{AccountId, Amount};
use crate::scalars::{Base64, Hex, U64, words};

/// A transfer id of an account, as of one block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Transfer {
    #[schemars(with = "AccountId")]
    pub account: String,
    /// Where the id's record is, from protocol 6 on.
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    /// The height of the block.
    pub block_num: U64,
    /// The cancellation that voided the id, unless an order was executed since.
    pub cancellation: Option<Cancellation>,
    /// The latest known execution, even if the id has been free or cancelled since.
    pub execution: Option<Execution>,
    /// The time from which the id can be used again. Null if no use is known, or with `once`.
    pub free_ms: Option<U64>,
    pub id: String,
    /// Whether the id is used for ever.
    pub once: bool,
    pub pending: Option<PendingOrder>,
    pub status: TransferStatus,
    /// The time of the block.
    pub time_ms: U64,
}

words! {
    /// The state of a transfer id in one word.
    TransferStatus {
        /// An order can use the id. It may have paid more than 7 days ago.
        Free = "free",
        Pending = "pending",
        Cancelled = "cancelled",
        Done = "done",
        /// The id is in use, but the node cannot tell for what.
        Used = "used",
    } else Other
}

/// A cancellation by the only owner whom the account needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Cancellation {
    pub time_ms: U64,
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}

/// An order that took effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Execution {
    pub order: Order,
    pub time_ms: U64,
    /// The transaction that had the last approval.
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}

/// An order that awaits approval.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PendingOrder {
    #[schemars(with = "Vec<AccountId>")]
    pub approved_by: Vec<String>,
    pub lapses_ms: U64,
    pub needed: usize,
    /// Whether it will use its id for ever.
    pub once: bool,
    /// Null if it was begun before protocol 6, by a contract or in a block that the node no longer has.
    pub order: Option<Order>,
    /// The transaction that had the first approval.
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}

/// What an account does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Order {
    /// Of `token`, or else of coins.
    #[schemars(with = "Option<Amount>")]
    pub amount: Option<String>,
    /// The arbiter of a new hold.
    #[schemars(with = "Option<AccountId>")]
    pub arbiter: Option<String>,
    /// The whole order, encoded as in the id's record.
    pub encoded: Base64,
    /// The name of a hold, or of a token's item.
    pub name: Option<String>,
    /// The whole order in words, for people.
    pub text: String,
    /// The account that gets something.
    #[schemars(with = "Option<AccountId>")]
    pub to: Option<String>,
    pub token: Option<String>,
    pub verb: String,
}
