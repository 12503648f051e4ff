//! Runs a node that has keys: a validator, a node that is joining the committee, or one that has left it.
//!
//! The links, the pool and admission last as long as the process. The component that adds blocks lasts for only one
//! epoch (a [`Term`]), and the [`Supervisor`] replaces it at each boundary. That component is the engine if the
//! committee lists one of this node's vote keys, and a follower otherwise.
//!
//! # A change of the committee
//!
//! The committee is a value in the state (docs/operate/membership.md), and SPEC 3.16 has the rules for replacing it. A
//! *change* is a modification of it on which the members vote, and a *newcomer* is a node that a change brings in.
//!
//! 1. The members accept a change, in `txfamilies::settings`. It waits in the state.
//! 2. All nodes accept links from its newcomers (`roster`).
//! 3. The newcomers send READY once they have the blocks and the links. Then the other nodes of the next committee do
//!    (`declarer`).
//! 4. The READY that completes a quorum replaces the committee, in `txfamilies::topology`. Execution puts the new
//!    committee's hash into the header, which makes the block a boundary.
//! 5. Consensus builds nothing on that block. Its commit is the last effect of the core.
//! 6. The engine stops, which syncs the block. A new one starts on the ledger's head, as after a crash. A node without
//!    a seat gets a follower instead (`supervisor`).
//!
//! Links, pool and REST keep running meanwhile. They reach the current engine through `term`.

mod agent_watch;
mod announcements;
mod backlogs;
mod declarer;
pub(crate) mod founder;
mod fresh;
mod history;
pub(crate) mod inbox;
mod offenders;
pub(crate) mod reached;
mod readiness;
mod reports;
mod room_watch;
mod roster;
mod seat;
mod service_watch;
mod services;
mod shared;
mod signatures;
mod supervisor;
pub(crate) mod term;
mod turnout;
mod voters;

use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};

use anyhow::{Context as _, Result};
use consensus::store::Operator;
use ledger_types::PrivateKey;
use ledger_types::topology::NetKey;
use tokio_util::sync::CancellationToken;

use crate::batches::{ClientIntake, PeerIntake, Verifiers};
use crate::config::Settings;
use crate::home::Home;
use crate::home::identity::Beginning;
use crate::home::node_keys::ed25519;
use crate::home::peers::listen_address;
use crate::network::{self, Links};
use crate::role::{RoleContext, RoleServices, RunningRole};
use crate::thread::{self, Joined};
use founder::Launch;
use fresh::ValidatorRounds;
use inbox::PeerInbox;
use readiness::Readiness;
use room_watch::{FileLimits, watch_room};
use service_watch::watch_service;
use services::{ValidatorIntake, ValidatorStatus};
use shared::ValidatorContext;
use supervisor::{Supervisor, Wakeup};
#[cfg(doc)]
use term::Term;

pub(crate) struct RunningValidator {
    recovered_height: u64,
    /// Cancelling this token shuts down the links. `None` if the node has no network port.
    network: Option<CancellationToken>,
    links: (NetKey, Links),
    wake: SyncSender<Wakeup>,
    _supervisor: Joined,
}

