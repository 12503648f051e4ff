//! What `dgt verify`, `dgt doctor` and `dgt digest` say about files that do not belong together.

use tests::governance::{governed_under, keygen};
use tests::load::batch;
use tests::node::{Home, Start, names};
use tests::pruning::{PRUNE_ALL, add_blocks, prunable};
use tests::user::{assert_says, assert_says_all};
use tests::{stopped, workspace};

#[test]
#[ignore = "slow"]
fn verify_and_doctor_refuse_what_a_start_refuses() {
    let (mut network, _, _) = prunable();
    let home = network.home(0).clone();
    let user = home.user();
    let copy = |name: &str| {
        user.copy(home.path(), name);
        home.beside(name)
    };
    copy("whole");
    home.on_folder(PRUNE_ALL).ok();
    copy("older");
    let fork = Start::as_settled(&copy("fork"), &[]).arg("--trust-vote-store").serve();
    fork.client().commit(&batch("forked"));
    fork.stop();
    network.start_node(0);
    add_blocks(network.client(0), 2);
    let (url, block) = (network.client(0).url(), network.client(0).head().id);
    user.ok(&format!(
        "dgt snapshot save snapshot --from {url} --block {block} --network whole/etc/network.toml"
    ));
    network.stop(0);

    let install = format!(
        "dgt snapshot install ~/snapshot --block {block} --replace --home ..; cp ~/older/data/*-02.lmdb ."
    );
    let mut missed = Vec::new();
    for (spoil, words) in [
        ("cp ~/whole/data/{block,txn-receipts}-01.lmdb .", "block-01.lmdb: does not match block-02.lmdb"),
        (&install, "block-02.lmdb: does not match block-01.lmdb: it is older than this node's base"),
        ("rm ids-01.lmdb", "ids-01.lmdb is missing"),
        ("rm merkle-01.lmdb", "merkle-01.lmdb is missing. This node cannot rebuild the state"),
        ("cp ~/older/data/block-02.lmdb .", "is ahead of the block file. This node cannot rebuild the state"),
        ("cp ~/fork/data/merkle-01.lmdb .", "merkle-01.lmdb: record head is damaged"),
        ("LC_ALL=C sed -i s/intkey/intkez/g block-02.lmdb", "block-02.lmdb: record"),
        ("rm *.lmdb; touch installing", "contains only part of a snapshot"),
        ("rm *.lmdb; ln -s unmounted block-01.lmdb", "a broken symbolic link"),
    ] {
        let spoiled = copy("spoiled");
        user.ok(&format!("cd spoiled/data; {spoil}"));
        for command in ["verify --quick", "doctor -F json"] {
            let ran = spoiled.on_folder(command);
            if ran.code != Some(1) || !(ran.stdout + &ran.stderr).contains(words) {
                missed.push(format!("{spoil}: {command}: {}", ran.stderr));
            }
        }
        let refusal = Start::as_settled(&spoiled, &[]).refusal();
        missed.extend((!refusal.contains(words)).then(|| format!("{spoil}: start: {refusal}")));
    }
    for file in ["ids-01.lmdb", "merkle-01.lmdb", "pbft_consensus-01.lmdb"] {
        std::fs::remove_file(copy("spoiled").file(file)).unwrap();
        let ran = user.run("dgt digest spoiled/data");
        let code = i32::from(file.starts_with("ids"));
        missed.extend(
            (ran.code != Some(code) || !ran.stderr.contains(file)).then(|| format!("digest without {file}")),
        );
    }
    assert!(missed.is_empty(), "{missed:#?}");
}

#[test]
fn doctor_asks_for_memory_for_the_index_only_before_protocol_3() {
    let old = Home::new();
    governed_under("2", &old, &[&keygen(&old, "admin", "secp256k1")], "1").stop();
    for (home, has_index) in [(old, true), (stopped::node().0, false)] {
        let blocks = std::fs::File::options().write(true).open(home.file("block-01.lmdb")).unwrap();
        blocks.set_len(3 * ledger::memory::limit_bytes().unwrap()).unwrap();
        let report = home.on_folder("doctor -F json").stdout;
        assert_eq!(report.contains("a ledger of this size needs"), has_index, "{report}");
    }
}

