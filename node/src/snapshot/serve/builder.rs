//! The thread that builds and deletes snapshots.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use api::{Base64, Snapshot, U64};
use ledger::Ledger;
use ledger::durable::{create_private_folder, unless_missing};
use ledger::snapshot::{SnapshotError, StateScan};
use ledger::store::{RESERVE_BYTES, free_bytes};
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, Rollback};
use parking_lot::{Condvar, Mutex};

use super::shelf::{Built, ChainHead, Shelf};
use crate::votes::finalization;

/// How often the thread looks at the shelf, unless that is dormant.
const INTERVAL: Duration = Duration::from_millis(250);
/// How long a build waits for a block with its own finalization. The head nearly always is one.
const FINALITY_WAIT: Duration = Duration::from_secs(60);
/// With less free space than this, all snapshots are deleted: the node would soon stop for lack of room.
const LOW_BYTES: u64 = 4 * RESERVE_BYTES;

/// What the threads and the requests share.
#[derive(Default)]
pub(super) struct Shared {
    shelf: Mutex<Shelf>,
    changed: Condvar,
    is_stopped: AtomicBool,
}

impl Shared {
    pub(super) fn change<T>(&self, change: impl FnOnce(&mut Shelf) -> T) -> T {
        let result = change(&mut self.shelf.lock());
        self.changed.notify_one();
        result
    }

    pub(super) fn stop(&self) {
        // Under the lock, so that the thread cannot miss it on its way into a wait.
        self.change(|_| self.is_stopped.store(true, Ordering::Relaxed));
    }

    fn goes_on(&self) -> bool {
        !self.is_stopped.load(Ordering::Relaxed)
    }

    fn wait(&self) {
        let mut shelf = self.shelf.lock();
        match (self.goes_on(), shelf.is_dormant()) {
            (false, _) => {}
            (true, true) => self.changed.wait(&mut shelf),
            (true, false) => _ = self.changed.wait_for(&mut shelf, INTERVAL),
        }
    }
}

pub(super) struct Builder {
    pub(super) ledger: Arc<Ledger>,
    pub(super) origin: Option<Rollback>,
    /// Gets a subfolder for each snapshot.
    pub(super) folder: PathBuf,
    pub(super) shared: Arc<Shared>,
}

impl Builder {
    pub(super) fn run(&self) {
        let mut builds = 0u64;
        while self.shared.goes_on() {
            let now = Instant::now();
            let is_low = free_bytes(&self.folder).is_ok_and(|free| free < LOW_BYTES);
            let (over, begins) = self.shared.change(|shelf| {
                let over = if is_low { shelf.clear() } else { shelf.expire(now) };
                (over, shelf.begin_build(now))
            });
            over.iter().for_each(|folder| remove(folder));
            if begins {
                builds += 1;
                let result = self.build_and_log(&self.folder.join(builds.to_string()));
                self.shared.change(|shelf| shelf.end_build(result, now, Instant::now()));
            }
            self.shared.wait();
        }
        remove(&self.folder);
    }

    /// The error is for clients, who are not told the node's paths.
    fn build_and_log(&self, folder: &Path) -> Result<Built, &'static str> {
        let began = Instant::now();
        let error = match self.build(folder) {
            Ok(built) => {
                tracing::info!(
                    height = built.block.height,
                    ms = began.elapsed().as_millis(),
                    "built a snapshot"
                );
                return Ok(built);
            }
            Err(error) => error,
        };
        remove(folder);
        if self.shared.goes_on() {
            tracing::warn!(%error, "cannot build a snapshot");
        }
        Err(match error {
            SnapshotError::NoRoom { .. } => "the serving node does not have enough disk space for a snapshot",
            SnapshotError::OutOfReach { .. } => {
                "the serving node does not have the finalization of its newest block"
            }
            SnapshotError::Pruned { .. } => "the state was pruned during the build; try again",
            _ => "the build failed; see the serving node's log for the reason",
        })
    }

    fn build(&self, folder: &Path) -> Result<Built, SnapshotError> {
        create_private_folder(folder)
            .map_err(|source| SnapshotError::Io { path: folder.to_owned(), source })?;
        let reader = self.ledger.reader();
        let go_on = || self.shared.goes_on();
        let scan = StateScan::run(&reader, folder, &go_on)?;
        let (header, certificate) = self.first_proven(scan.end())?;
        let manifest = scan.finish(&header)?;
        let snapshot = Snapshot {
            block_num: U64(header.height),
            certificate: certificate.map(|certificate| Base64(certificate.to_bytes().into())),
            header: Base64(header.encode().into()),
            manifest: Base64(manifest.encode().into()),
        };
        let block = ChainHead { height: header.height, epoch: header.epoch };
        Ok(Built { block, snapshot: Arc::new(snapshot), folder: folder.to_owned() })
    }

    /// The first block from `height` on that is the origin or has its own finalization.
    fn first_proven(&self, mut height: u64) -> Result<(BlockHeader, Option<Certificate>), SnapshotError> {
        let deadline = Instant::now() + FINALITY_WAIT;
        while self.shared.goes_on() {
            let Some(header) = self.ledger.reader().header(height)? else {
                if Instant::now() > deadline {
                    return Err(SnapshotError::OutOfReach { height });
                }
                self.shared.wait();
                continue;
            };
            if let Some(own) =
                finalization(self.ledger.consensus(), height)?.filter(|it| it.finalizes(&header))
            {
                return Ok((header, Some(own)));
            }
            // This comes second, because without a certificate the receiver needs --accept-unvoted.
            if self.origin == Some(Rollback { height, block: header.id() }) {
                return Ok((header, None));
            }
            height += 1;
        }
        Err(SnapshotError::Cancelled)
    }
}

fn remove(folder: &Path) {
    if let Err(error) = unless_missing(fs::remove_dir_all(folder)) {
        tracing::warn!(folder = %folder.display(), %error, "cannot remove a snapshot");
    }
}
