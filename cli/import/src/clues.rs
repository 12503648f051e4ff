//! Decides the notation of each column. Values such as `01/02/2024` and `1.234` can be read in two ways, so the other
//! cells of the file must show which one is meant.

use std::fmt::Display;

use txfamilies::container::{ColumnType, Identifier, timestamp};

use crate::layout::FileLayout;
use crate::notation::{Notation, number_value};
use crate::number::{WrittenNumber, currency_in};
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecord};
use crate::source::{ImportError, quoted};
use crate::time::TimeOptions;

/// A number as read in each of [`Notation::BOTH`].
pub(crate) type NumberReadings = [Option<WrittenNumber>; 2];

/// Counts the cells of some sort, and remembers the text and location of the first.
#[derive(Clone, Default)]
pub(crate) struct CellTally {
    pub(crate) count: u64,
    pub(crate) first: Option<String>,
}

impl CellTally {
    pub(crate) fn add(&mut self, text: &str, place: impl Display) {
        self.count += 1;
        self.first.get_or_insert_with(|| format!("{} in {place}", quoted(text)));
    }
}

/// What the cells of one column show about its notation.
#[derive(Clone, Default)]
pub(crate) struct Clues {
    /// The cells that only one of [`Notation::BOTH`] can read.
    only: [CellTally; 2],
    ambiguous: CellTally,
    is_about_dates: bool,
    /// The notation that files like this one normally have.
    usual: Option<Notation>,
    /// Whether a cell such as `1,234` or the column's type speaks against assuming a decimal point.
    doubts_point: bool,
    /// For each notation, the months of the ambiguous dates, as bits.
    months: [u16; 2],
    is_between_semicolons: bool,
    /// The dates that a spreadsheet has recognized and may have swapped, or `None` if that cannot have happened.
    swappable: Option<CellTally>,
    has_currency: bool,
    thousands: ThousandsClues,
}

/// What speaks for reading the sign in `19,582` as a separator of thousands, if no cell has only one reading.
#[derive(Clone, Default)]
struct ThousandsClues {
    /// Both readings of the first ambiguous number.
    readings: Option<String>,
    /// For each notation, whether it takes the sign of some ambiguous number for such a separator.
    is_grouped_in: [bool; 2],
    /// A format that writes `845` drops the zeros at the end of decimals, so it cannot write 1.2 as `1,200`.
    has_hundreds: bool,
    has_final_zero: bool,
    has_ungrouped_thousands: bool,
    /// Whether a number with only one reading has three decimals.
    has_three_decimals: bool,
    /// Where `$` or `£` precedes an amount, the comma separates thousands.
    has_dollars: bool,
}

impl ThousandsClues {
    fn add(&mut self, text: &str, readings: &NumberReadings) {
        match readings {
            [Some(point), Some(comma)] if point != comma => {
                self.readings.get_or_insert_with(|| format!("{} or {}", point.plain(), comma.plain()));
                self.is_grouped_in[usize::from(comma.is_grouped)] = true;
                self.has_final_zero |= point.fraction.ends_with('0') || comma.fraction.ends_with('0');
                self.has_dollars |= point.is_grouped && text.starts_with(['$', '£']);
            }
            [Some(number), Some(_)] if number.fraction.is_empty() && !number.is_grouped => {
                let (digits, _) = number.digit_counts();
                self.has_hundreds |= (1..=3).contains(&digits);
                self.has_ungrouped_thousands |= digits > 3;
            }
            [Some(number), _] | [_, Some(number)] => self.has_three_decimals |= number.fraction.len() == 3,
            [None, None] => {}
        }
    }

    fn speak_for(&self, notation: Notation) -> bool {
        let has_no_decimals =
            self.is_grouped_in[notation as usize] && !self.is_grouped_in[1 - notation as usize];
        let is_proven = self.has_hundreds && self.has_final_zero && !self.has_ungrouped_thousands;
        has_no_decimals && (is_proven || self.has_dollars)
    }
}

impl Clues {
    pub(crate) fn of_dates(separator: Option<u8>) -> Self {
        let is_sheet = separator == Some(0);
        let is_between_semicolons = separator == Some(b';');
        Self {
            is_about_dates: true,
            is_between_semicolons,
            swappable: is_sheet.then(CellTally::default),
            ..Self::default()
        }
    }

    /// `separator` is the one between the file's cells, if it has several. Spreadsheets use semicolons where the comma
    /// is the decimal sign.
    pub(crate) fn of_numbers(separator: Option<u8>) -> Self {
        let usual = match separator {
            Some(b',') => Some(Notation::American),
            Some(b';') => Some(Notation::European),
            _ => None,
        };
        Self { usual, ..Self::default() }
    }

