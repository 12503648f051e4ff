//! Keeps an import from storing a row twice: under the key that a cell shows, such as `INV-1001`, and under the key
//! without the cell's format, which an earlier import has stored.

use std::collections::HashSet;

use anyhow::Result;
use import::{CsvOptions, CsvTable, ImportError, StagedRows, TableFile};
use txfamilies::container::{Definition, StoredRow, TableSchema};

use super::existing::ExistingRows;
use super::failover::Failover;
use crate::output::file_error;

/// One workbook, read with and without its cells' formats.
pub(super) struct Readings<'a, 'source> {
    pub(super) label: &'a str,
    pub(super) shown: &'a mut TableFile<'source>,
    pub(super) plain: TableFile<'source>,
    pub(super) schema: &'a TableSchema,
    pub(super) options: &'a CsvOptions,
}

impl Readings<'_, '_> {
    /// Fails if the container has a line under a key that only the plain reading gives.
    pub(super) fn check_keys(mut self, nodes: &Failover, stored: &Definition) -> Result<()> {
        let in_file = |error| file_error(self.label, error);
        let plain_table = match CsvTable::survey(&mut self.plain, self.schema, self.options) {
            // No import can have stored this reading.
            Err(ImportError::Invalid(_) | ImportError::NeedsFlags { .. }) => return Ok(()),
            table => table.map_err(in_file)?,
        };
        let whole = stored.whole();
        let mut shown_keys = HashSet::new();
        let shown_table = CsvTable::survey(self.shown, self.schema, self.options).map_err(in_file)?;
        for row in shown_table.rows(self.shown).map_err(in_file)? {
            if let Ok(values) = row.map_err(in_file)?.values {
                shown_keys.insert(whole.row_address(&whole.schema.key_of(&values)));
            }
        }
        let mut only_plain = StagedRows::new()?;
        for row in plain_table.rows(&mut self.plain).map_err(in_file)? {
            let row = row.map_err(in_file)?;
            let Ok(values) = row.values else { continue };
            let address = whole.row_address(&whole.schema.key_of(&values));
            if !shown_keys.contains(&address) {
                only_plain.add_if_absent(
                    &address,
                    &StoredRow { drops: whole.drops, values },
                    row.line,
                    "",
                    &[],
                )?;
            }
        }
        let mut existing = ExistingRows::new(nodes, stored);
        while let Some(rows) = existing.next(&only_plain)? {
            for row in rows {
                if let Some(staged) = only_plain.get(&row.address)? {
                    let reason = format!(
                        "line {} would be stored twice, because {} has it under the key without the cell's format; \
                         nothing was imported. Add --cells plain, or --cells shown if those are different rows",
                        staged.line, stored.name
                    );
                    let choices =
                        ["plain", "shown"].map(|cells| vec!["--cells".to_owned(), cells.to_owned()]);
                    return Err(in_file(ImportError::NeedsFlags { reason, choices: choices.into() }));
                }
            }
        }
        Ok(())
    }
}
