//! `/topology` and `/gates`: the node's network.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Activity, Cluster, ClusterTag, Gate, Network, NetworkTag, ValidatorRole, ValidatorTag};
use ledger_types::limits::VALIDATORS_PER_CLUSTER;
use ledger_types::topology::Validator;
use ledger_types::{Topology, ValidatorId};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::reading::shared::ApiContext;

/// `GET /topology`: a tree of clusters and their validators.
pub(crate) async fn topology(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let topology = &shared.api.description.epochs.current().topology;
    let view = CommitteeState::of(&shared);
    let clusters = (0_u16..).zip(topology.clusters()).filter(|(_, members)| members.size() > 0).map(
        |(cluster, members)| {
            let children = topology
                .validators()
                .filter(|(id, _)| id.cluster == cluster)
                .map(|(id, validator)| (validator.name.clone(), validator_shape(id, validator, &view)));
            let shape = Cluster {
                children: children.collect(),
                maxpeer: VALIDATORS_PER_CLUSTER,
                name: members.name.clone(),
                segment: segment(cluster).to_string(),
                kind: ClusterTag::Cluster,
            };
            (members.name.clone(), shape)
        },
    );
    let shape =
        Network { cfg_hash: topology.cfg_hash(), children: clusters.collect(), kind: NetworkTag::Network };
    Ok(envelope::answer(shape, &call))
}

/// `GET /gates`: the delegates, which are the validators designated to relay votes between clusters.
pub(crate) async fn gates(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let topology = &shared.api.description.epochs.current().topology;
    let view = CommitteeState::of(&shared);
    let delegates = topology.validators().filter(|(_, validator)| validator.delegate);
    let gates = delegates.map(|(id, validator)| gate_shape(topology, id, validator, &view));
    Ok(envelope::answer(gates.collect::<Vec<_>>(), &call))
}

/// The current state of the committee, as seen by this node.
pub(super) struct CommitteeState {
    /// The validators whose link is up, and this node, except those known not to vote.
    active: BTreeSet<ValidatorId>,
    leader: ValidatorId,
}

impl CommitteeState {
    pub(super) fn of(shared: &ApiContext) -> Self {
        let status = shared.api.status.status();
        let linked = status.links.iter().filter(|link| link.is_up && link.is_voting != Some(false));
        let own = status.seat.place.filter(|_| status.fault().is_none() && status.why_not_voting.is_none());
        Self { active: linked.map(|link| link.validator).chain(own).collect(), leader: status.leader }
    }
}

pub(super) fn gate_shape(
    topology: &Topology,
    id: ValidatorId,
    validator: &Validator,
    view: &CommitteeState,
) -> Gate {
    let cluster = topology.clusters().get(usize::from(id.cluster));
    Gate {
        cluster: cluster.map(|it| it.name.clone()).unwrap_or_default(),
        gate: validator_shape(id, validator, view),
    }
}

fn validator_shape(
    id: ValidatorId,
    validator: &Validator,
    view: &CommitteeState,
) -> dgt_api_types::Validator {
    dgt_api_types::Validator {
        delegate: validator.delegate,
        mnemonic: mnemonic(id),
        name: validator.name.clone(),
        net_key: validator.net_key,
        node_state: if view.active.contains(&id) { Activity::Active } else { Activity::Inactive },
        role: if id == view.leader { ValidatorRole::Leader } else { ValidatorRole::Plink },
        kind: ValidatorTag::Peer,
        validator: id.to_string(),
        vote_key: validator.vote_key,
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
