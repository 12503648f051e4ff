//! The plan for a simulation run: plain data, generated from a seed.

use consensus::Timing;
use serde::{Deserialize, Serialize};

use super::arbitrators::BadArbitrators;
use super::batches::Flaw;
use super::clients::Client;
use super::clock::ClockPlan;
use super::crypto::Signatures;
use super::limits::Limits;
use super::membership::Membership;
use super::network::NetworkPlan;
use super::processors::External;
use super::roster::Roster;
use crate::byzantine::Casting;

/// The fault model: the bounds on the number of faulty validators. Of `n` nodes or clusters, `f(n) = floor((n-1)/3)`
/// may be faulty.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Model {
    /// No faulty validators.
    Honest,
    /// At most `f(N)` of all `N` nodes are faulty, regardless of which clusters they are in.
    M1,
    /// At most `f(C)` of the `C` clusters are entirely faulty. Every other cluster has at most `f(n)` faulty nodes,
    /// where `n` is its size.
    M2,
    /// More faulty validators than M1 and M2 allow. Forks are expected.
    Beyond,
}

impl Model {
    pub const ALL: [Self; 4] = [Self::Honest, Self::M1, Self::M2, Self::Beyond];

    /// The model's name, as used in reports and on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Honest => "honest",
            Self::M1 => "m1",
            Self::M2 => "m2",
            Self::Beyond => "beyond",
        }
    }
}

/// A fixed sequence of faults in an otherwise healthy, idle network. The outcome is predictable, so the checks are
/// stricter than in other scenarios.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Drill {
    /// All nodes are restored from backups, one after the other.
    Restore,
    /// All nodes move to other machines at about the same time.
    Move,
    /// A machine is rolled back to a snapshot taken several restarts ago, and recovers. Later it restarts while another
    /// node is down.
    Rollback,
    /// A record is damaged, so the operator restarts the node and declares that its vote store was restored. Later the
    /// node restarts normally.
    Damage,
    /// A validator becomes faulty after a long pause. As leader, it backdates its block to 1 ms after the parent's
    /// time.
    Backdating,
}

impl Drill {
    /// How long a node may take to recover from a fault.
    pub(super) const RECOVERY_MS: u64 = 10_000;

    /// The drill's name, as printed in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Restore => "restore",
            Self::Move => "move",
            Self::Rollback => "rollback",
            Self::Damage => "damage",
            Self::Backdating => "backdating",
        }
    }
}

/// A faulty validator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Role {
    /// The node's index in the whole network, not within its cluster.
    pub node: usize,
    pub casting: Casting,
    /// When the node becomes faulty. It is honest until then.
    pub begin_ms: u64,
}

/// A fault that affects one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mishap {
    pub at_ms: u64,
    pub node: usize,
    pub trouble: Trouble,
    /// How long the node stays down, if the fault stops it.
    pub down_ms: u64,
}

/// The kinds of node faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Trouble {
    /// The process is killed, which loses unsynced writes to the vote store.
    Killed,
    /// The machine loses power. Unsynced writes to both the vote store and the block store are lost.
    PowerLost,
    /// The machine is gone for good.
    Destroyed,
    /// The next write finds the disk full. The process stops, and starts again when there is room.
    NoRoom,
    /// The next sync fails, and its data may or may not be written. The process stops.
    SyncFails,
    /// One bit flips in a stored record, then the machine loses power. On startup the node detects the damage. It signs
    /// nothing until its operator restarts it and declares that its vote store was restored.
    BitFlips,
    /// The node's files are copied while it runs.
    Copied,
    /// The node is stopped, its files are copied, and it is restarted, as for an offline backup.
    CopiedAtRest,
    /// The copied files are restored, except for `vote-generation`. If the copy was made while the node was stopped,
    /// the node can detect at startup that the files are old.
    Restored,
    /// The copy is restored on a new machine that has the keys but not the `vote-generation` file.
    RestoredElsewhere,
    /// The copy is restored together with `vote-generation`, as new files. Use it only where an honest node keeps the
    /// node's later votes, or where the others go on without it (SPEC 3.14).
    RestoredWithKeys,
    /// The node is stopped, and starts on another machine with copies of all its files.
    Moved,
    /// Only the vote store is restored from the copy.
    VotesRestored,
    /// Only the block store is restored from the copy.
    BlocksRestored,
    /// The copy is restored together with `vote-generation`. The node cannot detect this at startup, so it counts as
    /// faulty from now on, except in a drill (a fixed sequence of faults).
    MachineRolledBack,
    /// `vote-generation` is lost and the process is killed. The vote history stays complete.
    FileLost,
}

/// The delays of a node's disk and executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Slowness {
    /// The maximum duration of a normal (not slow) vote store sync.
    pub sync_ms: u64,
    /// The share of syncs and executions that are slow, per mille.
    pub slow_permille: u64,
    /// The maximum duration of a slow sync or execution.
    pub slow_sync_ms: u64,
    /// The maximum duration of a normal block execution. Slow executions use `slow_sync_ms` instead.
    pub execution_ms: u64,
    /// The longest time from a commit to the sync of the block store.
    pub chain_sync_ms: u64,
}

/// The load from clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Load {
    /// The number of batches submitted before the faults end.
    pub batches: u64,
    /// The maximum interval between two consecutive batches.
    pub every_ms: u64,
    /// The share of nodes, in thousandths, that receive each batch directly from the client.
    pub reach_permille: u64,
    /// Whether pools forward batches to each other. If not, some nodes must request missing entries.
    pub is_gossiped: bool,
}

