//! The engine's interface for other threads.

use std::sync::Arc;
use std::sync::mpsc::Sender;

use consensus::evidence::Evidence;
use consensus::{Committee, Core, CoreStatus, Duty, Input, PeerStatus, Timing, VerifiedMessage};
use ledger_types::ValidatorId;
use parking_lot::Mutex;

use super::event::EngineEvent;
use crate::clusters;
use crate::fault::Fault;
use crate::progress::CatchUpRate;
use crate::quota::Permit;

/// A copy of the core's state for other threads to read. The driver updates it after each turn.
#[derive(Clone, Debug)]
pub(super) struct Shown {
    pub(super) status: CoreStatus,
    /// The reachable validators, including this one.
    pub(super) heard: Vec<ValidatorId>,
    pub(super) evidence: Vec<Evidence>,
    /// Validators that lost their vote history.
    pub(super) doubtful: Vec<ValidatorId>,
    /// What the peers last reported about themselves.
    pub(super) peers: Vec<(ValidatorId, PeerStatus)>,
}

/// Catch-up progress, if this node is behind.
pub(super) type Going = Arc<Mutex<Option<CatchUpRate>>>;

impl Shown {
    pub(super) fn of(core: &Core) -> Self {
        Self {
            status: core.status(),
            heard: core.heard().collect(),
            evidence: core.evidence().copied().collect(),
            doubtful: core.doubtful().collect(),
            peers: core.peers().collect(),
        }
    }
}

/// The handle through which other threads notify the engine and read its state.
#[derive(Clone)]
pub(crate) struct EngineHandle {
    pub(super) inputs: Sender<EngineEvent>,
    pub(super) committee: Arc<Committee>,
    pub(super) shown: Arc<Mutex<Shown>>,
    pub(super) going: Going,
    /// The reason why the node could not vote at startup, if any.
    pub(super) doubt: Option<String>,
    pub(super) fault: Arc<Fault>,
}

impl EngineHandle {
    pub(crate) fn set_timing(&self, timing: Timing) {
        // Fails only if the driver has stopped.
        let _ = self.inputs.send(Input::Timing(timing).into());
    }

    /// Queues a peer's message. Until the message is handled, `permit` counts it against the peer's quota.
    pub(crate) fn take(&self, from: ValidatorId, message: VerifiedMessage, permit: Permit) {
        // Fails only if the driver has stopped.
        let _ = self.inputs.send(EngineEvent::Message { from, message: Box::new(message), permit });
    }

    /// Tells the driver that the pool has new batches.
    pub(crate) fn pool_changed(&self) {
        // Fails only if the driver has stopped.
        let _ = self.inputs.send(EngineEvent::PoolChanged);
    }

    pub(crate) fn status(&self) -> CoreStatus {
        self.shown.lock().status
    }

    /// Catch-up progress, if this node is behind.
    pub(crate) fn progress(&self) -> Option<CatchUpRate> {
        *self.going.lock()
    }

    /// What the peers last reported about themselves.
    pub(crate) fn peers(&self) -> Vec<(ValidatorId, PeerStatus)> {
        self.shown.lock().peers.clone()
    }

    /// How many more voting validators can fail, in the worst case, without breaking the quorum. `None` if there is
    /// already no quorum of voting validators.
    pub(crate) fn may_fail(&self) -> Option<usize> {
        let shown = self.shown.lock();
        let voting = shown.heard.iter().copied().filter(|id| !shown.doubtful.contains(id));
        self.committee.quorum().may_fail(voting)
    }

    /// The proofs of equivocation that the core has collected.
    pub(crate) fn evidence(&self) -> Vec<Evidence> {
        self.shown.lock().evidence.clone()
    }

    /// The fault that took the node out of consensus, if any.
    #[cfg(test)]
    pub(crate) fn fault(&self) -> Option<String> {
        self.fault.get()
    }

    /// Why the node is not participating in consensus: a fault, or a vote store that it cannot trust.
    pub(crate) fn refusal(&self) -> Option<String> {
        self.fault.get().or_else(|| {
            let own = self.why_not_voting()?;
            // Do not advise a rollback in a single-node network, since there are no peers to agree on one.
            let has_peers = self.committee.topology().validators().nth(1).is_some();
            Some(match self.too_many_forgot().filter(|_| has_peers) {
                Some(all) => format!("{own}. {all}"),
                None => own.to_owned(),
            })
        })
    }

