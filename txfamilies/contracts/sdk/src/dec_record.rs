//! The addresses and values of dec's records, as docs/reference/money-rules.md describes them for a hold.

use crate::cbor::Item;
use crate::{Address, Host, Result, ensure, reject};

/// The scope of the coin and of all accounts.
pub(crate) const DID: &str = "did:notary:30563010:000000000";
pub(crate) const COIN_NAME: &str = "_DEC_EMISSION_KEY_";
/// The first bytes of the two kinds of record.
pub(crate) const COIN: u8 = 0;
pub(crate) const HOLD: u8 = 6;
/// The protobuf tag of the field that has the record.
pub(crate) const RECORD_TAG: u8 = 6 << 3 | 2;
pub(crate) const INVALID: &str = "The state contains an invalid dec record";

pub(crate) fn address(host: &impl Host, group: &str, scope: &str, name: &str) -> Address {
    let [group, scope, name] = [group, scope, name].map(|text| host.sha256(text.as_bytes()));
    Address::from_parts(&[&[0xc2, 0x93, 0x9e], &group[..1], &scope[..11], &name])
}

/// Passes what follows a record's kind and name to `fields`.
pub(crate) fn read<T>(value: &[u8], kind: u8, fields: impl FnOnce(&mut &[u8]) -> Result<T>) -> Result<T> {
    let Item::Map(entries) = Item::decode(value)? else { reject!("{INVALID}") };
    let [(_, Item::Bytes(message))] = &entries[..] else { reject!("{INVALID}") };
    let message = &mut &message[..];
    let mut record = loop {
        let (tag, length) = (bytes(message, 1)?[0], varint(message)?);
        let content = bytes(message, if tag & 7 == 2 { length } else { 0 })?;
        if tag == RECORD_TAG {
            break content;
        }
    };
    ensure!(bytes(&mut record, 1)? == [kind], "{INVALID}");
    let name_length = number(&mut record, 4)?;
    bytes(&mut record, name_length)?;
    fields(&mut record)
}

pub(crate) fn bytes<'a>(rest: &mut &'a [u8], length: u64) -> Result<&'a [u8]> {
    Ok(usize::try_from(length).ok().and_then(|length| rest.split_off(..length)).ok_or(INVALID)?)
}

pub(crate) fn number(rest: &mut &[u8], length: u64) -> Result<u64> {
    Ok(bytes(rest, length)?.iter().rfold(0, |all, byte| all << 8 | u64::from(*byte)))
}

fn varint(rest: &mut &[u8]) -> Result<u64> {
    let last = rest.iter().position(|byte| *byte < 0x80).ok_or(INVALID)?;
    Ok(bytes(rest, last as u64 + 1)?.iter().rfold(0, |all, byte| all << 7 | u64::from(byte & 0x7f)))
}
