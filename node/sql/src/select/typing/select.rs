//! Translates one `SELECT`, in the order in which its clauses apply.

use super::comparison::{Compared, check_comparable};
use super::outputs::{OutputItem, key_sql, sort_term, sorted_position};
use super::rows::{Rows, RowsBody};
use super::scope::{Clause, Column};
use super::term::Term;
use super::{Translator, list};
use crate::select::SqlType::{Text, Time};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Expression, Grouping, Select, SelectItem, SortKey};
use crate::sqlite::literal;

/// SQLite indexes a table for the duration of a query only if it expects to search it often, and it expects a subquery
/// to run at most 28 times. It takes this table of one row for one of 25, so that behind it the index pays.
const REPEATER: &str = "json_each('[0]') CROSS JOIN ";

impl<'q> Translator<'_, 'q> {
    /// The innermost scope must be new.
    pub(super) fn select(&mut self, select: &'q Select, order: &'q [SortKey]) -> Checked<Rows> {
        let tables = self.tables(&select.from)?;
        let items = self.output_items(&select.items)?;
        self.scope().windows = &select.windows;
        self.scope().aliases = aliases(&select.items);
        let mut clauses = self.clause(Clause::Where, select.filter.as_ref())?;
        let keys = self.within(Clause::GroupBy, |this| this.group_keys(&select.grouping, &items))?;
        if !keys.is_empty() {
            clauses += &format!(" GROUP BY {}", list(&keys));
        }

        let first_use = self.uses.len();
        clauses += &self.clause(Clause::Having, select.having.as_ref())?;
        self.scope().clause = Clause::Output;
        self.scope().has_aggregate = false;
        let mut columns = self.output_columns(&items, select.is_distinct)?;
        let selects_aggregate = self.scope().has_aggregate;
        let mut sort_terms = Vec::new();
        for key in order {
            sort_terms.push(self.sort_key(key, &columns, select)?);
        }
        let is_one_group = keys.is_empty() && (self.scope().has_aggregate || select.having.is_some());
        if is_one_group || !keys.is_empty() {
            self.check_grouping(first_use)?;
        }
        // SQLite makes one group of all rows only if the select list has an aggregate.
        if is_one_group && !selects_aggregate {
            let first = &mut columns[0].term;
            *first = Term::derived(format!("iif(count(*) >= 0, {}, NULL)", first.sql), first.kind, [&*first]);
        }

        let lookups = &self.scope().lookups;
        let needs_index = !lookups.is_empty() && !lookups.contains(&true);
        let from = match (tables.is_empty(), needs_index) {
            (true, _) => String::new(),
            (false, true) => format!(" FROM {REPEATER}{tables}"),
            (false, false) => format!(" FROM {tables}"),
        };
        let mut rows =
            Rows::new(RowsBody::Select { is_distinct: select.is_distinct, rest: from + &clauses }, columns);
        rows.has_at_most_one = is_one_group || tables.is_empty();
        if sort_terms.is_empty() && matches!(select.grouping, Grouping::Range { .. }) {
            sort_terms = keys;
        }
        if !sort_terms.is_empty() {
            rows.ending = format!(" ORDER BY {}", list(sort_terms));
        }
        Ok(rows)
    }

    fn clause(&mut self, clause: Clause, condition: Option<&'q Expression>) -> Checked<String> {
        let Some(condition) = condition else { return Ok(String::new()) };
        let term = self.within(clause, |this| this.condition(condition, &clause.to_string()))?;
        Ok(format!(" {clause} {}", term.sql))
    }

    /// Returns the SQL of the keys, and notes in the scope what has one value in each group.
    fn group_keys(&mut self, grouping: &'q Grouping, items: &[OutputItem<'q>]) -> Checked<Vec<String>> {
        let keys = match grouping {
            Grouping::Keys(keys) => keys,
            Grouping::Range { time, count, unit, offset, zone } => {
                let column = self.expression(time)?;
                if !column.kind.is_time() && column.kind != Text {
                    return Err(invalid(format!("GROUP BY RANGE needs a time, not {}", column.kind)));
                }
                let mut arguments =
                    vec![column.sql.clone(), count.to_string(), literal(unit), offset.to_string()];
                arguments.extend(zone.as_deref().map(literal));
                let start = Term::new(format!("range_start({})", list(arguments)), Time);
                // All starts have the same length, so the faster collation gives the same order.
                let key = format!("{} COLLATE BINARY", start.sql);
                self.scope().keys.insert(start.sql.clone());
                self.scope().range = Some((column.sql, start));
                return Ok(vec![key]);
            }
        };
        let random_calls = self.random_calls;
        let terms = keys.iter().map(|key| self.group_key(key, items)).collect::<Checked<Vec<Term>>>()?;
        // SQLite computes a key again where it is selected.
        if self.random_calls > random_calls {
            return Err(invalid("GROUP BY cannot use random(); compute it in a subquery"));
        }
        terms.iter().try_for_each(|term| check_comparable(term.kind, Compared::ForEquality))?;
        let scope = self.scope();
        scope.keys.extend(terms.iter().map(|term| term.sql.clone()));
        for table in &scope.names.tables {
            if !table.key.is_empty() && table.key.iter().all(|column| scope.keys.contains(column)) {
                scope.keys.extend(table.columns.iter().map(|column| column.term.sql.clone()));
            }
        }
        Ok(terms.iter().map(key_sql).collect())
    }

    fn output_columns(&mut self, items: &[OutputItem<'q>], is_distinct: bool) -> Checked<Vec<Column>> {
        let aliases = std::mem::take(&mut self.scope().aliases);
        let mut columns = Vec::new();
        for item in items {
            let term = self.output_term(item)?;
            if is_distinct {
                check_comparable(term.kind, Compared::ForEquality)?;
            }
            columns.push(Column { term, ..item.column.clone() });
        }
        self.scope().aliases = aliases;
        Ok(columns)
    }

    fn sort_key(&mut self, key: &'q SortKey, columns: &[Column], select: &Select) -> Checked<String> {
        if let Some(position) = sorted_position(&key.value, columns)? {
            self.check_capitals(key, &select.items, &columns[position].term)?;
            return sort_term(&columns[position].term, &(position + 1).to_string(), key);
        }
        let term = self.expression(&key.value)?;
        if select.is_distinct && columns.iter().all(|column| column.term.sql != term.sql) {
            return Err(invalid(
                "with DISTINCT, ORDER BY can use only what is selected; use GROUP BY, and order by min(...)",
            ));
        }
        sort_term(&term, &key_sql(&term), key)
    }
}

fn aliases(items: &[SelectItem]) -> Vec<(&str, &Expression)> {
    let mut aliases = Vec::new();
    for item in items {
        if let SelectItem::Value { value, alias: Some(alias), .. } = item {
            aliases.push((alias.as_str(), value));
        }
    }
    aliases
}
