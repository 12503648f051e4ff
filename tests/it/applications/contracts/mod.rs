//! Contracts on real nodes, and what these tests share.

mod callees;
mod commands;
mod escrow;
mod examples;
mod governance;
mod hostile;
mod leader;
mod letter_of_credit;
mod sawtooth;
mod simulation;
mod spare_parts;
mod tables;
mod turns;
mod tutorial;
mod upgrades;
mod wrappers;
mod long {
    mod sabre;
}

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::load::{fresh, key};
use txfamilies::UnsignedTransaction;

/// A [`fresh`] batch, signed with an ordinary key.
fn batch(transactions: impl IntoIterator<Item = UnsignedTransaction>) -> proto::Batch {
    fresh(&key(Curve::Ed25519, "application"), transactions)
}
