//! `/topology`, `/gates` and `/tx_families`: the node's network, and the transaction families that the node executes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::State;
use ledger_types::limits::VALIDATORS_PER_CLUSTER;
use ledger_types::topology::{NetKey, Validator};
use ledger_types::{ConfigHash, Topology, ValidatorId, VoteKey};
use serde::Serialize;

use crate::call::Call;
use crate::envelope::Envelope;
use crate::error::ApiResult;
use crate::shared::ApiContext;

/// `GET /topology`: a tree of clusters and their validators.
pub(crate) async fn topology(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let topology = &shared.api.description.epochs.current().topology;
    let view = CommitteeState::of(&shared);
    let clusters = (0_u16..).zip(topology.clusters()).filter(|(_, members)| members.size() > 0).map(
        |(cluster, members)| {
            let children = topology
                .validators()
                .filter(|(id, _)| id.cluster == cluster)
                .map(|(id, validator)| (validator.name.as_str(), ValidatorShape::of(id, validator, &view)));
            let shape = ClusterShape {
                children: children.collect(),
                maxpeer: VALIDATORS_PER_CLUSTER,
                name: &members.name,
                segment: segment(cluster).to_string(),
                kind: "cluster",
            };
            (members.name.as_str(), shape)
        },
    );
    let shape = NetworkShape { cfg_hash: topology.cfg_hash(), children: clusters.collect(), kind: "network" };
    Ok(Envelope::data(shape).link(call.link(&[])).ok())
}

/// `GET /gates`: the delegates, which are the validators designated to relay votes between clusters. Relaying is not
/// implemented.
pub(crate) async fn gates(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let topology = &shared.api.description.epochs.current().topology;
    let view = CommitteeState::of(&shared);
    let delegates = topology.validators().filter(|(_, validator)| validator.delegate);
    let gates = delegates.map(|(id, validator)| GateShape::of(topology, id, validator, &view));
    Ok(Envelope::data(gates.collect::<Vec<_>>()).link(call.link(&[])).ok())
}

/// `GET /tx_families`.
pub(crate) async fn families(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let families = shared.api.description.families.iter().map(|family| FamilyShape {
        commands: family.commands,
        name: family.names.first().copied().unwrap_or_default(),
        names: family.names,
        namespaces: family.namespaces,
        version: family.version,
    });
    Ok(Envelope::data(families.collect::<Vec<_>>()).link(call.link(&[])).ok())
}

/// The current state of the committee, as seen by this node.
pub(super) struct CommitteeState {
    /// The validators whose link is up, except those known not to vote, plus this node unless it has a fault.
    active: BTreeSet<ValidatorId>,
    leader: ValidatorId,
}

impl CommitteeState {
    pub(super) fn of(shared: &ApiContext) -> Self {
        let status = shared.api.status.status();
        let linked = status.links.iter().filter(|link| link.is_up && link.is_voting != Some(false));
        let own = status.seat.place.filter(|_| status.fault().is_none());
        Self { active: linked.map(|link| link.validator).chain(own).collect(), leader: status.leader }
    }
}

#[derive(Serialize)]
struct NetworkShape<'a> {
    cfg_hash: ConfigHash,
    children: BTreeMap<&'a str, ClusterShape<'a>>,
    #[serde(rename = "type")]
    kind: &'static str,
}

#[derive(Serialize)]
struct ClusterShape<'a> {
    children: BTreeMap<&'a str, ValidatorShape<'a>>,
    maxpeer: usize,
    name: &'a str,
    segment: String,
    #[serde(rename = "type")]
    kind: &'static str,
}

#[derive(Serialize)]
struct ValidatorShape<'a> {
    delegate: bool,
    /// The validator's segment, cluster and number, for example `AA.aa1`.
    mnemonic: String,
    name: &'a str,
    net_key: NetKey,
    node_state: &'static str,
    role: &'static str,
    #[serde(rename = "type")]
    kind: &'static str,
    /// The validator's place, for example `c1-1`.
    validator: String,
    vote_key: VoteKey,
}

#[derive(Serialize)]
pub(super) struct GateShape<'a> {
    pub(super) cluster: &'a str,
    gate: ValidatorShape<'a>,
}

#[derive(Serialize)]
struct FamilyShape {
    commands: &'static [&'static str],
    name: &'static str,
    names: &'static [&'static str],
    namespaces: &'static [&'static str],
    version: &'static str,
}

impl<'a> GateShape<'a> {
    pub(super) fn of(
        topology: &'a Topology,
        id: ValidatorId,
        validator: &'a Validator,
        view: &CommitteeState,
    ) -> Self {
        Self {
            cluster: topology.clusters().get(usize::from(id.cluster)).map_or("", |cluster| &cluster.name),
            gate: ValidatorShape::of(id, validator, view),
        }
    }
}

impl<'a> ValidatorShape<'a> {
    fn of(id: ValidatorId, validator: &'a Validator, view: &CommitteeState) -> Self {
        Self {
            delegate: validator.delegate,
            mnemonic: mnemonic(id),
            name: &validator.name,
            net_key: validator.net_key,
            node_state: if view.active.contains(&id) { "active" } else { "inactive" },
            role: if id == view.leader { "leader" } else { "plink" },
            kind: "peer",
            validator: id.to_string(),
            vote_key: validator.vote_key,
        }
    }
}

/// The number of clusters in a segment. A segment is a group of consecutive clusters. Segments are named by letters,
/// and so are the clusters within a segment.
const CLUSTERS_PER_SEGMENT: u16 = 26;

fn segment(cluster: u16) -> char {
    letter(cluster / CLUSTERS_PER_SEGMENT)
}

/// A validator's mnemonic name. The second node of the third cluster is `AC.ac2`: segment A, cluster C.
fn mnemonic(id: ValidatorId) -> String {
    let segment = segment(id.cluster);
    let cluster = letter(id.cluster % CLUSTERS_PER_SEGMENT);
    let lower = format!("{segment}{cluster}").to_ascii_lowercase();
    format!("{segment}{cluster}.{lower}{}", u32::from(id.node) + 1)
}

/// The letter for an index, starting at `A`. Segment letters cannot run past `Z`: a topology has at most 64 clusters,
/// and thus at most three segments.
fn letter(index: u16) -> char {
    u8::try_from(index).ok().and_then(|index| b'A'.checked_add(index)).map_or('?', char::from)
}

#[cfg(test)]
mod tests {
    use ledger_types::ValidatorId;

    use super::mnemonic;

    #[test]
    fn mnemonics_consist_of_segment_cluster_and_node() {
        for (cluster, node, expected) in
            [(0, 0, "AA.aa1"), (2, 1, "AC.ac2"), (25, 63, "AZ.az64"), (63, 0, "CL.cl1")]
        {
            assert_eq!(mnemonic(ValidatorId { cluster, node }), expected);
        }
    }
}
