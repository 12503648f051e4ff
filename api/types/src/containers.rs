//! Containers, their rows, and SQL on them.

use std::collections::BTreeMap;

use ledger_types::{Address, BlockId, Hash, TransactionId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::envelopes::Paging;
use crate::proofs::{FinalBlock, ProvenValue, sorted};
use crate::scalars::{Base64, Hex, U64, schema, words};

/// The definition of a container.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Container {
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    pub columns: Vec<Column>,
    /// The contract whose table it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contract: Option<String>,
    /// The transaction that created the container.
    #[schemars(with = "Hex<128>")]
    pub id: TransactionId,
    pub insert_only: bool,
    pub keep_ms: Option<u64>,
    /// The names of the key's columns.
    pub key: Vec<String>,
    pub kind: ContainerKind,
    pub name: String,
    pub owner: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub private: Option<PrivateColumns>,
    /// Only in a list with `usage=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub usage: Option<ContainerUsage>,
    /// Public keys, groups such as `member:KEY:ROLE`, or `*` for anyone.
    pub writers: Vec<String>,
}

/// Whose container it is, and how large. Both describe the node's newest blocks, also in a list of an older one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ContainerUsage {
    /// The id of the member whose admin key, user or role owns the container. Absent for any other owner.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<String>,
    /// That member's name, if it has one of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member_name: Option<String>,
    /// Absent while the node is still counting. Each request for the first page continues the count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<ContainerSize>,
}

/// A container's rows in the state, including expired and dropped rows that no sweep has removed yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ContainerSize {
    /// The size of the rows' values, without private values, earlier versions and the stores' overhead.
    pub bytes: U64,
    pub rows: U64,
}

/// The columns whose values are not on the ledger.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PrivateColumns {
    pub columns: Vec<Column>,
    /// The public keys of the members whose nodes have the values, including the owner.
    pub holders: Vec<String>,
}

words! {
    /// The kind of a container.
    ContainerKind {
        Collection = "COLLECTION",
        TimeSeries = "TIME_SERIES",
    } else Other
}

/// A column of a container.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Column {
    pub indexed: bool,
    pub name: String,
    pub not_null: bool,
    #[serde(rename = "type")]
    #[schemars(with = "ColumnType")]
    pub kind: String,
}

/// A row, with one value for each column. With `private=true`, the private values follow, and then `ok`, `missing` or
/// `invalid`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Row {
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    /// With `objects=true` and `private=true`. Unless it is `ok`, `row` contains `commitment` instead of the private
    /// columns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private_status: Option<PrivateStatus>,
    /// With `objects=true`: the values by the names of their columns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<BTreeMap<String, Cell>>")]
    pub row: Option<BTreeMap<String, Value>>,
    #[schemars(with = "Vec<Cell>")]
    pub values: Vec<Value>,
    /// The SHA-256 of the row's value in the state, for a conditional write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Hex<64>>")]
    pub version: Option<Hash>,
}

words! {
    /// Whether a node can show the private values of a row.
    PrivateStatus {
        Ok = "ok",
        Missing = "missing",
        /// The node has chosen not to store them.
        Declined = "declined",
        /// They match the commitment, but not the columns.
        Invalid = "invalid",
        /// Only in a change: the row has since been replaced or deleted, or has expired.
        Outdated = "outdated",
    } else Other
}

/// What a transaction made of a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RowChange {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub block_num: U64,
    /// The values by the names that the columns have at `head`. Null if the transaction deleted the row.
    #[schemars(with = "Option<BTreeMap<String, Cell>>")]
    pub row: Option<BTreeMap<String, Value>>,
    /// The public key that signed the transaction, also if a contract wrote the row.
    pub signer: String,
    pub time_ms: U64,
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
    /// The version that the row got, unless it was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Hex<64>>")]
    pub version: Option<Hash>,
}

/// One page of the history of a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RowChangeList {
    pub data: Vec<RowChange>,
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    pub link: String,
    /// The lowest height whose state is still kept.
    pub oldest_state: U64,
    pub paging: Paging,
}

/// The result of looking up a key in a container, with its proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RowProof {
    #[serde(serialize_with = "sorted")]
    pub block: FinalBlock,
    /// With `private=true`: the salt and the private values, whose hash is the row's commitment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub body: Option<Base64>,
    pub columns: Vec<String>,
    pub container: String,
    pub key: String,
    /// The state values that determine the result.
    pub state: Vec<ProvenValue>,
    pub status: RowStatus,
    #[schemars(with = "Option<Vec<Cell>>")]
    pub values: Option<Vec<Value>>,
}

words! {
    /// Whether a container has a row.
    RowStatus {
        Present = "PRESENT",
        Absent = "ABSENT",
        /// The row has expired but is still in the state.
        Expired = "EXPIRED",
        NoContainer = "NO_CONTAINER",
    } else Other
}

/// A SELECT, and the values of its parameters.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct SqlRequest {
    pub sql: String,
    #[serde(default)]
    pub parameters: Vec<Value>,
    /// For each parameter, null or its type: `BOOL`, `LONG`, `DOUBLE`, `DECIMAL`, `STRING`, `BLOB` (in hex), `DATE` or
    /// `TIMESTAMP`. A string without a type takes that of the value which it meets.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub types: Vec<Option<String>>,
}

/// The result of a SELECT, and the block at which it was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ResultSet {
    // The order is not alphabetical, and must stay as it was released.
    pub columns: Vec<String>,
    #[schemars(with = "Vec<Vec<SqlCell>>")]
    pub rows: Vec<Vec<Value>>,
    pub height: u64,
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    /// With `private=true`: in how many of the rows that the query read the private values are missing or invalid.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreadable_rows: Option<u64>,
    /// The type of each column, such as `DECIMAL` or `TIMESTAMP`, or null if the query leaves it open.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub types: Vec<Option<String>>,
}

pub(crate) struct Cell;
schema!(named Cell {
    "type": ["boolean", "number", "string", "null"],
    "description": "A TIMESTAMP is ISO 8601 text, a BLOB is hex, and a DECIMAL or an integer beyond 2^53 is decimal text.",
});

struct SqlCell;
schema!(SqlCell {"type": ["boolean", "null", "number", "string"]});

struct ColumnType;
schema!(ColumnType {
    "type": "string",
    "pattern": r"^(BOOL|BYTE|SHORT|INTEGER|LONG|FLOAT|DOUBLE|DECIMAL\([0-9]+,[0-9]+\)|STRING|BLOB|TIMESTAMP)$",
});
