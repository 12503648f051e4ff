//! The spellings of a transfer id that is a number. Saving a list in a spreadsheet turns `000123` into `123`, which the
//! ledger takes for another id.

use super::{LineFault, PaymentRow};
use crate::number::{DecimalSign, is_digits};

/// Systems pad their numbers to at most this many digits.
const PADDED_DIGITS: usize = 20;

/// A spreadsheet replaces any further digits with zeros.
const KEPT_DIGITS: usize = 15;

/// The other ways to write the number in `id`. It is empty if the id is no number.
pub fn other_spellings(id: &str) -> Vec<String> {
    let mut spellings = Vec::new();
    let unsigned = id.strip_prefix('+').unwrap_or(id);
    let has_only_number = unsigned.bytes().all(|byte| byte.is_ascii_digit() || b".,".contains(&byte));
    let has_digits_at_ends = !unsigned.starts_with(['.', ',']) && !unsigned.ends_with(['.', ',']);
    if !has_only_number || !has_digits_at_ends || unsigned.len() > PADDED_DIGITS {
        return spellings;
    }
    for (sign, mark) in [(DecimalSign::Point, "."), (DecimalSign::Comma, ",")] {
        let Some(number) = sign.read(unsigned) else { continue };
        let plain = number.plain();
        let (whole, fraction) = plain.split_once('.').unwrap_or((&plain, ""));
        if fraction.is_empty() {
            spellings.extend((whole.len()..=PADDED_DIGITS).map(|width| format!("{whole:0>width$}")));
            spellings.extend([format!("+{whole}"), format!("{whole}.0"), format!("{whole}.00")]);
        } else {
            spellings.extend(["", "0", "00"].map(|zeros| format!("{whole}{mark}{fraction}{zeros}")));
        }
    }
    spellings.sort_unstable();
    spellings.dedup();
    spellings.retain(|spelling| spelling != id);
    spellings
}

/// The faults of the ids with more digits than a spreadsheet keeps, if all of them have only zeros beyond those. The
/// original ids cannot be looked up.
pub(super) fn rounded_ids(rows: &[PaymentRow]) -> Vec<LineFault> {
    let mut faults = Vec::new();
    for PaymentRow { line, id, .. } in rows {
        let Some(digits) = id.as_deref().filter(|id| id.len() > KEPT_DIGITS && is_digits(id)) else {
            continue;
        };
        if digits.starts_with('0') || digits.trim_end_matches('0').len() > KEPT_DIGITS {
            return Vec::new();
        }
        let message = format!(
            "the transfer id \"{digits}\" may have lost digits, because a spreadsheet keeps only {KEPT_DIGITS}. If the id \
             is right as it is, add --ids-as-read"
        );
        faults.push(LineFault { line: *line, message });
    }
    faults
}

/// What a spreadsheet leaves of an id of digits. Any other id stays as it is.
pub(super) fn without_leading_zeros(id: &str) -> &str {
    if id.is_empty() || !is_digits(id) {
        return id;
    }
    let zeros = id.len() - id.trim_start_matches('0').len();
    &id[zeros.min(id.len() - 1)..]
}
