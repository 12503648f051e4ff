//! Fuzzes the payloads and records of `dgt_request`.

use ledger_types::{Hash, Protocol};
use txfamilies::registry;
use txfamilies::request::{Digests, FAMILY, Payload, Record};

use super::dec::{STATE_UNDER_7, STATE_UNDER_8};
use super::families::transaction;

/// Also checks I1: a payload that commits cannot commit again.
pub fn request_payload(input: &[u8]) -> bool {
    if let Ok(record) = Record::decode(input) {
        assert!(!record.to_string().contains(char::is_control));
    }
    let transaction = transaction(FAMILY, input);
    let decoded = Payload::decode(input);
    for (protocol, mut state) in
        [(Protocol::V7, STATE_UNDER_7.clone()), (Protocol::V8, STATE_UNDER_8.clone())]
    {
        let is_valid = decoded.as_ref().is_ok_and(|payload| payload.key.since() <= protocol);
        assert_eq!(state.apply(&registry(), &transaction).is_ok(), is_valid);
        assert!(state.apply(&registry(), &transaction).is_err());
    }
    let Ok(payload) = decoded else { return false };
    assert!(!payload.to_string().contains(char::is_control));
    assert_eq!(Payload::decode(&payload.encode()), Ok(payload));
    true
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    let digests = |private| Some(Digests { public: Hash([1; 32]), private });
    let payload = |request| Payload { key: "k".parse().expect("the key should be valid"), request }.encode();
    [None, digests(None), digests(Some(Hash([2; 32])))].map(payload).into()
}
