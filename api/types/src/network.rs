//! The committee as a node sees it, and the transaction families.

use std::collections::BTreeMap;

use ledger_types::topology::NetKey;
use ledger_types::{ConfigHash, VoteKey};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::contracts::DeployedContract;
use crate::scalars::{Hex, words};

/// The clusters by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Network {
    #[schemars(with = "Hex<64>")]
    pub cfg_hash: ConfigHash,
    pub children: BTreeMap<String, Cluster>,
    #[serde(rename = "type")]
    pub kind: NetworkTag,
}

/// A cluster, with its validators by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Cluster {
    pub children: BTreeMap<String, Validator>,
    pub maxpeer: usize,
    pub name: String,
    pub segment: String,
    #[serde(rename = "type")]
    pub kind: ClusterTag,
}

/// A member of the committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Validator {
    pub delegate: bool,
    /// The validator's segment, cluster and number, for example `AA.aa1`.
    pub mnemonic: String,
    pub name: String,
    #[schemars(with = "Hex<64>")]
    pub net_key: NetKey,
    pub node_state: Activity,
    pub role: ValidatorRole,
    #[serde(rename = "type")]
    pub kind: ValidatorTag,
    /// The validator's place, for example `c1-1`.
    pub validator: String,
    #[schemars(with = "Hex<64>")]
    pub vote_key: VoteKey,
}

words! {
    /// Marks the root of the tree.
    NetworkTag {
        Network = "network",
    }
}

words! {
    /// Marks a cluster in the tree.
    ClusterTag {
        Cluster = "cluster",
    }
}

words! {
    /// Marks a validator in the tree.
    ValidatorTag {
        Peer = "peer",
    }
}

words! {
    /// Whether a validator takes part, as far as the node can tell.
    Activity {
        Active = "active",
        Inactive = "inactive",
    } else Other
}

words! {
    /// Whether a validator leads the current view.
    ValidatorRole {
        Leader = "leader",
        Plink = "plink",
    } else Other
}

/// A delegate and its cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Gate {
    pub cluster: String,
    pub gate: Validator,
}

/// A delegate or the responding node, for DGT's `dec` client. A replica has neither `cluster` nor `gate`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct LegacyGate {
    pub addr: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gate: Option<Validator>,
    /// Marks the responding node. Omitted if false, because the client only checks whether the key is present.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub this: bool,
}

/// A transaction family that the node executes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Family {
    pub commands: Vec<String>,
    /// Only a contract has it. Its `version` is the last of those in its definition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contract: Option<DeployedContract>,
    pub name: String,
    pub names: Vec<String>,
    pub namespaces: Vec<String>,
    pub version: String,
}
