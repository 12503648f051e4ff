//! What members own, read from the files of a stopped node. [`belongings`](super::belongings) queries a running one, and
//! also finds offers, claims and approvals.

use std::collections::BTreeSet;

use anyhow::{Context as _, Error, Result};
use bytes::Bytes;
use ledger::Reader;
use ledger::state::StateQuery;
use ledger_types::acting::role_key;
use ledger_types::identity::POLICY_PREFIX;
use ledger_types::user::{self, UserRecord};
use ledger_types::{Address, AddressPrefix, BlockHeader, setting};
use txfamilies::container::{self, Definition, DefinitionSlot};
use txfamilies::dec::{self, DecRecord};

use super::belongings::{NAMED, NamedKeys};
use super::inventory::{Inventory, LISTS_OF_KEYS};
use crate::output::printable;

/// How many values are read at once.
const PAGE: usize = 1_000;
/// So many sentences are returned. A member may have millions of users.
const SENTENCES: usize = 200;

/// A sentence for each of these members, their roles and their users that owns something after a block, and one for each
/// container whose private values no other member holds.
pub(crate) fn of_members(reader: &Reader, block: &BlockHeader, members: &NamedKeys) -> Result<Vec<String>> {
    if members.is_empty() {
        return Ok(Vec::new());
    }
    let state = State { reader, height: block.height };
    let keys = with_roles_and_users(&state, members)?;
    let mut inventory = Inventory::empty(keys.keys().copied(), block.time_ms);
    state.scan(dec::NAMESPACE.parse()?, |value| {
        inventory.add_record(DecRecord::decode(value)?);
        inventory.keep_only_possessions();
        Ok(())
    })?;
    state.scan(POLICY_PREFIX.parse()?, |value| inventory.add_policies(value))?;
    for name in LISTS_OF_KEYS {
        let value = reader.state(&setting::address(name), block.height)?;
        inventory
            .add_list(name, &value.and_then(|value| setting::value_of(name, &value)).unwrap_or_default());
    }
    let mut sentences = Vec::new();
    state.containers(|definition| {
        let holders = definition.holders();
        if !holders.is_empty() && holders.iter().all(|holder| keys.contains_key(holder)) {
            sentences.push(format!(
                "no member that stays holds the private values of {}",
                definition.name.as_str()
            ));
        }
        let holders = holders.iter().map(ToString::to_string).collect();
        inventory.add_table(
            definition.name.as_str(),
            &definition.owner.to_string(),
            holders,
            definition.writer_texts(),
        );
        inventory.keep_only_possessions();
    })?;
    let mut owners =
        Vec::from_iter(keys.iter().filter_map(|(key, name)| sentence(name, inventory.possessions(key))));
    owners.sort();
    sentences.append(&mut owners);
    let omitted = sentences.len().saturating_sub(SENTENCES);
    sentences.truncate(SENTENCES);
    sentences.extend((omitted > 0).then(|| format!("{omitted} more lines like these are not shown")));
    Ok(sentences)
}

fn sentence(owner: &str, mut things: Vec<String>) -> Option<String> {
    let unnamed = things.len().saturating_sub(NAMED);
    things.sort();
    things.truncate(NAMED);
    things.extend((unnamed > 0).then(|| format!("and {unnamed} more")));
    (!things.is_empty()).then(|| printable(&format!("{owner} still {}", things.join("; "))))
}

fn with_roles_and_users(state: &State<'_>, members: &NamedKeys) -> Result<NamedKeys> {
    let (mut keys, mut roles) = (members.clone(), BTreeSet::new());
    state.scan(user::NAMESPACE.parse()?, |value| {
        let user = UserRecord::decode(value).context("a user's record cannot be read")?;
        if let Some(member) = members.get(&user.member) {
            keys.extend((!user.removed).then(|| (user.key, format!("the key of {member}/{}", user.label))));
            roles.extend(user.roles.into_iter().map(|role| (user.member, member, role)));
        }
        Ok(())
    })?;
    keys.extend(
        roles.iter().map(|(id, member, role)| (role_key(id, role), format!("member:{member}:{role}"))),
    );
    Ok(keys)
}

/// The state after one block.
struct State<'a> {
    reader: &'a Reader,
    height: u64,
}

impl State<'_> {
    fn page(
        &self,
        prefix: AddressPrefix,
        start: Option<Address>,
        limit: usize,
    ) -> Result<Vec<(Address, Bytes)>> {
        let query = StateQuery { prefix, height: self.height, start, reverse: false, limit };
        Ok(self.reader.state_range(&query)?)
    }

    fn scan(&self, prefix: AddressPrefix, mut visit: impl FnMut(&[u8]) -> Result<()>) -> Result<()> {
        let mut start = None;
        loop {
            // One more than a page: that value begins the next page.
            let values = self.page(prefix, start, PAGE + 1)?;
            values.iter().take(PAGE).try_for_each(|(_, value)| visit(value))?;
            let Some((next, _)) = values.get(PAGE) else { return Ok(()) };
            start = Some(*next);
        }
    }

    /// Visits each container's definition, without reading its rows.
    fn containers(&self, mut visit: impl FnMut(&Definition)) -> Result<()> {
        let mut start = None;
        while let Some((address, value)) = self.page(container::namespace(), start, 1)?.pop() {
            if container::is_definition_address(&address)
                && let DefinitionSlot::Live(definition) =
                    DefinitionSlot::decode(&value).map_err(Error::msg)?
            {
                visit(&definition);
            }
            let Some(next) = container::next_definition_address(&address) else { break };
            start = Some(next);
        }
        Ok(())
    }
}
