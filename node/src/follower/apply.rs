//! The `follow` thread: executes verified runs and commits them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use api::{CommitContents, Pipeline};
use ledger::store::StoreError;
use ledger::{Ledger, LedgerError, Pool};
use tokio::sync::watch;

use super::certificates::CertificateWriter;
use super::pending::ForwardedBatches;
use super::status::FollowerStatus;
use crate::fault::Fault;
use crate::runs::{Fetched, VerifiedRun};
use crate::usage::Accounts;

/// How often the thread, while idle, checks whether it must stop.
const TICK: Duration = Duration::from_millis(100);
/// How often state and receipts are synced. After a power loss, the next start recomputes the unsynced part from the
/// blocks.
const SYNC_EVERY: Duration = Duration::from_secs(1);

pub(super) struct Applier {
    pub(super) ledger: Arc<Ledger>,
    pub(super) certificates: CertificateWriter,
    pub(super) pending: Arc<ForwardedBatches>,
    /// `None` in a replica. The only followers that have a pool are nodes that are joining or leaving. Such a node may
    /// have a seat in the next committee, so it stops following at a boundary.
    pub(super) pool: Option<Arc<Pool>>,
    pub(super) status: Arc<FollowerStatus>,
    pub(super) head: watch::Sender<u64>,
    pub(super) pipeline: Arc<Pipeline>,
    pub(super) usage: Arc<Accounts>,
    pub(super) fault: Arc<Fault>,
    pub(super) stopped: Arc<AtomicBool>,
}

impl Applier {
    pub(super) fn run(mut self, fetched: &Receiver<Fetched>) {
        match self.follow(fetched) {
            Ok(()) => {}
            Err(error) if error.is_out_of_space() => self.fault.set_by_ledger("commit", &error),
            Err(error @ LedgerError::Store(StoreError::Contract { .. })) => {
                self.fault.set(format!("execution: {error}"));
            }
            Err(LedgerError::Check(difference)) => self.fault.set_fatal(format!(
                "a final block does not produce the state in its header ({difference}). Either this node's files are \
                 damaged, or the node needs another version of dgt. To repair damaged files, run `dgt start \
                 --rebuild`"
            )),
            Err(error) => self.fault.set_fatal(format!("commit: {error}")),
        }
    }

    fn follow(&mut self, fetched: &Receiver<Fetched>) -> Result<(), LedgerError> {
        let mut synced_height = 0;
        let mut synced_at = Instant::now();
        while !self.stopped.load(Ordering::Relaxed) && self.fault.get().is_none() {
            match fetched.recv_timeout(TICK) {
                Ok(fetched) => {
                    let received = Instant::now();
                    if let Some(run) = fetched.result.as_ref().ok().and_then(|delivery| delivery.run.as_ref())
                    {
                        self.apply(run)?;
                        if self.pool.is_some() && run.last().is_boundary() {
                            break;
                        }
                    }
                    self.status.record(&fetched, received);
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            if self.ledger.head().height > synced_height && synced_at.elapsed() >= SYNC_EVERY {
                synced_height = self.ledger.sync()?;
                synced_at = Instant::now();
            }
        }
        self.ledger.sync()?;
        Ok(())
    }

    /// Executes and commits a run. If a block cannot be executed, those before it are still committed.
    fn apply(&mut self, run: &VerifiedRun) -> Result<(), LedgerError> {
        // Write the certificates first, so that a crash cannot leave a block without its proof.
        self.certificates.write(run)?;
        self.ledger.append(run.blocks(), |committed| {
            for executed in committed {
                let block = executed.block();
                self.usage.charge(executed, self.pool.as_deref());
                self.pending.remove_decided(block);
                self.pool.iter().for_each(|pool| pool.remove_decided(block));
                self.pipeline.committed(CommitContents::of(block));
            }
            self.head.send_replace(self.ledger.head().height);
        })?;
        Ok(self.ledger.check_rules()?)
    }
}
