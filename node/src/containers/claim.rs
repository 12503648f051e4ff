//! Looks up a row by its key. A node runs the lookup on its state, and `dgt verify-proof` repeats it on the values in a
//! proof.
//!
//! The lookup also needs the container's definition, for two reasons. First, only the definition has the names and
//! types of the columns. Second, the definition is needed to recognize expired rows and rows of dropped containers,
//! which stay in the state until they are swept.

use api::ContainerError;
use bytes::Bytes;
use ledger_types::Address;
use serde_json::{Value as Json, json};
use txfamilies::container::{Definition, DefinitionSlot, Row, StoredRow};

use super::json::{parse_key, parse_name, values};
use super::scan::damaged;

pub(super) enum RowLookup {
    Present(Address, Row),
    /// The row has expired but is still in the state. Once it is swept, the result is `Absent`.
    Expired,
    Absent,
}

/// Looks up `key` in the container and returns the result as the JSON fields of a proof. `read` returns the state value
/// at an address.
pub fn row_claim<E: From<ContainerError>>(
    name: &str,
    key: &str,
    block_time_ms: u64,
    mut read: impl FnMut(Address) -> Result<Option<Bytes>, E>,
) -> Result<Json, E> {
    let claim = |status: &str, columns: &[&str], values: Json| json!({"columns": columns, "container": name, "key": key, "status": status, "values": values});
    let Some(definition) = find_definition(name, &mut read)? else {
        return Ok(claim("NO_CONTAINER", &[], Json::Null));
    };
    let columns: Vec<&str> = definition.schema.columns().iter().map(|column| column.name.as_str()).collect();
    Ok(match find_row(&definition, key, block_time_ms, read)? {
        RowLookup::Present(_, row) => claim("PRESENT", &columns, values(&definition.schema, &row)),
        RowLookup::Expired => claim("EXPIRED", &columns, Json::Null),
        RowLookup::Absent => claim("ABSENT", &columns, Json::Null),
    })
}

pub fn find_definition<E: From<ContainerError>>(
    name: &str,
    read: impl FnOnce(Address) -> Result<Option<Bytes>, E>,
) -> Result<Option<Definition>, E> {
    let name = parse_name(name)?;
    let slot = decoded(read(name.address())?, DefinitionSlot::decode)?;
    Ok(slot.and_then(|slot| slot.definition_of(&name)))
}

pub(super) fn find_row<E: From<ContainerError>>(
    definition: &Definition,
    key: &str,
    block_time_ms: u64,
    read: impl FnOnce(Address) -> Result<Option<Bytes>, E>,
) -> Result<RowLookup, E> {
    let key = parse_key(&definition.schema, key)?;
    let address = definition.row_address(&key);
    let has_key =
        |row: &StoredRow| row.drops == definition.drops && definition.schema.key_of(&row.values) == key;
    Ok(match decoded(read(address)?, StoredRow::decode)?.filter(has_key) {
        Some(row) if definition.has_expired(&row.values, block_time_ms) => RowLookup::Expired,
        Some(row) => RowLookup::Present(address, row.values),
        None => RowLookup::Absent,
    })
}

fn decoded<T>(
    value: Option<Bytes>,
    decode: fn(&[u8]) -> Result<T, String>,
) -> Result<Option<T>, ContainerError> {
    Ok(value.map(|value| decode(&value)).transpose().map_err(damaged)?)
}
