//! Statements of accounts, and the routes' answers for a past block.

use dgt_client::Request;
use dgt_client::api::Base64;
use serde_json::{Value, json};
use tests::money::pay;
use tests::user::assert_says_all;

use crate::applications::money::bank::{Bank, ticket};

#[test]
fn a_statement_has_its_balances_and_its_lines_with_transfer_ids_and_names() {
    let bank = Bank::new();
    let (user, node) = (bank.0.user(), bank.0.client(0));
    // Only a member that votes has a name.
    user.ok("for half in priv pub; do cp net/keys/admin.$half bob.$half; done");
    user.ok("dgt member set bobs-bank --no-nodes --key bob.priv");
    user.ok("dgt dec send bob.pub 1 --tid before --key alice.priv");
    let first = node.head().height + 1;
    user.ok("dgt dec send bob.pub 100.25 --tid rent --key alice.priv");
    user.ok("dgt dec send alice.pub 0.25 --tid '=change' --key bob.priv");
    let period = format!("--from {first} --to {}", node.head().height);
    user.ok("dgt dec send bob.pub 2 --tid after --key alice.priv");

    let csv = user.ok(&format!("dgt dec statement alice.pub {period} -F csv | cut -d, -f3-5,7,8"));
    assert_eq!(
        csv,
        "CHANGE,BALANCE,VERB,NAME,TRANSFER_ID\n,999,opening balance,,\n-100.25,898.75,send,bobs-bank,rent\n\
         0.25,899,send,bobs-bank,'=change\n,899,closing balance,,\n"
    );

    let whole = user.json("dgt dec statement alice.pub");
    assert_eq!([&whole["opening_balance"], &whole["closing_balance"]], ["0", "897"]);
    let path = format!("/dec/accounts/{}/statement?limit=2", bank.account("alice"));
    let (mut page, mut lines) = (node.get(&path), Vec::new());
    loop {
        lines.splice(0..0, page["data"].as_array().unwrap().iter().rev().cloned());
        let Some(next) = page["paging"]["next"].as_str() else { break };
        page = node.get(next.strip_prefix(node.url()).unwrap());
    }
    assert_eq!((lines.len(), json!(lines)), (5, whole["lines"].clone()));

    let idle = user.json(&format!("dgt dec statement alice.pub --from {first} --to {}", first - 1));
    assert_eq!(
        [&idle["opening_balance"], &idle["closing_balance"], &idle["lines"]],
        [&json!("999"), &json!("999"), &json!([])]
    );
    user.refused(&format!("dgt dec statement alice.pub --from {} --to 1", first + 1), "period");
}

