//! Operators other than comparisons.
//!
//! Arithmetic must fail on overflow and on a division by zero, where SQLite's goes on. A function for each operator would
//! make a sum over a table twice as slow. But SQLite leaves traces: an integer that overflows becomes a REAL, a REAL
//! becomes infinite, and a division by zero gives NULL. So whole numbers and doubles use its operators wherever the trace
//! survives, and are checked once, at the end or by the aggregate that takes them. Narrow integers need no check at all.

use rusqlite::types::Value;

use super::Translator;
use super::overloads::{applied, best_row, rows_named};
use super::term::{Form, Term};
use crate::select::SqlType::{self, Blob, Decimal, Double, Extracted, Json, Null, Text, Total, Untyped};
use crate::select::error::{Checked, invalid};
use crate::select::{Signature, SignatureKind};

/// A division repeats its operands only if their SQL is this short.
const REPEATED_BYTES: usize = 120;

impl Translator<'_, '_> {
    pub(super) fn operator(&self, name: &str, mut operands: Vec<Term>) -> Checked<Term> {
        let rows = rows_named(name, |kind| kind == SignatureKind::Operator);
        if name == "||" {
            operands = self.concatenated(operands)?;
        }
        let rows = same_type_rows(&rows, &operands).unwrap_or(rows);
        let (row, operands) = self.choose(&rows, operands)?;
        let checked = applied(row, &operands);
        let special = match (name, &operands[..]) {
            ("like", [text, pattern @ ..]) => self.constant_like(text, pattern)?,
            ("+" | "-" | "*" | "/" | "%", [left, right])
                if row.parameters.iter().all(|kind| kind.is_whole()) =>
            {
                on_integers(left, name, right, &checked)
            }
            ("+" | "-" | "*" | "/", [left, right]) if row.parameters == [Double, Double] => {
                on_doubles(left, name, right, &checked)
            }
            ("*", [whole, factor] | [factor, whole])
                if whole.kind.is_whole() && is_decimal_constant(factor) =>
            {
                let form = Form::Scaled(Box::new([whole.clone(), factor.clone()]));
                Some(Term { form, ..checked.clone() })
            }
            ("->>" | "#>>", _) => Some(Term { form: Form::JsonText, ..checked.clone() }),
            _ => None,
        };
        Ok(special.unwrap_or(checked))
    }

    /// Beside text, any other value is cast to text.
    fn concatenated(&self, operands: Vec<Term>) -> Checked<Vec<Term>> {
        if operands.iter().any(|operand| operand.kind == Json) {
            return Err(invalid("|| does not join JSON; cast it to STRING, or read a text from it with ->>"));
        }
        let has_text =
            operands.iter().any(|operand| matches!(operand.kind, Text | Untyped | Null | Extracted));
        if !has_text || operands.iter().any(|operand| operand.kind == Blob) {
            return Ok(operands);
        }
        operands.into_iter().map(|operand| self.convert(operand, Text)).collect()
    }

    /// SQLite matches a `GLOB` itself, and searches an index for its beginning.
    fn constant_like(&self, text: &Term, pattern: &[Term]) -> Checked<Option<Term>> {
        if !pattern.iter().all(Term::is_constant) {
            return Ok(None);
        }
        let escape = match pattern.get(1) {
            Some(escape) => &escape.sql,
            None => r"'\'",
        };
        let glob = self.apply(&format!("_like_as_glob($1, {escape})"), &pattern[0], Text)?;
        Ok(Some(Term::condition(format!("{} GLOB {}", text.sql, glob.sql))))
    }
}

/// If one operand has no type, PostgreSQL first tries that of the other.
fn same_type_rows(rows: &[&'static Signature], operands: &[Term]) -> Option<Vec<&'static Signature>> {
    let [left, right] = operands else { return None };
    let typed = match (left.kind, right.kind) {
        (Null | Untyped, _) => right,
        (_, Null | Untyped) => left,
        _ => return None,
    };
    // A literal beside a number has its own type.
    if typed.kind.is_number() {
        return None;
    }
    let row = best_row(rows, &[typed.clone(), typed.clone()])?;
    if row.parameters == [typed.kind, typed.kind] { Some(vec![row]) } else { None }
}

fn on_integers(left: &Term, operator: &str, right: &Term, checked: &Term) -> Option<Term> {
    let kind = checked.kind;
    if !kind.is_whole() {
        return None;
    }
    let has_unchecked = is_unchecked(left) || is_unchecked(right);
    let native = format!("({} {operator} {})", left.unchecked(), right.unchecked());
    let (sql, bits) = match (operator, right.constant_integer()) {
        ("+" | "-", _) => (native, left.bits.max(right.bits) + 1),
        ("*", _) => (native, left.bits + right.bits),
        (_, Some(..-1 | 1..)) if operator == "%" && !has_unchecked => (native, right.bits),
        (_, Some(..-1 | 1..)) => (native, left.bits),
        _ => {
            // The smallest integer, divided by -1, needs another bit.
            return Some(fitted(division(left, operator, right, checked)?, kind, left.bits + 1));
        }
    };
    Some(fitted(sql, kind, if has_unchecked { u32::MAX } else { bits }))
}

fn fitted(sql: String, kind: SqlType, bits: u32) -> Term {
    debug_assert!(kind <= Total);
    if bits <= i64::BITS {
        return Term { bits, ..Term::new(sql, kind) };
    }
    let checked = Term::new(format!("_checked{sql}"), kind);
    Term { form: Form::Unchecked(sql), ..checked }
}

fn on_doubles(left: &Term, operator: &str, right: &Term, checked: &Term) -> Option<Term> {
    let is_nonzero = |term: &Term| matches!(term.value(), Some(Value::Real(number)) if number != 0.0);
    // An infinity would vanish beside another one, beside a factor 0, and as a divisor.
    let sql = match operator {
        "+" | "-" => format!("({} {operator} {})", left.unchecked(), right.sql),
        _ if is_nonzero(right) => format!("({} {operator} {})", left.unchecked(), right.sql),
        "*" if is_nonzero(left) => format!("({} * {})", left.sql, right.unchecked()),
        "*" => format!("({} * {})", left.sql, right.sql),
        _ => division(left, operator, right, checked)?,
    };
    let checked = Term::new(format!("_finite{sql}"), Double);
    Some(Term { form: Form::Unchecked(sql), ..checked })
}

/// Calls the function only to learn why a result is NULL.
fn division(left: &Term, operator: &str, right: &Term, checked: &Term) -> Option<String> {
    let is_repeatable = |term: &Term| term.sql.len() <= REPEATED_BYTES && !term.sql.contains("SELECT");
    if !is_repeatable(left) || !is_repeatable(right) {
        return None;
    }
    Some(format!("(coalesce({} {operator} {}, {}))", left.sql, right.sql, checked.sql))
}

fn is_decimal_constant(term: &Term) -> bool {
    term.kind == Decimal && term.is_constant()
}

fn is_unchecked(term: &Term) -> bool {
    matches!(term.form, Form::Unchecked(_))
}
