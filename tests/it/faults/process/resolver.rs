//! Tests that a node stops promptly, even while DNS lookups for its peers are still in progress.

use std::time::{Duration, Instant};

use tests::node::Start;
use tests::testnet::Testnet;

use crate::faults::process::shim;

/// How long the shim delays each name lookup, in seconds.
const LOOKUP: &str = "60";
const STOP: Duration = Duration::from_secs(20);

#[test]
#[ignore = "timed"]
fn stopping_does_not_wait_for_name_resolution() {
    let network = Testnet::create(1, 4);
    let home = network.home(0);
    let settings = home.path().join("etc/dgt.toml");
    let text = std::fs::read_to_string(&settings).unwrap();
    // Use host names for the peers only; the node's own addresses stay numeric.
    let (own, peers) = text.split_once("peers").expect("the settings should list peers");
    std::fs::write(&settings, format!("{own}peers{}", peers.replace("127.0.0.1", "localhost"))).unwrap();
    let node = Start::as_settled(home, &shim::with(home, &[("SHIM_RESOLVES", LOOKUP)])).serve();
    let begun = Instant::now();
    node.stop();
    assert!(begun.elapsed() < STOP, "{:?}", begun.elapsed());
}
