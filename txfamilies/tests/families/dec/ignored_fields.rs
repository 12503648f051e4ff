//! Checks the lists behind `ignored_fields` against the decoder, and against what clients send.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::family::TransactionFamily as _;
use ledger_types::{NetworkId, TransactionId};
use serde_json::{Value, json};
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{ContractCall, Dec, Reject, Ticket, ignored_fields};

use super::cbor_json;
use super::generator::Generator;
use super::model::Model;
use super::vectors::{VECTORS, bytes, list};
use super::world::{ALICE, BOB, DAY_MS, IdUse, id, label, pay};

/// Random commands of every verb, and the forms that the generator lacks.
fn own_transactions() -> Vec<UnsignedTransaction> {
    let (mut model, mut generator, mut now_ms) = (Model::default(), Generator::new(0), 20_000 * DAY_MS);
    let mut tickets = Vec::new();
    for _ in 0..5_000 {
        let (key, payload) = generator.next(&model, &mut now_ms);
        model.apply(id(key), &payload, IdUse::Listed, now_ms);
        tickets.push(Ticket::from(payload));
    }
    let call = ContractCall {
        contract: "shop".into(),
        version: "1.0".into(),
        payload: cbor_json::encode(&json!(1)),
    };
    let hold = Ticket::new(call.hold(1.into(), now_ms), now_ms);
    tickets.push(Ticket { call: Some(call), network: Some(NetworkId([1; 32])), ..hold });
    let seal = Reject::order().used().because("paid").unwrap();
    tickets.push(Ticket { tid: Some(label("T")), ..Ticket::new(seal, now_ms) });

    let mut transactions: Vec<_> = tickets.iter().map(|ticket| ticket.transaction(id(ALICE))).collect();
    transactions.push(Ticket::new(pay(BOB, 1), now_ms).approval_of(TransactionId::ZERO, id(ALICE)));
    transactions
}

/// The JSON pointers of all maps in a payload, each with the names of its fields.
fn maps(value: &Value, pointer: &str) -> Vec<(String, Vec<String>)> {
    let Some(fields) = value.as_object() else { return Vec::new() };
    let mut found: Vec<_> =
        fields.iter().flat_map(|(name, field)| maps(field, &format!("{pointer}/{name}"))).collect();
    if !fields.contains_key("cbor") {
        found.push((pointer.to_owned(), fields.keys().cloned().collect()));
    }
    found
}

#[test]
fn the_legacy_client_sends_no_field_that_is_refused() {
    for step in list(&VECTORS["scenarios"]).iter().flat_map(|scenario| list(&scenario["steps"])) {
        let ignored = ignored_fields("dec", "1.0", &bytes(&step["payload_hex"]));
        assert!(ignored.is_empty(), "{}: {ignored:?}", step["command"]);
    }
}

#[test]
fn our_payloads_pass_and_each_added_field_is_reported_unless_the_decoder_reads_it() {
    let mut samples = BTreeMap::new();
    let mut names = BTreeSet::from(["misspelt".to_owned()]);
    for transaction in own_transactions() {
        let version = transaction.family_version;
        let payload = cbor_json::decode(&transaction.payload);
        let ignored = ignored_fields("dec", &version, &transaction.payload);
        assert!(ignored.is_empty(), "{payload}: {ignored:?}");
        let Some(ticket) = Ticket::decode("dec", &version, &transaction.payload) else { continue };
        names.extend(maps(&payload, "").into_iter().flat_map(|(_, fields)| fields));
        let command = &payload["val"]["cbor"];
        let [verb, group] =
            [&command["Verb"], &command["Name"][1]].map(|text| text.as_str().unwrap().to_owned());
        samples.insert((verb, group, version), (payload, ticket));
    }
    let verbs: BTreeSet<&str> = samples.keys().map(|(verb, ..)| verb.as_str()).collect();
    assert_eq!(verbs, Dec.describe().commands.iter().copied().collect::<BTreeSet<_>>());

    for ((verb, _, version), (payload, ticket)) in &samples {
        for (pointer, present) in maps(payload, "") {
            for name in names.iter().filter(|name| !present.contains(name)) {
                let is_legacy = matches!(
                    (verb.as_str(), name.as_str()),
                    ("account" | "target", "addr")
                        | ("alias", "addr" | "alias" | "limit" | "owner_pub_key" | "spend_period" | "status")
                        | ("emission", "sign_min" | "signers_pub_key")
                );
                if is_legacy {
                    continue;
                }
                // No field accepts this value.
                let mut changed = payload.clone();
                changed.pointer_mut(&pointer).unwrap()[name] = json!(-1);
                let encoded = cbor_json::encode(&changed);
                let is_ignored = Ticket::decode("dec", version, &encoded).as_ref() == Some(ticket);
                let path = format!("{pointer}/{name}").replace("/cbor", "")[1..].replace('/', ".");
                let reported = ignored_fields("dec", version, &encoded);
                assert!(!is_ignored || reported == [path], "{changed}: {reported:?}");
            }
        }
    }
}

#[test]
fn a_misplaced_field_is_found_at_each_level_of_the_legacy_nesting() {
    let mut payload = cbor_json::decode(&Ticket::new(pay(BOB, 1), 0).transaction(id(ALICE)).payload);
    let value = &mut payload["val"]["cbor"]["Value"];
    let mut innermost = value.take();
    innermost["payload"] = json!({"tid": "T"});
    *value = json!({"tid": "T", "payload": {"cbor": {"now": true, "by": null, "payload": innermost}}});
    assert_eq!(
        ignored_fields("dec", "1.0", &cbor_json::encode(&payload)),
        ["val.Value.tid", "val.Value.payload.now", "val.Value.payload.payload.payload"]
    );
}
