//! The columns that a `put` or an import does not supply. The ledger replaces whole rows, so a write that would
//! erase their values is refused, unless the user chooses to copy them from the existing row or to erase them.

use std::collections::BTreeSet;

use anyhow::{Result, anyhow, bail, ensure};
use clap::Args;
use txfamilies::container::{Column, Definition, Row, RowError, TableSchema, Value};

use super::erasure::Erasure;
use crate::ask::{NoDoubt, confirm_or_refuse, has_person, unasked, warn};
use crate::outcome::{Outcome, RefusalCode, Report, refusal};

#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct OmissionFlags {
    /// In existing rows, keep the values of the columns that you leave out.
    #[arg(long)]
    merge: bool,
    /// Replace existing rows entirely: the columns that you leave out become NULL.
    #[arg(long, conflicts_with = "merge")]
    replace: bool,
    /// The position of the first private column in a whole row. Its erased values are gone for good.
    #[arg(skip)]
    private_from: Option<usize>,
}

impl OmissionFlags {
    pub(super) fn of(self, container: &Definition) -> Self {
        let private_from = container.options.private.as_ref().map(|_| container.schema.columns().len() - 1);
        Self { private_from, ..self }
    }

    pub(super) fn merges(self) -> bool {
        self.merge
    }

    pub(super) fn replaces(self) -> bool {
        self.replace
    }

    /// The schema that the input must satisfy. When merging, an existing row can supply the NOT NULL columns.
    pub(super) fn schema_to_read(self, schema: &TableSchema) -> TableSchema {
        if self.merge { schema.allowing_nulls() } else { schema.clone() }
    }
}

pub(super) struct Omission<'a> {
    definition: &'a Definition,
    flags: OmissionFlags,
    /// The positions of the omitted columns, in ascending order.
    columns: Vec<usize>,
    /// The columns in which a value would be erased, and the number of such rows.
    losses: (BTreeSet<usize>, u64),
    /// In how many rows a private value would be replaced.
    replaced: u64,
    /// Whether some row omits further columns.
    has_absent: bool,
}

impl<'a> Omission<'a> {
    pub(super) fn new(definition: &'a Definition, flags: OmissionFlags, columns: Vec<usize>) -> Self {
        Self { definition, flags, columns, losses: Default::default(), replaced: 0, has_absent: false }
    }

    pub(super) fn merges(&self) -> bool {
        self.flags.merge
    }

    /// Whether the write must not erase an omitted value. An insert-only container loses nothing: it rejects the change.
    fn may_lose(&self) -> bool {
        !self.flags.replace && !self.definition.options.insert_only
    }

    /// Whether the write is right only as long as the container gets no further column, which it would omit unchecked.
    pub(super) fn relies_on_columns(&self) -> bool {
        self.flags.merge || self.may_lose()
    }

    pub(super) fn omits_columns(&self) -> bool {
        self.has_absent || !self.columns.is_empty()
    }

    /// Whether [`Self::meet`] can have an effect.
    pub(super) fn needs_old_rows(&self) -> bool {
        let may_lose = self.may_lose();
        let may_replace = may_lose && !self.flags.merge && self.flags.private_from.is_some();
        may_replace || (self.omits_columns() && self.relies_on_columns())
    }

    /// Notes the further columns that one row omits.
    pub(super) fn note_absent(&mut self, absent: &[usize]) {
        self.has_absent |= !absent.is_empty();
    }

    /// Whether the write is right only as long as the old rows are those that it has met. It is not if the user has
    /// been told of all that it may erase, and has gone on.
    pub(super) fn relies_on_old_rows(&self) -> bool {
        self.needs_old_rows() && self.losses.1 == 0 && (self.omits_columns() || self.replaced == 0)
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let rows = if self.flags.merge { " in new rows" } else { "" };
        let columns = self.columns.iter().map(|at| self.column(*at)).filter(|column| !column.not_null);
        columns
            .map(move |it| format!("the file has no column {}, so that column will be NULL{rows}", it.name))
    }

    /// Checks the NOT NULL columns that the input supplies, which [`OmissionFlags::schema_to_read`] may leave unchecked.
    pub(super) fn check_supplied(&self, row: &[Value], absent: &[usize]) -> Result<(), RowError> {
        let is_supplied = |at: &usize| self.columns.binary_search(at).is_err() && !absent.contains(at);
        let Some(at) = self.unfilled(row).find(is_supplied) else { return Ok(()) };
        Err(RowError { column: Some(self.column(at).name.clone()), reason: "NULL is not allowed".to_owned() })
    }

