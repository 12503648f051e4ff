//! Offline verification of a node's certificates and proofs.

use std::path::Path;

use data_encoding::BASE64;
use serde_json::{Value, json};
use tests::binary::Ran;
use tests::load::{set, signed_by};
use tests::node::Home;
use tests::user::{assert_says, assert_says_all};
use tests::{tools, workspace};

use super::{csv, text, with_blocks};

/// Verifies a saved REST response offline, using only the network file.
fn verify(home: &Home, command: &str, answer: &Path, network: &Path) -> Ran {
    let answer = answer.to_str().unwrap();
    let network = network.to_str().unwrap();
    home.dgt([command, answer, "--network", network, "-F", "json"])
}

fn parsed(ran: Ran) -> Value {
    serde_json::from_str(&ran.ok()).unwrap()
}

#[test]
fn certificates_and_proofs_are_verified_with_only_the_network_file() {
    let node = with_blocks(3);
    let address = text(&node.client().get("/state?address=1cf126"), "/data/0/address").to_owned();
    let absent = format!("1cf126{}", "0".repeat(64));
    let transaction =
        text(&node.client().get("/transactions?limit=1"), "/data/0/header_signature").to_owned();
    let blocks = node.client().get("/blocks");
    let newest = text(&blocks, "/data/0/header_signature");
    let block_0 = text(&blocks, "/data/3/header_signature");
    let save = |path: &str, name: &str| {
        node.user().save(name, node.client().get(path).to_string());
        node.user().file(name)
    };
    let certificate = save(&format!("/blocks/{newest}/certificate"), "certificate.json");
    let value = save(&format!("/state/{address}?proof=true"), "value.json");
    let absence = save(&format!("/state/{absent}?proof=true"), "absence.json");
    let of_block_0 = save(&format!("/state/{absent}?proof=true&head={block_0}"), "block_0.json");
    let entry = save(&format!("/transactions/{transaction}/proof"), "entry.json");
    let receipt = save(&format!("/receipts/{transaction}/proof"), "receipt.json");
    let network = node.home().path().join("etc/network.toml");
    let times = csv(&node.user(), "dgt block list");
    let elsewhere = Home::new();
    let home = node.home().clone();
    node.stop();

    let found = parsed(verify(&elsewhere, "verify-certificate", &certificate, &network));
    assert_eq!(found["block_id"], newest);
    assert_eq!((&found["block_num"], &found["signers"]), (&json!(3), &json!(["c1-1"])));
    assert_eq!(found["state_root"], blocks["data"][0]["header"]["state_root_hash"]);
    assert_eq!(found["time"], times[1][5]);
    let found = parsed(verify(&elsewhere, "verify-proof", &value, &network));
    assert_eq!(
        (&found["kind"], &found["address"], &found["block_id"]),
        (&json!("state"), &json!(address), &json!(newest))
    );
    assert!(found["value"].is_string() && found["summary"].as_str().unwrap().starts_with("intkey: b"));
    for (answer, height) in [(&absence, 3), (&of_block_0, 0)] {
        let found = parsed(verify(&elsewhere, "verify-proof", answer, &network));
        assert_eq!((&found["value"], &found["block_num"]), (&Value::Null, &json!(height)));
        assert_eq!(
            (&found["summary"], &found["time"]),
            (&json!("there is no value"), &json!(times[4 - height][5]))
        );
    }
    for (answer, kind) in [(&entry, "transaction"), (&receipt, "receipt")] {
        let found = parsed(verify(&elsewhere, "verify-proof", answer, &network));
        assert_eq!((&found["kind"], &found["transaction_id"]), (&json!(kind), &json!(transaction)));
        assert_eq!(found["time"], times[1][5]);
    }
    for (command, answer, label) in [
        ("verify-proof", &value, "/head"),
        ("verify-proof", &value, "/data/block/block_num"),
        ("verify-proof", &entry, "/data/block/id"),
        ("verify-certificate", &certificate, "/data/statement/block_num"),
        ("verify-certificate", &certificate, "/data/sections/0/signers/0/name"),
    ] {
        let mut altered: Value = serde_json::from_slice(&std::fs::read(answer).unwrap()).unwrap();
        *altered.pointer_mut(label).unwrap() = json!("1");
        let file = home.scratch("altered.json");
        std::fs::write(&file, altered.to_string()).unwrap();
        assert_says(&verify(&elsewhere, command, &file, &network).failed(1), "the file was altered");
    }
    let refusal = verify(&elsewhere, "verify-certificate", &entry, &network).failed(1);
    assert_says(&refusal, "is a proof: use `dgt verify-proof`");
    let refusal = verify(&elsewhere, "verify-proof", &certificate, &network).failed(1);
    assert_says(&refusal, "is a certificate: use `dgt verify-certificate`");

    let stranger = home.scratch("stranger.toml");
    elsewhere.dgt(["genesis", "new", "--home", "stranger", "--out", stranger.to_str().unwrap()]).ok();
    for (command, answer) in
        [("verify-certificate", &certificate), ("verify-proof", &value), ("verify-proof", &entry)]
    {
        assert_says(&verify(&elsewhere, command, answer, &stranger).failed(1), "another network");
    }
}

