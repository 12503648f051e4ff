//! The addresses of network settings, and the names of the settings that the ledger itself reads.

use data_encoding::HEXLOWER;
use prost::Message as _;
use serde::Deserialize;

use crate::address::Address;
use crate::hash::sha256;
use crate::proto::families::Setting;

pub const NAMESPACE: &str = "000000";
/// The public keys that may propose and vote, comma-separated.
pub const AUTHORIZED_KEYS: &str = "sawtooth.settings.vote.authorized_keys";
/// The number of votes needed to accept a proposal.
pub const APPROVAL_THRESHOLD: &str = "sawtooth.settings.vote.approval_threshold";
/// The keys that have replaced members' first ones ([`admin_keys`](crate::admin_keys)). Since protocol 5.
pub const ADMIN_KEYS: &str = "dgt.admin_keys";
/// The open proposals. Only the settings family writes them.
pub const PROPOSALS: &str = "sawtooth.settings.vote.proposals";
pub const MAX_BATCHES_PER_BLOCK: &str = "sawtooth.publisher.max_batches_per_block";
/// The permitted transaction families, as JSON. If unset, all families are permitted.
pub const TRANSACTION_FAMILIES: &str = "sawtooth.validator.transaction_families";
/// The maximum total size of a block's entries, in bytes.
pub const BLOCK_MAX_BYTES: &str = "dgt.consensus.block_max_bytes";
/// The initial estimate of the network delay.
pub const DELTA0_MS: &str = "dgt.consensus.delta0_ms";
/// The upper bound on the estimate of the network delay.
pub const DELTA_MAX_MS: &str = "dgt.consensus.delta_max_ms";
/// How long a leader asks its transaction processors about one batch ([`processor_ms`](crate::external::processor_ms)).
pub const PROCESSOR_MS: &str = "dgt.consensus.processor_ms";
/// How votes, proposals and batches travel between clusters: `auto`, `direct` or `relay`. Since protocol 3.
pub const ROUTING: &str = "dgt.consensus.routing";
/// Has no effect. The key is still accepted because network files and settings proposals may contain it.
pub const RETAIN_HEIGHTS: &str = "dgt.consensus.retain_heights";
/// The maximum number of coins that the `dec` faucet pays per request. If unset or 0, the faucet is disabled.
pub const DEC_FAUCET: &str = "dgt.dec.faucet";
/// The public keys that may alter and drop any container, comma-separated.
pub const CONTAINER_ADMINS: &str = "dgt.container.admins";
/// `true` if the members intend that any key may write. Only `dgt doctor` reads it.
pub const OPEN: &str = "dgt.open";
/// How many versions of the state are kept.
pub const KEEP_VERSIONS: &str = "dgt.state.keep_versions";
/// The version of the rules under which the next block is executed ([`Protocol`](crate::Protocol)).
pub const PROTOCOL: &str = "dgt.protocol";
/// The previous value of [`PROTOCOL`]. This entry is stored at the address of [`PROTOCOL`], not at the address derived
/// from its own key. A direct vote on this key would write to the derived address, so no vote can forge the entry.
pub const PROTOCOL_BEFORE: &str = "dgt.protocol.before";
/// Stored beside the definition of an [external family](crate::external) or a [contract](crate::contract) that was voted
/// under protocol 3 or later, and beside [`ADMIN_KEYS`]. Its value is that setting's key. Like
/// [`PROTOCOL_BEFORE`], no vote can forge it.
pub const CHECKED: &str = "dgt.protocol.checked";
/// The committee that votes on the next block, as JSON. Under protocol 1 it is fixed at genesis.
pub const TOPOLOGY: &str = "dgt.topology";
/// A JSON map from validator name to `HOST:PORT`. This entry is stored at the same state address as [`TOPOLOGY`].
pub const TOPOLOGY_ADDRESSES: &str = "dgt.topology.addresses";

/// The settings that dgt reads and members can vote on, besides the definitions of external families and contracts.
pub const VOTED_KEYS: [&str; 17] = [
    AUTHORIZED_KEYS,
    APPROVAL_THRESHOLD,
    crate::identity::ALLOWED_KEYS,
    MAX_BATCHES_PER_BLOCK,
    TRANSACTION_FAMILIES,
    BLOCK_MAX_BYTES,
    DELTA0_MS,
    DELTA_MAX_MS,
    PROCESSOR_MS,
    ROUTING,
    RETAIN_HEIGHTS,
    DEC_FAUCET,
    CONTAINER_ADMINS,
    OPEN,
    KEEP_VERSIONS,
    PROTOCOL,
    TOPOLOGY,
];

/// An element of [`TRANSACTION_FAMILIES`].
#[derive(Clone, Debug, Deserialize)]
pub struct PermittedFamily {
    pub family: String,
    pub version: String,
    /// The address prefixes that the family may write to; empty means all.
    #[serde(default)]
    pub namespaces: Vec<String>,
}

/// The address of a setting. The key is split at dots into at most four parts; the fourth part keeps any remaining
/// dots. Each part contributes the first 16 hex characters of its SHA-256. Missing parts count as empty strings.
pub fn address(key: &str) -> Address {
    let mut parts = key.splitn(4, '.');
    let key: String =
        (0..4).map(|_| HEXLOWER.encode(&sha256(&[parts.next().unwrap_or("").as_bytes()]).0[..8])).collect();
    Address::from_parts(NAMESPACE, &key).expect("invariant: the key has 64 hex characters")
}

/// Looks up a setting in `state_value`, the value stored at the setting's address. Several settings may share an
/// address. A value that is not a `Setting` message is treated as absent. Such a value should not occur, because only
/// the settings family writes to these addresses.
pub fn value_of(key: &str, state_value: &[u8]) -> Option<String> {
    let setting = Setting::decode(state_value).ok()?;
    setting.entries.into_iter().find(|entry| entry.key == key).map(|entry| entry.value)
}
