//! Infers the type of a column from all its cells and its heading.

use std::collections::BTreeSet;
use std::fmt::Display;

use txfamilies::container::{ColumnType, DecimalType, Identifier};

use crate::clues::{CellTally, Clues, NumberReadings};
use crate::names::words;
use crate::notation::{Notation, boolean, boolean_word, means_no_value};
use crate::number::{WrittenNumber, has_leading_zero, is_digits, is_number};
use crate::options::CsvOptions;
use crate::source::ImportError;
use crate::time::{DateOrder, TimeOptions, looks_like_time};
use crate::totals::is_among;

// Words in headings.
const AMOUNTS: &str = "amount price cost costs fee fees salary revenue balance debit credit eur usd gbp chf \
    betrag preis kosten saldo umsatz montant prix importe precio importo prezzo bedrag";
const CODES: &str = "account acct iban bban card phone telephone tel mobile fax zip zipcode postcode postal postalcode \
    code isbn ean gtin barcode konto kontonummer telefon plz blz";
const OUTLINES: &str = "version release chapter section period pos";
const SERIALS: &str = "id key no nr num number nummer";
const TIMES: &str = "date time datetime timestamp ts epoch day when due at on created updated booked valuta datum zeit \
    tag fecha";
const UNITS: &str = "% ‰ ° °c °f mg g kg t mm cm m km ml l ms s min h w kw kwh mwh v hz kb mb gb pcs cr dr";

/// A spreadsheet keeps 15 digits, so longer numbers are hardly quantities.
const QUANTITY_DIGITS: usize = 15;
/// A column in which every number has this many digits holds account numbers or the like.
const CODE_DIGITS: usize = 10;
/// More decimals come from computing with floats.
const EXACT_DECIMALS: usize = 9;

#[derive(Clone, Copy, PartialEq)]
enum CellSort {
    Number,
    Time,
    Boolean,
    /// Digits that would not survive as a number, such as `007`.
    Code,
    /// A number with a unit, such as `5%`.
    Measure,
    /// A placeholder, such as `N/A`.
    NoValue,
    /// Text without a digit.
    Word,
    Text,
}

/// The size of a column's numbers in one notation.
#[derive(Clone, Copy, Default)]
struct NumberExtent {
    whole_digits: usize,
    decimals: usize,
    has_fraction: bool,
    /// The smallest and the largest number.
    range: Option<(f64, f64)>,
}

pub(crate) struct ColumnProfile {
    sorts: [CellTally; 8],
    extents: [NumberExtent; 2],
    pub(crate) clues: Clues,
    /// The length of the shortest number or code, or `None` once one of them has more than digits.
    fewest_digits: Option<usize>,
    /// Whether all numbers and codes are like `192.168.100.200`.
    has_only_addresses: bool,
    has_only_compact_dates: bool,
    /// Whether all cells are `NO`, which is also the code of Norway.
    has_only_no: bool,
    /// Numbers such as `4.00638E+12`, which a spreadsheet makes of long codes.
    shortened: CellTally,
    /// Whether a BOOL could take all cells that have a value.
    has_only_booleans: bool,
    /// The placeholders, as they are written.
    placeholders: BTreeSet<String>,
}

impl ColumnProfile {
    pub(crate) fn new(clues: Clues) -> Self {
        let (sorts, extents) = Default::default();
        let fewest_digits = Some(usize::MAX);
        Self {
            sorts,
            extents,
            clues,
            fewest_digits,
            has_only_addresses: true,
            has_only_compact_dates: true,
            has_only_no: true,
            shortened: CellTally::default(),
            has_only_booleans: true,
            placeholders: BTreeSet::new(),
        }
    }

    pub(crate) fn add(&mut self, text: &str, place: impl Display + Copy, readings: &NumberReadings) {
        let sort = match readings {
            // With the wrong --decimal, a number is still no text.
            [None, None] if is_number(text) => CellSort::Number,
            [None, None] if looks_like_time(text) => CellSort::Time,
            [None, None] if boolean_word(text).is_some() => CellSort::Boolean,
            [None, None] if means_no_value(text) => CellSort::NoValue,
            [None, None] if is_measure(text) => CellSort::Measure,
            [None, None] if !text.contains(char::is_numeric) => CellSort::Word,
            [None, None] => CellSort::Text,
            _ if is_code(text) => CellSort::Code,
            _ => CellSort::Number,
        };
        self.sorts[sort as usize].add(text, place);
        self.has_only_no &= text == "NO";
        if sort == CellSort::NoValue {
            self.placeholders.insert(text.to_owned());
        } else {
            self.has_only_booleans = self.has_only_booleans && boolean(text).is_some();
        }
        if readings.iter().flatten().any(|it| it.is_abbreviated() && it.exponent < Some(20)) {
            self.shortened.add(text, place);
        }
        if matches!(sort, CellSort::Number | CellSort::Code) {
            self.clues.add_number(text, place, readings, None);
            self.extents.iter_mut().zip(readings).for_each(|(extent, number)| extent.add(number.as_ref()));
            let digits = text.strip_prefix('+').unwrap_or(text).replace(' ', "");
            let is_bare = is_digits(&digits) && !self.clues.has_currency();
            self.fewest_digits = self.fewest_digits.filter(|_| is_bare).map(|it| it.min(digits.len()));
            self.has_only_addresses = self.has_only_addresses && text.parse::<std::net::Ipv4Addr>().is_ok();
            self.has_only_compact_dates = self.has_only_compact_dates && is_compact_date(text);
        }
    }

