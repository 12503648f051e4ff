//! The payload: an `IdentityPayload` message that contains a policy or a role.

use ledger_types::family::ApplyError;
use ledger_types::identity::{ALLOWED_KEYS, FAMILY, policy_address, role_address};
use ledger_types::proto::families::identity_payload::IdentityType;
use ledger_types::proto::families::policy::{Entry, EntryType};
use ledger_types::proto::families::{IdentityPayload, Policy, Role};
use ledger_types::setting;
use prost::Message as _;

use crate::client::UnsignedTransaction;

/// Creates a policy or a role, or replaces the one with the same name.
#[derive(Clone, Debug, PartialEq)]
pub enum Payload {
    Policy(Policy),
    Role(Role),
}

impl Payload {
    pub fn policy(name: &str, entries: impl IntoIterator<Item = (EntryType, impl ToString)>) -> Self {
        let entries =
            entries.into_iter().map(|(kind, key)| Entry { r#type: kind.into(), key: key.to_string() });
        Self::Policy(Policy { name: name.to_owned(), entries: entries.collect() })
    }

    pub fn role(name: &str, policy: &str) -> Self {
        Self::Role(Role { name: name.to_owned(), policy_name: policy.to_owned() })
    }

    pub fn encode(&self) -> Vec<u8> {
        let (kind, data) = match self {
            Self::Policy(policy) => (IdentityType::Policy, policy.encode_to_vec()),
            Self::Role(role) => (IdentityType::Role, role.encode_to_vec()),
        };
        IdentityPayload { r#type: kind.into(), data: data.into() }.encode_to_vec()
    }

    /// Decodes a payload. The error messages match Sawtooth's.
    pub fn decode(bytes: &[u8]) -> Result<Self, ApplyError> {
        let malformed = |_| ApplyError::invalid("Failed to unmarshal IdentityTransaction");
        let message = IdentityPayload::decode(bytes).map_err(malformed)?;
        let payload = match message.r#type() {
            IdentityType::Policy => Self::Policy(Policy::decode(message.data).map_err(malformed)?),
            IdentityType::Role => Self::Role(Role::decode(message.data).map_err(malformed)?),
            IdentityType::Unset => {
                return Err(ApplyError::invalid("The IdentityType must be either a ROLE or a POLICY"));
            }
        };
        payload.check().map_err(ApplyError::invalid)?;
        Ok(payload)
    }

    fn check(&self) -> Result<(), &'static str> {
        match self {
            Self::Policy(policy) if policy.entries.is_empty() => {
                Err("At least one entry must be in a policy.")
            }
            Self::Policy(policy) if policy.name.is_empty() => Err("The name must be set in a policy."),
            Self::Policy(policy) if policy.entries.iter().any(|entry| entry.key.is_empty()) => {
                Err("Every policy entry must have a key.")
            }
            Self::Role(role) if role.policy_name.is_empty() => Err("A role must contain a policy name."),
            Self::Role(role) if role.name.is_empty() => Err("The name must be set in a role."),
            _ => Ok(()),
        }
    }

    /// Builds a transaction with this payload. It declares the same inputs and outputs as the `sawtooth identity`
    /// command.
    pub fn transaction(&self) -> UnsignedTransaction {
        let (read, written) = match self {
            Self::Policy(policy) => (None, policy_address(&policy.name)),
            Self::Role(role) => (Some(policy_address(&role.policy_name)), role_address(&role.name)),
        };
        let inputs = [setting::address(ALLOWED_KEYS)].into_iter().chain(read).chain([written]);
        UnsignedTransaction {
            inputs: inputs.map(|address| address.to_string()).collect(),
            ..UnsignedTransaction::new(FAMILY, "1.0", &[written], self.encode())
        }
    }
}
