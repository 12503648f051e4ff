//! What a node and its commands say around a first start and a restore is true, and a normal one raises no alarm.

use tests::load::{set, signed};
use tests::node::{Home, Start};
use tests::testnet::{Testnet, free_ports};
use tests::user::assert_says;

#[track_caller]
fn assert_calm(log: &str) {
    // A node may look for its quorum before its links are up.
    let is_alarm =
        |line: &&str| (line.contains("WARN") || line.contains("ERROR")) && !line.contains("no_quorum");
    assert_eq!(Vec::from_iter(log.lines().filter(is_alarm)), [""; 0]);
    assert!(!log.contains("lost votes"), "{log}");
}

#[test]
#[ignore = "slow"]
fn the_only_validator_starts_from_a_new_bundle_without_a_warning() {
    let home = Home::new();
    let address = format!("127.0.0.1:{}", free_ports(1));
    home.user().ok(&format!(
        "dgt member init alpha --node a1={address}
         dgt genesis new --open --member alpha.pub --out network.toml
         dgt keys import alpha/a1.keys --home c1/dgt1"
    ));
    for name in ["first", "second"] {
        let node = Start::new(&home).arg("--network=network.toml").serve();
        node.client().commit(&signed(&[set(name, 1)]));
        assert_calm(&node.stop());
    }

    // On a new machine, the operator must confirm once that the files are the newest.
    home.user().ok("dgt backup create set --home c1/dgt1
                    dgt keys import alpha/a1.keys --home new
                    dgt backup restore set --home new --network network.toml");
    let new = home.beside("new");
    assert_says(&new.refusal(), "may be old copies");
    assert_calm(&Start::new(&new).arg("--trust-vote-store").serve().stop());
    assert_calm(&new.start().stop());
}

#[test]
#[ignore = "slow"]
fn a_first_start_and_a_restore_beside_voting_peers_raise_no_alarm() {
    let mut network = Testnet::start(1, 4);
    network.commit_until_all_vote("before");
    assert_calm(&network.stop(0));
    network.home(0).on_folder("backup create set").ok();
    network.start_node(0);
    network.wait_ready();
    network.commit_until_all_vote("since");
    network.stop(0);
    let restored = network.home(0).on_folder("backup restore set --replace").ok();
    assert!(restored.contains("resumes by itself") && !restored.contains("rollback"), "{restored}");
    network.start_node(0);
    network.wait_ready();
    network.commit_until_all_vote("after");
    // This one is true: the set lacks the votes since.
    let log = network.stop(0);
    assert_calm(&Vec::from_iter(log.lines().filter(|line| !line.contains("vote history lost"))).join("\n"));
}

#[test]
#[ignore = "slow"]
fn a_restore_says_which_keys_and_sets_fit_across_a_rotation() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&signed(&[set("old", 1)]));
    let head = node.client().head();
    node.stop();
    let user = home.user().with("DGT_HOME", home.path());
    user.ok("dgt backup create old; dgt keys export old.keys");
    let node = home.start();
    node.operator().ok("dgt rotate; dgt keys export both.keys");
    assert_says(&node.operator().run("dgt rotate --forget").stderr, "cannot continue from a backup");
    node.stop();
    user.ok("dgt backup create new; dgt keys export new.keys");

    let restore = |keys: &str, set: &str| {
        let folder = home.beside(&format!("{keys}-{set}"));
        folder.on_folder(&format!("keys import {keys}.keys")).ok();
        user.ok(&format!("cp -r $DGT_HOME/etc {keys}-{set}"));
        let ran = folder.on_folder(&format!("backup restore {set}"));
        (ran.stdout + &ran.stderr, folder)
    };
    assert_says(&restore("new", "old").0, "cannot continue from these blocks");
    assert_says(&restore("old", "new").0, "the keys were saved before a rotation");
    let (advice, folder) = restore("both", "old");
    assert_says(&advice, "the committee has changed since these blocks");
    assert_says(&folder.on_folder("doctor --answer grown=no").stdout, &head.plain_rollback());
    folder.on_folder(&head.rollback()).ok();
    folder.start().client().commit(&signed(&[set("again", 1)]));
}

mod long {
    use tests::wait::wait;

    use super::{Testnet, assert_calm, set, signed};

    #[test]
    #[ignore = "slow"]
    fn members_that_wait_long_for_their_first_quorum_are_not_told_to_roll_back() {
        let mut network = Testnet::create(1, 4);
        (0..2).for_each(|index| network.start_node(index));
        // After 15 s, each takes the other's unanswered questions for a sign of lost votes.
        wait("the first node doubts the second", || {
            let status = network.status(0);
            (status["links"][0]["is_voting"] == false && status["heard"] == 2)
                .then_some(())
                .ok_or(status.to_string())
        });
        network.start_node(2);
        network.wait_ready();
        network.commit(0, &signed(&[set("first", 1)]));
        (0..3).for_each(|index| assert_calm(&network.stop(index)));
    }
}
