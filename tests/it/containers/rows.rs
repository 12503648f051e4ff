//! Tests of containers over REST: reading rows, row proofs, and automatic sweeping by the node.

mod proofs;
mod reading;
mod site;
mod sweeping;
