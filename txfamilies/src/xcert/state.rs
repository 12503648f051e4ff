//! The state addresses and stored values of certificates.

use std::collections::BTreeMap;

use ledger_types::Address;
use ledger_types::family::ApplyError;
use ledger_types::proto::families::X509CertInfo;

use crate::{message_map, named_value};

/// The first 6 hex characters of SHA-512("xcert").
pub const NAMESPACE: &str = "176c20";

pub fn address(owner: &str) -> Address {
    named_value::address(NAMESPACE, owner)
}

/// Decodes the state value at an xcert address into a map from owner to certificate.
pub fn decode_certificates(bytes: &[u8]) -> Result<BTreeMap<String, X509CertInfo>, ApplyError> {
    message_map::decode(bytes)
}
