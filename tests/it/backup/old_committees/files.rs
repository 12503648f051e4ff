//! Tests the commands that read and write a stopped node's files, on a chain with several epochs.

use consensus::RecordKey;
use ledger::store::{Durability, File, FileOptions};
use ledger_types::signature::Curve;
use tests::epochs::{boundary, epoch};
use tests::lmdb::{BLOCK, CONSENSUS, FILES};
use tests::load::{batch, key};
use tests::node::{Home, Start, copy_files};
use tests::user::{assert_says, assert_says_all};

use crate::backup::old_committees::common::in_epoch_3;

#[test]
#[ignore = "slow"]
fn exports_dumps_backups_and_rebuilds_keep_all_epochs() {
    let home = Home::new();
    let node = in_epoch_3(&home);
    let ask = |words: &str| node.user().ok(&format!("dgt {words} --url $DGT_API_URL"));
    let exported = ask("export blocks");
    let new_key = key(Curve::Ed25519, "second").public_key().to_string();
    let rotation = boundary(node.client(), 2).height;
    for (height, block) in (0..).zip(exported.lines()).skip(1) {
        let block: serde_json::Value = serde_json::from_str(block).unwrap();
        assert_eq!(block["header"]["signer_public_key"] == new_key, height > rotation);
        assert_says(&ask(&format!("block votes {height}")), "c1-1");
    }
    node.stop();
    assert_eq!(home.on_folder("export blocks").ok(), exported);

    let digests = home.digests();
    home.on_folder("keys export rotated.keys").ok();
    home.on_folder("backup create set").ok();
    assert_says(&std::fs::read_to_string(home.scratch("set/manifest.json")).unwrap(), "\"record_format\": 7");
    Start::new(&home).arg("--rebuild").serve().stop();
    assert_eq!(home.digests()[..3], digests[..3]);
    let restored = home.on_folder("backup restore set --replace").ok();
    assert_says_all(&restored, &["epoch          3", "as the only validator"]);
    for name in FILES {
        let file = home.file(name);
        home.user().ok(&format!("dgt dump {file:?} -o {name}; dgt load --replace -f {name} {file:?}"));
    }
    assert_eq!(home.digests(), digests);
    let node = Start::new(&home).arg("--trust-vote-store").serve();
    node.client().commit(&batch("restored"));
    assert_eq!(epoch(node.client()), 3);
    node.stop();
}

/// Maps a record's value to its new value, or to `None` to delete the record.
type Edit = fn(Vec<u8>) -> Option<Vec<u8>>;

/// Edits a record in the store file `name`, keeping the record's checksum valid.
fn edit(home: &Home, name: &str, key: &[u8], change: Edit) {
    let options = FileOptions { durability: Durability::EveryCommit, map_bytes: 1 << 30, must_exist: true };
    let file = File::open(&home.file(name), options).unwrap();
    let mut writer = file.write().unwrap();
    match change(writer.get(key).unwrap().unwrap_or_default().to_vec()) {
        Some(value) => writer.put(key, &value).unwrap(),
        None => assert!(writer.delete(key).unwrap()),
    }
    writer.commit().unwrap();
}

#[test]
fn verify_names_a_wrong_committee_and_one_that_nothing_proves() {
    let home = Home::new();
    let node = in_epoch_3(&home);
    let finalization = RecordKey::FinalizedAt { height: boundary(node.client(), 2).height }.encode();
    node.stop();
    copy_files(&home.data(), &home.scratch("sound"));
    let record = |epoch: u64| [&[8], &epoch.to_be_bytes()[..]].concat();
    let rename: Edit = |mut value| {
        let name = value.windows(4).rposition(|bytes| bytes == b"c1-1")?;
        value[name] = b'x';
        Some(value)
    };
    let cases: [(_, _, Edit, _); 6] = [
        (BLOCK, record(2), |_| None, "epoch 2"),
        (BLOCK, record(2), rename, "not the committee that its boundary names"),
        (
            BLOCK,
            record(2),
            |value| Some([&[1], &value[1..]].concat()),
            "differs from what the blocks produce",
        ),
        (BLOCK, record(4), |_| Some(vec![0]), "has 4 records, but the blocks produce 3"),
        (BLOCK, vec![0], |meta| Some([&meta[..8], &[4], &meta[9..]].concat()), "the blocks require 7"),
        (CONSENSUS, finalization, |_| None, "nothing proves the committee of epoch 2"),
    ];
    for (name, key, change, words) in cases {
        edit(&home, name, &key, change);
        assert_says(&home.on_folder("verify --quick").failed(1), words);
        copy_files(&home.scratch("sound"), &home.data());
    }
}

#[test]
fn verify_accepts_votes_of_epochs_that_the_blocks_have_not_reached() {
    let home = Home::new();
    home.start().stop();
    copy_files(&home.data(), &home.scratch("old"));
    in_epoch_3(&home).stop();
    std::fs::copy(home.file(CONSENSUS), home.scratch("old").join(CONSENSUS)).unwrap();
    copy_files(&home.scratch("old"), &home.data());
    assert_says(&home.on_folder("verify").ok(), "epoch          0");
}
