//! When an idle network reads at an instant after its newest block, although some clocks are wrong.

use tests::client::Client;
use tests::epochs::network_file;
use tests::node::{Home, Node, Start};
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::wait::{now_ms, until};
use txfamilies::container::timestamp;

/// What the correct clocks show. So the network has been idle for an hour when it starts.
const CORRECT: &str = "+1h";
const FAST: &str = "+3h";

/// Starts four validators, of which the last has a fast clock.
fn start_with_a_fast_clock() -> Testnet {
    let mut network = Testnet::create(1, 4);
    (0..3).for_each(|index| network.run_under(index, at_another_time(CORRECT)));
    network.run_under(3, at_another_time(FAST));
    network.start_all();
    network.wait_ready();
    network
}

fn fast_replica(network: &Testnet, source: &Client) -> Node {
    let start = Start::under(&Home::new(), &at_another_time(FAST));
    start.arg("--network").arg(network_file(network.home(0))).arg("--follow").arg(source.url()).serve()
}

fn path_of_block_in(minutes: u64) -> String {
    format!("/dag?limit=1&head={}", timestamp::format((now_ms() + minutes * 60_000).cast_signed()))
}

/// The first instant has passed for all clocks, and the second only for the fast ones.
#[track_caller]
fn assert_goes_by_the_quorum(node: &Client) {
    let (passed, to_come) = (path_of_block_in(10), path_of_block_in(120));
    until(
        "an instant that has passed is settled",
        || node.try_get(&passed).unwrap(),
        |read| read.status == 200,
    );
    let read = node.try_get(&to_come).unwrap();
    assert_eq!(read.json()["error"]["code"], 161, "{read:?}");
    assert!(read.text.contains("validators' clocks are not yet"), "{read:?}");
}

#[test]
#[ignore = "needs faketime"]
fn a_fast_clock_of_a_validator_or_a_replica_closes_no_period() {
    let network = start_with_a_fast_clock();
    let replica = fast_replica(&network, network.client(3));
    let second_replica = fast_replica(&network, replica.client());
    for node in [network.client(3), replica.client(), second_replica.client()] {
        assert_goes_by_the_quorum(node);
    }
    network.client(0).get(&path_of_block_in(10));
}

#[test]
#[ignore = "needs faketime"]
fn the_usage_of_a_past_day_is_final_without_a_later_block() {
    let mut network = Testnet::create(1, 1);
    let day = |offset_ms: u64| timestamp::format((now_ms() + offset_ms).cast_signed())[..10].to_owned();
    let (last_day, day_to_come) = (day(86_400_000), day(5 * 86_400_000));
    network.run_under(0, at_another_time("+3d"));
    network.start_all();
    network.wait_ready();
    let user = network.user();
    user.wait_for(&format!("dgt --strict member usage --to {last_day} -F csv"), ",final");
    let coverage = &network.client(0).get(&format!("/usage?to={last_day}"))["data"]["coverage"];
    let newest_ms: u64 = coverage["time_ms"].as_str().unwrap().parse().unwrap();
    assert!(newest_ms <= now_ms() && coverage["is_period_over"] == true, "{coverage}");
    let running = user.ok(&format!("dgt member usage --to {day_to_come} 2>&1"));
    assert!(running.contains("note: the period has not ended"), "{running}");
}
