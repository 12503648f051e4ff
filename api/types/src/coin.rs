//! The coin and its accounts. Amounts are decimal text, because many JSON parsers round large numbers.

use ledger_types::{Address, BlockId, TransactionId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::scalars::{Hex, U64, schema, words};

/// The coin with its supply and pools.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Coin {
    #[schemars(with = "AccountId")]
    pub admin: String,
    pub burns_left: u64,
    #[schemars(with = "Amount")]
    pub burnt: String,
    #[schemars(with = "Amount")]
    pub circulating: String,
    #[schemars(with = "AccountId")]
    pub consortium: String,
    pub decimals: u8,
    pub issued_ms: U64,
    pub issuers: Signers,
    #[schemars(with = "Amount")]
    pub limit: String,
    pub name: String,
    pub pools: Pools,
    pub signers: Signers,
    pub spend_period: u64,
    #[schemars(with = "Amount")]
    pub supply: String,
    pub symbol: Option<String>,
    #[schemars(with = "Amount")]
    pub total: String,
}

/// The coins that do not circulate yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Pools {
    #[schemars(with = "Amount")]
    pub foundation: String,
    #[schemars(with = "Amount")]
    pub minting: String,
    #[schemars(with = "Amount")]
    pub sale: String,
}

/// Accounts that decide together, and how many of them must agree.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Signers {
    #[schemars(with = "Vec<AccountId>")]
    pub members: Vec<String>,
    pub needed: usize,
}

/// An account as an item of a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccountSummary {
    #[schemars(with = "AccountId")]
    pub account: String,
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    #[schemars(with = "Amount")]
    pub balance: String,
    pub frozen: bool,
    #[schemars(with = "Amount")]
    pub limit: String,
    pub on: bool,
    pub spend_period: u64,
}

/// An account with its owners, holds and tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Account {
    #[schemars(with = "AccountId")]
    pub account: String,
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    #[schemars(with = "Amount")]
    pub balance: String,
    /// A claim of its member to give it other owners.
    #[serde(default)]
    pub claim: Option<Claim>,
    pub frozen: bool,
    pub holds: Vec<Hold>,
    #[schemars(with = "Amount")]
    pub limit: String,
    pub on: bool,
    pub owners: Signers,
    /// The orders that await approval.
    #[serde(default)]
    pub pending: Vec<PendingSummary>,
    pub spend_period: u64,
    pub tokens: Vec<Holding>,
    /// Whether holds or tokens may be missing.
    pub truncated: bool,
}

/// A member's claim to an account, which has not taken effect yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Claim {
    /// The time from which the member can complete it alone. Null if it always needs other votes.
    pub alone_from_ms: Option<U64>,
    pub lapses_ms: U64,
    pub made_ms: U64,
    /// How many votes complete it at once.
    pub needed: usize,
    /// The new owners.
    pub owners: Signers,
    /// The accounts of the members who have voted for it.
    #[schemars(with = "Vec<AccountId>")]
    pub votes: Vec<String>,
}

/// An order that awaits approval. `/dec/pending` says what it does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PendingSummary {
    #[schemars(with = "Vec<AccountId>")]
    pub approved_by: Vec<String>,
    /// The transfer id.
    pub id: String,
    pub lapses_ms: U64,
}

/// Coins that an account has set aside for a payee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Hold {
    #[schemars(with = "Amount")]
    pub amount: String,
    #[schemars(with = "Option<AccountId>")]
    pub arbiter: Option<String>,
    pub name: String,
    #[schemars(with = "AccountId")]
    pub payee: String,
    pub until_ms: U64,
}

/// How much of a token an account has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Holding {
    #[schemars(with = "Amount")]
    pub amount: String,
    pub kind: TokenKind,
    pub token: String,
}

words! {
    /// The kind of a token.
    TokenKind {
        Fungible = "fungible",
        Unique = "unique",
    } else Other
}

/// An entry in the history of an account. Its amounts are of `token`, or else of coins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BalanceChange {
    #[schemars(with = "Amount")]
    pub balance: String,
    pub block_num: U64,
    #[schemars(with = "Amount")]
    pub change: String,
    /// The name of the hold that was made, released or refunded.
    #[serde(default)]
    pub hold: Option<String>,
    /// The number of the invoice that a purchase paid.
    #[serde(default)]
    pub invoice: Option<String>,
    /// The item of a unique token.
    #[serde(default)]
    pub item: Option<String>,
    /// The id of the payment run, or of its part, that contains this payment.
    #[serde(default)]
    pub run: Option<String>,
    /// The transfer id of the account that gave.
    pub tid: Option<String>,
    pub time_ms: U64,
    #[serde(default)]
    pub token: Option<String>,
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
    pub verb: String,
    /// The other party: an account, the name of a pool, or `supply` for tokens that are minted or burnt.
    pub with: String,
}

/// The aliases of some accounts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Aliases {
    pub data: Vec<Alias>,
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    pub link: String,
    /// Whether aliases may be missing.
    pub truncated: bool,
}

/// Another name for an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Alias {
    #[schemars(with = "AccountId")]
    pub account: String,
    /// The hash of the name.
    #[schemars(with = "AccountId")]
    pub id: String,
    pub name: Option<String>,
}

pub(crate) struct Amount;
schema!(Amount {"type": "string", "pattern": r"^-?[0-9]+(\.[0-9]+)?$"});

pub(crate) struct AccountId;
schema!(AccountId {"type": "string", "pattern": "^0x[0-9a-f]{44}$"});
