//! Recognizes private values that have slipped into a public column, before a client signs the row. No block depends on
//! this. The other clients have the same rules, and all are tested with `tests/vectors/slips.json`.

use super::definition::Definition;
use super::schema::{Column, RowError};
use super::value::Value;

/// What separates the cells of a line, or a name from its value.
const SEPARATORS: [char; 5] = [',', ';', '\t', '|', '='];
/// With white space, what precedes a name that is whole, unlike the end of `max_price` or a link's `?price`.
const BOUNDARIES: [char; 5] = [',', ';', '|', '"', '\''];

/// A public text that seems to contain the private values that its row lacks. The reason quotes no value.
#[derive(Clone, Debug)]
pub enum Slip {
    /// It names a private column, as after a comma between arguments. Clients refuse the row.
    Certain(RowError),
    /// It may be a line that was saved as one cell, but also a key such as `2024|0017`. Clients warn.
    Possible(RowError),
}

impl Definition {
    /// Fails if [`Definition::slip_in`] finds a slip of either kind.
    pub fn check_for_slips(&self, row: &[Value], is_numbered: bool) -> Result<(), RowError> {
        self.slip_in(row, is_numbered).map_or(Ok(()), |(Slip::Certain(it) | Slip::Possible(it))| Err(it))
    }

    /// The worst slip in a whole row. `is_numbered` means that the key is only a line's number.
    pub fn slip_in(&self, row: &[Value], is_numbered: bool) -> Option<Slip> {
        let (privacy, commitment) = (self.options.private.as_ref()?, self.commitment_position()?);
        let (columns, key) = (self.schema.columns(), self.schema.key());
        let is_empty = |at: usize| match row.get(at) {
            Some(Value::Text(text)) => text.is_empty(),
            Some(Value::Blob(bytes)) => bytes.is_empty(),
            other => matches!(other, None | Some(Value::Null)),
        };
        let reason = |at: usize, text: &str, is_certain: bool| {
            let mut lacking = (columns.len() - 1..).zip(&privacy.columns).filter(|(at, _)| is_empty(*at));
            if let Some((_, private)) = lacking.find(|(_, private)| assigns(text, private, is_certain)) {
                return Some(format!("it contains \"{}=\", and that private column is empty", private.name));
            }
            let is_alone =
                || (0..row.len()).all(|other| other == at || key.contains(&other) || is_empty(other));
            let has_cells = || text.split(SEPARATORS).filter(|cell| !cell.trim().is_empty()).nth(1).is_some();
            (!is_certain && (is_numbered || key.contains(&at)) && has_cells() && is_alone())
                .then(|| "it looks like several values, and the other columns are empty".to_owned())
        };
        let find = |is_certain| {
            let public = columns[..commitment].iter().chain(&columns[commitment + 1..]);
            public.zip(row).enumerate().find_map(|(at, (column, value))| {
                let Value::Text(text) = value else { return None };
                let (reason, verb) =
                    (reason(at, text, is_certain)?, if is_certain { "would" } else { "will" });
                let reason = format!("this text {verb} be public for ever, but {reason}");
                Some(RowError { column: Some(column.name.clone()), reason })
            })
        };
        find(true).map(Slip::Certain).or_else(|| find(false).map(Slip::Possible))
    }
}

/// Whether the text has `NAME=`. A very short name does not count as the end of a word.
fn assigns(text: &str, column: &Column, is_whole: bool) -> bool {
    let name = column.name.as_str();
    let may_precede = |last: char| match is_whole {
        true => last.is_whitespace() || BOUNDARIES.contains(&last),
        false => name.len() > 2 || !last.is_ascii_alphabetic(),
    };
    text.match_indices('=').any(|(at, _)| {
        let before = text[..at].trim_end_matches([' ', '"', '\'']);
        before.split_at_checked(before.len().saturating_sub(name.len())).is_some_and(|(rest, end)| {
            end.eq_ignore_ascii_case(name) && rest.chars().next_back().is_none_or(may_precede)
        })
    })
}