    /// Whether the column holds quantities, so that its cells show the file's decimal sign.
    pub(crate) fn has_numbers(&self) -> bool {
        self.usual_sort() == CellSort::Number && self.count(CellSort::Code) == 0 && !self.has_only_addresses
    }

    fn count(&self, sort: CellSort) -> u64 {
        self.sorts[sort as usize].count
    }

    fn first(&self, sorts: &[CellSort]) -> Option<&str> {
        sorts.iter().find_map(|sort| self.sorts[*sort as usize].first.as_deref())
    }

    /// The sort of at least half of the cells that have a value. Codes count as numbers.
    fn usual_sort(&self) -> CellSort {
        let all = self.sorts.iter().map(|it| it.count).sum::<u64>() - self.count(CellSort::NoValue);
        let count =
            |sort| self.count(sort) + if sort == CellSort::Number { self.count(CellSort::Code) } else { 0 };
        let sorts = [CellSort::Time, CellSort::Number, CellSort::Boolean, CellSort::Measure];
        sorts.into_iter().find(|sort| all > 0 && count(*sort) * 2 >= all).unwrap_or(CellSort::Text)
    }

    /// The type that holds all cells of the column. `file` has the clues of all columns of numbers.
    pub(crate) fn infer(
        &self,
        name: &Identifier,
        heading: &str,
        file: &[&Clues],
        options: &CsvOptions,
        notes: &mut Vec<String>,
    ) -> Result<ColumnType, ImportError> {
        use CellSort::{Boolean, Measure, Number, Text, Time, Word};
        let as_text = format!("--type {name}=STRING");
        let kind = match self.usual_sort() {
            Time => ColumnType::Timestamp,
            Boolean if self.has_only_no || !self.has_only_booleans => ColumnType::String,
            Boolean => ColumnType::Bool,
            Number => match self.infer_from_digits(name, heading, options, notes)? {
                Some(kind) => kind,
                None => self.number_type(name, self.clues.conclude(name, file, &mut Vec::new())?),
            },
            Measure => {
                let cell = self.first(&[Measure]).unwrap_or_default();
                let reason = format!(
                    "column {name}: {cell} has a unit; move the unit to the heading, or add {as_text}"
                );
                return Err(ImportError::needs(reason, [type_flag(name, ColumnType::String)]));
            }
            _ => {
                if self.sorts.iter().all(|sort| sort.count == 0) {
                    notes.push(format!(
                        "column {name} is empty, so it is a STRING; for another type, add --type {name}=TYPE"
                    ));
                } else if let (Some(value), Some(text)) =
                    (self.first(&[Number, Time]), self.first(&[Word, Text]))
                {
                    notes.push(format!(
                        "column {name} is a STRING, because most of its cells are text like {text}. The column also \
                         contains {value}, which is imported as text"
                    ));
                }
                ColumnType::String
            }
        };
        // With --rejects, the user has decided that such cells spoil only their lines.
        if !options.rejects_lines {
            self.check_strays(name, kind)?;
        }
        Ok(kind)
    }

