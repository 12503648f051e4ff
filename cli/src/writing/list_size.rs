//! Sizes the requests of a command that sends many batches to its member's budget.

use anyhow::Result;
use ledger::pool::Estimates;
use ledger_types::PublicKey;
use ledger_types::budget::{self, Budget};

use crate::connection::client::Connection;
use crate::connection::settings::read_setting;
use crate::parties::member_ids::admin_keys;
use crate::parties::users;

/// Smaller lists would only cost more, because each batch has a fixed cost.
pub(crate) const LEAST_LIST_BYTES: usize = 16 << 10;

/// The size of the lists that fit into the burst of the signer's payer, up to `most_bytes`. A larger list passes too, but
/// its debt then holds up the member's other work.
pub(crate) fn list_bytes(node: &Connection, signer: &PublicKey, most_bytes: usize) -> usize {
    // The node enforces the budget, so a failed lookup makes the pace less even, and nothing else.
    let Ok(Some(Budget::Limited { burst, .. })) = budget_of(node, signer) else { return most_bytes };
    let parts = usize::try_from(Estimates::of_batch(most_bytes).div_ceil(burst)).unwrap_or(usize::MAX);
    (most_bytes / parts).max(LEAST_LIST_BYTES)
}

fn budget_of(node: &Connection, signer: &PublicKey) -> Result<Option<Budget>> {
    let user = users::find(node, &admin_keys(node)?.id_of(signer), node.now_ms()?)?;
    let read = |key: &str| read_setting(node, key).map(|value| Budget::read(value.as_deref()));
    let own = read(&budget::key_of(user.as_ref().map(|user| &user.member)))?;
    own.map_or_else(|| read(budget::DEFAULT_KEY), |own| Ok(Some(own)))
}
