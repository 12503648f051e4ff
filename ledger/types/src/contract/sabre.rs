//! The family `sabre`, through which clients of Sawtooth Sabre reach contracts.

use bytes::Bytes;
use prost::Message;
use thiserror::Error;

pub const FAMILY: &str = "sabre";
pub const VERSIONS: [&str; 3] = ["0.5", "0.6", "1"];

const EXECUTE_CONTRACT: i32 = 3;

/// The fields of Sabre's `SabrePayload` that matter here.
#[derive(Clone, PartialEq, Message)]
struct Payload {
    #[prost(int32, tag = "1")]
    action: i32,
    #[prost(message, optional, tag = "4")]
    execution: Option<Execution>,
}

/// Sabre's `ExecuteContractAction`, without its lists of addresses: the transaction's own lists apply.
#[derive(Clone, PartialEq, Message)]
pub struct Execution {
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(string, tag = "2")]
    pub version: String,
    #[prost(bytes = "bytes", tag = "5")]
    pub payload: Bytes,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum SabreError {
    #[error("The payload is not a SabrePayload message")]
    NotDecodable,
    #[error("Deploy contracts with dgt contract deploy")]
    OtherAction,
}

impl Execution {
    /// Reads the payload of a transaction of `sabre`.
    pub fn of(payload: Bytes) -> Result<Self, SabreError> {
        match Payload::decode(payload).map_err(|_| SabreError::NotDecodable)? {
            Payload { action: EXECUTE_CONTRACT, execution } => Ok(execution.unwrap_or_default()),
            _ => Err(SabreError::OtherAction),
        }
    }

    /// The payload of a transaction of `sabre`.
    pub fn into_payload(self) -> Vec<u8> {
        Payload { action: EXECUTE_CONTRACT, execution: Some(self) }.encode_to_vec()
    }
}

pub fn is_sabre(family: &str, version: &str) -> bool {
    family == FAMILY && VERSIONS.contains(&version)
}
