//! Writes the lines of a run for a checker. The maker has chosen their ids, so none may become a spreadsheet's formula.

use std::fs;
use std::io::Write;
use std::path::Path;

use anyhow::{Error, Result, ensure};
use import::{AmbiguousAmount, WorkbookWriter};
use txfamilies::container::ColumnType;
use txfamilies::dec::RunLine;

use crate::local::files::write_new;
use crate::output::{Cell, Column, Format, List};

/// `dgt dec run` knows these headings.
const COLUMNS: &[Column] = &[
    Column { key: "to", heading: "to" },
    Column { key: "amount", heading: "amount" },
    Column { key: "id", heading: "id" },
];

/// Never replaces a file, which could be the checker's own list. A CSV file that already has these lines is
/// accepted, so that a script can be run again.
pub(super) fn write(path: &Path, lines: &[RunLine], decimals: u8) -> Result<()> {
    let texts = |line: &RunLine| [line.to.to_string(), line.amount.to_string(), line.tid.as_str().to_owned()];
    let rows = lines.iter().map(texts);
    let is_workbook = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("xlsx"));
    let mut bytes = Vec::new();
    if is_workbook {
        write_workbook(&mut bytes, rows, decimals)?;
    } else {
        let rows = rows.map(|[to, amount, id]| [to, unambiguous(amount), id]);
        let rows = Vec::from_iter(rows.map(|row| row.map(Cell::Text).into()));
        List::new(&mut bytes, Format::Csv, COLUMNS).print_all(&rows)?;
    }
    let Ok(existing) = path.metadata() else {
        return write_new(path, 0o666, |out| Ok(out.write_all(&bytes)?));
    };
    ensure!(
        existing.len() == bytes.len() as u64 && fs::read(path).is_ok_and(|content| content == bytes),
        "{} already exists, and --export replaces no file; choose another name",
        path.display()
    );
    Ok(())
}

/// `dgt dec run` would refuse `1.234` in a CSV file, but reads `1.2340`.
fn unambiguous(amount: String) -> String {
    AmbiguousAmount::of(&amount).map_or(amount, |readings| readings.smaller)
}

fn write_workbook(
    out: &mut dyn Write,
    mut rows: impl Iterator<Item = [String; 3]>,
    decimals: u8,
) -> Result<()> {
    // The type only chooses the cells' format.
    let amount = format!("DECIMAL(18,{decimals})").parse().map_err(Error::msg)?;
    let names = COLUMNS.iter().map(|column| column.heading.to_owned());
    let columns = names.zip([ColumnType::String, amount, ColumnType::String]).collect();
    let mut workbook = WorkbookWriter::new("run", columns).map_err(Error::msg)?;
    rows.try_for_each(|row| workbook.add(&row.map(Some))).map_err(Error::msg)?;
    let mut bytes = Vec::new();
    workbook.finish(&mut bytes).map_err(Error::msg)?;
    Ok(out.write_all(&bytes)?)
}
