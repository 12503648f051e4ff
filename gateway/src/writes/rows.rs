//! Turns JSON objects into the rows and keys of one container. A number must fit its column exactly, so it never
//! passes through a float on its way to an integer or a decimal.

mod cells;

use std::collections::BTreeMap;

use txfamilies::container::{COMMITMENT, Column, Definition, Row, Slip, Value};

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
    /// The positions of the key's columns.
    key: Vec<usize>,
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
        let positions: BTreeMap<String, usize> =
            columns.iter().enumerate().map(|(at, column)| (column.name.to_lowercase(), at)).collect();
        let key =
            definition.schema.key_columns().map(|column| positions[&column.name.to_lowercase()]).collect();
        Self { definition, first_private: columns.len().saturating_sub(private), columns, positions, key }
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
            let value = cells::typed(*kind, self.key.contains(&at), json.get())
                .map_err(|error| Problem::Misfit(format!("{place}, {name}: the value {error}")))?;
            if values[at].replace(value).is_some() {
                return Err(Problem::Misfit(format!("{place} names the column {name} twice")));
            }
        }
        Ok(values)
    }
}
