//! The change with which the remaining members continue a network whose other members have vanished (SPEC 3.21).
//!
//! `dgt relaunch` signs it as the only transaction of a block on which nobody votes. The family cannot be found
//! by its name, so a posted or proposed `dgt_relaunch` is rejected as an unknown family. The ledger uses it only to
//! replay a block that the operator's lineage names.
//!
//! Every later version must replay that block to the same bytes, whatever the network's protocol. So the payload, the
//! writes and the events are frozen. A different result needs a new version of the family.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use bytes::Bytes;
use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::hash::sha512_256;
use ledger_types::signature::Curve;
use ledger_types::topology::{Cluster, TopologyError, Validator, faulty};
use ledger_types::{
    Address, Batch, Block, NetworkId, PrivateKey, Protocol, PublicKey, Rule, Topology, Transaction, nonce,
    setting,
};
use serde::{Deserialize, Serialize};

use crate::client::{UnsignedTransaction, sign_batch};
use crate::describe::word;
use crate::settings::{self, CLOSED_EVENT, authorized_keys, decode_candidates};
use crate::topology::{self, Membership};

pub use ledger_types::block::RELAUNCH_FAMILY as FAMILY;
pub const VERSION: &str = "1.0";
/// Its attributes name each `removed_validator` and each `removed_member`.
pub const EVENT: &str = "topology/relaunched";

/// The settings that a relaunch reads. It writes all but the last.
const SETTINGS: [&str; 5] = [
    setting::TOPOLOGY,
    setting::AUTHORIZED_KEYS,
    setting::APPROVAL_THRESHOLD,
    setting::PROPOSALS,
    setting::PROTOCOL,
];

/// Who stays. The fields are sorted, so members who agree on them compute the same block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relaunch {
    /// The names of the validators that stay.
    pub validators: BTreeSet<String>,
    /// The ids of the members that stay.
    pub members: BTreeSet<PublicKey>,
    pub threshold: usize,
    /// New addresses of validators that stay, by name.
    pub addresses: BTreeMap<String, String>,
}

#[derive(Serialize, Deserialize)]
struct Payload {
    validators: BTreeSet<String>,
    members: BTreeSet<String>,
    threshold: usize,
    addresses: BTreeMap<String, String>,
}

