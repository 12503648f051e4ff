//! Reads the name of a type from the words of a statement.

use txfamilies::container::{ColumnType, sql_type};

use crate::lexer::Lexeme;

/// The type that `words` name, such as `VARCHAR ( 20 )`. Also returns how it differs from what the name promises.
pub(crate) fn column_type(words: &[Lexeme<'_>]) -> Result<(ColumnType, Option<&'static str>), String> {
    let outside = words.iter().filter(|word| word.depth == 0 && !word.is_any(&["(", ")"]));
    let name = outside.map(|word| word.name().unwrap_or(word.text)).collect::<Vec<_>>().join(" ");
    let size = words.iter().filter(|word| word.depth > 0).map(|word| word.text).collect::<String>();
    sql_type(&name, &size, &written(words))
}

/// The words as the user wrote them, without comments.
pub(crate) fn written(words: &[Lexeme<'_>]) -> String {
    let spaced = words.iter().flat_map(|word| [if word.gap.is_empty() { "" } else { " " }, word.text]);
    spaced.collect::<String>().trim_start().to_owned()
}
