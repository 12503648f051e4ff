//! A rollback to a block from before the validators moved. Another port stands for another machine.

use tests::client::HeadBlock;
use tests::load::{set, signed};
use tests::testnet::{Testnet, free_ports};
use tests::user::{assert_says, assert_says_all};

const RECORD: &str = "keys/announced-addresses.toml";

/// Announces a new address. The node's next start listens only there.
fn move_away(network: &mut Testnet, index: usize) -> String {
    let (home, address) = (network.home(index), format!("127.0.0.1:{}", free_ports(1)));
    network.user_of(index).ok(&format!("dgt topology address {address} --home {:?}", home.path()));
    let settings = home.path().join("etc/dgt.toml");
    home.user().ok(&format!("sed -i '/^\\[network/,$s/^address = .*/address = \"{address}\"/' {settings:?}"));
    address
}

fn rollback(network: &Testnet, index: usize, to: &HeadBlock) -> String {
    format!(
        "dgt rollback --to-height {} --to-block {} --undo-safeguards --home {:?}",
        to.height,
        to.id,
        network.home(index).path()
    )
}

fn record_of(network: &Testnet, index: usize) -> std::path::PathBuf {
    network.home(index).path().join(RECORD)
}

fn continues(network: &mut Testnet, name: &str) {
    network.start_all();
    network.wait_linked();
    network.commit(0, &signed(&[set(name, 1)]));
}

#[test]
#[ignore = "slow"]
fn a_node_without_links_after_its_rollback_points_to_the_addresses() {
    let mut network = Testnet::start(1, 2);
    network.commit(0, &signed(&[set("kept", 1)]));
    let agreed = network.wait_same_head();
    network.stop_all();
    network.home(0).user().ok(&rollback(&network, 0, &agreed));
    network.start_node(0);
    let advice = network.user_of(0).wait_for("dgt status", "Missing: c1-2");
    assert!(!advice.contains("rolled back") && !advice.contains("dgt rollback"), "{advice}");
    assert_says(&advice, "addresses");
}

#[test]
#[ignore = "slow"]
fn nodes_with_emptied_folders_find_each_other_at_their_newest_addresses() {
    let mut network = Testnet::start(1, 4);
    (0..4).for_each(|index| drop(move_away(&mut network, index)));
    let agreed = network.wait_same_head();
    let addresses = Vec::from_iter((0..4).map(|index| move_away(&mut network, index)));
    network.wait_same_head();
    let user = network.home(0).user();
    (1..4).for_each(|index| {
        drop(user.wait_for(&format!("cat {:?}", record_of(&network, index)), &addresses[3]));
    });
    network.stop_all();

    // A damaged record is named, and replaced.
    std::fs::write(record_of(&network, 0), "half a li").unwrap();
    let report = user.ok(&format!("{} 2>&1", rollback(&network, 0, &agreed)));
    assert_says(&report, "announced-addresses.toml is damaged");
    for index in 1..4 {
        let (home, file) = (network.home(index), "etc/network.toml");
        user.ok(&format!(
            "rm -r {:?}/*; cp {:?} {:?}",
            home.data(),
            network.home(0).path().join(file),
            home.path().join(file)
        ));
    }
    continues(&mut network, "after");
    // They have fetched the older announcements again.
    for index in 1..4 {
        assert_says(&std::fs::read_to_string(record_of(&network, index)).unwrap(), &addresses[0]);
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_newest_addresses_survive_rollbacks_from_different_heads() {
        let mut network = Testnet::start(1, 4);
        network.commit(0, &signed(&[set("kept", 1)]));
        let agreed = network.wait_same_head();
        // The first node sees only its own announcement.
        let mut addresses = vec![move_away(&mut network, 0)];
        network.stop(0);
        addresses.extend((1..4).map(|index| move_away(&mut network, index)));
        network.wait_same_head();
        network.stop_all();
        // An older release leaves no record, so the rollback alone must find the addresses.
        (0..4).for_each(|index| drop(std::fs::remove_file(record_of(&network, index))));

        let user = network.home(0).user();
        let dry_run = user.ok(&format!("{} --dry-run", rollback(&network, 3, &agreed)));
        assert!(!record_of(&network, 3).exists());
        let printed = Vec::from_iter((0..4).map(|index| user.ok(&rollback(&network, index, &agreed))));
        continues(&mut network, "once");
        assert_says_all(&dry_run, &Vec::from_iter(addresses.iter().map(String::as_str)));
        assert_says(&printed[0], &format!("addresses kept  c1-1={}\n", addresses[0]));

        // The ledger has not listed the addresses since.
        let later = network.wait_same_head();
        network.commit(0, &signed(&[set("undone", 1)]));
        network.stop_all();
        (0..4).for_each(|index| drop(user.ok(&rollback(&network, index, &later))));
        continues(&mut network, "twice");
    }
}