    /// Fails if the type cannot hold some cell. A STRING could, but one typing error must not turn amounts into text.
    fn check_strays(&self, name: &Identifier, kind: ColumnType) -> Result<(), ImportError> {
        use CellSort::{Boolean, Measure, NoValue, Text, Time, Word};
        let strays: &[CellSort] = match kind {
            ColumnType::String => &[],
            ColumnType::Bool => &[NoValue],
            // Text with digits may be a date long ago, such as `0001-01-01`.
            ColumnType::Timestamp => &[Word, Measure, Boolean, NoValue],
            _ => &[Word, Text, Measure, Time, Boolean, NoValue],
        };
        let Some(first) = self.first(strays) else { return Ok(()) };
        let count: u64 = strays.iter().map(|sort| self.count(*sort)).sum();
        let others = if count > 1 { format!(" and {} other cells", count - 1) } else { String::new() };
        let problem = format!("column {name} looks like a {kind}, except for {first}{others}");
        let as_text = type_flag(name, ColumnType::String);
        if count > self.count(NoValue) {
            let fix =
                format!("correct the file, or add --type {name}=STRING to store the whole column as text");
            return Err(ImportError::needs(format!("{problem}; {fix}"), [as_text]));
        }
        let nulls = self.placeholders.iter().flat_map(|text| ["--null".to_owned(), text.clone()]).collect();
        let fix = format!("if that means no value, add --null TEXT; otherwise add --type {name}=STRING");
        Err(ImportError::needs(format!("{problem}; {fix}"), [nulls, as_text]))
    }

    /// The type of a column whose digits are codes or times, or `None` if they are quantities.
    fn infer_from_digits(
        &self,
        name: &Identifier,
        heading: &str,
        options: &CsvOptions,
        notes: &mut Vec<String>,
    ) -> Result<Option<ColumnType>, ImportError> {
        use CellSort::{Boolean, Measure, Text, Time, Word};
        if let Some(cell) = &self.shortened.first {
            let flags = format!(
                "format the column as text, and save the file again. If the column contains measurements, add --type \
                 {name}=DOUBLE instead"
            );
            return Err(
                format!("column {name}: a spreadsheet may have cut the digits of {cell}; {flags}").into()
            );
        }
        let words = words(name.as_str());
        let example = self.first(&[CellSort::Code, CellSort::Number]).unwrap_or_default();
        let is_time_word =
            |word: &String| is_among(word, TIMES) || word.ends_with("datum") || word.ends_with("stamp");
        if let Some(notation) = self.time_notation().filter(|_| !is_amount(name) && !is_serial(name)) {
            let question = format!("{example} may be a time; if so, add --notation {name}={notation}");
            match (words.iter().any(is_time_word), options.times.order) {
                (true, Some(_)) => return Ok(Some(ColumnType::Timestamp)),
                (true, None) => {
                    let reason = format!("column {name}: {question}; otherwise add --type {name}=TYPE");
                    return Err(ImportError::needs(
                        reason,
                        [["--notation".to_owned(), format!("{name}={notation}")]],
                    ));
                }
                (false, _) if notation == "excel" => {}
                (false, _) => notes.push(format!("column {name}: {question}")),
            }
        }
        let has_decimals = self.extents.iter().any(|extent| extent.decimals > 0);
        let has_quantities = is_amount(name) || has_decimals;
        // Some systems pad their amounts with zeros, as in `0010.50`.
        let has_codes = self.count(CellSort::Code) > 0 && !(is_amount(name) && has_decimals);
        let text = self.first(&[Text, Word, Measure, Time, Boolean]);
        if let Some(text) = text
            && !has_quantities
            && self.fewest_digits.is_some()
        {
            notes.push(format!("column {name} is a STRING, because it has {text} among its numbers"));
            return Ok(Some(ColumnType::String));
        }
        if has_codes && has_quantities && text.is_none() {
            let flags = format!(
                "add --type {name}=STRING, or a type for numbers such as --type '{name}=DECIMAL(18,2)'"
            );
            let reason = format!("column {name}: {example} may be a code or a number; {flags}");
            let as_number = vec!["--type".to_owned(), format!("{name}=DECIMAL(18,2)")];
            return Err(ImportError::needs(reason, [type_flag(name, ColumnType::String), as_number]));
        }
        let subject = words.iter().rfind(|word| !is_among(word, SERIALS));
        let is_named_code = ends_like_code(name.as_str()) || ends_like_code(heading);
        let is_long = |fewest| fewest >= CODE_DIGITS && !is_amount(name);
        // As numbers, the versions 1.1 and 1.10 would be equal.
        let is_outline = self.fewest_digits.is_none() && subject.is_some_and(|word| is_among(word, OUTLINES));
        let is_text = has_codes
            || is_outline
            || self.has_only_addresses
            || self.fewest_digits.is_some_and(|it| is_named_code || is_long(it));
        if is_text {
            notes.push(format!(
                "column {name} is a STRING, because {example} looks like a code; for another type, \
                 add --type {name}=TYPE"
            ));
        }
        Ok(is_text.then_some(ColumnType::String))
    }

