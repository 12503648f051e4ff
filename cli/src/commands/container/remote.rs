//! Reads container definitions and stored rows from a node's state.

use anyhow::{Context as _, Error, Result, ensure};
use dgt_client::Client;
use dgt_client::api::{List, StateValue};
use ledger_types::{Address, AddressPrefix, Hash};
use txfamilies::container::{Definition, DefinitionSlot, Identifier, Row, StoredRow, row_version};

use crate::connection::client::Connection;

/// The largest number of values that a node returns per page, with its default settings.
pub(super) const LARGEST_PAGE: usize = 1_000;

pub(super) fn slot(node: &Connection, name: &Identifier) -> Result<Option<DefinitionSlot>> {
    let found = node.state(&name.address())?;
    found.map(|found| DefinitionSlot::decode(&found).map_err(Error::msg)).transpose()
}

pub(super) fn find(node: &Connection, name: &Identifier) -> Result<Option<Definition>> {
    Ok(slot(node, name)?.and_then(|slot| slot.definition_of(name)))
}

pub(super) fn existing(node: &Connection, name: &Identifier) -> Result<Definition> {
    find(node, name)?.with_context(|| unknown(name))
}

/// Fetches a row and its version. Fails at a node that is not ready, which may be far behind.
pub(super) fn row(node: &Connection, address: &Address) -> Result<Option<(StoredRow, Hash)>> {
    node.ask(Client::ready)?;
    let found = node.state(address)?;
    found.map(|found| Ok((StoredRow::decode(&found).map_err(Error::msg)?, row_version(&found)))).transpose()
}

/// Turns rows of the ledger into whole rows. `None` for one whose private values the node cannot read.
pub(super) fn whole_rows(
    node: &Connection,
    definition: &Definition,
    rows: &[(Address, Row)],
) -> Result<Vec<Option<Row>>> {
    if definition.options.private.is_none() {
        return Ok(rows.iter().map(|(_, row)| Some(row.clone())).collect());
    }
    let addresses = Vec::from_iter(rows.iter().map(|(address, _)| *address));
    let bodies = node.ask(|node| node.bodies(definition.name.as_str(), &addresses))?;
    Ok(rows.iter().zip(bodies).map(|((_, row), body)| definition.unseal(row, &body?)).collect())
}

pub(super) fn unknown(name: &Identifier) -> String {
    format!("there is no container {name}; see `dgt container list`")
}

pub(super) struct ValuePage {
    pub(super) values: Vec<(Address, Vec<u8>)>,
    pub(super) next: Option<Address>,
}

/// Fetches one page of the current values under `prefix`, starting at the address `from`.
pub(super) fn values(
    node: &Connection,
    prefix: AddressPrefix,
    from: Address,
    limit: usize,
) -> Result<ValuePage> {
    let prefix = prefix.to_string();
    let start = from.to_string();
    let limit = limit.to_string();
    let page: List<StateValue> =
        node.get("/state", &[("address", &prefix), ("from", &start), ("limit", &limit)])?;
    page.data.iter().try_for_each(|item| node.check_record(&item.address, &item.data.0))?;
    let values = Vec::from_iter(page.data.into_iter().map(|item| (item.address, item.data.0.into())));
    let next: Option<Address> = page.paging.next_position.as_deref().map(str::parse).transpose()?;
    let advances = values.iter().all(|(address, _)| *address >= from)
        && next.is_none_or(|next| values.last().is_some_and(|(last, _)| next > *last));
    ensure!(advances, "/state: the response does not advance to the next page");
    Ok(ValuePage { values, next })
}
