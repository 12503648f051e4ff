//! The spellings of a transfer id that is a number. Saving a list in a spreadsheet turns `000123` into `123`, which the
//! ledger takes for another id.

use crate::number::is_digits;

/// Systems pad their numbers to at most this many digits.
const PADDED_DIGITS: usize = 20;
/// The most zeros after the decimals, as in `2027.10`. Programs also write a whole number as `123.0`.
const TRAILING_ZEROS: usize = 2;

/// The other ways to write the number in `id`. It is empty if the id is no number.
pub fn other_spellings(id: &str) -> Vec<String> {
    let (whole, fraction) = id.split_once('.').unwrap_or((id, "0"));
    let is_number = [whole, fraction].iter().all(|digits| !digits.is_empty() && is_digits(digits));
    if !is_number || id.len() > PADDED_DIGITS {
        return Vec::new();
    }
    let (whole, fraction) = (without_leading_zeros(whole), fraction.trim_end_matches('0'));
    let mut spellings: Vec<_> =
        (1..=TRAILING_ZEROS).map(|zeros| format!("{whole}.{fraction}{}", "0".repeat(zeros))).collect();
    if fraction.is_empty() {
        spellings.extend((whole.len()..=PADDED_DIGITS).map(|width| format!("{whole:0>width$}")));
    } else {
        spellings.push(format!("{whole}.{fraction}"));
    }
    spellings.retain(|spelling| spelling != id);
    spellings
}

/// What a spreadsheet leaves of an id of digits. Any other id stays as it is.
pub(super) fn without_leading_zeros(id: &str) -> &str {
    if id.is_empty() || !is_digits(id) {
        return id;
    }
    let zeros = id.len() - id.trim_start_matches('0').len();
    &id[zeros.min(id.len() - 1)..]
}
