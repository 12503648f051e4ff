//! Reads the statuses of batches that are known only by their ids, and so cannot be posted again.

use std::time::{Duration, Instant};

use anyhow::Result;
use dgt_client::api::{BatchState, BatchStatus};
use serde_json::Value;

use crate::connection::client::{Connection, typed};

/// Batch ids per status request.
const IDS_PER_REQUEST: usize = 100;
/// The longest wait of one status request, in seconds. A connection that has gone silent is noticed only after it, and
/// gateways end a request after 15 s.
const LONGEST_WAIT: u128 = 10;

/// Fetches the statuses of any number of batches. `wait` limits the total time spent waiting while any is pending.
pub(crate) fn statuses(connection: &Connection, ids: &[String], wait: Duration) -> Result<Vec<BatchStatus>> {
    raw_statuses(connection, ids, wait)?.iter().map(typed).collect()
}

/// Like [`statuses`], but as the node sent them.
pub(crate) fn raw_statuses(connection: &Connection, ids: &[String], wait: Duration) -> Result<Vec<Value>> {
    let start = Instant::now();
    let mut statuses = Vec::with_capacity(ids.len());
    for some in ids.chunks(IDS_PER_REQUEST) {
        loop {
            // A node waits whole seconds.
            let left = wait.saturating_sub(start.elapsed()).as_millis().div_ceil(1_000).min(LONGEST_WAIT);
            let found: Vec<Value> =
                connection.ask(|node| node.statuses_as(some, Duration::from_secs(left as u64)))?;
            let read = found.iter().map(typed).collect::<Result<Vec<BatchStatus>>>()?;
            // The node may respond before the requested wait is over, so poll again if time remains.
            if read.iter().all(|it| it.status != BatchState::Pending) || start.elapsed() >= wait {
                statuses.extend(found);
                break;
            }
        }
    }
    Ok(statuses)
}
