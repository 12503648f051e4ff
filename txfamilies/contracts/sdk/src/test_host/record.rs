// What tests hand to `dgt contract`, which includes this file.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Names the file to which the schema is written.
pub(crate) const SCHEMA_VARIABLE: &str = "DGT_CONTRACT_SCHEMA";
/// Names the file to which the declarations of the tables are written, as JSON.
pub(crate) const TABLES_VARIABLE: &str = "DGT_CONTRACT_TABLES";
/// Names the file to which each [`Record`] is appended, as a line of JSON.
pub(crate) const RECORDS_VARIABLE: &str = "DGT_CONTRACT_RECORDS";

/// Values by their address in hex. `None` is no value.
pub(crate) type Values = BTreeMap<String, Option<Vec<u8>>>;
/// Type, attributes and data.
pub(crate) type Event = (String, BTreeMap<String, String>, Vec<u8>);

/// A transaction of a test, with all that is needed to run it again.
#[derive(Serialize, Deserialize)]
pub(crate) struct Record {
    /// Where the test sent it.
    pub(crate) file: String,
    pub(crate) line: u32,
    pub(crate) writes: Vec<String>,
    pub(crate) signer: String,
    pub(crate) transaction_id: String,
    pub(crate) network_id: String,
    pub(crate) version: String,
    pub(crate) time_ms: u64,
    pub(crate) payload: Vec<u8>,
    pub(crate) settings: BTreeMap<String, String>,
    /// For each key that acts for a member: the member, the label and the roles, separated by spaces.
    #[serde(default)]
    pub(crate) users: BTreeMap<String, String>,
    /// The values from before the transaction that it read.
    pub(crate) reads: Values,
    pub(crate) calls: Vec<Call>,
    pub(crate) outcome: Outcome,
}

/// A call of another family, and what the test let it do.
#[derive(Serialize, Deserialize)]
pub(crate) struct Call {
    pub(crate) family: String,
    pub(crate) payload: Vec<u8>,
    pub(crate) changes: Values,
    pub(crate) events: Result<Vec<Event>, String>,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// The events are the contract's own.
    Applied {
        changes: Values,
        events: Vec<Event>,
        outputs: Vec<Vec<u8>>,
    },
    Rejected(String),
    Panicked(String),
}
