//! A change of an external family's definition ends its rest.

use std::time::{Duration, Instant};

use tests::client::Outcome;
use tests::membership::ADMIN;
use tests::testnet::Testnet;
use tests::wait::wait;

use super::common::{batch, count, enable, serve, task};

/// What a failure costs its leader, in milliseconds. On four nodes, the rest is 40 times as long.
const LOST_MS: u64 = 1_200;
const REST: Duration = Duration::from_millis(40 * LOST_MS);

fn is_resting(network: &Testnet, index: usize, family: &str) -> bool {
    let families = network.status(index)["processors"].take();
    families.as_array().unwrap().iter().any(|it| it["name"] == family && it["is_resting"] == true)
}

/// Makes a family rest on one node, and tells whether `change` ends the rest before time does.
fn ends_rest(network: &Testnet, family: &str, change: impl FnOnce()) -> bool {
    let (begun, mut failing) = (Instant::now(), Vec::new());
    let resting = wait("the family rests on a node", || {
        // A leader that has lost its view meanwhile does not count the failure.
        let is_over = count(network.client(0), &failing, &Outcome::Pending) == 0;
        let resting = (0..4).find(|index| is_resting(network, *index, family));
        if resting.is_none() && is_over {
            failing = vec![batch("customer", [task(family, LOST_MS, "fails")])];
            network.client(0).submit(&failing);
        }
        resting.ok_or_else(String::new)
    });
    change();
    wait("the rest ends", || if is_resting(network, resting, family) { Err(String::new()) } else { Ok(()) });
    let is_early = begun.elapsed() < REST;
    network.commit(resting, &batch("customer", [task(family, 0, "valid")]));
    is_early
}

#[test]
#[ignore = "slow"]
fn a_pause_or_a_new_version_ends_the_rest_of_one_of_two_families() {
    let network = Testnet::start_with_components(1, 4);
    serve(&network, &["paused", "upgraded"]);
    let pause = ends_rest(&network, "paused", || {
        network
            .user()
            .ok(&format!("dgt processor pause paused {ADMIN}; dgt processor resume paused {ADMIN}"));
    });
    let upgrade = ends_rest(&network, "upgraded", || enable(&network, "upgraded", &["1.0", "1.1"]));
    assert_eq!((pause, upgrade), (true, true));
}
