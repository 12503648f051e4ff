//! What runs in a replica instead of the engine (docs/replicas.md).
//!
//! The thread `fetch` requests and verifies runs, while the thread `follow` executes and commits the previous
//! one. Batches of clients are forwarded to a source.

mod apply;
mod certificates;
mod forward;
mod pending;
mod status;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::sync_channel;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::Pipeline;
use genesis::Genesis;
use ledger::Ledger;
use tokio::sync::watch;

use crate::fault::Fault;
use crate::role::{RoleServices, RunningRole};
use crate::runs::{ChainSource, Cursor, RunReader, RunVerifier};
use crate::thread::{self, Joined};

/// How long a request waits for a new block. Each answer also confirms that the replica is current, and along a
/// chain of replicas these delays add up.
const POLL: Duration = Duration::from_secs(2);

pub(crate) struct Follower {
    fault: Arc<Fault>,
    stopped: Arc<AtomicBool>,
    _thread: Joined,
}

impl Follower {
    pub(crate) fn start(
        ledger: &Arc<Ledger>,
        genesis: &Genesis,
        sources: &[ChainSource],
        pipeline: Arc<Pipeline>,
    ) -> Result<(Box<dyn RunningRole>, RoleServices)> {
        let fault = Arc::new(Fault::none());
        let on_panic = {
            let fault = fault.clone();
            move |reason| fault.set_fatal(reason)
        };
        let head = ledger.head();
        let block_0 = ledger.reader().block_id(0)?.context("the ledger has no genesis block")?;
        let cursor = Cursor { height: head.height, block: head.id };
        let mut reader = RunReader::new(sources, RunVerifier::new(genesis, &block_0), cursor)?;
        let pending = Arc::new(pending::ForwardedBatches::new(ledger.reader()));
        let status = Arc::new(status::FollowerStatus::new(ledger.clone(), genesis, sources, fault.clone())?);
        let (head_sender, head) = watch::channel(head.height);
        let stopped = Arc::new(AtomicBool::new(false));
        let applier = apply::Applier {
            ledger: ledger.clone(),
            certificates: certificates::CertificateWriter::open(ledger.clone(), genesis.lineage.origin())?,
            pending: pending.clone(),
            status: status.clone(),
            head: head_sender,
            pipeline,
            fault: fault.clone(),
            stopped: stopped.clone(),
        };

        let (sender, fetched) = sync_channel(0);
        // Never joined: it may be waiting for a source, and it holds none of the ledger's files.
        let fetch = move |(): &()| while sender.send(reader.fetch(POLL)).is_ok() {};
        thread::spawn("fetch", (), fetch, on_panic.clone()).context("starting a thread")?;
        let thread =
            Joined::spawn("follow", on_panic, move || applier.run(&fetched)).context("starting a thread")?;
        let intake = Arc::new(forward::Forwarder::new(sources, pending, status.clone()));
        Ok((Box::new(Self { fault, stopped, _thread: thread }), RoleServices { intake, head, status }))
    }
}

impl RunningRole for Follower {
    fn fault(&self) -> &Arc<Fault> {
        &self.fault
    }

    fn disconnect(&self) {
        self.stopped.store(true, Ordering::Relaxed);
    }

    fn stop(self: Box<Self>) {}
}

impl Drop for Follower {
    fn drop(&mut self) {
        // The thread is joined next.
        self.disconnect();
    }
}
