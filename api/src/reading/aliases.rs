//! Finds the aliases of accounts, and their names.
//!
//! The state has only the hash of an alias's name. The transaction that makes an alias may publish the name at the end
//! of its nonce. Nobody has to be trusted for it: a name counts only if it has the alias's hash.

use std::collections::{BTreeMap, BTreeSet};

use ledger::reader::{ReadError, StateQuery};
use parking_lot::Mutex;
use txfamilies::dec::{AccountId, Alias, DecRecord, Label, RecordGroup, RecordName};

use super::committed::StateAtHeight;

/// In a nonce, the name follows this text.
const NAME_MARK: &str = ":alias=";
/// No index leads from an account to its aliases, so a request reads this many at most.
const EXAMINED: usize = 10_000;
/// The first look for a name reads the receipts of a block.
const NAMED: usize = 200;

pub(crate) struct FoundAliases {
    /// Oldest first.
    pub(crate) aliases: Vec<(Alias, Option<Label>)>,
    pub(crate) is_truncated: bool,
}

/// Remembers the names that were looked up, by the alias's id. They never change.
#[derive(Default)]
pub(crate) struct AliasFinder(Mutex<BTreeMap<AccountId, Option<Label>>>);

impl AliasFinder {
    /// The aliases in use that refer to one of `accounts`.
    pub(crate) fn of_accounts(
        &self,
        state: StateAtHeight<'_>,
        accounts: &BTreeSet<AccountId>,
    ) -> Result<FoundAliases, ReadError> {
        let prefix = RecordGroup::Aliases.prefix();
        let query =
            StateQuery { prefix, height: state.height, start: None, reverse: false, limit: EXAMINED + 1 };
        let records = state.reader.state_range(&query)?;
        let mut aliases: Vec<Alias> = records
            .iter()
            .take(EXAMINED)
            .filter_map(|(_, value)| DecRecord::decode_as::<Alias>(value).ok())
            .filter(|alias| alias.account.is_some_and(|account| accounts.contains(&account)))
            .collect();
        aliases.sort_by_key(|alias| alias.created_ms);
        let is_truncated = records.len() > EXAMINED || aliases.len() > NAMED;
        let named =
            aliases.into_iter().take(NAMED).map(|alias| self.name(state, alias.id).map(|it| (alias, it)));
        Ok(FoundAliases { aliases: named.collect::<Result<_, _>>()?, is_truncated })
    }

    fn name(&self, state: StateAtHeight<'_>, id: AccountId) -> Result<Option<Label>, ReadError> {
        if let Some(name) = self.0.lock().get(&id) {
            return Ok(name.clone());
        }
        let name = read_name(state, id)?;
        let mut names = self.0.lock();
        if names.len() >= EXAMINED {
            names.pop_last();
        }
        names.insert(id, name.clone());
        Ok(name)
    }
}

/// An alias in use was written once, by the transaction that made it. Its name is unknown if that is at or below the
/// base.
fn read_name(state: StateAtHeight<'_>, id: AccountId) -> Result<Option<Label>, ReadError> {
    let reader = state.reader;
    let address = &RecordName::Alias(id).address();
    let Some(revision) = reader.revision(address, state.height)? else { return Ok(None) };
    let Some(maker) = reader.writers(address, revision.height)?.pop() else { return Ok(None) };
    Ok(reader.transaction(&maker)?.and_then(|transaction| {
        let (_, name) = transaction.header.nonce.split_once(NAME_MARK)?;
        name.parse().ok().filter(|_| AccountId::of_text(name) == id)
    }))
}
