//! Tests the appointment of delegates, and the quorum rule that counts nodes instead of clusters.

use tests::load::batch;
use tests::membership::ADMIN;
use tests::node::Home;
use tests::testnet::Testnet;
use tests::user::assert_says;

#[test]
fn new_networks_count_by_nodes_where_that_is_equally_safe_and_explain_the_choice_elsewhere() {
    for (shape, is_by_nodes, words) in [
        ("--clusters 1 --nodes 4", false, "may be down"),
        ("--clusters 4 --nodes 2", true, "any 2 nodes may be down"),
        ("--clusters 4 --nodes 2 --quorum clusters", false, "any 2 nodes may be down; it is equally safe"),
        ("--clusters 2 --nodes 2", false, "any one node may be down; a member who runs 2 nodes can fork"),
        ("--clusters 2 --nodes 2 --quorum nodes", true, "no member can fork"),
        ("--clusters 2 --nodes 4", false, "any 2 nodes may be down; a member who runs 4 nodes can fork"),
        ("--clusters 4 --nodes 4", false, "any 5 nodes may be down; any 6 faulty nodes can fork"),
    ] {
        let user = Home::new().user();
        assert_says(&user.ok(&format!("dgt testnet create --out net {shape}")), words);
        assert_says(&user.ok("dgt genesis show net/network.toml"), words);
        assert_eq!(user.read("net/network.toml").contains("quorum = \"nodes\""), is_by_nodes, "{shape}");
    }
}

#[test]
fn four_clusters_of_two_continue_without_two_nodes_of_one_member_or_of_two() {
    let mut network = Testnet::start(4, 2);
    for (name, stopped) in [("one member", [2, 3]), ("two members", [4, 7])] {
        network.start_all();
        network.commit_until_all_vote(name);
        stopped.into_iter().for_each(|index| drop(network.stop(index)));
        network.commit(0, &batch(name));
    }
}

#[test]
#[ignore = "slow"]
fn two_clusters_of_two_vote_for_the_quorum_by_nodes_and_then_spare_any_node() {
    let mut network = Testnet::start(2, 2);
    assert_says(
        &network.user().ok(&format!("dgt topology quorum nodes {ADMIN}")),
        "can fork the chain alone",
    );
    network.wait_votes_in(1);
    assert_says(&network.user().ok("dgt topology quorum"), "c1: 1 of 2, c2: 1 of 2");
    network.stop(0);
    network.user().ok("dgt backup create --home net/dgt_clust/c1/dgt1 saved");
    for index in [1, 2, 3, 0] {
        network.start_all();
        network.commit_until_all_vote(&format!("with{index}"));
        network.stop(index);
        network.commit((index + 1) % 4, &batch(&format!("without{index}")));
    }
    network.user().ok("dgt backup restore --home net/dgt_clust/c1/dgt1 --replace saved");
    network.start_node(0);
    network.wait_votes_in(1);
    network.stop(1);
    network.commit(0, &batch("needs the restored"));
    network.stop_all();
    network.check_votes();
}

#[test]
fn removing_the_only_delegate_appoints_another() {
    let network = Testnet::start(1, 2);
    assert_says(&network.user().ok(&format!("dgt topology remove c1-1 {ADMIN}")), "make c1-2 a delegate");
    network.client(1).wait_votes_in(1);
}
