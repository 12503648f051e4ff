//! The tables of `FROM`: containers, common tables, subqueries and table functions.

use txfamilies::container::ColumnType;

use super::overloads::{applied, rows_named};
use super::scope::{Column, NamedTable, Names};
use super::term::{Form, Term};
use super::{ContainerView, Translator, ViewColumn, hints};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Expression, Query, Table, TableSource};
use crate::select::{SignatureKind, SqlType};
use crate::sqlite::identifier;

/// SQLite's limit.
const TABLES: usize = 64;

/// A part of `FROM`.
pub(super) struct Source {
    pub(super) sql: String,
    pub(super) names: Names,
    /// Whether it needs parentheses to be joined as a whole.
    pub(super) is_join: bool,
    /// Whether its SQL has a `RIGHT` or `FULL JOIN` outside parentheses.
    pub(super) keeps_right: bool,
}

impl<'q> Translator<'_, 'q> {
    /// The innermost scope has the tables that come before it.
    pub(super) fn table(&mut self, table: &'q Table) -> Checked<Source> {
        self.scope().tables += 1;
        if self.scope().tables > TABLES {
            return Err(invalid(format!("a query can join at most {TABLES} tables")));
        }
        // Equal subqueries get equal SQL, and no name hides one of an outer query.
        let alias = format!("_t{}_{}", self.level(), self.scope().tables);
        let (sql, mut named) = match &table.source {
            TableSource::Named(name) => self.named_table(name, &alias)?,
            TableSource::Query(query) => self.derived_table(query, &alias)?,
            TableSource::Function(name, arguments) => self.table_function(name, arguments, table, &alias)?,
            TableSource::Joined(joined) => {
                let source = self.nested(|this| this.joined_tables(joined))?;
                if table.alias.is_none() {
                    return Ok(source);
                }
                let named = NamedTable { names: Vec::new(), columns: source.names.columns, key: Vec::new() };
                return Ok(Source { names: renamed(named, table)?, ..source });
            }
        };
        if table.alias.is_some() {
            named.names.clear();
        }
        named.columns.iter().try_for_each(|column| self.spend(column.label.len() + column.term.sql.len()))?;
        let names = renamed(named, table)?;
        Ok(Source { sql: format!("{sql} AS {alias}"), names, is_join: false, keeps_right: false })
    }

    fn named_table(&mut self, name: &str, alias: &str) -> Checked<(String, NamedTable)> {
        let mut names = vec![name.to_owned()];
        if let Some((sql, columns)) = self.common_table(name)? {
            return Ok((sql, NamedTable { names, columns: of_subquery(&columns, alias), key: Vec::new() }));
        }
        let Some(ContainerView { sql, columns }) = (self.containers)(name)? else {
            return Err(invalid(format!("no such table: {name}")));
        };
        if let Some((_, last)) = name.rsplit_once('.') {
            names.push(last.to_owned());
        }
        let keys = columns.iter().filter(|column| column.is_key);
        let key = keys.map(|column| of_container(column, alias).term.sql).collect();
        let columns = columns.iter().map(|column| of_container(column, alias)).collect();
        Ok((sql, NamedTable { names, columns, key }))
    }

    fn derived_table(&mut self, query: &'q Query, alias: &str) -> Checked<(String, NamedTable)> {
        // A subquery does not see the tables beside it.
        let hidden = std::mem::take(&mut self.scope().names);
        let rows = self.query(query, None)?;
        self.scope().names = hidden;
        let table =
            NamedTable { names: Vec::new(), columns: of_subquery(&rows.columns, alias), key: Vec::new() };
        Ok((format!("({})", rows.sql()), table))
    }

    fn table_function(
        &mut self,
        name: &str,
        arguments: &'q [Expression],
        table: &Table,
        alias: &str,
    ) -> Checked<(String, NamedTable)> {
        let rows = rows_named(name, |kind| matches!(kind, SignatureKind::Table { .. }));
        if rows.is_empty() {
            return Err(hints::no_table_function(name));
        }
        let arguments = self.expressions(arguments)?;
        let (row, arguments) = self.choose(&rows, arguments)?;
        let mut columns = Vec::new();
        match row.kind {
            SignatureKind::Table { key: Some(kind @ SqlType::Extracted) } => {
                columns.push(Column::new(
                    "key",
                    Term::new(format!("nullif(json_quote({alias}.key), 'null')"), kind),
                ));
            }
            SignatureKind::Table { key: Some(kind) } => {
                columns.push(Column::new("key", Term::new(format!("{alias}.key"), kind)));
            }
            _ => {}
        }
        let term = Term::derived(format!("{alias}.value"), row.result, &arguments);
        let mut value = Column::new("value", term);
        // In PostgreSQL, the alias of a function with one column also stands for that column.
        if columns.is_empty() {
            value.implicit_name = Some(table.alias.as_deref().unwrap_or(name).to_owned());
        }
        columns.push(value);
        let table = NamedTable { names: vec![name.to_owned()], columns, key: Vec::new() };
        Ok((format!("json_each({})", applied(row, &arguments).sql), table))
    }
}

fn of_container(column: &ViewColumn, alias: &str) -> Column {
    let ViewColumn { name, kind, is_nullable, is_indexed, .. } = column;
    let mut term = Term::new(format!("{alias}.{}", identifier(name)), SqlType::of(*kind));
    term.form = Form::Column { is_nullable: *is_nullable, is_indexed: *is_indexed };
    term.bits = match kind {
        ColumnType::Byte => i8::BITS,
        ColumnType::Short => i16::BITS,
        ColumnType::Integer => i32::BITS,
        _ => i64::BITS,
    };
    Column::new(name, term)
}

fn of_subquery(columns: &[Column], alias: &str) -> Vec<Column> {
    let outside = |(index, column): (usize, &Column)| Column {
        label: column.label.clone(),
        implicit_name: column.implicit_name.clone(),
        term: column.term.as_column(format!("{alias}.c{index}")),
    };
    columns.iter().enumerate().map(outside).collect()
}

/// Gives the table the alias and the column names that follow it in the query.
fn renamed(mut named: NamedTable, table: &Table) -> Checked<Names> {
    named.names.extend(table.alias.clone());
    rename(&mut named.columns, &table.columns)?;
    Ok(Names { columns: named.columns.clone(), tables: vec![named] })
}

/// Gives new names to the first columns.
pub(super) fn rename(columns: &mut [Column], names: &[String]) -> Checked<()> {
    if names.len() > columns.len() {
        return Err(invalid(format!("there are {} names for {} columns", names.len(), columns.len())));
    }
    for (column, name) in columns.iter_mut().zip(names) {
        column.label.clone_from(name);
        column.implicit_name = None;
    }
    Ok(())
}
