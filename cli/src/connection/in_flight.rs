//! The batches that this process has posted without learning their outcome. If it ends early, by an error or a signal,
//! it says that they may still be committed. Signals belong to the whole process, and so does this list.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use anyhow::{Context as _, Result};
use dgt_client::api::{BatchState, BatchStatus};
use dgt_client::url::masked;
use dgt_client::{Client, Error};
use parking_lot::Mutex;
use procfs_core::FromRead as _;
use procfs_core::process::Stat;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::ask::{NoDoubt, tell, warn};
use crate::connection::slowdown;
use crate::connection::url_flag::url_flag;
use crate::outcome::{self, RefusalCode};
use crate::output::{Stdout, printable, shell_word};
use dgt::thread;

/// How many batches the advice names.
const NAMED: usize = 3;

static IN_FLIGHT: Mutex<InFlight> = Mutex::new(InFlight {
    batches: BTreeSet::new(),
    nodes: None,
    repeat: None,
    is_refused: false,
    if_refused: None,
    progress: None,
});
/// The number of the signal that has arrived, or 0. It is set up by [`watch_signals`].
static SIGNAL: OnceLock<Arc<AtomicUsize>> = OnceLock::new();

struct InFlight {
    batches: BTreeSet<String>,
    /// Where they were posted.
    nodes: Option<Client>,
    /// What protects a repeat of the command.
    repeat: Option<String>,
    /// Whether the last post was refused, and waits for its retry.
    is_refused: bool,
    /// What such a refusal means for this command.
    if_refused: Option<String>,
    /// How far a command that sends many batches has come.
    progress: Option<String>,
}

impl InFlight {
    fn advice(&self) -> Option<String> {
        let subject = match self.batches.len() {
            0 => return None,
            1 => "the batch may still be committed; check it".to_owned(),
            count @ ..=NAMED => format!("{count} batches may still be committed; check them"),
            count => format!("{count} batches may still be committed; check {NAMED} of them"),
        };
        let ids = Vec::from_iter(self.batches.iter().take(NAMED).map(|id| shell_word(id))).join(" ");
        let url = url_flag(self.nodes.as_ref()?.last_working_url());
        let check = format!("{subject} with:\n  dgt batch status {ids}{url}");
        Some(self.repeat.iter().fold(check, |check, repeat| format!("{check}\n{repeat}")))
    }

    /// What a signal leaves behind. A failing command puts the same facts into its error.
    fn interruption(&self) -> Option<String> {
        let refusal = || {
            let effect = self.if_refused.as_deref().unwrap_or("it has had no effect so far");
            let text = format!("the last batch was refused, so {effect}");
            self.repeat.iter().fold(text, |text, repeat| format!("{text}\n{repeat}"))
        };
        let batches = self.advice().or_else(|| self.is_refused.then(refusal));
        let lines = Vec::from_iter(batches.into_iter().chain(self.progress.clone()));
        (!lines.is_empty()).then(|| format!("interrupted: {}", lines.join("\n")))
    }
}

/// Notes batches that are about to be posted. Returns those that were not in flight before.
pub(crate) fn add(ids: impl Iterator<Item = String>, nodes: Client) -> Result<Vec<String>> {
    let mut in_flight = IN_FLIGHT.lock();
    watch_signals()?;
    (in_flight.nodes, in_flight.is_refused) = (Some(nodes), false);
    let new = Vec::from_iter(ids.filter(|id| in_flight.batches.insert(id.clone())));
    new.iter().for_each(|id| outcome::note_posting(id));
    Ok(new)
}

/// Notes that the command waits to repeat a refused post.
pub(crate) fn note_refused() {
    IN_FLIGHT.lock().is_refused = true;
}

/// Declares what a refusal of the command's batch means, for a signal that arrives before the retry.
pub(crate) fn if_refused(effect: String) {
    IN_FLIGHT.lock().if_refused = Some(effect);
}

/// Sets the line about the command's progress that a signal prints.
pub(crate) fn note_progress(progress: Option<String>) {
    IN_FLIGHT.lock().progress = progress;
}

/// Forgets a batch that was committed, rejected or refused.
fn remove(id: &str) {
    IN_FLIGHT.lock().batches.remove(id);
}

/// Forgets all batches, because the command has learned its outcome in another way.
pub(crate) fn forget_all() {
    IN_FLIGHT.lock().batches.clear();
}

/// Forgets the batches of a post that has failed, unless a node may have taken them.
pub(crate) fn remove_unless_open<'a>(ids: impl IntoIterator<Item = &'a String>, failure: &Error) {
    if !matches!(failure, Error::Undecided { .. }) {
        for id in ids {
            remove(id);
            outcome::note_unsent(id);
        }
    }
}

/// Forgets a batch if this status is its outcome, and returns whether it is.
pub(crate) fn is_settled_by(status: &BatchStatus) -> bool {
    let is_decided = matches!(status.status, BatchState::Committed | BatchState::Invalid);
    outcome::note_status(status);
    if is_decided {
        remove(&status.id.to_string());
    }
    is_decided
}

/// Names only what went wrong, because the advice on batches in flight follows.
pub(crate) fn last_failure(error: Error) -> Error {
    match error {
        Error::Undecided { cause: Some(cause), .. } => *cause,
        error => error,
    }
}

