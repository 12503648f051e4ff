//! Members, and the private columns of containers.

use ledger_types::Address;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::scalars::{Hex, U64};

/// The field that `POST /private/batches` adds to a protobuf `BatchList`. It is repeated for each private row that the
/// batches put, in their order.
pub const BODIES_FIELD: u32 = 15;

/// The header with which both forms of a private query's answer state `unreadable_rows`.
pub const UNREADABLE_ROWS_HEADER: &str = "dgt-unreadable-rows";

/// A member that may vote on settings, and the validators that its record lists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct MemberNodes {
    pub key: String,
    pub name: String,
    /// Their names.
    pub validators: Vec<String>,
}

/// The state of a node's private store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PrivateState {
    pub counts: BodyCounts,
    /// Whether the member's record fails to list this node, which then refuses private writes. Left out if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unlisted: bool,
    /// The member for whom the node holds values. Unknown until the store is open.
    pub member: Option<String>,
    /// Why the node cannot take or fetch private values now.
    pub trouble: Option<String>,
}

/// Rows by whether a holder can read their private values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BodyCounts {
    pub invalid: u64,
    pub missing: u64,
    pub ok: u64,
}

/// Up to 1,000 rows of a container.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct NamedRows {
    pub container: String,
    #[serde(default)]
    #[schemars(with = "Vec<Hex<70>>")]
    pub rows: Vec<Address>,
}

/// What one node of a holder says that it has. Nothing proves it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HolderReport {
    /// Null if there is `trouble`.
    pub holding: Option<Holdings>,
    /// The holder's public key.
    pub member: String,
    /// Null if the member has no record.
    pub member_name: Option<String>,
    /// The validator's name, or else its net key. Null if the member lists none.
    pub node: Option<String>,
    /// Why there is no report.
    pub trouble: Option<String>,
}

/// What a node has of one container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Holdings {
    pub counts: BodyCounts,
    /// Whether it has all the rows that were named. If none were: whether it is up to date, and lacks no row.
    pub has_rows: bool,
    /// The newest block that the counts include.
    pub height: U64,
    /// The node keeps no value that was erased up to this block, in its private store's file or for readers.
    pub purged_height: U64,
}

/// The result of a purge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Purged {
    /// How many bodies stay because their transactions may still be committed.
    pub drafts: u64,
    /// The private store's file has no value that was erased up to this block.
    pub height: U64,
}
