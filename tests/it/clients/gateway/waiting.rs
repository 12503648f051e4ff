//! A gateway waits only where waiting helps: not for a budget that takes hours, and not for a silent node.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::{Value, json};
use tests::front::{self, response_with};
use tests::gateway::Gateway;
use tests::membership::ADMIN;
use tests::wait::until;

use super::bank::{Bank, expect, expect_saying, put, put_meanwhile, send, steps, summary};
use super::tap::{Fate, Tap};

const WRITER: &str = "--key alice.priv --container prices --order send";
/// Less than the gateway's timeouts for a write and for one request to a node.
const AT_ONCE: Duration = Duration::from_secs(20);

fn bank() -> Bank {
    let bank = Bank::new().with_coin();
    bank.user.ok("dgt container create prices 'id LONG PRIMARY KEY' --key alice.priv");
    bank
}

fn row(id: u64) -> Value {
    steps([put("prices", &json!({"id": id}))])
}

/// A proxy that refuses writes with a key while `is_refusing` is set. Payments pass.
fn refusing_rows(node: &str, cause: &str, over_budget: &Value, is_refusing: &Arc<AtomicBool>) -> String {
    let (node, is_refusing) = (node.to_owned(), Arc::clone(is_refusing));
    let error =
        json!({"cause": cause, "code": 31, "message": cause, "over_budget": over_budget, "title": "Full"});
    let refusal =
        response_with("429 Too Many Requests\r\nretry-after: 1", json!({"error": error}).to_string());
    front::serve(move |request| {
        let has_key = String::from_utf8_lossy(&request.body).contains("dgt_request");
        if request.posts_batches() && has_key && is_refusing.load(Ordering::SeqCst) {
            refusal.clone()
        } else {
            request.pass_to(&node)
        }
    })
}

#[test]
fn far_over_budget_a_new_write_is_refused_and_a_done_one_confirmed_at_once() {
    let bank = bank();
    let gateway = bank.gateway(WRITER);
    let (app, payment) = (gateway.app().within(AT_ONCE), send(&bank.account("carol"), "1"));
    bank.user.ok(&format!("dgt member budget set --shared '1kB/day 1B' {ADMIN}"));
    for (path, body) in [("/writes?key=", row(1)), ("/orders?id=", payment)] {
        expect(app.put(&format!("{path}done"), &body), "200 committed");
        expect_saying(app.put(&format!("{path}new"), &body), "429 refused node_busy", "over its budget");
        expect(app.put(&format!("{path}done"), &body), "200 already_done");
    }
    let refused = app.open("PUT", "/writes?key=new", &[], &row(1).to_string()).unwrap();
    assert_eq!(refused.headers()["retry-after"], "10");

    expect_saying(app.delete("/writes?key=new"), "429 refused node_busy", "over its budget");
    expect(app.get("/writes?key=new"), "404 unused");
    expect(app.delete("/writes?key=done"), "409 refused too_late");
}

#[test]
fn only_some_writes_wait_for_a_budget_and_none_for_the_disks() {
    let (bank, is_refusing) = (bank(), Arc::new(AtomicBool::new(true)));
    let full =
        bank.gateway_at(&refusing_rows(bank.url(), "disk_reserve", &Value::Null, &is_refusing), WRITER);
    expect(full.app().within(AT_ONCE).put("/writes?key=a", &row(0)), "429 refused node_busy");

    let short = json!({"budget": "1GB/day 1MB", "member": null, "name": null, "wait_ms": 900});
    let gateway = bank.gateway_at(&refusing_rows(bank.url(), "over_budget", &short, &is_refusing), WRITER);
    let app = gateway.app();
    let writes: Vec<_> =
        (0..48).map(|id| put_meanwhile(&app, &format!("/writes?key={id}"), &row(id))).collect();
    let finished = || writes.iter().filter(|write| write.is_finished()).count();
    until("the writes without a place are refused", finished, |count| *count > 0);
    expect(app.within(AT_ONCE).put("/orders?id=a", &send(&bank.account("carol"), "1")), "200 committed");

    is_refusing.store(false, Ordering::SeqCst);
    let outcomes: Vec<_> = writes.into_iter().map(|write| summary(&write.join().unwrap().unwrap())).collect();
    let count = |wanted: &str| outcomes.iter().filter(|outcome| *outcome == wanted).count();
    let (committed, refused) = (count("200 committed"), count("429 refused node_busy"));
    assert!(committed >= 32 && refused > 0 && committed + refused == outcomes.len(), "{outcomes:?}");
    assert_eq!(bank.rows("prices").len(), committed);
}

#[test]
fn no_request_goes_to_a_silent_node_while_another_is_ready() {
    let bank = bank();
    let tap = Tap::new(bank.url(), Fate::Passed);
    let gateway = Gateway::start(&bank.user, &[&tap.url, bank.url()], WRITER);
    let app = gateway.app().within(AT_ONCE);
    expect(app.put("/writes?key=before", &row(1)), "200 committed");
    let gauge = |ready: u8| format!("node_ready{{node=\"{}\"}} {ready}", tap.url);
    until("the node is ready", || app.get("/metrics").text, |text| text.contains(&gauge(1)));

    let posts = tap.post_count();
    tap.set(Fate::Unanswered);
    until("the gateway notices", || app.get("/metrics").text, |text| text.contains(&gauge(0)));
    expect(app.put("/writes?key=after", &row(2)), "200 committed");
    assert_eq!(tap.post_count(), posts);
}
