//! Creates and extends a contract's tables as a node does. A container from [`TestHost::add_container`] counts as one
//! that the members have voted to adopt.

use super::TestHost;
use super::rows::Column;
use crate::cbor::Item;
use crate::container::{Container, definition_address};
use crate::{Host as _, Result, ensure, reject};

pub(super) struct OpenTable {
    /// With the definition that it has once it is open. That is stored with the first change.
    container: Container,
    /// The position of each declared column in a stored row.
    positions: Vec<usize>,
    place: String,
}

impl OpenTable {
    pub(super) fn open(host: &TestHost, declaration: &[u8]) -> Result<Self> {
        let declaration = Item::decode(declaration)?;
        let name = declaration.field("Name").text();
        let (address, place) = (definition_address(host, name), format!("table {name}"));
        let stored = host.get(&address).map(|bytes| Item::decode(&bytes)).transpose()?;
        // `dgt contract test` tells by this id that the contract has created it.
        let own_id = "0".repeat(128);
        let id = stored.as_ref().map_or(own_id.as_str(), |stored| stored.field("Id").text());
        let old = stored.as_ref().unwrap_or(&declaration);
        let (columns, positions) =
            extended(old, &declaration, id != own_id).map_err(|reason| format!("{place}: {reason}"))?;
        let more = [
            ("Contract", host.name.as_str().into()),
            ("InsertOnly", declaration.field("InsertOnly").clone()),
        ];
        let definition = host.definition(name, id, columns, old.field("Key").items().into(), more);
        Ok(Self { container: Container { address, definition }, positions, place })
    }

    pub(super) fn get(&self, host: &TestHost, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let row = self.container.find(host, Item::decode(key)?.items(), &self.place)?;
        let declared = |row: Vec<Item>| {
            self.positions.iter().map(|at| row.get(*at).cloned().unwrap_or(Item::Null)).collect()
        };
        Ok(row.map(|row| Item::Array(declared(row)).encode()))
    }

    pub(super) fn put(&self, host: &mut TestHost, declared: &[u8]) -> Result {
        let declared = Item::decode(declared)?;
        let over = |mut row: Vec<Item>| {
            row.resize(self.container.definition.field("Columns").items().len(), Item::Null);
            self.positions.iter().zip(declared.items()).for_each(|(at, value)| row[*at] = value.clone());
            row
        };
        // What is wrong with the key shows when the row is stored.
        let old = self.container.find(host, &self.container.key_of(&over(Vec::new())), "").ok().flatten();
        self.container.store(host, over(old.unwrap_or_default()), &self.place)?;
        host.set(&self.container.address, &self.container.definition.encode());
        Ok(())
    }

    pub(super) fn delete(&self, host: &mut TestHost, key: &[u8]) -> Result {
        let key = Item::decode(key)?;
        self.container.find(host, key.items(), &self.place)?;
        self.container.remove(host, key.items())
    }
}

/// The columns of the definition `old` once it fits the declaration, and the positions of the declared ones.
fn extended(old: &Item, declaration: &Item, is_adopted: bool) -> Result<(Vec<Item>, Vec<usize>)> {
    let [was, is] = [old, declaration].map(|it| *it.field("InsertOnly") == Item::Bool(true));
    ensure!(was == is, "it is {}insert-only, and that cannot change", if was { "" } else { "not " });
    let [was, is] = [old, declaration].map(|it| {
        Vec::from_iter(it.field("Key").items().iter().map(Item::text)).join(", ").to_ascii_lowercase()
    });
    ensure!(was == is, "its key is ({was}), and that cannot change");

    let (mut columns, mut positions) = (Column::all_of(old), Vec::new());
    for new in Column::all_of(declaration) {
        let name = new.name;
        let position = columns.iter().position(|old| old.name.eq_ignore_ascii_case(name));
        positions.push(position.unwrap_or(columns.len()));
        match position.map(|position| &mut columns[position]) {
            None if new.not_null => {
                reject!("the new column {name} must allow NULL, since older rows lack it")
            }
            None => columns.push(new),
            Some(old) if old.kind() != new.kind() => {
                reject!("column {name} is {}, and cannot become {}", old.kind(), new.kind())
            }
            Some(old) if old.not_null && !new.not_null => {
                reject!("column {name} is NOT NULL, and that cannot change")
            }
            Some(old) if !old.not_null && new.not_null && !is_adopted => {
                reject!("column {name} must allow NULL, since older rows may have it")
            }
            Some(old) => old.is_indexed |= new.is_indexed,
        }
    }
    if let Some((_, lost)) =
        columns.iter().enumerate().find(|(at, it)| it.not_null && !positions.contains(at))
    {
        reject!("column {} is NOT NULL, so the contract must keep it", lost.name);
    }
    Ok((columns.into_iter().map(Column::item).collect(), positions))
}