    pub(crate) fn add_date(&mut self, text: &str, place: impl Display, times: &TimeOptions) {
        if times.given_order().is_some() {
            return;
        }
        if text.find('-') == Some(4) {
            self.swappable.take_if(|_| text.get(8..10).is_none_or(|day| day > "12"));
            if let Some(swappable) = self.swappable.as_mut().filter(|_| text.get(5..7) != text.get(8..10)) {
                swappable.add(text, place);
            }
            return;
        }
        let days = Notation::BOTH.map(|it| times.day(text, it.order()));
        if let [Some(one), Some(other)] = days
            && one != other
        {
            let month = |ms| timestamp::format(ms)[5..7].parse().unwrap_or(0_u8);
            self.months = [self.months[0] | 1 << month(one), self.months[1] | 1 << month(other)];
        }
        if let Some(tally) = self.tally_for(&days) {
            tally.add(text, place);
            if text.trim_start_matches(char::is_numeric).starts_with('.') {
                self.usual = Some(Notation::European);
            }
        }
    }

    /// `kind` is the column's type, if it has one yet.
    pub(crate) fn add_number(
        &mut self,
        text: &str,
        place: impl Display,
        readings: &NumberReadings,
        kind: Option<ColumnType>,
    ) {
        let Some(number) = readings.iter().flatten().next() else { return };
        self.has_currency = self.has_currency || number.unit.as_deref().and_then(currency_in).is_some();
        self.thousands.add(text, readings);
        // A cell that is invalid in both notations must not affect how the valid cells are read.
        let is_invalid = |kind| readings.iter().flatten().all(|number| number_value(kind, number).is_err());
        if readings[0] == readings[1] || kind.is_some_and(is_invalid) {
            return;
        }
        let is_ambiguous = readings.iter().all(Option::is_some);
        self.doubts_point |= is_ambiguous && (!text.contains('.') || !kind.is_none_or(has_three_decimals));
        if let Some(tally) = self.tally_for(readings) {
            tally.add(text, place);
            // A slip of the finger gives `2.5`, but not `1,250.5` or `0.125`.
            tally.count += u64::from(!is_ambiguous && (number.is_grouped || number.fraction.len() >= 3));
        }
    }

    fn tally_for<T: PartialEq>(&mut self, readings: &[Option<T>; 2]) -> Option<&mut CellTally> {
        match readings {
            [Some(_), None] => Some(&mut self.only[0]),
            [None, Some(_)] => Some(&mut self.only[1]),
            [american, european] => (american != european).then_some(&mut self.ambiguous),
        }
    }

    pub(crate) fn has_currency(&self) -> bool {
        self.has_currency
    }

    /// Decides the notation of the column `name`, and explains the decision in `notes`. `file` has the clues of all
    /// columns, including this one.
    pub(crate) fn conclude(
        &self,
        name: &Identifier,
        file: &[&Self],
        notes: &mut Vec<String>,
    ) -> Result<Notation, ImportError> {
        let (flag, [american, european]) = match self.is_about_dates {
            true => ("--dates", ["mdy", "dmy"]),
            false => ("--decimal", ["point", "comma"]),
        };
        let (notation, reason) = self.decide(file).map_err(|question| {
            let alone = format!("for this column alone, --notation {name}={european} or {name}={american}");
            let reason =
                format!("column {name}: {question}; add {flag} {european} or {flag} {american} ({alone})");
            ImportError::needs(reason, [[flag, european], [flag, american]])
        })?;
        notes.extend(
            reason.map(|reason| format!("column {name}: reading {}, {reason}", self.describe(notation))),
        );
        Ok(notation)
    }

    /// The notation of a column of amounts to pay, if some are ambiguous and the others prove it. Nothing is assumed.
    pub(crate) fn proven_notation(mut self) -> Option<Notation> {
        self.doubts_point = true;
        let (notation, _) = self.decide(&[&self]).ok()?;
        // No format writes both `12.50` and `25.000`, so a person has typed one of them.
        let has_decimals = self.thousands.is_grouped_in[1 - notation as usize];
        let is_typed = has_decimals && self.thousands.has_final_zero && !self.thousands.has_three_decimals;
        (self.ambiguous.count > 0 && !is_typed).then_some(notation)
    }

