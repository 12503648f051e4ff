//! Reads the members' records.

use dgt_api_types::MemberNodes;
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::{PublicKey, Topology, setting};
use txfamilies::member::{self, MemberRecord};
use txfamilies::settings::authorized_keys;

/// A member's record at the head.
pub fn member_record(reader: &Reader, key: &PublicKey) -> Result<Option<MemberRecord>, ReadError> {
    let record = reader.state_at_head(&member::address(key))?.map(|value| MemberRecord::decode(&value));
    record.transpose().map_err(|reason| ReadError::damaged("state", format!("of the member {key}"), reason))
}

/// Only the keys that vote on settings are listed, because any other key could claim a validator, too.
pub(crate) fn with_validators(reader: &Reader, topology: &Topology) -> Result<Vec<MemberNodes>, ReadError> {
    let value = reader.state_at_head(&setting::address(setting::AUTHORIZED_KEYS))?;
    let keys =
        value.and_then(|value| setting::value_of(setting::AUTHORIZED_KEYS, &value)).unwrap_or_default();
    let mut members = Vec::new();
    for key in authorized_keys(&keys).filter_map(|key| key.parse().ok()) {
        let Some(MemberRecord { name, nodes, .. }) = member_record(reader, &key)? else { continue };
        let validators = topology.validators().filter(|(_, it)| nodes.contains(&it.net_key));
        let validators = validators.map(|(_, it)| it.name.clone()).collect();
        members.push(MemberNodes { key: key.to_string(), name, validators });
    }
    Ok(members)
}