    /// Copies the omitted values of the existing row into the new one, or records that they would be lost. `absent`
    /// are further columns that only this row omits.
    pub(super) fn meet(&mut self, new: &mut Row, absent: &[usize], old: &[Value]) {
        let mut filled =
            self.columns.iter().chain(absent).copied().filter(|at| has_value(old, *at)).peekable();
        if self.flags.merge {
            for at in filled {
                new.resize(new.len().max(at + 1), Value::Null);
                new[at] = old[at].clone();
            }
        } else if !self.flags.replace && filled.peek().is_some() {
            self.losses.0.extend(filled);
            self.losses.1 += 1;
        } else if let Some(first) = self.flags.private_from.filter(|_| !self.flags.replace) {
            self.replaced +=
                u64::from((first..old.len()).any(|at| has_value(old, at) && new.get(at) != old.get(at)));
        }
    }

    /// Like [`Self::meet`], if the node cannot read the existing row's private values. They may arrive yet.
    pub(super) fn meet_unreadable(&mut self, absent: &[usize]) -> Result<()> {
        if self.columns.is_empty() && absent.is_empty() {
            // Another holder may have them.
            self.replaced += u64::from(!self.flags.merge && !self.flags.replace);
            return Ok(());
        }
        let name = &self.definition.name;
        ensure!(
            !self.flags.merge,
            "this node is missing the private values of a row, so that row cannot be merged with the new values; see \
             `dgt private status {name}`"
        );
        if !self.flags.replace {
            self.losses.0.extend(self.columns.iter().chain(absent));
            self.losses.1 += 1;
        }
        Ok(())
    }

    /// Checks a row of a file once it has all the values that it will get.
    pub(super) fn check_merged(&self, line: u64, row: &Row) -> Result<()> {
        if let Some(at) = self.unfilled(row).next() {
            let name = &self.column(at).name;
            bail!(
                "line {line} is a new row, but has no value for the column {name}, which is NOT NULL; nothing was \
                 imported"
            );
        }
        // The file's own values have been checked, so one that is too large for an index is the old row's.
        let checked = self.definition.schema.check_row_after(row.clone(), row).map(drop);
        checked.map_err(|error| anyhow!("{}; nothing was imported", error.at(format_args!("line {line}"))))
    }

    /// If values would be lost, prompts a person at a terminal, and refuses a script. With private columns, it refuses both.
    pub(super) fn confirm_losses(&self) -> Result<()> {
        let Some(loss) = self.loss() else { return self.replacement().iter().try_for_each(Erasure::confirm) };
        let consent = if self.flags.private_from.is_some() {
            Err(refusal(RefusalCode::Usage, &loss))
        } else {
            confirm_or_refuse(&format!("{loss}.\nErase them?"), &loss)
        };
        // The value may have appeared after the first check, so that a batch of this command was rejected.
        consent.map_err(|error| Report::of(Outcome::Refused).failing(error))
    }

    /// The same for a dry run, which asks nothing.
    pub(super) fn rehearse_losses(&self) -> Result<()> {
        if let Some(loss) = self.loss() {
            if !has_person() || self.flags.private_from.is_some() {
                return Err(refusal(RefusalCode::Usage, loss));
            }
            warn(NoDoubt::Certain, loss);
        }
        let Some(replacement) = self.replacement() else { return Ok(()) };
        replacement.warn()?;
        unasked("Erase them?")
    }

    fn replacement(&self) -> Option<Erasure<'a>> {
        (self.replaced > 0).then_some(Erasure::Replace(&self.definition.name, self.replaced))
    }

    /// Lists which values would be lost, if any.
    fn loss(&self) -> Option<String> {
        let rows = match self.losses.1 {
            0 => return None,
            1 => "1 existing row".to_owned(),
            count => format!("{count} existing rows"),
        };
        let names: Vec<_> = self.losses.0.iter().map(|at| self.column(*at).name.as_str()).collect();
        Some(format!(
            "this would erase the values of {} in {rows} of {}. Add --merge to keep those values, or --replace to \
             erase them",
            names.join(", "),
            self.definition.name
        ))
    }

    /// The positions of the NOT NULL columns in which `row` has no value.
    fn unfilled(&self, row: &[Value]) -> impl Iterator<Item = usize> {
        let positions = 0..self.definition.schema.columns().len();
        positions.filter(move |at| self.column(*at).not_null && !has_value(row, *at))
    }

    fn column(&self, at: usize) -> &Column {
        &self.definition.schema.columns()[at]
    }
}

fn has_value(row: &[Value], at: usize) -> bool {
    row.get(at).is_some_and(|value| *value != Value::Null)
}
