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
        let (mut cells, mut has_point) = (None, false);
        // For each decimal sign, the first value that may have been cut, as long as every row has one.
        let mut cut_values = [None, None];
        for (index, row) in rows.enumerate() {
            if row.cells.len() == width || *cells.get_or_insert(row.cells.len()) != row.cells.len() {
                return None;
            }
            let texts = || row.cells.iter().map(|cell| cell.text.trim());
            has_point =
                has_point || texts().any(|it| it.contains('.') && DecimalSign::Point.read(it).is_some());
            for (sign, first) in [DecimalSign::Point, DecimalSign::Comma].into_iter().zip(&mut cut_values) {
                let value = row.cells.windows(2).find_map(|pair| {
                    let [left, right] = pair else { return None };
                    let whole = format!("{}{}{}", left.text, char::from(separator), right.text);
                    let is_bare = pair.iter().all(|it| !it.is_quoted && !it.text.trim().is_empty());
                    let is_prose = !is_padded && separator != b'\t' && right.text.starts_with(' ');
                    (is_bare && (is_prose || sign.read(whole.trim()).is_some())).then_some(whole)
                });
                *first = if index == 0 { value.as_deref().map(quoted) } else { value.and(first.take()) };
            }
        }
        let [with_point, with_comma] = cut_values;
        Some(Self { cells: cells?, cut_value: with_point.or(with_comma.filter(|_| !has_point)) })
    }
}
