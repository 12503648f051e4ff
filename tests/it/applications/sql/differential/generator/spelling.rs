//! The text of a generated query. It has both spellings, and marks, until [`finish`] separates them.

use std::collections::BTreeSet;

use query::SqlType;
use serde_json::Value as Json;

use super::super::answers::{Case, literal};
use super::Generated;

// PostgreSQL's levels of precedence.
pub(super) const OR: u8 = 1;
pub(super) const AND: u8 = 2;
pub(super) const NOT: u8 = 3;
pub(super) const IS: u8 = 4;
pub(super) const COMPARISON: u8 = 5;
/// Also of `IN` and `BETWEEN`.
pub(super) const LIKE: u8 = 6;
/// Of `||`, `->` and all operators without a level of their own.
pub(super) const OTHER: u8 = 7;
pub(super) const SUM: u8 = 8;
pub(super) const PRODUCT: u8 = 9;
pub(super) const POWER: u8 = 10;
pub(super) const AT_TIME_ZONE: u8 = 11;
pub(super) const SIGN: u8 = 12;
pub(super) const ATOM: u8 = 13;

const DGT_BEGINS: char = '\u{1}';
const POSTGRESQL_BEGINS: char = '\u{2}';
const BOTH_CONTINUE: char = '\u{3}';
/// Stands before and after the JSON of a parameter.
const PARAMETER: char = '\u{4}';
/// Stands before and after the position of a row in the table of functions.
const ROW: char = '\u{5}';

#[derive(Clone)]
pub(super) struct Term {
    pub(super) sql: String,
    pub(super) kind: SqlType,
    /// The precedence of its outermost operator.
    pub(super) level: u8,
    pub(super) is_exact: bool,
    pub(super) is_literal: bool,
}

impl Term {
    pub(super) fn new(sql: String, kind: SqlType, level: u8) -> Self {
        Self { sql, kind, level, is_exact: true, is_literal: false }
    }

    pub(super) fn literal(sql: String, kind: SqlType) -> Self {
        let level = if sql.starts_with('-') { SIGN } else { ATOM };
        Self { is_literal: true, ..Self::new(sql, kind, level) }
    }

    pub(super) fn parameter(value: &Json, kind: SqlType) -> Self {
        let term = Self::literal(literal(value), kind);
        Self { sql: either(&format!("{PARAMETER}{value}{PARAMETER}"), &term.sql), ..term }
    }

    /// Marks the term as possibly inexact, if values of its type can be.
    pub(super) fn exact_if(self, is_exact: bool) -> Self {
        Self { is_exact: is_exact || !matches!(self.kind, SqlType::Quotient | SqlType::Double), ..self }
    }
}

pub(super) fn list(terms: &[Term]) -> String {
    terms.iter().map(|term| term.sql.as_str()).collect::<Vec<_>>().join(", ")
}

/// Text that differs between the engines.
pub(super) fn either(dgt: &str, postgresql: &str) -> String {
    format!("{DGT_BEGINS}{dgt}{POSTGRESQL_BEGINS}{postgresql}{BOTH_CONTINUE}")
}

/// Notes that the text uses a row. Text that ends up in no query thus counts for nothing.
pub(super) fn using(row: usize, sql: &str) -> String {
    format!("{ROW}{row}{ROW}{sql}")
}

pub(super) fn finish(text: &str, is_ordered: bool) -> Generated {
    let mut case = Case { sql: String::new(), parameters: Vec::new(), postgresql: String::new(), is_ordered };
    let mut rows = BTreeSet::new();
    let mut branches = Vec::new();
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        let is_for_dgt = !branches.contains(&POSTGRESQL_BEGINS);
        match character {
            DGT_BEGINS => branches.push(character),
            POSTGRESQL_BEGINS => *branches.last_mut().unwrap() = character,
            BOTH_CONTINUE => branches.truncate(branches.len() - 1),
            PARAMETER | ROW => {
                let content: String = characters.by_ref().take_while(|next| *next != character).collect();
                if character == ROW {
                    rows.insert(content.parse().unwrap());
                } else if is_for_dgt {
                    // An expression that is repeated in `GROUP BY` must have the same parameters.
                    let value: Json = serde_json::from_str(&content).unwrap();
                    if !case.parameters.contains(&value) {
                        case.parameters.push(value.clone());
                    }
                    let index = case.parameters.iter().position(|known| *known == value).unwrap();
                    case.sql.push_str(&format!("?{}", index + 1));
                }
            }
            _ => {
                if is_for_dgt {
                    case.sql.push(character);
                }
                if !branches.contains(&DGT_BEGINS) {
                    case.postgresql.push(character);
                }
            }
        }
    }
    Generated { case, rows, evaluates_everything: false, is_mistake: false }
}
