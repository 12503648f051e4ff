//! Restores nodes from old copies of their whole folders, including `keys`. No such node may confirm a write on another
//! branch of the chain.

use std::path::Path;
use std::process::Command;

use tests::binary::run;
use tests::node::Home;
use tests::testnet::Testnet;

use crate::membership::common::{assert_says, batch};

fn copy(from: &Path, to: &Path) {
    run(Command::new("cp").args(["-a", "--sparse=always"]).args([from, to])).ok();
}

fn save(home: &Home, name: &str) -> Home {
    let saved = home.beside(name);
    copy(&home.path(), &saved.path());
    saved
}

fn restore(home: &Home, saved: &Home) {
    std::fs::remove_dir_all(home.path()).unwrap();
    copy(&saved.path(), &home.path());
}

/// Asserts that a node refuses writes, and returns why it is not ready.
fn refusal(network: &Testnet, index: usize) -> String {
    let client = network.client(index);
    assert_eq!(client.try_submit(&[batch("fork")]).unwrap().status, 503);
    let answer = client.try_get("/readyz").unwrap();
    assert_eq!(answer.status, 503);
    answer.text
}

#[test]
#[ignore = "slow"]
fn three_nodes_restored_with_their_keys_wait_for_the_fourth() {
    let mut network = Testnet::start(1, 4);
    network.commit_until_all_vote("saved");
    network.stop_all();
    let saved = [0, 1, 2].map(|index| save(network.home(index), &format!("saved-{index}")));
    network.start_all();
    network.commit(0, &batch("paid"));
    let head = network.wait_same_head();
    network.stop_all();

    restore(network.home(0), &saved[0]);
    restore(network.home(1), &saved[1]);
    // Overwriting the files in place keeps their inodes.
    copy(&saved[2].path().join("."), &network.home(2).path());
    (0..3).for_each(|index| network.start_node(index));
    network.stop(0);
    network.start_node(0);
    for index in 0..3 {
        network.wait("a quorum is heard", || match network.status(index) {
            status if status["is_quorum_heard"] == true => Ok(()),
            status => Err(status.to_string()),
        });
        assert_says(&refusal(&network, index), "keys/vote-generation is a copy");
    }

    network.start_node(3);
    assert_eq!(network.wait_same_head(), head);
    network.stop_all();
    network.check_votes();
}
