//! The temporary views through which a query sees containers. The views supply the table and column names and hide
//! expired rows, so renaming and expiry take effect without rewriting the tables.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::Connection;
use txfamilies::container::{Definition, Identifier, TableSchema, timestamp};

use super::error::SelectError;
use super::limit::ContainerLimit;
use super::private::PrivateTable;
use crate::catalog::CatalogEntry;
use crate::lexer::Lexeme;
use crate::shortage::UsedShare;
use crate::sqlite::declared_type;

/// The containers that a query names.
#[derive(Default)]
pub(super) struct NamedContainers {
    pub(super) schemas: BTreeMap<Identifier, TableSchema>,
    /// The tables behind their views.
    pub(super) tables: BTreeSet<String>,
    /// Those whose private columns the query sees.
    pub(super) private: Vec<PrivateTable>,
    /// Those that cannot be read yet, each with the reason. This is no error yet, because the query may be using the
    /// name for a column.
    pub(super) unavailable: BTreeMap<Identifier, String>,
}

/// Creates a view for each name of a visible container in the query.
pub(super) fn create(
    db: &Connection,
    query: &[Lexeme<'_>],
    block_time_ms: u64,
    is_private: bool,
    visible: &ContainerLimit,
) -> Result<NamedContainers, SelectError> {
    // Skip function calls, so that a container named json_each does not shadow that function.
    let is_call = |index: usize| query.get(index + 1).is_some_and(|next| next.is("("));
    let names = query.iter().enumerate().filter(|(index, _)| !is_call(*index));
    let names: BTreeSet<Identifier> = names.filter_map(|(_, lexeme)| lexeme.name()?.parse().ok()).collect();
    let mut containers = NamedContainers::default();
    for name in names {
        let entry = CatalogEntry::named(db, name.as_str())?.filter(|entry| visible.shows(&entry.definition));
        let reason = match entry {
            None => continue,
            Some(CatalogEntry { definition, number: Some(number), copy_from: None, .. }) => {
                let mut more = Vec::new();
                if is_private && definition.options.private.is_some() {
                    let table = PrivateTable {
                        definition: definition.clone(),
                        number,
                        index: containers.private.len(),
                        is_permitted: visible.shows_private(&definition),
                    };
                    more.extend(
                        table.columns().iter().map(|(name, _, value)| format!("{value} AS \"{name}\"")),
                    );
                    containers.private.push(table);
                }
                let table = format!("_{number}");
                db.execute_batch(&view(&definition, &table, block_time_ms, more))?;
                containers.tables.insert(table);
                containers.schemas.insert(name, definition.schema);
                continue;
            }
            Some(CatalogEntry { number: Some(_), percent, .. }) => {
                format!("{name} is being copied to the SQL file: {percent} % done")
            }
            Some(_) => match UsedShare::of_container(db, name.as_str())? {
                Some(share) => format!(
                    "{name} is waiting for a table in the SQL file: {share}. Drop containers that are no longer \
                     needed; see docs/reference/sql.md, Shares of the SQL file"
                ),
                None => {
                    format!("{name} is waiting for a table in the SQL file; older containers have priority")
                }
            },
        };
        containers.unavailable.insert(name, reason);
    }
    Ok(containers)
}

/// Copies some private columns to a table in memory, and lets the container's view read them there.
pub(super) fn copy_private(
    db: &Connection,
    table: &PrivateTable,
    copied: &BTreeSet<usize>,
    block_time_ms: u64,
) -> rusqlite::Result<()> {
    let PrivateTable { definition, number, .. } = table;
    let mut values = Vec::from_iter(definition.schema.key().iter().map(|position| format!("c{position}")));
    let key = values.join(", ");
    let kinds = values.iter().zip(definition.schema.key_columns());
    let mut declared =
        Vec::from_iter(kinds.map(|(name, column)| format!("{name} {}", declared_type(column.kind))));
    let mut shown = Vec::new();
    for (at, (name, kind, value)) in table.columns().into_iter().enumerate() {
        if copied.contains(&at) {
            declared.push(format!("p{at} {}", declared_type(kind)));
            values.push(value);
            shown.push(format!("p{at} AS \"{name}\""));
        } else {
            shown.push(format!("{value} AS \"{name}\""));
        }
    }
    let (declared, values, unexpired) =
        (declared.join(", "), values.join(", "), unexpired(definition, block_time_ms));
    let view = view(definition, &format!("_{number} JOIN _copy{number} USING ({key})"), block_time_ms, shown);
    db.execute_batch(&format!(
        "DROP VIEW \"{}\"; DROP TABLE IF EXISTS _copy{number};
         CREATE TEMP TABLE _copy{number} ({declared}, PRIMARY KEY ({key})) WITHOUT ROWID;
         {view};
         INSERT INTO _copy{number} SELECT {values} FROM _{number}{unexpired}",
        definition.name
    ))
}

fn view(definition: &Definition, tables: &str, block_time_ms: u64, more: Vec<String>) -> String {
    let columns = definition.schema.columns().iter().enumerate();
    let columns: Vec<String> =
        columns.map(|(position, column)| format!("c{position} AS \"{}\"", column.name)).chain(more).collect();
    let (name, unexpired) = (&definition.name, unexpired(definition, block_time_ms));
    format!("CREATE TEMP VIEW \"{name}\" AS SELECT {} FROM {tables}{unexpired}", columns.join(", "))
}

/// A WHERE clause, or nothing.
fn unexpired(definition: &Definition, block_time_ms: u64) -> String {
    let Some(limit) = definition.expiry_limit(block_time_ms) else { return String::new() };
    // Use a different collation from the key's, so that the planner cannot use the expiry condition for an index
    // seek. Otherwise it might prefer this condition to a more selective one in the user's query.
    format!(" WHERE c{} > '{}' COLLATE BINARY", definition.schema.key()[0], timestamp::format(limit))
}
