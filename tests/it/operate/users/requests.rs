//! Requests and expiries as people write them.

use tests::user::{assert_says, assert_says_all};
use tests::wait::now_ms;

use super::common::{ALPHA, closed};

#[test]
fn both_labels_of_one_key_are_named() {
    let (_network, user) = closed(1);
    user.ok("for it in ann bob; do dgt member request alpha $it > $it.request; done");
    let enrolment = user.run(&format!("dgt member enrol ann.request bob.request {ALPHA}"));
    assert_says_all(&enrolment.failed(2), &["nothing was sent", "ann and bob have the same key"]);
}

#[test]
fn joined_requests_may_lack_a_line_break_and_have_a_byte_order_mark() {
    let (_network, user) = closed(1);
    let [ann, bob, eve] = ["ann", "bob", "eve"].map(|it| {
        user.ok(&format!(
            "dgt keygen {it} --key-dir .; dgt member request alpha {it} --key {it}.priv > {it}"
        ));
        user.read(it)
    });
    user.save("joined", format!("{ann}{bob}\u{feff}{eve}\r\n"));
    assert_eq!(user.ok(&format!("dgt member enrol - {ALPHA} < joined")).lines().count(), 3);
}

#[test]
fn an_expiry_is_explained_where_it_may_surprise() {
    let (network, user) = closed(1);
    user.ok(&format!("dgt keygen ann --key-dir .; dgt member enrol ann.priv {ALPHA}"));
    let change = |when: &str| user.ok(&format!("dgt member change ann --expires {when} {ALPHA} 2>&1"));
    let ambiguous = user.run(&format!("dgt member change ann --expires 6m {ALPHA}"));
    assert_says(&ambiguous.failed(2), "write min for minutes, or mo for months");
    assert_says(&change("2099-12-31"), "rights end at 00:00 UTC on 2099-12-31");
    assert!(change("2099-12-31T23:59Z").starts_with("changed"));
    assert!(change("6mo").starts_with("changed"));
    let names = network.client(0).get(&format!("/names?key={}", user.read("ann.pub")));
    let expires_ms: u64 = names["data"][0]["expires_ms"].as_str().unwrap().parse().unwrap();
    assert_eq!((expires_ms - now_ms()) / 86_400_000, 182);
}
