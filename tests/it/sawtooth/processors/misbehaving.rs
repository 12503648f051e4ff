//! A processor that misbehaves on every node harms only its own family.

use serde_json::json;
use tests::processors::address;
use tests::testnet::Testnet;
use tests::wait::wait;

use super::common::{batch, enable, pending_reason, script, scripted, wallet};

/// The families of each process. Sleeping and crashing take the whole process.
const PROCESSES: [&[&str]; 3] = [&["sound", "erratic", "failing"], &["sleeping"], &["crashing"]];

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn other_families_go_on() {
    let mut network = Testnet::start_with_components(1, 4);
    let beside = |index| PROCESSES.map(|families| scripted(&network, index, families));
    let _processors = [0, 1, 2, 3].map(beside);
    PROCESSES.concat().iter().for_each(|family| enable(&network, family));

    let contested = address("erratic", "contested");
    // A failure lets its family's queue rest, so each kind has its own family.
    for (family, step, cause) in [
        ("failing", json!(["internal_error", "the disk is on fire"]), "the disk is on fire"),
        ("crashing", json!(["crash"]), "closed its connection"),
        ("sleeping", json!(["sleep"]), "did not answer"),
        ("erratic", json!(["set", contested.to_string(), "{pid}"]), ""),
    ] {
        let bad = batch([script(family, &json!([step]))]);
        network.client(0).submit(std::slice::from_ref(&bad));
        wait(&format!("a leader has tried {family}"), || {
            let reasons =
                Vec::from_iter((0..4).filter_map(|index| pending_reason(network.client(index), &bad)));
            let statuses = (0..4).map(|index| network.status(index)["processors"].to_string());
            let is_named = statuses.chain(reasons.clone()).any(|text| text.contains(cause));
            if is_named && !reasons.is_empty() { Ok(()) } else { Err(format!("{reasons:?}")) }
        });
        let sound = json!([["set", address("sound", family).to_string(), "after"]]);
        network.commit(1, &batch([wallet(family)]));
        network.commit(2, &batch([script("sound", &sound)]));
        let status = network.client(0).get(&format!("/batch_statuses?id={}", bad.header_signature));
        assert_eq!(status["data"][0]["status"], "PENDING", "{family}");
    }
    assert_eq!(network.client(0).value(contested), None);

    // Each node exits with 0, so none had halted.
    let logs = [0, 1, 2, 3].map(|index| network.stop(index)).concat();
    assert!(logs.contains(&contested.to_string()), "no node names the address that differs: {logs}");
    network.check_votes();
    network.check_chain(0);
}
