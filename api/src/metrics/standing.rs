//! Metrics of the node's current state, read at scrape time.

use std::sync::atomic::AtomicU64;

use dgt_api_types::{ObstacleKind, VotingState};
use ledger::Reader;
use ledger::reader::FileUse;
use ledger_types::Topology;
use procfs_core::FromRead as _;
use procfs_core::process::StatM;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::{Registry, Unit};

use super::common::{PREFIX, ValidatorLabels};
use super::processors;
use crate::node::processors::families;
use crate::node::status::{Link, LinkTraffic, NodeDescription, NodeStatus, StatusSource};

/// The node's state at the time of a scrape.
struct NodeState {
    status: NodeStatus,
    traffic: LinkTraffic,
    height: u64,
    base: Option<u64>,
    ids_height: Option<u64>,
    query_height: Option<u64>,
    validators: usize,
    disk_free_bytes: Option<u64>,
}

/// A metric's name (without the prefix), its help text, and a function that reads its value.
type Read<T> = (&'static str, &'static str, fn(&NodeState) -> T);

const GAUGES: &[Read<u64>] = &[
    ("head_height", "Height of the newest readable block", |it| it.height),
    ("base_height", "Height of the newest block that the node no longer has; 0 if it has all", |it| {
        it.base.unwrap_or(0)
    }),
    ("ids_height", "Height of the newest block in the id log", |it| {
        it.ids_height.unwrap_or(0).min(it.height)
    }),
    ("final_height", "Height of the highest block known to be final", |it| {
        it.status.final_height.max(it.height)
    }),
    ("lag_blocks", "Final blocks not yet readable on this node", |it| it.status.lag(it.height)),
    ("query_height", "Newest block height in the SQL file; 0 if unavailable", |it| {
        it.query_height.unwrap_or(0)
    }),
    ("view", "Current consensus view", |it| it.status.view),
    ("ready", "Whether a write to this node can be committed", |it| it.status.not_ready().is_none().into()),
    ("fault", "Whether a fault keeps the node out of the network", |it| it.status.fault().is_some().into()),
    ("pool_batches", "Batches in the pool", |it| it.status.pool_batches as u64),
    ("links", "Links to other validators, whether established or not", |it| it.status.links.len() as u64),
    ("links_up", "Established links to other validators", |it| it.status.peers().count() as u64),
    ("validators", "Validators in the network", |it| it.validators as u64),
    ("quorum", "Votes needed for a decision", |it| it.status.quorum.into()),
    ("offenders", "Validators with a proven equivocation", |it| it.status.offenders.len() as u64),
];

/// Reported by every node that the committee lists, even if it lacks its vote key.
const VOTES: Read<u64> = ("votes", "Whether the node can vote now", |it| {
    let may_vote = matches!(it.status.duty, VotingState::Votes | VotingState::Silent);
    (may_vote && it.status.why_not_voting.is_none()).into()
});

/// Gauges that only validators report. On a replica, their values would trigger false alerts.
const VALIDATOR_GAUGES: &[Read<u64>] = &[
    VOTES,
    ("validators_voting", "Validators heard recently that can vote now", |it| it.status.voting as u64),
    ("validators_may_fail", "How many more validators may fail, whichever they are", |it| {
        it.status.may_fail.unwrap_or(0) as u64
    }),
    ("validators_heard", "Validators heard recently, including this one", |it| it.status.heard as u64),
    ("quorum_heard", "Whether the validators heard recently form a quorum", |it| {
        it.status.is_quorum_heard.into()
    }),
];

/// Sizes in bytes. A size is omitted if the operating system does not report it.
const SIZES: &[Read<Option<u64>>] = &[
    ("pool", "Size of the batches in the pool", |it| Some(it.status.pool_bytes as u64)),
    ("disk_free", "Free space on the disk with the ledger's files", |it| it.disk_free_bytes),
    ("memory", "Resident memory of the process", |_| memory_bytes()),
    ("memory_limit", "Memory limit of the process", |_| ledger::memory::limit_bytes()),
];

