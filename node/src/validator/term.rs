//! A term is a node's activity during one epoch: either voting or following. Threads that outlive an epoch access the
//! current term through a handle.

use std::sync::{Arc, OnceLock};

use api::Offender;
use consensus::Committee;
use tokio::sync::watch;

use super::signatures::{Remembering, Tables};
use crate::batches::EngineHooks;
use crate::engine::EngineHandle;
use crate::fault::Fault;
use crate::network::Handover;
use crate::role::RoleServices;
use crate::runs::LinkedSource;

pub(crate) struct Term {
    pub(super) committee: Arc<Committee>,
    pub(super) verifier: Remembering<Tables>,
    pub(super) activity: Activity,
    /// Set if the engine has lost its vote key, and a follower copies the blocks instead.
    pub(super) stand_in: OnceLock<Arc<LinkedSource>>,
}

pub(crate) enum Activity {
    Votes {
        engine: EngineHandle,
        /// Validators of this epoch that equivocated in an earlier one.
        earlier_offenders: Vec<Offender>,
    },
    Follows {
        services: RoleServices,
        source: Arc<LinkedSource>,
        /// `None` unless this node has left the committee.
        handover: Option<Handover>,
        /// Whether this node has to catch up before it may take a seat, as after a restore.
        is_restrained: bool,
    },
}

/// A handle to the current term. Cheap to clone.
#[derive(Clone)]
pub(crate) struct CurrentTerm {
    terms: watch::Receiver<Arc<Term>>,
    fault: Arc<Fault>,
}

impl Term {
    pub(crate) fn new(committee: Arc<Committee>, activity: Activity) -> Arc<Self> {
        Arc::new(Self {
            verifier: Remembering::new(Tables::new(&committee), &committee),
            committee,
            activity,
            stand_in: OnceLock::new(),
        })
    }

    /// What waits for the peers' runs, unless that is the engine.
    pub(super) fn source(&self) -> Option<&LinkedSource> {
        match &self.activity {
            Activity::Votes { .. } => self.stand_in.get().map(Arc::as_ref),
            Activity::Follows { source, .. } => Some(source),
        }
    }

    pub(super) fn engine(&self) -> Option<&EngineHandle> {
        match &self.activity {
            Activity::Votes { engine, .. } => Some(engine),
            Activity::Follows { .. } => None,
        }
    }
}

impl CurrentTerm {
    pub(crate) fn new(terms: watch::Receiver<Arc<Term>>, fault: Arc<Fault>) -> Self {
        Self { terms, fault }
    }

    pub(super) fn get(&self) -> Arc<Term> {
        self.terms.borrow().clone()
    }

    /// Waits until the node has reached `epoch` or is shutting down.
    pub(super) async fn reached(&self, epoch: u64) {
        let _ = self.terms.clone().wait_for(|term| term.committee.epoch() >= epoch).await;
    }

    /// Waits until another term has followed this one.
    pub(super) async fn replaced(&self, term: &Arc<Term>) -> Result<(), &'static str> {
        let mut terms = self.terms.clone();
        terms
            .wait_for(|current| !Arc::ptr_eq(current, term))
            .await
            .map(drop)
            .map_err(|_| "the node is stopping")
    }

    pub(super) fn pool_changed(&self) {
        self.get().engine().inspect(|engine| engine.pool_changed());
    }

    /// Shuts the process down gracefully after a fatal error.
    pub(super) fn fail(&self, reason: String) {
        self.fault.set_fatal(reason);
        // This wakes the driver, which then checks for faults.
        self.pool_changed();
    }

    /// The callbacks for batch admission.
    pub(crate) fn hooks(&self) -> EngineHooks {
        let changed = self.clone();
        let failing = self.clone();
        EngineHooks {
            pool_changed: Arc::new(move || changed.pool_changed()),
            fail: Arc::new(move |reason| failing.fail(reason)),
        }
    }
}
