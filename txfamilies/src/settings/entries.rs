//! Reads and writes individual settings in the state. Several settings may share an address, so each address holds a
//! list.

use bytes::Bytes;
use ledger_types::family::{ApplyError, Context};
use ledger_types::proto::families::Setting;
use ledger_types::proto::families::setting::Entry;
use ledger_types::{Rule, contract, external, setting};
use prost::Message as _;

pub(super) fn read(context: &mut dyn Context, key: &str) -> Result<Option<String>, ApplyError> {
    let bytes = context.get(&setting::address(key))?;
    Ok(bytes.and_then(|bytes| setting::value_of(key, &bytes)))
}

/// Sets the value of a setting and adds a `settings/update` event.
pub(crate) fn write(context: &mut dyn Context, key: &str, value: &str) -> Result<(), ApplyError> {
    let mut entries = vec![(key, value.to_owned())];
    let protocol = context.protocol();
    if key == setting::PROTOCOL && protocol.has(Rule::CheckedProtocolVotes) {
        // Also store the previous protocol number, to show that the new number was validated. Otherwise
        // `Protocol::read` would ignore the new number, because protocol 1 allowed any value to be stored.
        entries.push((setting::PROTOCOL_BEFORE, protocol.to_string()));
    }
    let is_definition =
        protocol.has(Rule::CheckedDefinitions) && external::name_in(key).or(contract::name_in(key)).is_some();
    if is_definition || protocol.has(Rule::ReplacedAdminKeys) && key == setting::ADMIN_KEYS {
        entries.push((setting::CHECKED, key.to_owned()));
    }
    let address = setting::address(key);
    let mut stored = match context.get(&address)? {
        None => Setting::default(),
        Some(bytes) => {
            Setting::decode(bytes).map_err(|_| ApplyError::invalid("Failed to unmarshal Setting"))?
        }
    };
    for (key, value) in entries {
        match stored.entries.iter_mut().find(|entry| entry.key == key) {
            Some(entry) => entry.value = value,
            None => stored.entries.push(Entry { key: key.to_owned(), value }),
        }
    }
    context.set(address, stored.encode_to_vec().into())?;
    context.add_event("settings/update", vec![("updated".to_owned(), key.to_owned())], Bytes::new())?;
    Ok(())
}
