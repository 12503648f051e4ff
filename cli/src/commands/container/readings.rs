//! Chooses how to read a workbook's cells if no flag says so. Version 0.2.0 read them plainly and later ones as they are
//! shown, and the scripts of both must keep working.
//!
//! The cells are read as shown, unless only the plain reading can be imported. Neither reading may add a row that the
//! container has under the other one's key.

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use import::{CsvOptions, CsvTable, ImportError, SourceRow, StagedRows, TableFile};
use txfamilies::container::{Definition, Identifier, Row, StoredRow, TableSchema, Value};

use super::existing::ExistingRows;
use super::inferring::CreationFlags;
use super::omitted::OmissionFlags;
use super::target::ImportTarget;
use super::writer::ContainerWriter;

const FLAGS: &str = "add --cells shown, or --cells plain to read the cells as dgt 0.2.0 did";

/// The import that both readings are tried for. Nothing is printed or written.
pub(super) struct ReadingTrial<'a> {
    pub(super) writer: &'a ContainerWriter,
    pub(super) name: &'a Identifier,
    /// `None` with `--create`.
    pub(super) existing: Option<&'a ImportTarget>,
    pub(super) creation: &'a CreationFlags,
    pub(super) omission: OmissionFlags,
    pub(super) options: &'a CsvOptions,
}

#[derive(Default)]
pub(super) struct ChosenReading {
    pub(super) is_plain: bool,
    pub(super) warning: Option<String>,
    /// Whether a person should confirm the import.
    pub(super) is_risky: bool,
}

/// The container for a reading.
struct Destination {
    stored: Definition,
    exists: bool,
    schema: TableSchema,
}

/// The lines that the two readings turn into different rows.
struct Differences {
    shown: StagedRows,
    plain: StagedRows,
    first: Option<String>,
}

/// A value, or the reason why the import would be refused.
type Attempt<T> = Result<T, String>;

impl ReadingTrial<'_> {
    pub(super) fn choose(
        &self,
        shown: &mut TableFile<'_>,
        plain: &mut TableFile<'_>,
    ) -> Result<ChosenReading> {
        let Ok(old) = self.destination(plain)? else { return Ok(ChosenReading::default()) };
        let Ok(old_table) = attempt(CsvTable::survey(plain, &old.schema, self.options))? else {
            return Ok(ChosenReading::default());
        };
        let new = self.destination(shown)?;
        let new_table = match &new {
            Ok(new) => attempt(CsvTable::survey(shown, &new.schema, self.options))?,
            Err(refusal) => Err(refusal.clone()),
        };
        let mut differences =
            Differences { shown: StagedRows::new()?, plain: StagedRows::new()?, first: None };
        let other_columns = new.as_ref().ok().and_then(|new| column_difference(&new.schema, &old.schema));
        let (mut refusal, mut is_plain_refused) = (new_table.as_ref().err().cloned(), false);
        let whole = old.stored.whole();
        let mut new_rows =
            new_table.as_ref().ok().map(|it| it.rows(shown)).transpose()?.into_iter().flatten();
        let mut old_rows = old_table.rows(plain)?;
        let (mut new_row, mut old_row) = (new_rows.next().transpose()?, old_rows.next().transpose()?);
        // A line may be a row in one reading only, so the two are joined by their lines.
        while let Some(line) = new_row.iter().chain(&old_row).map(|row| row.line).min() {
            let [new, old] = [&mut new_row, &mut old_row].map(|row| row.take_if(|it| it.line == line));
            refusal = refusal.or_else(|| self.refusal(new.as_ref()?));
            is_plain_refused |= old.as_ref().and_then(|row| self.refusal(row)).is_some();
            if let [Some(Ok(new)), Some(Ok(old))] = [new, old].map(|row| row.map(|it| it.values))
                && other_columns.is_none()
            {
                differences.add(&whole, line, new, old)?;
            }
            new_row = new_row.map(Ok).or_else(|| new_rows.next()).transpose()?;
            old_row = old_row.map(Ok).or_else(|| old_rows.next()).transpose()?;
        }

        let held =
            if old.exists { differences.held(self.writer, &old.stored)? } else { HeldLines::default() };
        let is_protected =
            self.creation.create || old.stored.options.insert_only || old_table.numbered_column().is_some();
        let change = held.with_plain_values.filter(|_| is_protected);
        let refusal = refusal.or(change.map(|line| format!("line {line} would change a row")));
        let refusal = refusal.filter(|_| !is_plain_refused);
        let (own, other, reading) = match refusal {
            Some(_) => (&held.plain, &held.shown, "with the cell's format applied"),
            None => (&held.shown, &held.plain, "without the cell's format"),
        };
        if let Some(line) = other.difference(own).next() {
            let advice = match own.difference(other).next() {
                Some(line) => format!(
                    "changing --cells does not help, because line {line} would then be stored twice. The container \
                     stores some keys with the cell formats applied, and other keys without the formats. First \
                     delete the rows whose keys use one of these two forms"
                ),
                None => FLAGS.to_owned(),
            };
            bail!(
                "line {line} would be stored twice, because {} already contains it under the key {reading}; \
                 nothing was imported; {advice}",
                self.name
            );
        }
        let warning = match &refusal {
            Some(refusal) => Some(format!(
                "the cell formats are ignored, because applying them causes this error: {refusal}"
            )),
            None => other_columns.or(differences.first),
        };
        Ok(ChosenReading {
            is_plain: refusal.is_some(),
            warning: warning.map(|warning| format!("{warning}; {FLAGS}")),
            is_risky: refusal.is_some() || held.with_plain_values.is_some(),
        })
    }

    fn destination(&self, file: &mut TableFile<'_>) -> Result<Attempt<Destination>> {
        let of = |target: &ImportTarget| Destination {
            stored: target.definition.clone(),
            exists: target.exists,
            schema: self.omission.schema_to_read(&target.definition.whole().schema),
        };
        if let Some(target) = self.existing {
            return Ok(Ok(of(target)));
        }
        let inferred = match self.creation.infer(self.writer, file, self.options) {
            Ok(inferred) => inferred,
            Err(error) => return attempt(Err(error.downcast()?)),
        };
        let target =
            ImportTarget::find_or_plan(self.writer, self.name, &inferred.schema, &Default::default())?;
        Ok(target.as_ref().map(of).ok_or_else(|| format!("the columns differ from those of {}", self.name)))
    }

    fn refusal(&self, row: &SourceRow) -> Option<String> {
        let error = row.values.as_ref().err().filter(|_| !self.options.rejects_lines)?;
        Some(error.clone().at(format_args!("line {}", row.line)))
    }
}

