//! Offline verification of a node's certificates and proofs.

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use data_encoding::BASE64;
use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::binary::{Ran, dgt, run};
use tests::load::{key, set};
use tests::node::Home;
use tests::{tools, workspace};
use txfamilies::sign_batch;

use crate::cli_commands::site::{Site, text};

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
    let site = Site::with_blocks(3);
    let address = text(&site.client().get("/state?address=1cf126"), "/data/0/address").to_owned();
    let absent = format!("1cf126{}", "0".repeat(64));
    let transaction =
        text(&site.client().get("/transactions?limit=1"), "/data/0/header_signature").to_owned();
    let blocks = site.client().get("/blocks");
    let newest = text(&blocks, "/data/0/header_signature");
    let block_0 = text(&blocks, "/data/3/header_signature");
    let certificate = site.save(&format!("/blocks/{newest}/certificate"), "certificate.json");
    let value = site.save(&format!("/state/{address}?proof=true"), "value.json");
    let absence = site.save(&format!("/state/{absent}?proof=true"), "absence.json");
    let of_block_0 = site.save(&format!("/state/{absent}?proof=true&head={block_0}"), "block_0.json");
    let entry = site.save(&format!("/transactions/{transaction}/proof"), "entry.json");
    let receipt = site.save(&format!("/receipts/{transaction}/proof"), "receipt.json");
    let network = site.home.path().join("etc/network.toml");
    let times = site.csv(&["block", "list"]);
    let elsewhere = Home::new();
    let Site { home, node } = site;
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
    let swapped = verify(&elsewhere, "verify-certificate", &entry, &network).failed(1);
    assert!(swapped.contains("is a proof: use `dgt verify-proof`"), "{swapped}");
    let swapped = verify(&elsewhere, "verify-proof", &certificate, &network).failed(1);
    assert!(swapped.contains("is a certificate: use `dgt verify-certificate`"), "{swapped}");

    let stranger = home.scratch("stranger.toml");
    elsewhere.dgt(["genesis", "new", "--home", "stranger", "--out", stranger.to_str().unwrap()]).ok();
    for (command, answer) in
        [("verify-certificate", &certificate), ("verify-proof", &value), ("verify-proof", &entry)]
    {
        let refusal = verify(&elsewhere, command, answer, &stranger).failed(1);
        assert!(refusal.contains("another network"), "{refusal}");
    }
}

#[test]
#[ignore = "needs curl"]
fn the_audit_example_shows_who_paid_whom() {
    tools::require("curl");
    let site = Site::new();
    for words in [&["set", "anna", "100"][..], &["set", "boris", "5"], &["trans", "anna", "boris", "7"]] {
        site.ok(&[&["bgt"], words].concat());
    }
    let transaction = site.client().get("/transactions?limit=1");
    let mut path = vec![dgt().parent().unwrap().to_owned()];
    path.extend(std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()));
    let path: OsString = std::env::join_paths(path).unwrap();
    let mut audit = Command::new("sh");
    audit.arg(workspace::root().join("docs/examples/audit.sh")).arg(site.client().url());
    audit.arg(text(&transaction, "/data/0/header_signature")).arg(site.home.path().join("etc/network.toml"));
    let printed = run(audit.env("PATH", path).env("no_proxy", "*")).ok();
    let signer = text(&transaction, "/data/0/header/signer_public_key");
    for line in [
        "kind: transaction",
        "summary: \"bgt: anna pays boris 7\"",
        &format!("signer_public_key: {signer}"),
        "kind: receipt",
        "valid: true",
    ] {
        assert!(printed.lines().any(|printed| printed == line), "{line} is missing from {printed}");
    }
    let changed = ["bgt: anna has 93", "bgt: boris has 12"];
    assert!(changed.iter().all(|change| printed.contains(change)), "{printed}");
}

