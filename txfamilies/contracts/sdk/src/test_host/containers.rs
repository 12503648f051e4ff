//! The stand-in for containers. It keeps its data in the host's state, so a rejection undoes its changes.

use super::TestHost;
use crate::cbor::Item;
use crate::container::{Container, definition_address};
use crate::{Event, Host as _, Result};

impl TestHost {
    /// Creates a container that the contract owns, from its columns' names and types, and the columns of its key.
    /// From now on, `put` and `delete` change it.
    pub fn add_container(&mut self, name: &str, columns: &[(&str, &str)], key: &[&str]) {
        let columns = columns.iter().map(|&(name, kind)| Item::Array(vec![name.into(), kind.into()]));
        let key = key.iter().map(|&name| name.into()).collect();
        let definition = self.definition(name, &self.transaction_id(), columns.collect(), key, []);
        self.set(&definition_address(self, name), &definition.encode());
        self.on_call("container", Self::apply_container);
    }

    pub(super) fn definition<const N: usize>(
        &self,
        name: &str,
        id: &str,
        columns: Vec<Item>,
        key: Vec<Item>,
        more: [(&str, Item); N],
    ) -> Item {
        let fields = [
            ("Columns", Item::Array(columns)),
            ("Created", Item::Integer(0)),
            ("Drops", Item::Integer(0)),
            ("Id", id.into()),
            ("Key", Item::Array(key)),
            ("Name", name.into()),
            ("Owner", self.contract_key().as_str().into()),
        ];
        Item::Map(fields.into_iter().chain(more).map(|(name, item)| (name.into(), item)).collect())
    }

    fn apply_container(&mut self, payload: &[u8]) -> Result<Vec<Event>> {
        let payload = Item::decode(payload)?;
        let container = Container::open(self, payload.field("Name").text())?;
        for (number, row) in (1..).zip(payload.field("Rows").items()) {
            container.store(self, row.items().into(), &format!("row {number}"))?;
        }
        for key in payload.field("Keys").items() {
            container.remove(self, key.items())?;
        }
        Ok(Vec::new())
    }
}
