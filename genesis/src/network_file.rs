//! Parses and validates the network file, which is TOML and may be written by hand. Unknown keys are errors.

use std::collections::BTreeMap;

use ledger_types::topology::{Cluster, NetKey, QuorumRule, TooFewDelegates, TopologyError, Validator};
use ledger_types::{
    BatchError, ConfigHash, Lineage, NetworkId, PublicKey, Rollback, Topology, UnknownProtocol, VoteKey,
};
use serde::{Deserialize, Serialize};
use thiserror::Error;
use txfamilies::topology::is_endpoint;

use crate::canonical;
use crate::founders::{Founder, Founders};
use crate::settings::{NetworkSettings, PROTOCOLS};

/// The latest allowed timestamp for block 0: 2100-01-01. A larger value was probably given in microseconds by mistake.
const LATEST_MS: u64 = 4_102_444_800_000;

/// A valid network file: everything that the members of a network must agree on before its first block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkFile {
    pub(crate) name: String,
    pub(crate) time_ms: u64,
    pub(crate) settings: NetworkSettings,
    pub(crate) topology: Topology,
    pub(crate) rollbacks: Vec<Rollback>,
    pub(crate) founders: Founders,
    addresses: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum NetworkFileError {
    /// The file is not valid TOML, or has an unknown, missing or malformed key. The message gives the location.
    #[error("network file: {0}")]
    Layout(String),
    /// The name must be usable as a folder name.
    #[error("name: {0:?} must be 1 to 64 letters, digits, '-', '_' or '.', and must not begin with '.'")]
    Name(String),
    #[error("time_ms: {0} is after the year 2100; the unit is milliseconds since 1970")]
    Time(u64),
    #[error("clusters: {0}")]
    Topology(#[from] TopologyError),
    #[error(transparent)]
    Delegates(#[from] TooFewDelegates),
    #[error("addresses: {0:?} is not the name of a validator")]
    Addressee(String),
    #[error("addresses: {name:?} has {address:?}, which is not HOST:PORT")]
    Address { name: String, address: String },
    #[error("settings: {message}")]
    Setting { message: String },
    /// `settings.other` contains a setting that has a dedicated key in the file, or that dgt itself writes.
    #[error("settings.other must not contain {key}")]
    NotFree { key: &'static str },
    #[error(
        "settings.protocol: {protocol} is invalid; this dgt supports {} to {}{}",
        PROTOCOLS.start(),
        PROTOCOLS.end(),
        match protocol > PROTOCOLS.end() {
            true => ". Install the newer dgt that wrote this file; editing the number would define a different network",
            false => ", or omit the line to use protocol 1",
        }
    )]
    Protocol { protocol: u64 },
    #[error(
        "settings.approval_threshold: {threshold} must be from 1 to the number of authorized keys, {keys}"
    )]
    Threshold { threshold: u32, keys: usize },
    #[error("settings.delta0_ms: {first} is greater than delta_max_ms, {largest}")]
    Delays { first: u64, largest: u64 },
    /// The batch of block 0 exceeds a limit, for example because the topology is too large.
    #[error("genesis batch: {0}")]
    Batch(#[from] BatchError),
    /// The settings family rejects a transaction of block 0.
    #[error("genesis batch: {setting}: {message}")]
    Refused { setting: String, message: String },
    #[error("members: {0}")]
    Members(String),
}

impl From<UnknownProtocol> for NetworkFileError {
    fn from(unknown: UnknownProtocol) -> Self {
        Self::Protocol { protocol: unknown.needed }
    }
}

/// The TOML structure of the file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Layout {
    name: String,
    time_ms: u64,
    #[serde(default, skip_serializing_if = "QuorumRule::is_default")]
    quorum: QuorumRule,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    closed: bool,
    settings: NetworkSettings,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    addresses: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    members: Vec<Founder>,
    clusters: Vec<Cluster>,
    #[serde(default, rename = "rollback", skip_serializing_if = "Vec::is_empty")]
    rollbacks: Vec<Rollback>,
}

impl NetworkFile {
    pub fn new(
        name: &str,
        time_ms: u64,
        settings: NetworkSettings,
        clusters: Vec<Cluster>,
    ) -> Result<Self, NetworkFileError> {
        settings.check_executable()?;
        Self::of_any_protocol(name, time_ms, settings, clusters)
    }

    fn of_any_protocol(
        name: &str,
        time_ms: u64,
        settings: NetworkSettings,
        clusters: Vec<Cluster>,
    ) -> Result<Self, NetworkFileError> {
        Self::check_name(name)?;
        if time_ms > LATEST_MS {
            return Err(NetworkFileError::Time(time_ms));
        }
        if clusters.iter().flat_map(|cluster| &cluster.validators).any(Validator::is_vacant) {
            return Err(TopologyError::Name(String::new()).into());
        }
        let topology = Topology::new(clusters)?;
        topology.check_delegates()?;
        settings.check()?;
        let (rollbacks, founders, addresses) = Default::default();
        Ok(Self { name: name.to_owned(), time_ms, settings, topology, rollbacks, founders, addresses })
    }

    /// Checks that a network's name is usable as a folder name.
    pub fn check_name(name: &str) -> Result<(), NetworkFileError> {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if name.is_empty() || name.len() > 64 || name.starts_with('.') || !name.chars().all(is_plain) {
            return Err(NetworkFileError::Name(name.to_owned()));
        }
        Ok(())
    }

    pub fn parse(text: &str) -> Result<Self, NetworkFileError> {
        let file = Self::parse_any_protocol(text)?;
        file.settings.check_executable()?;
        Ok(file)
    }

