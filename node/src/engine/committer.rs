//! The commit thread: writes final blocks, publishes the new head, and syncs the files from time to time.
//!
//! Under load, several blocks share a transaction in each file. The block store is durable at every commit. The other
//! files can be computed from it, so their last transaction is made durable only every 32 blocks, and 5 s after the
//! last one. Only then does the vote store drop its copies of these blocks.
//!
//! A slow disk must not fill the memory. Execution waits while 128 final blocks, or 128 MiB of them, are not written
//! yet.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

use api::{CommitContents, Pipeline, Stage};
use consensus::Input;
use ledger::execute::Executed;
use ledger::{Ledger, LedgerError, Pool};
use ledger_types::{Block, BlockId};
use parking_lot::Mutex;
use tokio::sync::watch;

use super::backlog::Backlog;
use super::event::EngineEvent;
use super::handle::{Going, Shown};
use crate::clock::Clock;
use crate::fault::Fault;
use crate::progress::Watch;
use crate::usage::Accounts;

/// The number of blocks between syncs. The vote store keeps a block's body until the block is synced.
const BLOCKS_PER_SYNC: u64 = 32;
/// The idle time after which the files are synced. It is longer than the pauses of a light, steady load, which would
/// otherwise pay six more syncs for each block.
const QUIET: Duration = Duration::from_secs(5);
/// How often an idle thread lets the pool's batches expire.
const TICK: Duration = Duration::from_millis(200);

/// A block whose finalization is durable.
pub(super) struct Decided {
    pub(super) block: BlockId,
    pub(super) height: u64,
    /// The size with which the block was added to the backlog.
    pub(super) bytes: usize,
    /// When the finalization became durable.
    pub(super) at: Instant,
}

pub(super) struct Committer {
    pub(super) ledger: Arc<Ledger>,
    pub(super) pool: Arc<Pool>,
    pub(super) clock: Clock,
    pub(super) shown: watch::Sender<u64>,
    /// Provides the highest height known to be final.
    pub(super) consensus: Arc<Mutex<Shown>>,
    pub(super) going: Going,
    pub(super) answers: Sender<EngineEvent>,
    pub(super) pipeline: Arc<Pipeline>,
    pub(super) usage: Arc<Accounts>,
    pub(super) fault: Arc<Fault>,
    pub(super) backlog: Arc<Backlog>,
}

impl Committer {
    pub(super) fn run(self, decided: &Receiver<Decided>) {
        // At first, assume that no block is synced, because the previous process may not have synced its last blocks.
        // The vote store still has those blocks.
        let mut synced = 0;
        let mut committed_at = Instant::now();
        let mut watch = Watch::default();
        loop {
            let step = match decided.recv_timeout(TICK) {
                Ok(first) => {
                    let queued: Vec<Decided> = std::iter::once(first).chain(decided.try_iter()).collect();
                    let committed = self.commit(&queued);
                    committed_at = Instant::now();
                    committed.and_then(|()| self.sync_after(&mut synced, BLOCKS_PER_SYNC))
                }
                Err(RecvTimeoutError::Timeout) if committed_at.elapsed() < QUIET => Ok(()),
                Err(RecvTimeoutError::Timeout) => self.sync_after(&mut synced, 1),
                Err(RecvTimeoutError::Disconnected) => break,
            };
            if let Err(error) = step {
                return self.fail(&error);
            }
            self.expire();
            let goal = self.consensus.lock().status.final_height;
            *self.going.lock() = watch.note(self.ledger.head().height, goal, Instant::now());
        }
        if let Err(error) = self.sync() {
            self.fail(&error);
        }
    }

    /// Writes final blocks. Under load, several blocks are written in one LMDB transaction per file.
    fn commit(&self, decided: &[Decided]) -> Result<(), LedgerError> {
        let blocks: Vec<Arc<Executed>> = decided
            .iter()
            .map(|decided| {
                let executed = self.ledger.executed(&decided.block);
                executed.ok_or_else(|| LedgerError::NotExecuted { height: decided.height })
            })
            .collect::<Result<_, _>>()?;
        self.ledger.commit(&blocks)?;
        decided.iter().for_each(|decided| self.backlog.remove(decided.bytes));
        decided.iter().for_each(|decided| self.pipeline.stage(Stage::Commit, decided.at.elapsed()));
        blocks.iter().for_each(|executed| self.count(executed.block()));
        blocks.iter().for_each(|executed| self.usage.charge(executed, Some(&self.pool)));
        // Remove the batches from the pool only after their block is readable. Otherwise a client could briefly see the
        // status UNKNOWN.
        blocks.iter().for_each(|executed| self.pool.remove_decided(executed.block()));
        self.shown.send_replace(self.ledger.head().height);
        self.answer(EngineEvent::PoolChanged);
        // An error here means that later blocks need a newer version of dgt. The blocks just written are not affected:
        // they are committed and readable.
        Ok(self.ledger.check_rules()?)
    }

    /// Records metrics for a committed block, including the latency of its batches.
    fn count(&self, block: &Block) {
        let waited_ms = self.pool.waited_ms(block, self.clock.now().monotonic_ms);
        waited_ms.into_iter().for_each(|ms| self.pipeline.decision(Duration::from_millis(ms)));
        self.pipeline.committed(CommitContents::of(block));
    }

    fn expire(&self) {
        if self.pool.expire(self.clock.now().monotonic_ms) {
            self.answer(EngineEvent::PoolChanged);
        }
    }

    /// Syncs if at least `blocks` blocks were written since the last sync.
    fn sync_after(&self, synced: &mut u64, blocks: u64) -> Result<(), LedgerError> {
        if self.ledger.head().height >= *synced + blocks {
            *synced = self.sync()?;
        }
        Ok(())
    }

    fn sync(&self) -> Result<u64, LedgerError> {
        let height = self.ledger.sync()?;
        self.answer(Input::BlockDurable { height }.into());
        Ok(height)
    }

    fn fail(&self, error: &LedgerError) {
        if error.is_out_of_space() {
            // Not fatal: the vote store still has the blocks, so a restart with more space commits them.
            self.fault.set_by_ledger("commit", error);
        } else {
            self.fault.set_fatal(format!("commit: {error}"));
        }
        self.answer(EngineEvent::PoolChanged);
    }

    fn answer(&self, event: EngineEvent) {
        // Fails only if the driver has stopped.
        let _ = self.answers.send(event);
    }
}
