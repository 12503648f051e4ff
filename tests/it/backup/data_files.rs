//! Tests what an operator can do with a node's files: copy them, lock them, and use the Linux distribution's stock LMDB
//! tools on them.

use std::io::Read as _;
use std::path::Path;
use std::process::{Command, Stdio};

use ledger_types::signature::Curve;
use rustix::process::Signal;
use tests::client::HeadBlock;
use tests::faults::mount::Mount;
use tests::lmdb::{self, BLOCK, CONSENSUS, FILES, MERKLE, RECEIPTS};
use tests::load::{batch, dec, key, set, signed};
use tests::node::{Home, Start, copy_files, names};
use tests::user::{assert_says, assert_says_all};
use txfamilies::sign_batch;

/// The key of the meta record, in hex as it appears in a dump.
const META: &str = "00";

/// Starts a node, submits both valid and invalid batches, and stops the node. Returns its folder and its head.
fn stopped_node() -> (Home, HeadBlock) {
    let home = Home::new();
    let node = home.start();
    for number in 0..3 {
        let transactions: Vec<_> = (0..40).map(|index| set(&format!("{number}-{index}"), 1)).collect();
        node.client().commit(&sign_batch(&key(Curve::Secp256k1, "bob"), &transactions));
        node.client().decide(&signed(&[dec("never", number)]));
    }
    let head = node.client().head();
    node.stop();
    (home, head)
}

fn check_progress(home: &Home, head: &HeadBlock, name: &str) {
    let node = home.start();
    assert_eq!(node.client().head(), *head);
    node.client().commit(&batch(name));
    assert_eq!(node.client().head().height, head.height + 1);
    node.stop();
}

#[test]
#[ignore = "needs the LMDB tools"]
fn stock_tools_dump_and_load_every_file() {
    let (home, head) = stopped_node();
    let digests = home.digests();
    for (name, digest) in FILES.into_iter().zip(&digests) {
        let file = home.file(name);
        assert_eq!(lmdb::digest(&file), *digest, "`dgt digest` and the stock tools disagree on {name}");
        let dumped = lmdb::dump(&file);
        lmdb::load(&dumped, &file);
        assert!(lmdb::dump(&file) == dumped, "the dump of {name} changed after a reload");
    }
    assert_eq!(home.digests(), digests);
    let printed = home.user().ok("dgt digest c1/dgt1/data");
    assert!(digests.iter().all(|digest| printed.contains(digest)), "{printed}");
    check_progress(&home, &head, "next");
}

#[test]
fn a_sparse_copy_has_the_same_records_and_runs() {
    let (home, head) = stopped_node();
    let copied = Home::new();
    copied.user().ok(&format!("mkdir c1; cp -a --sparse=always {} c1/dgt1", home.path().display()));
    assert_eq!(copied.digests(), home.digests());
    copied.on_folder("next-start --trust-vote-store").ok();
    check_progress(&copied, &head, "next");
}

fn lock_files(home: &Home) -> Vec<String> {
    let all = ["data", "keys", "etc"].into_iter().flat_map(|folder| names(&home.path().join(folder)));
    all.filter(|name| name.contains("lock") && !FILES.contains(&name.as_str())).collect()
}

#[test]
fn a_clean_stop_leaves_no_lock_files() {
    let home = Home::new();
    for signal in [Signal::TERM, Signal::INT] {
        let node = home.start();
        node.client().commit(&batch(&format!("{signal:?}")));
        assert!(lock_files(&home).len() >= 6, "a running node must have lock files: {:?}", lock_files(&home));
        node.stop_by(signal);
        assert_eq!(lock_files(&home), Vec::<String>::new(), "{signal:?}");
        home.digests();
        assert_eq!(lock_files(&home), Vec::<String>::new(), "after `dgt digest`");
    }
    home.start().kill();
    assert!(!lock_files(&home).is_empty(), "a killed node must leave its lock files behind");
    home.start().stop();
    assert_eq!(lock_files(&home), Vec::<String>::new(), "a clean stop must remove stale lock files");
}

#[test]
fn a_second_process_is_refused_and_the_first_is_named() {
    let home = Home::new();
    let node = home.start();
    let words = format!("held by process {}", node.pid());
    for _ in 0..2 {
        assert_says_all(&home.refusal(), &[&words, ".lock"]);
    }
    // A different command, given only the data folder, is refused too.
    assert_says_all(&home.user().fails("dgt digest c1/dgt1/data"), &[&words, "node.lock"]);
    node.client().commit(&batch("still here"));
    node.stop();
}

#[test]
fn a_node_with_the_vote_key_of_a_running_node_is_refused() {
    let home = Home::new();
    let other = Home::new();
    home.start().stop();
    let node = home.start();
    std::fs::create_dir_all(other.path()).unwrap();
    std::os::unix::fs::symlink(home.path().join("keys"), other.path().join("keys")).unwrap();
    let refusal = Start::new(&other).arg("--new-network").refusal();
    assert_says_all(&refusal, &["vote.lock", &node.pid().to_string()]);
    node.stop();
}

fn copy(from: &Path, to: &Path) {
    std::fs::copy(from, to).unwrap_or_else(|error| panic!("{}: {error}", from.display()));
}

/// Changes one of a stopped node's files and expects startup to fail with an error that contains `words`. Restores the
/// files afterwards.
fn check_refused(home: &Home, file: &str, change: impl FnOnce(&Path), words: &[&str]) {
    let kept = home.scratch("kept");
    copy_files(&home.data(), &kept);
    change(&home.file(file));
    let refusal = home.refusal();
    assert!(words.iter().all(|word| refusal.contains(word)), "{file}: {words:?} not in {refusal}");
    copy_files(&kept, &home.data());
}

