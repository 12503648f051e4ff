//! Tests of the meter on a virtual clock. `batches/tests/budgets.rs` tests it with a real ledger and pool.
#![allow(clippy::unwrap_used, reason = "tests")]

mod attempts;
mod network;
mod rules;
mod seeded;
mod shares;

use ledger::pool::PayerId;
use ledger_types::PublicKey;

use super::table::BudgetTable;

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;
const MB: u64 = 1_000_000;
const GB: u64 = 1_000 * MB;
/// The wall clock when a test begins.
const EPOCH_MS: u64 = 20_000 * DAY;

const ALPHA: PayerId = member(1);
const BETA: PayerId = member(2);
const GAMMA: PayerId = member(3);
const SHARED: PayerId = None;

const fn member(number: u8) -> PayerId {
    Some(PublicKey::Ed25519([number; 32]))
}

fn table(default: &str, overrides: &[(PayerId, &str)]) -> BudgetTable {
    let overrides = overrides.iter().map(|(payer, budget)| (*payer, budget.parse().unwrap()));
    BudgetTable { default: default.parse().unwrap(), overrides: overrides.collect() }
}
