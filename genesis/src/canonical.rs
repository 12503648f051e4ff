//! The canonical encoding of a network file, from which the network's id is computed. It uses the ledger's codec:
//! integers are big-endian, and byte strings have a `u32` length prefix.
//!
//! | field | bytes |
//! |---|---|
//! | version | 1 byte, always 1 |
//! | name | length, UTF-8 |
//! | time | 8 bytes, milliseconds |
//! | topology | the encoding that is hashed for the committee's id |
//! | authorized keys | 4-byte count, then for each key: length, hex text |
//! | approval threshold | 4 bytes |
//! | settings | 4-byte count, then for each setting on the ledger, sorted by key: length, key, length, value |
//! | members, if there are any or the network is closed | 1 byte, 1 if it is closed; 4-byte count, then for each member: length, its record |
//! | protocol, if it is 5 or later | 1 byte, always 2; 8 bytes |
//!
//! The settings have `dgt.protocol` at most 2, so files that differ only in protocols 2 to 4 have the same id.

use ledger_types::codec::Encoder;
use ledger_types::hash::sha512_256;
use ledger_types::{NetworkId, Rule};

use crate::network_file::NetworkFile;

const VERSION: u8 = 1;
/// Tells the protocol from the members, which begin with 0 or 1.
const PROTOCOL: u8 = 2;

pub(crate) fn encode(file: &NetworkFile) -> Vec<u8> {
    let mut writer = Encoder::new();
    writer.u8(VERSION).bytes(file.name.as_bytes()).u64(file.time_ms);
    file.topology.encode(&mut writer);
    let keys = &file.settings.authorized_keys;
    writer.u32(count(keys.len()));
    for key in keys {
        writer.bytes(key.to_string().as_bytes());
    }
    writer.u32(file.settings.approval_threshold);
    let values = file.settings.on_ledger();
    writer.u32(count(values.len()));
    for (key, value) in &values {
        writer.bytes(key.as_bytes()).bytes(value.as_bytes());
    }
    if file.is_closed() || !file.members().is_empty() {
        writer.u8(file.is_closed().into()).u32(count(file.members().len()));
        for record in file.founders.records(&file.topology) {
            writer.bytes(&record.encode());
        }
    }
    if let Some(protocol) = file.settings.protocol
        && protocol >= Rule::ProtocolInNetworkId.since().number()
    {
        writer.u8(PROTOCOL).u64(protocol);
    }
    writer.finish()
}

pub(crate) fn network_id(canonical: &[u8]) -> NetworkId {
    NetworkId(sha512_256(&[b"dgt-net", canonical]).0)
}

fn count(len: usize) -> u32 {
    u32::try_from(len).expect("invariant: a file has fewer than 2^32 settings")
}
