//! The lines of an import whose keys are stored with other values. Without `--merge` or `--replace`, they stop it.

use anyhow::Result;
use txfamilies::container::{ColumnType, Definition, Row, Value};

use crate::outcome::{RefusalCode, refusal};
use crate::output::{command_with, printable};

/// A longer value is cut in a message.
const SHOWN_BYTES: usize = 64;

pub(super) struct Conflict {
    pub(super) line: u64,
    /// The whole row, with the stored values in the columns that the line omits.
    pub(super) new: Row,
    /// The whole stored row, or `None` if the node cannot read its private values.
    pub(super) old: Option<Row>,
}

#[derive(Default)]
pub(super) struct Conflicts {
    count: u64,
    /// The one with the lowest line.
    first: Option<Conflict>,
    /// Whether a stored row may have a value in an omitted column. Only then do `--merge` and `--replace` differ.
    pub(super) omits_values: bool,
}

impl Conflicts {
    pub(super) fn add(&mut self, conflict: Conflict) {
        self.count += 1;
        if self.first.as_ref().is_none_or(|first| conflict.line < first.line) {
            self.first = Some(conflict);
        }
    }

    /// Fails if there is a conflict. `stored` is the container as the ledger has it.
    pub(super) fn check(&self, stored: &Definition) -> Result<()> {
        let Some(first) = &self.first else { return Ok(()) };
        let lines = match self.count {
            1 => "1 line conflicts with a stored row".to_owned(),
            count => format!("{count} lines conflict with stored rows"),
        };
        let key: Vec<_> = stored.schema.key_columns().map(|column| column.name.as_str()).collect();
        let merge = command_with(&["--merge"]);
        let choices = if self.omits_values {
            format!(
                "To change the stored rows, and keep their values in the columns that the file omits, run:\n  {merge}\n\
                 To erase those values instead, run:\n  {}",
                command_with(&["--replace"])
            )
        } else {
            format!("To change the stored rows, run:\n  {merge}")
        };
        Err(refusal(
            RefusalCode::Usage,
            format_args!(
                "{lines} of {}, so nothing was imported. The container's key is ({}).\n{}.\n\
                 If these are different rows, the key does not identify them, and they need a container with another \
                 --primary-key.\n{choices}",
                stored.name,
                key.join(", "),
                first.describe(stored)
            ),
        ))
    }
}

impl Conflict {
    fn describe(&self, stored: &Definition) -> String {
        let schema = stored.whole().schema;
        let values = schema.key_columns().zip(schema.key_of(&self.new));
        let key: Vec<_> = values.map(|(column, value)| shown(column.kind, &value)).collect();
        let start = format!("Line {} has the key ({})", self.line, key.join(", "));
        let Some(old) = &self.old else {
            return format!(
                "{start}, and cannot be compared, because this node is missing that row's private values"
            );
        };
        let differs = |at: &usize| value_at(&self.new, *at) != value_at(old, *at);
        let Some(at) = (0..schema.columns().len()).find(differs) else { return start };
        let column = &schema.columns()[at];
        // Even the cell of a public column can hold a private value by mistake, and messages end up in logs.
        if stored.options.private.is_some() {
            return format!("{start}, and differs from the stored row in the column {}", column.name);
        }
        let [new, old] = [&self.new, old].map(|row| shown(column.kind, value_at(row, at)));
        format!("{start}, and {new} in the column {}, where the stored row has {old}", column.name)
    }
}

/// A row omits the NULLs at its end.
fn value_at(row: &[Value], at: usize) -> &Value {
    row.get(at).unwrap_or(&Value::Null)
}

fn shown(kind: ColumnType, value: &Value) -> String {
    let Some(text) = kind.to_text(value) else { return "NULL".to_owned() };
    let start = &text[..text.floor_char_boundary(SHOWN_BYTES)];
    let quote = if kind == ColumnType::String { "\"" } else { "" };
    let rest = if start.len() < text.len() { "..." } else { "" };
    format!("{quote}{}{quote}{rest}", printable(start))
}
