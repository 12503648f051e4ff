//! Committee changes that need `--force`, and changes that are refused.

use tests::load::batch;
use tests::membership::{ADMIN, Newcomer, grow};
use tests::testnet::Testnet;
use tests::user::{assert_says, suggested};

#[test]
fn one_node_becomes_four_which_continue_without_the_first() {
    let mut network = Testnet::start(1, 1);
    let nodes = grow(&network);
    network.commit(0, &batch("with the first"));
    network.stop(0);
    let second = nodes[0].0.client();
    second.wait_votes_in(1);
    second.commit(&batch("without the first"));
}

#[test]
#[ignore = "slow"]
fn a_forced_change_whose_nodes_vanish_is_rolled_back() {
    let mut network = Testnet::start(1, 1);
    network.commit(0, &batch("before"));
    let before = network.client(0).head();
    drop(grow(&network));
    network.client(0).wait_refusal("");
    network.stop(0);
    network.home(0).on_folder(&before.rollback()).ok();
    network.start_node(0);
    network.commit(0, &batch("alone again"));
    assert_eq!(network.status(0)["validators"], 1);
}

#[test]
fn a_refused_join_writes_nothing_and_a_repeated_one_keeps_keys_and_settings() {
    let network = Testnet::start(1, 1);
    network.commit(0, &batch("first"));
    let user = network.user();
    let Newcomer { home, address, join } = Newcomer::new(&network, "c1-2", "node2");
    for (line, cause) in [
        (join.replace(&network.lineage(0).current().to_string(), &"ab".repeat(32)), "belongs to network"),
        (format!("{join} --block {}", "ab".repeat(64)), "cannot prove that this block is final"),
        (join.replace("c1-2", "'a;b'"), "--name"),
        (join.replace(&address, "0.0.0.0:1"), "cannot dial"),
        (join.replace("node2", "net/dgt_clust/c1/dgt1"), "belong to the validator c1-1"),
    ] {
        user.refused(&line, cause);
        assert!(!home.path().exists(), "{line}");
    }
    let first = user.ok(&format!("{join} --block {}", network.client(0).head().id));
    assert_says(&first, "For a vote on settings, create a key");
    let settings = home.path().join("etc/dgt.toml");
    std::fs::write(&settings, "[store]\ncheck_mib = 7\n").unwrap();
    assert_eq!(user.ok(&join), first);
    assert_says(&std::fs::read_to_string(settings).unwrap(), "\ncheck_mib = 7\n");

    user.ok(&format!("{} --force {ADMIN}", suggested(&first, "dgt topology add")));
    assert_says(&user.ok(&join), "have agreed");
    let withdraw = format!("dgt topology withdraw c1-2 {ADMIN}");
    user.ok(&withdraw);
    user.refused(&withdraw, "no agreed change for c1-2");
}

#[test]
fn refusals_name_their_cause() {
    let mut network = Testnet::create(1, 1);
    let file = network.home(0).path().join("etc/network.toml");
    tests::network_file::begin_with(&file, 1);
    network.start_all();
    network.wait_ready();
    let user = network.user();
    let refusal = |change: &str| user.fails(&format!("dgt topology {change} {ADMIN}"));
    assert_says(&refusal("quorum nodes"), "dgt proposal create dgt.protocol=2");
    user.ok(&format!("dgt proposal create dgt.protocol=2 {ADMIN}"));
    user.save("typo.json", "\u{feff}{\"changes\": [{\"do\": \"drop\"}]}\r\n");
    for (change, cause) in [
        ("remove c1-1", "has no validators"),
        ("remove c1-9", "There is no validator c1-9"),
        ("remove c1-1 --evidence", "no evidence against c1-1"),
        ("delegate c1-1 no", "needs at least 1 delegates"),
        ("change typo.json", "unknown variant `drop`"),
    ] {
        assert_says(&refusal(change), cause);
    }
    assert_says(&user.ok(&format!("dgt topology delegate c1-1 yes {ADMIN}")), "unchanged");
}
