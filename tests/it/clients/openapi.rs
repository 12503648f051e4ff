//! Checks the REST interface against its OpenAPI description. Schemathesis reads `/openapi.json` and sends both valid
//! and invalid requests. It fails on any 5xx response, and on any status, content type or body that does not match the
//! description.

use std::process::Command;

use tests::binary::run;
use tests::load::batch;
use tests::measure::number_from_env;
use tests::node::{Home, Start};
use tests::tools;
use tests::wait::until;

/// A fixed seed makes every run send the same requests.
const SEED: &str = "1";
const CHECKS: &str = "not_a_server_error,status_code_conformance,content_type_conformance,\
                      response_headers_conformance,response_schema_conformance";
/// Streaming endpoints, on which Schemathesis would wait forever.
const ENDLESS: [&str; 3] = ["/events", "/live", "/subscriptions"];

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Schemathesis"]
    fn every_answer_matches_the_description() {
        let program = tools::installed("schemathesis/bin/schemathesis");
        let home = Home::new();
        // Shorten the maximum wait, so that status requests for unknown batches return quickly.
        let node = Start::new(&home).set(&["api.limits.wait_max_ms=100", "query.wait_ms=20000"]).serve();
        (0..3).for_each(|number| node.client().commit(&batch(&format!("described {number}"))));
        // While it is being built, the answer is 503.
        until(
            "the node has a snapshot",
            || node.client().try_get("/snapshot").unwrap(),
            |it| it.status == 200,
        );
        // Run Schemathesis in a scratch folder, because it writes files. `no_proxy` overrides proxies set in the
        // environment.
        let folder = home.scratch("schemathesis");
        std::fs::create_dir(&folder).unwrap();
        let mut client = Command::new(program);
        client.current_dir(folder).env("no_proxy", "*");
        client.arg("run").arg(format!("{}/openapi.json", node.client().url()));
        // Random requests per operation, in addition to the requests that cover each parameter systematically.
        let examples = number_from_env("DGT_SCHEMA_EXAMPLES", 2_u32).to_string();
        client.args(["--seed", SEED, "--max-examples", &examples, "--phases", "coverage,fuzzing"]);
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
}
