//! What a cell of a sheet means, given its value and its format.

use std::collections::{BTreeSet, HashMap};
use std::str::FromStr;

use calamine::{DataRef, Style};
use jiff::SignedDuration;
use jiff::civil::date;

use super::format::{Appearance, CellFormat, SectionForm, TimeForm, built_in, filled};
use super::plain::PlainFormat;
use crate::records::{CellKind, CsvCell, NumberLabel};
use crate::source::quoted;

/// The number format of text that counts as quoted. It looks like the ordinary format for text, `@`, but lets an empty
/// cell stand for the empty string.
pub(super) const QUOTED: &str = "\"\"@";
/// How many significant digits a spreadsheet keeps.
pub(super) const DIGITS: usize = 15;
pub(super) const DAY_MS: i64 = 86_400_000;

/// The smallest number with more than [`DIGITS`] digits.
const INEXACT: f64 = 1e15;
/// A time of day that adds up past midnight has a count of days, too. No real date lies in a spreadsheet's first year.
const FIRST_YEAR: i64 = 366;

/// How much of a cell's format becomes part of its value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CellReading {
    /// What the sheet shows, such as `INV-1001`.
    #[default]
    Shown,
    /// What the cell holds, such as `1001`.
    Plain,
}

/// The number formats of a workbook.
pub(super) struct CellStyles {
    /// For each style, the position of its format. Many styles differ only in font or colour.
    positions: Vec<usize>,
    /// The first is for the cells without a style.
    formats: Vec<StyleFormat>,
    /// The styles whose font is struck through.
    struck: BTreeSet<usize>,
    is_1904: bool,
}

#[derive(Default)]
struct StyleFormat {
    shown: CellFormat,
    plain: PlainFormat,
    /// Whether it is [`QUOTED`].
    is_quoted: bool,
}

impl CellStyles {
    /// `redefined` has the ids of the built-in formats for which the workbook gives a code.
    pub(super) fn new(styles: &[Style], redefined: &BTreeSet<u32>, is_1904: bool) -> Self {
        let (mut formats, mut known) = (vec![StyleFormat::default()], HashMap::new());
        let mut positions = Vec::new();
        for format in styles.iter().map(|style| style.number_format.as_ref()) {
            let id = format.and_then(|it| it.format_id).filter(|id| !redefined.contains(id));
            // The plain reading never had codes for the built-in currency formats, and stored keys depend on that.
            let format = format.filter(|_| !matches!(id, Some(5..=8)));
            let given = format.map_or("", |it| it.format_code.as_str());
            let code = id.and_then(built_in).unwrap_or(given);
            positions.push(*known.entry((code, given)).or_insert_with(|| {
                let (shown, plain) = (CellFormat::new(code), PlainFormat::new(given));
                formats.push(StyleFormat { shown, plain, is_quoted: code == QUOTED });
                formats.len() - 1
            }));
        }
        let is_struck = |at: &usize| styles[*at].font.as_ref().is_some_and(|font| font.strikethrough);
        Self { positions, formats, struck: (0..styles.len()).filter(is_struck).collect(), is_1904 }
    }

    pub(super) fn is_struck(&self, style: usize) -> bool {
        self.struck.contains(&style)
    }

    fn format(&self, style: usize) -> &StyleFormat {
        &self.formats[self.positions.get(style).copied().unwrap_or(0)]
    }

    pub(super) fn is_percentage(&self, style: usize) -> bool {
        self.format(style).shown.is_percentage()
    }

    pub(super) fn cell(&self, value: &DataRef<'_>, style: usize, reading: CellReading) -> CsvCell {
        let StyleFormat { shown, plain, is_quoted } = self.format(style);
        let is_plain = reading == CellReading::Plain;
        let text = |text: &str| {
            let text = match shown.text.as_ref().filter(|_| !is_plain && !text.trim().is_empty()) {
                Some(section) => section.around(text),
                None => text.to_owned(),
            };
            let is_shown_otherwise = shown.hides_text && !text.trim().is_empty();
            CsvCell { text, is_quoted: *is_quoted, is_shown_otherwise, ..CsvCell::default() }
        };
        let number = |number: f64| match reading {
            _ if !number.is_finite() => CsvCell::invalid("#NUM!", format!("{number} is not a number")),
            CellReading::Shown => self.shown_number(number, shown),
            CellReading::Plain => plain_number(number, plain),
        };
        match value {
            DataRef::Empty => text(""),
            DataRef::SharedString(string) => text(string),
            DataRef::String(string) => text(string),
            DataRef::DateTimeIso(time) | DataRef::DurationIso(time) => CsvCell::plain(time),
            DataRef::Bool(value) => CsvCell::plain(&value.to_string()),
            DataRef::Int(value) => number(*value as f64),
            DataRef::Float(value) => number(*value),
            DataRef::DateTime(time) if is_plain => {
                self.time(time.as_f64(), if time.is_duration() { TimeForm::Duration } else { TimeForm::Date })
            }
            DataRef::DateTime(time) => number(time.as_f64()),
            DataRef::Error(error) => {
                let error = error.to_string().escape_debug().to_string();
                CsvCell::invalid(
                    &error,
                    format!("the cell has the error {error}; correct it, or add --null '{error}'"),
                )
            }
        }
    }

