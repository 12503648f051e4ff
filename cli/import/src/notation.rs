//! Parses a cell in the date and number format of its column.

use txfamilies::container::{ColumnType, Value};

use crate::number::{DecimalSign, WrittenNumber, has_leading_zero, is_digits};
use crate::options::CsvOptions;
use crate::source::quoted;
use crate::time::{DAY_MS, DateOrder, TWICE};

/// What people and programs write where they have no value, in lower case.
const NO_VALUE: [&str; 16] = [
    "n/a", "na", "n.a.", "#n/a", "nan", "null", "none", "nil", "\\n", "k.a.", "-", "--", "\u{2013}",
    "\u{2014}", "?", ".",
];

/// A date and number format. It is decided per column, so one column of a file may be European (day-first dates) while
/// another is American (decimal points).
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Notation {
    /// Decimal point; month before day.
    American,
    /// Decimal comma; day before month.
    European,
}

impl Notation {
    pub(crate) const BOTH: [Self; 2] = [Self::American, Self::European];

    pub(crate) fn decimal(self) -> DecimalSign {
        match self {
            Self::American => DecimalSign::Point,
            Self::European => DecimalSign::Comma,
        }
    }

    pub(crate) fn order(self) -> DateOrder {
        match self {
            Self::American => DateOrder::Mdy,
            Self::European => DateOrder::Dmy,
        }
    }

    /// Reads a number. If `options` specifies a decimal sign, that sign takes precedence over this notation.
    pub(crate) fn number(self, text: &str, options: &CsvOptions) -> Option<WrittenNumber> {
        options.decimal.unwrap_or(self.decimal()).read(text)
    }

    /// Parses a cell. If `options` specifies a format, that format takes precedence over this notation.
    pub(crate) fn parse(self, kind: ColumnType, cell: &str, options: &CsvOptions) -> Result<Value, String> {
        let text = cell.trim();
        let value = match kind {
            ColumnType::String => kind.parse(cell),
            ColumnType::Blob => {
                kind.parse(text.strip_prefix("\\x").or(text.strip_prefix("0x")).unwrap_or(text))
            }
            _ if text.is_empty() => Ok(Value::Null),
            ColumnType::Bool => kind.parse(boolean(text).unwrap_or(text)),
            ColumnType::Timestamp => match options.times.instants(text, self.order()) {
                Ok([ms, _]) if is_misread_count(text, ms, options) => Err(format!(
                    "{} would be in 1970 if it is read with the format in --dates, so that format may not fit this \
                     column. To give the column its own format, add --notation COLUMN=FORMAT",
                    quoted(text)
                )),
                Ok([earlier, later]) if earlier == later => Ok(Value::Integer(earlier)),
                other => Err(format!("{} {}", quoted(text), other.err().unwrap_or(TWICE))),
            },
            _ if loses_zeros(text, options) => Err(format!(
                "{} would lose its leading zeros in a {kind}. A code needs a STRING. If it is a number, add \
                 --drop-zeros COLUMN",
                quoted(text)
            )),
            _ => match self.number(text, options) {
                Some(number) if number.is_abbreviated() && !is_float(kind) => Err(format!(
                    "{} is not exact enough for a {kind}. A spreadsheet may have cut digits off the number. Format \
                     the column as text, and save the file again",
                    quoted(text)
                )),
                Some(number) => number_value(kind, &number),
                None => Err(format!("{} is not a valid {kind}", quoted(text))),
            },
        };
        value.map_err(|reason| match means_no_value(text) {
            true => format!("{reason}. If this text means that the cell has no value, add --null '{text}'"),
            false => reason,
        })
    }
}

/// Whether a column of numbers must refuse the cell. `options` are those of the column.
pub(crate) fn loses_zeros(text: &str, options: &CsvOptions) -> bool {
    has_leading_zero(text) && is_digits(text) && options.drops_zeros.is_empty()
}

/// Whether a unit that was given for the whole file turns `20240131`, or seconds taken for milliseconds, into a time.
fn is_misread_count(text: &str, ms: i64, options: &CsvOptions) -> bool {
    matches!(options.times.order, Some(DateOrder::EpochSeconds | DateOrder::EpochMilliseconds))
        && options.notations.is_empty()
        && (1..365 * DAY_MS).contains(&ms)
        && !text.contains('-')
}

pub(crate) fn number_value(kind: ColumnType, number: &WrittenNumber) -> Result<Value, String> {
    kind.parse(&number.exact().filter(|_| !is_float(kind)).unwrap_or_else(|| number.plain()))
}

/// Adds the way out to the refusal of a sheet's number, if it has too many decimals. The sheet may not show them.
pub(crate) fn advise_rounding(reason: String, kind: ColumnType, number: &WrittenNumber) -> String {
    match kind {
        ColumnType::Decimal(decimal)
            if number.fraction.trim_end_matches('0').len() > decimal.scale().into() =>
        {
            let round = format!("round it in the sheet with ROUND(..., {})", decimal.scale());
            format!("{reason}; {round}, or import it into a column with more decimals")
        }
        _ => reason,
    }
}

pub(crate) fn is_float(kind: ColumnType) -> bool {
    matches!(kind, ColumnType::Float | ColumnType::Double)
}

pub(crate) fn is_integer(kind: ColumnType) -> bool {
    matches!(kind, ColumnType::Byte | ColumnType::Short | ColumnType::Integer | ColumnType::Long)
}

pub(crate) fn is_numeric(kind: ColumnType) -> bool {
    is_float(kind) || is_integer(kind) || matches!(kind, ColumnType::Decimal(_))
}

/// Like [`boolean_word`], but also for the letters and digits that only a column of booleans explains.
pub(crate) fn boolean(text: &str) -> Option<&'static str> {
    match text {
        "1" | "t" | "T" | "y" | "Y" => Some("true"),
        "0" | "f" | "F" | "n" | "N" => Some("false"),
        _ => boolean_word(text),
    }
}

/// Translates a word for true or false.
pub(crate) fn boolean_word(text: &str) -> Option<&'static str> {
    let is_among = |words: [&str; 5]| words.iter().any(|word| word.eq_ignore_ascii_case(text));
    let true_word = is_among(["true", "yes", "wahr", "ja", "vrai"]).then_some("true");
    true_word.or(is_among(["false", "no", "falsch", "nein", "faux"]).then_some("false"))
}

pub(crate) fn means_no_value(text: &str) -> bool {
    NO_VALUE.iter().any(|marker| marker.eq_ignore_ascii_case(text))
}
