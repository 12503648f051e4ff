//! Formats errors for display.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Ends a message whose fix depends on what happened to the node, and on how the node is deployed.
pub const SEE_DOCTOR: &str = "Run `dgt doctor` for the next step";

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

/// The error for a file that a node needs. A secret that is mounted into a container belongs to another user.
pub(crate) fn unreadable(path: &Path, error: io::Error) -> anyhow::Error {
    let path = path.display();
    match error.kind() {
        ErrorKind::PermissionDenied => anyhow::anyhow!(
            "reading {path}: {error}. Let user {} read the file, or give the node a copy with `dgt config put \
             etc/NAME < FILE`",
            rustix::process::geteuid().as_raw()
        ),
        _ => anyhow::Error::new(error).context(format!("reading {path}")),
    }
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
