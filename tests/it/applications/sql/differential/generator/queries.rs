//! Whole queries.

use query::SignatureKind;
use query::SqlType::{self, Any, Bool, Interval, Json};

use super::calls::called_name;
use super::groups::Windows;
use super::properties::{is_ordered_set, kinds_for_any};
use super::spelling::{Term, finish, list, using};
use super::values::{COMPARABLE, ITEMS};
use super::{Generated, Generator, Scope, Wanted};

impl Generator {
    /// A query that is little more than a call of this row of the table of functions.
    pub(in super::super) fn query_around(&mut self, row: usize) -> Generated {
        self.aliases = 0;
        let signature = self.signatures[row];
        let kind =
            if signature.result == Any { self.pick(&kinds_for_any(signature)) } else { signature.result };
        let wanted = Wanted { kind, depth: self.pick(&[0, 0, 1]), is_exact: false };
        let table = self.table("items");
        let (from, id) = (&table.from, &table.identity);
        // An error in any row hides the results of the others.
        let filter = match self.between(1, 3) {
            1 => String::new(),
            2 => format!(" WHERE {id} <= {}", self.between(1, 6)),
            _ => format!(" WHERE {id} = {}", self.between(1, ITEMS)),
        };
        let sql = match signature.kind {
            SignatureKind::Aggregate if is_ordered_set(signature) || !self.once_in(3) => {
                let call = self.aggregate(row, &table.scope, id, wanted);
                let key = self.any_key(&table.scope);
                format!("SELECT {} FROM {from} GROUP BY {}", call.sql, key.sql)
            }
            SignatureKind::Aggregate | SignatureKind::Window => {
                let mut windows =
                    Windows { scope: table.scope.clone(), identity: id.clone(), named: Vec::new() };
                let call = self.window_function(row, &mut windows, wanted);
                format!("SELECT {id}, {} FROM {from}{}", call.sql, windows.clause())
            }
            SignatureKind::Table { .. } => {
                let arguments = self.arguments(row, &table.scope, Wanted { depth: 0, ..wanted });
                let call = using(row, &format!("{}({})", called_name(signature), list(&arguments)));
                format!("SELECT {id}, members.* FROM {from}, {call} AS members{filter}")
            }
            _ => {
                let call = self.call(row, &table.scope, wanted);
                let query = finish(&format!("SELECT {id}, {} FROM {from}{filter}", call.sql), false);
                return Generated { evaluates_everything: wanted.depth == 0, ..query };
            }
        };
        finish(&sql, false)
    }

    pub(in super::super) fn any_query(&mut self) -> Generated {
        self.aliases = 0;
        match self.between(1, 12) {
            1 => self.mistake(),
            2 => self.set_operations(),
            3 => self.distinct(),
            4..=6 => self.grouped(),
            _ => self.ungrouped(),
        }
    }

    pub(super) fn filter(&mut self, scope: &Scope) -> String {
        if self.once_in(2) {
            return String::new();
        }
        let depth = self.between(0, 1);
        format!(" WHERE {}", self.condition(scope, depth).sql)
    }

    fn ungrouped(&mut self) -> Generated {
        let source = self.source();
        let clauses = format!("FROM {}{}", source.from, self.filter(&source.scope));
        self.select(&source.with, Vec::new(), &clauses, source.scope, &source.identity)
    }

    fn grouped(&mut self) -> Generated {
        let source = self.source();
        let mut clauses = format!("FROM {}{}", source.from, self.filter(&source.scope));
        let keys: Vec<_> = (0..self.pick(&[0, 1, 1, 1, 2])).map(|_| self.any_key(&source.scope)).collect();
        let (mut columns, mut references) = (Vec::new(), Vec::new());
        for (index, key) in keys.iter().enumerate() {
            columns.push(format!("{} AS k{index}", key.sql));
            references.push(self.pick(&[key.sql.clone(), (index + 1).to_string(), format!("k{index}")]));
        }
        if !keys.is_empty() {
            clauses = format!("{clauses} GROUP BY {}", references.join(", "));
        }
        let aggregates = self.aggregates(&source);
        columns.push(aggregates.last().unwrap().sql.clone());
        let scope = Scope { tables: Vec::new(), terms: [keys.clone(), aggregates].concat() };
        if self.once_in(3) {
            clauses = format!("{clauses} HAVING {}", self.condition(&scope, 0).sql);
        }
        let identity = if keys.is_empty() { "count(*)".to_owned() } else { list(&keys) };
        self.select(&source.with, columns, &clauses, scope, &identity)
    }

