//! Recognizes an id that a program or a spreadsheet has written in place of a missing value. All payments would share
//! such an id, so only the first would be made.
//!
//! The ledger accepts these ids, and the clients refuse to begin anything with one. Python and JavaScript have the same
//! rule, and all are tested with `tests/vectors/placeholder-ids.json`.

use std::fmt;

/// What spreadsheets, databases and programs write in place of a value that they could not find or compute.
const PLACEHOLDERS: &str =
    "#na #n/a #nv n/a n.a. k.a. null (null) <null> \\n none nil nan nat <na> undefined tbd";
/// What formulas and programs insert into a longer id, as in `2027-01/None`. Case matters, so that names still pass.
const INSERTED_PLACEHOLDERS: &str = "#N/A #NV None NULL null NaN nan NaT <NA> [object %s %d %v";
/// The same, but too long to occur in a random text by chance.
const LONG_PLACEHOLDERS: [&str; 2] = ["undefined", "00000000-0000-0000-0000-000000000000"];
/// What the two alphabets of base64 have besides letters and digits.
const BASE64_SIGNS: [char; 4] = ['+', '/', '-', '_'];
/// Parts of templates that need no name to be recognized.
const TEMPLATE_MARKS: [&str; 5] = ["${", "$(", "{{", "{}", "{0}"];

/// A new write has an id that [stands for a missing value](is_placeholder_id).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlaceholderId(String);

impl fmt::Display for PlaceholderId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:?} looks like a missing value or an unfilled template, which different requests would share. Take the \
             key or id from your own records. For a retry, first look up whether this one is in use",
            self.0
        )
    }
}

impl std::error::Error for PlaceholderId {}

/// Only for requests that use an id. One that is already on the ledger can still be read, approved and cancelled.
pub fn refuse_placeholder_id(text: &str) -> Result<(), PlaceholderId> {
    if is_placeholder_id(text) { Err(PlaceholderId(text.to_owned())) } else { Ok(()) }
}

/// Whether a transfer id or an idempotency key stands for a missing value, or is a template that nothing has filled in.
pub fn is_placeholder_id(text: &str) -> bool {
    let lowercase = text.to_lowercase();
    let written = without_random_runs(text);
    PLACEHOLDERS.split(' ').any(|placeholder| placeholder == lowercase)
        || LONG_PLACEHOLDERS.iter().any(|placeholder| has_word(text, placeholder))
        || INSERTED_PLACEHOLDERS.split(' ').any(|placeholder| has_word(&written, placeholder))
        || is_spreadsheet_error(&written)
        || is_template(&written)
}

/// Replaces each run of base64 that looks random with a digit. About one in a million has a word such as `-nan-`.
fn without_random_runs(text: &str) -> String {
    let is_in_run = |character: char| character.is_ascii_alphanumeric() || BASE64_SIGNS.contains(&character);
    let mut written = String::new();
    for piece in text.split_inclusive(|character| !is_in_run(character)) {
        let run = piece.trim_end_matches(|character| !is_in_run(character));
        written.push_str(if run.split(BASE64_SIGNS).all(is_word_or_code) { run } else { "1" });
        written.push_str(&piece[run.len()..]);
    }
    written
}

/// Whether ASCII letters and digits have one case, like `3f25` and `R1042`, or are words, like `orderId` and `Bill17`.
fn is_word_or_code(part: &str) -> bool {
    let is_capital = |character: char| character.is_ascii_uppercase();
    let is_small = |character: char| character.is_ascii_lowercase();
    if !part.contains(is_capital) || !part.contains(is_small) || matches!(part, "NaN" | "NaT") {
        return true;
    }
    let words = part.trim_end_matches(|character: char| character.is_ascii_digit());
    let words = words.strip_suffix("ID").unwrap_or(words);
    let capitals_begin_words = words.split(is_capital).skip(1).all(|rest| rest.starts_with(is_small));
    capitals_begin_words && words.chars().all(|character| character.is_ascii_alphabetic())
}

/// They have these forms in every language: `#REF!`, `#NAME?` and `Err:502`.
fn is_spreadsheet_error(text: &str) -> bool {
    let Some(name) = text.strip_prefix('#') else { return text.starts_with("Err:") };
    name.ends_with(['!', '?']) && !name.starts_with(|character: char| character.is_ascii_digit())
}

fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

fn is_template(text: &str) -> bool {
    TEMPLATE_MARKS.iter().any(|mark| text.contains(mark))
        || has_name_between(text, '{', '}')
        || has_name_between(text, '<', '>')
        || has_shell_variable(text)
}

/// Finds `{order.id}`, and Go's `<nil>` and `<no value>`. A name has no digits, so that a GUID in braces passes.
fn has_name_between(text: &str, opening: char, closing: char) -> bool {
    text.split(opening).skip(1).any(|rest| {
        let Some((name, _)) = rest.split_once(closing) else { return false };
        name.starts_with(is_in_name)
            && name.chars().all(|character| is_in_name(character) || ". ".contains(character))
    })
}

/// Finds `$ID` and `invoice-$number`, but neither `US$5` nor `A$B`.
fn has_shell_variable(text: &str) -> bool {
    text.match_indices('$').any(|(at, _)| {
        let rest = &text[at + 1..];
        !text[..at].ends_with(char::is_alphanumeric)
            && rest.starts_with(is_in_name)
            && !rest.trim_start_matches(is_in_name).starts_with(char::is_alphanumeric)
    })
}

fn is_in_name(character: char) -> bool {
    character.is_ascii_alphabetic() || character == '_'
}

#[cfg(test)]
mod tests {
    use super::is_placeholder_id;

    #[test]
    fn missing_values_and_unfilled_templates_are_placeholders_and_ordinary_ids_are_not() {
        let vectors = include_str!("../../../tests/vectors/placeholder-ids.json");
        let vectors: serde_json::Value = serde_json::from_str(vectors).unwrap();
        for (list, expected) in [("placeholders", true), ("ordinary", false)] {
            for id in vectors[list].as_array().unwrap() {
                assert_eq!(is_placeholder_id(id.as_str().unwrap()), expected, "{id}");
            }
        }
    }
}
