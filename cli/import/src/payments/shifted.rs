//! Finds the two mistakes of a hand-edited file that leave it valid CSV, but change its payments.

use super::columns::PaymentColumns;
use crate::number::DecimalSign;
use crate::records::{CsvCell, CsvRecord, is_value};
use crate::source::quoted;

/// A stray quote, as in `"5 inch`, makes one cell of all lines up to the next quote.
pub(super) fn swallowed_payments(record: &CsvRecord, columns: &PaymentColumns) -> Option<String> {
    if columns.layout.is_sheet() {
        return None;
    }
    let separator = char::from(columns.layout.header.separator);
    let texts = Vec::from_iter(record.cells.iter().map(|cell| cell.text.as_str()));
    // One line of an intended cell shares the record's own payment.
    let own = usize::from(has_payment(&texts.iter().copied(), columns));
    let is_swallowing = |at: &usize| {
        let lines = Vec::from_iter(texts[*at].split(['\r', '\n']));
        let has_payment_in = |number: &usize| {
            let before = if *number == 0 { &texts[..*at] } else { &[] };
            let after = if number + 1 == lines.len() { &texts[at + 1..] } else { &[] };
            let cells = before.iter().copied().chain(lines[*number].split(separator));
            has_payment(&cells.chain(after.iter().copied()), columns)
        };
        lines.len() > 1 && (0..lines.len()).filter(has_payment_in).count() > own
    };
    let at = (0..texts.len()).find(is_swallowing)?;
    Some(format!(
        "a quote in cell {} joins the next lines to this one, so their payments would be lost; remove the quote, or \
         write the cell in one line",
        at + 1
    ))
}

fn has_payment<'t>(cells: &(impl Iterator<Item = &'t str> + Clone), columns: &PaymentColumns) -> bool {
    let [payee, amount, id] = columns.positions.map(|at| cells.clone().nth(at).unwrap_or_default().trim());
    !payee.is_empty() && !id.is_empty() && is_value(&CsvCell::plain(amount))
}

/// Without quotes, `1,234.50` and `12,50` are two cells. The number of cells still fits if the line omits an empty one.
pub(super) fn cut_amount(record: &CsvRecord, columns: &PaymentColumns) -> Option<String> {
    let [_, at, id_at] = columns.positions;
    let [amount, next] = record.cells.get(at..at + 2)? else { return None };
    if columns.layout.header.separator != b',' || amount.is_quoted || next.is_quoted {
        return None;
    }
    let is_digit = |letter: char| letter.is_ascii_digit();
    // As part of the amount, such a number would leave the line without a transfer id.
    let is_last_id = id_at == at + 1 && record.filled_width() == id_at + 1 && next.text.chars().all(is_digit);
    let sign = match next.text.chars().take_while(|letter| is_digit(*letter)).count() {
        2 => DecimalSign::Comma,
        3 => DecimalSign::Point,
        _ => return None,
    };
    let joined = format!("{},{}", amount.text.trim_start(), next.text.trim_end());
    (!is_last_id && sign.read(&joined).is_some()).then(|| {
        format!(
            "the amount is {}, but may be {} without quotes; put the amount in quotes. If these are two values, add \
             --separator comma",
            quoted(amount.text.trim()),
            quoted(&joined)
        )
    })
}
