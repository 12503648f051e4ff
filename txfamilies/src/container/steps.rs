//! The [steps](ledger_types::limits::STEPS) that the family counts. Its time goes into values and columns rather than
//! bytes: a blob is only copied, while a number of one byte must be decoded, checked and encoded. These numbers
//! determine which batches are rejected, so changing one requires a new protocol version.

use super::definition::{Definition, TableOptions};
use super::payload::{Alteration, Verb};
use super::schema::TableSchema;
use super::stored::{DefinitionSlot, StoredRow};

/// To hash and copy a byte.
pub(super) const PER_BYTE: usize = 2;
const PER_STORED_VALUE: usize = 16;
const PER_NEW_VALUE: usize = 40;
/// To decode or to encode a column, and to check its name.
const PER_COLUMN: usize = 1_000;
/// To compare a column's name with another.
const PER_COMPARISON: usize = 32;
/// To find a row in the state tree. A put pays for that with its write, but a condition writes nothing.
pub(super) const PER_LOOK_UP: usize = 10_000;

/// The steps for what a payload contains.
pub(super) fn of_verb(verb: &Verb) -> usize {
    match verb {
        Verb::Create(schema, options) => 2 * of_table(schema, options),
        Verb::Put(rows) | Verb::Delete(rows) => of_values(rows.iter().map(Vec::len).sum()),
        Verb::Alter(alteration) => 2 * PER_COLUMN * alteration.add.len(),
        Verb::Drop | Verb::Sweep(_) => 0,
    }
}

/// The steps to compare the old definition, to find the renamed columns, and to check and encode the result.
pub(super) fn of_alteration(
    Definition { schema, options, .. }: &Definition,
    alteration: &Alteration,
) -> usize {
    let encodings = 1 + usize::from(alteration.was.is_some());
    encodings * of_table(schema, options) + PER_COMPARISON * alteration.rename.len() * schema.columns().len()
}

pub(super) fn of_values(count: usize) -> usize {
    PER_NEW_VALUE * count
}

/// The steps to decode a contract's declaration, and to find its columns among those that the table has.
pub(super) fn of_opening(declared: usize, existing: usize) -> usize {
    PER_COLUMN * declared + 8 * PER_COMPARISON * (declared + existing)
}

pub(super) fn of_slot(slot: &DefinitionSlot) -> usize {
    match slot {
        DefinitionSlot::Live(definition) => of_definition(definition),
        DefinitionSlot::Dropped { .. } => 0,
    }
}

pub(super) fn of_definition(definition: &Definition) -> usize {
    of_table(&definition.schema, &definition.options)
}

pub(super) fn of_row(row: &StoredRow) -> usize {
    PER_STORED_VALUE * row.values.len()
}

/// Beside private columns, the names of all columns are checked once more.
fn of_table(schema: &TableSchema, options: &TableOptions) -> usize {
    let public = schema.columns().len();
    PER_COLUMN * options.private.as_ref().map_or(public, |it| 2 * (public + it.columns.len()))
}