#[test]
fn o6_a_payee_s_statement_names_holds_and_invoices_and_csv_keeps_its_columns() {
    let bank = Bank::new();
    let user = bank.0.user();
    user.ok("for name in order-17 order-18 =19; do
            dgt dec hold $name bob.pub 40 --until 14d --tid hold-$name --key alice.priv
        done
        for name in order-18 =19; do dgt dec release $name --tid release-$name --key alice.priv; done
        target=$(dgt dec sell bicycle 12.5 --invoice INV-4711 --key bob.priv | tail -1)
        dgt dec buy $target 12.5 --invoice INV-4711 --tid bicycle --key alice.priv");

    let references = |lines: &Value| {
        let of_line = |line: &Value| json!([line["hold"], line["invoice"], line["run"]]);
        Value::from_iter(lines.as_array().unwrap().iter().map(of_line))
    };
    let expected = json!([["order-18", null, null], ["=19", null, null], [null, "INV-4711", null]]);
    assert_eq!(references(&user.json("dgt dec statement bob.pub")["lines"]), expected);
    assert_eq!(references(&user.json("dgt dec history bob.pub"))[1], expected[1]);
    for command in ["statement", "history"] {
        assert_says_all(&user.ok(&format!("dgt dec {command} alice.pub")), &["order-17", "INV-4711"]);
    }
    assert_eq!(
        user.ok("dgt dec statement bob.pub -F csv --references | cut -d, -f5,11-"),
        "VERB,HOLD,INVOICE,RUN\nopening balance,,,\nrelease,order-18,,\nrelease,'=19,,\npay,,INV-4711,\n\
         closing balance,,,\n"
    );
    assert_eq!(
        user.ok("dgt dec history bob.pub -F csv --references | cut -d, -f4,8-"),
        "VERB,HOLD,INVOICE,RUN\npay,,INV-4711,\nrelease,'=19,,\nrelease,order-18,,\n"
    );
    for (command, columns) in [("statement", 10), ("history", 6), ("history --ids", 7)] {
        let csv = user.ok(&format!("dgt dec {command} bob.pub -F csv"));
        assert!(csv.lines().all(|line| line.split(',').count() == columns), "{csv}");
    }
}

/// These read no state: they write, or tell of the node itself, or of something that never changes once it is committed.
const STATELESS: &str = "/batch_statuses /batches /batches/{id} /blocks/{id} /blocks/{id}/certificate \
    /column_type /containers/{name}/changes /events/json \
    /blocks/{id}/rejections /docs /events /find /healthz /ids/{height} /live /metrics /network /openapi.json /outcomes \
    /peers /private/batches /private/usage /readyz /receipts /receipts/{id}/proof /runs/{height} /snapshot \
    /snapshot/{height}/{path} /speed /status /subscriptions /transactions/{id} /transactions/{id}/proof /usage \
    /views /votes";

#[test]
fn every_route_that_reads_state_answers_for_the_chosen_block_or_refuses() {
    let bank = Bank::new();
    let (user, node) = (bank.0.user(), bank.0.client(0));
    user.ok("dgt container create t 'id LONG PRIMARY KEY' && dgt container put t id=1");
    user.ok("dgt dec token define GOLD --key alice.priv");
    let chosen = node.head();
    user.ok("dgt bgt set later 1");
    let client = dgt_client::Client::builder(node.url()).no_proxy().build().unwrap();
    let instant = txfamilies::container::timestamp::format(
        client.block_at(&chosen.id).unwrap().time_ms.0.cast_signed(),
    );
    let address = node.get("/state?limit=1")["data"][0]["address"].as_str().unwrap().to_owned();

    let (description, mut checked) = (node.get("/openapi.json"), 0);
    for (path, methods) in description["paths"].as_object().unwrap() {
        for (method, route) in methods.as_object().unwrap() {
            let parameters = route["parameters"].as_array().map_or(&[][..], Vec::as_slice);
            let takes = |name: &str| parameters.iter().any(|parameter| parameter["name"] == name);
            if !takes("head") {
                assert!(STATELESS.split_whitespace().any(|it| it == path), "{method} {path} ignores head");
                continue;
            }
            let url = path
                .replace("{name}", "t")
                .replace("{account}", &bank.account("alice").to_string())
                .replace("{token}", "GOLD")
                .replace("{address}", &address)
                .replace("{id}", "1");
            for head in [&chosen.id, &chosen.height.to_string(), &instant] {
                let body = match path.rsplit('/').next() {
                    Some("run-plan") => json!({"id": "a", "lines": []}),
                    Some("verdict") => {
                        let alice = bank.account("alice");
                        let payload = ticket("a", pay(bank.account("bob"), 1)).transaction(alice).payload;
                        json!({"version": "1.0", "payload": Base64(payload), "signer": alice.to_string()})
                    }
                    _ => json!({}),
                };
                let request = if method == "post" { Request::post(&url, &body) } else { Request::get(&url) };
                let needs_id = path.ends_with("/transfer") || path.ends_with("/run");
                let request = if needs_id { request.query("id", "a") } else { request };
                let needs_signer = path == "/idempotency_key";
                let request = if needs_signer { request.query("signer", "1".repeat(64)) } else { request };
                let request = if takes("key") { request.query("key", 1) } else { request };
                let answer = client.send(&request.query("head", head)).unwrap();
                let answer = String::from_utf8_lossy(&answer.body);
                let is_right = match serde_json::from_str::<Value>(&answer) {
                    Ok(answer) => answer["head"] == chosen.id || answer["error"]["code"] == 163,
                    Err(_) => answer.contains(&chosen.id[..8]) && !answer.contains(&node.head().id[..8]),
                };
                assert!(is_right, "{method} {url} at {head}: {answer}");
            }
            checked += 1;
        }
    }
    assert!(checked > 30, "{checked}");
}
