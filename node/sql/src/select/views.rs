//! The temporary views through which a query sees containers. The views supply the table and column names and hide
//! expired rows, so renaming and expiry take effect without rewriting the tables.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::Connection;
use txfamilies::container::{Definition, timestamp};

use super::error::SelectError;
use super::limit::ContainerLimit;
use super::private::PrivateTable;
use super::typing::{ContainerView, ViewColumn};
use crate::catalog::CatalogEntry;
use crate::shortage::UsedShare;
use crate::sqlite::declared_type;

/// The containers that a query names.
pub(super) struct NamedContainers<'a> {
    db: &'a Connection,
    block_time_ms: u64,
    /// Whether the query sees private columns.
    is_private: bool,
    visible: &'a ContainerLimit,
    /// By the numbers of their tables.
    views: BTreeMap<i64, ContainerView>,
    /// Those whose private columns the query sees.
    pub(super) private: Vec<PrivateTable>,
}

impl<'a> NamedContainers<'a> {
    pub(super) fn new(
        db: &'a Connection,
        block_time_ms: u64,
        is_private: bool,
        visible: &'a ContainerLimit,
    ) -> Self {
        Self { db, block_time_ms, is_private, visible, views: BTreeMap::new(), private: Vec::new() }
    }

    /// The tables behind the views.
    pub(super) fn tables(&self) -> BTreeSet<String> {
        self.views.keys().map(|number| format!("_{number}")).collect()
    }

    /// The view of the visible container with this name, which is created when it is first needed.
    pub(super) fn view(&mut self, name: &str) -> Result<Option<ContainerView>, SelectError> {
        let reason = match CatalogEntry::named(self.db, name)?
            .filter(|entry| self.visible.shows(&entry.definition))
        {
            None => return Ok(None),
            Some(CatalogEntry { definition, number: Some(number), copy_from: None, .. }) => {
                if !self.views.contains_key(&number) {
                    self.create(&definition, number)?;
                }
                return Ok(self.views.get(&number).cloned());
            }
            Some(CatalogEntry { number: Some(_), percent, .. }) => {
                format!("{name} is being copied to the SQL file: {percent} % done")
            }
            Some(_) => match UsedShare::of_container(self.db, name)? {
                Some(share) => format!(
                    "{name} is waiting for a table in the SQL file: {share}. Drop containers that are no longer \
                     needed; see docs/reference/sql.md, Shares of the SQL file"
                ),
                None => {
                    format!("{name} is waiting for a table in the SQL file; older containers have priority")
                }
            },
        };
        Err(SelectError::Unavailable(reason))
    }

    fn create(&mut self, definition: &Definition, number: i64) -> rusqlite::Result<()> {
        let mut columns = public_columns(definition);
        let mut more = Vec::new();
        if self.is_private && definition.options.private.is_some() {
            let table = PrivateTable {
                definition: definition.clone(),
                number,
                index: self.private.len(),
                is_permitted: self.visible.shows_private(definition),
            };
            for (name, kind, value) in table.columns() {
                more.push(format!("{value} AS \"{name}\""));
                let name = name.to_owned();
                columns.push(ViewColumn { name, kind, is_key: false, is_nullable: true, is_indexed: false });
            }
            self.private.push(table);
        }
        self.db.execute_batch(&view(definition, number, &format!("_{number}"), self.block_time_ms, more))?;
        self.views.insert(number, ContainerView { sql: format!("_view{number}"), columns });
        Ok(())
    }
}

fn public_columns(definition: &Definition) -> Vec<ViewColumn> {
    let key = definition.schema.key();
    let columns = definition.schema.columns().iter().enumerate().map(|(position, column)| ViewColumn {
        name: column.name.to_string(),
        kind: column.kind,
        is_key: key.contains(&position),
        is_nullable: !column.not_null,
        is_indexed: column.indexed || key[0] == position,
    });
    columns.collect()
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
    let view = view(
        definition,
        *number,
        &format!("_{number} JOIN _copy{number} USING ({key})"),
        block_time_ms,
        shown,
    );
    db.execute_batch(&format!(
        "DROP VIEW _view{number}; DROP TABLE IF EXISTS _copy{number};
         CREATE TEMP TABLE _copy{number} ({declared}, PRIMARY KEY ({key})) WITHOUT ROWID;
         {view};
         INSERT INTO _copy{number} SELECT {values} FROM _{number}{unexpired}"
    ))
}

fn view(definition: &Definition, number: i64, tables: &str, block_time_ms: u64, more: Vec<String>) -> String {
    let columns = definition.schema.columns().iter().enumerate();
    let columns: Vec<String> =
        columns.map(|(position, column)| format!("c{position} AS \"{}\"", column.name)).chain(more).collect();
    let unexpired = unexpired(definition, block_time_ms);
    format!("CREATE TEMP VIEW _view{number} AS SELECT {} FROM {tables}{unexpired}", columns.join(", "))
}

/// A WHERE clause, or nothing.
fn unexpired(definition: &Definition, block_time_ms: u64) -> String {
    let Some(limit) = definition.expiry_limit(block_time_ms) else { return String::new() };
    // Use a different collation from the key's, so that the planner cannot use the expiry condition for an index
    // seek. Otherwise it might prefer this condition to a more selective one in the user's query.
    format!(" WHERE c{} > '{}' COLLATE BINARY", definition.schema.key()[0], timestamp::format(limit))
}
