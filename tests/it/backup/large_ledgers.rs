//! Tests for ledgers that have several pairs of files, and for the recipes in docs/operate/large-ledgers.md. Such ledgers are
//! also covered by the tests for kills, power losses, damage, full disks and interrupted rollbacks.

use ledger::Reader;
use ledger_types::Batch;
use tests::client::Outcome;
use tests::lmdb::{self, BLOCK};
use tests::load::{batch, set, signed};
use tests::long_chain;
use tests::node::Home;
use tests::page::Page;
use tests::pairs::{self, Layout, filling};
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::{until, wait_for_file};

const DIGEST: &str = "dgt digest c1/dgt1/data";

/// Returns the code block with this name in docs/operate/large-ledgers.md.
fn recipe(name: &str) -> String {
    Page::read("docs/operate/large-ledgers.md").block(name)
}

fn in_data_folder(home: &Home, script: &str) -> String {
    tests::tools::require("mdb_dump");
    home.user().ok(&format!("cd {:?}; {script}", home.data()))
}

#[test]
#[ignore = "needs the LMDB tools"]
fn nodes_with_different_files_agree_on_duplicates_digests_and_exports() {
    let mut network = Testnet::create(1, 2);
    pairs::close_at_every_mib(network.home(0));
    network.start_all();
    network.commit(0, &batch("once"));
    network.commit(0, &filling("first"));
    // Index records lag by up to 63 blocks, so add enough blocks for the first transaction to be indexed.
    (0..64).for_each(|number| network.client(0).commit(&batch(&number.to_string())));
    network.commit(0, &filling("second"));
    network.commit(0, &batch("last"));
    wait_for_file(&network.home(0).file("block-02.filter"));
    network.stop_all();
    network.start_all();
    network.wait_ready();
    for index in 0..2 {
        let outcome = network.client(index).decide(&signed(&[set("once", 1), set(&network.name(index), 1)]));
        let message =
            "The transaction is committed already, in another batch or under another signature".to_owned();
        let transaction = batch("once").transactions.remove(0).header_signature;
        assert_eq!(outcome, Outcome::Invalid { transaction, message });
    }
    let head = network.wait_same_head();
    let replica = Layout::PairPerMib.new_home();
    let node = follow(&replica, network.home(0), network.client(0).url()).serve();
    until("the replica catches up", || node.client().head(), |copied| *copied == head);
    node.stop();
    network.stop_all();

    let numbered = network.home(0);
    let single = network.home(1);
    assert_eq!([numbered, single].map(pairs::count), [3, 1]);
    assert!(pairs::count(&replica) > 1);
    let digests = single.digests();
    for home in [numbered, single, &replica] {
        assert_eq!(home.digests()[..3], digests[..3]);
        assert_eq!(
            in_data_folder(home, &Page::read("docs/reference/lmdb.md").block("compare-pairs")),
            format!("{}  -\n{}  -\n", digests[0], digests[2])
        );
    }
    assert!(numbered.on_folder("export blocks").ok() == single.on_folder("export blocks").ok());
    replica.on_folder("verify").ok();
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_closed_file_is_dumped_and_moved_under_load() {
    tests::tools::require("mdb_dump");
    let home = Layout::PairPerMib.new_home();
    let node = home.start();
    let early = filling("early");
    let client = node.client();
    client.commit(&early);
    // /dev/shm stands in for a second disk, because it is a separate file system.
    let disk = tempfile::tempdir_in("/dev/shm").unwrap();
    let moving = recipe("move").replace("/mnt/archive", disk.path().to_str().unwrap());
    in_data_folder(&home, &moving);
    assert!(!home.file(BLOCK).is_symlink(), "a file must not be moved while it is written");
    client.commit(&batch("next pair"));
    for filter in ["block-01.filter", "txn-receipts-01.filter"] {
        wait_for_file(&home.file(filter));
    }
    let dump = std::thread::scope(|scope| {
        let operator = scope.spawn(|| {
            let dump = lmdb::dump(&home.file(BLOCK));
            assert!(home.user().ok(&format!("dgt dump c1/dgt1/data/{BLOCK}")) == dump);
            home.user().refused("dgt dump c1/dgt1/data/merkle-01.lmdb", "is held");
            in_data_folder(&home, &moving);
            dump
        });
        (0..)
            .take_while(|_| !operator.is_finished())
            .for_each(|number: u32| client.commit(&batch(&number.to_string())));
        operator.join().unwrap()
    });
    assert_says(&dump, &early.header_signature);
    assert!(home.file(BLOCK).is_symlink());
    node.stop();

    let node = home.start();
    node.client().get(&format!("/receipts?id={}", early.transactions[0].header_signature));
    node.client().commit(&batch("moved"));
    assert_eq!(
        std::fs::read_dir(disk.path()).unwrap().count(),
        2,
        "the node must not create files on the other disk"
    );
    assert!(lmdb::dump(&home.file(BLOCK)) == dump);
    node.stop();
    assert_says(&home.on_folder("verify").ok(), "clean");

    drop(disk);
    let digest = home.user().fails(DIGEST);
    for text in [home.refusal(), digest, home.on_folder("verify").failed(1), home.on_folder("doctor").stdout]
    {
        assert_says(&text, "block-01.lmdb is missing; it holds the heights from 0 to 1");
    }
}

#[test]
fn a_generated_chain_is_valid_and_a_node_continues_it() {
    let home = Home::new();
    let spill = tempfile::tempdir().unwrap();
    let sample = long_chain::generate(&home, 3, 3, Some(spill.path())).unwrap();
    assert!(home.file(lmdb::RECEIPTS).is_symlink());
    assert_eq!(pairs::count(&home), 3);
    assert_says(&home.on_folder("verify").ok(), "executed again yes");
    let node = home.start();
    node.client().get(&format!("/receipts?id={}", sample[0]));
    node.client().commit(&batch("more"));
    let network_id = node.client().status()["network_id"].as_str().unwrap().parse().unwrap();
    node.stop();
    let block = Reader::of_stopped(&home.data(), network_id).unwrap().block(4).unwrap().unwrap();
    assert_eq!(block.batches().cloned().flat_map(Batch::verify).count(), 10, "all signatures must be valid");
    home.on_folder("verify --quick").ok();
}

#[test]
fn the_doctor_warns_before_the_numbers_run_out() {
    let home = Home::new();
    home.start().stop();
    let add =
        |number: u16| std::fs::hard_link(home.file(BLOCK), home.file(&format!("block-{number:02}.lmdb")));
    (2..225).try_for_each(add).unwrap();
    for (number, warns) in [(225, false), (226, true)] {
        add(number).unwrap();
        assert_eq!(home.on_folder("doctor").stdout.contains("of 256 possible file pairs"), warns, "{number}");
    }
}

mod long {
    use tests::node::Start;
    use tests::released::PREVIOUS;
    use tests::stopped;

    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn a_released_folder_gets_a_second_pair_which_the_previous_release_reads() {
        let home = Home::new();
        let node = Start::under(&home, &PREVIOUS.instead()).serve();
        stopped::fill(&node, "");
        node.client().commit(&filling("old"));
        let head = node.client().head();
        node.stop();
        let printed = home.user().using(&PREVIOUS.dgt()).ok(DIGEST);
        assert_eq!(home.user().ok(DIGEST), printed);

        let start = || Start::under(&home, &["env".into(), "DGT_STORE_FILE_MIB=1".into()]).serve();
        start().stop();
        home.digests()[..3].iter().for_each(|digest| assert_says(&printed, digest));
        let node = start();
        node.client().commit(&batch("new"));
        node.stop();
        assert_eq!(pairs::count(&home), 2);
        home.on_folder("verify").ok();
        assert_eq!(Start::under(&home, &PREVIOUS.instead()).serve().client().head().height, head.height + 1);
    }
}
