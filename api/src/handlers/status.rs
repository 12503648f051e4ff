//! `/status` and `/peers`: the state of the node and its peers.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Following, NetworkState, NodeState, ObstacleKind, Peer, PeerLink, Status, U64};
use ledger_types::{Topology, ValidatorId};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::node::processors;
use crate::node::status::{Link, NodeStatus, Vitals};
use crate::reading::members;
use crate::reading::shared::{ApiContext, ApiState};
use crate::route_types::HIDDEN_CAUSE;

/// `GET /peers`.
pub(crate) async fn peers(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let status = shared.api.status.status();
    Ok(envelope::answer(status.peers().collect::<Vec<_>>(), &call))
}

/// `GET /status`. `endpoint` and `peers` are Sawtooth's fields. The fields specific to dgt are under `node`.
pub(crate) async fn status(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let quorum_time_ms =
        if call.query.asks_for("quorum_time") { Some(U64(shared.quorum_time_ms().await?)) } else { None };
    // The status is read before the head. Otherwise a commit in between would make an up-to-date node seem to lag.
    let status = shared.api.status.status();
    let mut shape = status_shape(&status, &shared);
    shape.node.quorum_time_ms = quorum_time_ms;
    if call.scope.limit().is_some() {
        shape = for_limited_token(shape);
    }
    Ok(envelope::answer(shape, &call))
}

/// Keeps what clients need to choose a node: its network, its height and its readiness. Lists and free text are left
/// out, because they describe other clients' work and can quote a processor. Every field is named, so that a new one
/// does not compile until somebody has decided on it.
fn for_limited_token(Status { endpoint, node, .. }: Status) -> Status {
    let node = NodeState {
        backlogs: Vec::new(),
        base: node.base,
        catching_up: node.catching_up,
        change: None,
        disk_free_bytes: None,
        duty: node.duty,
        epoch: node.epoch,
        fault: node.fault.map(|_| HIDDEN_CAUSE.to_owned()),
        final_height: node.final_height,
        following: node
            .following
            .map(|following| Following { behind_ms: following.behind_ms, sources: Vec::new() }),
        has_component_port: false,
        head: node.head,
        heard: node.heard,
        height: node.height,
        ids_height: node.ids_height,
        is_limited: true,
        is_quorum_heard: node.is_quorum_heard,
        is_ready: node.is_ready,
        joining: None,
        lag: node.lag,
        leader: node.leader,
        leader_name: node.leader_name,
        leaving: None,
        links: Vec::new(),
        may_fail: node.may_fail,
        members: Vec::new(),
        name: node.name,
        network_id: node.network_id,
        network_state: node.network_state,
        obstacle: node.obstacle.map(|obstacle| obstacle.kind.because(HIDDEN_CAUSE)),
        offenders: Vec::new(),
        pool_batches: node.pool_batches,
        private: None,
        processors: Vec::new(),
        quorum: node.quorum,
        quorum_time_ms: node.quorum_time_ms,
        rejected: Vec::new(),
        role: node.role,
        time_ahead_ms: node.time_ahead_ms,
        time_ms: node.time_ms,
        uptime_seconds: node.uptime_seconds,
        validator_name: node.validator_name,
        validators: node.validators,
        version: node.version,
        view: node.view,
        voting: node.voting,
        why_not_voting: node.why_not_voting,
    };
    Status { endpoint, node, peers: Vec::new() }
}

pub(crate) fn status_shape(status: &NodeStatus, shared: &ApiContext) -> Status {
    let api = &shared.api;
    let names = shared.members.at_head(&api.reader).unwrap_or_default();
    let mut node = node_state(status, api, &names);
    let waiting = node.backlogs.iter_mut().flat_map(|backlog| &mut backlog.signers);
    for share in waiting.chain(&mut node.rejected) {
        share.member_name = share.member.as_ref().and_then(|id| names.get(&id.parse().ok()?).cloned());
    }
    let peers = status.peers().map(|endpoint| Peer { endpoint: endpoint.to_owned() }).collect();
    Status { endpoint: api.description.endpoint.clone(), node, peers }
}

