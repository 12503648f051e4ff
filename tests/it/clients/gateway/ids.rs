//! Where a request may state its key or id, and which ids and headers are refused.

use dgt_client::{Client, ListedOrder, Signer, Wallet, WriteError, read_key};
use serde_json::{Value, json};
use tests::client::Answer;
use tests::front;
use tests::gateway::Caller;
use tests::user::{assert_says, assert_says_all};
use tests::wait::{PATIENCE, now_ms};
use txfamilies::dec::{Order, Ticket};

use super::bank::{Bank, approval_of, expect, expect_saying, put, send, steps};
use super::tap::{Fate, Tap};

const WRITER: &str = "--key alice.priv --container notes --order send";
const INVALID: &str = "400 refused invalid";

/// Alice has coins, and a container whose columns have the names of the body's fields.
fn bank() -> Bank {
    let bank = Bank::new().with_coin();
    bank.user.ok("dgt container create notes 'id STRING PRIMARY KEY, \"key\" STRING' --key alice.priv");
    bank
}

/// For `/writes` and `/orders`: the path, the field of the id, and a body without that field.
fn requests(bank: &Bank) -> [(&'static str, &'static str, Value); 2] {
    let row = json!({"id": "of the row", "key": "also of the row"});
    [("/writes", "key", steps([put("notes", &row)])), ("/orders", "id", send(&bank.account("carol"), "1"))]
}

fn client_and_alice(bank: &Bank) -> (Client, Signer) {
    let client = Client::new(bank.url()).unwrap();
    let alice = client.signer(&read_key(bank.user.file("alice.priv")).unwrap()).unwrap();
    (client, alice)
}

fn with(body: &Value, field: &str, id: &str) -> Value {
    let mut body = body.clone();
    body[field] = id.into();
    body
}

fn with_headers(caller: &Caller, method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
    let mut response = caller.open(method, path, headers, body).unwrap();
    Answer { status: response.status().as_u16(), text: response.body_mut().read_to_string().unwrap() }
}

