//! Idempotency keys in the ledger. I1 is the invariant in txfamilies/src/request/mod.rs.

use data_encoding::HEXLOWER;
use dgt_client::api::RejectionCode;
use ledger_types::acting::Actor;
use ledger_types::contract::{self, Callee};
use ledger_types::external::{self, ExternalFamily};
use ledger_types::hash::sha256;
use ledger_types::proto::client as proto;
use ledger_types::setting::{PROTOCOL, TRANSACTION_FAMILIES};
use ledger_types::{Hash, PublicKey, TransactionId, nonce};
use serde_json::Value as Json;
use tests::load::{fresh, inc, raw, set};
use tests::notes::{NOTES, definition, module, note};
use tests::tables::name;
use txfamilies::container::{Column, Definition, Privacy, Row, TableOptions, TableSchema, Value};
use txfamilies::request::{self, Digests, Payload, Record, RequestHasher, private_digest};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, code, describe};

use crate::execution::members::{OK, Site, named, public};

const USED: &str = "The idempotency key k has already been used";
const CANCELLED: &str = "The idempotency key k was cancelled";

fn digests(request: &str) -> Digests {
    Digests { public: sha256(&[request.as_bytes()]), private: None }
}

fn record(signer: &PublicKey, request: Option<&str>) -> UnsignedTransaction {
    Payload { key: "k".parse().unwrap(), request: request.map(digests) }.transaction(signer)
}

/// Adds 1 to the counter under the key `k`.
fn attempt(signer: &str, request: &str) -> proto::Batch {
    fresh(&named(signer), [record(&public(signer), Some(request)), inc("counter", 1)])
}

fn cancellation(signer: &str) -> proto::Batch {
    fresh(&named(signer), [record(&public(signer), None)])
}

fn counting_site(protocol: u64) -> Site {
    let mut site = Site::open(protocol);
    site.ok("admin", set("counter", 0));
    site
}

fn stored(site: &Site, signer: &PublicKey) -> Option<Record> {
    let address = request::address(signer, &"k".parse().unwrap());
    site.chain.state(&address.to_string()).map(|value| Record::decode(&value).unwrap())
}

#[test]
fn i1_a_key_takes_effect_once_in_a_block_and_years_later() {
    let mut site = counting_site(7);
    let (first, time_ms) = (attempt("ann", "one"), site.now_ms);
    assert_eq!(site.block(&[first.clone(), attempt("ann", "one"), attempt("ann", "two")]), [OK, USED, USED]);
    site.now_ms += 10 * 365 * 86_400_000;
    site.chain.rebuild();
    assert_eq!(site.block(&[attempt("ann", "one"), cancellation("ann")]), [USED, USED]);
    assert_eq!(site.chain.value("counter"), Some(1));
    let expected = Record {
        signer: public("ann"),
        key: "k".parse().unwrap(),
        request: Some(digests("one")),
        transaction: first.transactions[0].header_signature.parse().unwrap(),
        time_ms,
    };
    assert_eq!(stored(&site, &public("ann")), Some(expected));
}

#[test]
fn a_rejected_request_leaves_its_key_free() {
    let mut site = Site::open(7);
    assert_ne!(site.block(&[attempt("ann", "one")]), [OK]);
    assert_eq!(stored(&site, &public("ann")), None);
    site.ok("admin", set("counter", 0));
    assert_eq!(site.block(&[attempt("ann", "corrected")]), [OK]);
}

#[test]
fn a_cancellation_stops_an_attempt_that_was_signed_before() {
    let mut site = counting_site(7);
    let held_back = attempt("ann", "one");
    assert_eq!(site.block(&[cancellation("ann")]), [OK]);
    assert_eq!(site.block(&[held_back, cancellation("ann")]), [CANCELLED, CANCELLED]);
    assert_eq!(site.chain.value("counter"), Some(0));
    assert_eq!(stored(&site, &public("ann")).unwrap().request, None);
}

