//! Writes rows as a workbook that a spreadsheet shows faithfully, and that imports back to the same rows.

use std::io::Write;

use rust_xlsxwriter::{Format, Workbook, Worksheet, XlsxError};
use txfamilies::container::{ColumnType, timestamp};

use super::cells::{DAY_MS, DIGITS, QUOTED, without_noise};
use super::package::ROWS;
use crate::header::resembles_header;

/// 1 January 1970 as a spreadsheet's number of days.
const EPOCH_DAY: i64 = 25_569;
/// Spreadsheets disagree about the days before 1 March 1900.
const FIRST_DAY: i64 = 61;

/// The rows wait in a temporary file, so memory use does not depend on their number.
pub struct WorkbookWriter {
    workbook: Workbook,
    sheet: Worksheet,
    names: Vec<String>,
    /// Each column's type, and the format of its numbers.
    columns: Vec<(ColumnType, Format)>,
    text: Format,
    rows: u32,
    as_text: u64,
}

impl WorkbookWriter {
    pub fn new(title: &str, columns: Vec<(String, ColumnType)>) -> Result<Self, String> {
        let mut workbook = Workbook::new();
        let mut sheet = workbook.new_worksheet_with_constant_memory().map_err(reason)?;
        // Not every name suits a sheet. The default does.
        _ = sheet.set_name(title);
        sheet.set_freeze_panes(1, 0).map_err(reason)?;
        let text = Format::new().set_num_format("@");
        for (at, (name, kind)) in (0..).zip(&columns) {
            let width = if *kind == ColumnType::Timestamp { 24 } else { 20 };
            sheet.set_column_width(at, width.max(name.len() as u32 + 2)).map_err(reason)?;
            sheet.write_string_with_format(0, at, name, &text.clone().set_bold()).map_err(reason)?;
        }
        let (names, columns) =
            columns.into_iter().map(|(name, kind)| (name, (kind, number_format(kind)))).unzip();
        Ok(Self { workbook, sheet, names, columns, text, rows: 1, as_text: 0 })
    }

    /// Adds a row, given as the text of each value.
    pub fn add(&mut self, values: &[Option<String>]) -> Result<(), String> {
        let row = self.rows;
        if row == ROWS {
            return Err(format!(
                "a sheet holds only {} rows; export parts with --from and --to, or export CSV instead",
                ROWS - 1
            ));
        }
        self.rows += 1;
        let texts: Vec<_> = values.iter().map(|value| value.as_deref().unwrap_or_default()).collect();
        let is_like_header = resembles_header(&self.names, &texts);
        for ((at, value), (kind, format)) in (0..).zip(values).zip(&self.columns) {
            let Some(text) = value else { continue };
            if is_escaped_wrongly(text) {
                let (name, advice) = (&self.names[usize::from(at)], "export CSV instead");
                return Err(format!(
                    "row {row}, {name}: a control character cannot be written here; {advice}"
                ));
            }
            let written = match (kind, exact_number(*kind, text)) {
                (_, Some(number)) => self.sheet.write_number_with_format(row, at, number, format),
                (ColumnType::Bool, _) => self.sheet.write_boolean(row, at, text == "true"),
                _ if text.trim().is_empty() || (is_like_header && at == 0) => {
                    self.sheet.write_string_with_format(row, at, text, &Format::new().set_num_format(QUOTED))
                }
                _ => {
                    self.as_text += u64::from(!matches!(kind, ColumnType::String | ColumnType::Blob));
                    self.sheet.write_string_with_format(row, at, text, &self.text)
                }
            };
            written.map_err(|error| match error {
                XlsxError::MaxStringLengthExceeded => format!(
                    "row {row}, {}: a cell holds only 32,767 characters; export CSV instead",
                    self.names[usize::from(at)]
                ),
                other => reason(other),
            })?;
        }
        Ok(())
    }

    /// Returns how many numbers and times were written as text, because a spreadsheet would change them.
    pub fn finish(mut self, out: impl Write + Send) -> Result<u64, String> {
        self.workbook.push_worksheet(self.sheet);
        self.workbook.save_to_writer(out).map_err(reason)?;
        Ok(self.as_text)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn reason(error: XlsxError) -> String {
    error.to_string()
}

/// The library writes a control character as `_x0001_`, whose first sign would complete a preceding `_x1234`.
fn is_escaped_wrongly(text: &str) -> bool {
    text.split("_x").skip(1).filter_map(|rest| rest.split_at_checked(4)).any(|(digits, rest)| {
        digits.bytes().all(|it| it.is_ascii_hexdigit())
            && rest.starts_with(|it| matches!(it, '\0'..='\x08' | '\x0b'..='\x1f' | '\u{fffe}' | '\u{ffff}'))
    })
}

fn number_format(kind: ColumnType) -> Format {
    match kind {
        ColumnType::Float | ColumnType::Double => Format::new(),
        ColumnType::Timestamp => Format::new().set_num_format("yyyy-mm-dd hh:mm:ss.000"),
        ColumnType::Decimal(decimal) => Format::new().set_num_format(decimal.text(0)),
        _ => Format::new().set_num_format("0"),
    }
}

/// The number that stands for a value in a spreadsheet, if there is one.
fn exact_number(kind: ColumnType, text: &str) -> Option<f64> {
    match kind {
        ColumnType::String | ColumnType::Blob | ColumnType::Bool => None,
        ColumnType::Timestamp => {
            let ms = timestamp::parse(text)? + EPOCH_DAY * DAY_MS;
            (ms >= FIRST_DAY * DAY_MS).then(|| ms as f64 / DAY_MS as f64)
        }
        ColumnType::Float | ColumnType::Double => text.parse().ok().filter(|number: &f64| {
            let is_in_range = *number == 0.0 || (1e-307..1e308).contains(&number.abs());
            is_in_range && without_noise(*number, 0).to_bits() == number.to_bits()
        }),
        _ => {
            let digits = text.replace(['-', '.'], "").trim_matches('0').len();
            text.parse().ok().filter(|number: &f64| digits <= DIGITS && number.abs() < 1e15)
        }
    }
}