const COUNTERS: &[Read<u64>] = &[
    ("network_sent_frames", "Frames sent to other validators", |it| it.traffic.sent_frames),
    ("network_sent_bytes", "Bytes sent to other validators", |it| it.traffic.sent_bytes),
    ("network_received_frames", "Frames received from other validators", |it| it.traffic.received_frames),
    ("network_received_bytes", "Bytes received from other validators", |it| it.traffic.received_bytes),
    ("network_dropped_frames", "Frames dropped because a validator was too slow", |it| {
        it.traffic.dropped_frames
    }),
];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct FileLabels {
    file: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ObstacleLabels {
    kind: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct NodeLabels {
    validator: String,
    name: String,
    network_id: String,
    version: &'static str,
}

/// Returns the current metrics. They are rebuilt for each scrape, so a value that is no longer known is omitted instead
/// of going stale.
pub(super) fn read(
    reader: &Reader,
    query_height: Option<u64>,
    description: &NodeDescription,
    source: &dyn StatusSource,
) -> Registry {
    let topology = &description.epochs.current().topology;
    let height = reader.head().height;
    let node = NodeState {
        status: source.status(),
        traffic: source.traffic(),
        height,
        base: reader.base(),
        ids_height: reader.ids_height(),
        query_height,
        validators: topology.validators().count(),
        disk_free_bytes: source.disk_free_bytes(),
    };
    let mut registry = Registry::with_prefix(PREFIX);
    if let Some(following) = &node.status.following {
        let about = "Upper bound on the age of any final block that this replica is missing";
        registry.register_with_unit(
            "behind",
            about,
            Unit::Seconds,
            ConstGauge::new(seconds(following.behind_ms)),
        );
    }
    let obstacle = node.status.obstacle.as_ref().map(|obstacle| obstacle.kind);
    let of_role = match (&node.status.following, obstacle) {
        (None, _) => VALIDATOR_GAUGES,
        (Some(_), Some(ObstacleKind::NoVoteKey)) => &[VOTES],
        (Some(_), _) => &[],
    };
    for (name, help, read) in GAUGES.iter().chain(of_role) {
        registry.register(*name, *help, gauge(read(&node)));
    }
    for (name, help, read) in SIZES {
        if let Some(bytes) = read(&node) {
            registry.register_with_unit(*name, *help, Unit::Bytes, gauge(bytes));
        }
    }
    for (name, help, read) in COUNTERS {
        registry.register(*name, *help, ConstCounter::new(read(&node)));
    }
    let about = "Waiting time of the oldest batch that is eligible for a block; 0 if there is none";
    let oldest = ConstGauge::new(seconds(node.status.pool_oldest_ms.unwrap_or(0)));
    registry.register_with_unit("pool_oldest", about, Unit::Seconds, oldest);
    register_files(&mut registry, source.files());
    register_links(&mut registry, &node.status.links, topology);
    register_obstacles(&mut registry, obstacle);
    processors::register(&mut registry, families(&node.status, description));
    processors::register_contracts(&mut registry, &node.status.contracts);
    let identity = Family::<NodeLabels, Gauge>::default();
    identity.get_or_create(&labels_of(description, &node.status, topology)).set(1);
    registry.register("node", "Always 1; the labels identify this node", identity);
    registry
}

fn register_obstacles(registry: &mut Registry, current: Option<ObstacleKind>) {
    let obstacles = Family::<ObstacleLabels, Gauge>::default();
    for kind in ObstacleKind::ALL {
        obstacles.get_or_create(&ObstacleLabels { kind: kind.name() }).set((current == Some(kind)).into());
    }
    registry.register("obstacle", "1 for the reason why a write to this node cannot be committed", obstacles);
}

fn register_files(registry: &mut Registry, files: Vec<FileUse>) {
    let sizes = Family::<FileLabels, Gauge>::default();
    let maps = Family::<FileLabels, Gauge>::default();
    for file in files {
        let labels = FileLabels { file: file.name };
        sizes.get_or_create(&labels).set(saturated(file.bytes));
        maps.get_or_create(&labels).set(saturated(file.map_bytes));
    }
    registry.register_with_unit("store", "Size of a ledger file", Unit::Bytes, sizes);
    registry.register_with_unit("store_map", "Size of the memory map of a ledger file", Unit::Bytes, maps);
}

fn register_links(registry: &mut Registry, links: &[Link], topology: &Topology) {
    let up = Family::<ValidatorLabels, Gauge>::default();
    let voting = Family::<ValidatorLabels, Gauge>::default();
    let final_heights = Family::<ValidatorLabels, Gauge>::default();
    let clock_offsets = Family::<ValidatorLabels, Gauge<f64, AtomicU64>>::default();
    let unsent = Family::<ValidatorLabels, Gauge>::default();
    let waits = Family::<ValidatorLabels, Gauge<f64, AtomicU64>>::default();
    for link in links {
        let labels = ValidatorLabels::of(topology, link.validator);
        up.get_or_create(&labels).set(link.is_up.into());
        unsent.get_or_create(&labels).set(saturated(link.unsent_bytes));
        waits.get_or_create(&labels).set(seconds(link.waited_ms));
        if let Some(is_voting) = link.is_voting {
            voting.get_or_create(&labels).set(is_voting.into());
        }
        if let Some(report) = &link.heartbeat {
            final_heights.get_or_create(&labels).set(saturated(report.final_height));
            let offset = report.clock_offset_ms;
            let ahead = seconds(offset.unsigned_abs()) * if offset < 0 { -1.0 } else { 1.0 };
            clock_offsets.get_or_create(&labels).set(ahead);
        }
    }
    registry.register("link_up", "Whether the link to a validator is up", up);
    registry.register_with_unit("link_unsent", "What waits to be sent to a validator", Unit::Bytes, unsent);
    let about = "Waiting time of the oldest frame for a validator; from 1 s on, the link is saturated";
    registry.register_with_unit("link_wait", about, Unit::Seconds, waits);
    registry.register("peer_votes", "Whether a linked validator can vote now", voting);
    let about = "Last reported height of a validator's newest final block";
    registry.register("peer_final_height", about, final_heights);
    let about = "How far a validator's clock is ahead of this node's, including the network delay";
    registry.register_with_unit("peer_clock_offset", about, Unit::Seconds, clock_offsets);
}

fn gauge(value: u64) -> ConstGauge {
    ConstGauge::new(saturated(value))
}

/// Converts to a gauge's signed type, saturating on overflow.
fn saturated(value: u64) -> i64 {
    i64::try_from(value).unwrap_or(i64::MAX)
}

fn labels_of(description: &NodeDescription, status: &NodeStatus, topology: &Topology) -> NodeLabels {
    let validator = status.seat.place.and_then(|place| topology.validator(place));
    NodeLabels {
        validator: status.seat.name(),
        name: validator.map_or_else(|| status.seat.name(), |validator| validator.name.clone()),
        network_id: description.lineage.current().to_string(),
        version: env!("CARGO_PKG_VERSION"),
    }
}

#[allow(clippy::cast_precision_loss, reason = "times are far below 2^52 ms")]
fn seconds(ms: u64) -> f64 {
    ms as f64 / 1000.0
}

/// The resident memory of the process. Unknown on systems other than Linux.
fn memory_bytes() -> Option<u64> {
    Some(StatM::from_file("/proc/self/statm").ok()?.resident * rustix::param::page_size() as u64)
}
