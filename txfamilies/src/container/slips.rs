//! Recognizes private values that have slipped into a public column, before a client signs the row. No block depends on
//! this. The Python client has the same rules, and both are tested with `tests/vectors/slips.json`.

use super::definition::Definition;
use super::schema::{Column, RowError};
use super::value::Value;

/// What separates the cells of a line, or a name from its value.
const SEPARATORS: [char; 5] = [',', ';', '\t', '|', '='];

impl Definition {
    /// Fails if a public text of a whole row seems to contain the private values that the row lacks, as after a comma
    /// between arguments, or in a line that was saved as one cell. `is_numbered` means that the key is only a
    /// line's number. The reason quotes no value.
    pub fn check_for_slips(&self, row: &[Value], is_numbered: bool) -> Result<(), RowError> {
        let (Some(privacy), Some(commitment)) = (&self.options.private, self.commitment_position()) else {
            return Ok(());
        };
        let (columns, key) = (self.schema.columns(), self.schema.key());
        let is_empty = |at: usize| match row.get(at) {
            Some(Value::Text(text)) => text.is_empty(),
            Some(Value::Blob(bytes)) => bytes.is_empty(),
            other => matches!(other, None | Some(Value::Null)),
        };
        let public = columns[..commitment].iter().chain(&columns[commitment + 1..]);
        for (at, (column, value)) in public.zip(row).enumerate() {
            let Value::Text(text) = value else { continue };
            let lacking = (columns.len() - 1..).zip(&privacy.columns).filter(|(at, _)| is_empty(*at));
            let named = lacking.map(|(_, private)| private).find(|private| assigns(text, private));
            let is_alone =
                || (0..row.len()).all(|other| other == at || key.contains(&other) || is_empty(other));
            let has_cells = || text.split(SEPARATORS).filter(|cell| !cell.trim().is_empty()).nth(1).is_some();
            let reason = match named {
                Some(private) => {
                    format!("it contains \"{}=\", and that private column is empty", private.name)
                }
                None if (is_numbered || key.contains(&at)) && has_cells() && is_alone() => {
                    "it looks like several values, and the other columns are empty".to_owned()
                }
                None => continue,
            };
            let reason = format!("this text would be public for ever, but {reason}");
            return Err(RowError { column: Some(column.name.clone()), reason });
        }
        Ok(())
    }
}

/// Whether the text has `NAME=`. A very short name does not count as the end of a word.
fn assigns(text: &str, column: &Column) -> bool {
    let name = column.name.as_str().as_bytes();
    text.match_indices('=').any(|(at, _)| {
        let before = text[..at].trim_end_matches([' ', '"', '\'']).as_bytes();
        let (rest, end) = before.split_at(before.len().saturating_sub(name.len()));
        end.eq_ignore_ascii_case(name)
            && (name.len() > 2 || !rest.last().is_some_and(u8::is_ascii_alphabetic))
    })
}
