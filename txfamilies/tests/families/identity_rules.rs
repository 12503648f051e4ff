//! Tests how the identity family stores policies and roles, and who may change them.

use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::proto::families::RoleList;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use prost::Message as _;
use txfamilies::identity::{FAMILY, Payload, policy_address, role_address};
use txfamilies::settings::propose;
use txfamilies::{MemoryContext, UnsignedTransaction, describe};

use crate::{apply, public, under_protocol_2};

/// A state in which keys 2 and 3 may change policies and roles.
fn with_writers() -> MemoryContext {
    let mut context = under_protocol_2();
    let keys = format!("{}, {}", public(2), public(3));
    apply(&mut context, 1, &propose(ALLOWED_KEYS, &keys, "")).expect("key 1 is authorized");
    context
}

fn open_policy(name: &str) -> UnsignedTransaction {
    Payload::policy(name, [(PermitKey, "*")]).transaction()
}

#[test]
fn only_allowed_keys_may_write() {
    let refusal =
        Err(format!("The transaction signer is not authorized to submit transactions: \"{}\"", public(1)));
    assert_eq!(apply(&mut under_protocol_2(), 1, &open_policy("p")), refusal);
    let results = [1, 2, 3].map(|signer| apply(&mut with_writers(), signer, &open_policy("p")));
    assert_eq!(results, [refusal, Ok(()), Ok(())]);
}

#[test]
fn a_policy_is_replaced_and_the_update_announced() {
    let mut context = with_writers();
    apply(&mut context, 2, &open_policy("p")).unwrap();
    apply(&mut context, 3, &Payload::policy("p", [(DenyKey, "k")]).transaction()).unwrap();
    assert_eq!(context.state()[&policy_address("p")], b"\x0a\x0a\x0a\x01p\x12\x05\x08\x02\x12\x01k"[..]);
    let events: Vec<_> =
        context.events().iter().map(|event| (&*event.event_type, &event.attributes)).collect();
    assert_eq!(events, [("identity/update", &vec![("updated".to_owned(), "p".to_owned())])]);
}

#[test]
fn roles_that_share_an_address_are_sorted_by_name() {
    let mut context = with_writers();
    for (role, policy) in [("r..", "p"), ("r", "p"), ("r.", "p"), ("r", "q")] {
        apply(&mut context, 2, &open_policy(policy)).unwrap();
        apply(&mut context, 2, &Payload::role(role, policy).transaction()).unwrap();
    }
    let RoleList { roles } = RoleList::decode(&context.state()[&role_address("r")][..]).unwrap();
    let roles: Vec<_> = roles.iter().map(|role| (&*role.name, &*role.policy_name)).collect();
    assert_eq!(roles, [("r", "q"), ("r.", "p"), ("r..", "p")]);
}

#[test]
fn invalid_payloads_are_rejected_with_sawtooths_messages() {
    let raw = |payload: &'static [u8]| UnsignedTransaction { payload: payload.into(), ..open_policy("p") };
    for (transaction, message) in [
        (raw(b"\xff"), "Failed to unmarshal IdentityTransaction"),
        (raw(b"\x08\x02\x12\x01\xff"), "Failed to unmarshal IdentityTransaction"),
        (raw(b""), "The IdentityType must be either a ROLE or a POLICY"),
        (raw(b"\x08\x03"), "The IdentityType must be either a ROLE or a POLICY"),
        (raw(b"\x08\x01"), "At least one entry must be in a policy."),
        (open_policy(""), "The name must be set in a policy."),
        (Payload::policy("p", [(DenyKey, "")]).transaction(), "Every policy entry must have a key."),
        (Payload::role("", "").transaction(), "A role must contain a policy name."),
        (Payload::role("", "p").transaction(), "The name must be set in a role."),
        (Payload::role("r", "p").transaction(), "Cannot set Role: r, the Policy: p is not set."),
    ] {
        assert_eq!(apply(&mut with_writers(), 2, &transaction), Err(message.to_owned()));
    }
}

#[test]
fn payloads_and_state_are_described() {
    let mut context = with_writers();
    for (payload, text) in [
        (
            Payload::policy("p", [(DenyKey, "all keys"), (PermitKey, "*")]),
            "policy p denies \"all keys\", permits all keys",
        ),
        (
            Payload::policy("p", (1..8).map(|key| (DenyKey, key))),
            "policy p denies 1, denies 2, denies 3, denies 4, denies 5, and 2 more",
        ),
        (Payload::role("a\nb", "p"), "role \"a\\nb\" uses policy p"),
    ] {
        let transaction = payload.transaction();
        let text = Some(format!("identity: {text}"));
        assert_eq!(describe::transaction(FAMILY, "1.0", &transaction.payload), text);
        apply(&mut context, 2, &transaction).unwrap();
        let address = transaction.outputs[0].parse().unwrap();
        assert_eq!(describe::state(&address, &context.state()[&address]), text);
    }
}
