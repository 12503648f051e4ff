//! Answers the API's questions about the state of the node.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::{
    CatchingUp, FinalitySource, Link, LinkTraffic, LogLevels, NodeRole, NodeStatus, Offender, PeerReport,
    StatusSource, VotingState,
};
use ledger::reader::{FileUse, ReadError};
use ledger::{Ledger, Pool};
use ledger_types::Topology;
use ledger_types::certificate::Certificate;

use crate::clock::Clock;
use crate::engine::EngineHandle;
use crate::log::LogLevel;
use crate::network::{LinkState, Links};
use crate::progress::CatchUpRate;
use crate::votes;

pub(crate) struct EngineStatus {
    pub(crate) engine: EngineHandle,
    pub(crate) pool: Arc<Pool>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) quorum: u32,
    pub(crate) links: Links,
    pub(crate) clock: Clock,
}

impl EngineStatus {
    pub(crate) fn new(
        engine: EngineHandle,
        pool: Arc<Pool>,
        ledger: Arc<Ledger>,
        topology: &Topology,
        links: Links,
        clock: Clock,
    ) -> Self {
        Self { engine, pool, ledger, quorum: quorum(topology), links, clock }
    }
}

impl StatusSource for EngineStatus {
    fn status(&self) -> NodeStatus {
        let status = self.engine.status();
        let role = match (self.engine.refusal(), status.role) {
            (Some(_), _) => NodeRole::Observer,
            (None, consensus::Role::Leader) => NodeRole::Leader,
            (None, consensus::Role::Voter) => NodeRole::Validator,
        };
        let offender = |evidence: &consensus::evidence::Evidence| Offender {
            epoch: String::new(),
            evidence: String::new(),
            name: String::new(),
            validator: evidence.offender().to_string(),
            view: evidence.view().to_string(),
        };
        let peers: BTreeMap<_, _> = self.engine.peers().into_iter().collect();
        // Views start at 1. View 0 means that the peer has sent votes but no heartbeat yet.
        let told = |link: &LinkState| peers.get(&link.peer).filter(|peer| link.is_up && peer.view > 0);
        let link = |link: LinkState| Link {
            heartbeat: told(&link).map(|peer| PeerReport {
                final_height: peer.final_height,
                clock_offset_ms: peer.clock_offset_ms,
            }),
            validator: link.peer,
            endpoint: link.endpoint,
            is_up: link.is_up,
            trouble: link.trouble.map(|trouble| trouble.to_string()),
        };
        let (pool_batches, pool_bytes) = self.pool.size();
        let now = self.clock.now();
        NodeStatus {
            links: self.links.states().into_iter().map(link).collect(),
            time_ms: now.wall_ms,
            view: status.view,
            leader: status.leader,
            role,
            catching_up: self.engine.progress().map(catching_up),
            final_height: status.final_height,
            quorum: self.quorum,
            pool_batches,
            pool_bytes,
            pool_oldest_ms: self
                .pool
                .pending_since_ms()
                .map(|since_ms| now.monotonic_ms.saturating_sub(since_ms)),
            duty: match status.duty {
                consensus::Duty::Votes => VotingState::Votes,
                consensus::Duty::Asks => VotingState::Asks,
                consensus::Duty::Forgot => VotingState::Forgot,
                consensus::Duty::SilentUpTo(_) => VotingState::Silent,
                consensus::Duty::Follows => VotingState::Follows,
                consensus::Duty::Observes => VotingState::Observes,
            },
            following: None,
            seat: api::SeatStatus::default(),
            heard: status.heard,
            is_quorum_heard: status.is_quorum_heard,
            offenders: self.engine.evidence().iter().map(offender).collect(),
        }
    }

    fn fault(&self) -> Option<String> {
        self.engine.refusal().or_else(|| self.engine.too_many_forgot())
    }

    fn not_ready(&self) -> Option<String> {
        self.engine.not_ready()
    }

    fn traffic(&self) -> LinkTraffic {
        let totals = self.links.totals();
        LinkTraffic {
            sent_frames: totals.sent_frames,
            sent_bytes: totals.sent_bytes,
            received_frames: totals.received_frames,
            received_bytes: totals.received_bytes,
            dropped_frames: totals.dropped_frames,
        }
    }

    fn files(&self) -> Vec<FileUse> {
        files(&self.ledger)
    }

    fn disk_free_bytes(&self) -> Option<u64> {
        disk_free_bytes(&self.ledger)
    }
}

/// How many votes a decision needs.
pub(crate) fn quorum(topology: &Topology) -> u32 {
    u32::try_from(consensus::Quorum::new(topology.shape()).flat_quorum()).unwrap_or(u32::MAX)
}

pub(crate) fn files(ledger: &Ledger) -> Vec<FileUse> {
    let consensus = FileUse::of(ledger.consensus().file());
    ledger.reader().files().into_iter().chain([consensus]).collect()
}

pub(crate) fn disk_free_bytes(ledger: &Ledger) -> Option<u64> {
    let file = ledger.consensus().file();
    file.path().parent().and_then(|folder| ledger::store::free_bytes(folder).ok())
}

pub(crate) fn catching_up(progress: CatchUpRate) -> CatchingUp {
    // The cast saturates, and fractions do not matter here.
    let whole = |value: f64| value.round() as u64;
    CatchingUp {
        blocks_per_second: whole(progress.blocks_per_s),
        remaining_seconds: progress.remaining_s.map(whole),
    }
}

/// Finalizations from the archive in the vote store.
pub(crate) struct Certificates(pub(crate) Arc<Ledger>);

impl FinalitySource for Certificates {
    fn finalization(&self, height: u64) -> Result<Option<Certificate>, ReadError> {
        votes::finalization(self.0.consensus(), height)
    }
}

impl LogLevels for LogLevel {
    fn filter(&self) -> String {
        self.get()
    }

    fn set_filter(&self, filter: &str) -> Result<(), String> {
        self.set(filter)
    }
}
