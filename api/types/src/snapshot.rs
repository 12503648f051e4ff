//! The manifest of a snapshot.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::scalars::{Base64, U64};

/// A final block, and the chunks of the state after it. The encodings are those of `ledger/FORMAT.md`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Snapshot {
    /// The height in `header`, which the requests for state chunks name.
    pub block_num: U64,
    /// The block's own finalization. It may be absent only if the network was last rolled back to this block.
    pub certificate: Option<Base64>,
    pub header: Base64,
    /// The state manifest, which lists the state chunks.
    pub manifest: Base64,
}
