//! Explains why a name is refused. The family's own text is part of blocks, so it shows only ASCII.

use import::column_name;
use txfamilies::container::Identifier;

use crate::output::printable;

/// Parses the name of a container or a column.
pub(super) fn new_name(text: &str) -> Result<Identifier, String> {
    let is_allowed = |character: char| character.is_ascii_alphanumeric() || "_.-".contains(character);
    let cause = match text.chars().find(|character| !is_allowed(*character)) {
        Some(' ') => "has a space".to_owned(),
        Some(character) => format!("has the character {character}"),
        None if text.starts_with(|first: char| !first.is_ascii_alphabetic()) => {
            "does not begin with a letter".to_owned()
        }
        None => return text.parse(),
    };
    let example = column_name(text).map(|name| format!(", such as {name}")).unwrap_or_default();
    Err(printable(&format!(
        "invalid name \"{text}\": it {cause}. Use a name that begins with a letter and has only A-Z a-z 0-9 _ . -{example}"
    )))
}
