//! Tests for submitting batches from a file and querying their status.

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use prost::Message as _;
use serde_json::json;
use tests::front::delaying_first_post;
use tests::load::{dec, inc, key, set, signed_by};
use tests::node::{Home, Node};
use tests::user::assert_says_all;
use txfamilies::sign_batch;

/// Writes the file `list`.
fn save(node: &Node, batches: &[proto::Batch]) {
    let list = proto::BatchList { batches: batches.to_vec(), ..proto::BatchList::default() };
    node.user().save("list", list.encode_to_vec());
}

fn batch(name: &str) -> proto::Batch {
    sign_batch(&key(Curve::Secp256k1, "cli"), &[set(name, 1)])
}

#[test]
#[ignore = "slow"]
fn a_file_of_batches_is_submitted_and_the_command_waits_for_the_outcomes() {
    let node = Home::new().start();
    let user = node.user();
    // More batches than fit into one request. The last one needs the first request to be executed before it.
    let mut batches: Vec<_> = (0..1_050).map(|n| batch(&format!("n{n}"))).collect();
    batches.push(sign_batch(&key(Curve::Secp256k1, "cli"), &[inc("n999", 1)]));
    let url = delaying_first_post(node.client().url());
    save(&node, &batches);
    let printed = user.ok(&format!("dgt batch submit list --wait 60 --url {url}"));
    let expected: String =
        batches.iter().map(|batch| format!("COMMITTED {}\n", batch.header_signature)).collect();
    assert_eq!(printed, expected);
    // Submitting committed batches again is not an error.
    assert_eq!(user.ok("dgt batch submit list --wait 60"), expected);

    let ids: Vec<&str> = batches[..3].iter().map(|batch| batch.header_signature.as_str()).collect();
    let statuses = user.json(&format!("dgt batch status {}", ids.join(",")));
    assert_eq!(statuses, node.client().get(&format!("/batch_statuses?id={}", ids.join(",")))["data"]);
    assert_eq!(statuses[2], json!({"id": ids[2], "invalid_transactions": [], "status": "COMMITTED"}));
    let yaml = user.ok(&format!("dgt batch status {} {} --wait 5", ids[0], ids[1]));
    assert_eq!(yaml.matches("status: COMMITTED\n").count(), 2);
}

#[test]
fn the_command_fails_if_a_batch_is_rejected_or_refused() {
    let node = Home::new().start();
    let user = node.user();
    let good = batch("good");
    let bad = signed_by("cli", &[dec("never", 1)]);
    save(&node, &[good.clone(), bad.clone()]);
    let ran = user.run("dgt batch submit list --wait 60");
    let lines = format!("COMMITTED {}\nINVALID {}\n", good.header_signature, bad.header_signature);
    assert_eq!((ran.code, ran.stdout.as_str()), (Some(5), lines.as_str()), "{ran:?}");
    let reason = "error: rejected: Verb is \"dec\" but name \"never\" not in state (batch ";
    assert!(ran.stderr.starts_with(reason) && ran.stderr.contains(&bad.header_signature), "{ran:?}");
    save(&node, std::slice::from_ref(&bad));
    user.refused("dgt batch submit list --wait 60", "error: rejected: ");
    let unknown = user.json(&format!("dgt batch status {} --wait 0", "0".repeat(128)));
    assert_eq!(unknown[0]["status"], "UNKNOWN");

    let mut forged = batch("forged");
    forged.header_signature = "0".repeat(128);
    save(&node, &[forged]);
    assert_says_all(&user.fails("dgt batch submit list"), &["0 of 1", "signature"]);
    for (bytes, words) in [(&b"nonsense"[..], "BatchList"), (b"", "no batch")] {
        user.save("list", bytes);
        user.refused("dgt batch submit list", words);
    }
    user.refused("dgt batch submit /no/such/file", "/no/such/file");
    user.refused("dgt batch status xyz", "Id");
}

#[test]
fn batches_are_read_from_standard_input() {
    let node = Home::new().start();
    let batch = batch("piped");
    save(&node, std::slice::from_ref(&batch));
    assert_eq!(node.user().ok("dgt batch submit - < list"), format!("PENDING {}\n", batch.header_signature));
    assert_eq!(node.client().outcome(&batch.header_signature), tests::client::Outcome::Committed);
    save(&node, &[batch.clone(), self::batch("new")]);
    let printed = node.user().ok("dgt batch submit list");
    assert!(printed.starts_with(&format!("COMMITTED {}\nPENDING ", batch.header_signature)), "{printed}");
}

#[test]
fn every_signed_header_can_be_rebuilt_from_its_json() {
    let node = Home::new().start();
    let key = key(Curve::Secp256k1, "cli");
    // Field 15 has the round. Nobody knows field 14, but it is signed all the same.
    for (name, more) in [("plain", &[][..]), ("round", &[0x78, 3]), ("unknown", &[0x70, 1])] {
        let mut signed = batch(name);
        signed.header = [&signed.header[..], more].concat().into();
        signed.header_signature = key.sign(&signed.header).to_string();
        node.client().commit(&signed);

        let shown = &node.client().get(&format!("/batches/{}", signed.header_signature))["data"];
        let text = |field: &serde_json::Value| field.as_str().unwrap().to_owned();
        let fields = proto::BatchHeader {
            signer_public_key: text(&shown["header"]["signer_public_key"]),
            transaction_ids: shown["header"]["transaction_ids"]
                .as_array()
                .unwrap()
                .iter()
                .map(text)
                .collect(),
        };
        let mut rebuilt = fields.encode_to_vec();
        rebuilt.extend(
            shown["header"].get("round").into_iter().flat_map(|it| [0x78, text(it).parse().unwrap()]),
        );
        if let Some(bytes) = shown.get("header_bytes") {
            assert_eq!(name, "unknown");
            rebuilt = data_encoding::BASE64.decode(text(bytes).as_bytes()).unwrap();
        }
        assert_eq!(rebuilt, signed.header, "{name}");
    }
}
