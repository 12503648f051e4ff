//! Prints how a command has ended, whether it has returned or a signal has arrived.

use std::io::Write;
use std::process::ExitCode;

use anyhow::{Context as _, Error, Result, anyhow};
use dgt_client::{Delivery, LoggedBatch};
use parking_lot::Mutex;

use crate::ask::{NoDoubt, has_person, tell, warn};
use crate::connection::client::certificate_hint;
use crate::connection::url_flag::url_flag;
use crate::connection::{freshness, network_pin};
use crate::local::own_node::OwnNode;
use crate::outcome::{self, Conclusion, Invocation, Outcome, RefusalCode, Report, interruption};
use crate::output::{Stdout, log, print_document, shell_word};
use dgt::reason::reason;

/// How many batches the advice names.
const NAMED: usize = 3;

/// The exit code, once the outcome is printed. The lock keeps a signal from ending the process in the middle of that.
static REPORTED: Mutex<Option<u8>> = Mutex::new(None);

/// Runs a command, and reports its outcome.
pub(super) fn run(
    invocation: &Invocation,
    command: impl FnOnce(&mut dyn Write) -> Result<Report>,
) -> ExitCode {
    let mut printed = Vec::new();
    let result = if invocation.is_write {
        let watched = invocation.clone();
        let watching =
            interruption::watch(move |signal| end_by(&watched, signal)).context("handling signals");
        match invocation.format {
            Some(_) => watching.and_then(|()| command(&mut printed)),
            None => watching.and_then(|()| write(command)),
        }
    } else {
        read(command)
    };
    if let Some(signal) = interruption::signal()
        && result.is_err()
    {
        end_by(invocation, signal);
    }
    let code = report_once(invocation, result, &printed);
    log::flush();
    code.into()
}

/// Reports a command line that the parser has refused. The parser prints the error itself.
pub(super) fn report_usage(invocation: &Invocation, message: &str) {
    let error = outcome::refusal(RefusalCode::Usage, message);
    print_object(invocation, &Conclusion::of_failure(invocation, &error, Vec::new()), &[], Some(message));
}

/// A write finishes its work, whatever becomes of its output. But if it has sent nothing, that output is its result.
fn write(command: impl FnOnce(&mut dyn Write) -> Result<Report>) -> Result<Report> {
    let mut out = Stdout::for_write();
    let report = command(&mut out)?;
    out.flush()?;
    match out.into_failure() {
        Some(failure) if report.outcome().is_none() && !outcome::may_have_effect() => {
            Err(failure).context("writing to standard output")
        }
        _ => Ok(report),
    }
}

/// A read ends quietly if nobody reads its output any more, as after `head`.
fn read(command: impl FnOnce(&mut dyn Write) -> Result<Report>) -> Result<Report> {
    let mut out = Stdout::for_read();
    let result = command(&mut out).and_then(|report| Ok(out.flush().map(|()| report)?));
    match result {
        Err(error) if out.is_closed() && Report::of_error(&error).outcome().is_none() => {
            Ok(Report::default())
        }
        result => result,
    }
}

fn end_by(invocation: &Invocation, signal: i32) {
    outcome::batch_log().close();
    if has_person() {
        // The terminal has echoed ^C without a line break.
        tell("");
    }
    let error = interruption::progress().with_code(RefusalCode::Interrupted).failing(anyhow!("interrupted"));
    let code = report_once(invocation, Err(error), &[]);
    log::flush();
    interruption::exit(signal, code)
}

fn report_once(invocation: &Invocation, result: Result<Report>, printed: &[u8]) -> u8 {
    *REPORTED.lock().get_or_insert_with(|| report(invocation, result, printed))
}

