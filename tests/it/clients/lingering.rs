//! Real leaders linger, also beside released nodes. `simulated::lingering` has what that gains and costs.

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

/// A busy machine loses views by itself, so the gate leaves this out.
mod long {
    use tests::load::batch;
    use tests::released::SIXTH;
    use tests::testnet::Testnet;

    /// The interval has its largest value, so that the new leaders use all the time that the released voters allow. With
    /// two nodes of each version, no block is notarized without a released node's vote.
    #[test]
    #[ignore = "needs the previous release"]
    fn validators_of_0_5_0_lose_no_view_beside_leaders_that_keep_the_interval() {
        let mut network = Testnet::create_by(&SIXTH.dgt(), 1, 4);
        for node in [0, 2] {
            network.home(node).configure("network.block_interval_ms", 500);
            network.home(node).configure("network.linger_ms", 500);
            network.run_under(node + 1, SIXTH.instead());
        }
        network.start_all();
        network.wait_ready();
        network.commit_until_all_vote("start");
        let metric = |name: &str| [0, 1, 2, 3].map(|node| network.client(node).metric(name));
        let lost_views = || metric(r#"dgt_views_ended_total{outcome="nullified"}"#);
        let lost_before = lost_views();

        // Nobody waits for a result, so the crowd grows until the leaders linger to the end.
        let batches = Vec::from_iter((0..1_500).map(|number| batch(&format!("independent-{number}"))));
        for (number, batch) in batches.iter().enumerate() {
            network.client(number % 4).submit(std::slice::from_ref(batch));
        }
        network.wait_committed(&[batches[batches.len() - 1].header_signature.clone()]);
        let lingered = metric("dgt_views_lingered_total");
        assert!(lingered[0] > 0.0 && lingered[2] > 0.0, "{lingered:?}");
        assert_eq!(lost_views(), lost_before);
    }
}