#[test]
#[ignore = "needs the LMDB tools"]
fn foreign_missing_and_unsupported_files_are_refused_by_name() {
    let (home, head) = stopped_node();
    let foreign =
        "VERSION=3\nformat=bytevalue\ntype=btree\nmapsize=1048576\nHEADER=END\n 6b\n 76\nDATA=END\n";
    let version = |value: &str| format!("{}{}{}", &value[..10], "000003e7", &value[18..]);
    let network = |value: &str| format!("{}{}", &value[..18], "ab".repeat(32));
    for name in FILES {
        let reload = |file: &Path, change: &dyn Fn(&str) -> String| {
            let changed = lmdb::with_value(&lmdb::dump(file), META, change);
            lmdb::load(&changed, file);
        };
        check_refused(&home, name, |file| lmdb::load(foreign, file), &[name, "not a dgt file"]);
        check_refused(&home, name, |file| reload(file, &version), &[name, "version 999 is not supported"]);
        check_refused(&home, name, |file| reload(file, &network), &[name, "belongs to network abababab"]);
        check_refused(&home, name, lmdb::remove, &[name, "is missing"]);
        check_refused(&home, name, |file| std::fs::write(file, [0x5a; 8192]).unwrap(), &[name]);
    }
    let other = home.file(MERKLE);
    let words = [RECEIPTS, "holds state, not receipts"];
    check_refused(&home, RECEIPTS, |file| copy(&other, file), &words);
    check_progress(&home, &head, "unharmed");
}

#[test]
fn an_older_block_file_is_refused_until_a_rebuild() {
    let (home, old_head) = stopped_node();
    let older = home.scratch("older");
    copy_files(&home.data(), &older);
    check_progress(&home, &old_head, "one more");
    let newer = home.scratch("newer");
    copy_files(&home.data(), &newer);
    let words = ["ahead of the block file", "--rebuild"];
    check_refused(&home, BLOCK, |file| copy(&older.join(BLOCK), file), &words);
    for name in [MERKLE, RECEIPTS] {
        // Revert all files except `name` to their older copies, so that only `name` is ahead of the block store.
        copy_files(&older, &home.data());
        copy(&newer.join(name), &home.file(name));
        let refusal = home.refusal();
        let height = format!("{name} is at height {}", old_head.height + 1);
        assert_says_all(&refusal, &[&height, "--rebuild"]);
        let node = Start::new(&home).arg("--rebuild").serve();
        assert_eq!(node.client().head(), old_head);
        node.stop();
        assert_eq!(&home.digests()[..3], &digests_of(&home, &older)[..3]);
    }
}

fn digests_of(home: &Home, folder: &Path) -> Vec<String> {
    let digest = |name| {
        let printed = home.user().ok(&format!("dgt digest {}", folder.join(name).display()));
        printed.split_whitespace().next().unwrap().to_owned()
    };
    FILES.map(digest).to_vec()
}

/// Starts `mdb_dump`. Nothing reads its output, so it blocks and keeps the file open.
fn stock_tool_on(file: &Path) -> std::process::Child {
    let mut tool = Command::new("mdb_dump").arg("-n").arg(file).stdout(Stdio::piped()).spawn().unwrap();
    let mut byte = [0];
    tool.stdout.as_mut().unwrap().read_exact(&mut byte).unwrap();
    assert!(tool.try_wait().unwrap().is_none(), "mdb_dump exited instead of blocking on a full pipe");
    tool
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_node_waits_for_a_stock_tool_and_then_names_the_file() {
    tests::tools::require("mdb_dump");
    let (home, head) = stopped_node();
    let mut tool = stock_tool_on(&home.file(BLOCK));
    assert_says_all(&home.refusal(), &[BLOCK, "whether mdb_dump, mdb_load or mdb_stat has the file open"]);
    let mut starting = Start::new(&home).spawn();
    starting.await_warning("another LMDB version has the file open");
    tool.kill().unwrap();
    tool.wait().unwrap();
    let node = starting.serving().unwrap();
    assert_eq!(node.client().head(), head);
    node.stop();
    assert!(home.file(CONSENSUS).exists());
}

#[test]
#[ignore = "needs the LMDB tools and root"]
fn commands_that_read_files_work_on_a_read_only_mount() {
    let (home, head) = stopped_node();
    let folder = home.scratch("read-only");
    let mount = Mount::read_only(&home.path(), &folder);
    let data = folder.join("data");
    let user = home.user();
    assert_says(&user.ok("dgt verify read-only/data"), &format!("{} {}", head.height, head.id));
    let digests = user.ok("dgt digest read-only/data");
    for (name, digest) in FILES.into_iter().zip(home.digests()) {
        assert!(digests.contains(&digest), "{name}: {digests}");
        let there = data.join(name);
        let here = home.file(name);
        let dumped = user.ok(&format!("dgt dump {}", there.display()));
        assert!(dumped == lmdb::dump(&here), "{name}");
        for tool in ["dump", "stat", "copy"] {
            let read = |file: &Path| user.ok(&format!("dgt mdb {tool} -n {}", file.display()));
            assert!(tool == "copy" || read(&there) == read(&here), "{tool} {name}");
        }
        let copy = home.scratch("copy");
        user.ok(&format!("dgt mdb copy -n {} {}", there.display(), copy.display()));
        assert_eq!(lmdb::digest(&copy), digest, "{name}");
        lmdb::remove(&copy);
    }
    user.ok("dgt backup create set --home read-only");

    // The commands detect a running node even if it uses the same files through a different mount.
    let node = home.start();
    for command in ["digest", "verify"] {
        user.refused(&format!("dgt {command} read-only/data"), "is held by process");
    }
    node.stop();
    drop(mount);
}
