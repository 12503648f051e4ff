//! dgt_member 1.0: each member's record of its name and its validators. A member is a public key, and only that key
//! can change its record. The record decides which nodes get the member's private values, so no vote can.
//!
//! The one exception is block 0. There another key can write a member's record, since the derived keys sign for the
//! network file.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::hash::sha256;
use ledger_types::topology::NetKey;
use ledger_types::{Address, Protocol, PublicKey, Rule, Transaction, setting};

use crate::cbor_writer::{encode, map};
use crate::client::UnsignedTransaction;
use crate::container::codec::TypedReader;

pub const FAMILY: &str = "dgt_member";
pub const VERSION: &str = "1.0";
pub const NAMESPACE: &str = "00d001";
pub const NODES: usize = 16;
const NAME_BYTES: usize = 64;

/// Both the payload and the value in the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberRecord {
    pub key: PublicKey,
    /// For display only: any key can choose any name.
    pub name: String,
    /// Counts the changes from 1, so that none can be replayed.
    pub sequence: u64,
    pub nodes: BTreeSet<NetKey>,
}

pub fn address(member: &PublicKey) -> Address {
    let hash = sha256(&[member.to_string().as_bytes()]);
    Address::from_parts(NAMESPACE, &hash.to_string())
        .expect("invariant: a namespace and a hash make an address")
}

impl MemberRecord {
    pub fn transaction(&self) -> UnsignedTransaction {
        UnsignedTransaction::new(FAMILY, VERSION, &[address(&self.key)], self.encode())
    }

    pub fn encode(&self) -> Vec<u8> {
        encode(&map! {
            "Key" => self.key.to_string(),
            "Name" => self.name.as_str(),
            "Sequence" => self.sequence,
            "Nodes" => Item::from_iter(self.nodes.iter().map(NetKey::to_string)),
        })
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        let (mut key, mut name, mut sequence, mut nodes) = (None, None, None, None);
        let net_key = |reader: &mut TypedReader<'_>| {
            reader.text()?.parse().map_err(|_| "expected a net key".to_owned())
        };
        let read = |reader: &mut TypedReader<'_>, field: &str| {
            match field {
                "Key" => key = Some(reader.text()?.parse().map_err(|_| "expected a public key")?),
                "Name" => name = Some(checked_name(reader.text()?)?),
                "Sequence" => sequence = Some(reader.unsigned()?),
                "Nodes" => nodes = Some(reader.list(NODES, net_key)?),
                _ => return Err("unknown key".to_owned()),
            }
            Ok(())
        };
        TypedReader::whole(bytes, |reader| reader.map(read))?;
        let (Some(key), Some(name), Some(sequence), Some(nodes)) = (key, name, sequence, nodes) else {
            return Err("expected Key, Name, Sequence and Nodes".to_owned());
        };
        Ok(Self { key, name, sequence, nodes: nodes.into_iter().collect() })
    }
}

/// Only ASCII, so that no name can look like another.
fn checked_name(name: String) -> Result<String, String> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte));
    match is_plain && (1..=NAME_BYTES).contains(&name.len()) {
        true => Ok(name),
        false => Err(format!("use 1 to {NAME_BYTES} characters from A-Z a-z 0-9 _ . -")),
    }
}

/// The names that may stand for these members' keys: those that resemble neither another's name nor a key.
pub fn distinct_names(records: &[MemberRecord]) -> BTreeMap<PublicKey, String> {
    let mut alike: BTreeMap<String, Vec<&MemberRecord>> = BTreeMap::new();
    for record in records {
        alike.entry(outline(&record.name)).or_default().push(record);
    }
    let is_like_digit = |byte: &u8| byte.is_ascii_hexdigit() || b"ol".contains(byte);
    alike.retain(|outline, _| outline.bytes().take_while(is_like_digit).count() < 12);
    let lone = alike.into_values().filter_map(|records| <[_; 1]>::try_from(records).ok());
    lone.map(|[it]| (it.key, it.name.clone())).collect()
}

/// What a reader sees of a name at a glance. Two names resemble each other if their outlines are equal.
#[doc(hidden)]
pub fn outline(name: &str) -> String {
    let name = name.to_ascii_lowercase().replace(['_', '.', '-'], "");
    name.replace(['i', '1'], "l").replace('0', "o").replace("rn", "m").replace("vv", "w")
}

/// Whether this is block 0, which records the members of the network file. Any later block has the protocol from its
/// parent's settings.
pub(crate) fn is_founding(context: &mut dyn Context) -> Result<bool, ApplyError> {
    Ok(context.protocol().has(Rule::Founders) && context.setting(setting::PROTOCOL)?.is_none())
}

impl fmt::Display for MemberRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.nodes.len();
        write!(f, "{} has {count} {}", self.name, if count == 1 { "node" } else { "nodes" })
    }
}

#[derive(Clone, Copy, Debug)]
pub struct MemberFamily;

impl TransactionFamily for MemberFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &[FAMILY], version: VERSION, namespaces: &[NAMESPACE], commands: &[] }
    }

    fn since(&self) -> Protocol {
        Rule::Members.since()
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let invalid = |what: &'static str| {
            move |reason: String| ApplyError::Invalid(format!("invalid {what}: {reason}"))
        };
        let record = MemberRecord::decode(&transaction.payload).map_err(invalid("payload"))?;
        if record.key != transaction.signer && !is_founding(context)? {
            return Err(ApplyError::Invalid(format!("only {} can change its record", record.key)));
        }
        let address = address(&record.key);
        let old = context.get(&address)?.map(|value| MemberRecord::decode(&value));
        let next = old.transpose().map_err(invalid("state"))?.map_or(1, |old| old.sequence.saturating_add(1));
        if record.sequence != next {
            return Err(ApplyError::Invalid(format!("the next Sequence of this member is {next}")));
        }
        Ok(context.set(address, record.encode().into())?)
    }
}
