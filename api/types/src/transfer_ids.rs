//! What has become of an account's transfer id.

use ledger_types::{Address, TransactionId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use unicode_normalization::is_nfc;
use unicode_properties::{GeneralCategoryGroup, UnicodeGeneralCategory as _};

use crate::coin::{AccountId, Amount, TokenKind};
use crate::order_signer::OrderSigner;
use crate::runs::RunSummary;
use crate::scalars::{Base64, Hex, U64, words};

/// Whether a transfer id is printable, in Unicode NFC, and without leading or trailing spaces. The ledger compares
/// bytes, so two ids that look the same would pay twice.
pub fn is_unambiguous_id(text: &str) -> bool {
    let is_printable = |character: char| {
        let group = character.general_category_group();
        character == ' ' || !matches!(group, GeneralCategoryGroup::Other | GeneralCategoryGroup::Separator)
    };
    text.trim() == text && text.chars().all(is_printable) && is_nfc(text)
}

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
    /// The opening of an offer. That moves nothing: `execution` follows when the buyer accepts.
    pub offer: Option<Execution>,
    /// Whether the id is used for ever.
    pub once: bool,
    pub pending: Option<PendingOrder>,
    /// The order that was pending when rejections closed the id. Null for a payment run, which is in `run`.
    #[serde(default)]
    pub rejected: Option<Order>,
    /// The rejections that count for the pending order, or that have closed the id.
    #[serde(default)]
    pub rejections: Vec<OrderRejection>,
    /// The part of a payment run that has this id. `execution` is then null, and `status` is that of this part alone.
    #[serde(default)]
    pub run: Option<RunSummary>,
    /// The keys that signed the approvals of the pending order, or else of the offer or the execution.
    #[serde(default)]
    pub signers: Vec<OrderSigner>,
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
        /// The id has opened an offer, which its buyer can accept.
        Offered = "offered",
        /// The id's offer has ended unaccepted.
        Expired = "expired",
        Cancelled = "cancelled",
        Done = "done",
        /// The id is in use, but the node cannot tell for what.
        Used = "used",
    } else Other
}

/// A cancellation by the only owner whom the account needs, or of an offer. Also the rejection that has voided an id.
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
    /// The owners who approved it. It is empty for an account that belongs to its own key, and before protocol 6.
    #[schemars(with = "Vec<AccountId>")]
    pub approved_by: Vec<String>,
    pub order: Order,
    pub time_ms: U64,
    /// The transaction that had the last approval.
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}

/// An order that awaits approval.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PendingOrder {
    #[schemars(with = "AccountId")]
    pub account: String,
    #[schemars(with = "Vec<AccountId>")]
    pub approved_by: Vec<String>,
    /// The call that a hold is for. Null also if the first approval does not show it.
    pub call: Option<HeldCall>,
    /// The transfer id.
    pub id: String,
    pub lapses_ms: U64,
    pub needed: usize,
    /// Whether it will use its id for ever.
    pub once: bool,
    /// Null for a payment run. Null also if it was begun before protocol 6, by a contract or in a block that the node no
    /// longer has.
    pub order: Option<Order>,
    /// The owners who have rejected it, oldest first. The other owners are still enough to approve it.
    #[serde(default)]
    pub rejections: Vec<OrderRejection>,
    /// The part of a payment run that awaits approval.
    #[serde(default)]
    pub run: Option<RunSummary>,
    /// The keys that signed the approvals.
    #[serde(default)]
    pub signers: Vec<OrderSigner>,
    /// The transaction that had the first approval.
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}

/// One owner's rejection of a transfer id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct OrderRejection {
    #[schemars(with = "AccountId")]
    pub owner: String,
    /// The owner's own text.
    pub reason: Option<String>,
    pub time_ms: U64,
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}

/// The only call that can take a hold, whose name is its hash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct HeldCall {
    pub contract: String,
    pub payload: Base64,
    pub version: String,
}

/// What an account does. Its fields are enough to give the same order again, and those that its verb lacks are null.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Order {
    /// The account that `govern` changes.
    #[schemars(with = "Option<AccountId>")]
    pub account: Option<String>,
    /// Of `token`, or else of coins. A `release` or `refund` has its hold's amount only while it is pending.
    #[schemars(with = "Option<Amount>")]
    pub amount: Option<String>,
    /// The arbiter of a new hold.
    #[schemars(with = "Option<AccountId>")]
    pub arbiter: Option<String>,
    /// Of a new token.
    #[schemars(with = "Option<Amount>")]
    pub cap: Option<String>,
    /// Of a new token.
    pub decimals: Option<u8>,
    /// The whole order, encoded as in the id's record.
    pub encoded: Base64,
    pub frozen: Option<bool>,
    /// Of a new token.
    pub kind: Option<TokenKind>,
    #[schemars(with = "Option<Amount>")]
    pub limit: Option<String>,
    /// The transaction that made the hold that is released or refunded.
    #[schemars(with = "Option<Hex<128>>")]
    pub made_by: Option<TransactionId>,
    /// The name of a hold, or of a token's item.
    pub name: Option<String>,
    /// The seller's transfer id of the offer that is accepted.
    pub offer: Option<String>,
    pub on: Option<bool>,
    /// Of the hold that is released or refunded.
    #[schemars(with = "Option<AccountId>")]
    pub payee: Option<String>,
    /// Of the hold that is released or refunded.
    #[schemars(with = "Option<AccountId>")]
    pub payer: Option<String>,
    /// The coins for the tokens of a trade. In a `token_transfer`, nobody has to pay it.
    #[schemars(with = "Option<Amount>")]
    pub price: Option<String>,
    pub spend_period: Option<u64>,
    /// The whole order in words, for people.
    pub text: String,
    /// The account that gets something. In a trade, it is the other party.
    #[schemars(with = "Option<AccountId>")]
    pub to: Option<String>,
    pub token: Option<String>,
    /// The end of a new hold, or of an offer.
    pub until_ms: Option<U64>,
    pub verb: String,
}
