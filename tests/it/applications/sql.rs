//! Tests SQL queries on a real node: `POST /query`, `dgt query`, the worker processes, and the examples in docs/build/sql.md.

mod cpu_share;
mod differential;
mod engines;
mod indexes;
mod parameters;
mod postgresql;
mod times;

use std::io::Write as _;
use std::net::TcpStream;

use dgt_client::{Method, Request};
use rustix::process::{Pid, Signal, kill_process};
use tests::binary::Ran;
use tests::load::signed;
use tests::node::{Home, Node, Start};
use tests::page::Page;
use tests::process::{children, stat};
use tests::random::Random;
use tests::tables::{self, act};
use tests::tools;
use tests::user::assert_says;
use tests::wait::{until, wait};
use txfamilies::container::{TableOptions, Value, Verb, timestamp};

const ENDLESS: &str =
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n";
const SUM: &str = "SELECT sum(value) AS total FROM etl_input";

fn start(home: &Home, settings: &[&str]) -> Node {
    Start::new(home).set(&["query.wait_ms=60000", "query.timeout_ms=600000"]).set(settings).serve()
}

fn commit(node: &Node, verb: Verb) {
    node.client().commit(&signed(&[act("etl_input", verb)]));
}

fn put(node: &Node, values: &[i64]) {
    let times = (timestamp::parse("2024-01-01").unwrap()..).step_by(10_000);
    let rows = times.zip(values).map(|(time, value)| vec![Value::Integer(time), Value::Integer(*value)]);
    commit(node, Verb::Put(rows.collect()));
}

fn filled(home: &Home) -> Node {
    let node = start(home, &[]);
    let schema = query::parse_columns("ts TIMESTAMP PRIMARY KEY, value INTEGER").unwrap();
    commit(&node, Verb::Create(schema, TableOptions::default()));
    put(&node, &[10, 30, 30, 50, 50, 70]);
    node
}

