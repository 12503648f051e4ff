//! Tests whether the first release of `dgt` can use a node's folder before and after the first epoch boundary.

use tests::epochs::{change_quorum, propose, rotate};
use tests::load::batch;
use tests::node::{Home, Start};
use tests::released;
use tests::testnet::Testnet;
use tests::user::{User, assert_says};

use crate::backup::old_committees::common::assert_equal;

fn with_release(home: &Home) -> User {
    home.user().using(&released::FIRST.dgt())
}

/// Asserts that the released and current versions print the same digests, and that starting the current version leaves
/// the ledger unchanged.
fn assert_opens_unchanged(home: &Home) {
    let digest = format!("dgt digest '{}'", home.data().display());
    assert_eq!(home.user().ok(&digest), with_release(home).ok(&digest));
    let digests = home.digests();
    home.start().stop();
    assert_eq!(home.digests()[..3], digests[..3]);
}

fn assert_release_refuses(home: &Home) {
    let digests = home.digests();
    let refusal = Start::under(home, &released::FIRST.instead()).refusal();
    assert_says(&refusal, "block-01.lmdb: format version 5");
    assert_eq!(home.digests(), digests);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the first release"]
    fn the_first_release_runs_a_network_of_one_until_its_first_boundary() {
        let home = Home::new();
        let commit_by_release = |name| {
            let node = Start::under(&home, &released::FIRST.instead()).serve();
            node.client().commit(&batch(name));
            let head = node.client().head();
            node.stop();
            head
        };
        commit_by_release("first");
        assert_opens_unchanged(&home);
        let node = home.start();
        propose(&home, node.client(), &home.path(), "dgt.protocol=2");
        node.stop();
        home.on_folder("backup create before").ok();
        with_release(&home).ok("dgt backup verify before");
        let last = commit_by_release("second");

        let node = home.start();
        change_quorum(&home, node.client(), "nodes");
        node.stop();
        assert_release_refuses(&home);
        home.on_folder("backup create after").ok();
        let restore = format!("dgt backup restore --replace after '{}'", home.data().display());
        with_release(&home).refused(&restore, "format 5");

        home.on_folder(&last.rollback()).ok();
        commit_by_release("third");
    }

    #[test]
    #[ignore = "needs the first release"]
    fn the_first_release_runs_a_network_of_four_until_its_first_boundary() {
        let mut network = Testnet::create_by(&released::FIRST.dgt(), 1, 4);
        let start = |network: &mut Testnet, wrapper: Vec<_>, name| {
            (0..4).for_each(|index| network.run_under(index, wrapper.clone()));
            network.start_all();
            network.wait_ready();
            network.commit(0, &batch(name));
        };
        let stop = |network: &mut Testnet| {
            network.wait_same_head();
            network.stop_all();
        };
        start(&mut network, released::FIRST.instead(), "first");
        stop(&mut network);
        (0..4).for_each(|index| assert_opens_unchanged(network.home(index)));
        start(&mut network, Vec::new(), "second");
        propose(network.home(0), network.client(0), &network.path(), "dgt.protocol=2");
        stop(&mut network);
        start(&mut network, released::FIRST.instead(), "third");
        stop(&mut network);

        start(&mut network, Vec::new(), "fourth");
        rotate(network.home(0), network.client(0), "second");
        network.commit(1, &batch("fifth"));
        stop(&mut network);
        (1..4).for_each(|index| assert_release_refuses(network.home(index)));
        // The released version also refuses to start on node 0, but gives a different error. It looks up the vote key in
        // the network file before it opens the ledger, and node 0's key has been rotated.
        assert_says(&Start::under(network.home(0), &released::FIRST.instead()).refusal(), "vote key");
        assert_equal(&[0, 1, 2, 3].map(|index| network.home(index)));
    }
}
