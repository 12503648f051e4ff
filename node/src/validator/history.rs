//! Serves final blocks to peers that the core cannot serve: those in another epoch or outside the committee (SPEC
//! 3.16 E6).

use std::collections::BTreeMap;
use std::time::Duration;

use consensus::Message;
use ledger::store::StoreError;
use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

use crate::network::Links;
use crate::role::RoleContext;
use crate::runs::{FollowerFrame, range};
use crate::votes::finalization;

/// The least time between two answers of one kind to one peer.
const PACE: Duration = Duration::from_millis(20);

pub(super) struct HistoryServer {
    role: RoleContext,
    links: Links,
    /// When each peer may get the next boundary.
    boundary_at: Mutex<BTreeMap<NetKey, Instant>>,
}

impl HistoryServer {
    pub(super) fn new(role: RoleContext, links: Links) -> Self {
        Self { role, links, boundary_at: Mutex::default() }
    }

    /// The peer's stream waits meanwhile, which limits its requests.
    pub(super) async fn send_run(&self, peer: NetKey, from_height: u64) {
        let next_at = Instant::now() + PACE;
        let read = move |role: &RoleContext| {
            let run = range::read(&role.ledger, role.lineage.origin(), from_height)?;
            Ok(run.map(|run| Message::Run(Box::new(run))))
        };
        if !self.answer(peer, read).await {
            FollowerFrame::NoRun { head_height: self.role.ledger.head().height }.send(&self.links, &peer);
        }
        sleep_until(next_at).await;
    }

    /// Sends the finalization of the last block of an epoch that has ended here.
    pub(super) async fn send_boundary(&self, peer: NetKey, epoch: u64) {
        if self.take_turn(peer) {
            let read = move |role: &RoleContext| {
                let boundary = role.epochs.get(epoch + 1)?.height;
                Ok(finalization(role.ledger.consensus(), boundary)?.map(Message::Certificate))
            };
            self.answer(peer, read).await;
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

    /// Reads an answer on a blocking thread and sends it. Returns whether there was one.
    async fn answer(
        &self,
        peer: NetKey,
        read: impl FnOnce(&RoleContext) -> Result<Option<Message>, StoreError> + Send + 'static,
    ) -> bool {
        let role = self.role.clone();
        let links = self.links.clone();
        let answer = move || match read(&role) {
            Ok(message) => message.inspect(|message| links.send_to(&peer, message)).is_some(),
            Err(error) => {
                tracing::error!(peer = %links.name(&peer), %error, "cannot answer a peer's request");
                false
            }
        };
        spawn_blocking(answer).await.unwrap_or(false)
    }
}
