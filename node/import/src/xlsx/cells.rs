//! What a cell of a sheet means. Times, codes and amounts are all stored as floats, and differ only in their format.

use calamine::{DataRef, ExcelDateTime};
use jiff::SignedDuration;
use jiff::civil::date;

use crate::records::{CellKind, CsvCell};

/// The number format of text that counts as quoted. It looks like the ordinary format for text, `@`, but lets an empty
/// cell stand for the empty string.
pub(super) const QUOTED: &str = "\"\"@";
/// How many significant digits a spreadsheet keeps.
pub(super) const DIGITS: usize = 15;
pub(super) const DAY_MS: i64 = 86_400_000;

/// The parts of a number format that matter for a cell's meaning.
#[derive(Default)]
pub(super) struct NumberPattern {
    is_quoted: bool,
    pub(super) is_percentage: bool,
    /// How many decimals are always shown.
    decimals: usize,
    /// For a format such as `000` or `"A-"0000`: its characters, with `None` for each digit.
    code: Option<Vec<Option<char>>>,
}

impl NumberPattern {
    pub(super) fn new(format: &str) -> Self {
        // The signs that have a meaning, and the format with its literal text.
        let (mut signs, mut shown) = (String::new(), Vec::new());
        let mut rest = format.chars();
        while let Some(next) = rest.next() {
            match next {
                ';' => break,
                '"' => shown.extend(rest.by_ref().take_while(|it| *it != '"').map(Some)),
                '[' => _ = rest.find(|it| *it == ']'),
                '\\' => shown.extend(rest.next().map(Some)),
                '_' | '*' => _ = rest.next(),
                '-' | ' ' | '(' | ')' | '+' => shown.push(Some(next)),
                _ => {
                    signs.push(next);
                    shown.extend((next == '0').then_some(None));
                }
            }
        }
        let is_percentage = signs.contains('%');
        let fraction = signs.split_once('.').map_or("", |(_, fraction)| fraction);
        let decimals = fraction.bytes().take_while(|it| *it == b'0').count();
        Self {
            is_quoted: format == QUOTED,
            is_percentage,
            decimals: match signs.contains(['E', 'e']) {
                true => 0,
                false => (decimals + if is_percentage { 2 } else { 0 }).min(30),
            },
            code: (signs.len() > 1 && signs.bytes().all(|it| it == b'0')).then_some(shown),
        }
    }

    pub(super) fn cell(&self, value: &DataRef<'_>, is_1904: bool) -> CsvCell {
        let text = |text: &str| CsvCell { is_quoted: self.is_quoted, ..CsvCell::plain(text) };
        match value {
            DataRef::Empty => text(""),
            DataRef::SharedString(string) => text(string),
            DataRef::String(string) | DataRef::DateTimeIso(string) | DataRef::DurationIso(string) => {
                text(string)
            }
            DataRef::Bool(value) => CsvCell::plain(&value.to_string()),
            DataRef::Int(number) => self.number(*number as f64),
            DataRef::Float(number) => self.number(*number),
            DataRef::DateTime(time) => time_text(time, is_1904).map_or_else(
                || CsvCell::invalid("#####", format!("{} is shown as a date, but is none", time.as_f64())),
                |time| CsvCell::plain(&time),
            ),
            DataRef::Error(error) => {
                let error = error.to_string().escape_debug().to_string();
                CsvCell::invalid(
                    &error,
                    format!("the cell has the error {error}; correct it, or add --null '{error}'"),
                )
            }
        }
    }

    fn number(&self, number: f64) -> CsvCell {
        if !number.is_finite() {
            return CsvCell::invalid("#NUM!", format!("{number} is not a number"));
        }
        if number.abs() >= 1e15 {
            let text = if number.abs() < 1e19 { number.to_string() } else { format!("{number:e}") };
            return CsvCell { kind: CellKind::Approximate, ..CsvCell::plain(&text) };
        }
        let mut text = self.without_noise(number).to_string();
        if let Some(code) = self.code.as_ref().filter(|_| !text.contains(['-', '.'])) {
            return CsvCell::plain(&filled(code, &text));
        }
        let decimals = text.split_once('.').map_or(0, |(_, fraction)| fraction.len());
        if decimals < self.decimals {
            text.extend((decimals == 0).then_some('.'));
            text.extend(std::iter::repeat_n('0', self.decimals - decimals));
        }
        CsvCell { text, is_quoted: false, kind: CellKind::Number }
    }

    /// Removes the error of binary arithmetic, as in 0.30000000000000004. Other digits stay, even if they are not shown.
    pub(super) fn without_noise(&self, number: f64) -> f64 {
        let rounded = |text: String| text.parse().unwrap_or(number);
        let kept = rounded(format!("{number:.*e}", DIGITS - 1));
        // A subtraction such as 100.1 - 100 leaves more noise, which only the format reveals.
        let shown = rounded(format!("{number:.*}", self.decimals));
        let is_close = (number - shown).abs() < 1e-7 / 10_f64.powi(self.decimals as i32);
        match significant_digits(kept) {
            // Adding zero turns -0 into 0.
            ..13 => kept + 0.0,
            _ if self.decimals > 0 && is_close => shown + 0.0,
            // An amount of trillions.
            _ if self.decimals > 0 && shown == kept => kept,
            _ => number,
        }
    }
}

/// The length of the shortest decimal text that identifies `number`, without zeros at either end.
fn significant_digits(number: f64) -> usize {
    format!("{number:e}").bytes().take_while(|it| *it != b'e').filter(u8::is_ascii_digit).count()
}

/// Puts digits into a code's places, from the right. The first place takes any that are left over.
fn filled(code: &[Option<char>], digits: &str) -> String {
    let places = code.iter().filter(|it| it.is_none()).count();
    let digits = format!("{digits:0>places$}");
    let (first, others) = digits.split_at(digits.len() - places + 1);
    let mut pieces = std::iter::once(first.to_owned()).chain(others.chars().map(String::from));
    code.iter().filter_map(|literal| literal.map(String::from).or_else(|| pieces.next())).collect()
}

/// A date in ISO 8601 without a zone, or a time of day or duration such as `37:30:00`. Spreadsheets keep milliseconds.
fn time_text(time: &ExcelDateTime, is_1904: bool) -> Option<String> {
    let days = Some(time.as_f64()).filter(|days| (0.0..3e6).contains(days))?;
    let ms = (days * DAY_MS as f64).round() as i64;
    let clock = |ms: i64| {
        let fraction = if ms % 1000 == 0 { String::new() } else { format!(".{:03}", ms % 1000) };
        format!("{:02}:{:02}:{:02}{fraction}", ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60)
    };
    let first = match ms / DAY_MS {
        day if day == 0 || time.is_duration() => return Some(clock(ms)),
        _ if is_1904 => date(1904, 1, 1),
        // Excel counts 29 February 1900, which did not exist.
        ..60 => date(1899, 12, 31),
        60 => return None,
        _ => date(1899, 12, 30),
    };
    let day = first.checked_add(SignedDuration::from_hours(ms / DAY_MS * 24)).ok()?;
    Some(if ms % DAY_MS == 0 { day.to_string() } else { format!("{day}T{}", clock(ms % DAY_MS)) })
}
