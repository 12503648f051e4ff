//! `LIKE`, `ILIKE` and `GLOB`.

use std::convert::identity;
use std::str::Chars;

use rusqlite::Connection;

use super::case::lower;
use crate::select::functions::signature::operator;
use crate::select::functions::{Computed, Signature, define, string};
use crate::select::types::SqlType::{Bool, Text};
use crate::sqlite::excerpt;

pub(super) const SIGNATURES: &[Signature] = &[
    operator("like", &[Text, Text], Bool, r"_like($1, $2, '\')"),
    operator("like", &[Text, Text, Text], Bool, "_like($*)"),
    operator("ilike", &[Text, Text], Bool, r"_ilike($1, $2, '\')"),
    operator("ilike", &[Text, Text, Text], Bool, "_ilike($*)"),
    operator("glob", &[Text, Text], Bool, "$1 GLOB $2").extension(),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_like", 3..=3, |call| {
        Ok(Pattern::new(string(call, 1)?, string(call, 2)?)?.matches(string(call, 0)?, identity))
    })?;
    define(db, "_ilike", 3..=3, |call| {
        Ok(Pattern::new(string(call, 1)?, string(call, 2)?)?.matches(string(call, 0)?, lower))
    })?;
    // SQLite can use an index for `GLOB` with a constant pattern.
    define(db, "_like_as_glob", 2..=2, |call| {
        Ok(Pattern::new(string(call, 0)?, string(call, 1)?)?.into_glob())
    })
}

#[derive(Clone, Copy)]
enum Piece {
    Literal(char),
    /// `_`
    AnyCharacter,
    /// `%`
    AnyText,
}

/// The pieces of a pattern that have not been read yet.
#[derive(Clone)]
struct Pattern<'a> {
    characters: Chars<'a>,
    escape: Option<char>,
}

impl<'a> Pattern<'a> {
    fn new(pattern: &'a str, escape: &str) -> Computed<Self> {
        if escape.chars().nth(1).is_some() {
            return Err(format!("ESCAPE takes one character or none, not {}", excerpt(escape)).into());
        }
        let escape = escape.chars().next();
        let final_escapes = pattern.chars().rev().take_while(|&character| Some(character) == escape).count();
        if final_escapes % 2 == 1 {
            let pattern = excerpt(pattern);
            return Err(format!("the pattern {pattern} ends with its escape character; double that").into());
        }
        Ok(Self { characters: pattern.chars(), escape })
    }

    /// Compares characters after `fold`. The time is at most the product of the two lengths: after a mismatch, only the
    /// last `%` takes one more character, since it can stand in for whatever an earlier one could take.
    fn matches(mut self, text: &str, fold: impl Fn(char) -> char) -> bool {
        let mut text = text.chars();
        let mut after_last_wildcard = None;
        loop {
            let piece = self.next();
            if let Some(Piece::AnyText) = piece {
                if self.characters.as_str().is_empty() {
                    return true;
                }
                after_last_wildcard = Some((self.clone(), text.clone()));
                continue;
            }
            match (piece, text.next()) {
                (piece, None) => return piece.is_none(),
                (Some(Piece::AnyCharacter), Some(_)) => {}
                (Some(Piece::Literal(expected)), Some(found)) if fold(expected) == fold(found) => {}
                _ => {
                    let Some((pattern_rest, text_rest)) = &mut after_last_wildcard else { return false };
                    text_rest.next();
                    self = pattern_rest.clone();
                    text = text_rest.clone();
                }
            }
        }
    }

    fn into_glob(self) -> String {
        let mut glob = String::new();
        for piece in self {
            match piece {
                Piece::AnyText => glob.push('*'),
                Piece::AnyCharacter => glob.push('?'),
                Piece::Literal(special @ ('*' | '?' | '[')) => glob.extend(['[', special, ']']),
                Piece::Literal(character) => glob.push(character),
            }
        }
        glob
    }
}

impl Iterator for Pattern<'_> {
    type Item = Piece;

    fn next(&mut self) -> Option<Piece> {
        Some(match self.characters.next()? {
            character if Some(character) == self.escape => Piece::Literal(self.characters.next()?),
            '%' => Piece::AnyText,
            '_' => Piece::AnyCharacter,
            character => Piece::Literal(character),
        })
    }
}