    /// Also accepts a newer protocol. If such a file is invalid for this version, the error names the protocol, because
    /// the version that wrote the file may define more keys and values.
    pub(crate) fn parse_any_protocol(text: &str) -> Result<Self, NetworkFileError> {
        let layout = toml::from_str(text).map_err(|error| NetworkFileError::Layout(error.to_string()));
        layout.and_then(Self::of_layout).map_err(|error| unknown_protocol_in(text).map_or(error, Into::into))
    }

    fn of_layout(layout: Layout) -> Result<Self, NetworkFileError> {
        let without_rollbacks =
            Self::of_any_protocol(&layout.name, layout.time_ms, layout.settings, layout.clusters)?;
        Self { rollbacks: layout.rollbacks, ..without_rollbacks.with_rule(layout.quorum) }
            .with_members(layout.members, layout.closed)?
            .with_addresses(layout.addresses)
    }

    /// Replaces the [members](Self::members), and says whether the network [is closed](Self::is_closed).
    pub fn with_members(self, members: Vec<Founder>, is_closed: bool) -> Result<Self, NetworkFileError> {
        let founders = Founders { members, is_closed };
        founders.check(&self.settings, &self.topology).map_err(NetworkFileError::Members)?;
        Ok(Self { founders, ..self })
    }

    /// The members that block 0 records.
    pub fn members(&self) -> &[Founder] {
        &self.founders.members
    }

    /// Whether block 0 permits only the members and their users to write.
    pub fn is_closed(&self) -> bool {
        self.founders.is_closed
    }

    /// Replaces the [addresses](Self::addresses).
    pub fn with_addresses(self, addresses: BTreeMap<String, String>) -> Result<Self, NetworkFileError> {
        for (name, address) in &addresses {
            if !self.topology.validators().any(|(_, validator)| validator.name == *name) {
                return Err(NetworkFileError::Addressee(name.clone()));
            }
            if !is_endpoint(address) {
                return Err(NetworkFileError::Address { name: name.clone(), address: address.clone() });
            }
        }
        Ok(Self { addresses, ..self })
    }

    /// Only what the network's id vouches for.
    #[must_use]
    pub fn without_addresses(&self) -> Self {
        Self { addresses: BTreeMap::new(), ..self.clone() }
    }

    #[must_use]
    pub fn with_rule(self, rule: QuorumRule) -> Self {
        Self { topology: self.topology.with_rule(rule), ..self }
    }

    /// A network of one validator, with one authorized key.
    pub fn lone(
        vote_key: VoteKey,
        net_key: NetKey,
        authorized_key: PublicKey,
        time_ms: u64,
    ) -> Result<Self, NetworkFileError> {
        let validator = Validator { name: "c1-1".to_owned(), vote_key, net_key, delegate: true };
        let cluster = Cluster { name: "c1".to_owned(), validators: vec![validator] };
        Self::new("lone", time_ms, NetworkSettings::new(vec![authorized_key]), vec![cluster])
    }

    /// Serializes the file as TOML. Parsing the result gives an equal `NetworkFile`.
    pub fn to_toml(&self) -> String {
        let layout = Layout {
            name: self.name.clone(),
            time_ms: self.time_ms,
            quorum: self.topology.rule(),
            closed: self.founders.is_closed,
            members: self.founders.members.clone(),
            settings: self.settings.clone(),
            addresses: self.addresses.clone(),
            clusters: self.topology.clusters().to_vec(),
            rollbacks: self.rollbacks.clone(),
        };
        toml::to_string(&layout).expect("invariant: all values are strings, booleans or integers below 2^63")
    }

    /// A human-readable name. Networks are identified by [`Self::network_id`].
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The time of block 0, in milliseconds since 1970.
    pub fn time_ms(&self) -> u64 {
        self.time_ms
    }

    pub fn settings(&self) -> &NetworkSettings {
        &self.settings
    }

    pub fn topology(&self) -> &Topology {
        &self.topology
    }

    /// Validators' `HOST:PORT`, by name. They are not part of the network's id, so they can be corrected. A wrong one
    /// cannot deceive a node, because every link authenticates its peer.
    pub fn addresses(&self) -> &BTreeMap<String, String> {
        &self.addresses
    }

    /// The configuration hash that identifies the first committee.
    pub fn cfg_hash(&self) -> ConfigHash {
        self.topology.cfg_hash()
    }

    /// The bytes from which the network's id is computed. They do not depend on comments, spaces, the order of tables,
    /// or whether defaults are written out.
    pub fn canonical(&self) -> Vec<u8> {
        canonical::encode(self)
    }

    /// The network's original id. It is stored in block 0, so rollbacks do not change it.
    pub fn network_id(&self) -> NetworkId {
        canonical::network_id(&self.canonical())
    }

    /// The original network id, and the new id after each agreed rollback. The rollbacks are listed at the end of the
    /// file, in order.
    pub fn lineage(&self) -> Lineage {
        Lineage::new(self.network_id(), self.rollbacks.iter().copied())
    }

    /// The TOML to append to a network file to record a rollback.
    pub fn rollback_toml(rollback: &Rollback) -> String {
        format!("\n[[rollback]]\nheight = {}\nblock = \"{}\"\n", rollback.height, rollback.block)
    }
}

/// Reads only `settings.protocol`, so that the rest of the file need not be valid.
fn unknown_protocol_in(text: &str) -> Option<UnknownProtocol> {
    let file: toml::Value = toml::from_str(text).ok()?;
    let needed = u64::try_from(file.get("settings")?.get("protocol")?.as_integer()?).ok()?;
    (needed > *PROTOCOLS.end()).then_some(UnknownProtocol { needed })
}
