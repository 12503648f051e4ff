//! The forms of expressions that have no row in the table of functions.

use query::SqlType::{self, Bool, Double, Json, Long, Quotient};

use super::spelling::{AND, ATOM, COMPARISON, IS, LIKE, NOT, OR, OTHER, Term, either, list};
use super::values::{COMPARABLE, family, up_to};
use super::{Generator, Scope, Wanted};

const COMPARISONS: &[&str] = &["=", "=", "<>", "!=", "<", "<=", ">", ">="];

impl Generator {
    /// A truth value whose operands have this depth.
    pub(super) fn condition(&mut self, scope: &Scope, depth: usize) -> Term {
        let not = self.pick(&["", "", "NOT "]);
        let comparison = self.pick(COMPARISONS);
        let (sql, level) = match self.between(1, 10) {
            1 | 2 => {
                let (word, level) = self.pick(&[("AND", AND), ("OR", OR)]);
                let (left, right) = (self.exact(scope, Bool, depth + 1), self.exact(scope, Bool, depth));
                (format!("{} {word} {}", self.operand(&left, level), self.operand(&right, level + 1)), level)
            }
            3 => {
                let term = self.exact(scope, Bool, depth);
                if self.once_in(2) {
                    (format!("NOT {}", self.operand(&term, NOT)), NOT)
                } else {
                    let word = self.pick(&["TRUE", "FALSE", "UNKNOWN"]);
                    (format!("{} IS {not}{word}", self.operand(&term, IS + 1)), IS)
                }
            }
            4 if self.once_in(2) => {
                let (_, clauses) = self.subquery_clauses(scope, depth);
                (format!("{not}EXISTS (SELECT {} {clauses})", self.pick(&["1", "*"])), NOT)
            }
            4 => {
                // No inexact value is near this bound.
                let kind = self.pick(&[Quotient, Double]);
                let term = self.expression(scope, Wanted { kind, depth, is_exact: false });
                (format!("{} {comparison} 0.8164321", self.operand(&term, LIKE)), COMPARISON)
            }
            _ => self.test_of_a_value(scope, depth, not, comparison),
        };
        Term::new(sql, Bool, level)
    }

    fn test_of_a_value(&mut self, scope: &Scope, depth: usize, not: &str, comparison: &str) -> (String, u8) {
        let kind = self.pick(COMPARABLE);
        let (term, other) = (self.exact(scope, kind, depth), self.comparable(scope, kind, depth));
        let (left, right) = (self.operand(&term, OTHER), self.operand(&other, OTHER));
        match self.between(1, 12) {
            1 => (format!("{} IS {not}NULL", self.operand(&term, IS + 1)), IS),
            2 => (format!("{} IS {not}DISTINCT FROM {right}", self.operand(&term, IS + 1)), IS),
            3 => {
                let high = self.comparable(scope, kind, depth);
                let (low, high) = (self.restricted_operand(&other), self.operand(&high, OTHER));
                (format!("{left} {not}BETWEEN {low} AND {high}"), LIKE)
            }
            4 => {
                // A quoted literal takes the common type of the whole list, so it must not be narrower.
                let mut members = vec![other];
                members.extend((0..self.between(0, 2)).map(|_| self.alternative(scope, kind, depth, true)));
                (format!("{left} {not}IN ({})", list(&members)), LIKE)
            }
            5 | 6 => {
                let (inner, clauses) = self.subquery_clauses(scope, depth);
                let other_kind = self.pick(&family(kind));
                let subquery = format!("(SELECT {} {clauses})", self.exact(&inner, other_kind, depth).sql);
                match self.pick(&["IN", "IN", "= ANY", "<> ALL"]) {
                    "IN" => (format!("{left} {not}IN {subquery}"), LIKE),
                    quantifier => (format!("{left} {quantifier} {subquery}"), COMPARISON),
                }
            }
            7 => {
                let kind = self.pick(COMPARABLE);
                let (second, other_second) =
                    (self.exact(scope, kind, depth), self.comparable(scope, kind, depth));
                (format!("({left}, {}) {comparison} ({right}, {})", second.sql, other_second.sql), COMPARISON)
            }
            8 => (format!("{right} {comparison} {}", self.operand(&term, LIKE)), COMPARISON),
            _ => (format!("{} {comparison} {right}", self.operand(&term, LIKE)), COMPARISON),
        }
    }

    /// Something that a value of the type can be compared with.
    fn comparable(&mut self, scope: &Scope, kind: SqlType, depth: usize) -> Term {
        match self.between(1, 4) {
            1 => self.untyped(kind),
            2 => self.exact(scope, kind, depth),
            _ => {
                let other = self.pick(&family(kind));
                self.exact(scope, other, depth)
            }
        }
    }