    fn why_not_voting(&self) -> Option<&str> {
        let status = self.status();
        let lacks_origin =
            self.committee.origin().is_some_and(|origin| origin.height > status.decided_height);
        match status.duty {
            Duty::Observes | Duty::Forgot => Some(self.doubt.as_deref().unwrap_or(
                "peers have received votes from this node that pbft_consensus-01.lmdb does not contain, as \
                 after a restore",
            )),
            Duty::Follows if lacks_origin => Some(
                "this node still lacks the block to which its network rolled back (`dgt rollback`): it is \
                 fetching the blocks up to that one, and does not vote until it has them",
            ),
            Duty::Follows => Some(
                "this node has votes from a later epoch than its newest block: it is fetching the missing \
                 blocks",
            ),
            Duty::Votes | Duty::Asks | Duty::SilentUpTo(_) => None,
        }
    }

    /// Returns an explanatory message if a quorum is reachable but cannot finalize blocks because too many validators
    /// have lost their vote history.
    pub(crate) fn too_many_forgot(&self) -> Option<String> {
        let shown = self.shown.lock();
        let is_so = shown.status.is_quorum_heard && !shown.status.is_quorum_voting;
        is_so.then(|| too_few_vote(&shown.doubtful, &self.committee))
    }

    /// Why the node is not ready: either it refuses batches, or it is not voting yet. A rolling restart or restore
    /// moves on to the next node only after this returns `None`.
    pub(crate) fn not_ready(&self) -> Option<String> {
        let is_alone = self.committee.topology().validators().nth(1).is_none();
        self.takes_no_batches().or_else(|| match self.status().duty {
            Duty::Asks if !is_alone => {
                Some("this node has just started and is asking its peers for its last votes".to_owned())
            }
            Duty::SilentUpTo(view) => Some(format!(
                "this node accepts batches but does not vote yet: it may have lost votes up to view {view}, \
                 as after a restore. It votes again within seconds, or with the next block at the latest. Do \
                 not stop or restore another node before then"
            )),
            _ => None,
        })
    }

    /// Why the node is refusing batches: it is not participating in consensus, or no quorum is available.
    pub(crate) fn takes_no_batches(&self) -> Option<String> {
        self.refusal().or_else(|| {
            let unheard = {
                let shown = self.shown.lock();
                (!shown.status.is_quorum_heard).then(|| below_quorum(&shown.heard, &self.committee))
            };
            unheard.or_else(|| self.too_many_forgot())
        })
    }
}

/// The reason given when a quorum is reachable but too few validators are allowed to vote.
fn too_few_vote(doubtful: &[ValidatorId], committee: &Committee) -> String {
    let names: Vec<String> = doubtful.iter().map(ValidatorId::to_string).collect();
    format!(
        "Of {} validators, {} must vote (the quorum), but {} lost their vote history, so no block can become \
         final. Start any nodes that are down. \
         If this persists, too many nodes were restored at once: stop all nodes and run `dgt rollback` on \
         each, to a block that all of them have",
        committee.topology().validators().count(),
        committee.quorum().flat_quorum(),
        names.join(", ")
    )
}

/// Reports how many validators are reachable and how many a quorum needs. If there are several clusters, also names the
/// clusters that are short of votes.
pub(super) fn below_quorum(heard: &[ValidatorId], committee: &Committee) -> String {
    let quorum = committee.quorum();
    let topology = committee.topology();
    let count = topology.validators().count();
    let needed = quorum.flat_quorum();
    let until = match needed.saturating_sub(heard.len()) {
        0 => "enough of them are back".to_owned(),
        1 => "one more is back".to_owned(),
        more => format!("{more} more are back"),
    };
    let lacking =
        clusters::lacking(topology, |id| heard.contains(&id)).filter(|_| clusters::count(topology) > 1);
    let lacking = lacking.map(|lacking| format!("; {lacking}")).unwrap_or_default();
    format!(
        "{} of {count} validators are heard, but {needed} must vote (the quorum{lacking}): writes are \
         refused until {until}; reads continue",
        heard.len()
    )
}
