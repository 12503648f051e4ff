//! Finds the aliases of accounts, and their names.
//!
//! The state has only the hash of an alias's name. The transaction that makes an alias may publish the name at the end
//! of its nonce. Nobody has to be trusted for it: a name counts only if it has the alias's hash.

use std::collections::BTreeSet;

use api::StateAtHeight;
use ledger::reader::{ReadError, StateQuery};
use ledger_types::Address;
use txfamilies::dec::{AccountId, Alias, DecRecord, Label, RecordGroup};

/// In a nonce, the name follows this text.
pub(crate) const NAME_MARK: &str = ":alias=";
/// No index leads from an account to its aliases, so a request reads this many at most.
const EXAMINED: usize = 10_000;
/// Each name takes a look at the receipts of a block.
const NAMED: usize = 200;

/// The aliases in use that refer to one of `accounts`, oldest first.
pub(crate) fn of_accounts(
    state: StateAtHeight<'_>,
    accounts: &BTreeSet<AccountId>,
) -> Result<Vec<(Alias, Option<Label>)>, ReadError> {
    let prefix = RecordGroup::Aliases.prefix();
    let query = StateQuery { prefix, height: state.height, start: None, reverse: false, limit: EXAMINED };
    let records = state.reader.state_range(&query)?.into_iter();
    let mut aliases: Vec<_> = records
        .filter_map(|(address, value)| Some((address, DecRecord::decode_as::<Alias>(&value).ok()?)))
        .filter(|(_, alias)| alias.account.is_some_and(|account| accounts.contains(&account)))
        .collect();
    aliases.sort_by_key(|(_, alias)| alias.created_ms);
    let named = |(address, alias): (Address, Alias)| name(state, &address, alias.id).map(|it| (alias, it));
    aliases.into_iter().take(NAMED).map(named).collect()
}

/// An alias in use was written once, by the transaction that made it.
fn name(state: StateAtHeight<'_>, address: &Address, id: AccountId) -> Result<Option<Label>, ReadError> {
    let reader = state.reader;
    let Some(revision) = reader.revision(address, state.height)? else { return Ok(None) };
    let Some(maker) = reader.writers(address, revision.height)?.pop() else { return Ok(None) };
    Ok(reader.transaction(&maker)?.and_then(|transaction| {
        let (_, name) = transaction.header.nonce.split_once(NAME_MARK)?;
        name.parse().ok().filter(|_| AccountId::of_text(name) == id)
    }))
}
