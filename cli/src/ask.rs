//! Prompts, refusals and warnings on standard error.
//!
//! A step that is ambiguous, or that loses something which the command line does not name, goes through
//! [`confirm_or_refuse`]. A stale or incomplete result goes through [`refuse_incomplete`]. Only this file prints
//! warnings, which `tests/quick/house` checks, and [`NoDoubt`] lists the few cases in which one is enough.

use std::fmt::Display;
use std::io::{BufRead as _, IsTerminal as _, Read as _, Write as _, stderr, stdin};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, Result};

use crate::outcome::{Outcome, RefusalCode, Report, refusal};

/// The longest answer that is read.
const ANSWER_BYTES: u64 = 1_024;

static ACCEPTS_INCOMPLETE: AtomicBool = AtomicBool::new(false);

/// `strict` is the value of `--strict`, if the user has given one.
pub(super) fn set_strict(strict: Option<bool>) {
    ACCEPTS_INCOMPLETE.store(strict == Some(false), Ordering::Relaxed);
}

/// Whether the user has accepted a stale or incomplete read or backup, with `--strict=false`.
pub(super) fn accepts_incomplete() -> bool {
    ACCEPTS_INCOMPLETE.load(Ordering::Relaxed)
}

/// Fails because a read or a backup is stale or incomplete. If the user has accepted that, it prints a warning instead.
pub(super) fn refuse_incomplete(problem: impl Display) -> Result<()> {
    if !accepts_incomplete() {
        return Err(refusal(
            RefusalCode::Strict,
            format_args!("{problem}. To accept that, add --strict=false"),
        ));
    }
    tell(format_args!("warning: {problem}"));
    Ok(())
}

/// Like [`refuse_incomplete`], for a command that has stored its result, but with gaps. Its exit code is 5.
pub(super) fn refuse_gaps(problem: impl Display) -> Result<()> {
    refuse_incomplete(problem).map_err(|error| Report::of(Outcome::Incomplete).failing(error))
}

/// Prints a line. Unlike `eprintln!`, it does not panic if nobody reads it, which would make a payment look failed.
pub(super) fn tell(line: impl Display) {
    let _ = writeln!(stderr(), "{line}");
}

/// Prompts a person at a terminal, and refuses a script. `message` names the flag that takes the place of the prompt.
pub(super) fn confirm_or_refuse(question: &str, message: impl Display) -> Result<()> {
    if has_person() { ask_person(question) } else { Err(refusal(RefusalCode::Usage, message)) }
}

/// Prompts a person. A script has consented by giving the command.
pub(super) fn confirm_at_terminal(question: &str) -> Result<()> {
    if has_person() { ask_person(question) } else { Ok(()) }
}

/// Prompts a person at a terminal for a choice that has no safe default. Any input but yes or no ends the command.
pub(super) fn choose(question: &str) -> Result<bool> {
    eprint!("{question} [y/n] ");
    read_answer()?.ok_or_else(|| refusal(RefusalCode::Cancelled, "cancelled"))
}

fn ask_person(question: &str) -> Result<()> {
    eprint!("{question} [y/N] ");
    if read_answer()? == Some(true) { Ok(()) } else { Err(refusal(RefusalCode::Cancelled, "cancelled")) }
}

/// `None` if the input is neither yes nor no.
fn read_answer() -> Result<Option<bool>> {
    let mut answer = String::new();
    stdin().lock().take(ANSWER_BYTES).read_line(&mut answer).context("reading the answer")?;
    Ok(match answer.trim().to_ascii_lowercase().as_str() {
        "y" | "yes" => Some(true),
        "n" | "no" => Some(false),
        _ => None,
    })
}

/// Asks a person at a terminal until `parse` accepts the answer. Returns `None` for an empty answer, and in a script.
pub(super) fn question<T, E: Display>(
    question: &str,
    parse: impl Fn(&str) -> Result<T, E>,
) -> Result<Option<T>> {
    while has_person() {
        eprint!("\n{question} ");
        let mut answer = String::new();
        stdin().lock().take(ANSWER_BYTES).read_line(&mut answer).context("reading the answer")?;
        if answer.trim().is_empty() {
            break;
        }
        match parse(answer.trim()) {
            Ok(answer) => return Ok(Some(answer)),
            Err(error) => tell(error),
        }
    }
    Ok(None)
}

pub(super) fn has_person() -> bool {
    stdin().is_terminal() && stderr().is_terminal()
}

/// Why a warning is enough. If none of these is true, the command must refuse or fail instead.
#[derive(Clone, Copy, Debug)]
pub(super) enum NoDoubt {
    /// The warning states a fact that cannot cost the user anything.
    Certain,
    /// The command has already taken effect or failed. An error now would misreport that, and invite a retry.
    TooLate,
    /// The command retries or takes another way, and so still ends with the whole result or with an error.
    Recovering,
}

/// Prints a warning. The reason is not printed: it makes the author rule out a refusal.
pub(super) fn warn(_reason: NoDoubt, warning: impl Display) {
    tell(format_args!("warning: {warning}"));
}

/// Parses the value of a flag that is on by default. An empty value is probably an unset variable of the shell.
pub(super) fn flag_value(text: &str) -> Result<bool, &'static str> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "1" | "yes" | "on" => Ok(true),
        "false" | "0" | "no" | "off" => Ok(false),
        _ => Err("expected true or false"),
    }
}

/// Parses the value of `--strict` or its variable. An empty variable counts as unset, but a typo must not.
pub(super) fn switch(text: &str) -> Result<bool, &'static str> {
    if text.is_empty() {
        return Ok(true);
    }
    flag_value(text).map_err(|_| "expected true or false, or 1 or 0, also in DGT_STRICT")
}
