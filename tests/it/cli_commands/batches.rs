//! Tests for submitting batches from a file and querying their status.

use std::path::PathBuf;
use std::process::Stdio;

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use prost::Message as _;
use serde_json::json;
use tests::load::{dec, inc, key, set};
use txfamilies::sign_batch;

use crate::cli_commands::site::Site;
use crate::front::delaying_first_post;

fn encode(batches: &[proto::Batch]) -> Vec<u8> {
    proto::BatchList { batches: batches.to_vec(), ..proto::BatchList::default() }.encode_to_vec()
}

fn file(site: &Site, bytes: &[u8]) -> PathBuf {
    let path = site.home.scratch("batches.batch");
    std::fs::write(&path, bytes).unwrap();
    path
}

fn batch(name: &str) -> proto::Batch {
    sign_batch(&key(Curve::Secp256k1, "cli"), &[set(name, 1)])
}

#[test]
#[ignore = "slow"]
fn a_file_of_batches_is_submitted_and_the_command_waits_for_the_outcomes() {
    let site = Site::new();
    // More batches than fit into one request. The last one needs the first request to be executed before it.
    let mut batches: Vec<_> = (0..1_050).map(|n| batch(&format!("n{n}"))).collect();
    batches.push(sign_batch(&key(Curve::Secp256k1, "cli"), &[inc("n999", 1)]));
    let url = delaying_first_post(site.client().url());
    let path = file(&site, &encode(&batches));
    let printed = site.ok(&["batch", "submit", path.to_str().unwrap(), "--wait", "60", "--url", &url]);
    let expected: String =
        batches.iter().map(|batch| format!("COMMITTED {}\n", batch.header_signature)).collect();
    assert_eq!(printed, expected);
    // Submitting committed batches again is not an error.
    assert_eq!(site.ok(&["batch", "submit", path.to_str().unwrap(), "--wait", "60"]), expected);

    let ids: Vec<&str> = batches[..3].iter().map(|batch| batch.header_signature.as_str()).collect();
    let statuses = site.json(&["batch", "status", &ids.join(",")]);
    assert_eq!(statuses, site.client().get(&format!("/batch_statuses?id={}", ids.join(",")))["data"]);
    assert_eq!(statuses[2], json!({"id": ids[2], "invalid_transactions": [], "status": "COMMITTED"}));
    let yaml = site.ok(&["batch", "status", ids[0], ids[1], "--wait", "5"]);
    assert_eq!(yaml.matches("status: COMMITTED\n").count(), 2);
}

#[test]
fn the_command_fails_if_a_batch_is_rejected_or_refused() {
    let site = Site::new();
    let good = batch("good");
    let bad = sign_batch(&key(Curve::Ed25519, "cli"), &[dec("never", 1)]);
    let path = file(&site, &encode(&[good.clone(), bad.clone()]));
    let ran = site.dgt(&["batch", "submit", path.to_str().unwrap(), "--wait", "60"]);
    let lines = format!("COMMITTED {}\nINVALID {}\n", good.header_signature, bad.header_signature);
    assert_eq!((ran.code, ran.stdout.as_str()), (Some(1), lines.as_str()), "{ran:?}");
    let reason = "error: INVALID: Verb is \"dec\" but name \"never\" not in state (batch ";
    assert!(ran.stderr.starts_with(reason) && ran.stderr.contains(&bad.header_signature), "{ran:?}");
    let unknown = site.json(&["batch", "status", &"0".repeat(128), "--wait", "0"]);
    assert_eq!(unknown[0]["status"], "UNKNOWN");

    let mut forged = batch("forged");
    forged.header_signature = "0".repeat(128);
    let path = file(&site, &encode(&[forged]));
    let refusal = site.dgt(&["batch", "submit", path.to_str().unwrap()]).failed(1);
    assert!(refusal.contains("0 of 1") && refusal.contains("signature"), "{refusal}");
    for (bytes, words) in [(&b"nonsense"[..], "BatchList"), (b"", "no batch")] {
        let path = file(&site, bytes);
        assert!(site.dgt(&["batch", "submit", path.to_str().unwrap()]).failed(1).contains(words));
    }
    assert!(site.dgt(&["batch", "submit", "/no/such/file"]).failed(1).contains("/no/such/file"));
    assert!(site.dgt(&["batch", "status", "xyz"]).failed(1).contains("Id"));
}

#[test]
fn batches_are_read_from_standard_input() {
    let site = Site::new();
    let batch = batch("piped");
    let input = std::fs::File::open(file(&site, &encode(std::slice::from_ref(&batch)))).unwrap();
    let mut command = site.home.command();
    command.args(["batch", "submit", "-", "--url", site.client().url()]).stdin(Stdio::from(input));
    assert_eq!(tests::binary::run(&mut command).ok(), format!("PENDING {}\n", batch.header_signature));
    assert_eq!(site.client().outcome(&batch.header_signature), tests::client::Outcome::Committed);
    let path = file(&site, &encode(&[batch.clone(), self::batch("new")]));
    let printed = site.ok(&["batch", "submit", path.to_str().unwrap()]);
    assert!(printed.starts_with(&format!("COMMITTED {}\nPENDING ", batch.header_signature)), "{printed}");
}
