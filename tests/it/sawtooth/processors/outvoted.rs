//! One of four processors gives other results than the rest.

use serde_json::{Value, json};
use tests::processors::{Processor, address, python};
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;

use super::common::{batch, enable, script, scripted};

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn all_nodes_name_the_wrong_processor_until_it_is_replaced() {
    let network = Testnet::start_with_components(1, 4);
    let _right = [0, 1, 2].map(|index| scripted(&network, index, &["jar"]));
    let mut command = python("tests/it/sawtooth/python/script_processor.py");
    let wrong = Processor::start(command.arg(network.component(3)).arg("jar").env("BUILD", "other"));
    enable(&network, "jar");

    // A node that gets a block's certificate first does not ask its processor.
    let write = || {
        let steps = json!([["set", address("jar", "a").to_string(), "build {build}"]]);
        network.commit(0, &batch([script("jar", &steps)]));
        network.status(3)
    };
    let status = until("the node is outvoted", write, |it| it["processors"][0]["state"] == "outvoted");
    assert_eq!([&status["why_not_voting"], &status["is_ready"]], [&json!("outvoted"), &json!(true)]);
    let doctor = network.home(3).on_folder("doctor");
    assert_says(&doctor.stdout, "this node's processor for jar is wrong");
    assert!(!doctor.stdout.contains("failed on batch"), "{doctor:?}");
    doctor.failed(1);
    let metrics = network.client(3).metrics();
    assert_says_all(&metrics, &["dgt_processor_outvoted{family=\"jar\"} 1", "outvoted_blocks_total"]);
    assert!(!metrics.contains("outvoted_blocks_total{family=\"jar\"} 0"), "{metrics}");

    for index in 0..3 {
        let is_named = |it: &Value| it["links"][2]["why_not_voting"] == "outvoted" && it["voting"] == 3;
        let status = until("a peer names it", || network.status(index), is_named);
        assert_eq!(
            [&status["may_fail"], &status["processors"][0]["outvoted_blocks"]],
            [&json!(0), &json!("0")]
        );
    }
    assert_says(&network.user().ok("dgt status"), "its processor is outvoted");
    network.home(0).on_folder("healthcheck --spare").failed(1);

    drop(wrong);
    let _repaired = scripted(&network, 3, &["jar"]);
    for index in 0..4 {
        until("all vote again", || network.status(index), |it| it["network_state"] == "STABLE");
    }
}