/// What a relaunch does to a state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consequences {
    /// The committee that is replaced.
    pub before: Topology,
    pub committee: Topology,
    /// All addresses that the ledger records afterwards.
    pub addresses: BTreeMap<String, String>,
    pub removed_validators: Vec<String>,
    /// The validators that become delegates, because their clusters would have too few.
    pub new_delegates: Vec<String>,
    /// The members that stay, in the order of the setting.
    pub members: Vec<PublicKey>,
    pub removed_members: Vec<PublicKey>,
    pub threshold_before: usize,
    /// The ids of the committee changes that were waiting.
    pub dropped_changes: Vec<String>,
    /// The ids of the proposals that were open.
    pub closed_proposals: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RelaunchError {
    Malformed,
    /// The network's protocol is too old.
    Protocol(Protocol),
    UnreadableSetting(&'static str),
    NoValidator,
    UnknownValidator(String),
    NobodyRemoved,
    Committee(TopologyError),
    NoMember,
    UnknownMember(PublicKey),
    Threshold {
        threshold: usize,
        members: usize,
    },
    AddressOfNoValidator(String),
    Address {
        name: String,
        address: String,
    },
    TooLarge,
}

impl Relaunch {
    pub fn encode(&self) -> Vec<u8> {
        let Self { validators, members, threshold, addresses } = self.clone();
        let members = members.iter().map(PublicKey::to_string).collect();
        serde_json::to_vec(&Payload { validators, members, threshold, addresses })
            .expect("invariant: all map keys are strings")
    }

    /// Accepts only what [`Self::encode`] returns, so that every reader of a payload sees the same change.
    pub fn decode(payload: &[u8]) -> Result<Self, RelaunchError> {
        let decoded = || {
            let Payload { validators, members, threshold, addresses } =
                serde_json::from_slice(payload).ok()?;
            let members = members.iter().map(|member| member.parse().ok()).collect::<Option<_>>()?;
            Some(Self { validators, members, threshold, addresses })
        };
        decoded().filter(|relaunch| relaunch.encode() == payload).ok_or(RelaunchError::Malformed)
    }

    /// The relaunch that a committed block has executed, if it is such a block.
    pub fn in_block(block: &Block) -> Option<Self> {
        Self::decode(&block.relaunch_transaction()?.payload).ok()
    }

    /// The block's only batch. `network` is the id that the rollback before the relaunch has created.
    pub fn batch(&self, network: NetworkId) -> Result<Batch, RelaunchError> {
        let transaction =
            UnsignedTransaction::new(FAMILY, VERSION, &SETTINGS.map(setting::address), self.encode())
                .with_nonce(nonce::naming(network, ""));
        Batch::from_proto(sign_batch(&derived_key(network), &[transaction]))
            .map_err(|_| RelaunchError::TooLarge)
    }

    /// Checks the change against a state, and returns what it would do there.
    pub fn consequences<E: From<RelaunchError>>(
        &self,
        mut state: impl FnMut(&Address) -> Result<Option<Bytes>, E>,
    ) -> Result<Consequences, E> {
        let mut values = BTreeMap::new();
        for key in SETTINGS {
            values.extend(state(&setting::address(key))?.map(|value| (key, value)));
        }
        Ok(self.consequences_of(&values)?)
    }

    /// `values` contains the state value at the address of each of the [`SETTINGS`].
    fn consequences_of(&self, values: &BTreeMap<&str, Bytes>) -> Result<Consequences, RelaunchError> {
        use RelaunchError::UnreadableSetting as Unreadable;
        let value = |key| values.get(key).map(|value| &value[..]);
        let text = |key| setting::value_of(key, value(key)?);
        let protocol = Protocol::read(value(setting::PROTOCOL)).map_err(|_| Unreadable(setting::PROTOCOL))?;
        if !protocol.has(Rule::Relaunches) {
            return Err(RelaunchError::Protocol(protocol));
        }
        let membership =
            value(setting::TOPOLOGY).and_then(Membership::decode).ok_or(Unreadable(setting::TOPOLOGY))?;
        let (committee, new_delegates) = self.committee(&membership.committee)?;
        self.check_addresses(protocol)?;
        let keys = text(setting::AUTHORIZED_KEYS).unwrap_or_default();
        let keys: Result<Vec<PublicKey>, _> = authorized_keys(&keys).map(str::parse).collect();
        let keys = keys.map_err(|_| Unreadable(setting::AUTHORIZED_KEYS))?;
        self.check_members(&keys)?;
        let (members, removed_members) = keys.into_iter().partition(|key| self.members.contains(key));
        let threshold_before = text(setting::APPROVAL_THRESHOLD).map_or(Ok(1), |number| number.parse());
        let proposals = decode_candidates(&text(setting::PROPOSALS).unwrap_or_default());
        let proposals = proposals.map_err(|_| Unreadable(setting::PROPOSALS))?.candidates;
        let Membership { committee: before, agreed, mut addresses, .. } = membership;
        addresses.retain(|name, _| self.validators.contains(name));
        addresses.extend(self.addresses.clone());
        let names = before.validators().map(|(_, validator)| validator.name.clone());
        Ok(Consequences {
            removed_validators: names.filter(|name| !self.validators.contains(name)).collect(),
            before,
            committee,
            addresses,
            new_delegates,
            members,
            removed_members,
            threshold_before: threshold_before.map_err(|_| Unreadable(setting::APPROVAL_THRESHOLD))?,
            dropped_changes: agreed.into_iter().map(|change| change.id).collect(),
            closed_proposals: proposals.into_iter().map(|proposal| proposal.proposal_id).collect(),
        })
    }

    /// The next committee and its new delegates. Those who stay keep their places.
    fn committee(&self, before: &Topology) -> Result<(Topology, Vec<String>), RelaunchError> {
        let is_known = |name: &&String| before.validators().any(|(_, validator)| validator.name == **name);
        if let Some(name) = self.validators.iter().find(|name| !is_known(name)) {
            return Err(RelaunchError::UnknownValidator(name.clone()));
        }
        if self.validators.is_empty() {
            return Err(RelaunchError::NoValidator);
        }
        if self.validators.len() == before.validators().count() {
            return Err(RelaunchError::NobodyRemoved);
        }
        let mut clusters = before.clusters().to_vec();
        for place in clusters.iter_mut().flat_map(|cluster| &mut cluster.validators) {
            if !self.validators.contains(&place.name) {
                *place = Validator::VACANT;
            }
        }
        let new_delegates = clusters.iter_mut().flat_map(appoint_delegates).collect();
        let committee = Topology::new(clusters).map_err(RelaunchError::Committee)?;
        Ok((committee.with_rule(before.rule()), new_delegates))
    }

    fn check_addresses(&self, protocol: Protocol) -> Result<(), RelaunchError> {
        for (name, address) in &self.addresses {
            if !self.validators.contains(name) {
                return Err(RelaunchError::AddressOfNoValidator(name.clone()));
            }
            if topology::check_endpoint(name, address, protocol).is_err() {
                return Err(RelaunchError::Address { name: name.clone(), address: address.clone() });
            }
        }
        Ok(())
    }

    fn check_members(&self, authorized: &[PublicKey]) -> Result<(), RelaunchError> {
        if let Some(stranger) = self.members.iter().find(|member| !authorized.contains(member)) {
            return Err(RelaunchError::UnknownMember(*stranger));
        }
        match self.members.len() {
            0 => Err(RelaunchError::NoMember),
            members if (1..=members).contains(&self.threshold) => Ok(()),
            members => Err(RelaunchError::Threshold { threshold: self.threshold, members }),
        }
    }
}

/// Makes the first validators of a cluster delegates until it has enough, and returns their names.
fn appoint_delegates(cluster: &mut Cluster) -> Vec<String> {
    let delegates = cluster.validators.iter().filter(|validator| validator.delegate).count();
    let missing = (faulty(cluster.size()) + 1).saturating_sub(delegates);
    let others = cluster.validators.iter_mut().filter(|place| !place.is_vacant() && !place.delegate);
    let appoint = |validator: &mut Validator| {
        validator.delegate = true;
        validator.name.clone()
    };
    others.take(missing).map(appoint).collect()
}

/// Anybody can derive this key. It has no authority, and only gives every node the same signatures.
fn derived_key(network: NetworkId) -> PrivateKey {
    let secret = sha512_256(&[b"dgt-relaunch-key", network.as_bytes()]);
    PrivateKey::from_bytes(Curve::Ed25519, secret.0).expect("invariant: any 32 bytes are an ed25519 key")
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct RelaunchFamily;

impl TransactionFamily for RelaunchFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &[FAMILY],
            version: VERSION,
            namespaces: &[setting::NAMESPACE],
            commands: &[],
        }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let relaunch = Relaunch::decode(&transaction.payload)?;
        let consequences = relaunch.consequences(|address| Ok::<_, ApplyError>(context.get(address)?))?;
        // A block that a member made by hand must not attribute the change to anybody, or carry anything else.
        let is_same =
            |own: &Transaction| own.id == transaction.id && own.header_bytes == transaction.header_bytes;
        if !relaunch.batch(context.network_id())?.transactions.iter().all(is_same) {
            return Err(ApplyError::invalid("The transaction is not the one that follows from its payload"));
        }
        let Consequences { committee, addresses, members, closed_proposals, .. } = consequences;
        topology::relaunch(context, committee, addresses)?;
        let members: Vec<String> = members.iter().map(PublicKey::to_string).collect();
        settings::write(context, setting::AUTHORIZED_KEYS, &members.join(","))?;
        settings::write(context, setting::APPROVAL_THRESHOLD, &relaunch.threshold.to_string())?;
        if !closed_proposals.is_empty() {
            settings::write(context, setting::PROPOSALS, "")?;
            // One event names them all: the departed may have left more proposals than a receipt has room for events.
            context.add_event(CLOSED_EVENT, attributes("proposal", &closed_proposals), Bytes::new())?;
        }
        let removed = [
            attributes("removed_validator", &consequences.removed_validators),
            attributes("removed_member", &consequences.removed_members),
        ];
        Ok(context.add_event(EVENT, removed.concat(), Bytes::new())?)
    }
}

