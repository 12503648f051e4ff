//! A network's initial settings: the `[settings]` table of the network file, and how it maps to settings on the ledger.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use ledger_types::{Protocol, PublicKey, Rule, UnknownProtocol, contract, external, limits, setting};
use serde::{Deserialize, Deserializer, Serialize};
use txfamilies::settings::{ALGORITHM_NAME, ALGORITHM_VERSION, check_value};

use crate::batches::ALGORITHM;
use crate::network_file::NetworkFileError;

/// The values that `protocol` may have. New networks get the last.
pub(crate) const PROTOCOLS: RangeInclusive<u64> = 2..=Protocol::NEWEST.number();

/// The `[settings]` table of a network file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NetworkSettings {
    /// The keys that may propose settings and vote on them once the network is running.
    #[serde(with = "hex_keys")]
    pub authorized_keys: Vec<PublicKey>,
    /// How many authorized keys must approve a change to a setting.
    #[serde(default = "one")]
    pub approval_threshold: u32,
    /// The maximum total size of a block's entries, in bytes. A batch larger than this is never included in a block.
    #[serde(default = "block_max_bytes")]
    pub block_max_bytes: u64,
    /// The initial estimate of the network delay. The default suits a single site.
    #[serde(default = "delta0_ms")]
    pub delta0_ms: u64,
    /// The upper limit for the estimated network delay. The default suits a single site.
    #[serde(default = "delta_max_ms")]
    pub delta_max_ms: u64,
    /// Has no effect: nodes keep all certificates. The key is still accepted because existing network files may contain
    /// it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retain_heights: Option<u64>,
    /// How many versions of the state stay readable. By default, all versions do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_versions: Option<u64>,
    /// The maximum number of batches in a block. By default, blocks are limited only by `block_max_bytes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_batches_per_block: Option<u64>,
    /// The version of the execution rules for block 1 and later blocks. If present, it is at least 2. Older network files
    /// omit it, and their networks start with protocol 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protocol: Option<u64>,
    /// Additional settings, keyed by their names on the ledger.
    #[serde(default, deserialize_with = "texts", skip_serializing_if = "BTreeMap::is_empty")]
    pub other: BTreeMap<String, String>,
}

fn one() -> u32 {
    1
}

fn block_max_bytes() -> u64 {
    limits::BLOCK_BYTES as u64
}

fn delta0_ms() -> u64 {
    50
}

fn delta_max_ms() -> u64 {
    1_000
}

/// TOML reads a name without quotes as nested tables, so the usual error would speak of a map that nobody wrote.
fn texts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "write the name and the value of a setting in quotes: \"NAME\" = 'VALUE'")]
    enum Value {
        Text(String),
    }
    let values = BTreeMap::<String, Value>::deserialize(deserializer)?;
    Ok(values.into_iter().map(|(key, Value::Text(text))| (key, text)).collect())
}

impl NetworkSettings {
    /// Settings for a new network, with an approval threshold of 1 and defaults that suit a single site.
    pub fn new(authorized_keys: Vec<PublicKey>) -> Self {
        Self {
            authorized_keys,
            approval_threshold: one(),
            block_max_bytes: block_max_bytes(),
            delta0_ms: delta0_ms(),
            delta_max_ms: delta_max_ms(),
            retain_heights: None,
            keep_versions: None,
            max_batches_per_block: None,
            protocol: Some(*PROTOCOLS.end()),
            other: BTreeMap::new(),
        }
    }

    /// The protocol with which the network begins, if it is newer than this version supports.
    pub fn unknown_protocol(&self) -> Option<UnknownProtocol> {
        self.protocol.filter(|number| number > PROTOCOLS.end()).map(|needed| UnknownProtocol { needed })
    }

    /// Fails unless this version can execute the network's blocks.
    pub fn check_executable(&self) -> Result<(), NetworkFileError> {
        self.unknown_protocol().map_or(Ok(()), |unknown| Err(unknown.into()))
    }

    /// The values that block 0 gives to `dgt.protocol`, in order: a vote can raise it only by one.
    pub(crate) fn protocols(&self) -> RangeInclusive<u64> {
        *PROTOCOLS.start()..=self.protocol.unwrap_or(1)
    }

