//! The thread that fetches runs and converts them to rows.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use ledger_types::Epoch;
use mirror::RunRows;
use tokio::sync::mpsc;

use super::plan::FeedPlan;
use crate::cli::sources::SourceTracker;
use crate::runs::{Cursor, RunReader, RunVerifier};
use crate::thread;

/// How many runs may be queued for the database. All queued runs are written in one transaction.
pub(super) const QUEUE: usize = 4;
/// The long-poll timeout: how long a request waits for a new block.
const POLL: Duration = Duration::from_secs(2);

/// The result of one request.
pub(super) struct Arrival {
    pub(super) rows: Option<RunRows>,
    /// The height that the source claims to have reached.
    pub(super) source_height: Option<u64>,
    /// Whether the thread has fetched all blocks that existed when it started. False as long as every source is
    /// failing.
    pub(super) is_in_step: bool,
    /// The indexes of the sources that are known to serve this network's chain.
    pub(super) working: Vec<usize>,
}

/// Starts the fetch thread, which ends when the returned receiver is dropped.
pub(super) fn start(
    plan: &FeedPlan,
    epoch: &Epoch,
    cursor: Cursor,
) -> Result<mpsc::Receiver<Result<Arrival>>> {
    let mut reader = RunReader::new(&plan.sources, RunVerifier::new(&plan.lineage, epoch), cursor)?
        .through(plan.checkpoint);
    let mut tracker = SourceTracker::new(&plan.sources);
    let scope = plan.scope;
    let once = plan.once;
    let mut is_in_step = false;
    let mut next = move || {
        let fetched = reader.fetch(if is_in_step { POLL } else { Duration::ZERO });
        let source_height = fetched.result.as_ref().ok().and_then(|delivery| delivery.height);
        let run = tracker.note(fetched);
        ensure!(!(once && tracker.all_fail()), "all sources failed");
        is_in_step = (is_in_step || tracker.has_reached_end()) && !tracker.all_fail();
        if is_in_step && let Err(error) = reader.ensure_checkpoint() {
            ensure!(!once, error);
            is_in_step = false;
        }
        let rows = run.map(|run| RunRows::new(run.blocks(), run.receipts(), run.next_epoch(), scope));
        Ok(Arrival { rows: rows.transpose()?, source_height, is_in_step, working: tracker.working() })
    };
    let (sender, arrivals) = mpsc::channel(QUEUE);
    // A panic closes the channel, which ends the feed.
    thread::detach("fetch", move || while sender.blocking_send(next()).is_ok() {})
        .context("starting a thread")?;
    Ok(arrivals)
}
