//! Rows as of a height or an instant.

use dgt_client::api::ErrorKind;
use tests::user::{assert_says, assert_says_all};
use txfamilies::container::timestamp;

use crate::applications::containers::common::with_container;

#[test]
fn rows_are_read_at_a_height_or_an_instant_and_sql_never_answers_with_the_present() {
    let (user, node) = with_container("'id STRING PRIMARY KEY, units LONG'");
    user.ok("dgt container put t id=bond units=100");
    let closing = node.client().head();
    user.ok("dgt container put t id=bond units=7");
    let client = dgt_client::Client::builder(node.client().url()).no_proxy().build().unwrap();

    let refusal =
        client.as_of(closing.id.parse().unwrap()).query("SELECT sum(units) FROM t", &[]).unwrap_err();
    assert!(refusal.is(ErrorKind::PastNotServed), "{refusal}");
    user.refused(&format!("dgt query 'SELECT sum(units) FROM t' --at {}", closing.height), "ledger.rows_at");

    let time_of = |height: u64| client.block_at(height).unwrap().time_ms.0.cast_signed();
    let (then_ms, next_ms) = (time_of(closing.height), time_of(closing.height + 1));
    for (moment, units) in [
        (closing.height.to_string(), 100),
        (timestamp::format(then_ms), 100),
        (timestamp::format(next_ms - 1), 100),
        (timestamp::format(next_ms), 7),
    ] {
        let ran = user.run(&format!("dgt container export t --at {moment}"));
        assert_says(&ran.stderr, "as of block");
        assert_eq!(ran.ok(), format!("id,units\nbond,{units}\n"), "{moment}");
    }
    for (moment, cause) in [
        (timestamp::format(next_ms + 1), "this node's newest block is"),
        (timestamp::format(next_ms)[..10].to_owned(), "this node's newest block is"),
        ("2001-01-01".to_owned(), "first block"),
        ("31.12.2026".to_owned(), "such as 2026-12-31"),
        ("999".to_owned(), "999"),
    ] {
        let ran = user.run(&format!("dgt container export t --at {moment}"));
        assert_eq!(ran.stdout, "", "{moment}");
        assert_says_all(&ran.failed(1), &[cause]);
    }
}

#[test]
fn the_answer_of_a_query_names_its_types() {
    let (user, node) = with_container("'id STRING PRIMARY KEY, total DECIMAL(12,2)'");
    user.ok("dgt container put t id=R-1 total=42.50");
    let client = dgt_client::Client::builder(node.client().url()).no_proxy().build().unwrap();
    let answer = client
        .query("SELECT id, total, round(total * 19 / 100, 2), total / 4, count(*) FROM t GROUP BY id", &[]);
    let answer = serde_json::json!(answer.unwrap());
    assert_eq!(answer["rows"], serde_json::json!([["R-1", "42.50", 8.08, 10.625, 1]]));
    assert_eq!(answer["types"], serde_json::json!(["STRING", "DECIMAL", "QUOTIENT", "QUOTIENT", "LONG"]));
}
