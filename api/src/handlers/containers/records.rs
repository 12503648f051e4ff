//! Reads definitions and rows from the state, and converts them to their JSON forms.

use std::collections::BTreeSet;

use bytes::Bytes;
use dgt_api_types::{Column, Container, ContainerKind, ContainerUsage, PrivateColumns, Row};
use ledger::reader::ReadError;
use ledger_types::Address;
use serde_json::json;
use txfamilies::container::{
    self, Definition, DefinitionSlot, Identifier, LookupError, RowLookup, Value, find_definition, find_row,
    row_to_json, row_version,
};

use super::page::{EXAMINED_VALUES, PageBuilder, response_bytes};
use crate::grants::{ContainerNames, Scope};
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::paging::Page;
use crate::http::query::PageRequest;
use crate::reading::committed::StateAtHeight;
use crate::reading::private::BodyReader;
use crate::reading::scan::{ScannedState, damaged, slots};

pub(super) fn list(
    state: StateAtHeight<'_>,
    scope: &Scope,
    request: &PageRequest,
    usage: Option<&impl Fn(&Definition) -> ApiResult<ContainerUsage>>,
) -> ApiResult<Page<Container>> {
    let start =
        request.start().map(str::parse::<Identifier>).transpose().map_err(|_| ErrorKind::PagingInvalid)?;
    let mut page = PageBuilder::new(request);
    let start = start.map_or(Address::ZERO, |name| name.address());
    let slots: Box<dyn Iterator<Item = _>> = match scope {
        Scope::Ledger => Box::new(slots(ScannedState::Pinned(state), start)),
        Scope::Containers(names) => Box::new(named_slots(state, names, start)),
    };
    for (examined, slot) in slots.enumerate() {
        let slot = slot?;
        let ends_page = match &slot {
            _ if examined == EXAMINED_VALUES => true,
            DefinitionSlot::Live(definition) if scope.permits(definition) => {
                let usage = usage.map(|usage| usage(definition)).transpose()?;
                let container = Container { usage, ..shape(definition) };
                !page.try_add(response_bytes(&json!(container)), container)
            }
            DefinitionSlot::Live(_) | DefinitionSlot::Dropped { .. } => false,
        };
        if ends_page {
            return Ok(page.finish(Some(slot.name().to_string())));
        }
    }
    Ok(page.finish(None))
}

/// Like [`slots`], for these names only. Filtering a scan would not do, because a page's end names the next container.
fn named_slots(
    state: StateAtHeight<'_>,
    names: &ContainerNames,
    start: Address,
) -> impl Iterator<Item = Result<DefinitionSlot, ReadError>> {
    let mut addresses: BTreeSet<_> = names.iter().map(|bound| bound.name.address()).collect();
    addresses.split_off(&start).into_iter().filter_map(move |address| {
        let value = state.reader.proven_state(&address, state.height).transpose()?;
        Some(value.and_then(|value| DefinitionSlot::decode(&value).map_err(damaged)))
    })
}

pub(super) fn shape(definition: &Definition) -> Container {
    let Definition { name, schema, options, .. } = definition;
    let column = |column: &container::Column| Column {
        indexed: column.indexed,
        name: column.name.as_str().to_owned(),
        not_null: column.not_null,
        kind: column.kind.to_string(),
    };
    let private = options.private.as_ref().map(|privacy| PrivateColumns {
        columns: privacy.columns.iter().map(column).collect(),
        holders: definition.holders().iter().map(ToString::to_string).collect(),
    });
    Container {
        address: name.address(),
        columns: schema.columns().iter().map(column).collect(),
        contract: definition.contract.clone(),
        id: definition.id,
        insert_only: options.insert_only,
        keep_ms: options.keep_ms,
        key: schema.key_columns().map(|column| column.name.as_str().to_owned()).collect(),
        kind: if schema.is_time_series() { ContainerKind::TimeSeries } else { ContainerKind::Collection },
        name: name.as_str().to_owned(),
        owner: definition.owner.to_string(),
        private,
        usage: None,
        writers: definition.writer_texts(),
    }
}

pub(super) fn row(
    state: StateAtHeight<'_>,
    (definition, access): (&Definition, Option<BodyReader<'_>>),
    key: &str,
    block_time_ms: u64,
) -> ApiResult<Option<Row>> {
    let mut stored = Bytes::new();
    let keep = |address| read(state, address).inspect(|found| stored = found.clone().unwrap_or_default());
    Ok(match find_row(definition, key, block_time_ms, keep)? {
        RowLookup::Present(address, row) => Some(row_shape(definition, access, (address, &stored), &row)?),
        RowLookup::Expired | RowLookup::Absent => None,
    })
}

/// With `access`, the private values follow the public ones.
pub(super) fn row_shape(
    definition: &Definition,
    access: Option<BodyReader<'_>>,
    (address, stored): (Address, &[u8]),
    row: &[Value],
) -> ApiResult<Row> {
    let mut values = row_to_json(&definition.schema, row);
    if let Some((access, privacy)) = access.zip(definition.options.private.as_ref()) {
        values.extend(access.values((definition, privacy), address, row)?);
    }
    Ok(Row { address, private_status: None, row: None, values, version: Some(row_version(stored)) })
}

pub(crate) fn existing(state: StateAtHeight<'_>, name: &str) -> ApiResult<Definition> {
    find_definition(name, |address| read(state, address))?
        .ok_or_else(|| ApiError::with_reason(ErrorKind::ContainerNotFound, name))
}

pub(crate) fn read(state: StateAtHeight<'_>, address: Address) -> ApiResult<Option<Bytes>> {
    Ok(state.reader.proven_state(&address, state.height)?)
}

impl From<LookupError> for ApiError {
    fn from(error: LookupError) -> Self {
        match error {
            LookupError::InvalidName(reason) => Self::with_reason(ErrorKind::ContainerNameInvalid, reason),
            LookupError::InvalidKey(reason) => Self::with_reason(ErrorKind::RowKeyInvalid, reason),
            LookupError::Damaged(reason) => damaged(reason).into(),
        }
    }
}
