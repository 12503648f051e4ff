//! Real leaders linger. `simulated::lingering` has what that gains and costs.

use std::thread;
use std::time::{Duration, Instant};

use dgt_client::Client;
use tests::load::batch;
use tests::membership::ADMIN;
use tests::network_file::begin_with;
use tests::testnet::Testnet;
use tests::wait::PATIENCE;

const CALLERS: usize = 16;
const ROUND: Duration = Duration::from_secs(2);

/// Lets the callers work for a round. Returns in how many views each node has lingered so far.
fn lingered_after(network: &Testnet, round: usize) -> [f64; 4] {
    let client = Client::builder(network.client(0).url()).no_proxy().gathering().build().unwrap();
    let (client, began) = (&client, Instant::now());
    thread::scope(|scope| {
        for caller in 0..CALLERS {
            scope.spawn(move || {
                for turn in (0..).take_while(|_| began.elapsed() < ROUND) {
                    client.commit(&batch(&format!("{round}-{caller}-{turn}")), PATIENCE).unwrap();
                }
            });
        }
    });
    [0, 1, 2, 3].map(|node| network.client(node).metric("dgt_views_lingered_total"))
}

#[test]
#[ignore = "slow"]
fn leaders_linger_from_protocol_6_on_unless_a_setting_is_0() {
    let mut network = Testnet::create(1, 4);
    (0..4).for_each(|node| begin_with(&network.home(node).path().join("etc/network.toml"), 5));
    network.home(3).configure("network.linger_ms", 0);
    network.home(2).configure("network.block_interval_ms", 0);
    network.start_all();
    network.wait_ready();
    assert_eq!(lingered_after(&network, 0), [0.0; 4]);

    network.user_of(0).ok(&format!("dgt proposal create dgt.protocol=6 {ADMIN}"));
    let mut rounds = (1..30).map(|round| lingered_after(&network, round));
    let lingered = rounds.find(|views| views[..2].iter().all(|it| *it > 0.0));
    assert_eq!(lingered.map(|views| [views[2], views[3]]), Some([0.0; 2]));
}
