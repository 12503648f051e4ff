//! `GET /idempotency_key`, as a client uses it that signs its own transactions.

use ledger_types::Hash;
use serde_json::{Value, json};
use tests::epochs::network_file;
use tests::load::{alice, fresh, set};
use tests::node::Home;
use txfamilies::request::{Digests, Payload};

#[test]
fn a_node_reports_and_proves_the_status_of_a_key() {
    let node = Home::new().start();
    let (client, signer) = (node.client(), alice().public_key());
    let status =
        |query: &str| client.get(&format!("/idempotency_key?signer={signer}&{query}"))["data"].clone();
    let record = |key: &str, request| Payload { key: key.parse().unwrap(), request }.transaction(&signer);
    let before = client.head().id;

    let digests = Digests { public: Hash([1; 32]), private: Some(Hash([2; 32])) };
    let batch = fresh(&alice(), [record("../ä+1", Some(digests)), set("a", 1)]);
    client.commit(&batch);
    client.commit(&fresh(&alice(), [record("void", None)]));

    let done = status("key=..%2F%C3%A4%2B1&fresh=true");
    let ids: Vec<_> = batch.transactions.iter().map(|transaction| &transaction.header_signature).collect();
    assert_eq!((&done["status"], &done["batch_id"]), (&json!("done"), &json!(batch.header_signature)));
    assert_eq!(
        [&done["digest"], &done["private_digest"]],
        [&json!("01".repeat(32)), &json!("02".repeat(32))]
    );
    assert_eq!(done["transaction_id"], json!(ids[0]));
    let receipts: Value =
        done["receipts"].as_array().unwrap().iter().map(|receipt| receipt["id"].clone()).collect();
    assert_eq!(receipts, json!(ids));

    let cancelled = status("key=void");
    assert_eq!((&cancelled["status"], &cancelled["digest"]), (&json!("cancelled"), &Value::Null));
    assert_eq!(status("key=other")["status"], "unused");
    let longest = "k".repeat(255);
    client.commit(&fresh(&alice(), [record(&longest, Some(digests))]));
    let found = status(&format!("key={longest}"));
    assert_eq!((&found["status"], &found["key"]), (&json!("done"), &json!(longest)));
    assert_eq!(status(&format!("key=void&head={before}"))["status"], "unused");

    let proof = client.get(&format!("/state/{}?proof=true", done["address"].as_str().unwrap()));
    let file = node.home().scratch("proof.json");
    std::fs::write(&file, proof.to_string()).unwrap();
    let network = network_file(node.home());
    let claim =
        node.user().ok(&format!("dgt verify-proof {} --network {}", file.display(), network.display()));
    assert!(claim.contains(&format!("{signer} has used the idempotency key")), "{claim}");

    // A used key that was sent in Latin-1 must not be reported as unused.
    let too_long = format!("signer={signer}&key={}", "k".repeat(256));
    for (query, code) in [
        (format!("signer={signer}&key=..%2F%E4%2B1"), 167),
        (format!("signer={signer}"), 167),
        (too_long, 167),
        ("key=void".to_owned(), 117),
        ("key=void&signer=alice".to_owned(), 117),
    ] {
        let refused = client.try_get(&format!("/idempotency_key?{query}")).unwrap();
        assert_eq!(refused.json()["error"]["code"], code, "{query}");
    }
}
