//! Replicas, archives and feeds whose sources have pruned.

use tests::binary::run;
use tests::feed::feed_command;
use tests::node::{Home, Start};
use tests::postgres::Postgres;
use tests::pruning::{PRUNE_ALL, Past, add_blocks, prunable};
use tests::replicas::follow;
use tests::testnet::{Testnet, free_ports};
use tests::user::{assert_says, suggested};

const GONE: &str = "the source no longer has block 1. Add an archive";

/// A running node that has pruned, and has blocks that its archive `old` lacks.
fn pruned_beside_an_archive() -> (Testnet, Past) {
    let (mut network, past, _) = prunable();
    network.start_node(0);
    network.home(0).on_folder(&format!("archive old --from {}", network.client(0).url())).ok();
    network.stop(0);
    network.home(0).on_folder(PRUNE_ALL).ok();
    network.start_node(0);
    add_blocks(network.client(0), 2);
    (network, past)
}

#[test]
fn a_replica_and_an_archive_ask_the_next_source_and_say_what_to_do_without_one() {
    let (mut network, past) = pruned_beside_an_archive();
    let (home, client) = (network.home(0), network.client(0));
    let both = format!("{},{}", client.url(), home.scratch("old").display());
    // Only the archive can show the checkpoint. The node must count as a source all the same.
    let checkpoint = format!("{}:{}", past.height, past.block);
    let copied = home.on_folder(&format!("archive new --from {both} --checkpoint {checkpoint}")).ok();
    assert_says(&copied, &format!("the archive ends at block {}", client.head().height));

    let replica = Home::new();
    let node = follow(&replica, home, client.url()).serve();
    assert_says(&node.client().wait_for("/status", GONE), "dgt snapshot install --replace");
    node.stop();
    // Only the node can show this checkpoint.
    let recent = format!("network.checkpoint={}:{}", client.head().height, client.head().id);
    let node = follow(&replica, home, &both).set(&[&recent]).serve();
    node.client().wait_same_head(client);
    node.client().get(&format!("/transactions/{}", past.transaction()));

    // The id log confirms a checkpoint below the base.
    assert!(!network.stop(0).contains("ERROR"));
    let start = |block: &str| {
        let setting = format!("--set=network.checkpoint={}:{block}", past.height);
        Start::as_settled(network.home(0), &[]).arg(setting)
    };
    start(&past.block).serve().stop();
    assert_says(&start(&"ab".repeat(64)).refusal(), "this node has another history");
}

#[test]
fn a_newcomer_and_a_short_id_are_told_of_the_base() {
    let (network, past) = pruned_beside_an_archive();
    let (user, client) = (network.user(), network.client(0));
    user.refused(
        &format!("dgt transaction show {}", &past.transaction()[..12]),
        "no longer has the blocks up to",
    );

    let (url, id, port) = (client.url(), network.lineage(0).current(), free_ports(15));
    let join = format!("dgt join {url} --network-id {id} --name c1-2 --address 127.0.0.1:{port} --home new");
    let printed = user.ok(&join);
    assert!(!printed.contains("You can start the node now"), "{printed}");
    user.ok(&suggested(&printed, "dgt snapshot install").replace("BLOCK", &client.head().id));
    assert_says(&user.ok(&join), "You can start the node now");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn a_new_feed_needs_a_source_with_the_whole_chain() {
        let (network, _) = pruned_beside_an_archive();
        let (home, client) = (network.home(0), network.client(0));
        let postgres = Postgres::start();
        postgres.create_database("mirror");
        let feed = |sources: &str| run(feed_command(home, sources, &postgres.url("mirror")).arg("--once"));
        assert_says(&feed(client.url()).failed(1), GONE);
        feed(&format!("{},{}", client.url(), home.scratch("old").display())).ok();
        assert_eq!(postgres.psql("mirror", "SELECT block FROM ledger.cursor"), client.head().id);
    }
}
