//! Aggregates and window functions.

use query::SignatureKind;
use query::SqlType::{Bool, Long};

use super::calls::called_name;
use super::properties::{depends_on_order, is_ordered_set};
use super::sources::Source;
use super::spelling::{ATOM, Term, list, using};
use super::values::COMPARABLE;
use super::{Generator, Scope, Wanted};

/// The rows that a window function sees, and the windows that its query has named so far.
pub(super) struct Windows {
    pub(super) scope: Scope,
    /// A list of values that together differ between any two rows.
    pub(super) identity: String,
    pub(super) named: Vec<String>,
}

impl Windows {
    pub(super) fn clause(&self) -> String {
        if self.named.is_empty() { String::new() } else { format!(" WINDOW {}", self.named.join(", ")) }
    }
}

impl Generator {
    /// A few aggregates of any types.
    pub(super) fn aggregates(&mut self, source: &Source) -> Vec<Term> {
        let mut terms = vec![Term::new("count(*)".to_owned(), Long, ATOM)];
        for _ in 0..self.between(1, 4) {
            let wanted = Wanted { kind: self.pick(COMPARABLE), depth: self.between(0, 1), is_exact: false };
            terms.extend(self.any_aggregate(&source.scope, &source.identity, wanted));
        }
        terms
    }

    pub(super) fn any_aggregate(&mut self, scope: &Scope, identity: &str, wanted: Wanted) -> Option<Term> {
        let row = self.any_row(&[SignatureKind::Aggregate], wanted)?;
        Some(self.aggregate(row, scope, identity, wanted))
    }

    pub(super) fn aggregate(&mut self, row: usize, scope: &Scope, identity: &str, wanted: Wanted) -> Term {
        let arguments = self.arguments(row, scope, wanted);
        let listed = list(&arguments);
        let inside = if is_ordered_set(self.signatures[row]) {
            format!("{}) WITHIN GROUP (ORDER BY {}", list(&arguments[1..]), arguments[0].sql)
        } else if depends_on_order(self.signatures[row]) {
            format!("{listed} ORDER BY {}", self.total_order(scope, identity))
        } else if arguments.len() == 1 && wanted.depth == 0 && self.once_in(4) {
            format!("DISTINCT {listed}")
        } else {
            listed
        };
        self.over_rows(row, scope, &inside, "", wanted)
    }

    pub(super) fn any_window_function(&mut self, windows: &mut Windows) -> Term {
        let wanted = Wanted { kind: self.pick(COMPARABLE), depth: self.between(0, 1), is_exact: false };
        match self.any_row(&[SignatureKind::Aggregate, SignatureKind::Window], wanted) {
            Some(row) if !is_ordered_set(self.signatures[row]) && !self.once_in(5) => {
                self.window_function(row, windows, wanted)
            }
            _ => self.neighbour(windows, wanted),
        }
    }

    pub(super) fn window_function(&mut self, row: usize, windows: &mut Windows, wanted: Wanted) -> Term {
        let arguments = self.arguments(row, &windows.scope, wanted);
        let window = self.window(windows, depends_on_order(self.signatures[row]));
        self.over_rows(row, &windows.scope, &list(&arguments), &window, wanted)
    }

    fn over_rows(&mut self, row: usize, scope: &Scope, inside: &str, window: &str, wanted: Wanted) -> Term {
        let signature = self.signatures[row];
        let is_aggregate = signature.kind == SignatureKind::Aggregate;
        let inside = if is_aggregate && inside.is_empty() { "*" } else { inside };
        let mut sql = format!("{}({inside})", called_name(signature));
        // The terms that a window sees may be aggregates, which a filter cannot have.
        if is_aggregate && (window.is_empty() || scope.terms.is_empty()) && self.once_in(5) {
            sql = format!("{sql} FILTER (WHERE {})", self.exact(scope, Bool, 1).sql);
        }
        sql.push_str(window);
        self.result(row, Term::new(using(row, &sql), wanted.kind, ATOM), wanted)
    }

