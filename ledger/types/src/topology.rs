//! The committee: clusters of validators. It is fixed for an epoch, and the hash of its canonical encoding
//! identifies it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::codec::Encoder;
use crate::hash::sha512_256;
use crate::ids::{ConfigHash, fixed_bytes};
use crate::limits;

fixed_bytes! {
    /// The ed25519 public key that verifies a validator's votes.
    VoteKey, 32
}
fixed_bytes! {
    /// The ed25519 public key that identifies a node on the network.
    NetKey, 32
}

/// The number of faulty members that a group of this size tolerates: the `f` in `n = 3f + 1`.
pub const fn faulty(size: usize) -> usize {
    size.saturating_sub(1) / 3
}

/// A validator's place in the topology. It stays the same when other validators join or leave. Both indices count from
/// 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ValidatorId {
    pub cluster: u16,
    pub node: u16,
}

/// Displays both indices counting from 1, as configuration files do: `c2-1` is the first validator of the second
/// cluster.
impl std::fmt::Display for ValidatorId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "c{}-{}", u32::from(self.cluster) + 1, u32::from(self.node) + 1)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Validator {
    /// The validator's name. No other validator or cluster may have the same name.
    pub name: String,
    pub vote_key: VoteKey,
    pub net_key: NetKey,
    /// Whether the validator may serve as an arbitrator, which relays votes between clusters.
    pub delegate: bool,
}

impl Validator {
    /// A placeholder for a removed validator, so that the others keep their indices.
    pub const VACANT: Self =
        Self { name: String::new(), vote_key: VoteKey::ZERO, net_key: NetKey::ZERO, delegate: false };

