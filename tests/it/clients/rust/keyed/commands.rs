//! `--idempotency-key`, `dgt batch key-status` and `dgt batch cancel-key`.

use dgt_client::{Call, canonical_json};
use serde_json::{Value, json};
use tests::front::{response, serve};
use tests::notes;
use tests::user::assert_says;

use super::faults::holding_back;
use super::shop::{Shop, assert_writes, count, order, payload};

impl Shop {
    /// Runs a command as `ann`, and compares its exit code, outcome and code. Returns the whole object.
    #[track_caller]
    fn expect(&self, command: &str, expected: &str) -> Value {
        let ran = self.user.run(&format!("dgt {command} --key ann.priv -F json"));
        let object: Value =
            serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{command}: {ran:?}"));
        let words = ["outcome", "code"].map(|field| object[field].as_str().unwrap_or_default()).join(" ");
        assert_eq!(format!("{} {}", ran.code.unwrap(), words.trim()), expected, "{command}: {ran:?}");
        object
    }
}

#[test]
fn a_retried_call_prints_the_first_output_and_posts_nothing() {
    let shop = Shop::open();
    for (file, letter) in [("count", b'a'), ("read", b'g'), ("reject", b'r')] {
        shop.user.save(file, payload(letter, ""));
    }
    let call = |file: &str, key: &str| format!("contract call notes --binary {file} --idempotency-key {key}");
    shop.expect(&call("reject", "a"), "1 rejected rule");
    shop.expect(&call("count", "a"), "0 committed");
    let first = shop.expect(&call("read", "b"), "0 committed");
    assert_writes(&shop.ann, "a", [count().into()], "already_done");
    assert_writes(&shop.ann, "c", [count().into()], "committed");

    shop.user.ok("dgt contract pause notes --key net/keys/admin.priv");
    for flags in ["", "--wait 0", "--strict"] {
        let retry = shop.expect(&format!("{} {flags}", call("read", "b")), "0 already_done");
        assert_eq!((&retry["output"], &retry["batches"]), (&json!(["1.0"]), &json!([])));
        assert_eq!((&retry["batch_id"], &retry["status"]), (&first["batch_id"], &json!("COMMITTED")));
    }
    let ran = shop.user.run(&format!("dgt {} --key ann.priv", call("read", "b")));
    let time = shop.expect(&call("read", "b"), "0 already_done")["executed"].take();
    let line = format!("already done at {}, under the idempotency key b", time.as_str().unwrap());
    assert_eq!(ran.ok(), format!("{line}\noutput    1.0\n"));
    assert_eq!(
        shop.expect(&call("count", "b"), "1 refused key_used")["transaction_id"],
        first["transaction_id"]
    );

    let status = shop.user.json("dgt batch key-status b --key ann.priv");
    assert_eq!((&status["status"], &status["calls"][0]["output"]), (&json!("done"), &json!(["1.0"])));
    assert_eq!(shop.user.json("dgt batch key-status b --key net/keys/admin.priv")["status"], "unused");
    shop.expect(&format!("{} --dry-run", call("read", "d")), "2 refused usage");
    shop.expect(&call("read", "'d '"), "2 refused usage");
    assert_eq!(shop.counted(), 2);
}

#[test]
fn a_paid_call_with_a_key_pays_once_and_needs_no_home_folder() {
    let shop = Shop::open();
    shop.issue_coins();
    shop.user.save("count", payload(b'a', ""));
    shop.user.ok("rm -rf .dgt; touch .dgt");
    let call = "contract call notes --binary count --strict --idempotency-key k --pay";
    shop.expect(&format!("{call} 10 --hold h"), "0 committed");
    shop.expect(&format!("{call} 10 --hold h"), "0 already_done");
    shop.expect(&format!("{call} 11 --hold h"), "1 refused key_used");
    let owners = shop.expect(&format!("{call} 10 --by ann.pub --tid t"), "2 refused usage");
    assert_says(owners["message"].as_str().unwrap(), "the transfer id already makes the call safe");
    assert_eq!((shop.counted(), &*shop.balance("ann")), (1, "90"));
}