#[test]
fn both_rejections_have_their_code() {
    for text in [USED, CANCELLED, "The idempotency key \"a b\" was cancelled"] {
        assert_eq!(RejectionCode::of_text(text), RejectionCode::IdempotencyKeyUsed);
    }
}

#[test]
fn only_a_rollback_frees_a_key() {
    let mut site = counting_site(7);
    let before = site.chain.head();
    assert_eq!(site.block(&[attempt("ann", "one")]), [OK]);
    site.chain.roll_back();
    assert_eq!(site.block(&[attempt("ann", "one")]), [USED]);
    site.chain.roll_back_to(before);
    assert_eq!(site.block(&[attempt("ann", "one")]), [OK]);
    assert_eq!(site.chain.value("counter"), Some(1));
}

#[test]
fn the_users_of_a_role_share_its_keys() {
    let mut site = counting_site(7);
    site.enrol("beta", "ann", &["teller"], None);
    site.enrol("beta", "bob", &["teller"], None);
    let teller = Actor::Role { member: public("beta"), role: "teller".into() };
    let network = site.chain.slot(0).network_id;
    let as_teller = |user: &str| {
        let nonce = nonce::acting_as(network, &teller, user);
        fresh(&named(user), [record(&teller.key(), Some("one")).with_nonce(nonce), inc("counter", 1)])
    };
    let outcomes = site.block(&[as_teller("eve"), as_teller("ann"), as_teller("bob"), attempt("bob", "own")]);
    assert!(outcomes[0].contains("is no user of"), "{outcomes:?}");
    assert_eq!(outcomes[1..], [OK, USED, OK]);
    assert_eq!(stored(&site, &teller.key()).unwrap().signer, teller.key());
}

#[test]
fn nobody_else_can_use_or_cancel_a_signers_key() {
    let mut site = counting_site(7);
    let ann = public("ann");
    site.refuses("eve", record(&ann, None), "unauthorized address");
    site.ok("eve", raw(request::FAMILY, request::VERSION, record(&ann, None).payload.to_vec()));

    let notes = module(NOTES);
    site.ok("admin", code::parts(&notes).remove(0).1);
    let mut contract = definition("notes", &notes);
    site.ok("admin", propose(&contract::key("notes"), &contract.to_json(), ""));
    let address = request::address(&ann, &"k".parse().unwrap());
    site.refuses("eve", note("notes", b's', address, "forged"), "may not write");
    assert_eq!(Callee::named(request::FAMILY), None);

    contract.writes = vec![request::NAMESPACE.parse().unwrap()];
    let processor =
        ExternalFamily { versions: vec!["1.0".into()], writes: contract.writes.clone(), paused: false };
    site.refuses("admin", propose(&contract::key("notes"), &contract.to_json(), ""), "must avoid 00");
    site.refuses("admin", propose(&external::key("jar"), &processor.to_json(), ""), "must avoid 00");

    assert_eq!(stored(&site, &ann), None);
    assert_eq!(site.block(&[attempt("ann", "one")]), [OK]);
}

