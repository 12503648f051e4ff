//! Containers over REST: rows, their proofs, and the node's own sweeps.

mod proofs;
mod reading;
#[path = "../../../api/tests/rest/schema.rs"]
mod schema;
mod site;
mod sweeping;
