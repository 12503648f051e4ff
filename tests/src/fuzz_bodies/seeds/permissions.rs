//! Valid payloads and state values for the identity, member, user and xcert families.

use ledger_types::proto::families::policy::{Entry, EntryType};
use ledger_types::proto::families::{Policy, PolicyList, Role, RoleList};
use prost::Message as _;
use txfamilies::{identity, member, user, xcert};

fn policy() -> Policy {
    let entries = [(EntryType::DenyKey, "02".repeat(33)), (EntryType::PermitKey, "*".to_owned())];
    Policy { name: "a".into(), entries: entries.map(|(kind, key)| Entry { r#type: kind.into(), key }).into() }
}

pub(crate) fn identity_payload() -> Vec<Vec<u8>> {
    let role = identity::Payload::role("transactor.batch_signer", "a");
    vec![identity::Payload::Policy(policy()).encode(), role.encode()]
}

pub(crate) fn identity_state() -> Vec<Vec<u8>> {
    let roles = ["a", "a."].map(|name| Role { name: name.into(), policy_name: "a".into() }).into();
    vec![PolicyList { policies: vec![policy()] }.encode_to_vec(), RoleList { roles }.encode_to_vec()]
}

pub(crate) fn member_payload() -> Vec<Vec<u8>> {
    let key = crate::load::key(ledger_types::signature::Curve::Ed25519, "fuzz").public_key();
    let nodes = key.to_string().parse().into_iter().collect();
    vec![member::MemberRecord { key, name: "a".into(), sequence: 1, nodes }.encode()]
}

pub(crate) fn user_payload() -> Vec<Vec<u8>> {
    let key = crate::load::key(ledger_types::signature::Curve::Ed25519, "fuzz");
    let terms = || crate::users::terms("a", &["b", "c"], Some(5));
    let verbs = [user::Verb::Enrol(terms(), key.sign(b"")), user::Verb::Change(terms()), user::Verb::Remove];
    verbs.map(|verb| user::Payload { key: key.public_key(), sequence: 1, verb }.encode()).into()
}

pub(crate) fn xcert_payload() -> Vec<Vec<u8>> {
    let payload = |verb, owner: &str, value: &[u8]| {
        xcert::Payload { verb, owner: owner.into(), value: value.into() }.encode()
    };
    vec![
        payload(xcert::Verb::Set, "b", b"PEM"),
        payload(xcert::Verb::Upd, "a", b"PEM"),
        payload(xcert::Verb::Crt, "a", b"\xa1\x67payload\xa1\x65xcert\x6650454d"),
    ]
}

pub(crate) fn xcert_state() -> Vec<Vec<u8>> {
    vec![b"\xa1\x61a\x4b\x0a\x01a\x12\x03PEM\x1a\x01k".to_vec()]
}
