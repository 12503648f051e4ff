//! Turns JSON objects into the rows and keys of one container. A value must fit its column exactly, so a number never
//! passes through a float on its way to an integer or a decimal.

use std::collections::BTreeMap;

use txfamilies::container::{COMMITMENT, Column, ColumnType, Definition, Row, Slip, Value};

use super::json::Members;
use super::problem::Problem;

/// A step's copies of its container's definition take about as much memory as this many rows.
const DEFINITION_ROWS: usize = 2;

/// What the caller has confirmed about a row's private values.
#[derive(Clone, Copy)]
pub(super) struct Consent {
    /// Whether the row may leave out a private column.
    pub(super) may_omit: bool,
    pub(super) may_publish: bool,
}

/// Reads objects whose names are some of a container's columns. Each function's `place` is that of the object in the
/// request, such as `steps[0].put.rows[2]`.
pub(super) struct RowReader<'a> {
    definition: &'a Definition,
    columns: Vec<Column>,
    /// By name in lower case.
    positions: BTreeMap<String, usize>,
    /// The columns from this position on are private.
    first_private: usize,
}

impl<'a> RowReader<'a> {
    /// For whole rows: the public columns without the commitment, and then the private ones.
    pub(super) fn of_rows(definition: &'a Definition) -> Self {
        let private = definition.options.private.as_ref().map_or(0, |privacy| privacy.columns.len());
        Self::new(definition, definition.whole().schema.columns().to_vec(), private)
    }

    pub(super) fn of_keys(definition: &'a Definition) -> Self {
        Self::new(definition, definition.schema.key_columns().cloned().collect(), 0)
    }

    fn new(definition: &'a Definition, columns: Vec<Column>, private: usize) -> Self {
        let positions =
            columns.iter().enumerate().map(|(at, column)| (column.name.to_lowercase(), at)).collect();
        Self { definition, first_private: columns.len().saturating_sub(private), columns, positions }
    }

    /// How many values this many objects become, however few columns they name. The definition counts as some more.
    pub(super) fn values_of(&self, objects: usize) -> usize {
        objects * self.columns.len() + DEFINITION_ROWS * self.definition.schema.columns().len()
    }

    /// The row, and the positions of the public columns that the object leaves out.
    pub(super) fn row(
        &self,
        object: &Members,
        consent: Consent,
        place: &str,
    ) -> Result<(Row, Vec<usize>), Problem> {
        // A node returns the commitment in place of the private values that it has not included.
        let has_commitment = object.0.keys().any(|name| name.eq_ignore_ascii_case(COMMITMENT));
        if has_commitment && self.definition.options.private.is_some() {
            return Err(Problem::Risky(format!(
                "{place} was read without its private values, so writing it would erase them"
            )));
        }
        let values = self.values(object, "column", place)?;
        let omitted = (self.first_private..self.columns.len()).find(|at| values[*at].is_none());
        if let Some(at) = omitted.filter(|_| !consent.may_omit) {
            return Err(Problem::Risky(format!(
                "{place} leaves out the private column {}, whose value all holders would erase permanently. Give a \
                 value or null, or set if_absent or erase",
                self.columns[at].name
            )));
        }
        let gaps = (0..self.first_private).filter(|at| values[*at].is_none()).collect();
        let row = Row::from_iter(values.into_iter().map(|value| value.unwrap_or(Value::Null)));
        match dgt_client::slip_in(self.definition, &row).filter(|_| !consent.may_publish) {
            Some(Slip::Certain(slip) | Slip::Possible(slip)) => {
                Err(Problem::Risky(format!("{}. If you intend that, set publish", slip.at(place))))
            }
            None => Ok((row, gaps)),
        }
    }

    pub(super) fn key(&self, object: &Members, place: &str) -> Result<Row, Problem> {
        let values = self.values(object, "key column", place)?;
        let given = |(value, column): (Option<Value>, &Column)| {
            value.ok_or_else(|| Problem::Misfit(format!("{place} is missing the key column {}", column.name)))
        };
        values.into_iter().zip(&self.columns).map(given).collect()
    }

    /// One item for each column, which is `None` if the object does not name it.
    fn values(&self, object: &Members, noun: &str, place: &str) -> Result<Vec<Option<Value>>, Problem> {
        let mut values = vec![None; self.columns.len()];
        for (name, json) in &object.0 {
            let Some(&at) = self.positions.get(&name.to_ascii_lowercase()) else {
                return Err(Problem::Misfit(format!(
                    "{place}: {} has no {noun} {name:?}",
                    self.definition.name
                )));
            };
            let Column { name, kind, .. } = &self.columns[at];
            let value = typed(*kind, json.get()).map_err(|reason| {
                // The reason quotes the value.
                let reason = reason.filter(|_| at < self.first_private);
                let reason = reason.unwrap_or_else(|| format!("expected a value of the type {kind}"));
                Problem::Misfit(format!("{place}, {name}: {reason}"))
            })?;
            if values[at].replace(value).is_some() {
                return Err(Problem::Misfit(format!("{place} names the column {name} twice")));
            }
        }
        Ok(values)
    }
}

/// The error is the column type's own reason, or `None` if the value is of the wrong kind of JSON.
fn typed(kind: ColumnType, json: &str) -> Result<Value, Option<String>> {
    let is_number = json.starts_with(|first: char| first == '-' || first.is_ascii_digit());
    let value = match kind {
        _ if json == "null" => Ok(Value::Null),
        ColumnType::Bool => Ok(Value::Bool(json.parse().map_err(|_| None)?)),
        _ if json.starts_with('"') => kind.parse(&serde_json::from_str::<String>(json).map_err(|_| None)?),
        ColumnType::String | ColumnType::Blob => return Err(None),
        ColumnType::Timestamp => kind.accept(Value::Integer(json.parse().map_err(|_| None)?)),
        _ if is_number => kind.parse(json),
        _ => return Err(None),
    };
    value.map_err(Some)
}
