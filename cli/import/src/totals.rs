//! Recognizes lines that add up other lines. As rows, they would double every sum.

use std::collections::BTreeSet;
use std::str::FromStr;

use crate::clues::{CellTally, NumberReadings};
use crate::header::filled;
use crate::names::words;
use crate::number::WrittenNumber;
use crate::records::{CsvRecord, is_value};

/// As [`words`] spells them.
const TOTALS: &str = "total totals subtotal sum summe gesamt gesamtsumme gesamtbetrag gesamtergebnis insgesamt \
    zwischensumme ergebnis endsumme totale totaux totaal totalt somme suma summa razem celkem itogo vsego";
const IDEOGRAPHIC_TOTALS: [&str; 8] = ["合計", "総計", "小計", "合计", "总计", "小计", "합계", "총계"];
const QUALIFIERS: &str = "grand sub overall general all amount";

/// What to do with the lines that are totals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TotalLines {
    Skip,
    Keep,
}

/// The record's first text, if it has a word for a total, as in `Total`, `North Total` or `Summe Januar`.
pub(crate) fn total_label(record: &CsvRecord) -> Option<&str> {
    let is_text =
        |text: &&str| text.trim_start_matches(['*', '=', '-', ' ']).starts_with(char::is_alphabetic);
    let label = filled(record).map(|cell| cell.text.trim()).find(is_text).filter(|text| text.len() < 80)?;
    let has_word = IDEOGRAPHIC_TOTALS.iter().any(|word| label.contains(word))
        || words(label).iter().any(|word| is_among(word, TOTALS));
    (has_word && filled(record).any(is_value)).then_some(label)
}

/// Whether a text is like `Transactions Total`. A company's name may begin with such a word, but hardly ends with it.
pub(crate) fn ends_with_total(text: &str) -> bool {
    text.len() < 80 && words(text).last().is_some_and(|word| is_among(word, TOTALS))
}

/// Whether a label says nothing else, like `Grand total 2024:` and unlike `Total SA`.
pub(crate) fn is_only_total(label: &str) -> bool {
    let fits = |word: &String| {
        is_among(word, TOTALS) || is_among(word, QUALIFIERS) || word.starts_with(char::is_numeric)
    };
    IDEOGRAPHIC_TOTALS.contains(&label) || words(label).iter().all(fits)
}

pub(crate) fn is_among(word: &str, list: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

/// Adds up the columns of numbers, to see whether a line holds the sum of those above it.
#[derive(Default)]
pub(crate) struct TotalWatch {
    /// For each column and both notations, the sum of all rows and of those since the last total.
    sums: Vec<[[f64; 2]; 2]>,
    rows: u64,
    /// The lines that have a label and a sum, or that the file calls totals.
    proven: BTreeSet<u64>,
    /// The lines that have a plain label, but no sum.
    doubtful: CellTally,
    last_line: u64,
    is_last_doubtful: bool,
    /// The last line with numbers, if it has no label, but sums and a gap; and whether it has nothing else.
    last_sum: Option<(u64, bool)>,
}

impl TotalWatch {
    /// `numbers` are the record's numbers outside the key, each with the position of its column. `is_declared` tells
    /// whether the file itself calls the record a total.
    pub(crate) fn add(&mut self, record: &CsvRecord, numbers: &[(usize, NumberReadings)], is_declared: bool) {
        self.sums.resize(
            numbers.iter().fold(self.sums.len(), |most, (at, _)| most.max(at + 1)),
            Default::default(),
        );
        let values = |readings: &NumberReadings| {
            readings.each_ref().map(|it| it.as_ref().map_or(0.0, WrittenNumber::approximate))
        };
        let numbers: Vec<_> = numbers.iter().map(|(at, readings)| (*at, values(readings))).collect();
        let is_sum = |(at, values): &(usize, [f64; 2])| {
            let equals =
                |sum: &f64, value: f64| value != 0.0 && (sum - value).abs() < 0.0051 + value.abs() * 1e-9;
            self.sums[*at].iter().zip(values).any(|(sums, value)| sums.iter().any(|sum| equals(sum, *value)))
        };
        let label = total_label(record);
        let is_proven = is_declared || (label.is_some() && numbers.iter().any(is_sum));
        let has_gap = filled(record).count() < record.cells.len();
        if !numbers.is_empty() {
            let is_total =
                !is_proven && label.is_none() && has_gap && self.rows > 1 && numbers.iter().all(is_sum);
            self.last_sum = is_total.then(|| (record.line, filled(record).count() == numbers.len()));
        }
        let doubtful = label.filter(|label| !is_proven && is_only_total(label));
        (self.last_line, self.is_last_doubtful) = (record.line, doubtful.is_some());
        if let Some(label) = doubtful {
            self.doubtful.add(label, format_args!("line {}", record.line));
        }
        if is_proven {
            self.proven.insert(record.line);
            self.sums.iter_mut().flatten().for_each(|[_, recent]| *recent = 0.0);
            return;
        }
        self.rows += 1;
        for (at, values) in numbers {
            self.sums[at]
                .iter_mut()
                .zip(values)
                .for_each(|(sums, value)| *sums = sums.map(|sum| sum + value));
        }
    }

    /// The last line, if [`Self::conclude`] has something to say about it.
    pub(crate) fn doubted_last_line(&self) -> Option<u64> {
        let has_sums = self.last_sum.is_some_and(|(line, _)| line == self.last_line);
        (self.is_last_doubtful || has_sums).then_some(self.last_line)
    }

    /// Returns the lines that are totals, and warns about those that may be. If totals are to be skipped, a label is
    /// enough for the last line. Elsewhere it could be the name of a company.
    pub(crate) fn conclude(mut self, skips: bool, warnings: &mut Vec<String>) -> BTreeSet<u64> {
        if skips && self.is_last_doubtful {
            self.proven.insert(self.last_line);
            self.doubtful.count -= 1;
        }
        let CellTally { count, first } = self.doubtful;
        let others = if count > 1 { format!(" and {} more", count - 1) } else { String::new() };
        let skip = if self.is_last_doubtful && !skips { "add --totals skip" } else { "delete it" };
        warnings.extend(first.filter(|_| count > 0).map(|cell| {
            format!("{cell}{others} may be a total. If a total is imported as a row, sums over the container count \
                 every amount twice. Either {skip}, or add --totals keep to import the line anyway")
        }));
        match self.last_sum {
            Some((line, true)) => drop(self.proven.insert(line)),
            Some((line, false)) => {
                warnings.push(format!(
                    "line {line} may be the total of the lines above; delete it, or add --totals keep to import the \
                     line"
                ));
            }
            None => {}
        }
        self.proven
    }
}

impl FromStr for TotalLines {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "skip" => Ok(Self::Skip),
            "keep" => Ok(Self::Keep),
            _ => Err("expected skip or keep"),
        }
    }
}