    /// Something that takes the type if it is an alternative to a value of it.
    pub(super) fn alternative(&mut self, scope: &Scope, kind: SqlType, depth: usize, is_exact: bool) -> Term {
        if self.once_in(5) {
            return self.untyped(kind);
        }
        let kind = if self.once_in(2) { kind } else { self.pick(&up_to(kind)) };
        self.expression(scope, Wanted { kind, depth, is_exact })
    }

    /// A choice among values, whose operands have the wanted depth.
    pub(super) fn alternatives(&mut self, scope: &Scope, wanted: Wanted) -> Term {
        let Wanted { kind, depth, is_exact } = wanted;
        let mut values = [self.expression(scope, wanted), self.alternative(scope, kind, depth, is_exact)];
        if self.once_in(2) {
            values.reverse();
        }
        let (first, second) = (&values[0].sql, &values[1].sql);
        let sql = match self.between(1, 9) {
            1 if kind != Json => format!("{}({first}, {second})", self.pick(&["greatest", "least"])),
            2 if kind != Json => {
                let value = self.exact(scope, kind, depth);
                format!("nullif({}, {})", value.sql, self.alternative(scope, kind, depth, true).sql)
            }
            3 => {
                let compared = self.pick(COMPARABLE);
                let (subject, other) =
                    (self.exact(scope, compared, depth), self.comparable(scope, compared, depth));
                format!("CASE {} WHEN {} THEN {first} ELSE {second} END", subject.sql, other.sql)
            }
            4 | 5 => {
                let (one, another) = (self.condition(scope, depth).sql, self.exact(scope, Bool, depth).sql);
                match self.between(1, 4) {
                    1 => format!("CASE WHEN {one} THEN {first} WHEN {another} THEN {second} END"),
                    2 => either(
                        &format!("iif({one}, {first}, {second})"),
                        &format!("CASE WHEN {one} THEN {first} ELSE {second} END"),
                    ),
                    _ => format!("CASE WHEN {one} THEN {first} ELSE {second} END"),
                }
            }
            6 | 7 => self.scalar_subquery(scope, wanted),
            8 => format!("{}({first}, {second})", either("ifnull", "coalesce")),
            _ => {
                format!("coalesce({first}, {second}, {})", self.alternative(scope, kind, depth, is_exact).sql)
            }
        };
        Term::new(sql, kind, ATOM).exact_if(is_exact)
    }

    fn scalar_subquery(&mut self, scope: &Scope, wanted: Wanted) -> String {
        let (inner, clauses) = self.subquery_clauses(scope, wanted.depth);
        let id = format!("{}.id", inner.tables[0]);
        if self.once_in(2)
            && let Some(aggregate) = self.any_aggregate(&inner, &id, wanted)
        {
            return format!("(SELECT {} {clauses})", aggregate.sql);
        }
        let value = self.expression(&inner, wanted).sql;
        if self.once_in(20) {
            // It is an error if this has several rows.
            return format!("(SELECT {value} {clauses})");
        }
        format!("(SELECT {value} {clauses} ORDER BY {} LIMIT 1)", self.total_order(&inner, &id))
    }

    /// The scope of a subquery's own table, and its `FROM` and `WHERE`, which often refer to the outer tables.
    fn subquery_clauses(&mut self, outer: &Scope, depth: usize) -> (Scope, String) {
        let alias = self.alias();
        let inner = Scope::of(&alias);
        let outer = Scope { tables: outer.tables.clone(), terms: Vec::new() };
        let mut conditions = Vec::new();
        if !self.once_in(3) {
            let comparison = self.pick(&["=", "=", "=", "<", "<>"]);
            conditions.push(self.link(&inner, comparison, &outer));
        }
        if conditions.is_empty() || self.once_in(3) {
            let both = Scope { tables: [inner.tables.clone(), outer.tables].concat(), terms: Vec::new() };
            let condition = self.exact(&both, Bool, depth);
            conditions.push(self.operand(&condition, AND + 1));
        }
        (inner, format!("FROM lots {alias} WHERE {}", conditions.join(" AND ")))
    }

    /// Compares a value of one scope with a value of another.
    pub(super) fn link(&mut self, one: &Scope, comparison: &str, another: &Scope) -> String {
        let kind = if self.once_in(4) { Long } else { self.pick(COMPARABLE) };
        let other_kind = if self.once_in(3) { self.pick(&family(kind)) } else { kind };
        let (left, right) = (self.leaf(one, kind, true), self.leaf(another, other_kind, true));
        format!("{} {comparison} {}", self.operand(&left, OTHER), self.operand(&right, OTHER))
    }
}
