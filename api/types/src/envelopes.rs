//! The envelopes of successful responses.

use ledger_types::BlockId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::chain::BatchStatus;
use crate::scalars::{Hex, U64};

/// Data, and a link to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Answer<T> {
    pub data: T,
    pub link: String,
}

/// Data. It has a link only in the response to a GET request on the REST port.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Data<T> {
    pub data: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
}

/// Data as of one block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Pinned<T> {
    pub data: T,
    /// The block at which the data was read.
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    pub link: String,
}

/// One page of a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct List<T> {
    pub data: Vec<T>,
    /// The block at which the list was read.
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    pub link: String,
    pub paging: Paging,
}

/// The `start` and `limit` that the client requested, and where the next page begins if there is one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Paging {
    /// The node's base, if the list may lack older items because the node does not keep the blocks up to that height.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<U64>,
    pub limit: Option<u64>,
    /// A link to the next page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The `start` of the next page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_position: Option<String>,
    pub start: Option<String>,
}

/// The response to `POST /batches`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Link")]
pub struct Accepted {
    /// The statuses of the batches, if the request had `verdict`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<Vec<BatchStatus>>,
    /// A link to the statuses of the batches.
    pub link: String,
}
