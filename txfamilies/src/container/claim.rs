//! Looks up a row by its key. A node runs the lookup on its state, and `dgt verify-proof` repeats it on the values in a
//! proof.
//!
//! The lookup also needs the container's definition, for two reasons. First, only the definition has the names and
//! types of the columns. Second, the definition is needed to recognize expired rows and rows of dropped containers,
//! which stay in the state until they are swept.

use bytes::Bytes;
use ledger_types::Address;
use serde_json::Value as Json;

use super::definition::Definition;
use super::json::{LookupError, parse_key, parse_name, row_to_json};
use super::stored::{DefinitionSlot, StoredRow};
use super::value::{Row, Value};

/// What the state has for a key.
pub enum RowLookup {
    Present(Address, Row),
    /// The row has expired but is still in the state. Once it is swept, the result is `Absent`.
    Expired,
    Absent,
}

/// The result of a lookup, as a proof states it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowClaim {
    /// The names of the container's columns.
    pub columns: Vec<String>,
    /// `PRESENT`, `ABSENT`, `EXPIRED` or `NO_CONTAINER`.
    pub status: &'static str,
    /// One value for each column, if the row is present.
    pub values: Option<Vec<Json>>,
}

/// Looks up `key` in the container `name`. `read` returns the state value at an address. If `find_body` returns one for
/// the row, the claim has the private values, too.
pub fn row_claim<E: From<LookupError>>(
    name: &str,
    key: &str,
    block_time_ms: u64,
    mut read: impl FnMut(Address) -> Result<Option<Bytes>, E>,
    find_body: impl FnOnce(&Definition, Address, &[Value]) -> Result<Option<Bytes>, E>,
) -> Result<RowClaim, E> {
    let Some(definition) = find_definition(name, &mut read)? else {
        return Ok(RowClaim { columns: Vec::new(), status: "NO_CONTAINER", values: None });
    };
    let mut columns =
        Vec::from_iter(definition.schema.columns().iter().map(|it| it.name.as_str().to_owned()));
    let (status, values) = match find_row(&definition, key, block_time_ms, read)? {
        RowLookup::Present(address, row) => {
            let mut values = row_to_json(&definition.schema, &row);
            if let Some((privacy, body)) =
                definition.options.private.as_ref().zip(find_body(&definition, address, &row)?)
            {
                columns.extend(privacy.names().map(str::to_owned));
                values.extend(privacy.to_json(Some(&body)));
            }
            ("PRESENT", Some(values))
        }
        RowLookup::Expired => ("EXPIRED", None),
        RowLookup::Absent => ("ABSENT", None),
    };
    Ok(RowClaim { columns, status, values })
}

/// The definition of the container `name`, if there is one.
pub fn find_definition<E: From<LookupError>>(
    name: &str,
    read: impl FnOnce(Address) -> Result<Option<Bytes>, E>,
) -> Result<Option<Definition>, E> {
    let name = parse_name(name)?;
    let slot = decoded(read(name.address())?, DefinitionSlot::decode)?;
    Ok(slot.and_then(|slot| slot.definition_of(&name)))
}

/// Looks up a key, given as in the REST interface.
pub fn find_row<E: From<LookupError>>(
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
) -> Result<Option<T>, LookupError> {
    value.map(|value| decode(&value)).transpose().map_err(LookupError::Damaged)
}
