//! Translates whole queries: `WITH`, `VALUES`, set operations and `LIMIT`.

use rusqlite::types::Value;

use super::comparison::{Compared, check_comparable};
use super::outputs::{sort_term, sorted_position};
use super::rows::{Rows, RowsBody};
use super::scope::Column;
use super::sources::rename;
use super::term::{Form, Term};
use super::{Translator, list};
use crate::select::SqlType::{self, Long};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{CommonTable, Expression, Query, QueryBody, SortKey};

/// How often a recursive query is translated at most until its types no longer change.
const ROUNDS: usize = 4;
/// SQLite's limit.
const SET_OPERATIONS: usize = 499;

/// A table that `WITH` defines.
pub(super) struct CommonTableEntry {
    name: String,
    column_names: Vec<String>,
    /// During a recursion, they are as far as they are known.
    columns: Option<Vec<Column>>,
    /// Without `RECURSIVE`, its own query means another table by its name, if there is one.
    is_hidden: bool,
    is_used: bool,
}

impl CommonTableEntry {
    fn set_columns(&mut self, mut columns: Vec<Column>) -> Checked<()> {
        rename(&mut columns, &self.column_names)?;
        self.columns = Some(columns);
        Ok(())
    }

    fn kinds(&self) -> Vec<SqlType> {
        self.columns.iter().flatten().map(|column| column.term.kind).collect()
    }
}

