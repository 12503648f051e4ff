//! Finds the two mistakes of a hand-edited file that leave it valid CSV, but change its payments.

use super::LineFault;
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
/// But `750,125` may as well be an amount and its tax, so the other lines decide.
#[derive(Default)]
pub(super) struct CutAmounts {
    /// Each with whether its second part has decimals, as in `1,234.50`.
    suspects: Vec<(LineFault, bool)>,
    /// Whether a line that is not suspect has a number after its amount, and whether one has text there.
    has_number_next: bool,
    has_text_next: bool,
    has_empty_next: bool,
    has_empty_last_cell: bool,
}

impl CutAmounts {
    pub(super) fn add(&mut self, record: &CsvRecord, columns: &PaymentColumns) {
        let [_, at, _] = columns.positions;
        let Some([amount, next]) = record.cells.get(at..at + 2) else { return };
        self.has_empty_last_cell |= record.filled_width() < columns.layout.uses.len();
        let Some(joined) = joined_number(amount, next) else {
            if next.text.trim().is_empty() {
                self.has_empty_next = true;
            } else if !(self.has_number_next && self.has_text_next) {
                let is_number = is_value(next);
                self.has_number_next |= is_number;
                self.has_text_next |= !is_number;
            }
            return;
        };
        let message = format!(
            "the amount is {}, but may be {} without quotes; put the amount in quotes. If these are two values, add \
             --separator comma",
            quoted(amount.text.trim()),
            quoted(&joined)
        );
        self.suspects.push((LineFault { line: record.line, message }, next.text.contains('.')));
    }

    pub(super) fn faults(self, columns: &PaymentColumns) -> Vec<LineFault> {
        let is_next_for_numbers =
            self.has_number_next && !self.has_text_next && !(self.has_empty_next && self.has_empty_last_cell);
        let [_, at, id_at] = columns.positions;
        // A line cannot omit its payee or its amount unnoticed, but the rest of an amount can pass for an id.
        let is_last_needed = columns.positions.contains(&(columns.layout.uses.len() - 1));
        if is_next_for_numbers || (is_last_needed && id_at != at + 1) {
            return Vec::new();
        }
        let may_omit_cell = !is_last_needed && (self.has_empty_last_cell || self.has_text_next);
        let cut = self.suspects.into_iter().filter(|(_, has_decimals)| may_omit_cell || *has_decimals);
        cut.map(|(fault, _)| fault).collect()
    }
}

/// The two cells with the comma between them, if that is a number.
fn joined_number(amount: &CsvCell, next: &CsvCell) -> Option<String> {
    if amount.is_quoted || next.is_quoted {
        return None;
    }
    let sign = match next.text.bytes().take_while(u8::is_ascii_digit).count() {
        2 => DecimalSign::Comma,
        3 => DecimalSign::Point,
        _ => return None,
    };
    let joined = format!("{},{}", amount.text.trim_start(), next.text.trim_end());
    sign.read(&joined).map(|_| joined)
}
