//! Tests of containers over REST: reading rows, row proofs, and automatic sweeping by the node.

mod proofs;
mod reading;
#[path = "../../../api/tests/rest/schema.rs"]
mod schema;
mod site;
mod sweeping;
