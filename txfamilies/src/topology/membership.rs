//! The value stored in state at the address of the `dgt.topology` setting, and the operations that modify it.

use std::collections::BTreeMap;

use ledger_types::proto::families::Setting;
use ledger_types::proto::families::setting::Entry;
use ledger_types::{NetworkId, Protocol, Quorum, Topology, ValidatorId, VoteKey, setting};
use prost::Message as _;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::change::{TopologyChange, committee_of, named, newcomers};
use super::endpoint::check_endpoint;

/// The maximum number of agreed changes that may wait to take effect. Adding another evicts the oldest.
pub const AGREED_CHANGES: usize = 16;
/// The maximum lifetime of a node's declaration of readiness.
pub const READY_MS: u64 = 600_000;
/// The minimum interval between two key rotations by the same validator. Rotations are rate-limited because each one
/// ends the epoch and needs no approval from the members.
pub const ROTATION_INTERVAL_MS: u64 = 600_000;

// The keys of the extra entries that are stored at the address of `dgt.topology`. Only this module can write these
// entries. A settings proposal cannot overwrite them, because each of these keys hashes to a different address.
const AGREED: &str = "dgt.topology.agreed";
const ADDRESSES: &str = setting::TOPOLOGY_ADDRESSES;
const ROTATED: &str = "dgt.topology.rotated";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Membership {
    /// The committee that votes on the next block.
    pub committee: Topology,
    /// The agreed changes that have not taken effect yet, oldest first. Each is valid for `committee`.
    pub agreed: Vec<AgreedChange>,
    /// Each validator's `HOST:PORT`, by name. A validator from the network file has no entry until it declares an
    /// address.
    pub addresses: BTreeMap<String, String>,
    /// The block time of each validator's last key rotation, keyed by validator name.
    pub rotated_ms: BTreeMap<String, u64>,
}

/// A change that the members have accepted. It takes effect once enough nodes have declared themselves ready.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgreedChange {
    /// The id of the proposal for this change.
    pub id: String,
    pub change: TopologyChange,
    /// When each node's declaration of readiness expires, in milliseconds since 1970.
    pub ready: BTreeMap<VoteKey, u64>,
    /// The network id under which the nodes declared that. Absent before protocol 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<NetworkId>,
}

/// An agreed change that will not take effect.
pub(super) struct DroppedChange {
    pub(super) id: String,
    pub(super) reason: String,
}

impl AgreedChange {
    pub fn is_ready(&self, node: &VoteKey, time_ms: u64) -> bool {
        self.ready.get(node).is_some_and(|until_ms| *until_ms >= time_ms)
    }
}

impl Membership {
    /// Returns `None` if the value is malformed or contains no committee.
    pub fn decode(state_value: &[u8]) -> Option<Self> {
        fn or_default<T: DeserializeOwned + Default>(json: Option<&str>) -> Option<T> {
            json.map_or_else(|| Some(T::default()), |json| serde_json::from_str(json).ok())
        }
        let entries = Setting::decode(state_value).ok()?.entries;
        let json = |key| entries.iter().find(|entry| entry.key == key).map(|entry| entry.value.as_str());
        Some(Self {
            committee: serde_json::from_str(json(setting::TOPOLOGY)?).ok()?,
            agreed: or_default(json(AGREED))?,
            addresses: or_default(json(ADDRESSES))?,
            rotated_ms: or_default(json(ROTATED))?,
        })
    }

    /// Encodes the membership as a replacement for `state_value`, keeping any other settings that share the address.
    pub(super) fn encode_over(&self, state_value: &[u8]) -> Vec<u8> {
        fn entry(key: &str, value: &impl Serialize) -> Entry {
            let value = serde_json::to_string(value).expect("invariant: all map keys serialize as strings");
            Entry { key: key.to_owned(), value }
        }
        let mut entries = vec![
            entry(setting::TOPOLOGY, &self.committee),
            entry(AGREED, &self.agreed),
            entry(ADDRESSES, &self.addresses),
            entry(ROTATED, &self.rotated_ms),
        ];
        let mut others = Setting::decode(state_value).unwrap_or_default().entries;
        others.retain(|other| entries.iter().all(|own| own.key != other.key));
        entries.extend(others);
        Setting { entries }.encode_to_vec()
    }

