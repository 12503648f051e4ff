//! What one section of a number format makes of a value.

use std::ops::Range;

use super::syntax::FormatPart::{self, Bare, General, Place};
use super::syntax::{FormatCondition, SectionCode};
use crate::number::{DecimalSign, WrittenNumber, currency_in};

/// A format can ask for a thousand, but a float has no use for them.
const MOST_DECIMALS: usize = 30;

#[derive(Clone, Default, PartialEq)]
pub(crate) enum SectionForm {
    /// Only literal text, such as `"-"` or `"yes"`.
    Words,
    /// `@`, the place of a cell's text.
    Text,
    #[default]
    General,
    Number,
    /// Digits that are padded with zeros or broken up by other characters, as in `000-0000`.
    Code(Vec<FormatPart>),
    Time(TimeForm),
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum TimeForm {
    Date,
    /// A time of day without a date.
    Clock,
    Duration,
}

#[derive(Default)]
pub(crate) struct FormatSection {
    pub(crate) form: SectionForm,
    /// The literal text on either side of the digits.
    pub(crate) before: String,
    pub(crate) after: String,
    /// How many of the value's decimals are always shown.
    pub(crate) decimals: usize,
    /// How many decimals can be shown, if the format limits them.
    pub(crate) most_decimals: Option<usize>,
    /// How many significant digits can be shown, if the format has an exponent.
    pub(crate) most_digits: Option<usize>,
    pub(crate) is_percentage: bool,
    /// Whether it shows the number in thousands or millions, as `#,##0,` does.
    pub(crate) is_scaled: bool,
    /// What the literal text says about the number, such as `€` or `kg`.
    pub(crate) unit: Option<String>,
    /// Whether a word before a whole number makes it the name of something, as in `Week 5`.
    pub(crate) is_name: bool,
    pub(super) currency: Option<String>,
    /// Whether the literal text would make a number in CSV negative, or `None` if that would be no number.
    pub(super) is_negative: Option<bool>,
    /// Whether it has a place other than `?`. Accountants' formats use that one to align the dash for zero.
    pub(super) has_firm_place: bool,
    pub(super) has_colour: bool,
    pub(super) condition: Option<FormatCondition>,
}

impl FormatSection {
    /// `is_alone` tells whether the format has no other section.
    pub(super) fn new(code: SectionCode, is_alone: bool) -> Self {
        let SectionCode { parts, condition, currency, has_colour, is_elapsed } = code;
        let framing = |form, range: Range<usize>| Self {
            form,
            before: shown(&parts[..range.start]),
            after: shown(&parts[range.end..]),
            condition,
            has_colour,
            ..Self::default()
        };
        let is_text = |part: &FormatPart| *part == Bare('@');
        if let Some((first, last)) = parts.iter().position(is_text).zip(parts.iter().rposition(is_text)) {
            return framing(SectionForm::Text, first..last + 1);
        }
        if let Some(form) = is_elapsed.then_some(TimeForm::Duration).or_else(|| time_form(&parts)) {
            return framing(SectionForm::Time(form), 0..parts.len());
        }
        match digits(&parts) {
            Some(range) => {
                let is_percentage = parts.contains(&Bare('%'));
                Self { currency, is_percentage, ..framing(SectionForm::Number, range.clone()) }
                    .with_digits(&parts[range], is_alone)
            }
            None => framing(SectionForm::Words, parts.len()..parts.len()),
        }
    }

    /// Adds the literal text. Spaces at its ends only align the cell.
    pub(crate) fn around(&self, text: &str) -> String {
        [self.before.trim_start(), text, self.after.trim_end()].concat()
    }

    fn with_digits(mut self, digits: &[FormatPart], is_alone: bool) -> Self {
        let signs = signs(digits);
        let fraction = signs.split_once('.').map_or("", |(_, fraction)| fraction);
        let decimals = fraction.bytes().take_while(|it| *it == b'0').count();
        if !signs.contains('e') {
            self.decimals = (decimals + if self.is_percentage { 2 } else { 0 }).min(MOST_DECIMALS);
        }
        self.most_decimals = (!signs.contains('e') && !digits.contains(&General))
            .then(|| fraction.bytes().filter(|sign| b"0#?".contains(sign)).count());
        self.most_digits =
            signs.split_once('e').map(|(mantissa, _)| mantissa.matches(['0', '#', '?']).count());
        self.has_firm_place = signs.contains(['0', '#']) || digits.contains(&General);
        let is_whole = !self.is_percentage && !signs.contains(['.', ',', 'e']) && !is_fraction(digits);
        // A plus that no section for negative numbers answers begins a telephone number.
        let is_dialled = is_alone && self.before.trim() == "+";
        if digits.contains(&General) {
            self.form = SectionForm::General;
        } else if is_whole && (is_dialled || self.is_code(digits)) {
            self.form = SectionForm::Code(digits.to_vec());
        }

        let sample = csv_number(&format!("{}1{}", self.before, self.after));
        self.is_negative = sample.as_ref().map(|it| it.approximate() < 0.0);
        let words = sample.map_or_else(|| self.words(), |it| it.unit);
        self.currency = self.currency.or_else(|| words.as_deref().and_then(currency_in).map(str::to_owned));
        // A comma after the digits divides by 1,000, so the `K` of `0,"K"` is no unit of the value.
        self.is_scaled = signs.ends_with(',') || signs.contains(",.");
        self.unit = if self.is_scaled || self.is_percentage { self.currency.clone() } else { words };
        self.is_name = is_whole
            && self.currency.is_none()
            && self.before.contains(|it: char| it.is_alphabetic() || it == '#');
        self
    }

