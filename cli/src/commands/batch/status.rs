//! `dgt batch status`. Its batches are known only by their ids, and so cannot be posted again.

use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::Result;
use dgt_client::api::{BatchState, BatchStatus};
use ledger_types::BatchId;
use serde_json::Value;

use crate::connection::client::{Connection, typed};
use crate::outcome::{Outcome, RefusalCode, Report, WithReport as _, refusal};
use crate::output::{DocumentFormat, print_document};

/// Batch ids per status request.
const IDS_PER_REQUEST: usize = 100;
/// The longest wait of one status request, in seconds. A connection that has gone silent is noticed only after it, and
/// gateways end a request after 15 s.
const LONGEST_WAIT: u128 = 10;

pub(super) fn run(
    out: &mut dyn Write,
    connection: &Connection,
    ids: &[String],
    wait: Duration,
    format: DocumentFormat,
) -> Result<Report> {
    if !wait.is_zero()
        && let Some(malformed) = ids.iter().find(|id| id.parse::<BatchId>().is_err())
    {
        return Err(refusal(
            RefusalCode::Usage,
            format_args!("{malformed:?} is not a batch id, which has 128 hex digits"),
        ));
    }
    // A failure must not read as a rejection.
    let documents =
        fetch(connection, ids, wait).map_err(|error| Report::of(Outcome::Unknown).failing(error))?;
    let report = if wait.is_zero() { Report::default() } else { report_of(&states(&documents)?) };
    print_document(out, format, &documents.into()).map(Report::from).with_report(report)
}

fn report_of(states: &[BatchState]) -> Report {
    let outcome = if states.contains(&BatchState::Unknown) {
        Outcome::Unknown
    } else if states.contains(&BatchState::Pending) {
        Outcome::Pending
    } else if !states.contains(&BatchState::Invalid) {
        Outcome::Committed
    } else if states.contains(&BatchState::Committed) {
        Outcome::Incomplete
    } else {
        Outcome::Rejected
    };
    Report::of(outcome)
}

/// The statuses as the node sent them. `wait` limits the total time spent waiting while any is pending.
fn fetch(connection: &Connection, ids: &[String], wait: Duration) -> Result<Vec<Value>> {
    let start = Instant::now();
    let mut documents = Vec::with_capacity(ids.len());
    for some in ids.chunks(IDS_PER_REQUEST) {
        loop {
            // A node waits whole seconds.
            let left = wait.saturating_sub(start.elapsed()).as_millis().div_ceil(1_000).min(LONGEST_WAIT);
            let found: Vec<Value> =
                connection.ask(|node| node.statuses_as(some, Duration::from_secs(left as u64)))?;
            // The node may respond before the requested wait is over, so poll again if time remains.
            if !states(&found)?.contains(&BatchState::Pending) || start.elapsed() >= wait {
                documents.extend(found);
                break;
            }
        }
    }
    Ok(documents)
}

fn states(documents: &[Value]) -> Result<Vec<BatchState>> {
    documents.iter().map(|document| Ok(typed::<BatchStatus>(document)?.status)).collect()
}
