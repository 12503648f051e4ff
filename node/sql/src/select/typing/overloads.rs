//! Chooses a row of the table of functions, and writes its SQL.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::term::{Clocks, Form, Term};
use super::{Translator, hints, list};
use crate::select::SqlType::{
    self, Any, AnyAsJson, AnyAsText, Clock, Date, Double, Extracted, Json, Null, PlainTime, Quotient, Text,
    Time, Untyped,
};
use crate::select::error::{Checked, invalid};
use crate::select::{Signature, SignatureKind, signatures};

static BY_NAME: LazyLock<HashMap<&str, Vec<&Signature>>> = LazyLock::new(|| {
    let mut rows: HashMap<&str, Vec<&Signature>> = HashMap::new();
    for signature in signatures() {
        rows.entry(signature.name).or_default().push(signature);
    }
    rows
});

/// The rows with this name whose kind passes the test.
pub(super) fn rows_named(name: &str, is_wanted: impl Fn(SignatureKind) -> bool) -> Vec<&'static Signature> {
    let rows = BY_NAME.get(name).into_iter().flatten().copied();
    rows.filter(|row| is_wanted(row.kind)).collect()
}

/// The best of the rows that the arguments fit. The table of functions states the rule.
pub(super) fn best_row(rows: &[&'static Signature], arguments: &[Term]) -> Option<&'static Signature> {
    let is_open = |term: &Term| matches!(term.kind, Null | Untyped | Extracted);
    let are_all_open = arguments.iter().all(is_open);
    let rank = |row: &&'static Signature| {
        let (mut converted, mut unusual) = (0, 0);
        for (index, argument) in arguments.iter().enumerate() {
            let parameter = row.parameter(index)?;
            if !fits(argument, parameter, row.kind) {
                return None;
            }
            if !is_open(argument) {
                converted += usize::from(argument.kind != parameter);
            } else if parameter != Text && parameter != argument.kind {
                unusual += if are_all_open && parameter == Double { 1 } else { 2 };
            }
        }
        Some(((converted, unusual), *row))
    };
    let ranked = rows.iter().filter(|row| row.takes(arguments.len())).filter_map(rank);
    ranked.min_by_key(|(rank, _)| *rank).map(|(_, row)| row)
}

fn fits(argument: &Term, parameter: SqlType, kind: SignatureKind) -> bool {
    let is_cast = kind == SignatureKind::Cast;
    match (argument.kind, parameter) {
        (Null | Untyped | Extracted, _) | (_, Any | AnyAsText | AnyAsJson) => true,
        (Text, Json) | (Date | Clock, Text) => !is_cast,
        (PlainTime, Text) => !is_cast && argument.clocks != Clocks::Unknown,
        (_, Time) if argument.clocks == Clocks::Local => is_cast,
        (source, _) => source.widens_to(parameter),
    }
}

impl Translator<'_, '_> {
    /// Chooses one of `rows`, which have the same name, and converts the arguments for it.
    pub(super) fn choose(
        &self,
        rows: &[&'static Signature],
        arguments: Vec<Term>,
    ) -> Checked<(&'static Signature, Vec<Term>)> {
        if arguments.iter().any(|argument| matches!(argument.form, Form::Caseless)) {
            return Err(invalid("COLLATE NOCASE only compares, sorts and groups; use lower() or ILIKE here"));
        }
        let row = best_row(rows, &arguments).ok_or_else(|| hints::no_row(rows, &arguments))?;
        let (row, arguments) = self.with_own_numbers(rows, row, arguments)?;
        let converted = |(index, argument): (usize, Term)| {
            let parameter = row.parameter(index).unwrap_or(Any);
            match (argument.kind, parameter) {
                // Making a text of it first would double the time.
                (source, _) if source.is_whole() && takes_integers(row) => Ok(argument),
                // PostgreSQL has no such function, so its digits do not matter.
                (Quotient, AnyAsText) if row.is_extension => {
                    self.convert(self.convert(argument, Double)?, Text)
                }
                _ => self.convert(argument, parameter),
            }
        };
        Ok((row, arguments.into_iter().enumerate().map(converted).collect::<Checked<_>>()?))
    }

    /// Chooses again, with the literals that `row` takes as numbers in their own types. If a function has no other
    /// arguments, PostgreSQL takes them as `row` does.
    fn with_own_numbers(
        &self,
        rows: &[&'static Signature],
        row: &'static Signature,
        arguments: Vec<Term>,
    ) -> Checked<(&'static Signature, Vec<Term>)> {
        let is_untyped = |argument: &Term| argument.kind == Untyped;
        let has_open = arguments.iter().any(|argument| matches!(argument.kind, Untyped | Extracted));
        if !has_open || (row.kind != SignatureKind::Operator && arguments.iter().all(is_untyped)) {
            return Ok((row, arguments));
        }
        let mut numbers = arguments.clone();
        for (index, argument) in numbers.iter_mut().enumerate() {
            if row.parameter(index).is_some_and(SqlType::is_number) {
                *argument = self.as_number(argument.clone())?;
            }
        }
        Ok(match best_row(rows, &numbers) {
            Some(better) => (better, numbers),
            None => (row, arguments),
        })
    }
}

/// Whether the row is arithmetic on exact numbers, which takes an integer as it is.
fn takes_integers(row: &Signature) -> bool {
    let is_exact = |kind: &SqlType| kind.is_number() && !kind.is_whole() && *kind != Double;
    let is_arithmetic = row.kind == SignatureKind::Operator && "+-*/%".contains(row.name);
    is_arithmetic && row.parameters.len() == 2 && row.parameters.iter().all(is_exact)
}

/// The row's SQL, with `arguments` in their places.
pub(super) fn filled(row: &Signature, arguments: &[&str]) -> String {
    let mut parts = row.sql.split('$');
    let mut sql = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (place, rest) = part.split_at(1);
        match place.parse::<usize>() {
            Ok(number) => sql += arguments[number - 1],
            Err(_) => sql += &list(arguments),
        }
        sql += rest;
    }
    sql
}

pub(super) fn result_type(row: &Signature, arguments: &[Term]) -> SqlType {
    match (row.result, arguments.first()) {
        (Any, Some(first)) => first.kind,
        (kind, _) => kind,
    }
}

/// A call of a row that is no aggregate.
pub(super) fn applied(row: &Signature, arguments: &[Term]) -> Term {
    let sql: Vec<&str> = arguments.iter().map(|argument| argument.sql.as_str()).collect();
    Term::derived(format!("({})", filled(row, &sql)), result_type(row, arguments), arguments)
}