    /// Returns the notation and, unless it goes without saying, the reason.
    fn decide(&self, file: &[&Self]) -> Result<(Notation, Option<String>), String> {
        if let [Some(one), Some(other)] = self.only.each_ref().map(|tally| tally.first.as_ref()) {
            return Err(format!("{one} and {other} use different formats"));
        }
        let is_ambiguous = self.ambiguous.count > 0;
        if let Some(date) = self.swappable.as_ref().and_then(|it| it.first.as_ref())
            && let Some(text) = self.only.iter().find_map(|it| it.first.as_ref())
        {
            return Err(format!(
                "a spreadsheet may have swapped day and month of {date}. The spreadsheet did not recognize {text} as \
                 a date, which suggests that it expected another order of day and month. Unless {date} is right, \
                 import the original file instead"
            ));
        }
        // The other columns matter only if this one has a cell that can be read in two ways.
        let peers =
            file.iter().copied().filter(|it| is_ambiguous && it.is_about_dates == self.is_about_dates);
        let shown = [0, 1].map(|side| {
            let first = [self].into_iter().chain(peers.clone()).find_map(|it| it.only[side].first.as_ref());
            first.map(|cell| (Notation::BOTH[side], cell))
        });
        let doubtful = self.ambiguous.first.as_deref().unwrap_or_default();
        let readings =
            self.thousands.readings.as_ref().map(|both| format!(", as {both}")).unwrap_or_default();
        let two_ways = format!("{doubtful} can be read in two ways{readings}");
        let (notation, cell) = match shown {
            [Some((_, one)), Some((_, other))] => {
                return Err(format!("{two_ways}, and the columns disagree: {one}, but {other}"));
            }
            [Some(shown), None] | [None, Some(shown)] => shown,
            [None, None] if !is_ambiguous => return Ok((Notation::American, None)),
            [None, None]
                if let Some(usual) = self.usual
                    && self.thousands.speak_for(usual) =>
            {
                return Ok((usual, Some(format!("so {doubtful} has a thousands separator"))));
            }
            [None, None] if self.usual == Some(Notation::American) && !self.doubts_point => {
                let reason = format!(
                    "as usual in comma-separated files. If the '.' in {doubtful} is a thousands separator, add \
                     --decimal comma"
                );
                return Ok((Notation::American, Some(reason)));
            }
            [None, None] => return Err(two_ways),
        };
        let support: u64 = peers.map(|it| it.only[notation as usize].count).sum();
        let is_strong = support >= 5 || (support >= 2 && support * 10 >= self.ambiguous.count);
        let reading = self.describe(notation);
        match self.usual {
            _ if !is_ambiguous || self.usual == Some(notation) => {}
            Some(_) if self.only[notation as usize].count == 0 => {
                return Err(format!("{two_ways}, and {cell}, in another column, has {reading}"));
            }
            None if self.ambiguous.count == 1 || self.are_plausible_dates(notation) => {}
            _ if is_strong => {}
            _ => return Err(format!("{two_ways}, and {cell}, which has {reading}, may be mistyped")),
        }
        let is_plain = !is_ambiguous && !self.is_about_dates && notation == Notation::American;
        Ok((notation, (!is_plain).then(|| format!("as {cell} shows"))))
    }

    /// Whether one cell may decide for several ambiguous dates. Most days are above 12, so real files have few of them.
    /// And dates that all fall in one month may really be the same day of several months.
    fn are_plausible_dates(&self, notation: Notation) -> bool {
        self.ambiguous.count <= 5
            && self.months[notation as usize].count_ones() > 1
            && !(self.is_between_semicolons && notation == Notation::American)
    }

    fn describe(&self, notation: Notation) -> &'static str {
        match (self.is_about_dates, notation) {
            (false, Notation::American) => "a decimal point",
            (false, Notation::European) => "a decimal comma",
            (true, Notation::American) => "the month before the day",
            (true, Notation::European) => "the day before the month",
        }
    }
}

fn has_three_decimals(kind: ColumnType) -> bool {
    kind.parse("0.001").is_ok()
}

/// The clues in ignored columns that consist of numbers. They show the file's decimal sign as well as any other.
pub(crate) struct IgnoredNumbers(Vec<Option<Clues>>);

impl IgnoredNumbers {
    pub(crate) fn new(layout: &FileLayout) -> Self {
        Self(vec![Some(Clues::default()); layout.uses.len()])
    }

    pub(crate) fn add(&mut self, layout: &FileLayout, record: &CsvRecord, options: &CsvOptions) {
        for (index, cell) in
            layout.ignored_cells(record).filter(|(_, it)| record.flaw.is_none() && !it.is_null())
        {
            let Some(clues) = &mut self.0[index] else { continue };
            match number_readings(cell, options) {
                [None, None] => self.0[index] = None,
                readings => {
                    clues.add_number(&cell.text, format_args!("line {}", record.line), &readings, None);
                }
            }
        }
    }

    pub(crate) fn clues(&self) -> impl Iterator<Item = &Clues> {
        self.0.iter().flatten()
    }
}

/// A typed number has the same value in both notations.
pub(crate) fn number_readings(cell: &CsvCell, options: &CsvOptions) -> NumberReadings {
    let text = cell.text.trim();
    Notation::BOTH.map(|it| if cell.is_number() { cell.number() } else { it.number(text, options) })
}
