//! The first phase of an import: decides which rows to send. Nothing here writes to the ledger.

use anyhow::{Error, Result, bail, ensure};
use import::{Comparison, SourceRow, StagedRows};
use ledger_types::Address;
use txfamilies::container::{Definition, Row, RowError, StoredRow};

use super::failover::Failover;
use super::rejects::RejectsFile;
use super::remote;
use crate::cli::output::printable;
use crate::cli::progress::Progress;

/// The maximum number of bad lines to report when the import fails.
const EXPLAINED: u64 = 20;

/// Counts of the rows that an import skips, by reason.
#[derive(Default)]
pub(super) struct SkippedRows {
    pub(super) unchanged: u64,
    pub(super) repeated: u64,
    pub(super) expired: u64,
    pub(super) bad: u64,
}

pub(super) struct CheckedRows {
    pub(super) staged: StagedRows,
    pub(super) skipped: SkippedRows,
}

pub(super) struct RowChecker<'a> {
    definition: &'a Definition,
    now_ms: u64,
    rejects: Option<&'a mut RejectsFile>,
    staged: StagedRows,
    skipped: SkippedRows,
    progress: Progress,
    /// The reason why existing rows must not be changed, or `None` if changing them is allowed.
    protection: Option<&'static str>,
}

impl<'a> RowChecker<'a> {
    pub(super) fn new(
        definition: &'a Definition,
        now_ms: u64,
        rejects: Option<&'a mut RejectsFile>,
    ) -> Result<Self> {
        let (skipped, progress) = Default::default();
        let protection = definition.options.insert_only.then_some("is insert-only");
        Ok(Self { definition, protection, now_ms, rejects, staged: StagedRows::new()?, skipped, progress })
    }

    pub(super) fn protect_existing_rows(&mut self, reason: &'static str) {
        self.protection = Some(reason);
    }

    pub(super) fn check(&mut self, file: &str, row: SourceRow) -> Result<()> {
        if row.line.is_multiple_of(1_000) {
            self.progress.show("check", "lines", row.line, None);
        }
        let problem = match row.values {
            Ok(values) => self.stage(values, row.line)?,
            Err(problem) => Some(problem),
        };
        let Some(problem) = problem else { return Ok(()) };
        self.skipped.bad += 1;
        if self.rejects.is_some() || self.skipped.bad <= EXPLAINED {
            self.progress.clear();
            eprintln!("{}: {}", printable(file), problem.at(format_args!("line {}", row.line)));
        }
        let Some(rejects) = &mut self.rejects else { return Ok(()) };
        rejects.add(&row.text)
    }

    /// Stages a row for upload, unless it has expired or is a duplicate. If the row is invalid, returns the reason.
    fn stage(&mut self, values: Row, line: u64) -> Result<Option<RowError>> {
        let definition = self.definition;
        if definition.has_expired(&values, self.now_ms) {
            self.skipped.expired += 1;
            return Ok(None);
        }
        if let Err(problem) = definition.check_time(&values, self.now_ms) {
            return Ok(Some(problem));
        }
        let address = definition.row_address(&definition.schema.key_of(&values));
        match self.staged.add_if_absent(&address, &StoredRow { drops: definition.drops, values }, line)? {
            Comparison::Absent => {}
            Comparison::Equal => self.skipped.repeated += 1,
            Comparison::Differs { line } => {
                return Ok(Some(format!("line {line} has the same key but different values").into()));
            }
        }
        Ok(None)
    }

    pub(super) fn finish(mut self, nodes: &Failover) -> Result<CheckedRows> {
        self.progress.clear();
        ensure!(
            self.skipped.bad == 0 || self.rejects.is_some(),
            "found errors in {}, so nothing was imported; correct them, or add --rejects FILE to import the rest",
            rows_text(self.skipped.bad)
        );
        let compared = self.skip_unchanged(nodes);
        self.progress.clear();
        compared.map(|()| CheckedRows { staged: self.staged, skipped: self.skipped })
    }

    /// Removes staged rows that already exist on the ledger with the same values, so that a repeated import sends only
    /// the missing rows.
    fn skip_unchanged(&mut self, nodes: &Failover) -> Result<()> {
        let prefix = self.definition.rows_prefix();
        let all = self.staged.count();
        let mut next = self.staged.first_from(&Address::ZERO)?;
        let mut limit = 1;
        let mut compared = 0;
        while let Some(from) = next {
            let page = nodes.retry(|node| {
                // Require a ready node: one that is catching up may return outdated rows.
                node.get("/readyz", &[])?;
                remote::values(node, prefix, from, limit)
            })?;
            let mut shared = 0;
            for (address, value) in &page.values {
                shared += usize::from(self.compare(address, value)? != Comparison::Absent);
            }
            // If few of the fetched rows also occur in the import file, keep the next page small.
            limit = (shared * 10).clamp(10, remote::LARGEST_PAGE);
            compared += shared as u64;
            self.progress.show("compare", "rows", compared, Some(all));
            next = page.next.map(|next| self.staged.first_from(&next)).transpose()?.flatten();
        }
        self.skipped.unchanged = all - self.staged.count();
        Ok(())
    }

    fn compare(&mut self, address: &Address, value: &[u8]) -> Result<Comparison> {
        let Definition { name, drops, .. } = self.definition;
        let row = StoredRow::decode(value).map_err(Error::msg)?;
        match (self.staged.remove_if_equal(address, &row)?, self.protection) {
            (Comparison::Differs { line }, Some(reason)) if row.drops == *drops => {
                bail!("line {line} would change a row, but {name} {reason}; nothing was imported")
            }
            (comparison, _) => Ok(comparison),
        }
    }
}

pub(super) fn rows_text(count: u64) -> String {
    format!("{count} {}", if count == 1 { "row" } else { "rows" })
}
