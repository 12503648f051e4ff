//! Whatever copies the chain must cross the block of a relaunch, although no certificate proves that block.

use ledger_types::setting;
use tests::binary::run;
use tests::client::HeadBlock;
use tests::epochs::{accept_unvoted, check_offline, network_file};
use tests::feed::{digest, feed_command};
use tests::load::batch;
use tests::membership::Newcomer;
use tests::node::Home;
use tests::postgres::Postgres;
use tests::pruning::installed;
use tests::relaunched::relaunch;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::assert_says;

/// Relaunches these stopped nodes from a block, with only themselves as validators.
pub(super) fn keep(network: &Testnet, nodes: &[usize], agreed: &HeadBlock) {
    let validators = Vec::from_iter(nodes.iter().map(|index| network.name(*index))).join(",");
    let flags =
        format!("--validators {validators} --members {} --threshold 1", network.admin_key().public_key());
    for index in nodes {
        network.home(*index).on_folder(&agreed.rollback()).ok();
        relaunch(network.home(*index), &flags);
    }
}

pub(super) fn start(network: &mut Testnet, nodes: &[usize]) {
    nodes.iter().for_each(|index| network.start_node(*index));
    network.wait_ready();
}

/// Commits a batch, and returns its block once all running nodes have it.
pub(super) fn advance(network: &Testnet, name: &str) -> HeadBlock {
    network.commit(network.running()[0], &batch(name));
    network.wait_same_head()
}

/// The command that continues the archive `runs` with the blocks of a node.
fn archive(network: &Testnet, index: usize) -> String {
    format!("archive runs --from {}", network.client(index).url())
}