    /// The notation in which all numbers are times between about 1955 and 2100.
    fn time_notation(&self) -> Option<&'static str> {
        let is_within = |low, high| {
            self.extents.iter().any(|it| it.range.is_some_and(|(min, max)| low <= min && max < high))
        };
        let counts = [("excel", 2e4, 7.3e4), ("epoch-s", 3e8, 4.1e9), ("epoch-ms", 3e11, 4.1e12)];
        let count = counts.into_iter().find(|(_, low, high)| is_within(*low, *high)).map(|(name, ..)| name);
        self.has_only_compact_dates.then_some("ymd").or(count)
    }

    fn number_type(&self, name: &Identifier, notation: Notation) -> ColumnType {
        const PRECISION: u8 = DecimalType::MAX_PRECISION;
        let NumberExtent { whole_digits, decimals, has_fraction, .. } = self.extents[notation as usize];
        // Programs write whole numbers as `12.0`, but only amounts as `12.00`.
        let is_whole = !has_fraction && decimals < 2 && !is_amount(name) && !self.clues.has_currency();
        let scale = if is_whole { 0 } else { decimals.max(2) };
        match DecimalType::new(PRECISION, scale as u8) {
            _ if scale > EXACT_DECIMALS || whole_digits + scale > PRECISION.into() => ColumnType::Double,
            Ok(decimal) if !is_whole => ColumnType::Decimal(decimal),
            _ => ColumnType::Long,
        }
    }
}

impl NumberExtent {
    fn add(&mut self, number: Option<&WrittenNumber>) {
        let Some(number) = number else { return };
        let exact = number.exact().filter(|_| !number.is_abbreviated());
        let digits = exact.as_deref().map(|it| it.trim_start_matches('-'));
        let (whole, fraction) = digits.map_or(("", ""), |it| it.split_once('.').unwrap_or((it, "")));
        let written = if number.exponent.is_none() { number.fraction.len().min(EXACT_DECIMALS) } else { 0 };
        let whole_digits =
            if digits.is_some() { whole.len() } else { DecimalType::MAX_PRECISION as usize + 1 };
        self.whole_digits = self.whole_digits.max(whole_digits);
        self.decimals = self.decimals.max(fraction.len()).max(written);
        self.has_fraction |= !fraction.is_empty();
        let value = number.approximate();
        self.range = Some(self.range.map_or((value, value), |(min, max)| (min.min(value), max.max(value))));
    }
}

fn type_flag(name: &Identifier, kind: ColumnType) -> Vec<String> {
    vec!["--type".to_owned(), format!("{name}={kind}")]
}

/// Whether a column with this name tends to identify its row.
pub(crate) fn is_serial(name: &Identifier) -> bool {
    words(name.as_str())
        .last()
        .is_some_and(|word| is_among(word, SERIALS) || is_among(word, "code ref reference sku uuid"))
}

fn is_amount(name: &Identifier) -> bool {
    let words = words(name.as_str());
    let is_other = |word: &String| is_among(word, CODES) || is_among(word, TIMES);
    words.iter().any(|word| is_among(word, AMOUNTS))
        && !is_serial(name)
        && !words.last().is_some_and(is_other)
}

/// `007`, a card number, a telephone number such as `+4930123456`, or `12E4`.
fn is_code(text: &str) -> bool {
    let digits = text.replace(' ', "");
    has_leading_zero(text)
        || (is_digits(&digits) && digits.len() > QUANTITY_DIGITS)
        || digits.strip_prefix('+').is_some_and(|rest| is_digits(rest) && rest.len() > 7)
        || text.split_once(['e', 'E']).is_some_and(|(left, right)| is_digits(left) && is_digits(right))
}

fn is_measure(text: &str) -> bool {
    let number = text.trim_end_matches(|it: char| it.is_alphabetic() || "%‰°".contains(it));
    let unit = &text[number.len()..];
    // `12M` and `3L` are as likely to be codes.
    let is_apart = number.ends_with(char::is_whitespace) || unit.len() > 1 || unit == "%";
    !unit.is_empty() && is_apart && is_number(number.trim_end()) && is_among(&unit.to_lowercase(), UNITS)
}

fn is_compact_date(text: &str) -> bool {
    const YEARS_1900_TO_2100: std::ops::Range<i64> = -2_208_988_800_000..4_102_444_800_000;
    [DateOrder::Ymd, DateOrder::Dmy, DateOrder::Mdy].into_iter().any(|order| {
        let times = TimeOptions { order: Some(order), ..TimeOptions::default() };
        times.instants(text, order).is_ok_and(|[ms, _]| YEARS_1900_TO_2100.contains(&ms))
    })
}

/// Whether a heading such as `zip`, `postalCode` or `Account number` is that of codes.
fn ends_like_code(name: &str) -> bool {
    let mut spaced = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(letter);
    }
    words(&spaced).iter().rfind(|word| !is_among(word, SERIALS)).is_some_and(|word| is_among(word, CODES))
}
