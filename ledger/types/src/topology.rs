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
    /// The ed25519 public key of a validator's votes.
    VoteKey, 32
}
fixed_bytes! {
    /// The ed25519 public key that identifies a node on the network.
    NetKey, 32
}

/// A validator's position in the topology. Both indices count from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ValidatorId {
    pub cluster: u16,
    pub node: u16,
}

/// Counts from 1, as configuration files do: `c2-1` is the first validator of the second cluster.
impl std::fmt::Display for ValidatorId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "c{}-{}", u32::from(self.cluster) + 1, u32::from(self.node) + 1)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Validator {
    /// Unique among all clusters and validators.
    pub name: String,
    pub vote_key: VoteKey,
    pub net_key: NetKey,
    /// Whether the validator may serve as an arbitrator.
    pub delegate: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cluster {
    /// Unique among all clusters and validators.
    pub name: String,
    pub validators: Vec<Validator>,
}

/// A validated committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Topology {
    clusters: Vec<Cluster>,
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum TopologyError {
    /// There is no cluster, or a cluster without validators.
    #[error("{0} has no validators")]
    Empty(String),
    #[error("{what} exceeds the limit of {limit}")]
    TooMany { what: String, limit: usize },
    /// A name or a key occurs twice. Clusters and validators share one set of names.
    #[error("{0} appears twice in the topology")]
    Duplicate(String),
    #[error("the name {0:?} is empty or longer than 64 bytes")]
    Name(String),
    /// With four or more clusters, none may hold more than a third of the validators.
    #[error("cluster {0} holds more than a third of the validators")]
    Dominant(String),
}

impl Topology {
    pub fn new(clusters: Vec<Cluster>) -> Result<Self, TopologyError> {
        if clusters.is_empty() {
            return Err(TopologyError::Empty("the topology".into()));
        }
        if clusters.len() > limits::CLUSTERS {
            return Err(TopologyError::TooMany {
                what: "the number of clusters".into(),
                limit: limits::CLUSTERS,
            });
        }
        let total: usize = clusters.iter().map(|cluster| cluster.validators.len()).sum();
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
            if clusters.len() >= 4 && 3 * cluster.validators.len() > total {
                return Err(TopologyError::Dominant(cluster.name.clone()));
            }
            for validator in &cluster.validators {
                check_name(&validator.name, &mut names)?;
                for key in [validator.vote_key.0, validator.net_key.0] {
                    if !keys.insert(key) {
                        return Err(TopologyError::Duplicate(format!("a key of {}", validator.name)));
                    }
                }
            }
        }
        Ok(Self { clusters })
    }

    pub fn clusters(&self) -> &[Cluster] {
        &self.clusters
    }

    /// The number of validators in each cluster.
    pub fn shape(&self) -> Vec<usize> {
        self.clusters.iter().map(|cluster| cluster.validators.len()).collect()
    }

    /// All validators in order, cluster by cluster.
    pub fn validators(&self) -> impl Iterator<Item = (ValidatorId, &Validator)> {
        (0u16..).zip(&self.clusters).flat_map(|(cluster, members)| {
            let place = move |node| ValidatorId { cluster, node };
            (0u16..).map(place).zip(&members.validators)
        })
    }

    pub fn validator(&self, id: ValidatorId) -> Option<&Validator> {
        self.clusters.get(usize::from(id.cluster))?.validators.get(usize::from(id.node))
    }

    /// Finds the validator with this vote key.
    pub fn find(&self, key: &VoteKey) -> Option<ValidatorId> {
        self.validators().find(|(_, validator)| validator.vote_key == *key).map(|(id, _)| id)
    }

    /// Appends the canonical bytes: counts, names, keys and delegate flags in order.
    pub fn encode(&self, writer: &mut Encoder) {
        writer.u16(length(self.clusters.len()));
        for cluster in &self.clusters {
            writer.bytes(cluster.name.as_bytes()).u16(length(cluster.validators.len()));
            for validator in &cluster.validators {
                writer.bytes(validator.name.as_bytes());
                writer.raw(&validator.vote_key.0).raw(&validator.net_key.0).u8(u8::from(validator.delegate));
            }
        }
    }

    /// Identifies the committee.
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
        }
        let unchecked = Unchecked::deserialize(deserializer)?;
        Self::new(unchecked.clusters).map_err(serde::de::Error::custom)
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