    /// `lag` or `lead`.
    fn neighbour(&mut self, windows: &mut Windows, wanted: Wanted) -> Term {
        let value = self.key(&windows.scope, wanted.kind, wanted.depth);
        let mut inside = self.with_own_type(value).sql;
        if self.once_in(2) {
            inside = format!("{inside}, {}", self.pick(&[0, 1, 2, -1, -2, 30]));
            if self.once_in(2) {
                inside = format!("{inside}, {}", self.alternative(&windows.scope, wanted.kind, 0, true).sql);
            }
        }
        let sql = format!("{}({inside}){}", self.pick(&["lag", "lead"]), self.window(windows, true));
        Term::new(sql, wanted.kind, ATOM)
    }

    /// The `OVER` of a call.
    fn window(&mut self, windows: &mut Windows, needs_total_order: bool) -> String {
        let scope = &windows.scope;
        let mut parts = Vec::new();
        if self.once_in(2) {
            parts.push(format!("PARTITION BY {}", self.any_key(scope).sql));
        }
        let mut frame = String::new();
        if needs_total_order || self.once_in(3) {
            parts.push(format!("ORDER BY {}", self.total_order(scope, &windows.identity)));
            if self.once_in(2) {
                let unit = self.pick(&["ROWS", "ROWS", "GROUPS"]);
                frame = self.frame(unit, &["1", "2"]);
            }
        } else if !scope.tables.is_empty() && self.once_in(3) {
            let (column, distances) = self.pick(&[
                ("qty", ["1", "5"]),
                ("id", ["0", "3"]),
                ("price", ["0.20", "7"]),
                ("weight", ["0.5", "2"]),
            ]);
            parts.push(format!("ORDER BY {}.{column}{}", scope.tables[0], self.direction()));
            frame = self.frame("RANGE", &distances);
        } else if !self.once_in(3) {
            parts.push(format!("ORDER BY {}{}", self.any_key(scope).sql, self.direction()));
            if self.once_in(2) {
                frame = self.frame("GROUPS", &["0", "1"]);
            }
        }
        let definition = parts.join(" ");
        if !self.once_in(3) {
            return format!(" OVER ({definition}{frame})");
        }
        let name = format!("w{}", windows.named.len());
        if frame.is_empty() || self.once_in(2) {
            windows.named.push(format!("{name} AS ({definition}{frame})"));
            format!(" OVER {name}")
        } else {
            windows.named.push(format!("{name} AS ({definition})"));
            format!(" OVER ({name}{frame})")
        }
    }

    fn frame(&mut self, unit: &str, distances: &[&str]) -> String {
        let (before, after) = (self.pick(distances), self.pick(distances));
        match self.between(1, 7) {
            1 => format!(" {unit} {before} PRECEDING"),
            2 => format!(" {unit} BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"),
            3 => format!(" {unit} BETWEEN CURRENT ROW AND {after} FOLLOWING"),
            4 => format!(" {unit} BETWEEN UNBOUNDED PRECEDING AND {before} PRECEDING"),
            5 => format!(" {unit} BETWEEN {after} FOLLOWING AND UNBOUNDED FOLLOWING"),
            _ => format!(" {unit} BETWEEN {before} PRECEDING AND {after} FOLLOWING"),
        }
    }

    /// What follows `ORDER BY`, so that no two rows are equal.
    pub(super) fn total_order(&mut self, scope: &Scope, identity: &str) -> String {
        let mut keys: Vec<_> =
            (0..self.between(0, 2)).map(|_| self.any_key(scope).sql + self.direction()).collect();
        keys.push(format!("{identity}{}", self.direction()));
        keys.join(", ")
    }

    pub(super) fn direction(&mut self) -> &'static str {
        self.pick(&[
            "",
            "",
            "",
            " ASC",
            " DESC",
            " DESC",
            " NULLS FIRST",
            " DESC NULLS LAST",
            " ASC NULLS LAST",
        ])
    }
}