/// A hostile client with one key. It does not stop when the other faults end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Flood {
    /// In each round, the client posts one batch with each of these flaws.
    pub flaws: Vec<Flaw>,
    pub every_ms: u64,
}

/// Lets serde serialize [`Timing`] as part of a scenario.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Timing", deny_unknown_fields)]
struct TimingFields {
    delta_ms: u64,
    delta_max_ms: u64,
    execution_ms: u64,
    #[serde(default)]
    processor_ms: u64,
    drift_ms: u64,
    #[serde(default)]
    linger_ms: Option<u64>,
    #[serde(default = "default_block_interval_ms")]
    block_interval_ms: u64,
    #[serde(default)]
    relays: bool,
    #[serde(default)]
    compacts: bool,
}

fn default_block_interval_ms() -> u64 {
    Timing::LAN.block_interval_ms
}

/// The plan for one simulation run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    /// Determines all random choices in the run. The fields below are also derived from it, unless the scenario was
    /// shrunk or edited.
    pub seed: u64,
    /// The sizes of the clusters in the first epoch.
    pub shape: Vec<usize>,
    pub model: Model,
    pub cast: Vec<Role>,
    #[serde(with = "TimingFields")]
    pub timing: Timing,
    pub network: NetworkPlan,
    /// One plan per node.
    pub clocks: Vec<ClockPlan>,
    pub slowness: Slowness,
    /// Ordered by time.
    pub mishaps: Vec<Mishap>,
    pub drill: Option<Drill>,
    pub load: Load,
    /// The time at which all faults end for good. From then on there are no lost messages, partitions or crashes,
    /// although a few clocks may stay wrong.
    pub heal_ms: u64,
    /// How many blocks must be committed before the run may end.
    pub least_blocks: u64,
    pub signatures: Signatures,
    #[serde(default)]
    pub membership: Membership,
    #[serde(default)]
    pub flood: Option<Flood>,
    /// How long a node needs for each message of an honest peer, in microseconds. Later messages wait meanwhile.
    #[serde(default)]
    pub message_us: u64,
    /// The longest time between two fresh reads, if there are any.
    #[serde(default)]
    pub reads_ms: Option<u64>,
    /// Needs `timing.processor_ms`.
    #[serde(default)]
    pub external: Option<External>,
    /// Needs `timing.relays`.
    #[serde(default)]
    pub arbitrators: Option<BadArbitrators>,
    /// Those that call an external family need `external`.
    #[serde(default)]
    pub clients: Vec<Client>,
    /// When the members change the definitions of all external families and contracts.
    #[serde(default)]
    pub redefined_ms: Option<u64>,
    /// Without them, links are infinitely fast and the outbox is not used.
    #[serde(default)]
    pub limits: Option<Limits>,
}

impl Scenario {
    pub fn size(&self) -> usize {
        self.shape.iter().sum::<usize>() + self.membership.newcomers
    }

    /// A bit mask of the nodes that are faulty at some point, including those whose machine is rolled back.
    pub fn liars(&self) -> u64 {
        let rolled_back = self.mishaps.iter().filter(|it| it.trouble == Trouble::MachineRolledBack);
        // In a drill, a rolled-back node does not count as faulty, because it learns of the rollback before it signs
        // anything: every peer has seen the incarnations that the rollback erased.
        let rolled_back = rolled_back.filter(|_| self.drill.is_none());
        let nodes = self.cast.iter().map(|role| role.node).chain(rolled_back.map(|it| it.node));
        nodes.fold(0, |set, node| set | 1 << node)
    }

    /// The honest nodes that are not required to participate after the faults end, because their vote history is lost
    /// or their clock stays inaccurate.
    pub fn absent(&self) -> u64 {
        let is_lost = |(_, trouble): &(usize, Trouble)| {
            matches!(
                trouble,
                Trouble::BitFlips
                    | Trouble::Destroyed
                    | Trouble::Restored
                    | Trouble::RestoredElsewhere
                    | Trouble::RestoredWithKeys
                    | Trouble::Moved
                    | Trouble::VotesRestored
                    | Trouble::BlocksRestored
            )
        };
        // In a drill, every restored node resumes voting, so none counts as absent.
        let lost = self.troubles().filter(is_lost).filter(|_| self.drill.is_none());
        let set = lost.fold(0, |set, (node, _)| set | 1u64 << node);
        let limit = i64::try_from(self.timing.drift_ms / 2).unwrap_or(i64::MAX);
        let is_wrong =
            |clock: &ClockPlan| clock.jumps.last().map_or(clock.skew_ms, |(_, error)| *error).abs() > limit;
        let wrong = self.clocks.iter().enumerate().filter(|(_, clock)| is_wrong(clock));
        wrong.fold(set, |set, (node, _)| set | 1 << node)
    }

    /// The honest nodes that must make progress after the faults end.
    pub fn live(&self) -> u64 {
        let all = (0..self.size()).fold(0u64, |set, node| set | 1 << node);
        all & !self.liars() & !self.absent() & !self.membership.dead
    }

    /// Whether progress is required after the faults end: M1 or M2 holds, and the live nodes are a quorum.
    pub fn must_progress(&self) -> bool {
        self.live_epochs() > self.membership.changes.len()
    }

    /// Whether every committee stays within fault model M1 or M2.
    pub fn is_safe(&self) -> bool {
        let liars = self.liars();
        self.rosters().iter().map(Roster::arithmetic).all(|it| it.is_m1(liars) || it.is_m2(liars))
    }
}
