//! Keeps an import from storing a row twice: under the key that a cell shows, such as `INV-1001`, and under the key
//! without the cell's format, which an earlier import has stored.

use std::collections::HashSet;

use anyhow::{Result, bail};
use import::{CsvOptions, CsvTable, ImportError, StagedRows, TableFile};
use txfamilies::container::{Definition, StoredRow, TableSchema};

use super::existing::ExistingRows;
use super::failover::Failover;

/// One workbook, read with and without its cells' formats.
pub(super) struct Readings<'a, 'source> {
    pub(super) shown: &'a mut TableFile<'source>,
    pub(super) plain: TableFile<'source>,
    pub(super) schema: &'a TableSchema,
    pub(super) options: &'a CsvOptions,
}

impl Readings<'_, '_> {
    /// Fails if the container has a line under a key that only the plain reading gives.
    pub(super) fn check_keys(mut self, nodes: &Failover, stored: &Definition) -> Result<()> {
        let plain_table = match CsvTable::survey(&mut self.plain, self.schema, self.options) {
            // No import can have stored this reading.
            Err(ImportError::Invalid(_)) => return Ok(()),
            table => table?,
        };
        let whole = stored.whole();
        let mut shown_keys = HashSet::new();
        for row in CsvTable::survey(self.shown, self.schema, self.options)?.rows(self.shown)? {
            if let Ok(values) = row?.values {
                shown_keys.insert(whole.row_address(&whole.schema.key_of(&values)));
            }
        }
        let mut only_plain = StagedRows::new()?;
        for row in plain_table.rows(&mut self.plain)? {
            let row = row?;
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
                    bail!(
                        "line {} would be stored twice, because {} has it under the key without the cell's format; \
                         nothing was imported. Add --cells plain, or --cells shown if those are different rows",
                        staged.line,
                        stored.name
                    );
                }
            }
        }
        Ok(())
    }
}
