//! Calls of the rows of the table of functions.

use query::SignatureKind::{Cast, Function, Operator};
use query::SqlType::{Any, Bool, Date, Extracted, Interval, Json, PlainTime, Text, Time};
use query::{Signature, SignatureKind};

use super::properties::{is_exact, is_jsonb, is_named, is_volatile, kinds_for_any};
use super::spelling::{
    AT_TIME_ZONE, ATOM, COMPARISON, IS, LIKE, OTHER, POWER, PRODUCT, SIGN, SUM, Term, either, list, using,
};
use super::{Generator, Scope, Wanted};

/// In PostgreSQL, an extension is a function in the schema `ext`.
pub(super) fn called_name(signature: &Signature) -> String {
    let name = signature.name;
    if signature.is_extension { either(name, &format!("ext.\"{name}\"")) } else { name.to_owned() }
}

impl Generator {
    /// The position of a row whose result is what is wanted.
    pub(super) fn any_row(&mut self, kinds: &[SignatureKind], wanted: Wanted) -> Option<usize> {
        let fits = |row: &usize| {
            let signature = self.signatures[*row];
            let has_type = signature.result == wanted.kind
                || (signature.result == Any && kinds_for_any(signature).contains(&wanted.kind));
            kinds.contains(&signature.kind)
                && has_type
                && !is_volatile(signature)
                && (!wanted.is_exact || is_exact(signature))
        };
        let rows: Vec<_> = (0..self.signatures.len()).filter(fits).collect();
        if rows.is_empty() { None } else { Some(self.pick(&rows)) }
    }

    pub(super) fn any_call(&mut self, scope: &Scope, wanted: Wanted) -> Option<Term> {
        // Operators have few of the rows, but queries use them most.
        let kinds: &[_] = if self.once_in(3) { &[Operator] } else { &[Function, Operator, Cast] };
        let row = self.any_row(kinds, wanted).or_else(|| self.any_row(&[Function, Cast], wanted))?;
        Some(self.call(row, scope, wanted))
    }

    /// A call of a function, an operator or a cast, whose arguments have the wanted depth.
    pub(super) fn call(&mut self, row: usize, scope: &Scope, wanted: Wanted) -> Term {
        let arguments = self.arguments(row, scope, wanted);
        let (sql, level) = self.spell(self.signatures[row], &arguments);
        // A literal with a sign is a literal.
        let is_literal = level == SIGN && arguments[0].is_literal;
        self.result(row, Term { is_literal, ..Term::new(using(row, &sql), wanted.kind, level) }, wanted)
    }

    /// Makes the result of a call comparable. That of a volatile row becomes a truth value.
    pub(super) fn result(&mut self, row: usize, term: Term, wanted: Wanted) -> Term {
        let signature = self.signatures[row];
        if is_volatile(signature) {
            let (test, level) = match term.kind {
                Date | PlainTime | Time => ("BETWEEN '2020-01-01' AND '2200-01-01'", LIKE),
                Interval => ("> INTERVAL '100 days'", COMPARISON),
                _ => ("IS NOT NULL", IS),
            };
            Term::new(format!("{} {test}", term.sql), Bool, level)
        } else if term.kind == Json && is_jsonb(signature) {
            Term::new(format!("({}){}", term.sql, either("", "::json")), Json, ATOM)
        } else {
            term.exact_if(wanted.is_exact)
        }
    }

    /// The text of a call, and its precedence.
    pub(super) fn spell(&mut self, signature: &Signature, arguments: &[Term]) -> (String, u8) {
        let (sql, level) = match signature.kind {
            Cast => (self.cast(signature, arguments), ATOM),
            Operator => self.operator(signature.name, arguments),
            _ => return self.function(signature, arguments),
        };
        if signature.is_extension {
            return (either(&sql, &format!("ext.\"{}\"({})", signature.name, list(arguments))), level);
        }
        (sql, level)
    }

