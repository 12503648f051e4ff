//! Chooses a sheet of a workbook, and reads its rows as records.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Seek};
use std::mem;
use std::str::FromStr;

use calamine::{DataRef, Dimensions, Reader as _, Xlsx};

use super::archive::SharedArchive;
use super::cells::{CellReading, CellStyles};
use super::layout::SheetLayout;
use super::package::{WorkbookPackage, WorksheetPart, damaged};
use super::sums;
use crate::limits::{FileLimits, RECORD_BYTES, WIDEST};
use crate::records::CsvCell;
use crate::source::{ImportError, quoted};
use crate::spool::RecordSpool;

/// For how many sheets a refusal offers a command.
const MOST_CHOICES: usize = 10;

/// The user's answers to what a workbook leaves open. Without an answer, reading stops at the question.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WorkbookOptions {
    pub sheet: Option<String>,
    pub hidden_rows: Option<HiddenRows>,
    pub merged_cells: Option<MergedCells>,
    /// Without an answer, the cells are read as they are shown.
    pub cells: Option<CellReading>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HiddenRows {
    Include,
    Skip,
}

/// Where the value of merged cells belongs. It is always in the first of their columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MergedCells {
    EveryRow,
    FirstRow,
}

pub(crate) struct ReadSheet {
    pub(crate) spool: RecordSpool,
    /// Whether the user has left open how to read the cells, although it matters for one of them.
    pub(crate) has_two_readings: bool,
    /// Counted from 0. They may be empty, or lie beyond the last cell of the records.
    pub(crate) hidden_columns: BTreeSet<usize>,
}

trait WorkbookFile: Read + Seek {}

impl<T: Read + Seek> WorkbookFile for T {}

pub(crate) fn read(
    file: impl Read + Seek,
    options: &WorkbookOptions,
    limits: FileLimits,
    notes: &mut Vec<String>,
) -> Result<ReadSheet, ImportError> {
    let file = SharedArchive::new(file).map_err(damaged)?;
    let mut package = WorkbookPackage::open(&file, limits)?;
    let sheet = choose(&mut package, options.sheet.as_deref(), notes)?;
    // This counts the rows, so it comes before the steps that unpack everything and load the texts.
    let layout = package.layout(&sheet)?;
    let hidden_columns = layout.hidden_columns();
    let SheetLayout { hidden_rows, formulas, .. } = layout;
    package.check_parts()?;
    let total_rows = package.total_rows(&sheet)?;
    let readable: Box<dyn WorkbookFile + '_> = match package.repaired_copy()? {
        Some(copy) => Box::new(copy),
        None => Box::new(&file),
    };
    let mut workbook = Xlsx::new(readable).map_err(damaged)?;
    let name = sheet.name;
    let mut merged = workbook.merge_cells_by_sheet_name(&name).map_err(damaged)?;
    merged.sort_by_key(|range| Reverse(range.start));
    // Many cells can refer to one long text, so the records can be larger than the workbook.
    let room = package.allowance * 2;
    let mut rows = SheetRows {
        options,
        hidden_rows,
        merged,
        covered: BTreeMap::new(),
        spool: RecordSpool::new()?,
        room,
        limits,
        count: 0,
    };

    let sums = if formulas.contains(&true) { sums::find(&mut workbook, &name) } else { Ok(Vec::new()) };
    let (mut formulas, mut sums) = (formulas.into_iter(), sums.map_err(damaged)?.into_iter());
    let is_1904 = workbook.has_1904_epoch();
    let mut cells = workbook.worksheet_cells_reader(&name).map_err(damaged)?;
    let styles = CellStyles::new(cells.styles(), &package.redefined_formats, is_1904);
    let (mut current, mut row, mut row_bytes) = (0, BTreeMap::new(), 0);
    let (mut percentage, mut has_two_readings) = (None, false);
    while let Some((found, style)) = cells.next_cell_with_style_id().map_err(damaged)? {
        let (position, value) = (found.get_position(), found.get_value());
        let is_formula = formulas.next() == Some(true);
        let mut cell = if is_formula && is_uncalculated(value, package.wants_calculation) {
            CsvCell::invalid("#FORMULA", UNCALCULATED.to_owned())
        } else {
            styles.cell(value, style, options.cells.unwrap_or_default())
        };
        if options.cells.is_none() && !has_two_readings {
            let plain = styles.cell(value, style, CellReading::Plain);
            has_two_readings =
                cell.label().is_some() || cell.text != plain.text || cell.is_number() != plain.is_number();
        }
        cell.is_formula = is_formula;
        cell.is_total = sums.next() == Some(true) || total_rows.contains(position);
        cell.is_struck = styles.is_struck(style);
        if cell.is_null() {
            continue;
        }
        if position.0 > current {
            rows.add(mem::replace(&mut current, position.0), mem::take(&mut row))?;
            row_bytes = 0;
        }
        percentage = percentage.or((styles.is_percentage(style) && cell.is_number()).then_some(position));
        row_bytes += cell.size();
        if position.1 as usize >= WIDEST {
            return Err(format!("the cell {} is beyond column {WIDEST}; delete it", address(position)).into());
        } else if row_bytes > RECORD_BYTES {
            return Err(format!("line {} is longer than 1 MiB", current + 1).into());
        } else if position.0 < current || row.insert(position.1, cell).is_some() {
            return Err(damaged("its cells are out of order"));
        }
    }
    rows.add(current, row)?;
    notes.extend(percentage.map(|at| format!("{} is a percentage; 19% is read as 0.19", address(at))));
    Ok(ReadSheet { spool: rows.spool, has_two_readings, hidden_columns })
}

