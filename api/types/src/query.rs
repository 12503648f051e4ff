//! The parts of requests and responses that are not in the body.

use ledger_types::{BatchId, BlockId};

/// The parameters of a request. Each route reads those that the OpenAPI description lists for it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// The accounts whose aliases are wanted.
    pub account: Vec<String>,
    /// An address prefix. `/events` takes several.
    pub address: Vec<String>,
    /// Waits until the node has committed this batch.
    pub after: Option<BatchId>,
    /// Only transactions of this family.
    pub family: Option<String>,
    /// The first address, or the lowest value of a row key's first column.
    pub from: Option<String>,
    /// Omits the proofs of earlier epochs.
    pub from_epoch: Option<u64>,
    /// Reads as of this block.
    pub head: Option<BlockId>,
    /// The block whose votes are wanted.
    pub height: Option<u64>,
    /// Only the items with these ids. `/find` takes the prefix of one.
    pub id: Vec<String>,
    /// The key of one row.
    pub key: Option<String>,
    /// The maximum number of items on a page.
    pub limit: Option<u64>,
    /// The lowest height that a snapshot's block may have.
    pub min_height: Option<u64>,
    /// Asks for the private values, too.
    pub private: bool,
    /// Asks for a proof.
    pub proof: bool,
    /// Reverses the order of a list.
    pub reverse: bool,
    /// Only transactions signed by this key.
    pub signer: Option<String>,
    /// The position of a page's first item.
    pub start: Option<String>,
    /// The highest value of a row key's first column.
    pub to: Option<String>,
    /// How many seconds to wait for a decision or a block.
    pub wait: Option<u64>,
}

impl Query {
    /// The names and values of the parameters that are set. The values are not percent-encoded yet.
    pub fn pairs(&self) -> Vec<(&'static str, String)> {
        let list = |items: &[String]| (!items.is_empty()).then(|| items.join(","));
        let number = |number: Option<u64>| number.map(|number| number.to_string());
        let all = [
            ("account", list(&self.account)),
            ("address", list(&self.address)),
            ("after", self.after.map(|id| id.to_string())),
            ("family", self.family.clone()),
            ("from", self.from.clone()),
            ("from_epoch", number(self.from_epoch)),
            ("head", self.head.map(|id| id.to_string())),
            ("height", number(self.height)),
            ("id", list(&self.id)),
            ("key", self.key.clone()),
            ("limit", number(self.limit)),
            ("min_height", number(self.min_height)),
            ("private", self.private.then(|| "true".to_owned())),
            ("proof", self.proof.then(|| "true".to_owned())),
            ("reverse", self.reverse.then(String::new)),
            ("signer", self.signer.clone()),
            ("start", self.start.clone()),
            ("to", self.to.clone()),
            ("wait", number(self.wait)),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}

/// The response headers of `GET /runs/{height}`. The run in the body carries a proof, but the header values do not.
pub mod run_headers {
    /// The height of the node's newest block.
    pub const HEIGHT: &str = "dgt-height";
    /// The id of the node's newest block.
    pub const HEAD: &str = "dgt-head";
    /// Milliseconds since the node was last known to be up to date with the network. Absent if unknown.
    pub const BEHIND_MS: &str = "dgt-behind-ms";
}
