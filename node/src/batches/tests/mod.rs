//! Tests of the admission pipeline, with a real ledger but no engine.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "tests")]

mod budgets;
mod clients;
mod collector;
mod encoding;
mod outbox;
mod peers;
mod reserve;
mod signatures;

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use genesis::Genesis;
use ledger::{BatchSource, Ledger, Pool};
use ledger_types::Protocol;
use parking_lot::Mutex;

use super::{Admission, Broadcast, EngineHooks, PeerIntake, Verifiers};
use crate::budget::Budgets;
use crate::clock::Clock;
use crate::network::Links;
use crate::testing;
use crate::usage::Accounts;

struct Bench {
    _directory: tempfile::TempDir,
    network: Genesis,
    ledger: Arc<Ledger>,
    pool: Arc<Pool>,
    usage: Arc<Accounts>,
    budgets: Arc<Budgets>,
    admission: Arc<Admission>,
    verifiers: Arc<Verifiers>,
    changed: Sender<()>,
    /// Receives a message whenever the engine would be notified of new batches.
    changes: Receiver<()>,
}

impl Bench {
    fn new() -> Self {
        Self::under(Protocol::NEWEST)
    }

    fn under(protocol: Protocol) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let network = testing::network_under(protocol, 4);
        let ledger = testing::ledger(directory.path(), &network);
        let pool = Arc::new(Pool::new());
        let (usage, budgets) = testing::accounts_and_budgets(directory.path(), &ledger);
        let admission =
            Admission::new(pool.clone(), ledger.reader(), Clock::start()).with_budgets(budgets.clone());
        let admission = Arc::new(admission.with_reserve(usage.clone()));
        let verifiers = Arc::new(Verifiers::start(|reason| panic!("{reason}")).unwrap());
        let (changed, changes) = channel();
        Self {
            _directory: directory,
            network,
            ledger,
            pool,
            usage,
            budgets,
            admission,
            verifiers,
            changed,
            changes,
        }
    }

    fn peers(&self, broadcast: Arc<Broadcast>) -> PeerIntake {
        PeerIntake::start(self.verifiers.clone(), self.admission.clone(), broadcast, self.hooks()).unwrap()
    }

    fn broadcast(&self, links: &Links) -> Arc<Broadcast> {
        Arc::new(Broadcast::new(links.clone(), self.pool.clone(), Clock::start()))
    }

    /// Hooks that simulate an engine.
    fn hooks(&self) -> EngineHooks {
        let changed = self.changed.clone();
        EngineHooks {
            pool_changed: Arc::new(move || _ = changed.send(())),
            fail: Arc::new(|reason| panic!("{reason}")),
        }
    }
}

/// Keeps all verifier threads busy until the returned sender is dropped.
fn occupy(verifiers: &Verifiers, source: BatchSource) -> Sender<()> {
    let (release, released) = channel::<()>();
    let released = Arc::new(Mutex::new(released));
    for _ in 0..std::thread::available_parallelism().unwrap().get() {
        let released = released.clone();
        verifiers.spawn(source, move || _ = released.lock().recv());
    }
    release
}

/// Drops a value and asserts that the drop does not wait for unfinished verification jobs.
fn stops(what: impl Send + 'static) {
    let (tell, stopped) = channel();
    std::thread::spawn(move || {
        drop(what);
        tell.send(())
    });
    stopped.recv_timeout(Duration::from_secs(20)).expect("shutdown should not wait for queued batches");
}
