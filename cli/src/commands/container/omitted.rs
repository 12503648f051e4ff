//! The columns that a `put` or an import does not supply. The ledger replaces whole rows, so a write that would
//! erase their values is refused, unless the user chooses to copy them from the existing row or to erase them.

use anyhow::{Result, anyhow, bail, ensure};
use clap::Args;
use txfamilies::container::{Column, Definition, Row, RowError, TableSchema, Value};

use super::erasure::Erasure;
use crate::ask::confirm_or_refuse;
use crate::outcome::{Outcome, RefusalCode, Report, refusal};

#[derive(Clone, Copy, Debug, Default, Args)]
pub(super) struct OmissionFlags {
    /// If a row with the same key exists, change the columns that you supply, and keep the values of the others.
    #[arg(long)]
    merge: bool,
    /// If a row with the same key exists, replace it entirely: the columns that you leave out become NULL.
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
    /// The columns in which a `put` would erase a value.
    lost: Vec<usize>,
    /// Whether a `put` would replace a private value.
    replaces_private: bool,
}

impl<'a> Omission<'a> {
    pub(super) fn new(definition: &'a Definition, flags: OmissionFlags, columns: Vec<usize>) -> Self {
        Self { definition, flags, columns, lost: Vec::new(), replaces_private: false }
    }

    pub(super) fn merges(&self) -> bool {
        self.flags.merge
    }

    pub(super) fn replaces(&self) -> bool {
        self.flags.replace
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
        !self.columns.is_empty()
    }

    /// Whether [`Self::meet`] can have an effect.
    pub(super) fn needs_old_rows(&self) -> bool {
        let may_lose = self.may_lose();
        let may_replace = may_lose && !self.flags.merge && self.flags.private_from.is_some();
        may_replace || (self.omits_columns() && self.relies_on_columns())
    }

    /// Whether the write is right only as long as the old rows are those that it has met. It is not if the user has
    /// been told of all that it may erase, and has gone on.
    pub(super) fn relies_on_old_rows(&self) -> bool {
        self.needs_old_rows() && self.lost.is_empty() && (self.omits_columns() || !self.replaces_private)
    }

    pub(super) fn notes(&self) -> impl Iterator<Item = String> {
        let rows = if self.flags.replace { "" } else { " in new rows" };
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

    /// Copies the omitted values of the existing row into the new one, and returns whether there were any. `absent` are
    /// further columns that only this row omits.
    pub(super) fn fill(&self, new: &mut Row, absent: &[usize], old: &[Value]) -> bool {
        let mut has_copied = false;
        for at in self.columns.iter().chain(absent).copied().filter(|at| has_value(old, *at)) {
            new.resize(new.len().max(at + 1), Value::Null);
            new[at] = old[at].clone();
            has_copied = true;
        }
        has_copied
    }

    /// Fails if a merge needs values of an existing row that the node cannot read. They may arrive yet.
    pub(super) fn check_unreadable(&self, absent: &[usize]) -> Result<()> {
        let is_whole = self.columns.is_empty() && absent.is_empty();
        ensure!(
            is_whole || !self.flags.merge,
            "this node is missing the private values of a row, so that row cannot be merged with the new values; see \
             `dgt private status {}`",
            self.definition.name
        );
        Ok(())
    }

    /// Merges the row of a `put` with the existing one, or records what would be lost.
    pub(super) fn meet(&mut self, new: &mut Row, old: &[Value]) {
        if self.flags.merge {
            self.fill(new, &[], old);
        } else if !self.flags.replace {
            self.lost = self.columns.iter().copied().filter(|at| has_value(old, *at)).collect();
            let mut private = self.flags.private_from.unwrap_or(old.len())..old.len();
            self.replaces_private = private.any(|at| has_value(old, at) && new.get(at) != old.get(at));
        }
    }

    /// Like [`Self::meet`], if the node cannot read the existing row's private values. Another holder may have them.
    pub(super) fn meet_unreadable(&mut self) -> Result<()> {
        self.check_unreadable(&[])?;
        if !self.flags.merge && !self.flags.replace {
            self.lost = self.columns.clone();
            self.replaces_private = true;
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
        let name = &self.definition.name;
        if self.lost.is_empty() {
            return if self.replaces_private { Erasure::Replace(name).prompt() } else { Ok(()) };
        }
        let columns: Vec<_> = self.lost.iter().map(|at| self.column(*at).name.as_str()).collect();
        let loss = format!(
            "this would erase the values of {} in 1 existing row of {name}. Add --merge to keep those values, or \
             --replace to erase them",
            columns.join(", ")
        );
        let consent = if self.flags.private_from.is_some() {
            Err(refusal(RefusalCode::Usage, &loss))
        } else {
            confirm_or_refuse(&format!("{loss}.\nErase them?"), &loss)
        };
        // The value may have appeared after the first check, so that a batch of this command was rejected.
        consent.map_err(|error| Report::of(Outcome::Refused).failing(error))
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
