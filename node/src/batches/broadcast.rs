//! Connects the [outbox](ledger::outbox), which has the rules, to the links and the clock.

use std::sync::Arc;
use std::time::Duration;

use ledger::Pool;
use ledger::outbox::{Outbox, Outgoing};
use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::timeout;

use super::hooks::EngineHooks;
use crate::clock::{Clock, wall_ms};
use crate::network::{Links, StreamKind};

pub(crate) struct Broadcast {
    links: Links,
    pool: Arc<Pool>,
    clock: Clock,
    outbox: Mutex<Outbox>,
    /// Tells [`Self::run`] that the outbox's deadline is earlier now.
    hurried: Notify,
}

impl Broadcast {
    pub(crate) fn new(links: Links, pool: Arc<Pool>, clock: Clock) -> Self {
        Self { links, pool, clock, outbox: Mutex::new(Outbox::new(wall_ms())), hurried: Notify::new() }
    }

    /// Gives access to the outbox and the time, for what makes it send nothing.
    pub(crate) fn with<T>(&self, look: impl FnOnce(&mut Outbox, u64) -> T) -> T {
        look(&mut self.outbox.lock(), self.clock.now().monotonic_ms)
    }

    /// Gives the outbox an input, and sends what it then lets go.
    pub(super) fn turn<T>(&self, engine: &EngineHooks, input: impl FnOnce(&mut Outbox, u64) -> T) -> T {
        let mut send = |to: NetKey, outgoing: Outgoing| match outgoing {
            Outgoing::Frame(frame) => self.links.put_to(&to, StreamKind::Outbox, &frame.encode()),
            // On the other stream it would wait behind this node's own frames.
            Outgoing::Acknowledgement(it) => self.links.put_to(&to, StreamKind::Batches, &it.encode()),
        };
        let (output, has_candidates) = self.with(|outbox, now_ms| {
            let (deadline_ms, output) = (outbox.deadline_ms(), input(outbox, now_ms));
            let has_candidates = outbox.poll(&self.pool, &self.links.peers(), now_ms, &mut send);
            if outbox.deadline_ms() < deadline_ms {
                self.hurried.notify_one();
            }
            (output, has_candidates)
        });
        if has_candidates {
            (engine.pool_changed)();
        }
        output
    }

    /// Keeps the outbox's deadlines.
    pub(crate) async fn run(&self, engine: EngineHooks) {
        loop {
            match self.with(|outbox, now_ms| outbox.deadline_ms().saturating_sub(now_ms)) {
                0 => self.turn(&engine, |_, _| ()),
                wait_ms => _ = timeout(Duration::from_millis(wait_ms), self.hurried.notified()).await,
            }
        }
    }
}