    /// The agreed changes, each with the committee that it leads to.
    pub fn prospects(&self) -> impl Iterator<Item = (&AgreedChange, Topology)> {
        self.agreed.iter().filter_map(|agreed| Some((agreed, agreed.change.apply_to(&self.committee).ok()?)))
    }

    /// Validates a proposed change under the newest protocol, and returns the committee that would result from it.
    pub fn check(&self, change: &TopologyChange) -> Result<Topology, String> {
        self.check_under(Protocol::NEWEST, change)
    }

    pub(super) fn check_under(
        &self,
        protocol: Protocol,
        change: &TopologyChange,
    ) -> Result<Topology, String> {
        let next = change.apply_under(protocol, &self.committee)?;
        let (replaced, others): (Vec<_>, Vec<_>) =
            self.agreed.iter().partition(|it| it.change.overlaps(change));
        if next == self.committee && replaced.is_empty() {
            return Err("The change would have no effect".to_owned());
        }
        change.keys().try_for_each(|key| check_unused(key, others.iter().copied()))?;
        Ok(next)
    }

    pub(super) fn agree(
        &mut self,
        protocol: Protocol,
        id: &str,
        change: TopologyChange,
    ) -> Result<Vec<DroppedChange>, String> {
        let next = self.check_under(protocol, &change)?;
        let mut dropped =
            self.drop_changes(|older| older.overlaps(&change).then(|| format!("Replaced by {id}")));
        if next != self.committee {
            self.agreed.push(AgreedChange {
                id: id.to_owned(),
                change,
                ready: BTreeMap::new(),
                network: None,
            });
        }
        if self.agreed.len() > AGREED_CHANGES {
            let reason = format!("More than {AGREED_CHANGES} changes are waiting");
            dropped.push(DroppedChange { id: self.agreed.remove(0).id, reason });
        }
        Ok(dropped)
    }

    /// Discards the declarations that were made under another network id. After a rollback, they say nothing about the
    /// nodes: a newcomer may be gone, or still be on the old network.
    pub(super) fn keep_ready_of(&mut self, network: NetworkId) {
        for agreed in &mut self.agreed {
            if agreed.network.replace(network) != Some(network) {
                agreed.ready.clear();
            }
        }
    }

    /// Records that a node is ready for a change, and applies the change once enough nodes are ready.
    pub(super) fn ready(
        &mut self,
        protocol: Protocol,
        node: VoteKey,
        id: &str,
        until_ms: u64,
        now_ms: u64,
    ) -> Result<Vec<DroppedChange>, String> {
        let index = self.agreed.iter().position(|agreed| agreed.id == id);
        let index = index.ok_or_else(|| {
            format!("Change {id} is not waiting: it has taken effect, was dropped, or was never accepted")
        })?;
        let agreed = &mut self.agreed[index];
        let next = agreed.change.apply_under(protocol, &self.committee)?;
        if next.find(&node).is_none() {
            return Err(format!("{node} is not a vote key of the next committee"));
        }
        if until_ms.checked_sub(now_ms).is_none_or(|duration_ms| duration_ms > READY_MS) {
            return Err(format!(
                "until_ms must be within {READY_MS} ms after the block's time: check the node's clock"
            ));
        }
        agreed.ready.insert(node, until_ms);
        agreed.ready.retain(|_, until_ms| *until_ms >= now_ms);
        let ready: Vec<ValidatorId> = agreed.ready.keys().filter_map(|key| next.find(key)).collect();
        if !Quorum::of(&next).can_take_over(newcomers(&self.committee, &next).map(|(id, _)| id), &ready) {
            return Ok(Vec::new());
        }
        for (name, address) in self.agreed.remove(index).change.addresses() {
            self.addresses.insert(name.to_owned(), address.to_owned());
            self.rotated_ms.remove(name);
        }
        // Nodes declared themselves ready for a particular committee. The remaining changes now lead to different
        // committees, so those declarations are void.
        self.agreed.iter_mut().for_each(|other| other.ready.clear());
        Ok(self.install(protocol, next))
    }