#[test]
fn policies_and_the_list_of_families_apply() {
    let mut site = Site::closed(7);
    assert_ne!(site.block(&[cancellation("stranger")]), [OK]);
    site.ok("admin", propose(TRANSACTION_FAMILIES, r#"[{"family":"intkey","version":"1.0"}]"#, ""));
    site.refuses("admin", record(&public("admin"), None), "do not permit family dgt_request 1.0");
}

#[test]
fn the_family_is_unknown_before_protocol_7() {
    let mut site = counting_site(6);
    assert_eq!(site.block(&[attempt("ann", "one")]), ["There is no transaction family dgt_request 1.0"]);
    site.ok("admin", propose(PROTOCOL, "7", ""));
    assert_eq!(site.block(&[attempt("ann", "one")]), [OK]);
}

#[test]
fn an_invalid_payload_is_rejected_with_its_cause() {
    let mut site = Site::open(7);
    let text = |text: &str| [&[0x78, u8::try_from(text.len()).unwrap()], text.as_bytes()].concat();
    let hash = "11".repeat(32);
    let shape = "expected record with Key and Digest, or cancel with Key alone";
    let cases: [(&[&str], &str); 7] = [
        (&["Verb", "record", "Key", "k"], shape),
        (&["Verb", "cancel", "Key", "k", "Digest", &hash], shape),
        (&["Verb", "cancel", "Key", "k", "Private", &hash], shape),
        (&["Verb", "cancel", "Key", ""], "\"Key\": expected 1 to 64 bytes of text"),
        (&["Verb", "cancel", "Key", "k", "Key", "l"], "\"Key\" appears twice"),
        (&["Verb", "cancel", "Key", "k", "Signer", "x"], "\"Signer\": unknown key"),
        (&["Verb", "record", "Key", "k", "Digest", "11"], "\"Digest\": expected a SHA-256 in hex"),
    ];
    for (items, cause) in cases {
        let head: u8 = 0xa0 + u8::try_from(items.len() / 2).unwrap();
        let payload: Vec<u8> = [head].into_iter().chain(items.iter().flat_map(|item| text(item))).collect();
        let outcome = site.send("ann", raw(request::FAMILY, request::VERSION, payload));
        assert_eq!(outcome, format!("invalid payload: {cause}"));
    }
}

#[test]
fn a_key_is_described_without_control_characters() {
    let (signer, key) = (public("ann"), "a\n\u{1b}b".parse().unwrap());
    let record = Record { signer, key, request: None, transaction: TransactionId::ZERO, time_ms: 1 };
    let payload = Payload { key: record.key.clone(), request: None }.encode();
    let words = r#" the idempotency key "a\n\u{1b}b""#;
    let described = describe::transaction(request::FAMILY, request::VERSION, &payload);
    assert_eq!(described.unwrap(), format!("dgt_request: cancel{words}"));
    let described = describe::state(&request::address(&signer, &record.key), &record.encode()).unwrap();
    assert!(described.starts_with(&format!("dgt_request: {signer} has cancelled{words}")), "{described}");
}

/// Adds 1 to the counter under this key.
fn attempt_with_key(key: &str) -> proto::Batch {
    let payload = Payload { key: key.parse().unwrap(), request: Some(digests("one")) };
    fresh(&named("ann"), [payload.transaction(&public("ann")), inc("counter", 1)])
}

fn cancellation_of_length(bytes: u16) -> UnsignedTransaction {
    let start = b"\xa2\x64Verb\x66cancel\x63Key\x79".to_vec();
    let payload = [start, bytes.to_be_bytes().to_vec(), vec![b'c'; usize::from(bytes)]].concat();
    raw(request::FAMILY, request::VERSION, payload)
}

#[test]
fn a_key_has_64_bytes_under_protocol_7_and_255_under_8() {
    let mut site = counting_site(7);
    let [short, long, longest] = ["ä".repeat(32), "ä".repeat(32) + "k", "я".repeat(127) + "k"];
    let too_long = "invalid payload: \"Key\": expected 1 to 64 bytes of text";
    let attempts = || [&short, &long, &longest].map(|key| attempt_with_key(key));
    assert_eq!(site.block(&attempts()), [OK, too_long, too_long]);
    assert_eq!(site.send("ann", cancellation_of_length(65)), too_long);

    site.ok("admin", propose(PROTOCOL, "8", ""));
    let used = |key: &str| format!("The idempotency key \"{}\" has already been used", key.escape_default());
    assert_eq!(site.block(&attempts()), [used(&short).as_str(), OK, OK]);
    assert_eq!(site.block(&attempts()), [used(&short), used(&long), used(&longest)]);
    assert_eq!(site.chain.value("counter"), Some(3));
    site.ok("ann", cancellation_of_length(255));
    for bytes in [0, 256] {
        let outcome = site.send("ann", cancellation_of_length(bytes));
        assert_eq!(outcome, "invalid payload: \"Key\": expected 1 to 255 bytes of text");
    }

    let address = request::address(&public("ann"), &longest.parse().unwrap());
    let value = site.chain.state(&address.to_string()).unwrap();
    assert_eq!(Record::decode(&value).unwrap().key.as_str(), longest);
}

#[test]
fn the_rejection_of_a_key_with_many_escapes_keeps_its_code() {
    let (mut site, key) = (counting_site(8), "\u{7f}".repeat(255));
    let outcomes = site.block(&[attempt_with_key(&key), attempt_with_key(&key)]);
    assert_eq!(outcomes[0], OK);
    assert_eq!(RejectionCode::of_text(&outcomes[1]), RejectionCode::IdempotencyKeyUsed);
}

fn vectors() -> Json {
    serde_json::from_str(include_str!("../../vectors/idempotency-keys.json")).unwrap()
}

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().unwrap().iter()
}

fn text(value: &Json) -> &str {
    value.as_str().unwrap()
}

fn hash(value: &Json) -> Option<Hash> {
    value.as_str().map(|hex| hex.parse().unwrap())
}

fn container(container: &str) -> Definition {
    let described = &vectors()["containers"][container];
    let columns = |list: &Json| -> Vec<Column> {
        items(list).map(|pair| Column::new(name(text(&pair[0])), text(&pair[1]).parse().unwrap())).collect()
    };
    let key: Vec<_> = items(&described["key"]).map(|column| name(text(column))).collect();
    let public_schema = TableSchema::new(columns(&described["columns"]), &key).unwrap();
    let private = Privacy { columns: columns(&described["private"]), holders: Default::default() };
    let private = Some(private).filter(|private| !private.columns.is_empty());
    let schema = private.as_ref().map(|private| private.ledger_schema(&public_schema).unwrap());
    let options = TableOptions { private, ..TableOptions::default() };
    let origin = (TransactionId::ZERO, public("ann"), 0);
    Definition::first((name(container), 0), origin, schema.unwrap_or(public_schema), options)
}

fn parsed<'a>(columns: impl IntoIterator<Item = &'a Column>, texts: &Json) -> Row {
    let value = |(column, value): (&Column, &Json)| {
        value.as_str().map_or(Value::Null, |text| column.kind.parse(text).unwrap())
    };
    columns.into_iter().zip(items(texts)).map(value).collect()
}

