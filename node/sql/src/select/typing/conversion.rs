//! The conversions that need no cast, and the type that values take when they meet.

use rusqlite::types::Value;

use super::term::{Clocks, Form, Term};
use super::values::{blob, spelled_number};
use super::{Translator, hints};
use crate::select::SqlType::{
    self, Any, AnyAsJson, AnyAsText, Blob, Bool, Date, Double, Extracted, Integer, Json, Null, PlainTime,
    Quotient, Rounded, Text, Time, Untyped,
};
use crate::select::error::{Checked, SelectError, invalid};
use crate::sqlite::literal;

impl Translator<'_, '_> {
    /// Converts a term to a type that it fits. The caller has checked that it does.
    pub(super) fn convert(&self, term: Term, target: SqlType) -> Checked<Term> {
        match (term.kind, target) {
            (source, _) if source == target => Ok(term),
            (_, AnyAsText) => self.printed(term),
            (_, AnyAsJson) => self.as_json(term),
            (Untyped, Any | Text) => Ok(Term { kind: Text, ..term }),
            (_, Any) => Ok(term),
            (Null, _) if term.is_constant() => Ok(Term::constant(Value::Null, target)),
            // The SQL must stay, since an aggregate or a column in it decides how the query is grouped.
            (Null, _) => Ok(Term::new(term.sql, target)),
            (Extracted, Json) | (Text, Json) => Ok(Term { kind: Json, ..term }),
            (Untyped, _) => self.read_literal(term, target),
            (Extracted, _) | (_, Text) => self.cast_to(term, target),
            (_, Time) if term.clocks == Clocks::Local => Err(invalid(hints::LOCAL_TIME)),
            (Date, _) => self.apply("($1 || 'T00:00:00.000Z')", &term, target),
            (PlainTime, _) => Ok(Term { kind: target, clocks: Clocks::Unknown, ..term }),
            (_, _) if target.is_whole() => Ok(Term { kind: target, ..term }),
            (source, Double) if source.is_whole() => self.apply("CAST($1 AS REAL)", &term, target),
            (_, Double) => self.apply("_real($1)", &term, target),
            (source, _) if source.is_whole() => self.apply("_decimal($1)", &term, target),
            // The text stays, but a column has the collation of its old type.
            (_, _) if term.is_column() => Ok(Term::new(term.sql, target)),
            (_, _) => Ok(Term { kind: target, ..term }),
        }
    }

    /// A parameter that does not fit is refused only when it is needed, so that `?1 = '' OR ts >= ?1` works.
    fn read_literal(&self, term: Term, target: SqlType) -> Checked<Term> {
        // A result shows a BLOB in hex, and a client must be able to send that back.
        if let (Form::Parameter(hex), Blob) = (&term.form, target)
            && let Ok(bytes) = blob(hex)
        {
            return Ok(bytes);
        }
        let is_parameter = matches!(term.form, Form::Parameter(_));
        match self.cast_to(term, target) {
            Err(SelectError::Invalid(reason)) if is_parameter => {
                Ok(Term::new(format!("_fail({})", literal(&reason)), target))
            }
            result => result,
        }
    }

    /// Puts the term in the place of `$1`. A constant is computed now, so that its errors do not depend on the rows.
    pub(super) fn apply(&self, sql: &str, term: &Term, kind: SqlType) -> Checked<Term> {
        let mut result = Term::derived(sql.replace("$1", &term.sql), kind, [term]);
        if let Some(value) = term.value() {
            let mut statement = self.db.prepare_cached(&format!("SELECT {sql}"))?;
            let value = statement.query_row([value], |row| row.get(0)).map_err(SelectError::of_statement)?;
            result = Term { clocks: result.clocks, ..Term::constant(value, kind) };
        }
        Ok(result)
    }

    fn printed(&self, term: Term) -> Checked<Term> {
        match term.kind {
            Bool => self.apply("CASE $1 WHEN 1 THEN 't' WHEN 0 THEN 'f' END", &term, Text),
            _ => self.convert(term, Text),
        }
    }

    fn as_json(&self, term: Term) -> Checked<Term> {
        match term.kind {
            Null | Json | Extracted => self.convert(term, Json),
            Time => self.apply("_time_json($1, 1)", &term, Json),
            PlainTime => self.apply("_time_json($1, 0)", &term, Json),
            Quotient => self.as_json(self.convert(term, Double)?),
            kind if kind == Bool || kind.is_number() => Ok(Term { kind: Json, ..self.convert(term, Text)? }),
            _ => self.apply("_json_string($1)", &self.convert(term, Text)?, Json),
        }
    }

    /// The term as a number of its own type, if it has no type yet and can be a number. So `qty * '1.5'` is exact.
    pub(super) fn as_number(&self, term: Term) -> Checked<Term> {
        match (term.kind, term.constant_text()) {
            (Untyped, Some(text)) => Ok(spelled_number(text.trim_ascii()).unwrap_or(term)),
            (Extracted, _) => self.convert(term, Rounded),
            _ => Ok(term),
        }
    }

    /// Lets the terms without a type follow the others, and returns the type to which all widen. `place` is for errors.
    pub(super) fn common_type(&self, terms: Vec<Term>, place: &str) -> Checked<(Vec<Term>, SqlType)> {
        let has_number = terms.iter().any(|term| term.kind.is_number());
        let has_bool = terms.iter().any(|term| term.kind == Bool);
        let adapted = |term: Term| match (term.kind, term.constant_integer()) {
            // As in SQLite.
            (Integer, Some(0 | 1)) if has_bool => Ok(Term { kind: Bool, ..term }),
            _ if has_number && !has_bool => self.as_number(term),
            _ => Ok(term),
        };
        let terms = terms.into_iter().map(adapted).collect::<Checked<Vec<Term>>>()?;
        let mut common = Null;
        for Term { kind, .. } in &terms {
            common = match (common, *kind) {
                (Untyped, Extracted) | (Extracted, Untyped) => Untyped,
                (_, Null) => common,
                (Null | Untyped | Extracted, kind) => kind,
                (_, Untyped | Extracted) => common,
                (_, kind) if kind.widens_to(common) || common.widens_to(kind) => kind.max(common),
                (_, kind) => return Err(hints::mismatch(place, common, kind)),
            };
        }
        Ok((terms, if common == Untyped { Text } else { common }))
    }

    /// Converts alternatives to their common type.
    pub(super) fn merge(&self, terms: Vec<Term>, place: &str) -> Checked<(Vec<Term>, SqlType)> {
        let (terms, kind) = self.common_type(terms, place)?;
        let converted = |term: Term| {
            let is_literal = term.kind == Untyped;
            match self.convert(term, kind) {
                Err(SelectError::Invalid(reason)) if is_literal => Err(invalid(format!(
                    "{reason}; to mix a text with values of type {kind} in {place}, use CAST(x AS STRING)"
                ))),
                result => result,
            }
        };
        Ok((terms.into_iter().map(converted).collect::<Checked<_>>()?, kind))
    }

    /// Converts a term for a place that takes only one type.
    pub(super) fn require(&self, term: Term, target: SqlType, place: &str) -> Checked<Term> {
        if matches!(term.kind, Null | Untyped | Extracted) || term.kind.widens_to(target) {
            return self.convert(term, target);
        }
        let hint = if target == Bool { "; compare it with something, as in a = 1 OR a = 2" } else { "" };
        Err(invalid(format!("{place} needs a value of type {target}, not {}{hint}", term.kind)))
    }
}
