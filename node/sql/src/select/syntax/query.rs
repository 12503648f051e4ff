//! Parses queries: `SELECT`, `VALUES`, and set operations on them.

use super::Parser;
use super::tokens::{is_name, unquoted};
use super::tree::{CommonTable, Expression, Grouping, Query, QueryBody, Select, SelectItem, SortKey};
use crate::select::error::{Checked, ONLY_SELECT, WRITES, invalid};

/// These words can be names, but not an alias without `AS`.
const NO_ALIASES: [&str; 10] =
    ["CROSS", "FETCH", "FOR", "FULL", "INNER", "LEFT", "NATURAL", "OFFSET", "RIGHT", "WINDOW"];
/// SQLite's limit.
const KEYS: usize = 2000;

impl Parser<'_> {
    pub(super) fn query(&mut self) -> Checked<Query> {
        self.nested(|this| {
            let keyword = this.tokens.eat_any(&["WITH RECURSIVE", "WITH"]);
            let with = if keyword.is_empty() { Vec::new() } else { this.separated(Self::common_table)? };
            let body = this.set_operations(&["UNION ALL", "UNION", "EXCEPT"], Self::intersection)?;
            let order = this.order_by()?;
            let is_recursive = keyword == "WITH RECURSIVE";
            let mut query = Query { with, is_recursive, body, order, limit: None, offset: None };
            this.limits(&mut query)?;
            Ok(query)
        })
    }

    fn common_table(&mut self) -> Checked<CommonTable> {
        let name = self.tokens.name()?;
        let columns = self.names()?;
        self.tokens.expect("AS")?;
        let materialized = self.tokens.eat_any(&["MATERIALIZED", "NOT MATERIALIZED"]);
        self.tokens.expect("(")?;
        Ok(CommonTable { name, columns, materialized, query: self.closed(Self::query)? })
    }

    /// `INTERSECT` binds tighter than the other set operations.
    fn intersection(&mut self) -> Checked<QueryBody> {
        self.set_operations(&["INTERSECT"], Self::simple_query)
    }

    fn set_operations(
        &mut self,
        operators: &[&'static str],
        operand: fn(&mut Self) -> Checked<QueryBody>,
    ) -> Checked<QueryBody> {
        let first = operand(self)?;
        let mut rest = Vec::new();
        loop {
            let operator = self.tokens.eat_any(operators);
            if operator.is_empty() {
                return Ok(if rest.is_empty() { first } else { QueryBody::Compound(first.into(), rest) });
            }
            if self.tokens.is("ALL") {
                return Err(invalid(format!(
                    "there is no {operator} ALL; number the equal rows on each side with row_number()"
                )));
            }
            self.tokens.eat("DISTINCT");
            rest.push((operator, operand(self)?));
        }
    }

    fn simple_query(&mut self) -> Checked<QueryBody> {
        if self.tokens.eat("(") {
            return Ok(QueryBody::Nested(self.closed(Self::query)?.into()));
        }
        if self.tokens.eat("VALUES") {
            let rows = self.separated(|this| {
                this.tokens.expect("(")?;
                this.closed(Self::expressions)
            })?;
            return Ok(QueryBody::Values(rows));
        }
        if self.tokens.is_any(&WRITES) {
            return Err(invalid(ONLY_SELECT));
        }
        self.tokens.expect("SELECT")?;
        Ok(QueryBody::Select(self.select()?))
    }

    fn select(&mut self) -> Checked<Box<Select>> {
        if self.tokens.is("DISTINCT ON") {
            return Err(invalid(
                "there is no DISTINCT ON; in a subquery, compute row_number() OVER (PARTITION BY ... ORDER BY ...), \
                 and keep the rows in which it is 1",
            ));
        }
        let is_distinct = self.tokens.eat_any(&["DISTINCT", "ALL"]) == "DISTINCT";
        let items = self.separated(Self::select_item)?;
        let from = if self.tokens.eat("FROM") { self.separated(Self::joined_tables)? } else { Vec::new() };
        let filter = self.clause("WHERE")?;
        let grouping = self.grouping()?;
        let having = self.clause("HAVING")?;
        let windows = self.named_windows()?;
        Ok(Box::new(Select { is_distinct, items, from, filter, grouping, having, windows }))
    }

    fn select_item(&mut self) -> Checked<SelectItem> {
        if self.tokens.eat("*") {
            return Ok(SelectItem::All(None));
        }
        if self.tokens.peek(1) == "." && self.tokens.peek(2) == "*" {
            let table = self.tokens.name()?;
            self.tokens.expect(". *")?;
            return Ok(SelectItem::All(Some(table)));
        }
        let start = self.tokens.at;
        let value = self.expression()?;
        let written = self.tokens.written_since(start).to_owned();
        let alias = self.alias()?;
        Ok(SelectItem::Value { value, alias, is_alias_quoted: self.tokens.follows_quoted_name(), written })
    }

    pub(super) fn alias(&mut self) -> Checked<Option<String>> {
        if self.tokens.eat("AS") {
            return self.tokens.label().map(Some);
        }
        // In PostgreSQL, `doc['key']` is a subscript.
        let next = self.tokens.peek(0);
        if !is_name(next) || next.starts_with('[') || self.tokens.is_any(&NO_ALIASES) {
            return Ok(None);
        }
        self.tokens.name().map(Some)
    }

    pub(super) fn clause(&mut self, keyword: &str) -> Checked<Option<Expression>> {
        if self.tokens.eat(keyword) { self.expression().map(Some) } else { Ok(None) }
    }

    fn grouping(&mut self) -> Checked<Grouping> {
        if !self.tokens.eat("GROUP BY") {
            return Ok(Grouping::Keys(Vec::new()));
        }
        if self.tokens.eat("RANGE (") {
            let range = self.range().map_err(|_| {
                invalid("expected GROUP BY RANGE(column) EVERY (number, unit[, offset][, 'zone'])")
            })?;
            if self.tokens.is("FILL") {
                return Err(invalid("FILL is not supported: join with a series of times instead"));
            }
            return Ok(range);
        }
        let keys = self.keys("GROUP BY", |this| {
            if this.tokens.is_any(&["ROLLUP (", "CUBE (", "GROUPING SETS"]) {
                return Err(invalid(
                    "there is no ROLLUP, CUBE or GROUPING SETS. Write one query for each level of grouping, and \
                     combine the queries with UNION ALL",
                ));
            }
            this.expression()
        })?;
        Ok(Grouping::Keys(keys))
    }

    fn keys<T>(&mut self, clause: &str, read: impl FnMut(&mut Self) -> Checked<T>) -> Checked<Vec<T>> {
        let keys = self.separated(read)?;
        if keys.len() > KEYS {
            return Err(invalid(format!("{clause} can have at most {KEYS} keys")));
        }
        Ok(keys)
    }

    fn range(&mut self) -> Checked<Grouping> {
        let time = self.closed(Self::column)?;
        self.tokens.expect("EVERY (")?;
        let count = self.tokens.integer()?;
        self.tokens.expect(",")?;
        let unit = self.tokens.name()?;
        let has_offset = !self.tokens.peek(1).starts_with('\'') && self.tokens.eat(",");
        let offset = if has_offset { self.tokens.integer()? } else { 0 };
        let has_zone = self.tokens.eat(",") && self.tokens.is_text();
        let zone = if has_zone { Some(unquoted(self.tokens.take())) } else { None };
        self.tokens.expect(")")?;
        Ok(Grouping::Range { time, count, unit, offset, zone })
    }

    pub(super) fn order_by(&mut self) -> Checked<Vec<SortKey>> {
        if !self.tokens.eat("ORDER BY") {
            return Ok(Vec::new());
        }
        self.keys("ORDER BY", |this| {
            let value = this.expression()?;
            let is_quoted = this.tokens.follows_quoted_name();
            let is_descending = this.tokens.eat_any(&["ASC", "DESC"]) == "DESC";
            let are_nulls_first = match this.tokens.eat_any(&["NULLS FIRST", "NULLS LAST"]) {
                "" => is_descending,
                phrase => phrase == "NULLS FIRST",
            };
            Ok(SortKey { value, is_quoted, is_descending, are_nulls_first })
        })
    }

    fn limits(&mut self, query: &mut Query) -> Checked<()> {
        query.offset = self.offset()?;
        if !self.tokens.eat_any(&["FETCH FIRST", "FETCH NEXT"]).is_empty() {
            let has_count = !self.tokens.is_any(&["ROW", "ROWS"]);
            query.limit =
                Some(if has_count { self.expression()? } else { Expression::Number("1".to_owned()) });
            if self.tokens.eat_any(&["ROW ONLY", "ROWS ONLY"]).is_empty() {
                return Err(invalid(
                    "expected FETCH FIRST n ROWS ONLY; instead of WITH TIES, filter by rank()",
                ));
            }
        } else if !self.tokens.eat("LIMIT ALL") {
            query.limit = self.clause("LIMIT")?;
        }
        if query.offset.is_some() {
            return Ok(());
        }
        // SQLite's `LIMIT offset, count`.
        if query.limit.is_some() && self.tokens.eat(",") {
            query.offset = query.limit.replace(self.expression()?);
        } else {
            query.offset = self.offset()?;
        }
        Ok(())
    }

    fn offset(&mut self) -> Checked<Option<Expression>> {
        let offset = self.clause("OFFSET")?;
        if offset.is_some() {
            self.tokens.eat_any(&["ROW", "ROWS"]);
        }
        Ok(offset)
    }
}