    /// The settings that block 0 stores, except for the topology, the authorized keys and the threshold.
    pub(crate) fn on_ledger(&self) -> BTreeMap<String, String> {
        let numbers = [
            (setting::BLOCK_MAX_BYTES, Some(self.block_max_bytes)),
            (setting::DELTA0_MS, Some(self.delta0_ms)),
            (setting::DELTA_MAX_MS, Some(self.delta_max_ms)),
            (setting::RETAIN_HEIGHTS, self.retain_heights),
            (setting::KEEP_VERSIONS, self.keep_versions),
            (setting::MAX_BATCHES_PER_BLOCK, self.max_batches_per_block),
            (setting::PROTOCOL, self.protocols().next()),
        ];
        let numbers = numbers.into_iter().filter_map(|(key, value)| Some((key, value?.to_string())));
        let algorithm = [(ALGORITHM_NAME, ALGORITHM.0), (ALGORITHM_VERSION, ALGORITHM.1)];
        let algorithm = algorithm.map(|(key, value)| (key, value.to_owned()));
        let named = numbers.chain(algorithm).map(|(key, value)| (key.to_owned(), value));
        self.other.clone().into_iter().chain(named).collect()
    }

    /// Whether block 0 stores the setting only once [`Rule::CheckedDefinitions`] holds, so that its value is checked.
    pub(crate) fn waits_for_checked_definitions(&self, key: &str) -> bool {
        self.protocols().contains(&Rule::CheckedDefinitions.since().number())
            && ([setting::PROCESSOR_MS, setting::ROUTING].contains(&key)
                || external::name_in(key).or(contract::name_in(key)).is_some())
    }

    /// The protocol under which block 0 stores a setting. Its first batch always runs under protocol 1, because there is
    /// no earlier state in which another version could be set.
    pub fn protocol_of(&self, key: &str) -> Protocol {
        let last = self.protocol.and_then(Protocol::with_number);
        last.filter(|_| self.waits_for_checked_definitions(key)).unwrap_or(Protocol::OLDEST)
    }

    pub(crate) fn authorized_keys_value(&self) -> String {
        self.authorized_keys.iter().map(PublicKey::to_string).collect::<Vec<_>>().join(",")
    }

    /// Accepts a newer protocol, which only [`Self::check_executable`] refuses.
    pub(crate) fn check(&self) -> Result<(), NetworkFileError> {
        const ELSEWHERE: [&str; 12] = [
            setting::AUTHORIZED_KEYS,
            setting::APPROVAL_THRESHOLD,
            setting::PROPOSALS,
            setting::BLOCK_MAX_BYTES,
            setting::DELTA0_MS,
            setting::DELTA_MAX_MS,
            setting::RETAIN_HEIGHTS,
            setting::KEEP_VERSIONS,
            setting::MAX_BATCHES_PER_BLOCK,
            setting::TOPOLOGY,
            ALGORITHM_NAME,
            ALGORITHM_VERSION,
        ];
        if let Some(key) = ELSEWHERE.into_iter().find(|key| self.other.contains_key(*key)) {
            return Err(NetworkFileError::NotFree { key });
        }
        if let Some(protocol) = self.protocol {
            if self.other.contains_key(setting::PROTOCOL) {
                return Err(NetworkFileError::NotFree { key: setting::PROTOCOL });
            }
            if protocol < *PROTOCOLS.start() {
                return Err(NetworkFileError::Protocol { protocol });
            }
        }
        let refused = |message| NetworkFileError::Setting { message };
        let check = |key: &str, value: &str| check_value(key, value, self.protocol_of(key)).map_err(refused);
        check(setting::AUTHORIZED_KEYS, &self.authorized_keys_value())?;
        for (key, value) in self.on_ledger() {
            check(&key, &value)?;
        }
        let threshold = self.approval_threshold;
        let keys = self.authorized_keys.len();
        if threshold == 0 || threshold as usize > keys {
            return Err(NetworkFileError::Threshold { threshold, keys });
        }
        if self.delta0_ms > self.delta_max_ms {
            return Err(NetworkFileError::Delays { first: self.delta0_ms, largest: self.delta_max_ms });
        }
        Ok(())
    }
}

/// Serializes public keys as lower-case hex.
mod hex_keys {
    use ledger_types::PublicKey;
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(keys: &[PublicKey], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(keys.iter().map(PublicKey::to_string))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<PublicKey>, D::Error> {
        let texts = Vec::<String>::deserialize(deserializer)?;
        texts.iter().map(|text| text.parse().map_err(D::Error::custom)).collect()
    }
}
