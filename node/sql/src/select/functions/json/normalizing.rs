//! The text that PostgreSQL prints for a `jsonb`: with its own spaces and escapes, without exponents and repeated keys,
//! and with shorter keys first.

use std::collections::BTreeMap;

use rusqlite::Connection;

use super::document::{Shape, for_each_member, quoted, unquoted, validated};
use crate::select::functions::signature::cast;
use crate::select::functions::{Computed, Signature, check_size, define, string};
use crate::select::types::SqlType::{Json, Text};
use crate::sqlite::excerpt;

pub(super) const SIGNATURES: &[Signature] =
    &[cast("jsonb", &[Json], Json, "_jsonb($1)"), cast("jsonb", &[Text], Json, "_jsonb($1)")];

/// Each level takes stack, and reads its text once more.
const MAX_DEPTH: usize = 100;
const MAX_EXPONENT: usize = 1000;

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    define(db, "_jsonb", 1..=1, move |call| normalized(string(call, 0)?, max_bytes))
}

pub(super) fn normalized(json: &str, max_bytes: usize) -> Computed<String> {
    let mut writer = Writer { text: String::with_capacity(json.len()), max_bytes };
    writer.value(validated(json)?, 0)?;
    Ok(writer.text)
}

struct Writer {
    text: String,
    max_bytes: usize,
}

impl Writer {
    fn value(&mut self, json: &str, depth: usize) -> Computed<()> {
        if depth > MAX_DEPTH {
            return Err(format!("a JSONB value cannot be nested more than {MAX_DEPTH} levels deep").into());
        }
        match Shape::of(json) {
            Shape::Object => self.object(json, depth)?,
            Shape::Array => self.array(json, depth)?,
            Shape::Scalar if json.starts_with('"') => self.string(&unquoted(json)?)?,
            Shape::Scalar if json.starts_with(['t', 'f', 'n']) => self.text.push_str(json),
            Shape::Scalar => self.text.push_str(&plain_number(json)?),
        }
        check_size(self.text.len(), self.max_bytes)
    }

    fn object(&mut self, json: &str, depth: usize) -> Computed<()> {
        let mut fields = BTreeMap::new();
        for_each_member(json, |key, value| {
            let key = key.unwrap_or_default();
            fields.insert((key.len(), key), value);
            Ok(())
        })?;
        self.text.push('{');
        for (index, ((_, key), value)) in fields.into_iter().enumerate() {
            if index > 0 {
                self.text.push_str(", ");
            }
            self.string(&key)?;
            self.text.push_str(": ");
            self.value(value, depth + 1)?;
        }
        self.text.push('}');
        Ok(())
    }

    fn array(&mut self, json: &str, depth: usize) -> Computed<()> {
        self.text.push('[');
        let mut separator = "";
        for_each_member(json, |_, value| {
            self.text.push_str(separator);
            separator = ", ";
            self.value(value, depth + 1)
        })?;
        self.text.push(']');
        Ok(())
    }

    fn string(&mut self, text: &str) -> Computed<()> {
        self.text.push_str(&quoted(text)?);
        Ok(())
    }
}

/// A valid JSON number as a `numeric`: the exponent moves the point, and no decimal is lost.
fn plain_number(json: &str) -> Computed<String> {
    let (mantissa, exponent) = json.split_once(['e', 'E']).unwrap_or((json, "0"));
    let shift = match exponent.trim_start_matches(['+', '-']).parse::<usize>() {
        Ok(shift) if shift <= MAX_EXPONENT => shift,
        _ => return Err(format!("the exponent of {} is beyond {MAX_EXPONENT}", excerpt(json)).into()),
    };
    let unsigned = mantissa.trim_start_matches('-');
    let (whole, decimals) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let (digits, point) = if exponent.starts_with('-') {
        (format!("{}{whole}{decimals}", "0".repeat(shift)), whole.len())
    } else {
        (format!("{whole}{decimals:0<shift$}"), whole.len() + shift)
    };
    let (whole, decimals) = digits.split_at(point);
    let whole = whole.trim_start_matches('0');
    let is_zero = digits.bytes().all(|digit| digit == b'0');
    let sign = if json.starts_with('-') && !is_zero { "-" } else { "" };
    let dot = if decimals.is_empty() { "" } else { "." };
    Ok(format!("{sign}{whole:0>1}{dot}{decimals}"))
}
