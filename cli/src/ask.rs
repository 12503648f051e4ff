//! Talks to the user on standard error, and decides what becomes of a step that is probably a mistake: a person is asked,
//! a script goes on, and `--strict` refuses.
//!
//! Only this file prints warnings, which `tests/quick/house` checks. If a lookup failed, a search was cut short or data
//! may be stale, call [`doubt`]. [`warn`] is for the few cases that [`NoDoubt`] lists.

use std::fmt::Display;
use std::io::{BufRead as _, IsTerminal as _, Read as _, Write as _, stderr, stdin};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, Result};

use crate::outcome::{RefusalCode, refusal};

/// The longest answer that is read.
const ANSWER_BYTES: u64 = 1_024;

static IS_STRICT: AtomicBool = AtomicBool::new(false);
static ACCEPTS_INCOMPLETE: AtomicBool = AtomicBool::new(false);

/// `strict` is the value of `--strict`, if the user has given one.
pub(super) fn set_strict(strict: Option<bool>) {
    IS_STRICT.store(strict == Some(true), Ordering::Relaxed);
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

pub(super) fn is_strict() -> bool {
    IS_STRICT.load(Ordering::Relaxed)
}

/// Prints a line. Unlike `eprintln!`, it does not panic if nobody reads it, which would make a payment look failed.
pub(super) fn tell(line: impl Display) {
    let _ = writeln!(stderr(), "{line}");
}

/// Asks a person at a terminal, and fails unless the answer is yes. A script is not asked.
pub(super) fn confirm(question: &str) -> Result<()> {
    if is_strict() || !has_person() {
        return unasked(question);
    }
    ask_person(question)
}

/// Prompts a person at a terminal, and refuses a script. `message` names the flag that takes the place of the prompt.
pub(super) fn confirm_or_refuse(question: &str, message: impl Display) -> Result<()> {
    if has_person() { ask_person(question) } else { Err(refusal(RefusalCode::Usage, message)) }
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

/// Like [`confirm`], for a step that is no mistake but cannot be undone. A script is told nothing, so that cron sends no mail.
pub(super) fn confirm_routine(question: &str) -> Result<()> {
    if is_strict() || has_person() { confirm(question) } else { Ok(()) }
}

/// Like [`confirm`], but a script is refused too. For a command that has the flag `--yes`, if that was not given.
pub(super) fn require_yes(question: &str) -> Result<()> {
    if has_person() && !is_strict() {
        return confirm(question);
    }
    Err(refusal(
        if is_strict() { RefusalCode::Strict } else { RefusalCode::Usage },
        format_args!(
            "nothing was sent, because nobody has confirmed the prompt \"{question}\" To confirm, add --yes"
        ),
    ))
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

/// Like [`confirm`], but not even a person is asked. A dry run calls this, so that it fails where the real one would.
pub(super) fn unasked(question: &str) -> Result<()> {
    let question = question.replace('\n', " ");
    if is_strict() {
        return refuse(format_args!("--strict refuses to continue at the prompt \"{question}\""));
    }
    tell(format_args!(
        "note: continuing without the prompt \"{question}\"; with --strict, dgt would stop here"
    ));
    Ok(())
}

/// Warns that the command goes on with incomplete knowledge: data may be misread, stale or missing, or a check could not
/// finish. `--strict` refuses instead. Nobody is asked.
pub(super) fn doubt(warning: impl Display) -> Result<()> {
    if is_strict() {
        return refuse(format_args!("--strict refuses this: {warning}"));
    }
    tell(format_args!("warning: {warning} (--strict refuses this)"));
    Ok(())
}

/// Why `--strict` need not refuse at a warning. If none of these is true, the warning is a [`doubt`].
#[derive(Clone, Copy, Debug)]
pub(super) enum NoDoubt {
    /// The warning states a fact or a consequence that was fully checked.
    Certain,
    /// The caller goes on to [`confirm`] or [`unasked`], where `--strict` refuses.
    Asked,
    /// The command has already taken effect or failed. An error now would misreport that, and invite a retry.
    TooLate,
    /// The command retries or takes another way, and so still ends with the whole result or with an error.
    Recovering,
}

/// Prints a warning that `--strict` does not refuse. The reason is not printed: it makes the author rule out a [`doubt`].
pub(super) fn warn(_reason: NoDoubt, warning: impl Display) {
    tell(format_args!("warning: {warning}"));
}

fn refuse(reason: impl Display) -> Result<()> {
    Err(refusal(RefusalCode::Strict, format_args!("{reason}. To continue anyway, add --strict=false")))
}

/// Parses the value of a flag that is on by default. An empty value is probably an unset variable of the shell.
pub(super) fn flag_value(text: &str) -> Result<bool, &'static str> {
    if text.is_empty() {
        Err("expected true or false")
    } else {
        switch(text).map_err(|_| "expected true or false")
    }
}

/// Parses the value of `--strict` or its variable. An empty variable counts as unset, but a typo must not.
pub(super) fn switch(text: &str) -> Result<bool, &'static str> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "1" | "yes" | "on" => Ok(true),
        "false" | "0" | "no" | "off" | "" => Ok(false),
        _ => Err("expected true or false, or 1 or 0, also in DGT_STRICT"),
    }
}