#[test]
#[ignore = "needs PostgreSQL"]
fn mirrors_and_archives_follow_their_own_relaunch_and_refuse_a_rival() {
    let postgres = Postgres::start();
    let mut network = Testnet::create(1, 2);
    start(&mut network, &[0, 1]);
    let [ours, rival] = [0, 1].map(|index| network.home(index).clone());
    let feed = |network: &Testnet, home: &Home, source: usize, database: &str| {
        let mut command = feed_command(home, network.client(source).url(), &postgres.url(database));
        command.arg("--once").arg(accept_unvoted(home));
        command
    };
    let agreed = advance(&network, "agreed");
    advance(&network, "undone");
    for database in ["current", "fresh"] {
        postgres.create_database(database);
    }
    run(&mut feed(&network, &ours, 0, "current")).ok();
    ours.on_relaunched_folder(&archive(&network, 0)).ok();
    network.stop_all();
    [0, 1].into_iter().for_each(|index| keep(&network, &[index], &agreed));
    start(&mut network, &[0, 1]);
    network.client(1).commit(&batch("the rival's"));
    network.client(0).commit(&batch("ours"));
    let head = network.client(0).head();

    // With our file, the rival's node is no source.
    assert_says(&run(&mut feed(&network, &ours, 1, "current")).failed(1), "another history");
    assert_says(&ours.on_relaunched_folder(&archive(&network, 1)).failed(1), "another history");

    run(&mut feed(&network, &ours, 0, "current")).ok();
    run(&mut feed(&network, &ours, 0, "fresh")).ok();
    assert_eq!(digest(&postgres, "current"), digest(&postgres, "fresh"));
    assert_eq!(postgres.psql("current", "SELECT block FROM ledger.cursor"), head.id);
    ours.on_relaunched_folder(&archive(&network, 0)).ok();

    // The rival's file does not continue what has crossed our relaunch.
    assert_says(&run(&mut feed(&network, &rival, 1, "current")).failed(1), "network");
    assert_says(&rival.on_relaunched_folder(&archive(&network, 1)).failed(1), "network");
    assert_eq!(postgres.psql("current", "SELECT block FROM ledger.cursor"), head.id);
    let replica_home = Home::new();
    let replica = follow(&replica_home, &ours, ours.scratch("runs")).serve();
    replica.client().wait_same_head(network.client(0));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn nodes_and_archives_cross_two_relaunches_below_a_later_rollback() {
        let mut network = Testnet::start(1, 3);
        let home = network.home(0).clone();
        advance(&network, "in the backup");
        network.stop(1);
        network.home(1).on_folder("backup create older").ok();
        start(&mut network, &[1]);
        let agreed = advance(&network, "agreed");
        advance(&network, "undone");
        home.on_relaunched_folder(&archive(&network, 0)).ok();
        network.stop_all();
        keep(&network, &[0, 1], &agreed);

        // The relaunch's block is the head, and no certificate exists under the new id.
        start(&mut network, &[0, 1]);
        let first = network.wait_same_head();
        assert_eq!(first.height, agreed.height + 1);
        let threshold = format!("/state/{}?proof=true", setting::address(setting::APPROVAL_THRESHOLD));
        let proof = network.client(1).get(&threshold);
        let refusal = check_offline(&home, "verify-proof", &proof).failed(1);
        assert_says(&refusal, "no certificate shows that a committee voted");
        check_offline(&home, &format!("verify-proof {}", accept_unvoted(&home)), &proof).ok();
        let snapshot_home = Home::new();
        let from_snapshot = installed(&snapshot_home, &network);
        let agreed = advance(&network, "between");
        from_snapshot.client().wait_same_head(network.client(0));
        from_snapshot.stop();
        snapshot_home.on_relaunched_folder("verify").ok();
        network.stop(1);
        network.home(1).on_folder("backup restore --replace older").ok();
        network.start_node(1);
        assert_eq!(network.wait_same_head(), agreed);
        network.stop_all();
        home.on_folder("backup create between").ok();
        network.check_chain(1);

        keep(&network, &[0], &agreed);
        start(&mut network, &[0]);
        let origin = advance(&network, "above");
        network.stop(0);
        home.on_folder(&origin.rollback()).ok();
        start(&mut network, &[0]);
        advance(&network, "last");
        home.on_relaunched_folder(&archive(&network, 0)).ok();

        let homes: [Home; 3] = std::array::from_fn(|_| Home::new());
        let newcomer = Newcomer::new(&network, "c1-9", "newcomer");
        network.user().ok(&format!("{} {}", newcomer.join, accept_unvoted(&home)));
        let followers = [
            follow(&homes[0], &home, network.client(0).url()).serve(),
            follow(&homes[1], &home, home.scratch("runs")).serve(),
            installed(&homes[2], &network),
            newcomer.start(),
        ];
        for follower in followers {
            follower.client().wait_same_head(network.client(0));
            follower.stop();
        }
        network.stop(0);
        for copy in homes.iter().chain([&home, &newcomer.home]) {
            copy.on_relaunched_folder("verify").ok();
        }
        assert_eq!(homes[0].digests()[1..3], home.digests()[1..3]);

        // This backup contains the first relaunch, and ends below the origin.
        home.on_folder("backup restore --replace between").ok();
        home.on_relaunched_folder("verify").ok();
    }

    #[test]
    #[ignore = "slow"]
    fn an_emptied_validator_fetches_a_relaunch_from_its_peer_after_a_later_rollback() {
        let mut network = Testnet::start(1, 3);
        let agreed = advance(&network, "agreed");
        network.stop_all();
        keep(&network, &[0, 1], &agreed);
        start(&mut network, &[0, 1]);
        let origin = advance(&network, "above");
        network.stop(0);
        network.wipe(1);
        network.home(0).on_folder(&origin.rollback()).ok();
        std::fs::copy(network_file(network.home(0)), network_file(network.home(1))).unwrap();
        [0, 1].into_iter().for_each(|index| network.start_node(index));
        network.wait_height(1, origin.height);
        network.await_warning(1, "no committee voted for the validators");
        assert_eq!(network.wait_same_head(), origin);
        network.stop_all();
        network.check_chain(1);
    }
}
