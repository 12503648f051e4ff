//! Chooses arguments with which a call takes a certain row of the table of functions.

use query::SqlType::{
    self, Any, AnyAsJson, AnyAsText, Blob, Bool, Date, Decimal, Double, Extracted, Integer, Json, Long,
    Quotient, Text, Time,
};
use query::{Signature, SignatureKind};

use super::super::tables::quoted;
use super::pools::{SMALL_INTEGERS, argument_lists, pool};
use super::properties::{is_jsonb, is_named, is_ordered_set, is_stable};
use super::spelling::{ATOM, SUM, Term, either};
use super::values::{COMPARABLE, Pool, up_to};
use super::{Generator, Scope, Wanted};

impl Generator {
    pub(super) fn arguments(&mut self, row: usize, scope: &Scope, wanted: Wanted) -> Vec<Term> {
        let signature = self.signatures[row];
        if let Some(lists) = argument_lists(signature) {
            return vec![self.pooled(scope, lists, Text)];
        }
        let mut count = signature.parameters.len();
        if signature.is_variadic {
            count = self.between(count - 1, count + 1);
        }
        let mut kinds: Vec<_> = (0..count).map(|index| signature.parameter(index).unwrap()).collect();
        for index in 0..count {
            let mut narrowed = kinds.clone();
            narrowed[index] = self.pick(&up_to(kinds[index]));
            if !signature.is_extension
                && self.once_in(2)
                && self.chosen_row(signature, &narrowed) == Some(row)
            {
                kinds = narrowed;
            }
        }
        let is_exact = wanted.is_exact || !is_stable(signature);
        let mut arguments = Vec::new();
        for (index, kind) in kinds.into_iter().enumerate() {
            let kind = if index == 0 && signature.result == Any { wanted.kind } else { kind };
            let argument = self.argument(signature, index, scope, Wanted { kind, is_exact, ..wanted });
            arguments.push(self.in_domain(signature, index, argument));
        }
        // PostgreSQL takes the decimals of these results from the argument, which can leave fewer than 15 digits.
        if signature.result == Quotient && is_named(signature, "^ pow power stddev stddev_pop stddev_samp") {
            let Term { sql, .. } = &mut arguments[0];
            *sql = either(sql, &format!("(({sql}) + 0e-40)"));
        }
        arguments
    }

    /// The row that a call with these types takes: the first of those that convert the fewest arguments.
    fn chosen_row(&self, namesake: &Signature, kinds: &[SqlType]) -> Option<usize> {
        let conversions = |(row, other): (usize, &&Signature)| {
            let pairs = || kinds.iter().zip(other.parameters);
            let fits = (other.name, other.kind, other.parameters.len())
                == (namesake.name, namesake.kind, kinds.len())
                && pairs().all(|(kind, parameter)| up_to(*parameter).contains(kind));
            if fits {
                Some((pairs().filter(|(kind, parameter)| kind != parameter).count(), row))
            } else {
                None
            }
        };
        let (_, row) = self.signatures.iter().enumerate().filter_map(conversions).min()?;
        Some(row)
    }

    fn argument(&mut self, signature: &Signature, index: usize, scope: &Scope, wanted: Wanted) -> Term {
        let parameter = signature.parameter(index).unwrap();
        if let Some(pool) = pool(signature, index, parameter) {
            return self.pooled(scope, pool, parameter);
        }
        let is_input = signature.kind == SignatureKind::Cast || is_named(signature, "date json");
        match parameter {
            Long if !self.takes_bigint(signature, index) => self.pooled(scope, SMALL_INTEGERS, Integer),
            Text if is_input && signature.result != Text => self.input(scope, signature.result),
            Text if signature.name == "||" && index == 1 && self.once_in(3) => {
                let kind = self.pick(&[Bool, Integer, Long, Decimal, Double, Date, Time]);
                self.exact(scope, kind, wanted.depth)
            }
            Extracted => self.any_call(scope, Wanted { depth: 0, ..wanted }).unwrap(),
            _ if signature.result == Any || is_ordered_set(signature) => {
                self.key(scope, wanted.kind, wanted.depth)
            }
            Any | AnyAsText | AnyAsJson => {
                let kind = match self.pick(COMPARABLE) {
                    // A quotient has no text.
                    Quotient if parameter != Any => Json,
                    kind => kind,
                };
                self.exact(scope, kind, wanted.depth)
            }
            _ => self.expression(scope, wanted),
        }
    }

    /// A `Long` in a row often stands for PostgreSQL's `integer`, to which a `bigint` is not converted.
    fn takes_bigint(&self, signature: &Signature, index: usize) -> bool {
        let narrow = signature.parameters.iter().map(|kind| if *kind == Long { Integer } else { *kind });
        let narrow: Vec<_> = narrow.collect();
        let has_narrow_row =
            self.signatures.iter().any(|other| other.name == signature.name && other.parameters == narrow);
        let is_value = index == 0 && matches!(signature.kind, SignatureKind::Cast | SignatureKind::Aggregate);
        has_narrow_row || is_value || matches!(signature.result, Long | Double)
    }

    /// Mostly keeps an argument where the function has a result, since an error hides all other rows.
    fn in_domain(&mut self, signature: &Signature, index: usize, argument: Term) -> Term {
        let Term { sql, kind, .. } = &argument;
        if matches!(signature.parameter(index), Some(Any | AnyAsText | AnyAsJson)) {
            self.with_own_type(argument)
        } else if signature.parameter(index) == Some(Json) && is_jsonb(signature) {
            Term::new(format!("CAST({sql} AS jsonb)"), Json, ATOM)
        } else if self.once_in(8) {
            argument
        } else if index == 1 && is_named(signature, "/ % mod div") {
            Term::new(format!("nullif({sql}, 0)"), *kind, ATOM)
        } else if is_named(signature, "sqrt |/") {
            Term::new(format!("abs({sql})"), *kind, ATOM)
        } else if is_named(signature, "ln log log2 log10 acosh cot") {
            Term::new(format!("abs({sql}) + 2"), *kind, SUM)
        } else {
            argument
        }
    }

    /// PostgreSQL finds no type for a quoted literal where any type would do.
    pub(super) fn with_own_type(&self, term: Term) -> Term {
        if term.is_literal && term.kind == Text {
            Term::new(format!("CAST({} AS TEXT)", term.sql), Text, ATOM)
        } else {
            term
        }
    }

    /// Text that is to be read as a value of the type, and sometimes is none.
    fn input(&mut self, scope: &Scope, kind: SqlType) -> Term {
        if self.once_in(12) {
            return self.pooled(scope, &["''", "'1.5 x'", "'2024-02-30'", "'25:00'", "'1e2'", "' 7'"], Text);
        }
        match kind {
            Integer | Long | Decimal | Double if self.once_in(2) => {
                self.pooled(scope, &["@.code", "'+3'"], Text)
            }
            Blob => self.pooled(scope, &[r"'\x00ff'", "'Größe'", r"'a\\b\001'"], Text),
            _ => Term::literal(quoted(self.text_of(kind)), Text),
        }
    }

    fn pooled(&mut self, scope: &Scope, pool: Pool, kind: SqlType) -> Term {
        let usable = pool.iter().filter(|sql| !scope.tables.is_empty() || !sql.contains("@."));
        let mut sql = self.pick(&usable.copied().collect::<Vec<_>>()).to_owned();
        if sql.contains("@.") {
            sql = sql.replace("@.", &format!("{}.", self.pick(&scope.tables)));
        }
        Term { is_literal: false, ..Term::literal(sql, kind) }
    }
}