/// `None` on a replica, which has no links to validators.
fn network_state(status: &NodeStatus, validators: usize, has_heard_quorum: bool) -> Option<NetworkState> {
    let is_stalled = status.obstacle.as_ref().is_some_and(|it| it.kind == ObstacleKind::Stalled);
    status.following.is_none().then_some(match status.may_fail.is_some() && !is_stalled {
        true if status.voting >= validators => NetworkState::Stable,
        true => NetworkState::Unstable,
        false if status.is_quorum_heard || has_heard_quorum => NetworkState::Wait,
        false => NetworkState::InitWait,
    })
}

fn node_state(status: &NodeStatus, api: &ApiState, names: &members::MemberNames) -> NodeState {
    let head = api.reader.head();
    let head_ms = api.reader.header(head.height).ok().flatten().map(|header| header.time_ms);
    let description = &api.description;
    let epoch = description.epochs.current();
    let validators = epoch.topology.validators().count();
    let vitals = Vitals::own(api.metrics.pipeline().uptime(), api.status.disk_free_bytes());
    let (backlogs, rejected) = api.status.backlogs();
    NodeState {
        backlogs,
        base: api.reader.base().map(U64),
        catching_up: status.catching_up,
        change: status.seat.change.clone(),
        epoch: U64(epoch.number),
        joining: status.seat.joining.clone(),
        leaving: status.seat.leaving.clone(),
        disk_free_bytes: vitals.disk_free_bytes.map(U64),
        duty: status.duty,
        fault: status.fault().map(str::to_owned),
        final_height: U64(status.final_height.max(head.height)),
        following: status
            .following
            .as_ref()
            .map(|it| Following { behind_ms: it.behind_ms, sources: it.sources.clone() }),
        has_component_port: status.has_component_port,
        head: head.id,
        heard: status.heard,
        height: U64(head.height),
        // A commit may have moved the head since it was read.
        ids_height: Some(U64(api.reader.ids_height().unwrap_or(0).min(head.height))),
        is_limited: false,
        is_quorum_heard: status.is_quorum_heard,
        is_ready: Some(status.not_ready().is_none()),
        lag: U64(status.lag(head.height)),
        leader: status.leader.to_string(),
        leader_name: name_of(&epoch.topology, status.leader),
        links: status.links.iter().map(|link| peer_link(link, &epoch.topology)).collect(),
        may_fail: status.may_fail,
        // A fault of the state shows in `fault`.
        members: members::with_validators(&api.reader, &epoch.topology, names).unwrap_or_default(),
        name: status.seat.name(),
        network_id: description.lineage.current(),
        network_state: network_state(status, validators, api.metrics.pipeline().has_heard_quorum()),
        obstacle: status.obstacle.clone(),
        offenders: status.offenders.clone(),
        pool_batches: status.pool_batches,
        private: api.private.as_ref().map(|store| store.state()),
        processors: processors::families(status, description),
        quorum: status.quorum,
        quorum_time_ms: None,
        rejected,
        role: status.role,
        time_ahead_ms: head_ms
            .and_then(|head_ms| dgt_api_types::time_ahead_ms(status.time_ms, head_ms))
            .map(U64),
        time_ms: U64(status.time_ms),
        uptime_seconds: Some(vitals.uptime_seconds),
        validator_name: status.seat.place.and_then(|place| name_of(&epoch.topology, place)),
        validators,
        version: vitals.version,
        view: U64(status.view),
        voting: Some(status.voting),
        why_not_voting: status.why_not_voting,
    }
}

/// `None` if the place is vacant, which it can be just after a boundary.
fn name_of(topology: &Topology, place: ValidatorId) -> Option<String> {
    topology.validator(place).map(|validator| validator.name.clone())
}

fn peer_link(link: &Link, topology: &Topology) -> PeerLink {
    let vitals = link.vitals.as_ref();
    PeerLink {
        clock_offset_ms: link.heartbeat.map(|heartbeat| heartbeat.clock_offset_ms),
        disk_free_bytes: vitals.and_then(|it| it.disk_free_bytes).map(U64),
        endpoint: link.endpoint.clone(),
        final_height: link.heartbeat.map(|heartbeat| U64(heartbeat.final_height)),
        is_up: link.is_up,
        is_voting: link.is_voting,
        name: name_of(topology, link.validator),
        saturation: link.saturation(),
        trouble: link.trouble.clone(),
        uptime_seconds: vitals.map(|it| it.uptime_seconds),
        validator: link.validator.to_string(),
        version: vitals.map(|it| it.version.clone()),
        why_not_voting: link.why_not_voting,
    }
}
