//! Programs that want more connections than a node has, with the default settings of both.

use std::process::Command;

use serde_json::Value;
use tests::binary::run;
use tests::testnet::Testnet;
use tests::{tools, workspace};

fn report_of(mut interpreter: Command, script: &str, network: &Testnet, count: u64) -> Value {
    interpreter.arg(workspace::root().join("tests/it/clients/crowds").join(script));
    let ran = run(interpreter.args([network.client(0).url(), &count.to_string()]));
    println!("{}{}", ran.stdout, ran.stderr);
    serde_json::from_str(&ran.ok()).unwrap()
}

fn workers_are_served(count: u64) {
    let mut python = Command::new(tools::installed("python-client/bin/python"));
    python
        .env("PYTHONPATH", workspace::root().join("api/python/src"))
        .env("PYTHONPYCACHEPREFIX", tools::python_cache());
    let report = report_of(python, "workers.py", &Testnet::start(1, 1), count);
    assert_eq!(report["served"], count);
    assert!(report["slowest_check"].as_f64().unwrap() < 10.0, "/healthz was kept waiting: {report}");
}

fn promises_are_served(network: &Testnet, count: u64) {
    tools::require("node");
    let report = report_of(Command::new("node"), "promises.mjs", network, count);
    assert_eq!([&report["writes"]["served"], &report["reads"]["served"]], [count, count]);
    assert!(report["mostConnections"].as_u64().unwrap() < 512, "the port was full: {report}");
}

#[test]
#[ignore = "needs the Python client's dependencies"]
fn forty_python_workers_are_served_after_their_bursts() {
    workers_are_served(40);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the Python client's dependencies; timed"]
    fn a_hundred_python_workers_are_served_after_their_bursts() {
        workers_are_served(100);
    }

    #[test]
    #[ignore = "needs Node.js; timed"]
    fn five_thousand_promises_at_once_are_served() {
        promises_are_served(&Testnet::start(1, 1), 5_000);
    }

    #[test]
    #[ignore = "needs Node.js; timed"]
    fn a_node_serves_more_promises_at_once_than_it_has_connections() {
        promises_are_served(&Testnet::start(1, 1), 600);
    }
}
