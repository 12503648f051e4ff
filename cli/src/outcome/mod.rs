//! What a command that writes to the ledger tells a program: with `-F json`, one object, however the command ends.
//!
//! The outcome follows from the batches that the process has posted, which `connection::in_flight` notes here.
//! A command adds only what no batch shows, such as that a committed approval has paid nothing yet. Like the signals
//! that may end it, the record belongs to the whole process.

pub(super) mod flag;
mod record;

use std::io::Write;

use anyhow::Result;
use dgt_client::api::{BatchStatus, RejectionCode};
use ledger_types::BatchId;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::Value;

use self::record::{Delivery, Record};
pub(super) use self::record::{Outcome, RefusalCode};
use crate::output::{DocumentFormat, print_document};

static RECORD: Mutex<Record> = Mutex::new(Record::EMPTY);
/// The format of the outcome that is still to be printed.
static OWED: Mutex<Option<DocumentFormat>> = Mutex::new(None);

/// From now on, the process owes its caller an outcome.
pub(super) fn promise(format: DocumentFormat) {
    *OWED.lock() = Some(format);
}

/// Whether the caller reads the outcome as a document, and not only the exit code.
pub(super) fn is_owed() -> bool {
    OWED.lock().is_some()
}

/// Notes a batch that is about to be posted.
pub(super) fn note_posting(id: &str) {
    RECORD.lock().set(id, Delivery::Open);
}

/// Notes a batch that no node has taken.
pub(super) fn note_unsent(id: &str) {
    RECORD.lock().set(id, Delivery::Unsent);
}

pub(super) fn note_status(status: &BatchStatus) {
    RECORD.lock().set(&status.id.to_string(), Delivery::of(status));
}

/// Notes that a copy of a rejected batch, or the batch of an earlier run, may still commit.
pub(super) fn note_reopened() {
    RECORD.lock().is_reopened = true;
}

/// Says what the batches do not show.
pub(super) fn declare(outcome: Outcome) {
    RECORD.lock().declared = Some(outcome);
}

/// Notes the outcome that an idempotency key's record proves, whatever has become of this run's own batches. `committed`
/// is the batch that has executed the request, if the node still stores it.
pub(super) fn settle(outcome: Outcome, committed: Option<BatchId>) {
    RECORD.lock().settle(outcome, committed.map(|id| id.to_string()));
}

/// Says that the ledger would reject what the command has therefore not sent.
pub(super) fn note_rejection(code: RejectionCode) {
    RECORD.lock().foreseen = Some(code);
}

pub(super) fn note_refusal(code: RefusalCode) {
    RECORD.lock().refusal = Some(code);
}

/// Keeps the request's failure behind an error that is about to become a mere text.
pub(super) fn note_cause(error: &anyhow::Error) {
    if let Some(cause) = error.chain().find_map(|it| it.downcast_ref()) {
        RECORD.lock().note_cause(cause);
    }
}

/// Keeps a line that was printed ahead of the error, so that the outcome's `message` contains it too.
pub(super) fn note_headline(line: String) {
    RECORD.lock().headline = Some(line);
}

/// Adds a field of this command's own.
pub(super) fn add(name: &str, value: impl Serialize) {
    RECORD.lock().details.insert(name.to_owned(), serde_json::to_value(value).unwrap_or(Value::Null));
}

/// Prints the outcome, if one is owed. `printed` is what the command has written for a person, and `failure` the message
/// with which it fails.
pub(super) fn print(out: &mut dyn Write, printed: &[u8], failure: Option<&str>) -> Result<()> {
    // The lock keeps a signal from ending the process in the middle of the object.
    let mut owed = OWED.lock();
    let Some(format) = owed.take() else { return Ok(()) };
    let document = RECORD.lock().document(&String::from_utf8_lossy(printed), failure);
    print_document(out, format, &document)?;
    Ok(out.flush()?)
}