fn attributes(key: &str, values: &[impl ToString]) -> Vec<(String, String)> {
    values.iter().map(|value| (key.to_owned(), value.to_string())).collect()
}

impl fmt::Display for Relaunch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let validators: Vec<String> = self.validators.iter().map(|name| word(name)).collect();
        let members: Vec<String> = self.members.iter().map(|id| format!("{:.16}", id.to_string())).collect();
        let (validators, members) = (validators.join(", "), members.join(", "));
        write!(f, "continue without a vote, with validators {validators}; members {members}")?;
        write!(f, "; threshold {}", self.threshold)?;
        self.addresses
            .iter()
            .try_for_each(|(name, address)| write!(f, "; {} at {}", word(name), word(address)))
    }
}

impl fmt::Display for RelaunchError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Malformed => write!(f, "the payload is not a relaunch in its canonical form"),
            Self::Protocol(protocol) => {
                write!(f, "a relaunch needs protocol 3 or later, but the network uses protocol {protocol}")
            }
            Self::UnreadableSetting(key) => write!(f, "the setting {key} cannot be decoded"),
            Self::TooLarge => write!(f, "the names and addresses exceed the size limit of a payload"),
            Self::NoValidator => write!(f, "at least one validator must stay"),
            Self::UnknownValidator(name) => write!(f, "the committee has no validator {}", word(name)),
            Self::NobodyRemoved => {
                write!(f, "all validators would stay, but a relaunch must remove at least one")
            }
            Self::Committee(error) => {
                write!(f, "the remaining validators are not a valid committee: {error}")
            }
            Self::NoMember => write!(f, "at least one member must stay"),
            Self::UnknownMember(key) => write!(f, "{key} is not the id of a member"),
            Self::Threshold { threshold, members } => write!(
                f,
                "the threshold must be from 1 to {members}, the number of members that stay, but it is {threshold}"
            ),
            Self::AddressOfNoValidator(name) => {
                write!(f, "an address is given for {}, which is not a validator that stays", word(name))
            }
            Self::Address { name, address } => {
                write!(f, "the address of {} must be HOST:PORT, but it is {address:?}", word(name))
            }
        }
    }
}

impl std::error::Error for RelaunchError {}

impl From<RelaunchError> for ApplyError {
    fn from(error: RelaunchError) -> Self {
        Self::Invalid(error.to_string())
    }
}