    fn time(&self, days: f64, form: TimeForm) -> CsvCell {
        time_text(days, form, self.is_1904).map_or_else(
            || CsvCell::invalid("#####", format!("{days} is formatted as a date, but is not a valid date")),
            |time| CsvCell::plain(&time),
        )
    }

    fn shown_number(&self, number: f64, format: &CellFormat) -> CsvCell {
        let appearance = format.appearance(number);
        let section = appearance.section;
        match (&section.form, appearance.stand_in) {
            // Zero is no day. It is what a formula makes of an empty cell.
            (SectionForm::Time(TimeForm::Date), Some(text)) if number == 0.0 => CsvCell::plain(text),
            (SectionForm::Time(form), _) => self.time(number, *form),
            _ if number.abs() >= INEXACT => approximate(number),
            (form, _) => {
                let value = meant_value(number, section.decimals);
                let text = with_decimals(value, section.decimals);
                let is_shown_otherwise = value != 0.0 && !shows_in_full(&appearance, value, &text);
                if let SectionForm::Code(code) = form
                    && !text.contains(['-', '.'])
                    // Zero can leave a code without any digit.
                    && let digits = filled(code, &text)
                    && digits.contains(|it: char| it.is_ascii_digit())
                {
                    let text = [&*section.before, &digits, &section.after].concat();
                    return CsvCell { text, is_shown_otherwise, ..CsvCell::default() };
                }
                CsvCell { is_shown_otherwise, ..quantity(text, format, &appearance) }
            }
        }
    }
}

fn plain_number(number: f64, format: &PlainFormat) -> CsvCell {
    if number.abs() >= INEXACT {
        return approximate(number);
    }
    let text = with_decimals(without_noise(number, format.decimals), format.decimals);
    match format.code(&text) {
        Some(code) => CsvCell::plain(&code),
        None => CsvCell { text, kind: CellKind::Number, ..CsvCell::default() },
    }
}

fn approximate(number: f64) -> CsvCell {
    let text = if number.abs() < 1e19 { number.to_string() } else { format!("{number:e}") };
    CsvCell { text, kind: CellKind::Approximate, ..CsvCell::default() }
}

/// A number, with the words that the format shows beside it or instead of it.
fn quantity(text: String, format: &CellFormat, appearance: &Appearance<'_>) -> CsvCell {
    let Appearance { section, stand_in, has_wrong_sign } = *appearance;
    // What is left of a difference that should be zero has no sign to contradict.
    if has_wrong_sign && text.contains(|it| matches!(it, '1'..='9')) {
        let shown = section.around(text.trim_start_matches('-'));
        let reason = format!(
            "the cell holds {text}, but shows {}, which has the opposite sign. Correct the cell's value or \
                 its format",
            quoted(&shown)
        );
        return CsvCell::invalid("#SIGN", reason);
    }
    // Beside a pattern for digits, words only stand for special cases of an amount, such as `nil`.
    let name =
        stand_in.filter(|it| section.form == SectionForm::General && it.contains(char::is_alphanumeric));
    let label = match name {
        Some(name) => Some(NumberLabel { shown: name.to_owned(), unit: None, is_name: true }),
        None => (section.unit.is_some() || section.is_name).then(|| NumberLabel {
            shown: format.framed(section, &text),
            unit: section.unit.clone(),
            is_name: section.is_name,
        }),
    };
    let bare = if section.is_percentage { CellKind::Percentage } else { CellKind::Number };
    let kind = label.map_or(bare, |label| CellKind::Labelled(Box::new(label)));
    CsvCell { text, kind, ..CsvCell::default() }
}

