//! `dgt batch submit`: reads a file of signed batches, hands them to the client, and prints the status of each.

use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use dgt_client::api::{BatchState, BatchStatus, RejectionCode};
use dgt_client::{ListStep, ListSubmission};
use ledger_types::Batch;
use ledger_types::proto::client as proto;
use prost::Message as _;

use super::list_file::read_batch_list;
use crate::connection::client::Connection;
use crate::connection::slowdown;
use crate::outcome::{Report, interruption};
use crate::output::progress::Progress;
use crate::writing::commit::{BatchRejected, explain_expiry};
use crate::writing::list_size::{LEAST_LIST_BYTES, list_bytes};

pub(super) fn run(
    out: &mut dyn Write,
    connection: &Connection,
    file: &Path,
    wait: Duration,
) -> Result<Report> {
    let list = read_batch_list(file).with_context(|| format!("reading {}", file.display()))?;
    ensure!(!list.batches.is_empty(), "{}: the file contains no batches", file.display());
    let client = connection.client()?;
    let node = Connection::of(&client);
    let mut submission = client.submit_list(&list.batches, wait).request_bytes(request_bytes(&node, &list));
    if !slowdown::is_wait_given() {
        submission = submission.at_budget_pace();
    }
    let statuses = complete(&node, submission, list.batches.len())?;
    for status in &statuses {
        writeln!(out, "{} {}", status.status, status.id)?;
    }
    if statuses.iter().any(|status| status.rejected_for() == Some(RejectionCode::Expired)) {
        explain_expiry(&node, RejectionCode::Expired);
    }
    let failures: Vec<String> = statuses.iter().filter_map(|status| failure(status, wait)).collect();
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(Report::default())
}

/// Shows the progress until the client has the statuses of all `count` batches.
fn complete(node: &Connection, mut submission: ListSubmission<'_>, count: usize) -> Result<Vec<BatchStatus>> {
    let mut progress = Progress::default();
    loop {
        let accepted = submission.accepted();
        let state = format!("{accepted} of {count} batches were accepted");
        interruption::set_progress(Report::default().and(format!("at least {state}")));
        if slowdown::is_paced() {
            progress.show(&slowdown::task("submit"), "batches", accepted as u64, Some(count as u64));
        }
        let step = node.ask(|_| submission.advance());
        progress.clear();
        match step {
            Ok(ListStep::Continued) => {}
            Ok(ListStep::OverBudget(refusal)) => slowdown::remind(&refusal),
            Ok(ListStep::Unordered(waited)) => bail!(
                "{state}, but some are still undecided after {} s, and the others could overtake them. To post the \
                 rest, run the same command again",
                waited.as_secs()
            ),
            Ok(ListStep::Done(statuses)) => return Ok(statuses),
            Err(error) => return Err(error.context(format!("{state} before this error"))),
        }
    }
}

fn failure(status: &BatchStatus, wait: Duration) -> Option<String> {
    if let Some(rejected) = BatchRejected::of(status) {
        return Some(format!("{rejected} (batch {})", status.id));
    }
    if status.status == BatchState::Committed || wait.is_zero() {
        return None;
    }
    Some(format!("batch {} is {} after {} s", status.id, status.status, wait.as_secs()))
}

/// The most bytes in one request. The first batch's signer stands for all.
fn request_bytes(node: &Connection, list: &proto::BatchList) -> usize {
    if list.encoded_len() > LEAST_LIST_BYTES
        && let Ok(first) = Batch::from_proto(list.batches[0].clone())
    {
        return list_bytes(node, &first.signer, ListSubmission::REQUEST_BYTES);
    }
    ListSubmission::REQUEST_BYTES
}
