//! Refusals that end by themselves: full links, a member's budget, and the disks' reserve for governance.
//!
//! A command that meets one prints the cause once, and retries for as long as `--wait` allows. A command that sends many
//! batches waits for a budget without a limit, because that is its expected pace, unless the user has given `--wait`. No
//! command waits for a suspension to end, since only a vote ends it. The state belongs to the process.

use std::fmt::Display;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use clap::ArgMatches;
use clap::parser::ValueSource;
use dgt_client::Error;
use dgt_client::api::{ErrorCause, LINKS_FULL, OverBudget};
use parking_lot::Mutex;

use crate::ask::{NoDoubt, tell, warn};
use crate::outcome::interruption;
use crate::output::printable;

/// The pause between retries, unless the node names a longer one.
const PAUSE: Duration = Duration::from_secs(1);
/// The least time between two lines about one long wait.
const REMIND_EVERY: Duration = Duration::from_secs(60);

static NOTES: Mutex<Notes> = Mutex::new(Notes { causes: Vec::new(), printed: None, over_budget: None });
static IS_WAIT_GIVEN: OnceLock<bool> = OnceLock::new();

struct Notes {
    /// The causes that have been printed, each with whether its wait was long.
    causes: Vec<(ErrorCause, bool)>,
    /// When the last line was printed.
    printed: Option<Instant>,
    /// When a budget last made the command wait.
    over_budget: Option<Instant>,
}

/// Remembers whether the command line contains `--wait`. A command's own field cannot tell that from the default.
pub(crate) fn note_flags(matches: &ArgMatches) {
    let commands = std::iter::successors(Some(matches), |command| Some(command.subcommand()?.1));
    let mut with_flag = commands.filter(|command| command.ids().any(|id| id == "wait"));
    let is_given = with_flag.any(|command| command.value_source("wait") == Some(ValueSource::CommandLine));
    IS_WAIT_GIVEN.get_or_init(|| is_given);
}

/// Whether `--wait` also limits how long a command that sends many batches waits for a budget.
pub(crate) fn is_wait_given() -> bool {
    IS_WAIT_GIVEN.get() == Some(&true)
}

/// How long to pause before retrying after this error. `None` if waiting does not help.
pub(crate) fn pause_after(error: &Error) -> Option<Duration> {
    match error.over_budget() {
        Some(refusal) => pause_for(refusal),
        None => {
            (error.is_backlog() || error.refusal_cause() == Some(ErrorCause::DiskReserve)).then_some(PAUSE)
        }
    }
}

/// Like [`pause_after`]. The pause is short even if the wait is long, because a vote may raise the budget.
pub(crate) fn pause_for(refusal: &OverBudget) -> Option<Duration> {
    refusal.wait_ms.map(|_| Duration::from_secs(refusal.retry_after()))
}

/// Prints why the client tries a request again.
pub(crate) fn warn_of_retry(error: &Error) {
    if pause_after(error).is_some() {
        note(error);
    } else if interruption::signal().is_none() {
        warn(NoDoubt::Recovering, format_args!("{error}; trying again"));
    }
}

/// Prints why the command waits, once for each cause. A node learns a member's debt only when the pending batches have
/// run, so a long wait is printed even after a short one.
pub(crate) fn note(error: &Error) {
    match error.refusal_cause() {
        Some(ErrorCause::LinksFull) => note_backlog(),
        Some(cause) => note_once((cause, error.over_budget().is_some_and(is_long)), error),
        None => {}
    }
}

pub(crate) fn note_backlog() {
    note_once((ErrorCause::LinksFull, false), LINKS_FULL);
}

fn is_long(refusal: &OverBudget) -> bool {
    refusal.wait_ms.is_some_and(|wait_ms| Duration::from_millis(wait_ms) >= REMIND_EVERY)
}

fn note_once((cause, is_long): (ErrorCause, bool), reason: impl Display) {
    let mut notes = NOTES.lock();
    if cause == ErrorCause::OverBudget {
        notes.over_budget = Some(Instant::now());
    }
    if !notes.causes.iter().any(|&(printed, was_long)| printed == cause && (was_long || !is_long)) {
        notes.causes.push((cause, is_long));
        notes.printed = Some(Instant::now());
        tell(format_args!("note: waiting, because {reason}"));
    }
}

/// Prints why a command waits for a budget without a time limit, and repeats that now and then.
pub(crate) fn remind(refusal: &OverBudget) {
    let reason = printable(&refusal.to_string());
    note_once((ErrorCause::OverBudget, is_long(refusal)), &reason);
    let mut notes = NOTES.lock();
    if notes.printed.is_some_and(|printed| printed.elapsed() >= REMIND_EVERY) {
        notes.printed = Some(Instant::now());
        tell(format_args!("note: still waiting, because {reason}"));
    }
}

/// Whether a budget has made the command wait within the last `period`.
pub(crate) fn was_paced_within(period: Duration) -> bool {
    NOTES.lock().over_budget.is_some_and(|refused| refused.elapsed() <= period)
}

/// Whether a budget currently sets the command's pace.
pub(crate) fn is_paced() -> bool {
    was_paced_within(REMIND_EVERY)
}

/// The name of a task in a line of progress.
pub(crate) fn task(name: &str) -> String {
    if is_paced() { format!("{name}, slowed by the budget,") } else { name.to_owned() }
}
