//! The follower, which takes the place of the engine in a replica (docs/operate/replicas.md).
//!
//! The `fetch` thread requests and verifies the next run while the `follow` thread executes and commits the previous
//! one. Client batches are forwarded to a source.
//!
//! A replica has the same ledger and REST interface as a validator. The follower replaces engine, links and pool, and
//! `role` is the interface that both implement. A node without a seat follows in the same way.
//!
//! `fetch` asks the sources in turn. `runs` checks certificate, headers, entries and receipts, and is the only code
//! that creates a `VerifiedRun`. `dgt archive` and `dgt feed` use the same reader.
//!
//! `follow` first syncs a run's certificate and the floor to the vote store. It then executes the blocks and commits
//! them, at the latest whenever they take 32 MiB. At most two runs are in memory.

mod apply;
mod certificates;
mod forward;
mod fresh;
mod pending;
mod status;

pub(crate) use certificates::{CertificateWriter, guard_older_votes, warn_of_unvoted};

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::sync_channel;
use std::time::Duration;

use anyhow::{Context as _, Result};
use ledger::Pool;

use crate::exposure::CHOOSE_LOGIN;
use crate::role::{RoleContext, RoleServices, RunningRole};
use crate::runs::{ChainSource, Cursor, Fetched, LinkedSource, RunReader, RunVerifier};
use crate::thread::{self, Joined};

/// How long a long poll waits for a new block. The wait is short so that responses arrive often, because each response
/// also confirms that the replica is up to date. When replicas follow other replicas, every hop delays that
/// confirmation.
const POLL: Duration = Duration::from_secs(2);

pub(crate) struct Follower {
    stopped: Arc<AtomicBool>,
    _thread: Joined,
}

impl Follower {
    /// Starts the threads. A joining or leaving node passes `linked`; the follower then stops at the end of the current
    /// epoch.
    pub(crate) fn start(
        context: RoleContext,
        sources: &[ChainSource],
        linked: Option<(Arc<LinkedSource>, Arc<Pool>)>,
    ) -> Result<(Self, RoleServices)> {
        let RoleContext {
            ledger,
            epochs,
            lineage,
            head: head_sender,
            pipeline,
            usage,
            fault,
            checkpoint,
            credentials,
            ..
        } = context;
        let may_log_in = credentials.is_some();
        let credentials = credentials.unwrap_or_default();
        let (links, pool) = linked.unzip();
        let on_panic = {
            let fault = fault.clone();
            move |reason| fault.set_fatal(reason)
        };
        let head = ledger.head();
        let cursor = Cursor { height: head.height, block: head.id };
        let names =
            sources.iter().map(ToString::to_string).chain(links.is_some().then(|| "links".to_owned()));
        let mut reader = RunReader::with_links(
            sources,
            &credentials,
            links,
            RunVerifier::new(&lineage, &epochs.current()),
            cursor,
        )?
        .through(checkpoint)
        .refusing_outdated();
        let pending = Arc::new(pending::ForwardedBatches::new(ledger.reader()));
        let status =
            Arc::new(status::FollowerStatus::new(ledger.clone(), epochs, names, checkpoint, fault.clone())?);
        let stopped = Arc::new(AtomicBool::new(false));
        let applier = apply::Applier {
            ledger: ledger.clone(),
            certificates: CertificateWriter::open(ledger.clone(), lineage.origin())?,
            pending: pending.clone(),
            pool,
            status: status.clone(),
            head: head_sender,
            pipeline,
            usage,
            fault,
            stopped: stopped.clone(),
        };

        let (sender, fetched) = sync_channel(0);
        // This thread is never joined: it may be waiting for a source, and it holds none of the ledger's files.
        let fetch =
            move |(): &()| while sender.send(explain_lockout(reader.fetch(POLL), may_log_in)).is_ok() {};
        thread::spawn("fetch", (), fetch, on_panic.clone()).context("starting a thread")?;
        let thread =
            Joined::spawn("follow", on_panic, move || applier.run(&fetched)).context("starting a thread")?;
        let intake = Arc::new(forward::Forwarder::new(
            sources,
            &credentials,
            lineage.current(),
            pending,
            status.clone(),
        ));
        let fresh = Arc::new(fresh::SourceRounds {
            targets: intake.targets.clone(),
            status: status.clone(),
            network: lineage.current(),
            first: Arc::default(),
        });
        Ok((Self { stopped, _thread: thread }, RoleServices { intake, status, fresh }))
    }
}

/// A token in the credentials file does not help a node that may not log in, so the error names what does.
fn explain_lockout(mut fetched: Fetched, may_log_in: bool) -> Fetched {
    if fetched.is_locked_out
        && !may_log_in
        && let Err(reason) = &mut fetched.result
    {
        *reason = format!(
            "{reason}. api.login is not set on this node, so it sends no token. If the source requires one, \
             {CHOOSE_LOGIN}, and restart this node"
        );
    }
    fetched
}

impl RunningRole for Follower {
    fn disconnect(&self) {
        self.stopped.store(true, Ordering::Relaxed);
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        // Signal the thread to stop; dropping `_thread` then joins it.
        self.disconnect();
    }
}
