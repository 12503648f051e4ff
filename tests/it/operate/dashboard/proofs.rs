//! Checks that the dashboard accepts exactly the same proofs as `dgt verify-proof` and `dgt verify-certificate`.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use tests::binary;
use tests::client::Client;
use tests::random::Random;
use txfamilies::intkey;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::sample::Sample;

/// A node's response, and the `dgt` command that verifies it.
struct Proof {
    command: &'static str,
    text: String,
}

/// Checks that the page and `dgt` reach the same verdict on `count` different proofs, and on a copy of each proof with
/// one byte changed. Call [`Browser::trust`] first.
pub(crate) fn compare(browser: &mut Browser, client: &Client, network_file: &Path, count: usize) {
    let mut random = Random::from_env();
    let mut proofs: Vec<_> = paths(client).take(count).map(|path| Proof::fetch(client, &path)).collect();
    proofs.extend(proofs.iter().map(|proof| proof.changed(&mut random)).collect::<Vec<_>>());
    let (by_page, by_command): (Vec<_>, Vec<_>) = std::thread::scope(|scope| {
        let by_command = scope.spawn(|| proofs.iter().map(|proof| proof.is_valid(network_file)).collect());
        (proofs.chunks(50).flat_map(|some| verdicts(browser, some)).collect(), by_command.join().unwrap())
    });
    for (at, proof) in proofs.iter().enumerate() {
        assert_eq!(by_page[at], by_command[at], "{}", proof.text);
        assert!(at >= count || by_page[at], "{}", proof.text);
    }
    let invalid = by_page.iter().filter(|is_valid| !**is_valid).count();
    // Some changed proofs stay valid, because the changed byte is in a field that the proof does not cover, such as the
    // number of leaves.
    assert!(invalid > count / 2, "most changed proofs should be invalid, but only {invalid} are");
    println!("the verdicts agree on {count} proofs and their changed copies; {invalid} copies are invalid");
}

/// Yields the REST paths of proofs. First come the proofs of all blocks, transactions and receipts. State proofs
/// follow, for both existing and absent values at every height. Block 0 is left out, because `dgt` would re-execute it
/// for each proof.
fn paths(client: &Client) -> impl Iterator<Item = String> {
    let id = |item: &Value| item["header_signature"].as_str().unwrap().to_owned();
    let items = |list: &Value| list.as_array().unwrap().clone();
    let blocks = items(&client.get("/blocks?reverse&start=0x1")["data"]);
    let batches = blocks.iter().flat_map(|block| items(&block["batches"]));
    let transactions = batches.flat_map(|batch| items(&batch["transactions"]));
    let inclusions = transactions
        .flat_map(|it| ["transactions", "receipts"].map(|kind| format!("/{kind}/{}/proof", id(&it))));
    let paths: Vec<_> =
        blocks.iter().map(|block| format!("/blocks/{}/certificate", id(block))).chain(inclusions).collect();
    paths.into_iter().chain((0..).map(move |n| {
        let address = intkey::address(&format!("{}-{}", ["meter", "absent"][n % 2], n / blocks.len()));
        format!("/state/{address}?proof=true&head={}", id(&blocks[n % blocks.len()]))
    }))
}

fn verdicts(browser: &mut Browser, proofs: &[Proof]) -> Vec<bool> {
    const VERIFY: &str = "async texts => {
        const [{ verify }, { attempt }] = await Promise.all(['client.js', 'codec/guess.js'].map(probe.module));
        const network = (await (await fetch('../network')).json()).data;
        const trust = JSON.parse(Object.values(localStorage)[0]);
        const verdicts = await Promise.all(texts.map(text => verify(attempt(() => JSON.parse(text)), network, trust)));
        return verdicts.map(verdict => verdict.result !== 'invalid');
    }";
    let texts: Value = proofs.iter().map(|proof| proof.text.as_str()).collect();
    serde_json::from_value(browser.eval(&format!("({VERIFY})({texts})"))).unwrap()
}

impl Proof {
    fn fetch(client: &Client, path: &str) -> Self {
        let command = if path.ends_with("/certificate") { "verify-certificate" } else { "verify-proof" };
        Self { command, text: json!({"data": client.get(path)["data"]}).to_string() }
    }

    /// Returns a copy with one byte changed. The new byte is a hex digit, so that most copies still decode as JSON, hex
    /// and base64.
    fn changed(&self, random: &mut Random) -> Self {
        let mut bytes = self.text.clone().into_bytes();
        let at = random.index(bytes.len());
        bytes[at] =
            *b"0123456789abcdef".iter().filter(|digit| **digit != bytes[at]).nth(random.index(15)).unwrap();
        Self { command: self.command, text: String::from_utf8(bytes).unwrap() }
    }

    fn is_valid(&self, network_file: &Path) -> bool {
        let mut command = Command::new(binary::dgt());
        command.args([self.command, "--network"]).arg(network_file).env_remove("RUST_BACKTRACE");
        let mut process =
            command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        process.stdin.take().unwrap().write_all(self.text.as_bytes()).unwrap();
        // 4 is for an order whose proof lacks the receipt.
        matches!(process.wait().unwrap().code(), Some(0 | 4))
    }
}

/// Opens three files on the dashboard's check page: a valid proof saved from another node, then two invalid files.
pub(crate) fn check_files(browser: &mut Browser, other: &Client, sample: &Sample) {
    let mut proof = other.get(&format!("/transactions/{}/proof", sample.payment));
    proof["receipt"] = other.get(&format!("/receipts/{}/proof", sample.payment))["data"].take();
    let utf16: Vec<u8> = format!("\u{feff}{proof:#}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    browser
        .go("check")
        .choose_file(&utf16)
        .until("/Proven by.*alice pays bob 30.*alice 70/.test(probe.text())");
    browser.screenshots("check-proven");
    browser.choose_file(b"<html>").see("Invalid. The file is not JSON");
    proof["receipt"]["leaf_index"] = json!(1);
    browser.choose_file(proof.to_string().as_bytes()).see("Invalid. The proof does not lead to the root");
    browser.screenshots("check-invalid");
}