const UNCALCULATED: &str =
    "the formula has not been calculated; recalculate the workbook in a spreadsheet and save it";

/// Libraries that write formulas leave out their results, or put 0 there.
fn is_uncalculated(value: &DataRef<'_>, wants_calculation: bool) -> bool {
    match value {
        DataRef::Empty => true,
        DataRef::Float(number) => wants_calculation && *number == 0.0,
        DataRef::DateTime(time) => wants_calculation && time.as_f64() == 0.0,
        _ => false,
    }
}

fn choose(
    package: &mut WorkbookPackage<impl Read + Seek>,
    wanted: Option<&str>,
    notes: &mut Vec<String>,
) -> Result<WorksheetPart, ImportError> {
    let sheets = package.sheets.clone();
    if let Some(wanted) = wanted {
        let found = sheets.iter().find(|sheet| sheet.name.to_lowercase() == wanted.to_lowercase());
        let missing = || format!("--sheet: there is no sheet {}, only {}", quoted(wanted), names(&sheets));
        return Ok(found.ok_or_else(missing)?.clone());
    }
    let (mut visible, mut hidden) = (Vec::new(), Vec::new());
    for sheet in sheets {
        if package.has_data(&sheet)? {
            if sheet.is_hidden { &mut hidden } else { &mut visible }.push(sheet);
        }
    }
    match (&visible[..], &hidden[..]) {
        ([only], []) => Ok(only.clone()),
        ([only], _) => {
            notes.push(format!(
                "reading the sheet {}, and not the hidden {}",
                quoted(&only.name),
                names(&hidden)
            ));
            Ok(only.clone())
        }
        ([], []) => Err("the workbook is empty".to_owned().into()),
        ([], _) => Err(needs_sheet("only hidden sheets have data", &hidden)),
        _ => Err(needs_sheet("several sheets have data", &visible)),
    }
}

fn needs_sheet(problem: &str, sheets: &[WorksheetPart]) -> ImportError {
    let choices = sheets.iter().take(MOST_CHOICES).map(|sheet| ["--sheet", sheet.name.as_str()]);
    ImportError::needs(format!("{problem}: {}; add --sheet NAME", names(sheets)), choices)
}

