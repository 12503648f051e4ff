//! Recognizes files whose rows end with a separator that the header lacks.

use crate::number::DecimalSign;
use crate::records::CsvRecord;
use crate::source::{ImportError, quoted};

/// How many records below the header decide.
const SAMPLED: usize = 100;

/// The empty cells that follow the last column in all rows.
pub(crate) struct RowEnd {
    /// The cells of a row, including those.
    pub(crate) cells: usize,
    /// If each row could instead have a separator within a value, which shifts the later cells: the first such value.
    pub(crate) cut_value: Option<String>,
}

impl RowEnd {
    /// `width` is that of the header. `is_padded` tells whether a space follows its separators.
    pub(crate) fn find(
        records: impl Iterator<Item = Result<CsvRecord, ImportError>>,
        width: usize,
        separator: u8,
        is_padded: bool,
    ) -> Option<Self> {
        let records = records.take(SAMPLED).map_while(Result::ok);
        let rows = records.filter(|it| it.flaw.is_none() && it.cells.len() >= width && it.filled_width() > 0);
        let mut rows = Vec::from_iter(rows);
        // A footer may lack the last separator.
        let footer = rows.iter().rev().take_while(|row| row.cells.len() == width).count();
        rows.truncate(rows.len() - if footer * 2 < rows.len() { footer } else { 0 });
        let cells = rows.first()?.cells.len();
        if cells == width || rows.iter().any(|row| row.cells.len() != cells) {
            return None;
        }
        let is_number = |sign: DecimalSign, text: &str| sign.read(text.trim()).is_some();
        let mut texts = rows.iter().flat_map(|row| &row.cells).map(|cell| &cell.text);
        let has_point = texts.any(|text| text.contains('.') && is_number(DecimalSign::Point, text));
        let cut_value = |row: &CsvRecord, sign: DecimalSign| {
            row.cells.windows(2).find_map(|pair| {
                let [left, right] = pair else { return None };
                let joined = |right: &str| format!("{}{}{right}", left.text, char::from(separator));
                // A unit may follow a number.
                let digits = right.text.split(' ').next().unwrap_or_default();
                let is_bare = pair.iter().all(|it| !it.is_quoted && !it.text.trim().is_empty());
                let is_prose = !is_padded && separator != b'\t' && right.text.starts_with(' ');
                // Beside numbers with a point, only cents suggest a decimal comma.
                let is_likely = matches!(sign, DecimalSign::Point) || !has_point || digits.len() == 2;
                let is_cut =
                    [&right.text, digits].iter().any(|it| !it.is_empty() && is_number(sign, &joined(it)));
                (is_bare && (is_prose || is_likely && is_cut)).then(|| quoted(&joined(&right.text)))
            })
        };
        let in_every_row =
            |sign| rows.iter().map(|row| cut_value(row, sign)).reduce(|first, next| next.and(first))?;
        Some(Self {
            cells,
            cut_value: [DecimalSign::Point, DecimalSign::Comma].into_iter().find_map(in_every_row),
        })
    }
}
