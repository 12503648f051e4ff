//! The first phase of an import: decides which rows to send. Nothing here writes to the ledger.

use anyhow::{Error, Result, anyhow, bail};
use import::{SourceRow, StagedRow, StagedRows, Staging};
use ledger_types::{Address, Hash};
use serde::Serialize;
use txfamilies::container::{Definition, Row, RowError, StoredRow};

use super::conflicts::{Conflict, Conflicts};
use super::existing::{ExistingRow, ExistingRows};
use super::failover::Failover;
use super::holding::{SlipGuard, confirm_publication};
use super::omitted::{Omission, OmissionFlags};
use super::rejects::{RejectsFile, unused_name};
use crate::ask::tell;
use crate::output::progress::Progress;
use crate::output::{command_with, printable, rows_text};

/// The maximum number of bad lines to report when the import fails.
const EXPLAINED: u64 = 20;

/// Counts of the rows that an import skips, by reason.
#[derive(Clone, Copy, Default, Serialize)]
pub(super) struct SkippedRows {
    pub(super) unchanged: u64,
    pub(super) repeated: u64,
    pub(super) expired: u64,
    pub(super) bad: u64,
}

pub(super) struct CheckedRows {
    pub(super) staged: StagedRows,
    pub(super) skipped: SkippedRows,
    pub(super) guard: Guard,
}

/// What must still hold when an import's rows are written.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Guard {
    Nothing,
    /// The stored rows are the versions with which the import has merged its own, and there is no further column.
    Merge,
    /// No row has one of their keys.
    Protection,
}

pub(super) struct RowChecker<'a> {
    /// With whole rows.
    definition: &'a Definition,
    now_ms: u64,
    rejects: Option<&'a mut RejectsFile>,
    staged: StagedRows,
    skipped: SkippedRows,
    progress: Progress,
    /// The reason why not even `--merge` or `--replace` may change existing rows, if there is one.
    protection: Option<String>,
    conflicts: Conflicts,
    omission: Omission<'a>,
    slips: Option<SlipGuard<'a>>,
    /// The first possible slip with its line, and how many rows have one.
    doubts: Option<(String, u64)>,
    /// Whether an earlier pass has reported the bad lines and copied them to the file of rejects.
    has_reported: bool,
    is_rehearsal: bool,
    /// Whether others have written these rows while the import was sending them.
    is_second: bool,
}

impl<'a> RowChecker<'a> {
    pub(super) fn new(
        definition: &'a Definition,
        now_ms: u64,
        rejects: Option<&'a mut RejectsFile>,
    ) -> Result<Self> {
        let (skipped, progress, conflicts) = Default::default();
        let protection =
            definition.options.insert_only.then(|| "is insert-only; nothing was imported".to_owned());
        let omission = Omission::new(definition, OmissionFlags::default(), Vec::new());
        let staged = StagedRows::new()?;
        Ok(Self {
            definition,
            protection,
            conflicts,
            now_ms,
            rejects,
            staged,
            skipped,
            progress,
            omission,
            slips: None,
            doubts: None,
            has_reported: false,
            is_rehearsal: false,
            is_second: false,
        })
    }

    /// Declares the positions of the columns that the file does not supply.
    pub(super) fn omit(&mut self, flags: OmissionFlags, columns: Vec<usize>) {
        self.omission = Omission::new(self.definition, flags, columns);
        self.omission.notes().for_each(|note| tell(format_args!("note: {note}")));
    }

    /// Checks rows once more that others have changed since. The notes on the file are not repeated.
    pub(super) fn again(self, staged: StagedRows, flags: OmissionFlags, columns: Vec<usize>) -> Self {
        Self { staged, omission: Omission::new(self.definition, flags, columns), is_second: true, ..self }
    }

    pub(super) fn guard_against_slips(&mut self, guard: SlipGuard<'a>) {
        self.slips = Some(guard);
    }

    /// Only counts the bad lines, because an earlier pass over the file has reported them.
    pub(super) fn skip_reported_lines(&mut self) {
        self.has_reported = true;
    }

    pub(super) fn protect_existing_rows(&mut self, reason: &str) {
        self.protection = Some(reason.to_owned());
    }

    /// Asks no questions, because nothing will be written.
    pub(super) fn rehearse(&mut self) {
        self.is_rehearsal = true;
    }

    pub(super) fn check(&mut self, file: &str, row: SourceRow) -> Result<()> {
        if row.line.is_multiple_of(1_000) {
            self.progress.show("check", "lines", row.line, None);
        }
        let problem = match row.values {
            Ok(values) => self.stage(values, row.line, &row.key_times, &row.absent)?,
            Err(problem) => Some(problem),
        };
        let Some(problem) = problem else { return Ok(()) };
        self.skipped.bad += 1;
        if self.has_reported {
            return Ok(());
        }
        if self.rejects.is_some() || self.skipped.bad <= EXPLAINED {
            self.progress.clear();
            tell(format_args!("{}: {}", printable(file), problem.at(format_args!("line {}", row.line))));
        }
        let Some(rejects) = &mut self.rejects else { return Ok(()) };
        rejects.add(&row.text)
    }