    pub(super) fn rotate(
        &mut self,
        protocol: Protocol,
        old: VoteKey,
        new: VoteKey,
        now_ms: u64,
    ) -> Result<Vec<DroppedChange>, String> {
        let name = self.name_of(old)?;
        if self
            .rotated_ms
            .get(&name)
            .is_some_and(|last_ms| now_ms < last_ms.saturating_add(ROTATION_INTERVAL_MS))
        {
            return Err(format!("{name} may rotate its key only once in {} s", ROTATION_INTERVAL_MS / 1_000));
        }
        if new == old {
            return Err("The new vote key is the same as the old one".to_owned());
        }
        check_unused(new.0, self.agreed.iter())?;
        let mut clusters = self.committee.clusters().to_vec();
        named(&mut clusters, &name)?.vote_key = new;
        let next = committee_of(clusters, self.committee.rule())?;
        // Drop changes that move or rename the validator: they would restore its old key, which may have been stolen.
        let mut dropped = self.drop_changes(|change| {
            change.keys().any(|key| key == old.0).then(|| format!("{name} has rotated its key"))
        });
        self.rotated_ms.insert(name, now_ms);
        dropped.extend(self.install(protocol, next));
        Ok(dropped)
    }

    pub(super) fn set_address(
        &mut self,
        protocol: Protocol,
        node: VoteKey,
        address: String,
    ) -> Result<(), String> {
        let name = self.name_of(node)?;
        check_endpoint(&name, &address, protocol)?;
        self.addresses.insert(name, address);
        Ok(())
    }

    /// Drops all waiting changes, because the departed members have helped to accept them.
    pub(super) fn relaunch(
        &mut self,
        protocol: Protocol,
        committee: Topology,
        addresses: BTreeMap<String, String>,
    ) -> Vec<DroppedChange> {
        let dropped = self.drop_changes(|_| Some("The network was relaunched".to_owned()));
        self.addresses = addresses;
        self.install(protocol, committee);
        dropped
    }

    fn name_of(&self, node: VoteKey) -> Result<String, String> {
        let validator = self.committee.find(&node).and_then(|id| self.committee.validator(id));
        validator
            .map(|it| it.name.clone())
            .ok_or_else(|| format!("{node} is not the vote key of a validator"))
    }

    /// Replaces the committee. Removes the addresses and rotation times of departed validators, and drops any agreed
    /// change that is no longer valid.
    fn install(&mut self, protocol: Protocol, next: Topology) -> Vec<DroppedChange> {
        let is_listed = |name: &String| next.validators().any(|(_, validator)| validator.name == *name);
        self.addresses.retain(|name, _| is_listed(name));
        self.rotated_ms.retain(|name, _| is_listed(name));
        let dropped = self.drop_changes(|change| change.apply_under(protocol, &next).err());
        self.committee = next;
        dropped
    }

    fn drop_changes(&mut self, reason: impl Fn(&TopologyChange) -> Option<String>) -> Vec<DroppedChange> {
        let dropped = |agreed: &AgreedChange| {
            Some(DroppedChange { id: agreed.id.clone(), reason: reason(&agreed.change)? })
        };
        let dropped: Vec<DroppedChange> = self.agreed.iter().filter_map(dropped).collect();
        self.agreed.retain(|agreed| dropped.iter().all(|it| it.id != agreed.id));
        dropped
    }
}

fn check_unused<'a>(
    key: [u8; 32],
    mut waiting: impl Iterator<Item = &'a AgreedChange>,
) -> Result<(), String> {
    match waiting.find(|agreed| agreed.change.keys().any(|used| used == key)) {
        Some(agreed) => {
            Err(format!("The key {} is already used by the waiting change {}", VoteKey(key), agreed.id))
        }
        None => Ok(()),
    }
}
