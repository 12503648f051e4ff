//! Containers over REST: reading rows, proving rows, and automatic sweeping by the node.

mod proofs;
mod reading;
#[path = "../../../api/tests/rest/schema.rs"]
mod schema;
mod site;
mod sweeping;
