//! Rollbacks to a block that nodes with a base cannot return to.

use tests::epochs::network_file;
use tests::lmdb::CONSENSUS;
use tests::load::batch;
use tests::membership::ADMIN;
use tests::pruning::{self, KEPT_BLOCKS, PRUNE_ALL, add_blocks, close_pair};
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};

use super::common::{Operator, assert_same_state, serve_rolled_back};

#[test]
#[ignore = "slow"]
fn nodes_that_install_the_agreed_block_vote_unless_they_may_have_voted_since() {
    let mut network = Testnet::start(1, 3);
    network.commit(0, &batch("kept"));
    let agreed = network.wait_same_head();
    network.commit(0, &batch("undone"));
    network.wait_same_head();
    let (member, home) = (network.home(0).clone(), network.home(2).clone());
    let user = home.user();
    let install = |network: &Testnet| {
        let source = network.client(0);
        Operator::of(&member, source).install(&home, &format!("{} --replace", source.url())).ok()
    };
    network.stop(2);
    let installed = install(&network);
    network.stop_all();
    let (votes, generation) = (home.file(CONSENSUS), home.path().join("keys/vote-generation"));
    let file = network_file(&home);
    user.ok(&format!("cp {votes:?} votes; cp {generation:?} generation; cp {file:?} old.toml"));
    assert_says(&home.on_folder(&agreed.rollback()).failed(1), "dgt snapshot install");
    for index in 0..2 {
        network.home(index).on_folder(&agreed.rollback()).ok();
        network.start_node(index);
    }
    // A network of three needs every vote.
    for _ in 0..2 {
        assert!(!install(&network).contains("Before you start"));
    }
    let origin = format!("--block {} --network {:?}", agreed.id, network_file(&member));
    user.ok(&format!("dgt snapshot save origin --from {} {origin}", network.client(0).url()));
    network.start_node(2);
    network.commit_until_all_vote("again");
    network.wait_same_head();

    // The node has now voted under the new id, and its old files are written over the current ones.
    for old in [format!("cp votes {votes:?}"), format!("cp votes {votes:?}; cp generation {generation:?}")] {
        network.stop(2);
        user.ok(&old);
        install(&network);
        network.start_node(2);
        network.client(2).wait_status("duty", "forgot");
    }

    // It loses its ledger, and is once started with the old network file. No peer is left to remind it of its votes.
    network.wipe(2);
    user.ok(&format!("cp old.toml {file:?}"));
    network.start_node(2);
    network.stop_all();
    home.on_folder(&format!("snapshot install origin {origin} --replace")).ok();
    network.start_node(2);
    network.client(2).wait_status("duty", "forgot");
    assert_says(&installed, "every backup of this node must contain ids-01.lmdb");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_replica_of_the_archive_takes_a_network_past_its_horizon() {
        let mut network = pruning::start(1);
        let (home, client) = (network.home(0).clone(), network.client(0).clone());
        network.user().ok(&format!("dgt proposal create dgt.state.keep_versions=64 {ADMIN}"));
        close_pair(&client);
        add_blocks(&client, 2);
        let agreed = client.head();
        add_blocks(&client, KEPT_BLOCKS + 2);
        let horizon = format!("horizon is block {}", client.head().height + 1 - KEPT_BLOCKS);
        home.on_folder(&format!("archive old --from {}", client.url())).ok();
        network.stop(0);
        for flags in ["--dry-run", ""] {
            let printed = home.on_folder(&format!("{PRUNE_ALL} {flags}")).ok();
            assert_says_all(
                &printed,
                &[&horizon, "dgt.state.keep_versions is 64", "must contain ids-01.lmdb"],
            );
        }
        home.on_folder("backup create set").ok();
        assert_says_all(
            &home.on_folder(&agreed.rollback()).failed(1),
            &[&horizon, "Rolling back past the horizon"],
        );

        let (replica, install) = serve_rolled_back(&home, (agreed.height, &agreed.id), str::to_owned);
        let ran = home.user().run(&install);
        assert!(!ran.stderr.contains("warning"), "{ran:?}");
        ran.ok();
        replica.stop();
        network.start_node(0);
        assert_eq!(client.head(), agreed);
        client.commit(&batch("after"));

        let (empty, file) = (home.beside("empty"), network_file(&home));
        let refusal = empty.on_folder(&format!("backup restore set --network {file:?}")).failed(1);
        assert_says(&refusal, &horizon);
        let advice = refusal.split('`').find_map(|part| part.strip_prefix("dgt snapshot")).unwrap();
        let advice = advice.replace("URL", client.url()).replace("BLOCK", &client.head().id);
        empty.on_folder(&format!("snapshot {}", advice.replace("FILE", &format!("{file:?}")))).ok();
        network.stop(0);
        assert_same_state(&empty, &home);
    }
}
