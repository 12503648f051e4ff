//! The labels of lines that add up other lines.

use std::str::FromStr;

use crate::header::filled;
use crate::names::words;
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
    (has_total_word(label) && filled(record).any(is_value)).then_some(label)
}

pub(crate) fn has_total_word(text: &str) -> bool {
    let has_ideographs = !text.is_ascii() && IDEOGRAPHIC_TOTALS.iter().any(|word| text.contains(word));
    has_ideographs || words(text).iter().any(|word| is_among(word, TOTALS))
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
    // This runs for each line, and a search is much faster than splitting the list.
    list.contains(word) && list.split(' ').any(|listed| listed == word)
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
