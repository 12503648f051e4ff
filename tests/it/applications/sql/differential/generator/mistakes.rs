//! Queries that are ill-typed or ill-grouped. Each is small, so that nothing else in it can be the reason for a refusal.

use query::SignatureKind;
use query::SqlType::{self, Blob, Bool, Decimal, Double, Integer, Interval, Json, Long, Text, Time};

use super::spelling::{OTHER, Term, finish};
use super::values::{COMPARABLE, family};
use super::{Generated, Generator, Scope, Wanted};

/// Pairs that do not go together, not even as an extension.
const MISMATCHES: &[(SqlType, &[SqlType])] = &[
    (Bool, &[Integer, Decimal, Double, Text, Time]),
    (Integer, &[Text, Time, Blob, Interval, Json]),
    (Long, &[Bool, Text, Time]),
    (Decimal, &[Text, Time, Interval]),
    (Double, &[Text, Time, Blob]),
    (Time, &[Interval, Blob]),
];

impl Generator {
    pub(super) fn mistake(&mut self) -> Generated {
        let table = self.table("items");
        let (from, scope) = (&table.from, &table.scope);
        let sql = match self.between(1, 4) {
            1 => self.ill_grouped(from, scope),
            2 => format!("SELECT {} FROM {from}", self.call_without_row(scope)),
            _ => self.mismatch(from, scope),
        };
        Generated { evaluates_everything: true, is_mistake: true, ..finish(&sql, false) }
    }

    /// A value that depends on the row.
    fn column(&mut self, scope: &Scope, kind: SqlType) -> Term {
        loop {
            let term = self.leaf(scope, kind, true);
            if term.sql.contains(&scope.tables[0]) {
                return term;
            }
        }
    }

    fn mismatch(&mut self, from: &str, scope: &Scope) -> String {
        let (kind, others) = self.pick(MISMATCHES);
        let other_kind = self.pick(others);
        let (one, another) = (self.column(scope, kind), self.column(scope, other_kind));
        let mut pair = [self.operand(&one, OTHER), self.operand(&another, OTHER)];
        let misfit = pair[usize::from(kind == Bool)].clone();
        if self.once_in(2) {
            pair.reverse();
        }
        let [a, b] = pair;
        let expression = match self.between(1, 12) {
            1 => return format!("SELECT {a} FROM {from} UNION SELECT {b} FROM {from}"),
            2 => return format!("SELECT 1 FROM {from} WHERE {misfit}"),
            3 => format!("{} {misfit}", self.pick(&["NOT", "true AND", "false OR"])),
            4 => format!("CASE WHEN {misfit} THEN 1 END"),
            5 => format!("{} {} 'none'", one.sql, self.pick(&["=", ">"])),
            6 => format!("{a} IN ({b})"),
            7 => format!("{a} IN (SELECT {b})"),
            8 => format!("{}({a}, {b})", self.pick(&["coalesce", "greatest", "nullif"])),
            9 => format!("CASE WHEN {}.id > 3 THEN {a} ELSE {b} END", scope.tables[0]),
            _ => format!("{a} {} {b}", self.pick(&["=", "<", "IS DISTINCT FROM"])),
        };
        format!("SELECT {expression} FROM {from}")
    }

    /// Calls a function or an operator with an argument of a type that none of its rows has there.
    fn call_without_row(&mut self, scope: &Scope) -> String {
        loop {
            let row = self.random.index(self.signatures.len());
            let signature = self.signatures[row];
            let is_scalar = matches!(signature.kind, SignatureKind::Function | SignatureKind::Operator);
            if !is_scalar
                || signature.is_extension
                || signature.parameters.is_empty()
                || signature.name == "extract"
            {
                continue;
            }
            let index = self.random.index(signature.parameters.len());
            // Results show these as numbers or truth values, so they are not even taken as text.
            let kind = self.pick(&[Bool, Integer, Double]);
            let mut namesakes = self.signatures.iter().filter(|other| other.name == signature.name);
            let may_fit = namesakes.any(|other| match other.parameter(index) {
                Some(parameter) => family(kind).contains(&parameter) || parameter >= SqlType::Extracted,
                None => false,
            });
            if !may_fit {
                let wanted = Wanted { kind: signature.result, depth: 0, is_exact: true };
                let mut arguments = self.arguments(row, scope, wanted);
                if let Some(argument) = arguments.get_mut(index) {
                    *argument = self.column(scope, kind);
                    return self.spell(signature, &arguments).0;
                }
            }
        }
    }

    fn ill_grouped(&mut self, from: &str, scope: &Scope) -> String {
        let kind = self.pick(COMPARABLE);
        let loose = self.column(scope, kind).sql;
        let key = format!("{}.place % 2", scope.tables[0]);
        match self.between(1, 9) {
            1 => format!("SELECT {loose}, count(*) FROM {from}"),
            2 => format!("SELECT {key} FROM {from} GROUP BY 1 HAVING {loose} IS NULL"),
            3 => format!("SELECT {key} FROM {from} GROUP BY 1 ORDER BY {loose}"),
            4 => format!("SELECT count({loose}) OVER () FROM {from} GROUP BY {key}"),
            5 => format!("SELECT (SELECT {loose}) FROM {from} GROUP BY {key}"),
            6 => format!("SELECT DISTINCT {key} FROM {from} ORDER BY {loose}"),
            7 => format!("SELECT 1 FROM {from} WHERE count({loose}) > 0"),
            8 => format!("SELECT max(count({loose})) FROM {from} GROUP BY {key}"),
            _ => format!("SELECT {key}, {loose} FROM {from} GROUP BY {key}"),
        }
    }
}
