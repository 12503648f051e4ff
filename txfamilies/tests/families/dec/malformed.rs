//! Corrupts valid commands one field at a time, and applies each variant to the state in which the original was valid.

use std::collections::BTreeSet;

use ledger_types::PublicKey;
use ledger_types::family::TransactionFamily as _;
use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS, DEC_FAUCET, PROTOCOL};
use serde_json::{Value, json};
use txfamilies::dec::{AccountId, Dec, Payload, Violation};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, describe};

use super::generator::Generator;
use super::model::Model;
use super::world::{IdUse, World, id, label, public};
use super::{cbor_json, vectors};

/// Returns corrupted copies of `value`. In each copy, one part (at any depth) is removed or replaced.
fn damaged(value: &Value) -> Vec<Value> {
    let replacements =
        json!([null, "", [], {}, true, 0, -1, 0.5, 1e300, 5e-324, u64::MAX, "\n", "9".repeat(5_000)]);
    let mut copies = vectors::list(&replacements).to_vec();
    for (key, part) in value.as_object().into_iter().flatten() {
        let mut without = value.as_object().unwrap().clone();
        without.remove(key);
        copies.extend(
            damaged(part)
                .into_iter()
                .map(|part| without.clone().into_iter().chain([(key.clone(), part)]).collect::<Value>()),
        );
        copies.push(without.into());
    }
    let items = value.as_array().map_or(&[][..], Vec::as_slice);
    for (index, part) in items.iter().enumerate() {
        let with = |part: &[Value]| Value::from([&items[..index], part, &items[index + 1..]].concat());
        copies.extend(damaged(part).into_iter().map(|part| with(&[part])).chain([with(&[])]));
    }
    copies
}

fn check_damaged(world: &World, signer: PublicKey, valid: &UnsignedTransaction) {
    let mut rejected = 0;
    for payload in damaged(&cbor_json::decode(&valid.payload)) {
        let bytes = cbor_json::encode(&payload);
        assert!(!describe::transaction("dec", "1.0", &bytes).unwrap_or_default().contains('\n'), "{payload}");
        let all = vec![String::new()];
        let transaction =
            UnsignedTransaction { payload: bytes.into(), inputs: all.clone(), outputs: all, ..valid.clone() };
        let mut world = world.clone();
        if let Err(message) = world.apply(signer, transaction) {
            assert!(
                message.len() < 200 && message != Violation::Unbalanced.to_string(),
                "{message}: {payload}"
            );
            rejected += 1;
        }
        assert!(world.values().all(|value| value.len() < 5_000), "{payload}");
    }
    assert!(rejected > 100, "{rejected}");
}

#[test]
fn every_verb_with_each_field_missing_empty_of_another_type_or_huge() {
    let mut verbs = BTreeSet::from_iter(Dec.describe().commands.iter().copied());
    let mut world = World::new();
    let mut model = Model::default();
    let mut generator = Generator::new(0);
    for _ in 0..5_000 {
        let (key, payload) = generator.next(&model, &mut world.now_ms);
        let before = world.clone();
        model.apply(id(key), &payload, IdUse::Listed, world.now_ms);
        if world.post(key, &payload).outcome().is_ok() && verbs.remove(payload.command.verb()) {
            check_damaged(&before, public(key), &payload.transaction(id(key)));
        }
        if verbs.is_empty() {
            return;
        }
    }
    panic!("never committed: {verbs:?}");
}

#[test]
fn the_same_for_the_payloads_of_the_legacy_client() {
    let mut verbs = BTreeSet::new();
    let mut world = World::with(vectors::private_key("corp").public_key(), vectors::settings());
    for step in vectors::steps("everyday") {
        world.now_ms = step.time_ms();
        let before = world.clone();
        let signer = step.key().public_key();
        let transaction = step.unsigned();
        if world.apply(signer, transaction.clone()).is_ok()
            && verbs.insert(Payload::decode(&transaction.payload).unwrap().command.verb())
        {
            check_damaged(&before, signer, &transaction);
        }
    }
    assert_eq!(verbs.len(), 9);
}

#[test]
fn a_payment_for_a_target_by_name_is_told_so_from_protocol_3_on() {
    let voter = public(0).to_string();
    let mut world =
        World::with(public(0), [(AUTHORIZED_KEYS, &voter), (DEC_FAUCET, "1"), (APPROVAL_THRESHOLD, "1")]);
    let is_purchase = |step: &vectors::Step| vectors::text(&step.0["command"]).contains(" -tg ");
    let purchase = vectors::steps("everyday").into_iter().find(is_purchase).unwrap().unsigned();
    let target = AccountId::of_target(&vectors::private_key("alice").public_key(), &label("house"));
    let payload = cbor_json::decode(&purchase.payload).to_string().replace(&target.to_string(), "house");
    let payload: Value = payload.parse().unwrap();
    let by_name = UnsignedTransaction { payload: cbor_json::encode(&payload).into(), ..purchase };
    assert_eq!(world.apply(public(0), by_name.clone()), Err(Violation::InvalidAccount.to_string()));
    world.apply(public(0), propose(PROTOCOL, "3", "")).unwrap();
    world.context.begin_block().unwrap();
    let message = world.apply(public(0), by_name).unwrap_err();
    assert!(message.starts_with("The target house must be given by its id"), "{message}");
}
