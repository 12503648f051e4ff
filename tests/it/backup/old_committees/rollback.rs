//! `dgt rollback` across epochs (SPEC 3.16 E11).

use tests::epochs::{boundary, certificate, change_quorum, check_offline, epoch, propose, rotate};
use tests::load::batch;
use tests::node::Home;
use tests::pairs::{self, Layout};
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::assert_says;

use crate::backup::old_committees::common::{assert_equal, in_epoch_3};

#[test]
#[ignore = "slow"]
fn the_committee_after_the_agreed_block_votes() {
    let home = Home::new();
    let node = in_epoch_3(&home);
    let rotation = boundary(node.client(), 2);
    let undone = certificate(node.client(), node.client().head().id);
    let block_1 = node.client().get("/blocks?reverse")["data"][1]["header_signature"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    node.stop();
    for (height, block, number, key) in [
        (rotation.height, rotation.id(), 2, "vote"),
        (rotation.height - 1, rotation.parent, 1, "vote-1"),
        (1, block_1, 0, "vote-1"),
    ] {
        let command = format!("rollback --to-height {height} --to-block {block} --undo-safeguards");
        let committee = format!("epoch           {number}\ncommittee       c1-1\nthis node       ");
        let seat = format!("{committee}votes as c1-1 with keys/{key}.priv");
        assert_says(&home.on_folder(&format!("{command} --dry-run")).ok(), &seat);
        assert_says(&home.on_folder(&command).ok(), &seat);
        assert_says(&check_offline(&home, "verify-certificate", &undone).failed(1), "rolled back");

        let node = home.start();
        node.client().commit(&batch("after"));
        assert_eq!(epoch(node.client()), number);
        let fresh_home = Home::new();
        let fresh = follow(&fresh_home, &home, node.client().url()).serve();
        fresh.client().wait_same_head(node.client());
        for source in [fresh, node] {
            let client = source.client();
            check_offline(&home, "verify-certificate", &certificate(client, client.head().id)).ok();
            source.stop();
        }
        assert_equal(&[&home, &fresh_home]);
    }
}

mod long {
    use super::*;

    /// A file's digest covers its format version, which changes when the file is closed or when an epoch boundary is stored
    /// in it. Even so, a chain must have the same digests whether it is stored in one pair of files or in several.
    #[test]
    #[ignore = "slow"]
    fn closed_files_and_epochs_give_the_digests_of_a_single_file() {
        let numbered = Layout::PairPerMib.new_home();
        let single = Home::new();
        let node = numbered.start();
        let heads = ["nodes", "clusters"].map(|quorum| {
            node.client().commit(&pairs::filling(quorum));
            let head = node.client().head();
            change_quorum(&numbered, node.client(), quorum);
            head
        });
        let replica = follow(&single, &numbered, node.client().url()).serve();
        replica.client().wait_same_head(node.client());
        replica.stop();
        node.stop();
        assert_eq!(pairs::count(&numbered), 3);
        assert_equal(&[&numbered, &single]);
        for (number, to) in heads.iter().enumerate().rev() {
            for home in [&numbered, &single] {
                home.on_folder(&to.rollback()).ok();
            }
            assert_equal(&[&numbered, &single]);
            let node = numbered.start();
            assert_eq!(epoch(node.client()), number as u64);
            node.stop();
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_rollback_brings_removed_validators_back() {
        let mut network = Testnet::start(1, 4);
        network.commit(0, &batch("kept"));
        rotate(network.home(1), network.client(1), "second");
        let agreed = boundary(network.client(1), 1);
        let steps = [2, 3, 4].map(|node| serde_json::json!({"do": "remove", "name": format!("c1-{node}")}));
        let change = format!("dgt.topology={}", serde_json::json!({"changes": steps}));
        propose(network.home(0), network.client(0), &network.path(), &change);
        (0..4).for_each(|index| network.client(index).wait_status("epoch", "2"));
        let removal = boundary(network.client(0), 2);
        network.stop_all();

        // The network file lists four validators, but only one remains. A restore must therefore print the advice for a
        // single-node network.
        network.home(0).on_folder("backup create set").ok();
        network.start_node(0);
        network.stop(0);
        let advice = network.home(0).on_folder("backup restore set --replace").ok();
        assert_says(&advice, "as the only validator");

        let [to_removal, to_agreed] = [removal, agreed]
            .map(|to| format!("rollback --to-height {} --to-block {} --undo-safeguards", to.height, to.id()));
        let tried = network.home(1).on_folder(&format!("{to_removal} --dry-run")).ok();
        assert_says(&tried, "committee       c1-1\nthis node       has no vote key in this committee");
        for index in 0..4 {
            assert_says(&network.home(index).on_folder(&to_agreed).ok(), "c1-1, c1-2, c1-3, c1-4\n");
        }
        // Wipe node 3, so that it has to sync the whole chain from its peers.
        std::fs::remove_dir_all(network.home(3).data()).unwrap();
        network.start_all();
        network.commit(1, &batch("after"));
        network.commit_until_all_vote("all");
        let head = network.wait_same_head();
        check_offline(network.home(0), "verify-certificate", &certificate(network.client(3), head.id)).ok();
        network.stop_all();
        network.check_votes();
        assert_equal(&[0, 1, 2, 3].map(|index| network.home(index)));
    }
}