    fn cast(&mut self, signature: &Signature, arguments: &[Term]) -> String {
        let (value, sizes) = arguments.split_first().unwrap();
        let names: &[&str] = match signature.name {
            "bool" => &["boolean", "bool"],
            "short" => &["smallint"],
            "integer" => &["integer", "int"],
            "long" => &["bigint", "int8"],
            "decimal" => &["numeric", "decimal"],
            "double" => &["double precision", "float8"],
            "text" if !sizes.is_empty() => &["varchar"],
            "blob" => &["bytea"],
            _ => &[signature.name],
        };
        let mut name = self.pick(names).to_owned();
        if !sizes.is_empty() {
            name = format!("{name}({})", list(sizes));
        }
        if value.kind == Extracted {
            format!("CAST({}{} AS {name})", value.sql, either("", " #>> '{}'"))
        } else if name == "smallint" || name.starts_with("varchar") {
            // dgt has no such types, and widens the result.
            let wider = if name == "smallint" { "::integer" } else { "::text" };
            format!("CAST({} AS {name}){}", value.sql, either("", wider))
        } else if self.once_in(2) {
            format!("CAST({} AS {name})", value.sql)
        } else {
            format!("{}::{name}", self.operand(value, ATOM))
        }
    }

    fn operator(&mut self, name: &str, arguments: &[Term]) -> (String, u8) {
        match arguments {
            [value] if matches!(name, "+" | "-") => (format!("{name} {}", self.operand(value, SIGN)), SIGN),
            [value] => (format!("({name} {})", self.operand(value, SUM)), ATOM),
            [text, pattern, escape @ ..] if name.starts_with(char::is_alphabetic) => {
                let not = if name == "glob" { "" } else { self.pick(&["", "", "NOT "]) };
                let (text, pattern) = (self.operand(text, OTHER), self.operand(pattern, OTHER));
                let escape =
                    if escape.is_empty() { String::new() } else { format!(" ESCAPE {}", list(escape)) };
                (format!("{text} {not}{} {pattern}{escape}", name.to_uppercase()), LIKE)
            }
            [left, right] => {
                let level = match name {
                    "+" | "-" => SUM,
                    "*" | "/" | "%" => PRODUCT,
                    "^" => POWER,
                    _ => OTHER,
                };
                (format!("{} {name} {}", self.operand(left, level), self.operand(right, level + 1)), level)
            }
            _ => panic!("the operator {name} has {} operands", arguments.len()),
        }
    }

    /// Some functions also have a syntax of their own, or only that.
    fn function(&mut self, signature: &Signature, arguments: &[Term]) -> (String, u8) {
        let is_special = self.once_in(2);
        let sql = match (signature.name, arguments) {
            (name, []) if name.starts_with("current_") || name.starts_with("local") => name.to_uppercase(),
            ("extract", [field, value]) => {
                format!("EXTRACT({} FROM {})", field.sql.replace('\'', ""), value.sql)
            }
            ("timezone", [zone, value]) if is_special => {
                let (value, zone) = (self.operand(value, SIGN), self.operand(zone, ATOM));
                return (format!("{value} AT TIME ZONE {zone}"), AT_TIME_ZONE);
            }
            ("strpos", [text, part]) if is_special => {
                format!("POSITION({} IN {})", self.restricted_operand(part), self.restricted_operand(text))
            }
            ("substring", [text, start, length]) if is_special => {
                format!("SUBSTRING({} FROM {} FOR {})", text.sql, start.sql, length.sql)
            }
            ("substring", [text, start]) if is_special => {
                format!("SUBSTRING({} FROM {})", text.sql, start.sql)
            }
            (name @ ("btrim" | "ltrim" | "rtrim"), [text, characters]) if is_special && text.kind == Text => {
                let side = match name {
                    "ltrim" => "LEADING",
                    "rtrim" => "TRAILING",
                    _ => "BOTH",
                };
                format!("TRIM({side} {} FROM {})", characters.sql, text.sql)
            }
            (_, [unit, rest @ ..]) if is_named(signature, "timestamp_add timestamp_diff timestamp_trunc") => {
                let unit = either(&unit.sql.replace('\'', ""), &unit.sql);
                format!("{}({unit}, {})", called_name(signature), list(rest))
            }
            // PostgreSQL's result takes the collation "C" from the name of the encoding, which has a type of its catalog.
            ("convert_from", _) => {
                format!("(convert_from({}){})", list(arguments), either("", " COLLATE \"default\""))
            }
            _ => format!("{}({})", called_name(signature), list(arguments)),
        };
        (sql, ATOM)
    }
}