#[test]
fn a_start_refuses_merged_and_empty_loads_and_changes_no_file() {
    let home = Home::new();
    let user = home.user().with("DATA", home.data());
    let for_each_file = |command: &str| {
        user.ok(&format!("for file in $DATA/*.lmdb; do dump=${{file##*/}}.dump; {command}; done"));
    };
    let check_refusal = |words: &str| {
        let before = user.ok("cksum $DATA/*.lmdb");
        for start in [Start::new(&home), Start::new(&home).arg("--rebuild")] {
            assert_says_all(&start.refusal(), &[words, "into an empty data folder"]);
        }
        assert_eq!(user.ok("cksum $DATA/*.lmdb"), before);
    };
    let node = home.start();
    node.client().commit(&batch("dumped"));
    let dumped = node.client().head();
    node.stop();
    for_each_file("dgt mdb dump -n -f $dump $file");
    let node = home.start();
    node.client().commit(&batch("newer"));
    node.stop();

    for_each_file("dgt mdb load -n -f $dump $file");
    check_refusal("mdb_load has merged a dump");
    assert_says(&home.on_folder("doctor").stdout, "error    files    mdb_load has merged a dump");
    // The stock mdb_load leaves such files if the dumps have CR LF.
    for_each_file("{ sed /HEADER=END/q $dump; echo DATA=END; } | dgt load --replace $file");
    check_refusal("block-01.lmdb has no records");
    for_each_file(": > $file");
    check_refusal("block-01.lmdb has no records");

    for_each_file("rm $file; dgt mdb load -n -f $dump $file");
    let node = home.start();
    assert_eq!(node.client().head(), dumped);
    node.stop();
}

/// The sample is an empty file that LMDB 1.0.2 wrote.
#[test]
fn a_file_of_lmdb_1_is_not_called_damaged() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&batch("first"));
    node.stop();
    let user = home.user().with("SAMPLE", workspace::root().join("tests/vectors/lmdb-1.0.mdb"));
    for file in names(&home.data()).iter().filter(|name| name.ends_with(".lmdb")) {
        let user = user.clone().with("FILE", home.file(file));
        user.ok("dgt mdb dump -n -f dump $FILE; cp $SAMPLE $FILE");
        let cause = format!("{file}: written by LMDB 1.0");
        assert_says_all(&home.refusal(), &[&cause, "`dgt mdb load`", "version 0.9"]);
        assert_says(&home.on_folder("verify").failed(1), &cause);
        assert_says(&home.on_folder("doctor -F json").stdout, &cause);
        user.refused("dgt mdb stat -n $FILE", &cause);
        user.ok("rm $FILE; dgt mdb load -n -f dump $FILE; rm dump");
    }
    assert_says(&home.on_folder("verify").ok(), "clean");

    user.with("FILE", home.file("private-01.lmdb")).ok("install -m 600 $SAMPLE $FILE");
    assert_says(&home.on_folder("doctor -F json").stdout, "private-01.lmdb: written by LMDB 1.0");
}

#[test]
#[ignore = "needs the LMDB tools"]
fn the_files_of_the_original_dgt_are_named_and_left_alone() {
    tests::tools::require("mdb_load");
    let other = Home::new();
    other.start().stop();
    let home = other.beside("original");
    let user = home.user().with("FOLDER", home.path());
    user.save("dump", "VERSION=3\nformat=bytevalue\ntype=btree\nHEADER=END\n 01\n 02\nDATA=END\n");
    user.ok("mkdir -p $FOLDER/data
             for name in main index_batch; do mdb_load -n -s $name -f dump $FOLDER/data/block-01.lmdb; done");
    let contents = || user.ok("find $FOLDER | sort; cksum $FOLDER/data/*.lmdb");
    let before = contents();
    let joining = Start::new(&home).arg("--network").arg(other.path().join("etc/network.toml"));
    for refusal in [home.refusal(), joining.refusal(), user.fails("dgt dump $FOLDER/data/block-01.lmdb")] {
        assert_says_all(&refusal, &["the original DGT", "docs/build/original-dgt.md"]);
        assert!(!refusal.contains("damaged") && !refusal.contains("remove"), "{refusal}");
    }
    assert_eq!(contents(), before);
}
