//! A planned committee: which node has which place and key.

use ledger_types::topology::{Cluster, NetKey, QuorumRule, TopologyError, Validator};
use ledger_types::{Topology, ValidatorId};
use serde::{Deserialize, Serialize};

use super::crypto::Signatures;
use super::mixing;
use super::oracle::Arithmetic;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Seat {
    pub node: usize,
    /// How many times the node has changed its vote key.
    pub rotations: u8,
}

impl Seat {
    pub(super) fn new(node: usize) -> Self {
        Self { node, rotations: 0 }
    }

    /// The index of this seat's vote key. Each rotation adds 64, the maximum number of nodes, so no two nodes share an
    /// index.
    pub(super) fn key(self) -> usize {
        self.node + 64 * usize::from(self.rotations)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Roster {
    /// `None` is a vacant place.
    pub clusters: Vec<Vec<Option<Seat>>>,
    pub rule: QuorumRule,
}

impl Roster {
    /// Numbers the nodes from 0, cluster by cluster.
    pub(super) fn of_shape(shape: &[usize]) -> Self {
        let mut seats = (0..).map(Seat::new).map(Some);
        let clusters = shape.iter().map(|size| seats.by_ref().take(*size).collect()).collect();
        Self { clusters, rule: QuorumRule::Clusters }
    }

    pub(super) fn seats(&self) -> impl Iterator<Item = (ValidatorId, Seat)> {
        (0..).zip(&self.clusters).flat_map(|(cluster, seats)| {
            (0..).zip(seats).filter_map(move |(node, seat)| Some((ValidatorId { cluster, node }, (*seat)?)))
        })
    }

    pub(super) fn at(&self, place: ValidatorId) -> Option<Seat> {
        *self.clusters.get(usize::from(place.cluster))?.get(usize::from(place.node))?
    }

    pub(super) fn seat_of(&self, node: usize) -> Option<Seat> {
        self.seats().map(|(_, seat)| seat).find(|seat| seat.node == node)
    }

    /// A bit mask of the nodes that are validators.
    pub(super) fn nodes(&self) -> u64 {
        self.seats().fold(0, |set, (_, seat)| set | 1 << seat.node)
    }

    /// The places of the nodes in `set`. Nodes outside this committee are skipped.
    pub(super) fn places_of(&self, set: u64) -> Vec<ValidatorId> {
        self.seats().filter(|(_, seat)| has(set, seat.node)).map(|(place, _)| place).collect()
    }

    /// Whether this committee differs from `before` only in its vote keys. Such a change does not wait for READY.
    pub(super) fn is_rotation_of(&self, before: &Self) -> bool {
        self.nodes() == before.nodes() && self.rule == before.rule
    }

    pub(super) fn arithmetic(&self) -> Arithmetic {
        let members =
            |seats: &Vec<Option<Seat>>| seats.iter().flatten().fold(0, |set, seat| set | 1 << seat.node);
        Arithmetic::of(self.clusters.iter().map(members).collect(), self.rule == QuorumRule::Nodes)
    }

    pub(super) fn topology(&self, signatures: Signatures) -> Result<Topology, TopologyError> {
        let validator = |seat: Seat| Validator {
            name: format!("n{}", seat.node),
            vote_key: signatures.vote_key(seat.key()),
            net_key: NetKey(mixing::digest(seat.node as u64, b"net key")),
            delegate: true,
        };
        let clusters = self.clusters.iter().enumerate().map(|(cluster, seats)| Cluster {
            name: format!("c{cluster}"),
            validators: seats.iter().map(|seat| seat.map_or(Validator::VACANT, validator)).collect(),
        });
        Ok(Topology::new(clusters.collect())?.with_rule(self.rule))
    }
}

/// Whether the bit for `node` is set in `set`.
pub(super) fn has(set: u64, node: usize) -> bool {
    set >> node & 1 == 1
}
