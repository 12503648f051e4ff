//! Reads the members' records.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use dgt_api_types::MemberNodes;
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::user::{Lapse, Standing};
use ledger_types::{Address, PublicKey, Topology, setting};
use parking_lot::Mutex;
use txfamilies::member::{self, MemberRecord, distinct_names};
use txfamilies::settings::authorized_keys;

use super::seniority;

/// The members whose names may stand for their keys.
pub(crate) type MemberNames = BTreeMap<PublicKey, String>;

/// Reads the names once per block, because anybody can ask for them with a batch that is refused.
pub struct NameCache {
    founders: MemberNames,
    newest: Mutex<Option<(u64, Arc<MemberNames>)>>,
}

impl NameCache {
    /// `founders` are the names in the network file.
    pub fn new(founders: MemberNames) -> Self {
        Self { founders, newest: Mutex::default() }
    }

    /// Every name that the node reports, and so every name that a client resolves, comes from here.
    pub fn at_head(&self, reader: &Reader) -> Result<Arc<MemberNames>, ReadError> {
        let height = reader.head().height;
        if let Some((_, names)) = self.newest.lock().as_ref().filter(|(of, _)| *of >= height) {
            return Ok(names.clone());
        }
        let names = match self.read(reader, height) {
            // Concurrent commits have pruned that state.
            Err(ReadError::NoState { .. }) if reader.head().height > height => {
                self.read(reader, reader.head().height)
            }
            names => names,
        };
        Ok(self.newest.lock().insert((height, Arc::new(names?))).1.clone())
    }

    fn read(&self, reader: &Reader, height: u64) -> Result<MemberNames, ReadError> {
        let records = records_of_voters(|address| reader.state(address, height))?;
        let mut alike: BTreeMap<String, Vec<&MemberRecord>> = BTreeMap::new();
        for record in &records {
            alike.entry(member::outline(&record.name)).or_default().push(record);
        }
        let mut keepers = Vec::new();
        for rivals in alike.values() {
            keepers.extend(match rivals[..] {
                [only] => Some(only.clone()),
                _ => seniority::keeper(reader, height, &self.founders, rivals)?.cloned(),
            });
        }
        Ok(distinct_names(&keepers))
    }
}

/// A member's name, or else the start of its key.
pub(crate) fn shown_member(names: &MemberNames, key: &PublicKey) -> String {
    names.get(key).cloned().unwrap_or_else(|| format!("{:.16}", key.to_string()))
}

/// Whom a signer should ask, if a group could have permitted it.
pub(crate) fn advice(standing: &Standing, names: &MemberNames) -> String {
    match standing {
        Standing::Member(_) => String::new(),
        Standing::Stranger | Standing::Lapsed(_, Lapse::Void) => {
            let mut members = Vec::from_iter(names.values().map(String::as_str));
            members.sort_unstable();
            let list = if members.is_empty() { String::new() } else { format!(" ({})", members.join(", ")) };
            format!(
                ". Ask the administrator of your company{list} to enrol the key. Send the administrator the output \
                 of `dgt member request COMPANY LABEL`"
            )
        }
        Standing::User(record) | Standing::Lapsed(record, _) => {
            let member = shown_member(names, &record.member);
            format!(". It is {member}/{}: ask the administrator of {member}", record.label)
        }
    }
}

/// The name in any key's record, unless it resembles the name that another member keeps.
pub fn unless_imitation(record: &MemberRecord, names: &MemberNames) -> Option<String> {
    let outline = member::outline(&record.name);
    let is_imitation =
        !names.contains_key(&record.key) && names.values().any(|name| member::outline(name) == outline);
    (!is_imitation).then(|| record.name.clone())
}

/// Adds the recorded names of those `keys` that have no name in `names`, such as members that have left and are still
/// to be billed. A name that resembles another one is left out.
pub(crate) fn with_former_members(
    reader: &Reader,
    names: &MemberNames,
    keys: impl Iterator<Item = PublicKey>,
) -> Result<MemberNames, ReadError> {
    let mut records = Vec::new();
    for key in keys.filter(|key| !names.contains_key(key)) {
        records
            .extend(member_record(reader, &key)?.filter(|record| unless_imitation(record, names).is_some()));
    }
    Ok(distinct_names(&records).into_iter().chain(names.clone()).collect())
}

/// A member's record at the head.
pub fn member_record(reader: &Reader, key: &PublicKey) -> Result<Option<MemberRecord>, ReadError> {
    decoded_record(key, reader.state_at_head(&member::address(key))?)
}

fn decoded_record(key: &PublicKey, value: Option<Bytes>) -> Result<Option<MemberRecord>, ReadError> {
    let record = value.map(|value| MemberRecord::decode(&value));
    record.transpose().map_err(|reason| ReadError::damaged("state", format!("of the member {key}"), reason))
}

/// Only the keys that vote on settings count, because any other key could claim a name or a validator, too.
fn records_of_voters(
    state: impl Fn(&Address) -> Result<Option<Bytes>, ReadError>,
) -> Result<Vec<MemberRecord>, ReadError> {
    let value = state(&setting::address(setting::AUTHORIZED_KEYS))?;
    let keys =
        value.and_then(|value| setting::value_of(setting::AUTHORIZED_KEYS, &value)).unwrap_or_default();
    let keys = authorized_keys(&keys).filter_map(|key| key.parse().ok());
    let record = |key: PublicKey| decoded_record(&key, state(&member::address(&key))?);
    keys.filter_map(|key| record(key).transpose()).collect()
}

pub(crate) fn with_validators(
    reader: &Reader,
    topology: &Topology,
    names: &MemberNames,
) -> Result<Vec<MemberNodes>, ReadError> {
    let member = |record: MemberRecord| {
        let validators = topology.validators().filter(|(_, it)| record.nodes.contains(&it.net_key));
        MemberNodes {
            key: record.key.to_string(),
            name: unless_imitation(&record, names).unwrap_or_else(|| record.key.to_string()),
            validators: validators.map(|(_, it)| it.name.clone()).collect(),
        }
    };
    Ok(records_of_voters(|address| reader.state_at_head(address))?.into_iter().map(member).collect())
}