fn report(invocation: &Invocation, result: Result<Report>, printed: &[u8]) -> u8 {
    let batches = outcome::batch_log().batches();
    let may_be_behind = freshness::is_unconfirmed();
    let result =
        result.and_then(|report| Conclusion::unless_stale(invocation, report, &batches, may_be_behind));
    let (conclusion, error) = match result {
        Ok(report) => (Conclusion::of_success(invocation, report, batches), None),
        Err(error) => (Conclusion::of_failure(invocation, &error, batches), Some(error)),
    };
    let message = error.map(|error| explained(invocation, &conclusion, &error));
    if invocation.format.is_none() && invocation.shows_batches {
        print_batches(&conclusion);
    }
    print_object(invocation, &conclusion, printed, message.as_deref());
    let code = conclusion.exit_code();
    if let Some(message) = message {
        log::last_words(&format!("error: {message}"));
        return code;
    }
    conclusion.notes().iter().for_each(tell);
    if invocation.is_write && conclusion.outcome == Outcome::AwaitingApproval && code != 0 && !has_person() {
        tell(
            "note: the exit code is 4, because nothing is executed yet. If you expect that, add --for-approval",
        );
    }
    code
}

fn print_batches(conclusion: &Conclusion<'_>) {
    let mut out = Stdout::for_write();
    for (batch, status) in conclusion.batches() {
        if let Some(status) = status {
            let _ = writeln!(out, "{status} {}", batch.id);
        }
    }
}

fn print_object(invocation: &Invocation, conclusion: &Conclusion<'_>, printed: &[u8], message: Option<&str>) {
    let Some(format) = invocation.format else { return };
    let (mut out, document) =
        (Stdout::for_write(), conclusion.document(&String::from_utf8_lossy(printed), message));
    // The exit code still reports the outcome, which a failure to print does not change.
    if let Err(error) = print_document(&mut out, format, &document).and_then(|()| Ok(out.flush()?)) {
        warn(NoDoubt::TooLate, format_args!("cannot print the outcome: {error}"));
    }
}

fn explained(invocation: &Invocation, conclusion: &Conclusion<'_>, error: &Error) -> String {
    let mut text = reason(error);
    if let Some(cause) = OwnNode::noted().and_then(|own| own.home.ownership()?.explain(&text)) {
        text = format!("{text}; {cause}");
    }
    text += certificate_hint(&text);
    text += &network_pin::hint(error);
    let mut lines = vec![text];
    lines.extend_from_slice(conclusion.notes());
    if conclusion.exit_code() == 3 {
        lines.extend(retry_advice(invocation, conclusion));
    }
    lines.join("\n")
}

fn retry_advice(invocation: &Invocation, conclusion: &Conclusion<'_>) -> Option<String> {
    let open: Vec<&LoggedBatch> =
        conclusion.batches().map(|(batch, _)| batch).filter(|batch| batch.delivery.is_open()).collect();
    if invocation.has_id {
        let state = if conclusion.outcome == Outcome::Unknown {
            "it may have taken effect, or may still do so"
        } else if conclusion.is_id_unchecked() && conclusion.needs_correction() {
            "an earlier run may have taken effect, and this error needs a correction first"
        } else if conclusion.is_id_unchecked() {
            "dgt has not checked whether an earlier run has taken effect"
        } else {
            "it has not taken effect so far"
        };
        return Some(format!(
            "{state}. Run the same command again: with the same id, it takes effect only once"
        ));
    }
    let subject = match open.len() {
        0 => {
            let (committed, _) =
                conclusion.batches().filter(|(batch, _)| batch.delivery == Delivery::Committed).last()?;
            return Some(format!(
                "this run has already committed a batch, which a retry may repeat:\n  dgt batch status {}{}",
                committed.id,
                url_flag(&committed.url)
            ));
        }
        1 => "the batch may still be committed; check it".to_owned(),
        count @ ..=NAMED => format!("{count} batches may still be committed; check them"),
        count => format!("{count} batches may still be committed; check {NAMED} of them"),
    };
    let ids: Vec<String> = open.iter().take(NAMED).map(|batch| shell_word(&batch.id)).collect();
    Some(format!(
        "{subject} with:\n  dgt batch status {} --wait 30{}",
        ids.join(" "),
        url_flag(&open.last()?.url)
    ))
}
