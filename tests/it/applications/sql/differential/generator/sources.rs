//! What a query selects from: tables, joins, subqueries, `WITH` and `VALUES`.

use query::SqlType::{Bool, Decimal, Integer, Long, Text, Time};

use super::spelling::{AND, ATOM, Term, list};
use super::values::COMPARABLE;
use super::{Generator, Scope};

pub(super) struct Source {
    /// Stands before the query.
    pub(super) with: String,
    /// Follows `FROM`.
    pub(super) from: String,
    pub(super) scope: Scope,
    /// A list of values that together differ between any two rows.
    pub(super) identity: String,
}

impl Generator {
    pub(super) fn source(&mut self) -> Source {
        match self.between(1, 12) {
            1..=3 => self.joins(),
            4 => self.join_using(),
            5 | 6 => self.derived_table(),
            7 if self.once_in(2) => self.recursion(),
            7 => self.values(),
            _ => self.table("items"),
        }
    }

    pub(super) fn table(&mut self, name: &str) -> Source {
        let alias = self.alias();
        let from = format!("{name} {}{alias}", self.pick(&["", "AS "]));
        Source { with: String::new(), from, scope: Scope::of(&alias), identity: format!("{alias}.id") }
    }

    fn joins(&mut self) -> Source {
        let count = self.pick(&[1, 1, 2]);
        let mut source = self.table(if count == 1 { "items" } else { "lots" });
        // An `ON` cannot refer to the tables before a comma.
        let mut joined = source.scope.clone();
        for _ in 0..count {
            let next = self.table("lots");
            let join = self.pick(&[
                ",",
                " CROSS JOIN",
                " JOIN",
                " INNER JOIN",
                " LEFT JOIN",
                " LEFT OUTER JOIN",
                " RIGHT JOIN",
                " FULL JOIN",
            ]);
            let mut conditions = Vec::new();
            if join == " FULL JOIN" {
                // PostgreSQL needs an equality of both sides.
                let column = self.pick(&["id", "place", "qty", "price", "name", "ts"]);
                conditions.push(format!("{}.{column} = {}.{column}", joined.tables[0], next.scope.tables[0]));
            } else if !matches!(join, "," | " CROSS JOIN") {
                let comparison = self.pick(&["=", "=", "=", "<"]);
                conditions.push(self.link(&joined, comparison, &next.scope));
            }
            if join == "," {
                joined.tables.clear();
            }
            joined.tables.extend_from_slice(&next.scope.tables);
            if !conditions.is_empty() && self.once_in(3) {
                let condition = self.exact(&joined, Bool, 1);
                conditions.push(self.operand(&condition, AND + 1));
            }
            let on = if conditions.is_empty() { "" } else { " ON " };
            source.from = format!("{}{join} {}{on}{}", source.from, next.from, conditions.join(" AND "));
            source.identity = format!("{}, {}", source.identity, next.identity);
            source.scope.tables.extend(next.scope.tables);
        }
        source
    }

    fn join_using(&mut self) -> Source {
        let (left, right) = (self.table("items"), self.table("lots"));
        let join = self.pick(&["JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"]);
        let (column, kind) =
            self.pick(&[("id", Long), ("qty", Integer), ("price", Decimal), ("name", Text), ("ts", Time)]);
        let tables = [left.scope.tables, right.scope.tables].concat();
        Source {
            with: String::new(),
            from: format!("{} {join} {} USING ({column})", left.from, right.from),
            scope: Scope { tables, terms: vec![Term::new(column.to_owned(), kind, ATOM)] },
            identity: format!("{}, {}", left.identity, right.identity),
        }
    }

    /// A subquery in `FROM` or in `WITH`.
    fn derived_table(&mut self) -> Source {
        let table = self.table("items");
        let filter = self.filter(&table.scope);
        let (identity, scope, grouping) = if self.once_in(2) {
            (table.identity.clone(), table.scope.clone(), String::new())
        } else {
            let key = self.any_key(&table.scope);
            let scope = Scope { tables: Vec::new(), terms: self.aggregates(&table) };
            (format!("min({})", table.identity), scope, format!(" GROUP BY {}", key.sql))
        };
        let mut columns = scope.terms.clone();
        for _ in 0..self.between(2, 4) {
            let kind = self.pick(COMPARABLE);
            columns.push(self.key(&scope, kind, 1));
        }
        let limit = if self.once_in(4) { " ORDER BY 1 DESC LIMIT 9" } else { "" };
        let query =
            format!("SELECT {identity}, {} FROM {}{filter}{grouping}{limit}", list(&columns), table.from);
        self.named(&query, &columns)
    }

    fn values(&mut self) -> Source {
        let none = Scope::default();
        let kinds = [self.pick(COMPARABLE), self.pick(&[Integer, Long, Text, Time])];
        let first = [self.constant(kinds[0]), self.constant(kinds[1])];
        let mut rows = vec![format!("(CAST(1 AS BIGINT), {})", list(&first))];
        for number in 2..=self.between(2, 5) {
            // The first column repeats its value, since another that is equal might have another text.
            rows.push(format!(
                "({number}, {}, {})",
                first[0].sql,
                self.alternative(&none, kinds[1], 0, true).sql
            ));
        }
        self.named(&format!("VALUES {}", rows.join(", ")), &first)
    }

    /// Names the columns of a query: `id`, and then `c0`, `c1` and so on for `columns`.
    fn named(&mut self, query: &str, columns: &[Term]) -> Source {
        let alias = self.alias();
        let identity = format!("{alias}.id");
        let mut names = "id".to_owned();
        let mut terms = vec![Term::new(identity.clone(), Long, ATOM)];
        for (index, column) in columns.iter().enumerate() {
            names = format!("{names}, c{index}");
            terms.push(Term::new(format!("{alias}.c{index}"), column.kind, ATOM).exact_if(column.is_exact));
        }
        let (with, from) = if self.once_in(2) {
            (format!("WITH {alias} ({names}) AS ({query}) "), alias)
        } else {
            (String::new(), format!("({query}) AS {alias} ({names})"))
        };
        Source { with, from, scope: Scope { tables: Vec::new(), terms }, identity }
    }

    fn recursion(&mut self) -> Source {
        let (kind, first, next) = self.pick(&[
            (Integer, "1", "v * -3 + n"),
            (Decimal, "100.00", "round(v * 1.035, 2)"),
            (Decimal, "0.5", "v * 1.5"),
            (Text, "CAST('é' AS TEXT)", "v || n"),
            (Time, "TIMESTAMPTZ '2024-01-31 12:00'", "v + INTERVAL '1 month'"),
        ]);
        let (alias, union, rows) = (self.alias(), self.pick(&["UNION", "UNION ALL"]), self.between(1, 8));
        let step = format!("SELECT n + 1, {next} FROM {alias} WHERE n < {rows}");
        let terms =
            vec![Term::new(format!("{alias}.n"), Integer, ATOM), Term::new(format!("{alias}.v"), kind, ATOM)];
        Source {
            with: format!("WITH RECURSIVE {alias} (n, v) AS (SELECT 1, {first} {union} {step}) "),
            identity: format!("{alias}.n"),
            from: alias,
            scope: Scope { tables: Vec::new(), terms },
        }
    }
}