#[test]
fn one_file_and_the_network_id_prove_a_transaction() {
    let site = Site::with_blocks(1);
    let transaction =
        text(&site.client().get("/transactions?limit=1"), "/data/0/header_signature").to_owned();
    let network = site.home.path().join("etc/network.toml");
    let bundle = site.ok(&["transaction", "proof", &transaction, "--network", network.to_str().unwrap()]);
    let id = text(&site.client().get("/status"), "/data/node/network_id").to_owned();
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

    let refusal = check(&bundle, &[]).failed(1);
    assert!(refusal.contains("specify the network that you trust"), "{refusal}");
    // `dgt transaction proof` includes the network file in its output, but the REST response does not.
    let bare = site.client().get(&format!("/transactions/{transaction}/proof")).to_string();
    let refusal = check(&bare, &["--network-id", &id]).failed(1);
    assert!(refusal.contains("specify one with --network FILE"), "{refusal}");
    let refusal = check(&bundle, &["--network-id", &"0".repeat(64)]).failed(1);
    assert!(refusal.contains(&format!("belongs to network {id}")), "{refusal}");
    // Replacing a vote key in the bundled network file changes the network id, so verification fails.
    let key = std::fs::read_to_string(site.home.path().join("keys/vote.pub")).unwrap();
    let forged = bundle.replace(key.trim(), &"ab".repeat(32));
    assert_ne!(forged, bundle);
    check(&forged, &["--network-id", &id]).failed(1);
}

#[test]
fn a_proof_needs_only_the_id_that_a_payment_prints_and_is_never_written_invalid() {
    let site = Site::with_blocks(2);
    let batches = site.client().get("/batches");
    let [pair, single] = [0, 1].map(|index| text(&batches, &format!("/data/{index}/header_signature")));
    let refusal = site.dgt(&["transaction", "proof", pair]).failed(1);
    assert!(refusal.contains("a batch with 2 transactions"), "{refusal}");
    let head = site.client().head();
    let Site { home, node } = site;
    node.stop();
    std::fs::copy(home.path().join("etc/network.toml"), home.scratch("original.toml")).unwrap();
    home.dgt(["rollback", "--home=c1/dgt1", "--to-height", &head.height.to_string(), "--to-block", &head.id])
        .ok();

    let site = Site { node: home.start(), home };
    let later = sign_batch(&key(Curve::Ed25519, "site"), &[set("later", 1)]);
    site.client().commit(&later);
    let id = text(&site.client().get("/status"), "/data/node/network_id").to_owned();
    for (batch, summary) in
        [(single, "intkey: set b1-0 to 0"), (&later.header_signature, "intkey: set later to 1")]
    {
        std::fs::write(site.home.scratch("proof.json"), site.ok(&["transaction", "proof", batch])).unwrap();
        assert_eq!(site.json(&["verify-proof", "proof.json", "--network-id", &id])["summary"], summary);
    }
    let transaction = &later.transactions[0].header_signature;
    let refusal = site.dgt(&["transaction", "proof", transaction, "--network", "original.toml"]).failed(1);
    assert!(refusal.contains("rolled back") && refusal.contains("omit --network"), "{refusal}");
    let mut by_variable = site.home.command();
    run(by_variable.args(["verify-proof", "proof.json"]).env("DGT_HOME", site.home.path())).ok();
}

#[test]
fn answers_in_windows_text_encodings_are_read() {
    let site = Site::new();
    let network = site.home.path().join("etc/network.toml");
    let absent = format!("1cf126{}", "0".repeat(64));
    let answer = site.client().get(&format!("/state/{absent}?proof=true")).to_string();
    let wide = |unit: fn(u16) -> [u8; 2]| {
        std::iter::once(0xfeff).chain(answer.encode_utf16()).flat_map(unit).collect::<Vec<u8>>()
    };
    let file = site.home.scratch("answer.json");
    for bytes in [["\u{feff}", &answer].concat().into_bytes(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)]
    {
        std::fs::write(&file, bytes).unwrap();
        assert_eq!(parsed(verify(&site.home, "verify-proof", &file, &network))["valid"], true);
    }
}

#[test]
fn a_changed_answer_is_refused() {
    let site = Site::with_blocks(1);
    let network = site.home.path().join("etc/network.toml");
    let address = text(&site.client().get("/state?address=1cf126"), "/data/0/address").to_owned();
    let proof = site.client().get(&format!("/state/{address}?proof=true"));
    let id = site.client().head().id;
    let certificate = site.client().get(&format!("/blocks/{id}/certificate"));
    let file = site.home.scratch("changed.json");
    let code = |command: &str, answer: &Value| {
        std::fs::write(&file, answer.to_string()).unwrap();
        let ran = verify(&site.home, command, &file, &network);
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
    assert!(verify(&site.home, "verify-proof", &file, &network).failed(1).contains("is not JSON"));
}