#[test]
fn digests_match_the_vectors() {
    let vectors = vectors();
    for request in items(&vectors["requests"]) {
        let mut hasher = RequestHasher::new();
        for operation in items(&request["operations"]) {
            if let Some(table) = operation["put"].as_str().map(container) {
                hasher.put(&table, &parsed(table.whole().schema.columns(), &operation["row"])).unwrap();
            } else if let Some(table) = operation["delete"].as_str().map(container) {
                hasher.delete(&table, &parsed(table.schema.key_columns(), &operation["key"])).unwrap();
            } else if let Some(payer) = operation["hold"].as_str() {
                hasher.hold(payer.parse().unwrap(), text(&operation["amount"]).parse().unwrap());
            } else {
                let payload = HEXLOWER.decode(text(&operation["payload_hex"]).as_bytes()).unwrap();
                hasher.call(text(&operation["call"]), &payload);
            }
        }
        assert_eq!(Some(hasher.finish()), hash(&request["digest"]), "{}", request["name"]);
    }
    for case in items(&vectors["private"]) {
        assert_eq!(private_digest(items(&case["commitments"]).filter_map(hash)), hash(&case["digest"]));
    }
}

#[test]
fn addresses_and_payloads_match_the_vectors() {
    let vectors = vectors();
    for case in items(&vectors["addresses"]) {
        let address =
            request::address(&text(&case["signer"]).parse().unwrap(), &text(&case["key"]).parse().unwrap());
        assert_eq!(address.to_string(), case["address"]);
    }
    for case in items(&vectors["payloads"]) {
        let request = hash(&case["digest"]).map(|public| Digests { public, private: hash(&case["private"]) });
        let payload = Payload { key: text(&case["key"]).parse().unwrap(), request };
        assert_eq!(HEXLOWER.encode(&payload.encode()), case["payload_hex"]);
        assert_eq!(Payload::decode(&payload.encode()), Ok(payload));
    }
}