pub(crate) fn warn_of_retry(error: &Error) {
    yield_to_signal();
    if slowdown::pause_after(error).is_some() {
        slowdown::note(error);
    } else {
        warn(NoDoubt::Recovering, format_args!("{error}; trying again"));
    }
}

/// For how long the ledger keeps a repeated command from taking effect again.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Enforced {
    ForEver,
    ForAWeek,
}

/// Declares that the ledger executes this command only once if it is repeated with these further arguments. That must
/// hold on any machine, so it needs a transfer id, or the very same transactions.
pub(crate) fn repeat_with(added: &[String], enforced: Enforced) {
    let period = match enforced {
        Enforced::ForEver => "",
        Enforced::ForAWeek => "within 7 days ",
    };
    IN_FLIGHT.lock().repeat = Some(match command_line(std::env::args_os().skip(1), added) {
        Some(line) => {
            format!(
                "to retry safely, run the following command. If you do so, {period}it takes effect only once:\n  \
                 {line}"
            )
        }
        None => format!("to retry safely, run the command unchanged {period}{}", added.join(" ")),
    });
}

/// Declares in the command's own words what protects a repeat.
pub(crate) fn repeat_as_advised(advice: String) {
    IN_FLIGHT.lock().repeat = Some(advice);
}

/// Declares that nothing but a note in the home folder protects a repeat.
pub(crate) fn repeat_only_here() {
    let advice = "to finish this run, run the same command on this machine within 12 hours, while ~/.dgt remembers the \
         run. Later, or from anywhere else, it may take effect twice";
    IN_FLIGHT.lock().repeat = Some(advice.to_owned());
}

/// Whether every batch is decided, or has reached no node.
pub(crate) fn is_empty() -> bool {
    yield_to_signal();
    IN_FLIGHT.lock().batches.is_empty()
}

/// What to add to the error with which the command fails.
pub(crate) fn advice() -> Option<String> {
    yield_to_signal();
    IN_FLIGHT.lock().advice()
}

/// A signal also breaks off the read that waits for the node. Its error must not overtake the signal.
fn yield_to_signal() {
    if let Some(signal @ 1..) = SIGNAL.get().map(|signal| signal.load(Ordering::SeqCst)) {
        end_by(signal as i32);
    }
}

/// From now on, a signal ends the process only after it has said what it knows.
pub(crate) fn watch_signals() -> Result<()> {
    if SIGNAL.get().is_some() { Ok(()) } else { start_watching().context("handling signals") }
}

fn start_watching() -> std::io::Result<()> {
    let arrived = SIGNAL.get_or_init(Arc::default);
    // A script's background jobs are told to ignore signals.
    let ignored = Stat::from_file("/proc/self/stat").map_or(0, |stat| stat.sigignore);
    let watched =
        Vec::from_iter([SIGINT, SIGTERM].into_iter().filter(|signal| ignored >> (signal - 1) & 1 == 0));
    let mut signals = Signals::new(&watched)?;
    for signal in watched {
        signal_hook::flag::register_usize(signal, Arc::clone(arrived), signal as usize)?;
    }
    thread::detach("signals", move || signals.forever().for_each(end_by))
}

/// Ends the process by the signal itself. After a mere exit code, a shell would go on with the rest of its script.
fn end_by(signal: i32) {
    // The lock is held to the end, so that the advice is printed once.
    let in_flight = IN_FLIGHT.lock();
    let message = in_flight.interruption();
    if let Some(message) = &message {
        tell(format_args!("\n{message}"));
    }
    outcome::note_refusal(RefusalCode::Interrupted);
    let _ = outcome::print(&mut Stdout::new(), &[], Some(message.as_deref().unwrap_or("interrupted")));
    let _ = signal_hook::low_level::emulate_default_handler(signal);
}

/// The command for a shell, without the password of its URL. Returns `None` if an argument cannot be printed exactly.
fn command_line(arguments: impl Iterator<Item = OsString>, added: &[String]) -> Option<String> {
    let mut words: Vec<String> = Vec::new();
    for argument in arguments {
        let word = argument.into_string().ok().filter(|word| printable(word) == *word)?;
        let is_url = word.starts_with("--url=") || words.last().is_some_and(|last| last == "--url");
        words.push(if is_url { masked(&word) } else { word });
    }
    let end_of_flags = words.iter().position(|word| word == "--").unwrap_or(words.len());
    words.splice(end_of_flags..end_of_flags, added.iter().cloned());
    Some(words.iter().fold("dgt".to_owned(), |line, word| format!("{line} {}", shell_word(word))))
}

#[cfg(test)]
mod tests {
    use super::command_line;

    #[test]
    fn the_repeated_command_is_exact_or_not_shown() {
        let line = |words: &[&str]| command_line(words.iter().map(Into::into), &["--tid".into(), "T".into()]);
        assert_eq!(line(&["a:b@c", "it's $x"]).unwrap(), r"dgt 'a:b@c' 'it'\''s $x' --tid T");
        assert_eq!(line(&["send", "--", "-b", "1"]).unwrap(), "dgt send --tid T -- -b 1");
        assert_eq!(line(&["--url", "http://u:secret@h"]).unwrap(), "dgt --url 'http://***@h' --tid T");
        assert_eq!(line(&["--url=http://u:secret@h"]).unwrap(), "dgt '--url=http://***@h' --tid T");
        assert_eq!(line(&["two\nlines"]), None);
    }
}
