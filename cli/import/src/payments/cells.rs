//! Reads the payee, the amount and the transfer id of one payment from their cells.

use txfamilies::dec::{Decimal, Violation, is_placeholder_id};
use unicode_normalization::UnicodeNormalization as _;

use super::{AmbiguousAmount, PaymentOptions};
use crate::clues::number_readings;
use crate::number::{DecimalSign, WrittenNumber, is_digits};
use crate::records::{CellKind, CsvCell};
use crate::source::quoted;
use crate::time::looks_like_time;

/// As English and German spreadsheets abbreviate them.
const MONTHS: &str = "jan feb mar mär mrz apr may mai jun jul aug sep oct okt nov dec dez";

/// The longest payee or id that is kept. It has room for the path of a `.pub` file.
const CELL_BYTES: usize = 1_024;

/// An amount, and what its cell shows about the other amounts of the file.
pub(super) struct CellAmount {
    pub(super) value: Decimal,
    /// The decimal sign, if the text makes sense with only one.
    pub(super) sign: Option<DecimalSign>,
    /// The currency, or any other word that a sheet shows with the number.
    pub(super) unit: Option<String>,
}

/// The text that the cell shows, without the spaces around it.
fn shown<'c>(cell: &'c CsvCell, noun: &str) -> Result<&'c str, String> {
    let text = cell.label().map_or(&cell.text, |label| &label.shown).trim();
    match &cell.kind {
        // A payment has no NULL, so that advice does not apply.
        CellKind::Invalid(reason) => {
            Err(format!("the {noun}: {}", reason.split(", or add --null").next().unwrap_or(reason)))
        }
        CellKind::Approximate => Err(format!(
            "the {noun} {text} may have lost digits, because a spreadsheet keeps only 15; enter it as text"
        )),
        _ if text.is_empty() => Err(format!("the {noun} is missing")),
        _ if text.len() > CELL_BYTES => Err(format!("the {noun} is longer than {CELL_BYTES} bytes")),
        _ if cell.is_shown_otherwise && !cell.is_number() => {
            Err(format!("the sheet does not show the {noun} {}; give the cell another format", quoted(text)))
        }
        _ => Ok(text),
    }
}

pub(super) fn payee(cell: &CsvCell) -> Result<String, String> {
    let text = shown(cell, "payee")?;
    if cell.is_number() && cell.label().is_none() {
        return Err(format!(
            "the payee {text} is a number, which may have lost leading zeros; format the column as text, and enter \
             the payee again"
        ));
    }
    Ok(text.to_owned())
}

/// An id that differs by one character from the id of an earlier payment would pay the same invoice again.
pub(super) fn transfer_id(
    cell: &CsvCell,
    is_sheet: bool,
    options: &PaymentOptions,
) -> Result<String, String> {
    let text = shown(cell, "transfer id")?;
    let id = quoted(text);
    let fix = "format the column as text, and enter the ids again";
    let is_abbreviated = |sign: DecimalSign| sign.read(text).is_some_and(|number| number.is_abbreviated());
    if text.contains("E+") && [DecimalSign::Point, DecimalSign::Comma].into_iter().any(is_abbreviated) {
        return Err(format!(
            "the transfer id {id} is a long number whose digits a spreadsheet has cut off; {fix}"
        ));
    }
    // A whole number is safe, because the command looks up its other spellings.
    let doubt = if is_sheet && cell.is_number() && cell.label().is_none() && !is_digits(text) {
        Some(format!("is a number, so the spreadsheet may have dropped zeros; {fix}"))
    } else if is_date(text) {
        Some(format!("looks like a date that a spreadsheet has made of an id; {fix}"))
    } else if is_placeholder_id(text) || !text.contains(char::is_alphanumeric) {
        Some("stands for a missing value; enter the payment's own id".to_owned())
    } else if text.starts_with('\'') || text.starts_with("=\"") {
        Some("begins with a spreadsheet's mark for text; remove the mark".to_owned())
    } else {
        None
    };
    match doubt {
        Some(doubt) if !options.takes_ids_as_read => {
            Err(format!("the transfer id {id} {doubt}. If the id is right as it is, add --ids-as-read"))
        }
        // Some systems save `ä` as two characters. Wallets accept only the composed form.
        _ => Ok(text.nfc().collect()),
    }
}

/// Also recognizes `02. Jan` and `Jan-27`, which spreadsheets make of `2-1` and `1-27`.
fn is_date(text: &str) -> bool {
    let parts = Vec::from_iter(text.split(['-', '.', ' ']).filter(|part| !part.is_empty()));
    let is_month = |part: &str| MONTHS.split(' ').any(|month| month == part.to_lowercase());
    let is_short_number = |part: &str| part.len() <= 2 && is_digits(part);
    let is_short_date = matches!(parts[..], [one, other]
        if (is_month(one) && is_short_number(other)) || (is_short_number(one) && is_month(other)));
    // No spreadsheet writes a date like `2027-01/17`.
    let has_mixed_signs = text.contains('-') && text.contains('/');
    is_short_date || (looks_like_time(text) && !has_mixed_signs)
}

pub(super) fn amount(cell: &CsvCell, options: &PaymentOptions) -> Result<CellAmount, String> {
    let text = quoted(shown(cell, "amount")?);
    if matches!(cell.kind, CellKind::Percentage) {
        return Err(format!("the amount {text} is formatted as a percentage; format it as a number"));
    }
    let (number, sign) = match number_readings(cell, &options.format) {
        [Some(point), Some(comma)] => {
            if let Some(AmbiguousAmount { smaller, larger }) = AmbiguousAmount::between(&point, &comma) {
                let smaller = if point.is_grouped { smaller.replace('.', ",") } else { smaller };
                return Err(format!(
                    "the amount {text} can be read in two ways; add --decimal point for {}, or --decimal comma for {}, \
                     or write {smaller} or {larger}",
                    point.plain(),
                    comma.plain()
                ));
            }
            (point, None)
        }
        [Some(number), None] => (number, Some(DecimalSign::Point)),
        [None, Some(number)] => (number, Some(DecimalSign::Comma)),
        [None, None] if options.format.decimal.is_some() => {
            return Err(format!("the amount {text} is not a number with the decimal sign in --decimal"));
        }
        [None, None] => return Err(format!("the amount {text} is not a number")),
    };
    let value = coins(&number, options.decimals).map_err(|problem| format!("the amount {text} {problem}"))?;
    if cell.is_shown_otherwise {
        return Err(format!(
            "the amount {text} is not what the sheet shows; round it with ROUND, or give it a format with all its digits"
        ));
    }
    Ok(CellAmount { value, sign, unit: number.unit })
}

/// The error continues a sentence about the amount.
fn coins(number: &WrittenNumber, decimals: u8) -> Result<Decimal, String> {
    let exact = number.exact().ok_or("is out of range")?;
    if exact.trim_start_matches('-') == "0" {
        return Err("is zero; delete the line".to_owned());
    } else if exact.starts_with('-') {
        return Err("is negative, and a run cannot collect coins; correct or delete the line".to_owned());
    } else if number.is_abbreviated() {
        return Err("may have lost digits in a spreadsheet; write all digits".to_owned());
    }
    if exact.split_once('.').is_some_and(|(_, fraction)| fraction.len() > decimals.into()) {
        return Err(format!("has more than the coin's {decimals} decimals; round it, in a sheet with ROUND"));
    }
    let value = exact.parse().and_then(|value: Decimal| value.units(decimals).map(|_| value));
    value.map_err(|_: Violation| "is too large".to_owned())
}