    /// Adds columns, windows, an order and a limit.
    fn select(
        &mut self,
        with: &str,
        mut columns: Vec<String>,
        clauses: &str,
        mut scope: Scope,
        identity: &str,
    ) -> Generated {
        let mut windows = Windows { scope: scope.clone(), identity: identity.to_owned(), named: Vec::new() };
        for _ in 0..self.pick(&[0, 0, 0, 0, 1, 2]) {
            let term = self.any_window_function(&mut windows);
            columns.push(term.sql.clone());
            scope.terms.push(term);
        }
        let mut order = Vec::new();
        for _ in 0..self.between(1, 2) {
            let kind = self.kind_of_column(&scope);
            let wanted = Wanted { kind, depth: self.between(1, 3), is_exact: false };
            let term = self.expression(&scope, wanted);
            let position = columns.len() + 1;
            columns.push(format!("{} AS v{position}", term.sql));
            if term.is_exact && kind != Json && self.once_in(3) {
                order.push(format!("{}{position}{}", self.pick(&["", "v"]), self.direction()));
            }
        }
        let sql = format!("{with}SELECT {} {clauses}{}", columns.join(", "), windows.clause());
        if self.once_in(2) {
            return finish(&sql, false);
        }
        order.push(self.total_order(&scope, identity));
        finish(&format!("{sql} ORDER BY {}{}", order.join(", "), self.limit()), true)
    }

    /// Prefers the types of the scope's aggregates and the like, so that expressions are built on them.
    fn kind_of_column(&mut self, scope: &Scope) -> SqlType {
        if !scope.terms.is_empty() && !self.once_in(4) {
            self.pick(&scope.terms).kind
        } else if self.once_in(20) {
            Json
        } else {
            self.pick(COMPARABLE)
        }
    }

    fn distinct(&mut self) -> Generated {
        let source = self.source();
        let keys: Vec<_> = (0..self.between(1, 2)).map(|_| self.any_key(&source.scope)).collect();
        let filter = self.filter(&source.scope);
        let sql = format!("{}SELECT DISTINCT {} FROM {}{filter}", source.with, list(&keys), source.from);
        self.ordered_by_all(&sql, keys.len())
    }

    fn set_operations(&mut self) -> Generated {
        // Decimals are compared by value, so it does not matter which of two equal ones is kept. Intervals are not.
        let mut kinds: Vec<_> = (0..self.between(1, 2)).map(|_| self.pick(COMPARABLE)).collect();
        kinds.retain(|kind| *kind != Interval);
        if kinds.is_empty() {
            kinds.push(Bool);
        }
        let mut sql = self.operand_of_set(&kinds, false);
        for _ in 0..self.between(1, 3) {
            let operator = self.pick(&["UNION", "UNION", "UNION ALL", "INTERSECT", "EXCEPT"]);
            // Two quoted literals that meet each other first would be text.
            let operand = self.operand_of_set(&kinds, operator != "INTERSECT");
            sql = if self.once_in(8) {
                format!("({sql}) {operator} ({operand})")
            } else {
                format!("{sql} {operator} {operand}")
            };
        }
        self.ordered_by_all(&sql, kinds.len())
    }

    fn operand_of_set(&mut self, kinds: &[SqlType], may_adapt: bool) -> String {
        let name = self.pick(&["items", "lots"]);
        let table = self.table(name);
        let mut columns = Vec::<Term>::new();
        for kind in kinds {
            let depth = self.between(0, 1);
            columns.push(if may_adapt {
                self.alternative(&table.scope, *kind, depth, true)
            } else {
                self.exact(&table.scope, *kind, depth)
            });
        }
        format!("SELECT {} FROM {}{}", list(&columns), table.from, self.filter(&table.scope))
    }

    fn ordered_by_all(&mut self, sql: &str, columns: usize) -> Generated {
        if self.once_in(2) {
            return finish(sql, false);
        }
        let keys: Vec<_> = (1..=columns).map(|position| format!("{position}{}", self.direction())).collect();
        finish(&format!("{sql} ORDER BY {}{}", keys.join(", "), self.limit()), true)
    }

    fn limit(&mut self) -> &'static str {
        if self.once_in(2) {
            return "";
        }
        self.pick(&[
            " LIMIT 1",
            " LIMIT 5",
            " LIMIT ALL",
            " LIMIT 4 OFFSET 2",
            " OFFSET 1",
            " FETCH FIRST ROW ONLY",
            " OFFSET 1 ROW FETCH NEXT 3 ROWS ONLY",
        ])
    }
}
