//! The flags that describe the format of an import file.

use std::fmt::Display;
use std::str::FromStr;

use clap::Args;
use import::{
    CellReading, ColumnNotation, CsvOptions, DateOrder, DecimalSign, HiddenRows, LocalZone, MergedCells,
    Separator, TextEncoding, TimeOptions, TotalLines, WorkbookOptions,
};
use txfamilies::container::Identifier;

use super::edit::pair;
use super::names::new_name;
use crate::output::Formulas;

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Times")]
pub(super) struct TimeFlags {
    /// The order of day, month and year: dmy, mdy or ymd, which also applies to dates such as 20241231. For times
    /// that are stored as a number: epoch-s, epoch-ms or excel [default: detected for each column].
    #[arg(long, value_name = "ORDER")]
    dates: Option<DateOrder>,
    /// The time zone for times that do not specify one, such as Europe/Berlin or +01:00 [default: UTC].
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true)]
    timezone: Option<LocalZone>,
    /// Truncate times to milliseconds. Without this flag, times with higher precision are refused.
    #[arg(long)]
    truncate_times: bool,
}

impl From<TimeFlags> for TimeOptions {
    fn from(flags: TimeFlags) -> Self {
        Self { order: flags.dates, zone: flags.timezone, truncates: flags.truncate_times }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Args)]
#[command(next_help_heading = "CSV files")]
pub(super) struct CsvFlags {
    /// The character between the cells: comma, semicolon, tab, bar, or another such as ~ [default: detected].
    #[arg(long, value_name = "SIGN")]
    separator: Option<Separator>,
    /// The decimal separator: comma or point [default: detected for each column].
    #[arg(long, value_name = "SIGN")]
    decimal: Option<DecimalSign>,
    /// Like --decimal or --dates, but for one column, such as price=comma or ts=epoch-ms; may be repeated.
    #[arg(long, value_name = "COLUMN=FORMAT", value_parser = named::<ColumnNotation>)]
    notation: Vec<(Identifier, ColumnNotation)>,
    /// When the clocks go back and a local time occurs twice, use the order of the lines to decide which instant is
    /// meant.
    #[arg(long)]
    times_in_order: bool,
    /// The character encoding, such as windows-1252, windows-1250 or shift_jis [default: UTF-8, unless the file has a
    /// byte order mark].
    #[arg(long, value_name = "NAME")]
    encoding: Option<TextEncoding>,
    /// Accept quoted cells whose lines look like whole rows. Without this flag, they are refused as stray quotes.
    #[arg(long)]
    multiline_cells: bool,
    /// Whether the apostrophe in a text such as '=1+1 is an escape, as in an export, or part of the text [default:
    /// escape].
    #[arg(long, value_enum, value_name = "ACTION")]
    formulas: Option<Formulas>,
    /// Store cells such as 007 as numbers in this column, without their leading zeros; may be repeated. Without this
    /// flag, they are refused.
    #[arg(long, value_name = "COLUMN", value_parser = column)]
    drop_zeros: Vec<Identifier>,
    /// Treat this text, such as N/A, as NULL; may be repeated.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    null: Vec<String>,
    /// A constant value for a column that is missing from the file; may be repeated.
    #[arg(long, value_name = "COLUMN=VALUE", value_parser = named::<String>)]
    set: Vec<(Identifier, String)>,
    /// Import the file's column with this heading, or with a letter such as D:D, into this column of the container; may
    /// be repeated. A hidden column is imported only if this flag names it.
    #[arg(long, value_name = "HEADING=COLUMN", value_parser = mapping)]
    map: Vec<(String, Identifier)>,
    /// Skip the file's column with this heading, or with a letter such as D:D; may be repeated. A hidden column stops
    /// the import until this flag or --map names it.
    #[arg(long, value_name = "HEADING")]
    ignore: Vec<String>,
    /// Skip all columns of the file that the container does not have.
    #[arg(long)]
    ignore_others: bool,
    /// The line of the header; the text above it is skipped [default: detected].
    #[arg(long, value_name = "NUMBER", conflicts_with = "columns")]
    header_line: Option<u64>,
    /// What to do with totals, and with notes below the table: skip or keep [default: skip a workbook's own totals,
    /// and stop at others].
    #[arg(long, value_name = "ACTION")]
    totals: Option<TotalLines>,
    /// Fill the key column that is missing from the file with row numbers. A key column named row_no is filled
    /// without this flag.
    #[arg(long)]
    number_rows: bool,
    /// The first row number. Use it to append a file to rows that were imported earlier [default: 1].
    #[arg(long, value_name = "NUMBER")]
    first_row: Option<i64>,
    /// Comma-separated column names for a file without a header.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    columns: Vec<String>,
    #[command(flatten)]
    workbook: WorkbookFlags,
}

#[derive(Clone, Debug, Default, PartialEq, Args)]
#[command(next_help_heading = "Workbooks")]
struct WorkbookFlags {
    /// The sheet to import [default: the only visible one with data].
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// What to do with rows that are hidden or filtered out: include or skip [default: stop].
    #[arg(long, value_name = "ACTION")]
    hidden_rows: Option<HiddenRows>,
    /// Where the value of merged cells belongs: every-row or first-row [default: stop].
    #[arg(long, value_name = "ROWS")]
    merged_cells: Option<MergedCells>,
    /// How to read formatted cells: `shown` applies the cell's format, as in INV-1001, and `plain` ignores it, as in
    /// 1001 [default: shown].
    #[arg(long, value_name = "READING")]
    cells: Option<CellReading>,
}

impl From<WorkbookFlags> for WorkbookOptions {
    fn from(WorkbookFlags { sheet, hidden_rows, merged_cells, cells }: WorkbookFlags) -> Self {
        Self { sheet, hidden_rows, merged_cells, cells }
    }
}

impl CsvFlags {
    /// Whether all flags that were given also apply to a GridDB export.
    pub(super) fn fit_griddb(&self) -> bool {
        Self { null: Vec::new(), map: Vec::new(), ..self.clone() } == Self::default()
    }

    pub(super) fn into_options(self, times: TimeOptions) -> CsvOptions {
        CsvOptions {
            encoding: self.encoding,
            separator: self.separator,
            workbook: self.workbook.into(),
            decimal: self.decimal,
            times,
            notations: self.notation,
            times_in_order: self.times_in_order,
            header_line: self.header_line,
            totals: self.totals,
            rejects_lines: false,
            has_multiline_cells: self.multiline_cells,
            keeps_apostrophes: self.formulas == Some(Formulas::Keep),
            drops_zeros: self.drop_zeros,
            nulls: self.null,
            headings: self.columns,
            mapped: self.map,
            ignored: self.ignore,
            constants: self.set,
            ignores_others: self.ignore_others,
            numbers_rows: self.number_rows,
            first_row: self.first_row,
        }
    }
}

fn named<T: FromStr<Err: Display>>(text: &str) -> Result<(Identifier, T), String> {
    let (name, value) = pair::<String, T>(text)?;
    Ok((column(&name)?, value))
}

/// A heading may contain `=`, but a name cannot.
fn mapping(text: &str) -> Result<(String, Identifier), String> {
    let (heading, name) = text.rsplit_once('=').ok_or("expected two parts separated by =")?;
    Ok((heading.to_owned(), column(name)?))
}

fn column(text: &str) -> Result<Identifier, String> {
    new_name(text).map_err(|reason| match import::column_name(text) {
        Some(name) => format!("{reason}; try {name}"),
        None => reason,
    })
}