    fn is_code(&self, digits: &[FormatPart]) -> bool {
        let places = digits.iter().filter(|it| matches!(it, Place(_)));
        let is_padded = places.skip_while(|it| **it != Place('0')).count() > 1;
        // `# ##0` only separates thousands. The first group takes any number of digits.
        let groups: String = digits.iter().map(|it| it.shown().unwrap_or('1')).collect();
        let groups = groups.trim_start_matches('1');
        let is_broken =
            !groups.is_empty() && !csv_number(&format!("1{groups}")).is_some_and(|it| it.is_grouped);
        let has_digit = |text: &str| text.contains(|it: char| it.is_ascii_digit());
        is_padded
            || is_broken
            || has_digit(&self.before)
            || (has_digit(&self.after) && !self.after.contains(char::is_alphabetic))
    }

    /// The literal text without signs, unless it is mere punctuation.
    fn words(&self) -> Option<String> {
        let is_sign = |it: char| it.is_whitespace() || "-+()\u{2212}".contains(it);
        let words = [&self.before, &self.after].map(|it| it.trim_matches(is_sign)).join(" ");
        let says_something =
            words.contains(|it: char| it.is_alphabetic() || "$%#".contains(it) || !it.is_ascii());
        says_something.then(|| words.trim().to_owned())
    }
}

/// Puts digits into the places of a code, from the right. The first place takes any that are left over.
pub(crate) fn filled(code: &[FormatPart], digits: &str) -> String {
    let mut digits = digits.trim_start_matches('0').chars().rev();
    let mut reversed = Vec::new();
    for part in code.iter().rev() {
        reversed.extend(part.shown().or_else(|| digits.next()).or((*part == Place('0')).then_some('0')));
    }
    reversed.into_iter().chain(digits).rev().collect()
}

fn shown(parts: &[FormatPart]) -> String {
    parts.iter().filter_map(|it| it.shown()).collect()
}

fn signs(parts: &[FormatPart]) -> String {
    parts.iter().filter_map(|it| it.sign()).collect()
}

fn csv_number(text: &str) -> Option<WrittenNumber> {
    DecimalSign::Point.read(text.trim()).or_else(|| DecimalSign::Comma.read(text.trim()))
}

fn time_form(parts: &[FormatPart]) -> Option<TimeForm> {
    let signs = signs(parts).replace("am/pm", "h").replace("a/p", "h");
    // Among digits, letters are a unit that lacks its quotes, as in `0.00 USD`. But seconds have decimals, too.
    let has_digits = parts.iter().any(|it| matches!(it, Place(_) | General));
    if has_digits && !["yy", "ss", "h:", ":s"].iter().any(|it| signs.contains(it)) && !signs.starts_with("s.")
    {
        return None;
    }
    // `e`, `g` and `b` are years and eras of other calendars, and `aaa` is the weekday. Beside `h` or `s`, `m` is the
    // minute.
    if signs.contains(['y', 'd', 'e', 'g', 'b']) || signs.contains("mmm") || signs.contains("aaa") {
        Some(TimeForm::Date)
    } else if signs.contains(['h', 's']) {
        Some(TimeForm::Clock)
    } else {
        signs.contains('m').then_some(TimeForm::Date)
    }
}

/// The parts that show the number: from the first place to the last, with the signs that belong to them.
fn digits(parts: &[FormatPart]) -> Option<Range<usize>> {
    let first = parts.iter().position(|it| it.shown().is_none())?;
    let last = parts.iter().rposition(|it| it.shown().is_none())?;
    let has_point = match parts[..first] {
        [.., Bare(letter), Bare('.')] => !letter.is_alphabetic(),
        [.., sign] => sign == Bare('.'),
        [] => false,
    };
    let has_denominator = is_fraction(parts);
    let belongs = |part: &&FormatPart| match part {
        Bare('/' | '1'..='9') => has_denominator,
        other => **other == Bare(','),
    };
    Some(first - usize::from(has_point)..last + 1 + parts[last + 1..].iter().take_while(belongs).count())
}

/// Whether it is like `# ?/?` or `# ?/8`, and unlike `0000/00/00`.
fn is_fraction(parts: &[FormatPart]) -> bool {
    let is_bar = |it: &[FormatPart]| matches!(it, [Place(_), Bare('/'), Place(_) | Bare('1'..='9')]);
    parts.windows(3).filter(|it| is_bar(it)).count() == 1
}