fn select(node: &Node, sql: &str) -> Ran {
    node.user().with("SQL", sql).run(r#"dgt query "$SQL""#)
}

/// Waits until a child process of the node runs at low priority and has used some CPU time. Returns its PID.
fn busy_worker(node: &Node) -> i32 {
    wait("a busy worker", || {
        let busy = children(node.pid()).find(|it| it.nice > 0 && it.utime > 5);
        busy.map(|it| it.pid).ok_or_else(String::new)
    })
}

fn post_endless(node: &Node) -> TcpStream {
    let mut socket = TcpStream::connect(node.client().url().trim_start_matches("http://")).unwrap();
    write!(
        socket,
        "POST /query HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n{ENDLESS}",
        ENDLESS.len()
    )
    .unwrap();
    socket
}

#[test]
#[ignore = "needs curl"]
fn the_examples_print_what_the_page_shows() {
    tools::require("curl");
    let home = Home::new();
    let node = filled(&home);
    let pages = ["docs/build/sql.md", "docs/reference/sql.md"];
    let transcript = pages.map(|path| Page::read(path).all("console")).concat();
    let examples = node.user().follow(&transcript.replace("http://127.0.0.1:8108", node.client().url()));
    assert!(examples.len() >= 5);
    examples.iter().for_each(|it| assert_eq!(it.printed, it.shown, "{}", it.command));
    node.stop();
}

/// The crate `query` tests the dialect in detail. This is the way from the command line to it and back.
#[test]
fn casts_times_parameters_and_functions_give_the_right_answer() {
    let home = Home::new();
    let node = filled(&home);
    let mut wrong = Vec::new();
    for (sql, parameter, expected) in [
        ("SELECT CAST(? AS STRING)", "007", "007"),
        ("SELECT CAST(ts AS DATE) FROM etl_input WHERE value = ?", "10", "2024-01-01"),
        ("SELECT count(*) FROM etl_input WHERE ts >= ?", "2024-01-01T00:00:10.000001+00:00", "4"),
        ("SELECT max(ts) > ? FROM etl_input", "2024-01-01 12:00", "false"),
        ("SELECT count(*) FROM etl_input WHERE value * 2 < ?", "60.50", "3"),
        ("SELECT floor(sqrt(median(value) + ?)) FROM etl_input", "10", "7"),
        ("SELECT time(min(ts), ?) FROM etl_input", "Europe/Berlin", "01:00:00"),
        (
            "SELECT max(ts) FROM etl_input WHERE value < ? GROUP BY RANGE(ts) EVERY (1, DAY)",
            "50",
            "2024-01-01T00:00:20.000Z",
        ),
        ("SELECT sum(CAST(? AS DECIMAL(3,2))) FROM etl_input", "0.10", "0.60"),
    ] {
        let ran = home.dgt(["query", "--url", node.client().url(), "-F", "csv", sql, "-p", parameter]);
        if !ran.stdout.lines().skip(1).eq([expected]) {
            wrong.push((sql, ran.stdout));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert_eq!(select(&node, "SHOW TABLES").ok(), "name\netl_input\n");
    node.stop();
}

#[test]
fn answers_survive_kills_deletion_damage_and_rollback() {
    let home = Home::new();
    let remove = || query::QueryFile::remove(&home.data()).unwrap();
    let node = filled(&home);
    assert_eq!(select(&node, SUM).ok(), "total\n240\n");
    let earlier = node.client().head();
    put(&node, &[11]);
    node.kill();
    for prepare in [&(|| {}) as &dyn Fn(), &remove] {
        prepare();
        let node = start(&home, &[]);
        assert_eq!(select(&node, SUM).ok(), "total\n241\n");
        node.stop();
    }

    home.on_folder(&earlier.rollback()).ok();
    let node = start(&home, &[]);
    assert_eq!(select(&node, SUM).ok(), "total\n240\n");
    remove();
    assert_eq!(select(&node, SUM).ok(), "total\n240\n", "queries must work without the SQL file");
    node.stop();

    // A start reads each table for its statistics. Damage after the next block goes unnoticed until a query meets it.
    let node = start(&home, &[]);
    for name in ["first", "second"] {
        node.client().commit(&tests::load::batch(name));
        select(&node, "SELECT 1").ok();
    }
    let mut bytes = std::fs::read(home.file(query::FILE_NAME)).unwrap();
    let has_rows = |page: &&mut [u8]| String::from_utf8_lossy(page).contains("2024-01-01T00:00:10");
    bytes.chunks_mut(4096).filter(has_rows).for_each(|page| page.fill(0xff));
    std::fs::File::options()
        .write(true)
        .open(home.file(query::FILE_NAME))
        .unwrap()
        .write_all(&bytes)
        .unwrap();
    assert!(select(&node, SUM).failed(1).contains("damaged and is being rebuilt"));
    until("the rebuild", || select(&node, SUM), |it| it.stdout == "total\n240\n");
    node.stop();
}

#[test]
fn queries_are_refused_or_aborted_at_the_limits() {
    let home = Home::new();
    let fails = |node: &Node, sql: &str, reason: &str| assert_says(&select(node, sql).failed(1), reason);
    let node = start(&home, &["query.timeout_ms=300"]);
    fails(&node, ENDLESS, "more than 300 ms");
    // This query spends minutes in a single function call, during which SQLite does not check the deadline.
    fails(&node, "SELECT instr(repeat('0', 8000000), repeat('0', 4000000) || 'x')", "more than 300 ms");
    node.stop();

    let node = start(&home, &["query.memory_mib=32"]);
    let hungry = "WITH n(i, b) AS (SELECT 1, '' UNION SELECT i + 1, repeat('x', 1000000) FROM n) SELECT count(*) FROM n";
    fails(&node, hungry, "query.memory_mib");
    for sql in ["DELETE FROM etl_input", "ATTACH ':memory:' AS other", "PRAGMA query_only = 0"] {
        fails(&node, sql, "only SELECT");
    }
    fails(&node, &format!("SELECT '{}'", "x".repeat(65_536)), "65536");
    assert_eq!(select(&node, "SELECT 1 AS one").ok(), "one\n1\n");
    node.stop();

    let node = start(&home, &["query.enabled=false"]);
    fails(&node, SUM, "query.enabled");
    node.stop();
}

#[test]
#[ignore = "slow"]
fn a_worker_ends_with_its_client_or_its_node_and_its_crash_does_no_harm() {
    let home = Home::new();
    let node = filled(&home);
    let wait_for_end = |worker| until("the worker exits", || stat(worker), Option::is_none);
    let client = post_endless(&node);
    let worker = busy_worker(&node);
    drop(client);
    wait_for_end(worker);

    std::thread::scope(|scope| {
        let user = node.user();
        let query = scope.spawn(move || user.fails(&format!("dgt query '{ENDLESS}'")));
        kill_process(Pid::from_raw(busy_worker(&node)).unwrap(), Signal::KILL).unwrap();
        assert_says(&query.join().unwrap(), "worker process failed");
    });

    let _client = post_endless(&node);
    let worker = busy_worker(&node);
    put(&node, &[12]);
    assert_eq!(select(&node, SUM).ok(), "total\n242\n");
    node.kill();
    wait_for_end(worker);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_finished_container_answers_while_another_is_bulk_loaded() {
        let home = Home::new();
        let node = start(&home, &["query.enabled=false"]);
        let write = |node: &Node, transaction| node.client().commit(&tables::batch(&[transaction]));
        write(&node, tables::create("large", "k STRING, v LONG"));
        write(&node, tables::index("large", &["v"]));
        for first in (0..60_000).step_by(1_000) {
            let row = |key: i64| vec![Value::Text(format!("invoice-{key}")), Value::Integer(key)];
            write(&node, act("large", Verb::Put((first..first + 1_000).map(row).collect())));
        }
        write(&node, tables::create("small", "k LONG"));
        node.stop();

        // Each step of the copy takes longer than that.
        let node = start(&home, &["query.wait_ms=1"]);
        let client = dgt_client::Client::builder(node.client().url()).build().unwrap();
        let count = |table: &str| {
            let request = Request::new(Method::POST, "/query").body(format!("SELECT count(*) FROM {table}"));
            String::from_utf8_lossy(&client.send(&request).unwrap().body).into_owned()
        };
        until("the small container is copied", || count("small"), |answer| answer.contains("[[0]]"));
        for rows in 1.. {
            write(&node, tables::put("small", &[&[rows]]));
            let small = count("small");
            let large = until(
                "the file has that block",
                || count("large"),
                |answer| !answer.contains("is at height"),
            );
            if !large.contains("is being copied") {
                assert_says(&large, "[[60000]]");
                break;
            }
            assert_says(&small, &format!("[[{rows}]]"));
        }
    }
}