fn names(sheets: &[WorksheetPart]) -> String {
    sheets.iter().map(|sheet| quoted(&sheet.name)).collect::<Vec<_>>().join(", ")
}

/// A cell's name, such as `AB12`.
fn address((row, column): (u32, u32)) -> String {
    rust_xlsxwriter::row_col_to_cell(row, column as u16)
}

/// Applies hiding and merging to the rows of a sheet, and stores them.
struct SheetRows<'a> {
    options: &'a WorkbookOptions,
    hidden_rows: BTreeSet<u32>,
    /// The merged ranges that have not begun yet, the first one last.
    merged: Vec<Dimensions>,
    /// The merged ranges that reach the current row, by their first column, each with its value.
    covered: BTreeMap<u32, (Dimensions, CsvCell)>,
    spool: RecordSpool,
    room: u64,
    limits: FileLimits,
    count: u64,
}

impl SheetRows<'_> {
    fn add(&mut self, row: u32, mut cells: BTreeMap<u32, CsvCell>) -> Result<(), ImportError> {
        if cells.values().all(|cell| cell.text.trim().is_empty() && !cell.is_quoted) {
            return Ok(());
        }
        // The layout has not counted the rows that have only formulas without results.
        self.count += 1;
        self.limits.check_rows(self.count)?;
        self.unmerge(row, &mut cells);
        let line = u64::from(row) + 1;
        match self.options.hidden_rows {
            _ if !self.hidden_rows.contains(&row) => {}
            Some(HiddenRows::Include) => {}
            Some(HiddenRows::Skip) => return Ok(()),
            None => {
                let flags = "--hidden-rows include or --hidden-rows skip";
                return Err(ImportError::needs(
                    format!("line {line} is hidden or filtered out; add {flags}"),
                    [["--hidden-rows", "skip"], ["--hidden-rows", "include"]],
                ));
            }
        }
        let size: usize = cells.values().map(|cell| cell.size() + 16).sum();
        let too_large = || "the sheet is far larger than its file; save it as CSV".to_owned();
        self.room = self.room.checked_sub(size as u64).ok_or_else(too_large)?;
        let cells = cells.into_iter().map(|(column, cell)| (column as usize, cell)).collect();
        Ok(self.spool.add(line, None, &cells, None)?)
    }

    /// Replaces the cells that a merged cell covers. A category belongs to each of its rows, but an amount would be
    /// counted several times, so the user must decide.
    fn unmerge(&mut self, row: u32, cells: &mut BTreeMap<u32, CsvCell>) {
        while let Some(range) = self.merged.pop_if(|range| range.start.0 <= row) {
            let value = cells.get(&range.start.1).filter(|_| range.start.0 == row);
            self.covered.extend(value.map(|value| (range.start.1, (range, value.clone()))));
        }
        self.covered.retain(|_, (range, _)| range.end.0 >= row);
        // Ranges cannot overlap, unless the file is damaged.
        let mut free = 0;
        for (range, value) in self.covered.values() {
            let columns = range.start.1.max(free)..(range.end.1 + 1).min(WIDEST as u32);
            free = free.max(columns.end);
            for column in columns.filter(|column| (row, *column) != range.start) {
                let cell = match self.options.merged_cells {
                    Some(MergedCells::EveryRow) if column == range.start.1 => value.clone(),
                    Some(_) => CsvCell::default(),
                    None => {
                        let flags = "--merged-cells every-row or --merged-cells first-row";
                        let first = address(range.start);
                        CsvCell::invalid("", format!("the cell is merged with {first}; add {flags}"))
                    }
                };
                cells.insert(column, cell);
            }
        }
    }
}

impl FromStr for HiddenRows {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "include" => Ok(Self::Include),
            "skip" => Ok(Self::Skip),
            _ => Err("expected include or skip"),
        }
    }
}

impl FromStr for MergedCells {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "every-row" => Ok(Self::EveryRow),
            "first-row" => Ok(Self::FirstRow),
            _ => Err("expected every-row or first-row"),
        }
    }
}
