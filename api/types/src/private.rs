//! Members, and the private columns of containers.

use std::collections::BTreeMap;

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
    /// The rows whose values the node does not store because of `private.accept`, or for lack of room. They are also
    /// among the missing rows in `counts`. Left out if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub declined: u64,
    /// Whether the node declines other members' values for lack of disk space. Left out if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_short_of_room: bool,
    /// Whether the member's record fails to list this node, or the member has left the network. The node then refuses
    /// private writes. Left out otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unlisted: bool,
    /// The missing rows whose values the node stored before, or may have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost: Option<u64>,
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
    /// Whether `trouble` lasts until an operator acts, so that waiting does not help. Left out if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_lasting: bool,
    /// The holder's public key.
    pub member: String,
    /// Null if the member has no record, or imitates another member's name.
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
    /// The rows whose values the node declines to store. They are also among the missing rows in `counts`. Left out if
    /// there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub declined: u64,
    /// Whether it declines one of the rows that were named, or any row if none were. Left out if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub declines_rows: bool,
    /// Whether it has all the rows that were named. If none were: whether it is up to date, and lacks no row.
    pub has_rows: bool,
    /// The newest block that the counts include.
    pub height: U64,
    /// The node keeps no value that was erased up to this block, in its private store's file or for readers.
    pub purged_height: U64,
}

/// The result of a purge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Purged {
    /// How many bodies stay because their transactions may still be committed.
    pub drafts: u64,
    /// The private store's file has no value that was erased up to this block.
    pub height: U64,
    /// The folders of the backups that may still contain erased values, and that the purge has skipped because their
    /// manifests are unreadable. The purge is complete only if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreadable_backups: Vec<String>,
}

impl Purged {
    /// Why the purge is incomplete, if it is.
    pub fn gap(&self) -> Option<String> {
        if self.unreadable_backups.is_empty() {
            return None;
        }
        Some(format!(
            "the purge is incomplete: the store was purged, but these backups are unreadable, and may contain erased \
             values: {}. Delete each with `dgt backup delete`, and purge again",
            self.unreadable_backups.join(", ")
        ))
    }
}

/// What the values that one member has written take in a node's private store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PrivateUsage {
    /// By name, up to 1,000. Containers with lost, missing or declined rows take precedence, and then the largest.
    pub containers: BTreeMap<String, StoredRows>,
    /// Why the node fetches no more values of this member. Null if it does.
    pub declines: Option<DeclineCause>,
    /// The member's id. Null for all keys without a member, and for rows from blocks that the node has pruned.
    pub member: Option<String>,
    /// Null if the member has no record, or imitates another member's name.
    pub member_name: Option<String>,
    pub total: StoredRows,
    /// How many containers `containers` leaves out.
    pub unlisted_containers: u64,
}

/// Private rows by whether a node stores their values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoredRows {
    /// The size of the stored values with their salts.
    pub bytes: U64,
    pub declined: u64,
    /// The missing rows whose values the node stored before, or may have.
    pub lost: u64,
    pub missing: u64,
    /// Rows that are ok or invalid.
    pub stored: u64,
}

/// Why a node declines a member's values: the setting `private.accept`, or a lack of disk space.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
#[non_exhaustive]
pub enum DeclineCause {
    Setting,
    Room,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}
