//! The workload: 100 meters that each report once a second.

use std::ops::Range;

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use serde_json::Value as Json;
use tests::client::Client;
use tests::load::key;
use tests::measure::CpuTimes;
use tests::testnet::Testnet;
use txfamilies::container::{Payload, Value, Verb};
use txfamilies::sign_batch;

pub(crate) fn reading(number: u32) -> (i64, String, f64) {
    (
        1_700_000_000_000 + i64::from(number / 100) * 1_000,
        format!("m{}", number % 100),
        f64::from(number % 9_973) / 10.0,
    )
}

/// Starts a network and creates the empty `readings` container.
pub(crate) fn network(nodes: u16) -> Testnet {
    let network = Testnet::start(1, nodes);
    let columns = "ts TIMESTAMP, meter STRING, value DOUBLE, PRIMARY KEY (ts, meter)";
    network
        .home(0)
        .dgt(["container", "create", "readings", columns, "--writer", "*", "--url", network.client(0).url()])
        .ok();
    network
}

pub(crate) fn put(numbers: Range<u32>) -> proto::Batch {
    let rows = numbers
        .map(reading)
        .map(|(ms, meter, value)| vec![Value::Integer(ms), Value::Text(meter), Value::Double(value)]);
    let payload = Payload::new("readings".parse().unwrap(), Verb::Put(rows.collect()));
    sign_batch(&key(Curve::Ed25519, "meters"), &[payload.transaction()])
}

/// Runs a query and returns the node's response, which may be an error.
pub(crate) fn query(node: &Client, sql: &str) -> Json {
    let request =
        ureq::post(format!("{}/query", node.url())).config().proxy(None).http_status_as_error(false).build();
    serde_json::from_reader(request.send(sql).unwrap().into_body().into_reader()).unwrap()
}

/// The block height that the node's SQL file has reached.
pub(crate) fn sql_height(node: &Client) -> u64 {
    let metrics = node.try_get("/metrics").unwrap().text;
    metrics.lines().find_map(|line| line.strip_prefix("dgt_query_height ")).unwrap().parse().unwrap()
}

pub(crate) fn height(network: &Testnet, node: usize) -> u64 {
    network.status(node)["height"].as_str().unwrap().parse().unwrap()
}

/// Prints and returns the CPU time that each thread of these processes has used since `before`.
pub(crate) fn profile(pids: &[i32], before: &CpuTimes, count: u32, unit: &str) -> CpuTimes {
    let used = CpuTimes::of_all(pids).since(before);
    println!(
        "  CPU microseconds per {unit}: {:.0} ({})",
        used.total() * 1e6 / f64::from(count),
        used.table(count.into())
    );
    used
}