    /// Stages a row for upload, unless it has expired or is a duplicate. If the row is invalid, returns the reason.
    fn stage(
        &mut self,
        values: Row,
        line: u64,
        key_times: &str,
        absent: &[usize],
    ) -> Result<Option<RowError>> {
        let definition = self.definition;
        if definition.has_expired(&values, self.now_ms) {
            self.skipped.expired += 1;
            return Ok(None);
        }
        let checked = self
            .omission
            .check_supplied(&values, absent)
            .and_then(|()| definition.check_time(&values, self.now_ms))
            .and_then(|()| self.slips.as_ref().map_or(Ok(None), |guard| guard.check(&values)));
        match checked {
            Err(problem) => return Ok(Some(problem)),
            Ok(Some(slip)) => {
                self.doubts.get_or_insert_with(|| (slip.at(format_args!("line {line}")), 0)).1 += 1;
            }
            Ok(None) => {}
        }
        let address = definition.row_address(&definition.schema.key_of(&values));
        let row = StoredRow { drops: definition.drops, values };
        let problem = match self.staged.add_if_absent(&address, &row, line, key_times, absent)? {
            Staging::Added => return Ok(None),
            Staging::Repeated => {
                self.skipped.repeated += 1;
                return Ok(None);
            }
            Staging::OtherValues { line } => format!("line {line} has the same key but different values"),
            Staging::OtherTime { line } => format!(
                "the time in line {line} differs from this row's time by less than a millisecond, so \
                 --truncate-times gives both rows the same key"
            ),
        };
        Ok(Some(problem.into()))
    }

    /// `stored` is the container as the ledger has it.
    pub(super) fn finish(mut self, nodes: &Failover, stored: &Definition) -> Result<CheckedRows> {
        self.progress.clear();
        if self.skipped.bad > 0 && self.rejects.is_none() && !self.has_reported {
            return Err(self.bad_lines_error());
        }
        let compared = self.skip_unchanged(nodes, stored);
        self.progress.clear();
        compared?;
        self.conflicts.check(stored)?;
        if self.omission.merges() {
            self.staged.try_for_each(|line, row| self.omission.check_merged(line, &row))?;
        }
        if let Some((first, rows)) = &self.doubts {
            let risk = format!("{} may put private values into public columns; {first}", rows_text(*rows));
            confirm_publication(&risk, self.is_rehearsal)?;
        }
        let guard = self.guard();
        Ok(CheckedRows { staged: self.staged, skipped: self.skipped, guard })
    }

    fn bad_lines_error(&self) -> Error {
        let file = unused_name();
        let found = format!("found errors in {}, so nothing was imported", rows_text(self.skipped.bad));
        let choice = format!("Correct them, or import the valid rows and write the invalid rows to {file}");
        // The two flags exclude each other.
        if self.is_rehearsal {
            return anyhow!("{found}. {choice}, with --rejects {file} in place of --dry-run");
        }
        anyhow!("{found}. {choice}:\n  {}", command_with(&["--rejects", file.as_str()]))
    }

    fn may_change_rows(&self) -> bool {
        self.protection.is_none() && (self.omission.merges() || self.omission.replaces())
    }

    fn guard(&self) -> Guard {
        if self.definition.options.insert_only && !self.omission.merges() {
            // The ledger itself protects those rows.
            Guard::Nothing
        } else if !self.may_change_rows() {
            Guard::Protection
        } else if self.omission.merges() {
            Guard::Merge
        } else {
            Guard::Nothing
        }
    }

    /// Removes staged rows that already exist on the ledger with the same values, so that a repeated import sends only
    /// the missing rows.
    fn skip_unchanged(&mut self, nodes: &Failover, stored: &Definition) -> Result<()> {
        let all = self.staged.count();
        let mut existing = ExistingRows::new(nodes, stored);
        let mut compared = 0;
        while let Some(rows) = existing.next(&self.staged)? {
            compared += rows.len() as u64;
            // A commitment changes with its salt, so the private values are compared.
            for ExistingRow { address, values, version } in rows {
                self.compare(&address, values, version)?;
            }
            self.progress.show("compare", "rows", compared, Some(all));
        }
        self.skipped.unchanged = all - self.staged.count();
        Ok(())
    }

    /// Compares a row on the ledger with the staged row at its address. `old` is `None` if it cannot be read.
    fn compare(&mut self, address: &Address, old: Option<Row>, version: Hash) -> Result<()> {
        let name = &self.definition.name;
        let Some(StagedRow { line, row: mut new, absent }) = self.staged.get(address)? else { return Ok(()) };
        if !self.omission.replaces() {
            self.conflicts.omits_values |= match &old {
                Some(old) => self.omission.fill(&mut new.values, &absent, old),
                None => {
                    self.omission.check_unreadable(&absent)?;
                    self.omission.omits_columns() || !absent.is_empty()
                }
            };
        }
        if old.as_ref() == Some(&new.values) {
            self.staged.remove(address)?;
        } else if self.may_change_rows() {
            if self.omission.merges() {
                self.staged.set_merged(address, &new, version)?;
            }
        } else if self.is_second {
            bail!(
                "line {line} would change a row that another writer has just written to {name}. Wait until \
                 that writer has finished, then run the import again"
            );
        } else if let Some(reason) = &self.protection {
            bail!("line {line} would change a row, but {name} {reason}");
        } else {
            self.conflicts.add(Conflict { line, new: new.values, old });
        }
        Ok(())
    }
}
