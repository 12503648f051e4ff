//! Tells the records of the state store apart, for work that reads the file from end to end.

use ledger_types::Address;

use crate::state::NodeKey;
use crate::store::schema;

pub(super) enum StateRecord {
    /// A value that was written at this height. The address is `None` if the key is malformed.
    Value(u64, Option<Address>),
    Node(NodeKey),
}

impl StateRecord {
    /// `None` for the key of any other record.
    pub(super) fn of(key: &[u8]) -> Option<Self> {
        let (version, rest) = key.strip_prefix(&[schema::STATE_VERSION])?.split_first_chunk::<8>()?;
        let height = u64::from_be_bytes(*version);
        if key.starts_with(&schema::state_values(height)) {
            return Some(Self::Value(height, schema::address_of_value(key)));
        }
        let place = rest.strip_prefix(&[schema::VERSION_NODE])?;
        NodeKey::decode(&[&version[..], place].concat()).map(Self::Node)
    }
}
