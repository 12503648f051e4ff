//! Checks the REST interface against its own description. Schemathesis reads `/openapi.json` and sends requests that
//! match it and requests that do not. It fails on any 5xx, and on any status, content type or shape that the
//! description lacks.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]
#![allow(clippy::print_stderr, reason = "the figures are part of the result")]

use std::path::PathBuf;
use std::process::Command;

use ledger_types::signature::Curve;
use tests::binary::run;
use tests::load::{key, set};
use tests::node::{Home, Start};
use tests::{packages, workspace};
use txfamilies::sign_batch;

const VERSION: &str = "4.32.5";
/// A fixed seed makes every run send the same requests.
const SEED: &str = "1";
/// Random requests per operation, in addition to those that cover its parameters one by one.
const EXAMPLES: &str = "20";
const CHECKS: &str = "not_a_server_error,status_code_conformance,content_type_conformance,\
                      response_headers_conformance,response_schema_conformance";
/// Streaming endpoints, on which Schemathesis would wait forever.
const ENDLESS: [&str; 3] = ["/events", "/live", "/subscriptions"];

/// The program, installed once in its own Python environment.
fn schemathesis() -> PathBuf {
    let _lock = workspace::lock("schemathesis");
    let environment = workspace::cache_dir().join(format!("schemathesis-{VERSION}"));
    let stamp = environment.join("complete");
    if !stamp.exists() {
        // Without the stamp the environment is incomplete, left by an interrupted run.
        let _ = std::fs::remove_dir_all(&environment);
        let venv = || run(Command::new("python3").args(["-m", "venv"]).arg(&environment));
        if venv().code != Some(0) {
            packages::install(&["python3", "python3-venv"]);
            venv().ok();
        }
        let mut pip = Command::new(environment.join("bin/python"));
        run(pip.args(["-m", "pip", "install", "--quiet", &format!("schemathesis=={VERSION}")])).ok();
        std::fs::write(&stamp, VERSION).expect("writing the stamp");
    }
    environment.join("bin/schemathesis")
}

#[test]
fn every_answer_matches_the_description() {
    let program = schemathesis();
    let home = Home::new();
    // Requests for unknown batches need not wait for them.
    let start = Start::new(&home).arg("--set").arg("api.limits.wait_max_ms=100");
    let node = start.arg("--set").arg("query.wait_ms=20000").serve();
    for number in 0..3 {
        let name = format!("described {number}");
        node.client().commit(&sign_batch(&key(Curve::Ed25519, "alice"), &[set(&name, 1)]));
    }
    // The folder collects the files that Schemathesis writes. Proxy settings of the environment are ignored.
    let folder = home.scratch("schemathesis");
    std::fs::create_dir(&folder).unwrap();
    let mut client = Command::new(program);
    client.current_dir(folder).env("no_proxy", "*");
    client.arg("run").arg(format!("{}/openapi.json", node.client().url()));
    client.args(["--seed", SEED, "--max-examples", EXAMPLES, "--phases", "coverage,fuzzing"]);
    client.args(["--checks", CHECKS, "--request-timeout", "30", "--warnings", "off", "--no-color"]);
    for path in ENDLESS {
        client.args(["--exclude-path", path]);
    }
    let ran = run(&mut client);
    let log = node.stop();
    assert_eq!(ran.code, Some(0), "{}\n{}\nthe node's log:\n{log}", ran.stdout, ran.stderr);
    let summary = ran.stdout.lines().find(|line| line.contains(" generated, "));
    eprintln!("schemathesis:{}", summary.expect("no request count in the output"));
    assert!(!log.contains("panicked") && !log.contains("ERROR"), "{log}");
}
