//! The requests and responses of the admin port.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;

use ledger_types::NetworkId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::name::SafeName;
use crate::role::OperatorRole;
use crate::scalars::Hex;

/// The log filter, for example `info,ledger=debug`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct LogFilter {
    pub filter: String,
}

/// An operator, in the list of operators or in a request to add one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct OperatorAccount {
    pub name: SafeName,
    pub role: OperatorRole,
}

/// The only copy of a new operator's token. It has no `Debug`, so that it cannot end up in a log.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct OperatorToken {
    pub token: String,
}

/// A request to create a backup set.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupRequest {
    pub name: SafeName,
    #[serde(default)]
    pub compress: bool,
    /// Makes the backup incremental: only blocks added since the named backup set are written.
    pub since: Option<SafeName>,
    /// After the backup, keep only this many sets.
    pub keep: Option<NonZeroUsize>,
    /// Leaves the private store out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_private: bool,
}

/// A backup set as an item of a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct BackupSummary {
    /// The size of all files, including those shared with other sets.
    pub bytes: u64,
    pub height: u64,
    /// Whether the node had lost private values, or may have, when it created the set.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_private_values: bool,
    pub name: String,
    #[schemars(with = "Hex<64>")]
    pub network_id: NetworkId,
    pub time: String,
}

/// A new backup set. The ledger defines the manifest: a program that has it may use its type for `M`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct CreatedBackup<M = Value> {
    /// The folders of the older sets that were deleted.
    pub deleted: Vec<String>,
    pub folder: String,
    /// Whether the set has the file `configuration.sealed`, which the manifest does not list.
    #[serde(default)]
    pub has_configuration: bool,
    /// Whether the node has rotated its vote key, and no key bundle has been exported since.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_bundle_outdated: bool,
    /// Whether the set continues an earlier one.
    #[serde(default)]
    pub is_incremental: bool,
    /// If the node may lack private values: when a backup first found that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacking_since_ms: Option<u64>,
    /// In that case, when it last made a set that had them all, or 0. `keep` spares that set, and those up to the loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_whole_ms: Option<u64>,
    /// The size of the files shared with an earlier set.
    pub linked_bytes: u64,
    pub manifest: M,
    /// What the set lacks of the node's configuration and private values, and why.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub omitted: Vec<String>,
    /// The bytes of each file of the set, with its manifest.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sizes: BTreeMap<String, u64>,
    /// The `.lmdb` files in the data folder that are not the node's, and so are not in the set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<String>,
    /// Why the set is a full one, if the node was to make an incremental one where possible.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why_full: Option<String>,
    pub written_bytes: u64,
}

/// How far a running backup has come.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct BackupProgress {
    pub done: u64,
    /// The current step, for example `writing merkle-01.lmdb`.
    pub task: String,
    pub total: u64,
    pub unit: String,
}