#[test]
#[ignore = "needs curl and jq"]
fn the_audit_example_shows_who_paid_whom() {
    tools::require("curl");
    tools::require("jq");
    let node = Home::new().start();
    node.user().ok("dgt bgt set anna 100; dgt bgt set boris 5; dgt bgt trans anna boris 7");
    let transaction = node.client().get("/transactions?limit=1");
    let (script, id) =
        (workspace::root().join("docs/examples/audit.sh"), text(&transaction, "/data/0/header_signature"));
    let printed =
        node.user().ok(&format!("sh '{}' $DGT_API_URL {id} c1/dgt1/etc/network.toml", script.display()));
    let signer = text(&transaction, "/data/0/header/signer_public_key");
    for line in [
        "kind: transaction",
        "summary: \"bgt: anna pays boris 7\"",
        &format!("signer_public_key: {signer}"),
        "valid: true",
    ] {
        assert!(printed.lines().any(|printed| printed == line), "{line} is missing from {printed}");
    }
    assert_says_all(&printed, &["bgt: anna has 93", "bgt: boris has 12"]);
}

#[test]
fn one_file_and_the_network_id_prove_a_transaction() {
    let node = with_blocks(1);
    let transaction =
        text(&node.client().get("/transactions?limit=1"), "/data/0/header_signature").to_owned();
    let network = node.home().path().join("etc/network.toml");
    let bundle =
        node.user().ok(&format!("dgt transaction proof {transaction} --network {}", network.display()));
    let id = text(&node.client().get("/status"), "/data/node/network_id").to_owned();
    let elsewhere = Home::new();
    let file = elsewhere.scratch("proof.json");
    let check = |bundle: &str, arguments: &[&str]| {
        std::fs::write(&file, bundle).unwrap();
        elsewhere.dgt([&["verify-proof", file.to_str().unwrap(), "-F", "json"], arguments].concat())
    };
    let found = parsed(check(&bundle, &["--network-id", &id]));
    assert_eq!((&found["transaction_id"], &found["network_id"]), (&json!(transaction), &json!(id)));
    assert_eq!(
        (&found["summary"], &found["changes"]),
        (&json!("intkey: set b1-0 to 0"), &json!("intkey: b1-0 has 0"))
    );
    assert_eq!(parsed(check(&bundle, &["--network", network.to_str().unwrap()])), found);

    assert_says(&check(&bundle, &[]).failed(1), "specify the network that you trust");
    // `dgt transaction proof` includes the network file in its output, but the REST response does not.
    let bare = node.client().get(&format!("/transactions/{transaction}/proof")).to_string();
    assert_says(&check(&bare, &["--network-id", &id]).failed(1), "Give the path of the network file");
    let refusal = check(&bundle, &["--network-id", &"0".repeat(64)]).failed(1);
    assert_says(&refusal, &format!("belongs to network {id}, which is not the network that you trust"));
    assert_says(&refusal, "confirm the right id with the members");
    // Replacing a vote key in the bundled network file changes the network id, so verification fails.
    let key = std::fs::read_to_string(node.home().path().join("keys/vote.pub")).unwrap();
    let forged = bundle.replace(key.trim(), &"ab".repeat(32));
    assert_ne!(forged, bundle);
    check(&forged, &["--network-id", &id]).failed(1);
}

