//! Wording that the maker's and the checker's messages share.

use anyhow::anyhow;

/// How many lines a warning or a note names.
pub(super) const NAMED: usize = 10;

/// `1 payment`, `2 payments`.
pub(super) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// An error with a headline, and then one reason per line.
pub(super) fn refusal(headline: &str, reasons: impl IntoIterator<Item = String>) -> anyhow::Error {
    anyhow!(
        "{}",
        reasons
            .into_iter()
            .fold(format!("nothing was signed: {headline}"), |text, reason| text + "\n" + &reason)
    )
}
