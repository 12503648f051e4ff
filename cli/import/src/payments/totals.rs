//! Tells the totals in a list from its payments, and checks them: a total that differs reveals a missing or misread line.

use txfamilies::dec::Decimal;

use crate::records::CsvCell;
use crate::totals::{has_total_word, is_only_total};

/// The sums of the payments so far, in the coin's smallest unit.
#[derive(Default)]
pub(super) struct RunningSums {
    all: u64,
    since_last_total: u64,
    payments: u64,
    payments_since_last_total: u64,
    /// Whether an amount was unreadable, so that no total can be checked.
    has_gap: bool,
}

pub(super) enum TotalCheck {
    Matches,
    /// The sum of all payments above the total.
    Differs(Decimal),
    Impossible,
}

impl RunningSums {
    pub(super) fn add(&mut self, units: Option<u64>) {
        self.has_gap |= units.is_none();
        self.payments += 1;
        self.payments_since_last_total += 1;
        self.all = self.all.saturating_add(units.unwrap_or(0));
        self.since_last_total = self.since_last_total.saturating_add(units.unwrap_or(0));
    }

    /// Of how many payments the amount is the sum: of all, of those since the last total, or of none.
    pub(super) fn summed_payments(&self, units: Option<u64>) -> u64 {
        match units {
            Some(units) if units == self.all => self.payments,
            Some(units) if units == self.since_last_total => self.payments_since_last_total,
            _ => 0,
        }
    }

    /// Compares a total or a subtotal with the payments above it.
    pub(super) fn check(&mut self, units: Option<u64>, decimals: u8) -> TotalCheck {
        let is_sum = self.summed_payments(units) > 0;
        (self.since_last_total, self.payments_since_last_total) = (0, 0);
        if is_sum {
            TotalCheck::Matches
        } else if self.has_gap {
            TotalCheck::Impossible
        } else {
            TotalCheck::Differs(Decimal::of(self.all, decimals))
        }
    }
}

/// Whether a line has no payee and no transfer id, except for a label such as `Summe Januar` in their place.
pub(super) fn lacks_payment(label: Option<&str>, payee: &CsvCell, id: &CsvCell) -> bool {
    [payee, id].map(|cell| cell.text.trim()).iter().all(|text| text.is_empty() || Some(*text) == label)
        && [payee, id].iter().any(|cell| cell.text.trim().is_empty())
}

/// Whether the cell could hold the label of a total in any language. Accounts, keys, roles and ids have digits or punctuation.
pub(super) fn may_be_label(cell: &CsvCell) -> bool {
    !cell
        .text
        .trim()
        .trim_end_matches(':')
        .contains(|letter: char| letter.is_ascii_digit() || ".:@".contains(letter))
}

/// Whether a payee or a transfer id is nothing but a word such as `Total`.
pub(super) fn is_total_word(cell: &CsvCell) -> bool {
    let text = cell.text.trim();
    text.starts_with(char::is_alphabetic) && text.len() < 80 && is_only_total(text) && has_total_word(text)
}
