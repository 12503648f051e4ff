//! Calls of functions that are computed for each row.

use super::comparison::{Compared, check_comparable};
use super::overloads::{applied, rows_named};
use super::term::{Clocks, Term};
use super::{Translator, hints, list};
use crate::select::SignatureKind;
use crate::select::SqlType::{self, Bool, Date, Long, PlainTime, Text, Untyped};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::Call;
use crate::time::SqlZone;

impl<'q> Translator<'_, 'q> {
    pub(super) fn call(&mut self, call: &'q Call) -> Checked<Term> {
        let name = call.name.as_str();
        let is_scalar = matches!(name, "min" | "max") && call.arguments.len() > 1;
        let rows = rows_named(name, |kind| matches!(kind, SignatureKind::Aggregate | SignatureKind::Window));
        if matches!(name, "lag" | "lead") || (!rows.is_empty() && !is_scalar) {
            return self.aggregate_call(call, &rows);
        }
        // The arguments may be foreign too, like the unit in `DATEDIFF(day, a, b)`.
        if hints::is_foreign_function(name) {
            return Err(hints::no_function(name));
        }
        if name == "random" {
            self.random_calls += 1;
        }
        let arguments = self.expressions(&call.arguments)?;
        let term = self.function(name, arguments)?;
        if call.is_distinct || !call.order.is_empty() || call.filter.is_some() || call.window.is_some() {
            return Err(invalid(format!(
                "{name} is no aggregate, and takes no DISTINCT, ORDER BY, FILTER or OVER"
            )));
        }
        Ok(term)
    }

    pub(super) fn function(&self, name: &str, mut arguments: Vec<Term>) -> Checked<Term> {
        match (name, arguments.len()) {
            ("coalesce", 1..) | ("ifnull", 2) => {
                let (arguments, kind) = self.merge(arguments, name)?;
                let sql = list(arguments.iter().map(|argument| &argument.sql));
                Ok(Term::derived(format!("coalesce({sql}, NULL)"), kind, &arguments))
            }
            ("iif" | "if", 2 | 3) => {
                let test = self.require(arguments.remove(0), Bool, name)?;
                self.alternatives("", vec![test.sql], arguments)
            }
            // PostgreSQL takes even a quoted literal such as '2' for a pattern.
            ("substring", 2 | 3)
                if arguments[1..].iter().all(|argument| matches!(argument.kind, Text | Untyped)) =>
            {
                Err(invalid(hints::SUBSTRING_BY_PATTERN))
            }
            // PostgreSQL would take it for midnight in UTC.
            ("timezone", 2) if arguments[1].kind == Date && arguments[1].clocks == Clocks::Local => {
                Err(invalid(
                    "for the start of a local date in a zone, write CAST(day AS TIMESTAMP) AT TIME ZONE 'zone'",
                ))
            }
            ("nullif", 2) => self.nullif(arguments),
            ("greatest" | "least", 1..) | ("min" | "max", 2..) => self.extreme(name, arguments),
            ("coalesce" | "ifnull" | "iif" | "if" | "nullif" | "greatest" | "least", count) => {
                Err(invalid(format!("{name} cannot have {count} arguments")))
            }
            _ => {
                let rows = rows_named(name, |kind| kind == SignatureKind::Function);
                if rows.is_empty() {
                    return Err(hints::no_function(name));
                }
                let (row, arguments) = self.choose(&rows, arguments)?;
                let mut term = applied(row, &arguments);
                term.clocks = term.clocks.max(clocks_of(name, term.kind, &arguments));
                Ok(term)
            }
        }
    }

    fn nullif(&self, arguments: Vec<Term>) -> Checked<Term> {
        let first = arguments[0].clone();
        let (arguments, kind) = self.merge(arguments, "nullif")?;
        check_comparable(kind, Compared::ForEquality)?;
        let (left, right) = (arguments[0].collated(), arguments[1].collated());
        // PostgreSQL compares these types without converting the first.
        if first.kind.is_time() && first.kind != kind {
            let sql = format!("(CASE WHEN {left} = {right} THEN NULL ELSE {} END)", first.sql);
            return Ok(Term::derived(sql, first.kind, [&first]));
        }
        let kind = if first.kind.is_whole() && kind == Long { first.kind } else { kind };
        Ok(Term::derived(format!("nullif({left}, {right})"), kind, &arguments))
    }

    /// `greatest` and `least` ignore NULL, and SQLite's `max(a, b)` and `min(a, b)` do not.
    fn extreme(&self, name: &str, arguments: Vec<Term>) -> Checked<Term> {
        let (arguments, kind) = self.merge(arguments, name)?;
        check_comparable(kind, Compared::ForOrder)?;
        let values = list(arguments.iter().map(Term::collated));
        let sql = match name {
            "min" | "max" => format!("{name}({values})"),
            _ => format!("_{name}('{}', {values})", kind.collation().unwrap_or_default()),
        };
        Ok(Term::derived(sql, kind, &arguments))
    }
}

/// Whose clocks show the result of a function that takes a zone.
fn clocks_of(name: &str, result: SqlType, arguments: &[Term]) -> Clocks {
    match (name, result) {
        ("timezone", PlainTime) if is_utc(&arguments[0]) => Clocks::Utc,
        ("timezone", PlainTime) => Clocks::Local,
        ("date" | "datetime", Date | PlainTime) if arguments.iter().skip(1).any(may_be_zone) => Clocks::Local,
        ("datetime", PlainTime) => Clocks::Utc,
        _ => Clocks::Unknown,
    }
}

fn is_utc(zone: &Term) -> bool {
    zone.constant_text().is_some_and(|name| name.eq_ignore_ascii_case("utc"))
}

/// A modifier that the row determines may be a zone, unless it is put together like `n || ' days'`.
fn may_be_zone(modifier: &Term) -> bool {
    match modifier.constant_text() {
        Some(text) => !is_utc(modifier) && SqlZone::named(text).is_some(),
        None => {
            matches!(modifier.kind, Text | Untyped)
                && !modifier.sql.contains("||")
                && !modifier.sql.contains("printf(")
        }
    }
}