#[test]
fn an_id_is_the_same_in_the_body_the_query_and_the_header() {
    let bank = bank();
    let mut gateway = bank.gateway(WRITER);
    let app = gateway.app();
    let id = r#"RE 2027/1#2+"\"#;
    for (path, field, body) in requests(&bank) {
        let (named, text) = (with(&body, field, id), body.to_string());
        assert_eq!(expect(app.put(path, &named), "200 committed")[field], id);
        for encoded in ["RE+2027%2F1%232%2B%22%5C", "RE%202027/1%232%2b%22%5c"] {
            let url = format!("{path}?{field}={encoded}");
            for response in [app.put(&url, &body), app.put(&url, &named), app.get(&url)] {
                assert_eq!(expect(response, "200 already_done")[field], id);
            }
        }
        for value in [id, r#""RE 2027/1#2+\"\\""#] {
            let header = [("Idempotency-Key", value)];
            expect(with_headers(&app, "PUT", path, &header, &text), "200 already_done");
            expect(with_headers(&app, "GET", path, &header, ""), "200 already_done");
            expect(with_headers(&app, "DELETE", path, &header, ""), "409 refused too_late");
        }

        // Without a plus sign of its own, `+` is a space unless the other reading is in use.
        let spaced = format!("{path}?{field}=A+1");
        assert_eq!(expect(app.put(&spaced, &body), "200 committed")[field], "A 1");
        expect(app.put(&spaced, &body), "200 already_done");
        expect(app.put(path, &with(&body, field, "B+1")), "200 committed");
        let doubtful = format!("{path}?{field}=B+1");
        for response in [app.put(&doubtful, &body), app.get(&doubtful), app.delete(&doubtful)] {
            expect_saying(response, INVALID, r#""B+1" with a plus sign is in use"#);
        }
        expect(app.put(&doubtful, &with(&body, field, "B 1")), "200 committed");

        let stop = with(&json!({}), field, "C #1");
        assert_eq!(expect(app.send("DELETE", path, &stop.to_string()), "200 cancelled")[field], "C #1");
        expect(app.get(&format!("{path}?{field}=C+%231")), "409 cancelled");
    }
    expect(app.send("DELETE", "/orders", r#"{"id": "D", "reason": "not ours"}"#), "200 cancelled");
    let rejected = app.get(&format!("/dec/accounts/{}/transfer?id=D", bank.account("alice"))).json();
    assert_eq!(rejected["data"]["rejections"][0]["reason"], "not ours", "{rejected}");

    assert_eq!(bank.rows("notes")[0]["row"], json!({"id": "of the row", "key": "also of the row"}));
    assert_eq!(bank.balance(&bank.account("carol")), "4");
    let log = gateway.stop();
    assert!(log.contains(r#"key \"B+1\": committed"#), "{log}");
}

#[test]
fn doubtful_ids_and_conditional_headers_are_refused_and_nothing_is_signed() {
    let bank = bank();
    let tap = Tap::new(bank.url(), Fate::Passed);
    let gateway = bank.gateway_at(&tap.url, WRITER);
    let app = gateway.app();
    for (path, field, body) in requests(&bank) {
        let (named, text) = (with(&body, field, "INV#1"), body.to_string());
        let put_with =
            |url: &str, headers: &[(&str, &str)], body: &str| with_headers(&app, "PUT", url, headers, body);
        let (url, other) = (format!("{path}?{field}=INV"), ("Idempotency-Key", "other"));
        for response in [
            app.put(&url, &named),
            put_with(&url, &[other], &text),
            put_with(path, &[other], &named.to_string()),
            put_with(path, &[other, ("Idempotency-Key", "INV")], &text),
            app.send("DELETE", &url, &with(&json!({}), field, "INV#1").to_string()),
        ] {
            expect_saying(response, INVALID, "Send only one key or id");
        }
        for (value, words) in [
            (r#""open"#, "one quoted string"),
            (r#""a", "b""#, "one quoted string"),
            (r#""a\n""#, "one quoted string"),
        ] {
            expect_saying(put_with(path, &[("Idempotency-Key", value)], &text), INVALID, words);
        }
        // The tests' HTTP client cannot send such a header.
        let head = format!(
            "GET {path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {}\r\nidempotency-key: März\r\n",
            app.token()
        );
        let response = front::Request { head, body: Vec::new() }.pass_to(&gateway.url());
        assert_says_all(&String::from_utf8(response).unwrap(), &["HTTP/1.1 400", "printable ASCII"]);
        for encoded in ["a+b%20c", "+4930"] {
            expect_saying(app.put(&format!("{path}?{field}={encoded}"), &body), INVALID, "%2B");
        }
        expect_saying(app.put(path, &body), INVALID, &format!("needs the body's field `{field}`"));
        let oversized = app.put(path, &with(&body, field, &"\u{7f}".repeat(100_000)));
        assert!(oversized.text.len() < 1_000, "{}", oversized.text.len());
        expect_saying(oversized, INVALID, "has 100000 bytes");
        let twice = text.replacen('{', &format!(r#"{{"{field}": "a", "{field}": "b", "#), 1);
        expect_saying(app.send("PUT", path, &twice), INVALID, "duplicate field");
        expect_saying(app.send("DELETE", path, &named.to_string()), INVALID, "unknown field");

        for id in
            ["undefined", "null", "None", "NaN", "[object Object]", "<nil>", "INV-undefined", "${id}", "{id}"]
        {
            expect_saying(app.put(path, &with(&body, field, id)), INVALID, "missing value");
        }
        expect_saying(app.put(&format!("{path}?{field}=undefined"), &body), INVALID, "missing value");

        let supported = if path == "/writes" { "if_versions" } else { "approves" };
        for header in ["If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since", "If-Range"] {
            expect_saying(put_with(&url, &[(header, "*")], &text), INVALID, supported);
            expect_saying(with_headers(&app, "DELETE", &url, &[(header, "*")], ""), INVALID, header);
        }
    }
    assert_eq!(tap.post_count(), 0);

    // An order that has such an id anyway can be approved, looked up and rejected.
    let joint = bank.open_joint("joint", 2, "alice.pub bob.pub");
    expect(app.get("/orders?id=undefined"), "404 unused");
    let approvals = bank.gateway(&format!("--key bob.priv --account {joint} --order send"));
    let payment = Order::Pay { to: bank.account("carol").parse().unwrap(), amount: 1.into(), purchase: None };
    let ticket =
        Ticket { by: joint.parse().ok(), tid: "None".parse().ok(), ..Ticket::new(payment, now_ms()) };
    let (client, alice) = client_and_alice(&bank);
    client.commit(&alice.sign([ticket.transaction(alice.account())]).unwrap(), PATIENCE).unwrap();
    let approval = with(&approval_of(&bank.pending(&joint)[0]), "id", "None");
    expect(approvals.app().put("/orders", &approval), "200 committed");
    expect(approvals.app().delete("/orders?id=undefined"), "200 cancelled");
}

#[test]
fn the_commands_and_the_rust_client_refuse_a_placeholder_even_if_it_has_paid() {
    let bank = bank();
    let (client, alice) = client_and_alice(&bank);
    let (wallet, carol) = (Wallet::new(alice.clone()), bank.account("carol").parse().unwrap());
    let payment = Order::Pay { to: carol, amount: 1.into(), purchase: None };
    client
        .commit(&alice.sign_order(payment.clone(), "undefined".parse().unwrap()).unwrap(), PATIENCE)
        .unwrap();

    for error in [
        wallet.pay(carol, 1.into(), "undefined").unwrap_err(),
        wallet.approve_listed(&ListedOrder::new(payment), "undefined").unwrap_err(),
    ] {
        assert_says(&error.to_string(), "missing value");
    }
    assert!(matches!(alice.write("undefined", Vec::new()), Err(WriteError::PlaceholderKey(_))));
    for command in [
        "dec send carol.pub 1 --tid undefined",
        "contract call shop x --pay 1 --by alice.pub --tid undefined",
        "container put notes id=a --idempotency-key undefined",
    ] {
        let refusal = bank.user.ok(&format!("dgt {command} --key alice.priv 2>&1 || [ $? = 2 ]"));
        assert_says(&refusal, "missing value");
    }

    assert!(wallet.transfer("undefined").unwrap().execution.is_some());
    assert!(!alice.cancel_write("undefined").unwrap().is_repeat);
    wallet.pay(carol, 1.into(), "xK3-nan-Qp9ZaB7cLm2Rw").unwrap();
    assert_eq!(bank.balance(&bank.account("carol")), "2");
}