#[test]
fn a_retried_put_or_delete_leaves_later_changes_alone() {
    let shop = Shop::open();
    shop.user.ok("dgt container create readings 'at TIMESTAMP PRIMARY KEY' --key ann.priv
         dgt container create sealed 'id LONG PRIMARY KEY, terms STRING PRIVATE' --insert-only --key ann.priv");
    for (command, expected) in [
        ("put orders id=1 item=tea --if-absent --idempotency-key a", "0 committed"),
        ("put orders id=1 item=tea --if-absent --idempotency-key a", "0 already_done"),
        ("put orders id=1 item=tea --if-absent --idempotency-key b", "1 rejected conflict"),
        ("put orders id=1 item=milk --idempotency-key a", "1 refused key_used"),
        ("put orders id=1 --idempotency-key b", "2 refused usage"),
        ("put orders id=1 --merge --idempotency-key b", "2 refused usage"),
        ("put readings at=now --idempotency-key b", "1 refused invalid"),
        ("delete orders 1 --idempotency-key b", "0 committed"),
        ("delete orders 1 --idempotency-key b", "0 already_done"),
        ("delete orders 1 --idempotency-key c", "1 refused invalid"),
        ("put orders id=1 item=coffee", "0 committed"),
        ("delete orders 1 --idempotency-key b", "0 already_done"),
        ("put orders item=tea id=1 --idempotency-key a", "0 already_done"),
        ("put deals id=1 item=tea terms=net --idempotency-key d", "0 committed"),
        ("put deals id=1 item=tea terms=net --copies 1 --idempotency-key d", "0 already_done"),
        ("put deals id=1 item=tea terms=gross --idempotency-key d", "1 refused key_used"),
        ("delete deals 1 --strict --idempotency-key e", "0 committed"),
        ("delete deals 1 --force --idempotency-key e", "0 already_done"),
        ("delete deals 1 --strict --idempotency-key e", "0 already_done"),
        ("put deals id=1 item=tea terms=net --idempotency-key d", "5 refused not_comparable"),
        ("put deals id=2 item=tea --idempotency-key f", "0 committed"),
        ("put sealed id=1 terms=net", "0 committed"),
        ("put sealed id=1 terms=net --idempotency-key g", "1 refused invalid"),
    ] {
        shop.expect(&format!("container {command}"), expected);
    }
    assert_writes(&shop.ann, "a", [order(1, "tea").into()], "already_done");
    assert_eq!(shop.item("orders", 1).as_deref(), Some("coffee"));
}

#[test]
fn a_write_that_is_not_awaited_is_pending() {
    let shop = Shop::open();
    // A node may commit the batch before the command has read the key.
    let node = shop.url();
    let idle = serve(
        move |request| {
            if request.posts_batches() { response("202 Accepted") } else { request.pass_to(&node) }
        },
    );
    let put =
        format!("dgt container put orders id=1 --wait 0 --idempotency-key k --key ann.priv --url {idle}");
    assert_eq!(shop.network.user().json(&put)["outcome"], "pending");
}

#[test]
fn an_unknown_outcome_is_settled_by_a_retry_or_a_cancellation() {
    let shop = Shop::open();
    let (proxy, held) = holding_back(shop.url());
    let put = |key: &str| format!("container put orders id=1 item={key} --idempotency-key {key}");
    let deliver = |outcome: &Value| {
        held.lock().unwrap().pop().unwrap().pass_to(&shop.url());
        shop.network.client(0).outcome(outcome["batch_id"].as_str().unwrap());
    };

    let unknown = shop.expect(&format!("{} --url {proxy} --wait 1", put("late")), "3 unknown");
    assert_says(unknown["message"].as_str().unwrap(), "Run the same command again");
    deliver(&unknown);
    assert_eq!(shop.expect(&put("late"), "0 already_done")["batch_id"], unknown["batch_id"]);
    shop.expect("batch cancel-key late", "1 refused too_late");

    shop.expect(&format!("batch cancel-key void --url {proxy} --wait 1"), "3 unknown");
    let unknown = shop.expect(&format!("{} --url {proxy} --wait 1", put("void")), "3 unknown");
    shop.expect("batch cancel-key void", "0 committed");
    deliver(&unknown);
    shop.expect("batch cancel-key void", "0 already_done");
    shop.expect(&put("void"), "1 refused key_cancelled");
    assert_eq!(shop.user.json("dgt batch key-status void --key ann.priv")["status"], "cancelled");
    assert_eq!(shop.item("orders", 1).as_deref(), Some("late"));
}

#[test]
fn the_signer_is_read_fresh_or_the_outcome_is_unknown() {
    let shop = Shop::open();
    let (down, node) = (serve(|_| response("503 Busy")), shop.url());
    for command in ["container put orders id=1 --idempotency-key k", "batch cancel-key k"] {
        shop.expect(&format!("{command} --url {down} --wait 1"), "3 unknown");
    }
    let only_fresh = serve(move |request| {
        let may_be_stale = request.target().starts_with("/state") && !request.target().contains("fresh");
        if may_be_stale { response("403 Forbidden") } else { request.pass_to(&node) }
    });
    let status =
        shop.user.json(&format!("dgt batch key-status k --as clerk --key ann.priv --url {only_fresh}"));
    assert_eq!(status["status"], "unused");
}

#[test]
fn a_retry_without_its_role_is_neither_executed_nor_reported_as_unused() {
    let shop = Shop::open();
    shop.user.save("count", payload(b'a', ""));
    let call = "contract call notes --binary count --idempotency-key";
    shop.user.ok("dgt member enrol ann.priv --role clerk --key net/keys/admin.priv");
    shop.expect(&format!("{call} k --as clerk"), "0 committed");
    let retry = shop.expect(&format!("{call} k"), "5 refused not_comparable");
    assert_says(retry["message"].as_str().unwrap(), "--as clerk may be missing");
    let status = shop.user.run("dgt batch key-status k --key ann.priv").failed(1);
    assert_says(&status, "--as clerk may be missing");
    shop.expect("batch cancel-key k", "1 refused too_late");
    assert_eq!(shop.counted(), 1);

    shop.expect(&format!("{call} own"), "0 committed");
    let retry = shop.expect(&format!("{call} own --as clerk"), "5 refused not_comparable");
    assert_says(retry["message"].as_str().unwrap(), "--as may be a mistake");
    shop.expect("batch cancel-key own --as clerk", "1 refused too_late");
    assert_eq!(shop.counted(), 2);
    let cancelled = shop.user.run("dgt batch cancel-key other --key ann.priv");
    assert_eq!(cancelled.code, Some(0), "{cancelled:?}");
    assert_says(&cancelled.stderr, "cancels only writes without --as");
}

#[test]
fn a_private_value_does_not_slip_into_the_key() {
    let shop = Shop::open();
    let refusal =
        shop.expect("container put deals id=1 --idempotency-key d-1,terms=net30", "1 refused invalid");
    assert_says(refusal["message"].as_str().unwrap(), "would be public for ever");
    shop.expect("container put deals id=1 --idempotency-key d-1 terms=net30", "0 committed");
}

#[test]
fn a_json_payload_is_the_same_request_in_any_order() {
    let shop = Shop::open();
    notes::deploy(&shop.network, "board", &notes::module(r#"(module (memory 1) (func (export "apply")))"#));
    let call = |json: &str| format!("contract call board '{json}' --idempotency-key k");
    shop.expect(&call(r#"{"a": 1, "a": 2}"#), "2 refused usage");
    shop.expect(&call(r#"{"b": 1.50, "a": "\u00e9"}"#), "0 committed");
    assert_writes(&shop.ann, "k", [Call::new("board", r#"{"a":"é","b":1.50}"#).into()], "already_done");
    let nested = |depth: usize| canonical_json(&("[".repeat(depth) + &"]".repeat(depth)));
    assert!(nested(64).is_ok() && nested(65).is_err() && nested(100_000).is_err());
}

#[test]
fn an_unread_receipt_does_not_pass_for_a_call_without_output() {
    let shop = Shop::open();
    shop.user.save("read", payload(b'g', ""));
    let node = shop.url();
    let without_receipts = serve(move |request| match request.target().starts_with("/receipts") {
        true => response("403 Forbidden"),
        false => request.pass_to(&node),
    });
    let call = format!("contract call notes --binary read --url {without_receipts}");
    let unread = shop.expect(&format!("{call} --no-key"), "0 committed");
    assert_eq!((&unread["output"], &unread["output_unknown"]), (&json!([]), &json!(true)));
    // With a key, the receipt comes with the response to the post, or with the key's record.
    for expected in ["0 committed", "0 already_done"] {
        let keyed = shop.expect(&format!("{call} --idempotency-key a"), expected);
        assert_eq!((keyed["output"].as_array().unwrap().len(), keyed.get("output_unknown")), (1, None));
    }
}
