//! Contracts and their calls. The test of hostile text in `lone` lends its node and its browser.

use ledger_types::contract::{self, Contract, sabre};
use ledger_types::proto::client::Batch;
use serde_json::json;
use tests::load::signed;
use tests::node::Node;
use tests::notes::{NOTES, call, definition, module, note};
use tests::processors::address;
use tests::tables;
use txfamilies::container::{Alteration, Verb};
use txfamilies::{UnsignedTransaction, code};

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::proxy::{Proxy, Reply};

/// A contract that outputs its payload.
const ECHO: &str = r#"(module
  (import "dgt1" "input" (func $input (param i32) (result i32)))
  (import "dgt1" "take" (func $take (param i32)))
  (import "dgt1" "output" (func $output (param i32 i32)))
  (memory 1)
  (func (export "apply") (i32.const 0) (call $input (i32.const 0)) (call $take (i32.const 0)) (call $output)))"#;

pub(super) fn contracts_and_their_calls(browser: &mut Browser, node: &Node, markup: &str) {
    let client = node.client();
    browser.go("contracts").see("have not deployed a contract");
    let schema = json!({"enum": ["store", markup]}).to_string();
    let code = contracts::strip(&module(NOTES), Some(&schema)).unwrap();
    let (hash, part) = code::parts(&code).remove(0);
    let echo = module(ECHO);
    let stored = signed(&[part, code::parts(&echo).remove(0).1]);
    client.commit(&stored);
    for (name, contract) in [
        ("notes", definition("notes", &code)),
        ("echo", Contract { sabre: true, ..definition("echo", &echo) }),
        ("missing", Contract { paused: true, ..definition("missing", b"never stored") }),
    ] {
        node.operator().ok(&format!("dgt proposal create dgt.contract.{name}='{}'", contract.to_json()));
    }
    let json = format!(r#"{{"give":{{"amount":18446744073709551617,"memo":"{markup}{}"}}}}"#, '\u{202e}');
    let indented =
        format!(r#"{{ "give": {{ "amount": 18446744073709551617, "memo": "{markup}\u{{202e}}" }} }}"#);
    let execution =
        sabre::Execution { name: "echo".into(), version: "1.0".into(), payload: json.clone().into() };
    let calls = signed(&[
        note("notes", b's', address("notes", "a"), &json),
        call("echo", "[".repeat(30_000) + &"]".repeat(30_000)),
        UnsignedTransaction::new("sabre", "1", &[], execution.into_payload()),
        call("echo", json),
    ]);
    client.commit(&calls);
    let handover = Alteration { owner: Some(contract::signer("notes")), ..Alteration::default() };
    let rows = tables::batch(&[
        tables::create("stock", "item LONG, count LONG"),
        tables::put("stock", &[&[7, 20]]),
        tables::act("stock", Verb::Alter(handover)),
    ]);
    client.commit(&rows);
    let page = |batch: &Batch, at: usize| format!("transaction/{}", batch.transactions[at].header_signature);
    let size = format!("{} bytes of code with SHA-256 {hash}", code.len());
    for (page, text) in [
        (page(&stored, 0), format!("store {size}")),
        ("state/00c0de".to_owned(), size),
        (page(&calls, 0), format!("by: notes {indented}")),
        (page(&calls, 1), "Show all 60,".to_owned()),
        (page(&calls, 2), "call echo 1.0 with {".to_owned()),
        (page(&calls, 2), format!("{indented} The")),
        (page(&calls, 3), format!("Receipt data Value {indented}")),
        ("transactions?family=echo".to_owned(), "echo: {".to_owned()),
        (format!("state/{}", contract::default_prefix("notes")), "notes After block".to_owned()),
        (page(&rows, 1), "item: 7, count: 20".to_owned()),
        ("contracts".to_owned(), format!("Commands store, {markup} Tables stock")),
    ] {
        browser.go(&page).see(&text);
        assert_eq!(browser.count("img"), 0, "{page}");
    }
    browser.see("paused no valid code the part");
    browser.screenshots("contracts");
    browser.go(&page(&calls, 0)).click("Check").see("Consistent");
    browser.go(&page(&calls, 3)).click("Check").see("Consistent");
    browser.screenshots("contract-call");

    let proxy = Proxy::to(client.url());
    let mut receipts = client.get(&format!("/receipts?id={}", calls.transactions[3].header_signature));
    receipts["data"][0]["data"][0] = json!("e30=");
    proxy.answer("/receipts", Reply::Json(receipts));
    browser.open(&proxy.url);
    browser.go(&page(&calls, 3)).click("Check").see("The proof does not match what the node shows");
}