    pub fn is_vacant(&self) -> bool {
        *self == Self::VACANT
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cluster {
    /// Unique among all clusters and validators.
    pub name: String,
    /// The cluster's validators, indexed by place. Vacant places also have an entry.
    pub validators: Vec<Validator>,
}

impl Cluster {
    /// The number of validators, not counting vacant places.
    pub fn size(&self) -> usize {
        self.validators.iter().filter(|validator| !validator.is_vacant()).count()
    }
}

/// What makes a set of validators a quorum (SPEC 3.3).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum QuorumRule {
    /// More than two thirds of all validators, spread over enough clusters.
    #[default]
    Clusters,
    /// More than two thirds of all validators.
    Nodes,
}

impl QuorumRule {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// A validated committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Topology {
    clusters: Vec<Cluster>,
    #[serde(rename = "quorum", skip_serializing_if = "QuorumRule::is_default")]
    rule: QuorumRule,
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum TopologyError {
    /// The topology has no validators at all, or a cluster has no places.
    #[error("{0} has no validators")]
    Empty(String),
    #[error("{what} exceeds the limit of {limit}")]
    TooMany { what: String, limit: usize },
    /// A name or a key occurs twice. Clusters and validators share one namespace.
    #[error("{0} appears twice in the topology")]
    Duplicate(String),
    #[error("the name {0:?} is empty or longer than 64 bytes")]
    Name(String),
    /// With four or more clusters, none may hold more than a third of the validators.
    #[error("cluster {0} holds more than a third of the validators")]
    Dominant(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("cluster {cluster} needs at least {needed} delegates, but has {delegates}")]
pub struct TooFewDelegates {
    pub cluster: String,
    pub delegates: usize,
    pub needed: usize,
}

impl Topology {
    pub fn new(clusters: Vec<Cluster>) -> Result<Self, TopologyError> {
        if clusters.len() > limits::CLUSTERS {
            return Err(TopologyError::TooMany {
                what: "the number of clusters".into(),
                limit: limits::CLUSTERS,
            });
        }
        let total: usize = clusters.iter().map(Cluster::size).sum();
        let occupied = clusters.iter().filter(|cluster| cluster.size() > 0).count();
        let mut names = BTreeSet::new();
        let mut keys = BTreeSet::new();
        for cluster in &clusters {
            check_name(&cluster.name, &mut names)?;
            if cluster.validators.is_empty() {
                return Err(TopologyError::Empty(format!("cluster {}", cluster.name)));
            }
            if cluster.validators.len() > limits::VALIDATORS_PER_CLUSTER {
                let what = format!("the number of validators in cluster {}", cluster.name);
                return Err(TopologyError::TooMany { what, limit: limits::VALIDATORS_PER_CLUSTER });
            }
            if occupied >= 4 && 3 * cluster.size() > total {
                return Err(TopologyError::Dominant(cluster.name.clone()));
            }
            for validator in cluster.validators.iter().filter(|validator| !validator.is_vacant()) {
                check_name(&validator.name, &mut names)?;
                for key in [validator.vote_key.0, validator.net_key.0] {
                    if !keys.insert(key) {
                        return Err(TopologyError::Duplicate(format!("a key of {}", validator.name)));
                    }
                }
            }
        }
        if total == 0 {
            return Err(TopologyError::Empty("the topology".into()));
        }
        Ok(Self { clusters, rule: QuorumRule::default() })
    }

    #[must_use]
    pub fn with_rule(self, rule: QuorumRule) -> Self {
        Self { rule, ..self }
    }

    pub fn rule(&self) -> QuorumRule {
        self.rule
    }

    /// Checks that each cluster has more delegates than the number of faulty validators it tolerates. Then at least
    /// one delegate is honest and can relay the cluster's votes.
    pub fn check_delegates(&self) -> Result<(), TooFewDelegates> {
        for cluster in self.clusters.iter().filter(|cluster| cluster.size() > 0) {
            let delegates = cluster.validators.iter().filter(|validator| validator.delegate).count();
            let needed = faulty(cluster.size()) + 1;
            if delegates < needed {
                return Err(TooFewDelegates { cluster: cluster.name.clone(), delegates, needed });
            }
        }
        Ok(())
    }

    /// All clusters in index order, including those whose places are all vacant.
    pub fn clusters(&self) -> &[Cluster] {
        &self.clusters
    }

    /// The number of validators in each cluster.
    pub fn shape(&self) -> Vec<usize> {
        self.clusters.iter().map(Cluster::size).collect()
    }

    /// All validators in order, cluster by cluster.
    pub fn validators(&self) -> impl Iterator<Item = (ValidatorId, &Validator)> {
        (0u16..).zip(&self.clusters).flat_map(|(cluster, members)| {
            let place = move |node| ValidatorId { cluster, node };
            (0u16..).map(place).zip(&members.validators).filter(|(_, validator)| !validator.is_vacant())
        })
    }

    pub fn validator(&self, id: ValidatorId) -> Option<&Validator> {
        let place = self.clusters.get(usize::from(id.cluster))?.validators.get(usize::from(id.node));
        place.filter(|validator| !validator.is_vacant())
    }

    /// Finds the validator with this vote key.
    pub fn find(&self, key: &VoteKey) -> Option<ValidatorId> {
        self.validators().find(|(_, validator)| validator.vote_key == *key).map(|(id, _)| id)
    }

    pub fn find_by_net_key(&self, key: &NetKey) -> Option<ValidatorId> {
        self.validators().find(|(_, validator)| validator.net_key == *key).map(|(id, _)| id)
    }

    /// Appends the canonical encoding: the counts, names, keys and delegate flags in order. A final byte with the value
    /// 1 is added for [`QuorumRule::Nodes`].
    pub fn encode(&self, writer: &mut Encoder) {
        writer.u16(length(self.clusters.len()));
        for cluster in &self.clusters {
            writer.bytes(cluster.name.as_bytes()).u16(length(cluster.validators.len()));
            for validator in &cluster.validators {
                writer.bytes(validator.name.as_bytes());
                writer.raw(&validator.vote_key.0).raw(&validator.net_key.0).u8(u8::from(validator.delegate));
            }
        }
        if self.rule == QuorumRule::Nodes {
            writer.u8(1);
        }
    }

    /// The hash that identifies the committee.
    pub fn cfg_hash(&self) -> ConfigHash {
        let mut writer = Encoder::new();
        self.encode(&mut writer);
        ConfigHash(sha512_256(&[b"dgt-cfg", &writer.finish()]).0)
    }
}

impl<'de> Deserialize<'de> for Topology {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Unchecked {
            clusters: Vec<Cluster>,
            #[serde(default)]
            quorum: QuorumRule,
        }
        let unchecked = Unchecked::deserialize(deserializer)?;
        Ok(Self::new(unchecked.clusters).map_err(serde::de::Error::custom)?.with_rule(unchecked.quorum))
    }
}

fn check_name<'a>(name: &'a str, names: &mut BTreeSet<&'a str>) -> Result<(), TopologyError> {
    if name.is_empty() || name.len() > 64 {
        return Err(TopologyError::Name(name.to_owned()));
    }
    if !names.insert(name) {
        return Err(TopologyError::Duplicate(format!("the name {name}")));
    }
    Ok(())
}

fn length(len: usize) -> u16 {
    u16::try_from(len).expect("invariant: checked by Topology::new")
}