fn attempt<T>(result: Result<T, ImportError>) -> Result<Attempt<T>> {
    match result {
        Err(ImportError::Invalid(refusal)) => Ok(Err(refusal)),
        other => Ok(Ok(other?)),
    }
}

fn column_difference(shown: &TableSchema, plain: &TableSchema) -> Option<String> {
    let (new, old) = shown.columns().iter().zip(plain.columns()).find(|(new, old)| new != old)?;
    Some(format!(
        "applying the cell formats gives the column {} {} instead of {} {}",
        new.name, new.kind, old.name, old.kind
    ))
}

/// Which of the [`Differences`] the container has.
#[derive(Default)]
struct HeldLines {
    /// The lines that it has under the key of each reading.
    shown: BTreeSet<u64>,
    plain: BTreeSet<u64>,
    /// A line with one key in both readings, which it has with the plain values.
    with_plain_values: Option<u64>,
}

impl Differences {
    fn add(&mut self, container: &Definition, line: u64, shown: Row, plain: Row) -> Result<()> {
        let Some(at) = differing(&shown, &plain).next() else { return Ok(()) };
        let column = &container.schema.columns()[at];
        self.first.get_or_insert_with(|| {
            let text =
                |row: &Row| column.kind.to_text(row.get(at).unwrap_or(&Value::Null)).unwrap_or_default();
            let [shown, plain] = [text(&shown), text(&plain)];
            format!("line {line}, {}: the cell's format displays {plain:?} as {shown:?}", column.name)
        });
        for (staged, values) in [(&mut self.shown, shown), (&mut self.plain, plain)] {
            let address = container.row_address(&container.schema.key_of(&values));
            staged.add_if_absent(&address, &StoredRow { drops: container.drops, values }, line, "", &[])?;
        }
        Ok(())
    }

    fn held(&self, writer: &ContainerWriter, stored: &Definition) -> Result<HeldLines> {
        let mut held = HeldLines::default();
        for staged in [&self.shown, &self.plain] {
            let mut existing = ExistingRows::new(&writer.nodes, stored);
            while let Some(rows) = existing.next(staged)? {
                for row in rows {
                    let (shown, plain) = (self.shown.get(&row.address)?, self.plain.get(&row.address)?);
                    held.shown.extend(shown.as_ref().map(|it| it.line));
                    held.plain.extend(plain.as_ref().map(|it| it.line));
                    if let (Some(shown), Some(plain), Some(old)) = (shown, plain, row.values)
                        && differing(&shown.row.values, &plain.row.values)
                            .all(|at| old.get(at) == plain.row.values.get(at))
                    {
                        held.with_plain_values.get_or_insert(plain.line);
                    }
                }
            }
        }
        Ok(held)
    }
}

/// The positions of the columns in which two rows differ.
fn differing(one: &Row, other: &Row) -> impl Iterator<Item = usize> {
    (0..one.len().max(other.len())).filter(|at| one.get(*at) != other.get(*at))
}
