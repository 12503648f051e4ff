//! The temporary views through which a query sees containers. The views supply the table and column names and hide
//! expired rows, so renaming and expiry take effect without rewriting the tables.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::Connection;
use txfamilies::container::{Definition, Identifier, TableSchema, timestamp};

use super::error::SelectError;
use super::private;
use crate::catalog::CatalogEntry;
use crate::lexer::Lexeme;

/// The containers that a query names.
#[derive(Default)]
pub(super) struct NamedContainers {
    pub(super) schemas: BTreeMap<Identifier, TableSchema>,
    /// Those whose private columns the query sees.
    pub(super) private: Vec<Definition>,
    /// Those that cannot be read yet, each with the reason. This is no error yet, because the query may be using the
    /// name for a column.
    pub(super) unavailable: BTreeMap<Identifier, String>,
}

/// Creates a view for each container name in the query.
pub(super) fn create(
    db: &Connection,
    query: &[Lexeme<'_>],
    block_time_ms: u64,
    is_private: bool,
) -> Result<NamedContainers, SelectError> {
    // Skip function calls, so that a container named json_each does not shadow that function.
    let is_call = |index: usize| query.get(index + 1).is_some_and(|next| next.is("("));
    let names = query.iter().enumerate().filter(|(index, _)| !is_call(*index));
    let names: BTreeSet<Identifier> = names.filter_map(|(_, lexeme)| lexeme.name()?.parse().ok()).collect();
    let mut containers = NamedContainers::default();
    for name in names {
        let reason = match CatalogEntry::named(db, name.as_str())? {
            None => continue,
            Some(CatalogEntry { definition, number: Some(number), copy_from: None, .. }) => {
                let mut more = Vec::new();
                if is_private && definition.options.private.is_some() {
                    more = private::columns(containers.private.len(), &definition);
                    containers.private.push(definition.clone());
                }
                db.execute_batch(&view(&definition, number, block_time_ms, more))?;
                containers.schemas.insert(name, definition.schema);
                continue;
            }
            Some(CatalogEntry { number: Some(_), percent, .. }) => {
                format!("{name} is being copied to the SQL file: {percent} % done")
            }
            Some(_) => {
                format!("{name} is waiting for a table in the SQL file; older containers have priority")
            }
        };
        containers.unavailable.insert(name, reason);
    }
    Ok(containers)
}

fn view(definition: &Definition, number: i64, block_time_ms: u64, more: Vec<String>) -> String {
    let columns = definition.schema.columns().iter().enumerate();
    let columns: Vec<String> =
        columns.map(|(position, column)| format!("c{position} AS \"{}\"", column.name)).chain(more).collect();
    let mut sql =
        format!("CREATE TEMP VIEW \"{}\" AS SELECT {} FROM _{number}", definition.name, columns.join(", "));
    if let Some(limit) = definition.expiry_limit(block_time_ms) {
        // Use a different collation from the key's, so that the planner cannot use the expiry condition for an index
        // seek. Otherwise it might prefer this condition to a more selective one in the user's query.
        sql += &format!(
            " WHERE c{} > '{}' COLLATE BINARY",
            definition.schema.key()[0],
            timestamp::format(limit)
        );
    }
    sql
}
