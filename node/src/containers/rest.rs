//! Handles the requests under `/containers`.

use api::{ContainerError, ContainerSource, JsonPage, PageBounds, RowClaim, RowSelection, StateAtHeight};
use bytes::Bytes;
use ledger_types::Address;
use serde_json::Value;
use txfamilies::container::{Definition, DefinitionSlot};

use super::claim::{RowLookup, find_definition, find_row, row_claim};
use super::json;
use super::page::{EXAMINED_VALUES, PageBuilder};
use super::range::RowRange;
use super::scan::{ScannedState, slots};

pub(crate) struct ContainerRecords;

impl ContainerSource for ContainerRecords {
    fn list(&self, state: StateAtHeight<'_>, bounds: PageBounds<'_>) -> Result<JsonPage, ContainerError> {
        let start =
            bounds.start.map(json::parse_name).transpose().map_err(|_| ContainerError::InvalidStart)?;
        let mut page = PageBuilder::new(bounds);
        let slots = slots(ScannedState::Pinned(state), start.map_or(Address::ZERO, |name| name.address()));
        for (examined, slot) in slots.enumerate() {
            let slot = slot?;
            let ends_page = match &slot {
                _ if examined == EXAMINED_VALUES => true,
                DefinitionSlot::Live(definition) => !page.try_add(json::definition(definition)),
                DefinitionSlot::Dropped { .. } => false,
            };
            if ends_page {
                return Ok(page.finish(Some(slot.name().to_string())));
            }
        }
        Ok(page.finish(None))
    }

    fn definition(&self, state: StateAtHeight<'_>, name: &str) -> Result<Value, ContainerError> {
        Ok(json::definition(&existing(state, name)?))
    }

    fn rows(
        &self,
        state: StateAtHeight<'_>,
        name: &str,
        selection: RowSelection<'_>,
        bounds: PageBounds<'_>,
    ) -> Result<JsonPage, ContainerError> {
        let definition = &existing(state, name)?;
        let schema = &definition.schema;
        let block_time_ms = state.block_time_ms()?;
        match selection {
            RowSelection::Key(key) => {
                let items = match find_row(definition, key, block_time_ms, |address| read(state, address))? {
                    RowLookup::Present(address, row) => vec![json::row(schema, address, &row)],
                    RowLookup::Expired | RowLookup::Absent => Vec::new(),
                };
                Ok(JsonPage { items, next: None })
            }
            RowSelection::Range { from, to, reverse } => {
                let parse = |text| json::parse_value(&schema.columns()[schema.key()[0]], text);
                let from = from.map(parse).transpose()?;
                let to = to.map(parse).transpose()?;
                RowRange { definition, block_time_ms, from, to, reverse }
                    .page(ScannedState::Pinned(state), bounds)
            }
        }
    }

    fn claim(&self, state: StateAtHeight<'_>, name: &str, key: &str) -> Result<RowClaim, ContainerError> {
        let mut addresses = Vec::new();
        let fields = row_claim(name, key, state.block_time_ms()?, |address| {
            addresses.push(address);
            read(state, address)
        })?;
        Ok(RowClaim { fields, addresses })
    }
}

fn existing(state: StateAtHeight<'_>, name: &str) -> Result<Definition, ContainerError> {
    find_definition(name, |address| read(state, address))?
        .ok_or_else(|| ContainerError::NotFound(name.to_owned()))
}

fn read(state: StateAtHeight<'_>, address: Address) -> Result<Option<Bytes>, ContainerError> {
    Ok(state.reader.proven_state(&address, state.height)?)
}
