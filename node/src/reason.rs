//! Formats errors for display.

use std::io::{self, ErrorKind};

/// A path can be read-only for the node alone, which nothing outside the service shows.
pub(crate) const SANDBOX_HINT: &str =
    "under systemd, a path outside the node's folder must be listed in the unit's ReadWritePaths=";

/// Joins an error and its causes into one line. A cause is skipped if the line already ends with its text, because many
/// errors include their cause in their own message.
pub fn reason(error: &anyhow::Error) -> String {
    let mut text = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if text.is_empty() {
            text = cause;
        } else if !text.ends_with(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    let mut causes = error.chain().filter_map(|cause| cause.downcast_ref::<io::Error>());
    if causes.any(|cause| cause.kind() == ErrorKind::ReadOnlyFilesystem) {
        text = format!("{text}; {SANDBOX_HINT}");
    }
    text
}

#[cfg(test)]
mod tests {
    use anyhow::Context as _;
    use thiserror::Error;

    use super::reason;

    #[derive(Debug, Error)]
    #[error("listening: {0}")]
    struct Telling(#[from] std::io::Error);

    #[test]
    fn no_cause_is_repeated() {
        let refused = || std::io::Error::other("permission denied");
        let told = anyhow::Error::from(Telling(refused())).context("the API");
        assert_eq!(reason(&told), "the API: listening: permission denied");
        let untold = Err::<(), _>(refused()).context("reading a").unwrap_err();
        assert_eq!(reason(&untold), "reading a: permission denied");
    }
}
