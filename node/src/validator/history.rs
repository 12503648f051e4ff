//! Serves final blocks to peers that are in another epoch or outside the committee. The core cannot serve these peers
//! (SPEC 3.16 E6).
//!
//! A lagging node is sent the finalization that ended its epoch. It can verify that, and then catches up as after any
//! finalization that it missed. A mere claim of a later epoch would need its own state and limits in the core. So a
//! node that missed several epochs learns of them one at a time.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use consensus::Message;
use ledger::store::StoreError;
use ledger_types::BlockHeader;
use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

use crate::network::{Links, StreamKind};
use crate::role::RoleContext;
use crate::runs::{FollowerFrame, range};
use crate::votes::finalization;

/// Minimum interval between two responses of the same kind to the same peer.
const PACE: Duration = Duration::from_millis(20);

/// How many bytes of blocks a peer may request within [`PACE`].
const PACE_BYTES: u32 = 1 << 20;

pub(super) struct HistoryServer {
    role: RoleContext,
    links: Links,
    /// The earliest time at which each peer may be sent another boundary finalization.
    boundary_at: Mutex<BTreeMap<NetKey, Instant>>,
    /// The height at which each peer's last run began.
    sent_from: Mutex<BTreeMap<NetKey, u64>>,
}

impl HistoryServer {
    pub(super) fn new(role: RoleContext, links: Links) -> Self {
        Self { role, links, boundary_at: Mutex::default(), sent_from: Mutex::default() }
    }

    /// Sends a run to a peer, then pauses. The peer's stream is not read during this call, which limits the rate of the
    /// peer's requests.
    pub(super) async fn send_run(&self, peer: NetKey, from_height: u64) {
        let began = Instant::now();
        // The peer has lost patience with a slow link. A second copy would only delay the next run.
        if self.sent_from.lock().get(&peer) == Some(&from_height)
            && self.links.is_sending(&peer, StreamKind::Blocks)
        {
            return sleep_until(began + PACE).await;
        }
        let run = match self.links.ended_handover(&peer) {
            Some(handover) if from_height > handover.height => None,
            _ => self.read(move |role| range::read(&role.ledger, from_height)).await,
        };
        let bytes: usize = run.iter().flat_map(|run| &run.bodies).map(Bytes::len).sum();
        match run {
            Some(run) => {
                self.sent_from.lock().insert(peer, from_height);
                self.links.send_to(&peer, &Message::Run(Box::new(run)));
            }
            None => {
                FollowerFrame::NoRun { head_height: self.role.ledger.head().height }.send(&self.links, &peer);
                if let Some(proof) = self.read(move |role| pruned_boundary(role, from_height)).await {
                    proof.send(&self.links, &peer);
                }
            }
        }
        sleep_until(began + PACE * (1 + u32::try_from(bytes).unwrap_or(u32::MAX) / PACE_BYTES)).await;
    }

    /// Sends the finalization of an epoch's last block, if this node has finished that epoch.
    pub(super) async fn send_boundary(&self, peer: NetKey, epoch: u64) {
        let read = move |role: &RoleContext| {
            finalization(role.ledger.consensus(), role.epochs.get(epoch + 1)?.height)
        };
        if self.take_turn(peer)
            && let Some(certificate) = self.read(read).await
        {
            self.links.send_to(&peer, &Message::Certificate(certificate));
        }
    }

    fn take_turn(&self, peer: NetKey) -> bool {
        let now = Instant::now();
        let mut boundary_at = self.boundary_at.lock();
        let is_due = boundary_at.get(&peer).is_none_or(|at| *at <= now);
        if is_due {
            boundary_at.insert(peer, now + PACE);
        }
        is_due
    }

    /// Runs `read` on a blocking thread. On an error, logs it and returns `None`; the peer will then try another node.
    async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&RoleContext) -> Result<Option<T>, StoreError> + Send + 'static,
    ) -> Option<T> {
        let role = self.role.clone();
        match spawn_blocking(move || read(&role)).await.ok()? {
            Err(StoreError::Pruned { .. }) => None,
            found => found
                .inspect_err(|error| tracing::error!(%error, "cannot respond to a peer's request"))
                .ok()?,
        }
    }
}

/// The proof that the block at `height` is a boundary, if it is one that this node can no longer send in a run.
fn pruned_boundary(role: &RoleContext, height: u64) -> Result<Option<FollowerFrame>, StoreError> {
    let reader = role.ledger.reader();
    if reader.base().is_none_or(|base| height > base) {
        return Ok(None);
    }
    let Some(header) = reader.header(height)?.filter(BlockHeader::is_boundary) else { return Ok(None) };
    let certificate = finalization(role.ledger.consensus(), height)?;
    Ok(certificate.map(|certificate| FollowerFrame::PrunedBoundary(Box::new((header, certificate)))))
}