impl RunningValidator {
    /// Must be called within a tokio runtime.
    pub(crate) fn start(
        role: RoleContext,
        net_key: PrivateKey,
        home: &Home,
        settings: &Settings,
        operator: Operator,
        beginning: Beginning,
    ) -> Result<(Self, RoleServices)> {
        let public = NetKey(ed25519(&net_key)?);
        let network_id = role.lineage.current();
        let port = listen_address(settings, &role.epochs.current().topology)?
            .map(|address| network::Config { network_id, net_key, transport: settings.transport, address });
        let launch = match beginning {
            Beginning::Nothing => founder::examine(&role, home, settings, public, port.clone(), operator)?,
            Beginning::Network | Beginning::NetworkAndKeys => Launch { operator, rejoins: false },
        };
        let (links, network) = port.map(network::open).transpose()?.unzip();
        let context =
            Arc::new(ValidatorContext::new(role, links.unwrap_or_else(Links::none), public, home, settings));
        let mut head = context.role.head.subscribe();
        let mut served = context.role.processors.served();
        let supervisor = Supervisor::start(context.clone(), &launch)?;
        let term = supervisor.term();
        let on_panic = {
            // Capture only `fault`, not the whole context. Threads that are never joined hold this closure, and would
            // otherwise keep the ledger's files open.
            let fault = context.role.fault.clone();
            move |reason| fault.set_fatal(reason)
        };

        let verifiers = Arc::new(Verifiers::start(on_panic.clone())?);
        let (broadcast, hooks) = (context.broadcast.clone(), term.hooks());
        thread::spawn_task("outbox", async move { broadcast.run(hooks).await }, on_panic.clone());
        let network = match network {
            None => None,
            Some(network) => {
                let batches = PeerIntake::start(
                    verifiers.clone(),
                    context.admission.clone(),
                    context.broadcast.clone(),
                    term.hooks(),
                )?;
                let (links, reports) = (context.links.clone(), context.reports.clone());
                let inbox =
                    PeerInbox::new(term.clone(), batches, context.role.clone(), links.clone(), reports);
                let (role, term) = (context.role.clone(), term.clone());
                let lacks_quorum = {
                    let (term, links) = (term.clone(), links.clone());
                    move || voters::lacks_quorum(&term.get(), &links)
                };
                let (limits, ledger) = (FileLimits::of(settings), role.ledger.clone());
                let vitals = network::measure_vitals(
                    links.own_vitals.clone(),
                    move || links.count(),
                    move || voters::hidden_abstention(&role, term.get().engine()?),
                    lacks_quorum,
                    move || limits.map_room(&ledger),
                    context.role.pipeline.clone(),
                    home.data(),
                );
                thread::spawn_task("vitals", vitals, on_panic.clone());
                Some(network.start(inbox, on_panic.clone()))
            }
        };
        let pool = ClientIntake::start(verifiers, context.client_admission(&term))?;
        thread::spawn_task("room", watch_room(context.clone(), term.clone()), on_panic.clone());
        thread::spawn_task("service", watch_service(context.clone(), term.clone()), on_panic.clone());
        let readiness = Arc::new(Readiness::new(context.clone()));
        let links = (public, context.links.clone());
        let services = RoleServices {
            fresh: Arc::new(ValidatorRounds {
                term: term.clone(),
                reports: context.reports.clone(),
                next_at: tokio::time::Instant::now().into(),
            }),
            intake: Arc::new(ValidatorIntake { readiness: readiness.clone(), term: term.clone(), pool }),
            status: Arc::new(ValidatorStatus { context, readiness, term }),
        };

        let (wake, wakeups) = sync_channel(1);
        let on_change = wake.clone();
        let report_changes = async move {
            while tokio::select! { it = head.changed() => it, it = served.changed() => it }.is_ok() {
                // If the queue is full, the supervisor is about to look anyway.
                let _ = on_change.try_send(Wakeup::Changed);
            }
        };
        thread::spawn_task("commits", report_changes, on_panic.clone());
        let recovered_height = supervisor.recovered_height();
        let thread = Joined::spawn("epochs", on_panic, move || supervisor.run(&wakeups))
            .context("starting a thread")?;
        Ok((Self { recovered_height, network, links, wake, _supervisor: thread }, services))
    }
}

impl RunningRole for RunningValidator {
    fn recovered_height(&self) -> u64 {
        self.recovered_height
    }

    fn links(&self) -> Option<(NetKey, Links)> {
        Some(self.links.clone())
    }

    fn disconnect(&self) {
        self.network.iter().for_each(CancellationToken::cancel);
    }
}

impl Drop for RunningValidator {
    fn drop(&mut self) {
        // The thread is joined afterwards, when `_supervisor` is dropped. Sending fails only if the thread has already
        // ended.
        let _ = self.wake.send(Wakeup::Stop);
    }
}
