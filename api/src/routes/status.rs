//! `/status` and `/peers`: the state of the node and its peers.

use std::sync::Arc;

use axum::extract::State;
use ledger_types::{BlockId, NetworkId, Topology, ValidatorId};
use serde::Serialize;

use crate::call::Call;
use crate::envelope::Envelope;
use crate::error::ApiResult;
use crate::node::{
    CatchingUp, Following, Link, NodeRole, NodeStatus, Offender, Transition, Vitals, VotingState,
};
use crate::obstacle::{Obstacle, ObstacleKind};
use crate::shared::{ApiContext, ApiState};

/// `GET /peers`.
pub(crate) async fn peers(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let status = shared.api.status.status();
    Ok(Envelope::data(status.peers().collect::<Vec<_>>()).link(call.link(&[])).ok())
}

/// `GET /status`. `endpoint` and `peers` are Sawtooth's fields. The fields specific to dgt are under `node`.
pub(crate) async fn status(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    // The status is read before the head. Otherwise a commit in between would make an up-to-date node seem to lag.
    let status = shared.api.status.status();
    let shape = NodeStatusShape::of(&status, &shared.api);
    Ok(Envelope::data(shape).link(call.link(&[])).ok())
}

#[derive(Serialize)]
pub(crate) struct NodeStatusShape<'a> {
    endpoint: &'a str,
    node: NodeShape<'a>,
    peers: Vec<PeerShape<'a>>,
}

impl<'a> NodeStatusShape<'a> {
    pub(crate) fn of(status: &'a NodeStatus, api: &'a ApiState) -> Self {
        let peers = status.peers().map(|endpoint| PeerShape { endpoint }).collect();
        Self { endpoint: &api.description.endpoint, node: NodeShape::of(status, api), peers }
    }
}

/// The state of the network in one word.
#[derive(Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum NetworkState {
    /// No quorum has been heard since the node started.
    InitWait,
    /// All validators vote.
    Stable,
    /// A quorum votes, but some validators do not.
    Unstable,
    /// No block can become final.
    Wait,
}

impl NetworkState {
    /// `None` on a replica, which has no links to validators.
    fn of(status: &NodeStatus, validators: usize, has_heard_quorum: bool) -> Option<Self> {
        let is_stalled = status.obstacle.as_ref().is_some_and(|it| it.kind == ObstacleKind::Stalled);
        status.following.is_none().then_some(match status.may_fail.is_some() && !is_stalled {
            true if status.voting >= validators => Self::Stable,
            true => Self::Unstable,
            false if status.is_quorum_heard || has_heard_quorum => Self::Wait,
            false => Self::InitWait,
        })
    }
}

/// The node's status. As in all responses, 64-bit numbers are serialized as strings.
#[derive(Serialize)]
struct NodeShape<'a> {
    catching_up: Option<CatchingUp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<&'a str>,
    disk_free_bytes: Option<String>,
    duty: VotingState,
    epoch: String,
    /// The fault that prevents the node from participating, if any.
    fault: Option<&'a str>,
    final_height: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    following: Option<&'a Following>,
    head: BlockId,
    heard: usize,
    height: String,
    is_quorum_heard: bool,
    is_ready: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    joining: Option<&'a Transition>,
    lag: String,
    leader: String,
    leader_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    leaving: Option<&'a Transition>,
    links: Vec<LinkShape<'a>>,
    may_fail: Option<usize>,
    /// The node's place. Its name is in `validator_name`.
    name: String,
    network_id: NetworkId,
    network_state: Option<NetworkState>,
    obstacle: Option<&'a Obstacle>,
    offenders: &'a [Offender],
    pool_batches: usize,
    quorum: u32,
    role: NodeRole,
    time_ms: String,
    uptime_seconds: u32,
    validator_name: Option<String>,
    validators: usize,
    version: String,
    view: String,
    voting: usize,
}

impl<'a> NodeShape<'a> {
    fn of(status: &'a NodeStatus, api: &'a ApiState) -> Self {
        let head = api.reader.head();
        let description = &api.description;
        let epoch = description.epochs.current();
        let validators = epoch.topology.validators().count();
        let vitals = Vitals::own(&api.metrics.pipeline(), api.status.disk_free_bytes());
        Self {
            catching_up: status.catching_up,
            change: status.seat.change.as_deref(),
            epoch: epoch.number.to_string(),
            joining: status.seat.joining.as_ref(),
            leaving: status.seat.leaving.as_ref(),
            disk_free_bytes: vitals.disk_free_bytes.map(|bytes| bytes.to_string()),
            duty: status.duty,
            fault: status.fault(),
            final_height: status.final_height.max(head.height).to_string(),
            following: status.following.as_ref(),
            head: head.id,
            heard: status.heard,
            height: head.height.to_string(),
            is_quorum_heard: status.is_quorum_heard,
            is_ready: status.not_ready().is_none(),
            lag: status.lag(head.height).to_string(),
            leader: status.leader.to_string(),
            leader_name: name_of(&epoch.topology, status.leader),
            links: status.links.iter().map(|link| LinkShape::of(link, &epoch.topology)).collect(),
            may_fail: status.may_fail,
            name: status.seat.name(),
            network_id: description.lineage.current(),
            network_state: NetworkState::of(status, validators, api.metrics.pipeline().has_heard_quorum()),
            obstacle: status.obstacle.as_ref(),
            offenders: &status.offenders,
            pool_batches: status.pool_batches,
            quorum: status.quorum,
            role: status.role,
            time_ms: status.time_ms.to_string(),
            uptime_seconds: vitals.uptime_seconds,
            validator_name: status.seat.place.and_then(|place| name_of(&epoch.topology, place)),
            validators,
            version: vitals.version,
            view: status.view.to_string(),
            voting: status.voting,
        }
    }
}

/// `None` if the place is vacant, which it can be just after a boundary.
fn name_of(topology: &Topology, place: ValidatorId) -> Option<String> {
    topology.validator(place).map(|validator| validator.name.clone())
}

#[derive(Serialize)]
struct LinkShape<'a> {
    /// How far the validator's clock is ahead of this node's. `None` while the link is down.
    clock_offset_ms: Option<i64>,
    disk_free_bytes: Option<String>,
    endpoint: &'a str,
    /// The height of the validator's newest final block. `None` while the link is down.
    final_height: Option<String>,
    is_up: bool,
    is_voting: Option<bool>,
    name: Option<String>,
    trouble: Option<&'a str>,
    uptime_seconds: Option<u32>,
    validator: String,
    version: Option<&'a str>,
}

impl<'a> LinkShape<'a> {
    fn of(link: &'a Link, topology: &Topology) -> Self {
        let vitals = link.vitals.as_ref();
        Self {
            clock_offset_ms: link.heartbeat.map(|heartbeat| heartbeat.clock_offset_ms),
            disk_free_bytes: vitals.and_then(|it| it.disk_free_bytes).map(|bytes| bytes.to_string()),
            endpoint: &link.endpoint,
            final_height: link.heartbeat.map(|heartbeat| heartbeat.final_height.to_string()),
            is_up: link.is_up,
            is_voting: link.is_voting,
            name: name_of(topology, link.validator),
            trouble: link.trouble.as_deref(),
            uptime_seconds: vitals.map(|it| it.uptime_seconds),
            validator: link.validator.to_string(),
            version: vitals.map(|it| it.version.as_str()),
        }
    }
}

#[derive(Serialize)]
struct PeerShape<'a> {
    endpoint: &'a str,
}
