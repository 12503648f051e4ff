//! Addresses, rules and error messages for named 32-bit values. intkey and bgt use this whole module; other families
//! use parts of it.

use data_encoding::HEXLOWER;
use ledger_types::Address;
use ledger_types::family::ApplyError;
use ledger_types::hash::sha512;

use crate::cbor::{Item, Map};

/// The maximum length of a name.
const NAME_CHARACTERS: usize = 20;

/// The address of a name: the namespace, followed by the last 64 hex characters of the name's SHA-512.
pub(crate) fn address(namespace: &str, name: &str) -> Address {
    let key = HEXLOWER.encode(&sha512(&[name.as_bytes()])[32..]);
    Address::from_parts(namespace, &key)
        .expect("invariant: namespace and key are 6 and 64 lower-case hex digits")
}

/// Looks up a mandatory field of a payload.
pub(crate) fn required<'a, 'b>(fields: &'b Map<'a>, key: &str) -> Result<&'b Item<'a>, ApplyError> {
    fields.get(key).ok_or_else(|| ApplyError::invalid(format!("{key} is required")))
}

/// Checks the name in a payload.
pub(crate) fn name(item: &Item<'_>) -> Result<String, ApplyError> {
    match item.as_text() {
        Some(name) if name.chars().count() <= NAME_CHARACTERS => Ok(name.to_owned()),
        _ => Err(ApplyError::invalid(format!(
            "Name must be a string of no more than {NAME_CHARACTERS} characters"
        ))),
    }
}

/// Checks the value in a payload. Unlike Sawtooth, this does not accept `true` as an integer.
pub(crate) fn value(item: &Item<'_>) -> Result<u32, ApplyError> {
    let value = match item {
        Item::Unsigned(value) => u32::try_from(*value).ok(),
        _ => None,
    };
    value.ok_or_else(|| {
        ApplyError::invalid(format!(
            "Value must be an integer no less than 0 and no greater than {}",
            u32::MAX
        ))
    })
}

pub(crate) fn increased(verb: &str, current: u32, by: u32) -> Result<u32, ApplyError> {
    current.checked_add(by).ok_or_else(|| {
        ApplyError::invalid(format!("Verb is \"{verb}\", but result would be greater than {}", u32::MAX))
    })
}

pub(crate) fn decreased(verb: &str, current: u32, by: u32) -> Result<u32, ApplyError> {
    current
        .checked_sub(by)
        .ok_or_else(|| ApplyError::invalid(format!("Verb is \"{verb}\", but result would be less than 0")))
}

/// The error for a name that does not exist.
pub(crate) fn absent(verb: &str, name: &str) -> ApplyError {
    ApplyError::invalid(format!("Verb is \"{verb}\" but name \"{name}\" not in state"))
}

/// The error for invalid data in state. Only intkey can meet it, because an external family may be allowed to write
/// to its addresses.
pub(crate) fn unreadable_state() -> ApplyError {
    ApplyError::invalid("Failed to load state data")
}
