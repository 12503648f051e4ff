//! The flags that describe the format of an import file.

use clap::Args;
use import::{
    CsvOptions, DateOrder, DecimalSign, HiddenRows, LocalZone, MergedCells, TextEncoding, TimeOptions,
    WorkbookOptions,
};
use txfamilies::container::Identifier;

use super::edit::pair;

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Times")]
pub(super) struct TimeFlags {
    /// The order of day, month and year: dmy, mdy or ymd [default: detected for each column].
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
    /// The decimal separator: comma or point [default: detected for each column].
    #[arg(long, value_name = "SIGN")]
    decimal: Option<DecimalSign>,
    /// The character encoding, such as windows-1250, shift_jis or cp850 [default: UTF-8, UTF-16 or Windows-1252, as detected].
    #[arg(long, value_name = "NAME")]
    encoding: Option<TextEncoding>,
    /// Treat this text, such as N/A, as NULL; may be repeated.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    null: Vec<String>,
    /// A constant value for a column that is missing from the file; may be repeated.
    #[arg(long, value_name = "COLUMN=VALUE", value_parser = pair::<Identifier, String>)]
    set: Vec<(Identifier, String)>,
    /// Import the CSV column with this heading into a container column with a different name; may be repeated.
    #[arg(long, value_name = "HEADING=COLUMN", value_parser = pair::<String, Identifier>)]
    map: Vec<(String, Identifier)>,
    /// Skip the CSV column with this heading; may be repeated.
    #[arg(long, value_name = "HEADING")]
    ignore: Vec<String>,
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
}

impl From<WorkbookFlags> for WorkbookOptions {
    fn from(WorkbookFlags { sheet, hidden_rows, merged_cells }: WorkbookFlags) -> Self {
        Self { sheet, hidden_rows, merged_cells }
    }
}

impl CsvFlags {
    /// Whether all flags that were given also apply to a GridDB export.
    pub(super) fn fit_griddb(&self) -> bool {
        Self { null: Vec::new(), map: Vec::new(), ..self.clone() } == Self::default()
    }

    pub(super) fn into_options(self, times: TimeOptions) -> CsvOptions {
        let Self { decimal, encoding, null, set, map, ignore, columns, workbook } = self;
        CsvOptions {
            encoding,
            workbook: workbook.into(),
            decimal,
            times,
            nulls: null,
            headings: columns,
            mapped: map,
            ignored: ignore,
            constants: set,
        }
    }
}
