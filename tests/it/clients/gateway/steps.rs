//! `/writes`: rows, calls, rights and private columns.

mod values;

use serde_json::{Value, json};
use tests::memory;
use tests::wait::PATIENCE;

use super::bank::{Bank, echo, expect, expect_saying, in_a_day, put, steps};
use super::tap::{Fate, Tap};

const WRITER: &str = "--key alice.priv --container prices --contract echo";

#[test]
fn rows_of_every_type_are_exact_and_can_be_put_back_as_they_were_read() {
    let bank = Bank::new();
    bank.user.ok(
        "dgt container create kinds 'id LONG PRIMARY KEY, flag BOOL, small BYTE, amount DECIMAL(18,2), ratio FLOAT, \
         wide DOUBLE, note STRING, at TIMESTAMP, data BLOB' --key alice.priv",
    );
    let gateway = bank.gateway("--key alice.priv --container kinds");
    let app = gateway.app();
    let written = r#"{"steps": [{"put": {"container": "KINDS", "rows": [
        {"id": 9007199254740993, "FLAG": true, "small": "-7", "amount": 1234567890123456.7, "ratio": 0.1,
         "wide": 1e-300, "note": "ä\n", "at": 1799150400000, "data": "00ff"},
        {"id": "1", "note": null}]}}]}"#;
    expect(app.send("PUT", "/writes?key=a", written), "200 committed");

    let items = bank.rows("kinds");
    let expected = json!({"id": "9007199254740993", "flag": true, "small": -7, "amount": "1234567890123456.70",
        "ratio": 0.1, "wide": 1e-300, "note": "ä\n", "at": "2027-01-05T12:00:00.000Z", "data": "00ff"});
    assert_eq!(items[1]["row"], expected);
    let as_read = json!({"put": {"container": "kinds", "rows": [items[1]["row"], items[0]["row"]]}});
    expect(app.put("/writes?key=a", &steps([as_read])), "200 already_done");

    let delete = |version: &Value| {
        steps([json!({"delete": {"container": "kinds", "keys": [{"id": 1}], "if_versions": [version]}})])
    };
    expect(app.put("/writes?key=b", &delete(&items[1]["version"])), "422 rejected conflict");
    expect(app.put("/writes?key=b", &delete(&items[0]["version"])), "200 committed");
    assert_eq!(bank.rows("kinds").len(), 1);

    for (row, words) in [
        (r#"{"id": 2, "colour": "red"}"#, r#"has no column "colour""#),
        (r#"{"id": 2, "ID": 3}"#, "twice"),
        (r#"{"id": 2.5}"#, "has a fraction"),
        (r#"{"id": 9223372036854775808}"#, "range of the type LONG"),
        (r#"{"id": 2, "small": 128}"#, "range of the type BYTE"),
        (r#"{"id": 2, "amount": 0.125}"#, "too many decimals"),
        (r#"{"id": 2, "wide": 9007199254740993}"#, "would lose digits"),
        (r#"{"id": 2, "note": 7}"#, "type STRING"),
        (r#"{"id": 2, "flag": "true"}"#, "type BOOL"),
        (r#"{"id": 2, "at": true}"#, "type TIMESTAMP"),
        (r#"{"id": [2]}"#, "type LONG"),
        (r#"{"note": "no key"}"#, "NULL is not allowed"),
    ] {
        let body = format!(r#"{{"steps": [{{"put": {{"container": "kinds", "rows": [{row}]}}}}]}}"#);
        expect_saying(app.send("PUT", "/writes?key=c", &body), "422 refused invalid", words);
    }
    let with_more = json!({"delete": {"container": "kinds", "keys": [{"id": 1, "note": "x"}]}});
    expect_saying(app.put("/writes?key=c", &steps([with_more])), "422 refused invalid", "no key column");
    expect(app.get("/writes?key=c"), "404 unused");
}

#[test]
fn a_put_erases_no_column_that_it_leaves_out_unless_it_says_so() {
    let bank = Bank::new().with_prices_and_echo();
    let gateway = bank.gateway(WRITER);
    let app = gateway.app();
    let write = |key: &str, row: Value| app.put(&format!("/writes?key={key}"), &steps([put("prices", &row)]));
    let stored = || bank.rows("prices")[0]["row"].clone();
    expect(write("create", json!({"id": 1, "price": "10"})), "200 committed");
    bank.user.ok("dgt container alter prices --add 'approver STRING' --key alice.priv
         dgt container put prices id=1 approver=ann --merge --key alice.priv");

    expect(write("create", json!({"id": 1, "price": "10"})), "200 already_done");
    for (row, column) in
        [(json!({"id": 1, "price": "11"}), "approver"), (json!({"id": 1, "approver": "bob"}), "price")]
    {
        let words = format!("steps[0].put.rows[0] leaves out the column {column}");
        expect_saying(write("correct", row), "422 refused strict", &words);
    }
    assert_eq!(stored(), json!({"id": 1, "price": "10.00", "approver": "ann"}));

    expect(write("correct", json!({"id": 1, "price": "11", "approver": null})), "200 committed");
    expect(write("again", json!({"id": 1, "price": "12"})), "200 committed");
    let replacing = json!({"put": {"container": "prices", "rows": [{"id": 1}], "replace": true}});
    expect(app.put("/writes?key=replace", &steps([replacing])), "200 committed");
    assert_eq!(stored(), json!({"id": 1, "price": null, "approver": null}));
}

#[test]
fn i3_no_field_of_a_step_is_ignored() {
    let bank = Bank::new().with_prices_and_echo();
    let tap = Tap::new(bank.url(), Fate::Passed);
    let gateway = bank.gateway_at(&tap.url, WRITER);
    let app = gateway.app();
    let deep = format!(r#"{{"call": {{"contract": "echo", "payload": {}}}}}"#, "[".repeat(100_000));
    let many = json!({"put": {"container": "prices", "rows": vec![json!({"id": 1}); 10_000]}}).to_string();
    for (step, words) in [
        (r#"{"put": {"container": "prices", "rows": [{"id": 1}], "if_absnet": true}}"#, "if_absnet"),
        (r#"{"put": {"container": "prices", "rows": [{"id": 1}]}, "if_absent": true}"#, "if_absent"),
        (r#"{"put": {"container": "prices", "rows": [{"id": 1, "id": 2}]}}"#, "duplicate field `id`"),
        (r#"{"put": {"container": "x", "container": "prices", "rows": [{"id": 1}]}}"#, "duplicate field"),
        (r#"{"put": {"container": "prices", "rows": []}}"#, "at least one row"),
        (r#"{"put": {"container": "prices", "rows": [{"id": 1}], "if_versions": []}}"#, "one item for each"),
        (
            r#"{"put": {"container": "prices", "rows": [{"id": 1}], "if_absent": true, "if_versions": [null]}}"#,
            "exclude each other",
        ),
        (r#"{"put": ["prices", [{"id": 1}], null, null, null, null]}"#, "expected an object"),
        (
            r#"{"put": {"container": "prices", "rows": [{"id": 1}]}, "call": {"contract": "echo", "payload": 1}}"#,
            "exactly one of put",
        ),
        (
            r#"{"call": {"contract": "echo", "payload": 1, "payload_base64": "MQ=="}}"#,
            "exactly one of payload",
        ),
        (r#"{"call": {"contract": "echo", "payload": [{"a": 1, "a": 2}]}}"#, "duplicate field `a`"),
        (r#"{"call": {"contract": "echo", "payload": 1, "pay": {"amount": "1", "token": "GLD"}}}"#, "token"),
        ("{}", "exactly one of put"),
        ("", "1 to 100 steps"),
        (&deep, "nested"),
        (&many, "at most 9999 rows"),
    ] {
        let body = format!(r#"{{"steps": [{step}]}}"#);
        expect_saying(app.send("PUT", "/writes?key=k", &body), "400 refused invalid", words);
    }
    let good = steps([echo(&json!(1))]);
    expect(app.send("PUT", "/writes?key=k", &format!("{good} {good}")), "400 refused invalid");
    expect(app.put("/writes?key=k%20", &good), "400 refused invalid");
    assert_eq!(tap.post_count(), 0);
}

#[test]
fn i1_steps_are_atomic_and_a_retry_gets_the_first_results() {
    let bank = Bank::new().with_prices_and_echo();
    let gateway = bank.gateway(WRITER);
    let app = gateway.app();
    let failing = steps([put("prices", &json!({"id": 1})), echo(&json!({"fail": true}))]);
    expect_saying(app.put("/writes?key=a%2F..", &failing), "422 rejected rule", "the call fails");
    assert!(bank.rows("prices").is_empty());

    let body = |payload: &str| {
        let row = put("prices", &json!({"id": 1, "price": "9.50"}));
        let binary = json!({"call": {"contract": "echo", "version": "1.0", "payload_base64": "/wD/"}});
        format!(r#"{{"steps": [{row}, {{"call": {{"contract": "echo", "payload": {payload}}}}}, {binary}]}}"#)
    };
    let first = app.send(
        "PUT",
        "/writes?key=a%2F..",
        &body(r#"{"z": [1.10, "\u00e4"], "a": 340282366920938463463}"#),
    );
    assert!(first.text.contains(r#"{"a":340282366920938463463,"z":[1.10,"ä"]}"#), "{}", first.text);
    let mut first = expect(first, "200 committed");
    assert_eq!(
        first["results"][1],
        json!({"contract": "echo", "output": null, "data": ["/wD/"], "events": []})
    );

    first["outcome"] = "already_done".into();
    first["first_time_ms"] = app.get("/writes?key=a%2F..").json()["first_time_ms"].take();
    assert!(first["first_time_ms"].is_string(), "{first}");
    let reordered = body(r#"{"a":340282366920938463463,"z":[1.10,"ä"]}"#);
    assert_eq!(expect(app.send("PUT", "/writes?key=a%2F..", &reordered), "200 already_done"), first);
    assert_eq!(expect(app.get("/writes?key=a%2F.."), "200 already_done"), first);
    expect(app.delete("/writes?key=a%2F.."), "409 refused too_late");
    assert_eq!(bank.count("echo"), 2);

    for _ in 0..2 {
        expect(app.delete("/writes?key=b"), "200 cancelled");
    }
    expect(app.get("/writes?key=b"), "409 cancelled");
    expect(app.put("/writes?key=b", &steps([echo(&json!(1))])), "409 refused key_cancelled");
    assert_eq!(bank.count("echo"), 2);
}

#[test]
fn a_call_pays_once_and_only_from_an_account_that_needs_no_other_approval() {
    let bank = Bank::new().with_coin();
    let (alice, joint) = (bank.account("alice"), bank.open_joint("joint", 2, "alice.pub bob.pub"));
    bank.deploy_shop("shop", &alice, "k".parse().unwrap());
    let gateway = bank.gateway("--key alice.priv --contract shop --order pay_contract");
    let paying =
        |amount| steps([json!({"call": {"contract": "shop", "payload": "buy", "pay": {"amount": amount}}})]);

    let stingy = gateway.add("stingy", "--key alice.priv --contract shop --order hold");
    expect_saying(stingy.put("/writes?key=k", &paying("5")), "403 refused not_allowed", "right pay_contract");
    // The right to pay a contract must not let the token pay anybody else.
    let (bob, until_ms) = (bank.account("bob"), in_a_day().to_string());
    let gift =
        json!({"order": {"verb": "hold", "to": bob, "arbiter": bob, "amount": "5", "until_ms": until_ms}});
    expect_saying(gateway.app().put("/orders?id=gift", &gift), "403 refused not_allowed", "right hold");
    let of_joint = gateway
        .add("joint", &format!("--key alice.priv --account {joint} --contract shop --order pay_contract"));
    expect(of_joint.put("/writes?key=k", &paying("5")), "422 rejected transfer_id_missing");

    let app = gateway.app();
    assert_eq!(expect(app.put("/writes?key=k", &paying("5")), "200 committed")["results"][0]["output"], 7);
    expect(app.put("/writes?key=k", &paying("5.0")), "200 already_done");
    expect(app.put("/writes?key=k", &paying("6")), "409 refused key_used");
    assert_eq!([bank.balance(&alice), bank.balance(&joint)], ["95", "100"]);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_body_that_would_grow_in_memory_is_refused_before_it_does() {
    let bank = Bank::new();
    let columns = String::from_iter((0..900).map(|at| format!(", c{at} LONG")));
    bank.user.ok(&format!("dgt container create wide 'id LONG PRIMARY KEY{columns}' --key alice.priv"));
    let gateway = bank.gateway("--key alice.priv --container wide");
    let app = gateway.app();
    expect(app.put("/writes?key=one", &steps([put("wide", &json!({"id": 1}))])), "200 committed");
    let before = memory::of(gateway.pid()).peak;

    let empty_steps = format!(r#"{{"steps": [{}{{}}]}}"#, "{},".repeat(1_000_000));
    let empty_rows = steps([json!({"put": {"container": "wide", "rows": vec![json!({}); 9_000]}})]);
    for body in [&empty_steps, &empty_rows.to_string()] {
        expect_saying(app.send("PUT", "/writes?key=k", body), "400 refused invalid", "1000000 values");
    }
    assert!(app.send("POST", "/verify", &empty_steps).text.contains("1000000 values"));
    let grown = memory::of(gateway.pid()).peak - before;
    assert!(grown < 100 << 20, "the gateway has grown by {grown} bytes");
}

#[test]
fn i2_a_token_writes_only_its_containers_and_contracts() {
    let bank = Bank::new().with_prices_and_echo();
    bank.user.ok("dgt container create other 'id LONG PRIMARY KEY' --key alice.priv");
    let tap = Tap::new(bank.url(), Fate::Passed);
    let gateway = bank.gateway_at(&tap.url, WRITER);
    let (app, reader) = (gateway.app(), gateway.add("reader", "--key alice.priv"));
    let (row, call) = (put("prices", &json!({"id": 1})), echo(&json!(1)));

    for step in [
        put("other", &json!({"id": 1})),
        json!({"delete": {"container": "other", "keys": [{"id": 1}]}}),
        json!({"call": {"contract": "container", "version": "1.0", "payload": 1}}),
    ] {
        expect(app.put("/writes?key=k", &steps([row.clone(), step])), "403 refused not_allowed");
    }
    for step in [&row, &call] {
        expect(reader.put("/writes?key=k", &steps([step.clone()])), "403 refused not_allowed");
    }
    expect(reader.delete("/writes?key=k"), "403 refused not_allowed");
    assert_eq!(tap.post_count(), 0);

    // A caller that has lost its right must not conclude that its earlier attempt has failed.
    let body = steps([row, call]);
    let first = expect(app.put("/writes?key=k", &body), "200 committed");
    let retry = expect(reader.put("/writes?key=k", &body), "409 refused not_comparable");
    assert_eq!(retry["results"], first["results"]);
}

#[test]
fn private_values_are_neither_erased_nor_published_nor_quoted_by_mistake() {
    let bank = Bank::new();
    let mut gateway = bank.gateway(&bank.create_deals(bank.url()));
    let app = gateway.app();
    let write = |key: &str, step: Value| app.put(&format!("/writes?key={key}"), &steps([step]));
    let with = |mut step: Value, verb: &str, flag: &str| {
        step[verb][flag] = true.into();
        step
    };
    let read = |query: &str| app.get(&format!("/containers/deals/rows?key=D&objects=true{query}")).json();
    expect(write("1", put("deals", &json!({"id": "D", "price": 4_711_000}))), "200 committed");

    let without_price = put("deals", &json!({"id": "D", "note": "new"}));
    expect_saying(write("2", without_price.clone()), "422 refused strict", "private column price");
    let public_row = read("")["data"][0]["row"].take();
    expect_saying(write("2", put("deals", &public_row)), "422 refused strict", "without its private values");
    let delete = json!({"delete": {"container": "deals", "keys": [{"id": "D"}]}});
    expect(write("2", delete.clone()), "422 refused strict");
    let slip = put("deals", &json!({"id": "E", "note": "x, price=4711000", "price": null}));
    let mistyped = put("deals", &json!({"id": "E", "price": "4711000 EUR"}));
    let no_object = json!({"put": {"container": "deals", "rows": ["E,4711000"]}});
    for (step, expected) in
        [(slip, "422 refused strict"), (mistyped, "422 refused invalid"), (no_object, "400 refused invalid")]
    {
        let body = expect(write("2", step), expected);
        assert!(!body.to_string().contains("4711"), "{body}");
    }

    let whole_row = read("&private=true")["data"][0]["row"].take();
    assert_eq!(whole_row, json!({"id": "D", "note": null, "price": 4_711_000}));
    expect(write("1", put("deals", &whole_row)), "200 already_done");
    expect(write("2", with(put("deals", &json!({"id": "E"})), "put", "if_absent")), "200 committed");
    let meant = put("deals", &json!({"id": "F", "note": "x, price=1", "price": null}));
    expect(write("3", with(meant, "put", "publish")), "200 committed");
    expect(write("4", with(without_price, "put", "erase")), "200 committed");
    assert_eq!(read("&private=true")["data"][0]["row"]["price"], Value::Null);
    expect(write("5", with(delete, "delete", "erase")), "200 committed");

    assert!(!gateway.stop().contains("4711000"));
}

/// Creates `deals` with a second holder, whose node never runs. Returns the flags of a caller.
fn create_deals_with_absent_holder(bank: &Bank) -> String {
    let flags = bank.create_deals(bank.url());
    bank.user.ok("dgt member set beta --node bob.pub --force --key bob.priv
         dgt container alter deals --holder bob.pub --key net/keys/admin.priv");
    flags
}

#[test]
#[ignore = "slow"]
fn writes_that_wait_for_a_stopped_holder_leave_room_for_stops() {
    let bank = Bank::new();
    let mut gateway = bank.gateway(&create_deals_with_absent_holder(&bank));
    gateway.configure("timeout_seconds = 120");
    gateway.restart_with(&format!("--url {}", bank.url()));
    let (sender, responses) = std::sync::mpsc::channel();
    // One more than may wait for copies.
    for number in 0..257 {
        let (app, sender) = (gateway.app(), sender.clone());
        let body = steps([put("deals", &json!({"id": format!("D{number}"), "price": 1}))]).to_string();
        std::thread::spawn(move || {
            // The gateway's end ends the requests that still wait.
            while let Ok(response) = app.try_send("PUT", &format!("/writes?key=k{number}"), &body) {
                if response.text.contains("too_few_copies") {
                    let _ = sender.send(());
                    break;
                }
            }
        });
    }
    responses.recv_timeout(PATIENCE / 2).expect("the last write does not wait");
    expect(gateway.app().delete("/writes?key=unused"), "200 cancelled");
}

#[test]
fn private_values_with_one_copy_are_incomplete_unless_the_caller_accepts_that() {
    let bank = Bank::new();
    let mut gateway = bank.gateway(&create_deals_with_absent_holder(&bank));
    let deal = put("deals", &json!({"id": "D", "price": 1}));
    let mut with_one_copy = deal.clone();
    with_one_copy["put"]["copies"] = 1.into();
    expect(gateway.app().put("/writes?key=k", &steps([with_one_copy])), "200 committed");

    gateway.configure("timeout_seconds = 2");
    gateway.restart_with(&format!("--url {}", bank.url()));
    let retry = gateway.app().put("/writes?key=k", &steps([deal]));
    expect_saying(retry, "503 incomplete too_few_copies", "only 1 of 2 holders");
}
