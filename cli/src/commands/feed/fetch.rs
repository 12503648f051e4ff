//! The thread that fetches runs and converts them to rows.
//!
//! A run can have 16 MiB, and its rows take several times as much. So it is converted in parts, and only as fast as the
//! database stores them.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use ledger_types::{Entry, Epoch};
use mirror::{MirrorScope, RunRows};
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use super::plan::FeedPlan;
use crate::connection::sources::{Confirmation, SourceTracker};
use crate::proof::unvoted::UnvotedRuns;
use dgt::runs::{Cursor, RunReader, RunVerifier, VerifiedRun};
use dgt::thread;

/// How many parts of runs may be queued for the database. All queued parts are written in one transaction. A run of
/// small blocks is far smaller than [`PART_BYTES`], so it takes many to outweigh what a transaction costs.
pub(super) const QUEUE: usize = 16;
/// A part ends with the block at which its entries and receipts reach this size.
const PART_BYTES: usize = 1 << 20;
/// The size of all parts that are converted but not yet stored. A larger part is alone.
const BUDGET_BYTES: usize = 4 * PART_BYTES;
/// The long-poll timeout: how long a request waits for a new block.
const POLL: Duration = Duration::from_secs(2);

/// The result of one request, or a part of it.
pub(super) struct Arrival {
    /// The rows, and their share of [`BUDGET_BYTES`].
    pub(super) rows: Option<(RunRows, OwnedSemaphorePermit)>,
    /// The height that the source claims to have reached.
    pub(super) source_height: Option<u64>,
    /// Whether the thread has fetched all blocks that existed when it started. False as long as every source is
    /// failing.
    pub(super) is_in_step: bool,
    /// Whether the thread has fetched all blocks that some source had while it was up to date.
    pub(super) has_current_source: bool,
    /// The indexes of the sources that are known to serve this network's chain.
    pub(super) working: Vec<usize>,
}

/// Starts the fetch thread, which ends when the returned receiver is dropped.
pub(super) fn start(
    plan: &FeedPlan,
    epoch: &Epoch,
    cursor: Cursor,
) -> Result<mpsc::Receiver<Result<Arrival>>> {
    let mut reader = RunReader::new(
        &plan.sources,
        &crate::connection::credentials::all(),
        RunVerifier::new(&plan.lineage, epoch),
        cursor,
    )?
    .through(plan.checkpoint);
    let mut tracker = SourceTracker::new(&plan.sources);
    let converter = PartConverter {
        scope: plan.scope,
        budget: Arc::new(Semaphore::new(BUDGET_BYTES)),
        runtime: Handle::current(),
    };
    let once = plan.once;
    let mut unvoted = UnvotedRuns::new(plan.unvoted, &plan.lineage);
    let mut is_in_step = false;
    let mut confirmation = Confirmation::default();
    let mut next = move |sender: &mpsc::Sender<_>| {
        let fetched = reader.fetch(if is_in_step { POLL } else { Duration::ZERO });
        let source_height = fetched.result.as_ref().ok().and_then(|delivery| delivery.height);
        confirmation.note(&fetched);
        let has_current_source = confirmation.is_given;
        let run = tracker.note(fetched);
        let runs = unvoted.pass(run, tracker.has_reached_end())?;
        ensure!(!(once && tracker.all_fail()), "all sources failed");
        let was_in_step = is_in_step;
        let has_reached_end = tracker.has_reached_end() && !(once && confirmation.is_worth_waiting_for());
        is_in_step = (is_in_step || has_reached_end) && !tracker.all_fail();
        if is_in_step && let Err(error) = reader.ensure_checkpoint() {
            ensure!(!once, error);
            is_in_step = false;
        }
        if once && is_in_step {
            reader.ensure_no_gap()?;
        }
        let arrival = |rows, is_in_step| Arrival {
            rows,
            source_height,
            is_in_step,
            has_current_source,
            working: tracker.working(),
        };
        for (index, run) in runs.iter().enumerate() {
            let mut first = 0;
            while first < run.blocks().len() {
                let rows = Some(converter.part(run, &mut first)?);
                if first == run.blocks().len() && index + 1 == runs.len() {
                    return Ok(arrival(rows, is_in_step));
                }
                let part = arrival(rows, was_in_step && is_in_step);
                ensure!(sender.blocking_send(Ok(part)).is_ok(), "nobody awaits the rows");
            }
        }
        Ok(arrival(None, is_in_step))
    };
    let (sender, arrivals) = mpsc::channel(QUEUE);
    // A panic closes the channel, which ends the feed.
    thread::detach("fetch", move || while sender.blocking_send(next(&sender)).is_ok() {})
        .context("starting a thread")?;
    Ok(arrivals)
}

struct PartConverter {
    scope: MirrorScope,
    budget: Arc<Semaphore>,
    runtime: Handle,
}

impl PartConverter {
    /// Waits for room, converts the part that begins with the block at index `next`, and moves `next` past it.
    fn part(&self, run: &VerifiedRun, next: &mut usize) -> Result<(RunRows, OwnedSemaphorePermit)> {
        let (blocks, receipts) = (run.blocks(), run.receipts());
        let (first, mut bytes) = (*next, 0);
        while *next < blocks.len() && bytes < PART_BYTES {
            bytes += blocks[*next].entries.iter().map(Entry::encoded_len).sum::<usize>();
            bytes += receipts[*next].iter().map(Bytes::len).sum::<usize>();
            *next += 1;
        }
        let share = self.budget.clone().acquire_many_owned(bytes.min(BUDGET_BYTES) as u32);
        let share = self.runtime.block_on(share)?;
        let next_epoch = run.next_epoch().filter(|_| *next == blocks.len());
        Ok((RunRows::new(&blocks[first..*next], &receipts[first..*next], next_epoch, self.scope)?, share))
    }
}
