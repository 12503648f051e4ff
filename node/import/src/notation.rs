//! Detects a column's date and number format. Values such as `01/02/2024` and `1.234` are ambiguous, so the format is
//! inferred from the column's other cells.

use txfamilies::container::{ColumnType, Value};

use crate::number::DecimalSign;
use crate::options::CsvOptions;
use crate::source::quoted;
use crate::time::DateOrder;

/// A date and number format. It is detected per column, so one column of a file may be European (day-first dates) while
/// another is American (decimal points).
#[derive(Clone, Copy, Debug)]
pub(crate) enum Notation {
    /// Decimal point; month before day.
    American,
    /// Decimal comma; day before month.
    European,
}

impl Notation {
    const BOTH: [Self; 2] = [Self::American, Self::European];

    fn decimal(self) -> DecimalSign {
        match self {
            Self::American => DecimalSign::Point,
            Self::European => DecimalSign::Comma,
        }
    }

    fn order(self) -> DateOrder {
        match self {
            Self::American => DateOrder::Mdy,
            Self::European => DateOrder::Dmy,
        }
    }

    /// Parses a cell. If `options` specifies a format, that format takes precedence over this notation.
    pub(crate) fn parse(self, kind: ColumnType, cell: &str, options: &CsvOptions) -> Result<Value, String> {
        let text = cell.trim();
        match kind {
            ColumnType::String => kind.parse(cell),
            ColumnType::Blob => {
                kind.parse(text.strip_prefix("\\x").or(text.strip_prefix("0x")).unwrap_or(text))
            }
            _ if text.is_empty() => Ok(Value::Null),
            ColumnType::Bool => kind.parse(match text.to_ascii_lowercase().as_str() {
                "1" | "t" | "y" | "yes" | "wahr" | "ja" | "vrai" => "true",
                "0" | "f" | "n" | "no" | "falsch" | "nein" | "faux" => "false",
                _ => text,
            }),
            ColumnType::Timestamp => {
                let ms = options.times.parse(text, self.order());
                ms.map(Value::Integer).map_err(|problem| format!("{} {problem}", quoted(text)))
            }
            _ => match options.decimal.unwrap_or(self.decimal()).normalize(text) {
                Some(number) => parse_number(kind, &number),
                None => Err(format!("{} is not a valid {kind}", quoted(text))),
            },
        }
    }
}

/// Parses a number. For FLOAT and DOUBLE, a fractional value is rounded to the nearest float, but parsing fails if a
/// nonzero number would become zero or a whole number would lose digits.
fn parse_number(kind: ColumnType, number: &str) -> Result<Value, String> {
    let value = kind.parse(number)?;
    let (float, shortest): (f64, &dyn ToString) = match &value {
        Value::Float(float) => (f64::from(*float), float),
        Value::Double(double) => (*double, double),
        _ => return Ok(value),
    };
    let digits = number.trim_start_matches(['-', '0', '.']);
    let is_kept = match float == 0.0 {
        true => !digits.starts_with(|it: char| it.is_ascii_digit()),
        false => {
            number.contains(['.', 'e', 'E'])
                || shortest.to_string().trim_start_matches('-') == digits
                || format!("{:.0}", float.abs()) == digits
        }
    };
    if is_kept { Ok(value) } else { Err(format!("{} would lose digits as a {kind}", quoted(number))) }
}

/// Evidence of which notation a column uses. Each field holds the text and location of the first cell that gave that
/// kind of evidence.
#[derive(Clone, Default)]
pub(crate) struct Clues {
    only_american: Option<String>,
    only_european: Option<String>,
    ambiguous: Option<String>,
}

impl Clues {
    pub(crate) fn add(
        &mut self,
        kind: ColumnType,
        text: &str,
        place: impl std::fmt::Display,
        point_is_decimal: bool,
        options: &CsvOptions,
    ) {
        let clue = match kind {
            ColumnType::String | ColumnType::Blob | ColumnType::Bool => None,
            ColumnType::Timestamp if options.times.order.is_some() || text.find('-') == Some(4) => None,
            ColumnType::Timestamp => {
                self.classify(Notation::BOTH.map(|it| options.times.day(text, it.order())))
            }
            _ if options.decimal.is_some() => None,
            _ => match Notation::BOTH.map(|it| it.decimal().normalize(text)) {
                // Ignore a cell that is invalid in both notations, so that it cannot affect how the valid cells are
                // read.
                readings if readings.iter().flatten().all(|number| kind.parse(number).is_err()) => None,
                [Some(_), _] if point_is_decimal && text.contains('.') => Some(&mut self.only_american),
                readings => self.classify(readings),
            },
        };
        if let Some(clue) = clue {
            clue.get_or_insert_with(|| format!("{} in {place}", quoted(text)));
        }
    }

    fn classify<T: PartialEq>(&mut self, readings: [Option<T>; 2]) -> Option<&mut Option<String>> {
        match readings {
            [Some(_), None] => Some(&mut self.only_american),
            [None, Some(_)] => Some(&mut self.only_european),
            [american, european] => (american != european).then_some(&mut self.ambiguous),
        }
    }

    pub(crate) fn conclude(self, kind: ColumnType) -> Result<Notation, String> {
        let flags = match kind {
            ColumnType::Timestamp => "--dates dmy or --dates mdy",
            _ => "--decimal comma or --decimal point",
        };
        match (self.only_american, self.only_european, self.ambiguous) {
            (Some(one), Some(other), _) => {
                Err(format!("{one} and {other} use different formats; add {flags}"))
            }
            (None, None, Some(cell)) => Err(format!("{cell} can be read in two ways; add {flags}")),
            (None, Some(_), _) => Ok(Notation::European),
            (_, None, _) => Ok(Notation::American),
        }
    }
}