impl<'q> Translator<'_, 'q> {
    /// `defines` is the index of the common table whose query this is.
    pub(super) fn query(&mut self, query: &'q Query, defines: Option<usize>) -> Checked<Rows> {
        self.nested(|this| {
            let outer_tables = this.common_tables.len();
            let with = this.with(query)?;
            let random_calls = this.random_calls;
            let mut rows = this.body(&query.body, &query.order, defines)?;
            let is_random = this.random_calls > random_calls;
            let limit = this.limit(query, &mut rows, is_random)?;
            // A query in parentheses can have these clauses, too.
            if (!with.is_empty() && !rows.with.is_empty()) || (!limit.is_empty() && rows.has_limit) {
                rows = rows.wrapped();
            }
            rows.with += &with;
            rows.ending += &limit;
            rows.has_limit |= !limit.is_empty();
            this.common_tables.truncate(outer_tables);
            this.spend(rows.sql().len())?;
            Ok(rows)
        })
    }

    fn with(&mut self, query: &'q Query) -> Checked<String> {
        let first = self.common_tables.len();
        let entry = |table: &CommonTable| CommonTableEntry {
            name: table.name.clone(),
            column_names: table.columns.clone(),
            columns: None,
            is_hidden: !query.is_recursive,
            is_used: false,
        };
        self.common_tables.extend(query.with.iter().map(entry));
        let mut definitions = Vec::new();
        for (index, table) in (first..).zip(&query.with) {
            self.spend(index)?;
            if self.common_tables[first..index]
                .iter()
                .any(|other| other.name.eq_ignore_ascii_case(&table.name))
            {
                return Err(invalid(format!("WITH defines {} twice", table.name)));
            }
            let random_calls = self.random_calls;
            let sql = self.define(index, table)?;
            // Each use must see the same random numbers. A recursion may be endless, and is computed only as needed.
            let is_stored = self.random_calls > random_calls && !self.common_tables[index].is_used;
            let materialized = if is_stored { "MATERIALIZED" } else { table.materialized };
            definitions.push(format!("_w{index} AS {materialized} ({sql})"));
            self.common_tables[index].is_hidden = false;
        }
        Ok(if definitions.is_empty() { String::new() } else { format!("WITH {} ", list(definitions)) })
    }

    /// A recursive query is translated with the types of its first rows, and again if later rows have wider ones.
    fn define(&mut self, index: usize, table: &'q CommonTable) -> Checked<String> {
        for _ in 0..ROUNDS {
            let rows = self.query(&table.query, Some(index))?;
            let entry = &mut self.common_tables[index];
            let assumed = entry.kinds();
            entry.set_columns(rows.columns.clone())?;
            if !entry.is_used || entry.kinds() == assumed {
                return Ok(rows.sql());
            }
        }
        Err(invalid(format!(
            "the column types in {} change with each recursion step. Use CAST to give each column a fixed type",
            table.name
        )))
    }

    /// The SQL and the columns of the common table with this name, if the name means one.
    pub(super) fn common_table(&mut self, name: &str) -> Checked<Option<(String, Vec<Column>)>> {
        self.spend(self.common_tables.len())?;
        let named = |entry: &CommonTableEntry| entry.name.eq_ignore_ascii_case(name);
        let index = match self.common_tables.iter().rposition(|entry| named(entry) && !entry.is_hidden) {
            Some(index) => index,
            None if (self.containers)(name)?.is_some() => return Ok(None),
            // As in SQLite, a recursion needs no keyword.
            None => match self.common_tables.iter().rposition(named) {
                Some(index) => index,
                None => return Ok(None),
            },
        };
        let entry = &mut self.common_tables[index];
        let Some(columns) = entry.columns.clone() else {
            return Err(invalid(format!(
                "{name} is used before WITH has defined it. Define it earlier; a recursion follows UNION"
            )));
        };
        entry.is_used = true;
        Ok(Some((format!("_w{index}"), columns)))
    }

    fn body(&mut self, body: &'q QueryBody, order: &'q [SortKey], defines: Option<usize>) -> Checked<Rows> {
        let mut rows = match body {
            QueryBody::Select(select) => return self.scoped(|this| this.select(select, order)),
            QueryBody::Values(rows) => self.scoped(|this| this.values(rows))?,
            QueryBody::Nested(query) => self.query(query, defines)?,
            QueryBody::Compound(first, rest) => self.compound(first, rest, defines)?,
        };
        if order.is_empty() {
            return Ok(rows);
        }
        if !rows.is_bare() {
            rows = rows.wrapped();
        }
        let mut terms = Vec::new();
        for key in order {
            let Some(position) = sorted_position(&key.value, &rows.columns)? else {
                return Err(invalid(
                    "after a set operation or parentheses, ORDER BY takes only the names and positions of columns; \
                     for other keys, write SELECT * FROM (...) ORDER BY",
                ));
            };
            terms.push(sort_term(&rows.columns[position].term, &(position + 1).to_string(), key)?);
        }
        rows.ending = format!(" ORDER BY {}", list(terms));
        Ok(rows)
    }

    fn values(&mut self, rows: &'q [Vec<Expression>]) -> Checked<Rows> {
        if rows.iter().any(|row| row.len() != rows[0].len()) {
            return Err(invalid("all rows of VALUES must have the same number of columns"));
        }
        let mut sql = vec![Vec::new(); rows.len()];
        let mut columns = Vec::new();
        for index in 0..rows[0].len() {
            let terms = rows.iter().map(|row| self.expression(&row[index])).collect::<Checked<_>>()?;
            let (terms, kind) = self.merge(terms, "VALUES")?;
            let name = format!("column{}", index + 1);
            columns.push(Column::new(&name, Term::derived(name.clone(), kind, &terms)));
            sql.iter_mut().zip(terms).for_each(|(row, term)| row.push(term.sql));
            // If the first value is a column of an outer query, SQLite takes over its name. A sign prevents that.
            sql[0][index].insert(0, '+');
        }
        let rest = format!(" FROM (VALUES {})", list(sql.iter().map(|row| format!("({})", list(row)))));
        Ok(Rows::new(RowsBody::Select { is_distinct: false, rest }, columns))
    }

    fn compound(
        &mut self,
        first: &'q QueryBody,
        rest: &'q [(&str, QueryBody)],
        defines: Option<usize>,
    ) -> Checked<Rows> {
        if rest.len() > SET_OPERATIONS {
            return Err(invalid(format!(
                "a query can have at most {SET_OPERATIONS} set operations; use VALUES"
            )));
        }
        let mut rows = self.body(first, &[], None)?;
        for (operator, body) in rest {
            if let Some(index) = defines
                && !self.common_tables[index].is_used
            {
                self.common_tables[index].set_columns(varying_columns(&rows, &rows))?;
            }
            let right = self.body(body, &[], None)?;
            // SQLite takes the rows of a step one at a time, so it would not see the equal ones together.
            if let Some(index) = defines
                && self.common_tables[index].is_used
                && *operator == "UNION ALL"
                && matches!(right.body, RowsBody::Select { is_distinct: true, .. })
            {
                return Err(invalid(
                    "a recursion cannot use DISTINCT after UNION ALL; use UNION, with a column that counts the steps",
                ));
            }
            rows = self.set_operation(rows, operator, right)?;
            self.spend(rows.sql().len())?;
        }
        Ok(rows)
    }

    fn set_operation(&self, mut left: Rows, operator: &str, mut right: Rows) -> Checked<Rows> {
        let (width, other) = (left.columns.len(), right.columns.len());
        if width != other {
            return Err(invalid(format!("the two sides of {operator} have {width} and {other} columns")));
        }
        let kinds =
            |rows: &Rows| -> Vec<SqlType> { rows.columns.iter().map(|column| column.term.kind).collect() };
        // A recursive query must not become a subquery, so a side is wrapped only if it has to be.
        let is_converted = kinds(&left) != kinds(&right);
        if !left.is_simple() && (is_converted || !left.is_bare()) {
            left = left.wrapped();
        }
        let is_select = matches!(right.body, RowsBody::Select { .. });
        if !right.is_simple() && (is_converted || !right.is_bare() || !is_select) {
            right = right.wrapped();
        }
        for (first, second) in left.columns.iter_mut().zip(&mut right.columns) {
            let (mut terms, kind) = self.merge(vec![first.term.clone(), second.term.clone()], operator)?;
            if operator != "UNION ALL" {
                check_comparable(kind, Compared::ForEquality)?;
            }
            (second.term, first.term) = (terms.remove(1), terms.remove(0));
        }
        let sql = format!("{} {operator} {}", left.sql(), right.sql());
        Ok(Rows::new(RowsBody::Compound(sql), varying_columns(&left, &right)))
    }

    /// SQLite merges a subquery into the query around it, unless it has an `OFFSET`. It would then apply the outer
    /// `ORDER BY` before the inner `LIMIT`, and call `random()` again for each use of a column.
    fn limit(&mut self, query: &'q Query, rows: &mut Rows, is_random: bool) -> Checked<String> {
        if query.limit.is_none() && query.offset.is_none() && !is_random {
            return Ok(String::new());
        }
        let limit = self.row_count(query.limit.as_ref(), "LIMIT", -1)?;
        let offset = self.row_count(query.offset.as_ref(), "OFFSET", 0)?;
        rows.has_at_most_one |= matches!(limit.constant_integer(), Some(0 | 1));
        Ok(format!(" LIMIT {} OFFSET {}", limit.sql, offset.sql))
    }

    /// NULL is like no clause, for which SQLite has the number `default`.
    fn row_count(&mut self, count: Option<&'q Expression>, clause: &str, default: i64) -> Checked<Term> {
        let Some(count) = count else { return Ok(Term::integer(default)) };
        let first_use = self.uses.len();
        let count = self.scoped(|this| this.expression(count))?;
        if let Some(used) = self.uses.get(first_use) {
            return Err(invalid(format!(
                "{clause} cannot use the column {}; compare it with row_number() instead",
                used.name
            )));
        }
        let count = if count.kind.is_number() {
            self.cast_to(count, Long)?
        } else {
            self.require(count, Long, clause)?
        };
        let negative = format!("{clause} must not be negative; for all rows, leave it out");
        match count.value() {
            Some(Value::Integer(0..)) => Ok(count),
            Some(Value::Integer(_)) => Err(invalid(negative)),
            _ => {
                let sql = format!("iif({0} < 0, _fail('{negative}'), coalesce({0}, {default}))", count.sql);
                Ok(Term::new(sql, Long))
            }
        }
    }
}

/// The columns of rows that come from both sides, whose types are the same. Only the types are known of their values.
fn varying_columns(left: &Rows, right: &Rows) -> Vec<Column> {
    let column = |(index, (first, second)): (usize, (&Column, &Column))| {
        let mut term = Term::derived(String::new(), first.term.kind, [&first.term, &second.term]);
        // The first side decides on the collation.
        if matches!(first.term.form, Form::Caseless) {
            term.form = Form::Caseless;
        }
        Column { term: term.as_column(format!("c{index}")), ..first.clone() }
    };
    left.columns.iter().zip(&right.columns).enumerate().map(column).collect()
}