#[test]
fn a_proof_needs_only_the_id_that_a_payment_prints_and_is_never_written_invalid() {
    let node = with_blocks(2);
    let batches = node.client().get("/batches");
    let [pair, single] = [0, 1].map(|index| text(&batches, &format!("/data/{index}/header_signature")));
    node.user().refused(&format!("dgt transaction proof {pair}"), "a batch with 2 transactions");
    let head = node.client().head();
    let home = node.home().clone();
    node.stop();
    std::fs::copy(home.path().join("etc/network.toml"), home.scratch("original.toml")).unwrap();
    home.on_folder(&head.rollback()).ok();

    let node = home.start();
    let later = signed_by("site", &[set("later", 1)]);
    node.client().commit(&later);
    let id = text(&node.client().get("/status"), "/data/node/network_id").to_owned();
    for (batch, summary) in
        [(single, "intkey: set b1-0 to 0"), (&later.header_signature, "intkey: set later to 1")]
    {
        node.user().ok(&format!("dgt transaction proof {batch} > proof.json"));
        assert_eq!(
            node.user().json(&format!("dgt verify-proof proof.json --network-id {id}"))["summary"],
            summary
        );
    }
    let transaction = &later.transactions[0].header_signature;
    let refusal = node.user().fails(&format!("dgt transaction proof {transaction} --network original.toml"));
    assert_says_all(&refusal, &["rolled back", "omit --network"]);
    home.user().ok("DGT_HOME=c1/dgt1 dgt verify-proof proof.json");
}

#[test]
fn answers_in_windows_text_encodings_are_read() {
    let node = Home::new().start();
    let network = node.home().path().join("etc/network.toml");
    let absent = format!("1cf126{}", "0".repeat(64));
    let answer = node.client().get(&format!("/state/{absent}?proof=true")).to_string();
    let wide = |unit: fn(u16) -> [u8; 2]| {
        std::iter::once(0xfeff).chain(answer.encode_utf16()).flat_map(unit).collect::<Vec<u8>>()
    };
    let file = node.home().scratch("answer.json");
    for bytes in [["\u{feff}", &answer].concat().into_bytes(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)]
    {
        std::fs::write(&file, bytes).unwrap();
        assert_eq!(parsed(verify(node.home(), "verify-proof", &file, &network))["valid"], true);
    }
}

#[test]
fn a_changed_answer_is_refused() {
    let node = with_blocks(1);
    let network = node.home().path().join("etc/network.toml");
    let address = text(&node.client().get("/state?address=1cf126"), "/data/0/address").to_owned();
    let proof = node.client().get(&format!("/state/{address}?proof=true"));
    let id = node.client().head().id;
    let certificate = node.client().get(&format!("/blocks/{id}/certificate"));
    let file = node.home().scratch("changed.json");
    let code = |command: &str, answer: &Value| {
        std::fs::write(&file, answer.to_string()).unwrap();
        let ran = verify(node.home(), command, &file, &network);
        assert_eq!(ran.stdout.is_empty(), ran.code != Some(0), "{ran:?}");
        ran.code
    };
    assert_eq!(code("verify-proof", &proof), Some(0));
    assert_eq!(code("verify-certificate", &certificate), Some(0));
    let bytes = ["/data/value", "/data/proof", "/data/block/certificate", "/data/block/headers/0"];
    for pointer in bytes {
        let mut changed = proof.clone();
        let mut bytes = BASE64.decode(text(&proof, pointer).as_bytes()).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        *changed.pointer_mut(pointer).unwrap() = BASE64.encode(&bytes).into();
        assert_eq!(code("verify-proof", &changed), Some(1), "{pointer}");
    }
    for pointer in ["/data/certificate", "/data/headers/0"] {
        let mut changed = certificate.clone();
        let mut bytes = BASE64.decode(text(&certificate, pointer).as_bytes()).unwrap();
        bytes[20] ^= 1;
        *changed.pointer_mut(pointer).unwrap() = BASE64.encode(&bytes).into();
        assert_eq!(code("verify-certificate", &changed), Some(1), "{pointer}");
    }
    for nothing in
        [json!({}), json!([]), json!({"data": {}}), json!({"data": {"block": {"headers": [1]}}}), json!(null)]
    {
        assert_eq!(code("verify-proof", &nothing), Some(1), "{nothing}");
        assert_eq!(code("verify-certificate", &nothing), Some(1), "{nothing}");
    }
    std::fs::write(&file, "no JSON").unwrap();
    assert_says(&verify(node.home(), "verify-proof", &file, &network).failed(1), "is not JSON");
}
