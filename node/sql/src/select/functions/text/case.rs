//! Upper and lower case, by Unicode's simple mapping: one character becomes one, so `ß` has no upper case.

use rusqlite::Connection;

use crate::select::functions::signature::function;
use crate::select::functions::{Signature, define, string};
use crate::select::types::SqlType::Text;

pub(super) const SIGNATURES: &[Signature] = &[
    function("upper", &[Text], Text, "_upper($1)"),
    function("lower", &[Text], Text, "_lower($1)"),
    function("initcap", &[Text], Text, "initcap($1)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_upper", 1..=1, |call| Ok(string(call, 0)?.chars().map(upper).collect::<String>()))?;
    define(db, "_lower", 1..=1, |call| Ok(string(call, 0)?.chars().map(lower).collect::<String>()))?;
    define(db, "initcap", 1..=1, |call| Ok(initcap(string(call, 0)?)))
}

fn upper(character: char) -> char {
    let mut full = character.to_uppercase();
    if let (Some(single), None) = (full.next(), full.next()) {
        return single;
    }
    // Of the letters that become several, only the Greek ones with an iota below also have a simple mapping.
    let code = u32::from(character);
    let capital = match code {
        0x1f80..=0x1f87 | 0x1f90..=0x1f97 | 0x1fa0..=0x1fa7 => code + 8,
        0x1fb3 | 0x1fc3 | 0x1ff3 => code + 9,
        _ => code,
    };
    char::from_u32(capital).unwrap_or(character)
}

pub(super) fn lower(character: char) -> char {
    // Only `İ` becomes several characters, and its simple mapping is the first of them.
    character.to_lowercase().next().unwrap_or(character)
}

fn initcap(text: &str) -> String {
    let mut result = String::with_capacity(text.len());
    let mut is_in_word = false;
    for character in text.chars() {
        result.push(if is_in_word { lower(character) } else { upper(character) });
        is_in_word = character.is_alphabetic() || character.is_ascii_digit();
    }
    result
}
