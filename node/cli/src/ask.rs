//! Talks to the user on standard error, and asks before a step that is probably a mistake.

use std::fmt::Display;
use std::io::{BufRead as _, IsTerminal as _, Read as _, Write as _, stderr, stdin};

use anyhow::{Context as _, Result, ensure};

/// The longest answer that is read.
const ANSWER_BYTES: u64 = 1_024;

/// Prints a line. Unlike `eprintln!`, it does not panic if nobody reads it, which would make a payment look failed.
pub(super) fn tell(line: impl Display) {
    let _ = writeln!(stderr(), "{line}");
}

/// Fails unless a person at a terminal answers yes. Scripts are not asked.
pub(super) fn confirm(question: &str) -> Result<()> {
    if !stdin().is_terminal() || !stderr().is_terminal() {
        return Ok(());
    }
    eprint!("{question} [y/N] ");
    let mut answer = String::new();
    stdin().lock().take(ANSWER_BYTES).read_line(&mut answer).context("reading the answer")?;
    ensure!(["y", "yes"].contains(&answer.trim().to_ascii_lowercase().as_str()), "cancelled");
    Ok(())
}
