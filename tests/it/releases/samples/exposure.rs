//! The upgrade of a site that relied on an open REST port.

use std::ffi::OsString;

use serde_json::Value;
use tests::node::Start;
use tests::user::{assert_says, assert_says_all};

use super::sample::Sample;

const UNSET: &str = "api.login is not set";
/// The variable of the image.
const ADDRESS: &str = "DGT_API_ADDRESS=0.0.0.0:0";

/// The errors of the check `settings`, which must have made `dgt doctor` fail.
fn errors_of_doctor(sample: &Sample, variables: &str) -> String {
    let ran = sample.user.run(&format!("{variables} dgt doctor --home node -F json"));
    assert_eq!(ran.code, Some(1), "{ran:?}");
    let report: Value = serde_json::from_str(&ran.stdout).unwrap();
    let check = report["checks"].as_array().unwrap().iter().find(|check| check["check"] == "settings");
    let findings = check.unwrap()["findings"].as_array().unwrap();
    let errors: Vec<&Value> = findings.iter().filter(|finding| finding["severity"] == "error").collect();
    serde_json::to_string(&errors).unwrap()
}

#[test]
fn a_released_node_with_an_open_port_stops_unchanged_and_runs_with_one_setting() {
    for sample in Sample::each(7..) {
        sample.take("holder", "*");
        let files = |tests: &str| {
            sample.user.ok(&format!("find node {tests} -print -type f -exec cksum {{}} + | sort"))
        };
        let start = |variables: &[&str]| {
            let wrapper: Vec<OsString> =
                ["env", ADDRESS].iter().chain(variables).map(OsString::from).collect();
            Start::as_settled(&sample.home, &wrapper).arg("--trust-vote-store")
        };

        // LMDB's lock files hold no data.
        let before = files("! -name '*-lock'");
        let errors = errors_of_doctor(&sample, &format!("{ADDRESS} DGT_API_LOGN=true"));
        assert_says_all(&errors, &[UNSET, "DGT_API_LOGIN", "DGT_API_LOGN"]);
        assert_eq!(files("! -name '*-lock'"), before);

        let before = files("");
        assert_says_all(&start(&[]).refusal(), &[UNSET, "DGT_API_LOGIN"]);
        assert_eq!(files(""), before);

        let node = start(&["DGT_API_LOGIN=false"]).serve();
        node.client().wait_ready();
        sample.assert_answers(&node, "holder");
        sample.assert_private_values(&node);

        // The release records this much, and the `dgt doctor` beside its running node has none of its variables.
        sample.user.save("node/keys/last-settings.toml", "\"api.address\" = \"0.0.0.0:0\"\n");
        assert_says(&errors_of_doctor(&sample, ""), UNSET);
        node.stop();
    }
}
