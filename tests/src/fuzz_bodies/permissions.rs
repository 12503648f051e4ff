//! The bodies of the fuzz targets for the identity, member, user and xcert families.

use std::sync::LazyLock;

use ledger_types::family::ApplyError;
use ledger_types::identity::{ALLOWED_KEYS, FAMILY, policy_of, role_of};
use ledger_types::proto::families::policy::EntryType;
use ledger_types::signature::Curve;
use ledger_types::{Address, Protocol, setting};
use txfamilies::settings::propose;
use txfamilies::{MemoryContext, UnsignedTransaction, describe, identity, member, registry, user, xcert};

use super::families::{accepted_or_refused, transaction};
use crate::load::key;

/// A state that uses protocol version 2 and contains a policy named "a" and a certificate owned by "a".
static STATE: LazyLock<MemoryContext> = LazyLock::new(|| {
    let signer = key(Curve::Ed25519, "fuzz").public_key().to_string();
    let mut state = MemoryContext::new(0);
    for UnsignedTransaction { family_name, payload, .. } in [
        propose(setting::AUTHORIZED_KEYS, &signer, ""),
        propose(ALLOWED_KEYS, &signer, ""),
        propose(setting::PROTOCOL, "2", ""),
        identity::Payload::policy("a", [(EntryType::PermitKey, &signer)]).transaction(),
        xcert::Payload { verb: xcert::Verb::Set, owner: "a".into(), value: b"PEM".into() }.transaction(),
    ] {
        state
            .apply(&registry(), &transaction(&family_name, &payload))
            .expect("the initial payloads should be valid");
        state.begin_block().expect("protocol 2 is known");
    }
    state
});

pub fn identity_payload(input: &[u8]) -> bool {
    let applied = apply(FAMILY, input);
    let Ok(payload) = accepted_or_refused(identity::Payload::decode(input), &applied) else { return false };
    assert_eq!(identity::Payload::decode(&payload.encode()), Ok(payload));
    true
}

/// A record is both the payload and the value in the state.
pub fn member_payload(input: &[u8]) -> bool {
    let Ok(record) = member::MemberRecord::decode(input) else { return false };
    describe_state(&member::address(&record.key), input);
    assert_eq!(member::MemberRecord::decode(&record.encode()), Ok(record));
    true
}

/// Also the other readers about users: those of a record and of a group.
pub fn user_payload(input: &[u8]) -> bool {
    describe_state(&ledger_types::user::address(&key(Curve::Ed25519, "fuzz").public_key()), input);
    if let Ok(group) = String::from_utf8_lossy(input).parse::<ledger_types::user::Group>() {
        assert_eq!(group.to_string().as_bytes(), input);
    }
    let Ok(payload) = user::Payload::decode(input) else { return false };
    assert!(describe::transaction(user::FAMILY, user::VERSION, input).is_some());
    assert_eq!(user::Payload::decode(&payload.encode()), Ok(payload));
    true
}

pub fn xcert_payload(input: &[u8]) -> bool {
    let decode = |bytes| xcert::Payload::decode(bytes, Protocol::V2);
    let Ok(payload) = accepted_or_refused(decode(input), &apply("xcert", input)) else { return false };
    assert_eq!(decode(&payload.encode()), Ok(payload));
    true
}

/// The input is a state value. It is decoded both as a list of policies and as a list of roles.
pub fn identity_state(input: &[u8]) -> bool {
    describe_state(&identity::policy_address("a"), input);
    describe_state(&identity::role_address("a"), input);
    policy_of("a", input).is_some() | role_of("a", input).is_some()
}

pub fn xcert_state(input: &[u8]) -> bool {
    describe_state(&xcert::address("a"), input);
    xcert::decode_certificates(input).is_ok()
}

fn apply(family: &str, payload: &[u8]) -> Result<(), ApplyError> {
    assert_one_line(&describe::transaction(family, "1.0", payload).unwrap_or_default());
    STATE.clone().apply(&registry(), &transaction(family, payload))
}

fn describe_state(address: &Address, value: &[u8]) {
    assert_one_line(&describe::state(address, value).unwrap_or_default());
}

fn assert_one_line(description: &str) {
    assert!(!description.contains(char::is_control), "{description:?}");
}
