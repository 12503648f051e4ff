//! A ledger of many small blocks. `tests/benches/aged` measures large ones.

use std::os::unix::fs::FileExt as _;

use consensus::RecordKey;
use tests::aged::{Age, AgedNetwork, ORDERS, QUEUE, QUEUED_ROWS, order, transactions};
use tests::client::Client;
use tests::lmdb::{self, CONSENSUS, MERKLE};
use tests::node::{Home, Start};
use tests::random::Random;
use tests::user::assert_says;
use tests::{load, process, tables, tools};
use txfamilies::container::Verb;

/// The network's folder lasts as long as the first `Home`.
fn aged(age: Age) -> (Home, Home) {
    let scratch = Home::new();
    let network = AgedNetwork::at(&scratch.scratch("aged"), age);
    network.generate(&mut |_| {}).unwrap();
    (scratch, network.homes().remove(0))
}

fn answers(client: &Client) -> Vec<serde_json::Value> {
    let paths = [
        format!("/containers/{ORDERS}/rows?limit=1000"),
        format!("/containers/{QUEUE}/rows?limit=1000"),
        format!("/containers/{QUEUE}/rows?limit=1000"),
        "/state?limit=1000&reverse".to_owned(),
        "/blocks?limit=20".to_owned(),
    ];
    paths.iter().map(|path| client.get(path)["data"].take()).collect()
}

// N3.
#[test]
fn a_start_reads_the_vote_store_in_few_requests_and_finds_one_damaged_finalization() {
    const BLOCKS: u64 = 6_000;
    let (_scratch, home) = aged(Age { blocks: BLOCKS, rows: 1_000, validators: 1 });
    let start = || Start::new(&home).set(&["store.check_mib=0", "query.enabled=false"]).serve();
    let node = start();
    let pages = home.file(CONSENSUS).metadata().unwrap().len() / 4_096;
    // About 200 of them are for other files.
    let reads = process::main_thread_io(node.pid()).unwrap().syscr;
    assert!(reads < pages, "{reads} reads, and the vote store has {pages} pages");
    node.stop();

    let key = RecordKey::FinalizedAt { height: BLOCKS / 2 }.encode();
    let votes = std::fs::read(home.file(CONSENSUS)).unwrap();
    let file = std::fs::OpenOptions::new().write(true).open(home.file(CONSENSUS)).unwrap();
    // Each certificate begins with its version. A branch page may have the key, too.
    let record = [&key[..], &[1]].concat();
    for (at, _) in votes.windows(record.len()).enumerate().filter(|(_, found)| *found == record) {
        file.write_all_at(&[!votes[at + 100]], at as u64 + 100).unwrap();
    }
    let node = start();
    let refusal = node.client().try_submit(&[load::batch("never")]).unwrap();
    assert_eq!(refusal.status, 503, "{refusal:?}");
    assert_says(&node.stop(), &format!("is damaged (record {})", data_encoding::HEXLOWER.encode(&key)));
}

mod long {
    use super::*;

    // N1 and N2.
    #[test]
    #[ignore = "needs the LMDB tools"]
    fn a_killed_node_gives_the_same_answers_and_a_rebuilt_folder_verifies() {
        let (_scratch, home) = aged(Age::TINY);
        let node = Start::new(&home).set(&["store.check_mib=0"]).serve();
        node.client().commit(&tables::batch(&[tables::put_texts(
            QUEUE,
            "id LONG, note STRING",
            &["7,again"],
        )]));
        let expected = answers(node.client());
        assert_eq!(expected[2].as_array().unwrap().len() as u64, QUEUED_ROWS + 1);
        // The last commit is not synced yet.
        node.kill();
        let node = Start::new(&home).serve();
        assert!(answers(node.client()) == expected);
        node.stop();

        let digests = home.digests();
        Start::new(&home).arg("--rebuild").serve().stop();
        assert_eq!(home.digests()[..3], digests[..3]);
        lmdb::load(&lmdb::dump(&home.file(MERKLE)), &home.file(MERKLE));
        assert_eq!(home.digests()[..3], digests[..3]);
        assert_says(&home.on_folder("verify --quick").ok(), "clean");
    }

    #[test]
    #[ignore = "needs root"]
    fn a_node_that_caches_its_tree_gives_the_same_answers_and_makes_valid_blocks() {
        tools::require_root();
        let (scratch, home) = aged(Age::TINY);
        // With so little memory, the state outgrows it, and the cache has room for only a part of the tree.
        let meminfo = scratch.scratch("meminfo");
        std::fs::write(&meminfo, "MemTotal: 256 kB\n").unwrap();
        let script = format!(r#"mount --bind {meminfo:?} /proc/meminfo && exec "$@""#);
        let wrapper = ["unshare", "--mount", "sh", "-c", &script, "sh"].map(Into::into);
        let mut node = Start::under(&home, &wrapper).set(&["store.check_mib=0"]).serve();
        node.await_warning("cached the upper levels of the state's tree");
        let mut random = Random::from_env();
        for round in 0..3 {
            let rows = Vec::from_iter((0..2_000).map(|id| order(id, &mut random)));
            node.client().commit(&tables::batch(&transactions(ORDERS, Verb::Put, &rows)));
            let keys = Vec::from_iter(rows.iter().skip(round).step_by(3).map(|row| row[..1].to_vec()));
            node.client().commit(&tables::batch(&transactions(ORDERS, Verb::Delete, &keys)));
        }
        let cached = answers(node.client());
        node.stop();

        // A rebuild fails unless each block gives the state root that it has.
        let node = Start::new(&home).arg("--rebuild").serve();
        assert!(answers(node.client()) == cached);
    }
}