/// Whether a person can read all of `number`, which `text` spells out, from the sheet.
fn shows_in_full(appearance: &Appearance<'_>, number: f64, text: &str) -> bool {
    let section = appearance.section;
    let decimals = text.split_once('.').map_or(0, |(_, fraction)| fraction.trim_end_matches('0').len());
    let lacks_decimals = section.most_decimals.is_some_and(|most| decimals > most);
    let lacks_digits = section.most_digits.is_some_and(|most| significant_digits(number) > most);
    appearance.stand_in.is_none() && !section.is_scaled && !lacks_decimals && !lacks_digits
}

fn with_decimals(number: f64, least: usize) -> String {
    let mut text = number.to_string();
    let decimals = text.split_once('.').map_or(0, |(_, fraction)| fraction.len());
    if decimals < least {
        text.extend((decimals == 0).then_some('.'));
        text.extend(std::iter::repeat_n('0', least - decimals));
    }
    text
}

/// Like [`without_noise`], but a tiny number becomes zero only if it is what a subtraction leaves of zero.
fn meant_value(number: f64, decimals: usize) -> f64 {
    let cleaned = without_noise(number, decimals);
    // Such a residue has few significant bits. The tolerance is for programs that save only 15 digits of it.
    let is_residue = (f64::from(number as f32) - number).abs() <= number.abs() * 1e-14;
    if cleaned == 0.0 && !is_residue { number } else { cleaned }
}

/// Removes the error of binary arithmetic, as in 0.30000000000000004. Other digits stay, even if they are not among the
/// `decimals` that are shown. The keys that the plain reading has stored depend on the result.
pub(super) fn without_noise(number: f64, decimals: usize) -> f64 {
    let rounded = |text: String| text.parse().unwrap_or(number);
    let kept = rounded(format!("{number:.*e}", DIGITS - 1));
    // A subtraction such as 100.1 - 100 leaves more noise, which only the format reveals.
    let shown = rounded(format!("{number:.decimals$}"));
    let is_close = (number - shown).abs() < 1e-7 / 10_f64.powi(decimals as i32);
    match significant_digits(kept) {
        // Adding zero turns -0 into 0.
        ..13 => kept + 0.0,
        _ if decimals > 0 && is_close => shown + 0.0,
        // An amount of trillions.
        _ if decimals > 0 && shown == kept => kept,
        _ => number,
    }
}

/// The length of the shortest decimal text that identifies `number`, without zeros at either end.
fn significant_digits(number: f64) -> usize {
    format!("{number:e}").bytes().take_while(|it| *it != b'e').filter(u8::is_ascii_digit).count()
}

/// A date in ISO 8601 without a zone, or a time of day or duration such as `37:30:00`. Spreadsheets keep milliseconds.
fn time_text(days: f64, form: TimeForm, is_1904: bool) -> Option<String> {
    let earliest = if form == TimeForm::Duration { -3e6 } else { 0.0 };
    let days = Some(days).filter(|days| (earliest..3e6).contains(days))?;
    let ms = (days * DAY_MS as f64).round() as i64;
    let clock = |ms: i64| {
        let fraction = if ms % 1000 == 0 { String::new() } else { format!(".{:03}", ms % 1000) };
        format!("{:02}:{:02}:{:02}{fraction}", ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60)
    };
    let first = match ms / DAY_MS {
        _ if ms < 0 => return Some(format!("-{}", clock(-ms))),
        day if day == 0 || form == TimeForm::Duration => return Some(clock(ms)),
        ..FIRST_YEAR if form == TimeForm::Clock => return Some(clock(ms % DAY_MS)),
        _ if is_1904 => date(1904, 1, 1),
        // Excel counts 29 February 1900, which did not exist.
        ..60 => date(1899, 12, 31),
        60 => return None,
        _ => date(1899, 12, 30),
    };
    let day = first.checked_add(SignedDuration::from_hours(ms / DAY_MS * 24)).ok()?;
    Some(if ms % DAY_MS == 0 { day.to_string() } else { format!("{day}T{}", clock(ms % DAY_MS)) })
}

impl FromStr for CellReading {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "shown" => Ok(Self::Shown),
            "plain" => Ok(Self::Plain),
            _ => Err("expected shown or plain"),
        }
    }
}
