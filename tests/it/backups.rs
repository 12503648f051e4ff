//! `dgt backup`: creating, verifying and restoring backup sets.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use ledger_types::signature::Curve;
use tests::binary::{Ran, run};
use tests::lmdb::{self, BLOCK, FILES, IDS, MERKLE};
use tests::load::{key, set};
use tests::node::{Home, copy_files};
use tests::stopped;
use txfamilies::sign_batch;

fn backup(home: &Home, words: &[&dyn AsRef<OsStr>]) -> Ran {
    home.dgt([OsStr::new("backup")].into_iter().chain(words.iter().map(AsRef::as_ref)))
}

/// Backs up a stopped node and returns the set's folder.
fn make(home: &Home, name: &str, more: &[&str]) -> PathBuf {
    let set = home.scratch(name);
    let mut words: Vec<&dyn AsRef<OsStr>> = vec![&"create", &set, &"--home"];
    let path = home.path();
    words.push(&path);
    words.extend(more.iter().map(|word| word as &dyn AsRef<OsStr>));
    backup(home, &words).ok();
    set
}

fn empty(home: &Home) {
    for name in FILES {
        std::fs::remove_file(home.file(name)).unwrap();
    }
}

fn names(folder: &Path) -> Vec<String> {
    let mut names: Vec<String> = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

fn sorted_files() -> Vec<String> {
    let mut files = Vec::from_iter(FILES.into_iter().chain([IDS]).map(str::to_owned));
    files.sort();
    files
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_backup_can_be_restored_by_dgt_and_by_stock_lmdb_tools() {
    tests::tools::require("mdb_dump");
    let (home, head) = stopped::node();
    let digests = home.digests();
    for options in [&[][..], &["--compress"]] {
        let set = make(&home, "set", options);
        assert!(!home.scratch("set.tmp").exists());
        assert!(names(&set).iter().all(|name| name == "manifest.json" || name.contains(".lmdb.dump")));
        let output = backup(&home, &[&"verify", &set]).ok();
        assert!(digests.iter().all(|digest| output.contains(digest)), "{output}");
        let listed = backup(&home, &[&"list", &home.scratch("")]).ok();
        assert!(listed.contains(set.to_str().unwrap()), "{listed}");
        if options.is_empty() {
            for name in FILES {
                lmdb::load(
                    &std::fs::read_to_string(set.join(format!("{name}.dump"))).unwrap(),
                    &home.file(name),
                );
            }
            assert_eq!(home.digests(), digests, "mdb_load must restore the same data");
        }
        empty(&home);
        let output = backup(&home, &[&"restore", &set, &"--home", &home.path()]).ok();
        assert!(
            output.contains("clean") && output.contains(&format!("head     {}", head.height)),
            "{output}"
        );
        assert_eq!(home.digests(), digests);
        assert_eq!(names(&home.data()), sorted_files());
        std::fs::remove_dir_all(&set).unwrap();
    }
    let node = home.start();
    assert_eq!(node.client().head(), head);
    node.client().commit(&sign_batch(&key(Curve::Ed25519, "alice"), &[set("next", 1)]));
    node.stop();
}

#[test]
#[ignore = "slow"]
fn a_restore_replaces_files_only_on_request_and_only_all_of_them() {
    let (home, head) = stopped::node();
    let set = make(&home, "set", &[]);
    let output = backup(&home, &[&"create", &set, &"--home", &home.path()]).failed(1);
    assert!(output.contains("already exists"), "{output}");
    let old = home.digests();
    let node = home.start();
    stopped::fill(&node, "more");
    node.stop();
    let newer = home.digests();
    let output = backup(&home, &[&"restore", &set, &"--home", &home.path()]).failed(1);
    assert!(output.contains(BLOCK) && output.contains("--replace"), "{output}");
    assert_eq!(home.digests(), newer);
    // Pass the data folder directly instead of using `--home`, and skip re-executing the blocks.
    backup(&home, &[&"restore", &set, &home.data(), &"--replace", &"--no-verify"]).ok();
    assert_eq!(home.digests(), old);
    assert_eq!(names(&home.data()), sorted_files());
    let printed = home.dgt([OsStr::new("verify"), home.data().as_os_str()]).ok();
    assert!(printed.contains(&format!("head           {}", head.height)), "{printed}");
}

/// Modifies a copy of the set. `verify` and `restore` must both refuse it with an error that contains `words`, and
/// leave the node's files unchanged.
fn check_refused(home: &Home, set: &Path, change: impl FnOnce(&Path), words: &[&str]) {
    let changed = home.scratch("changed");
    std::fs::create_dir(&changed).unwrap();
    for name in names(set) {
        std::fs::copy(set.join(&name), changed.join(&name)).unwrap();
    }
    change(&changed);
    let before = home.digests();
    for output in [
        backup(home, &[&"verify", &changed]).failed(1),
        backup(home, &[&"restore", &changed, &"--home", &home.path(), &"--replace"]).failed(1),
    ] {
        assert!(words.iter().all(|word| output.contains(word)), "{words:?} not in {output}");
    }
    assert_eq!(home.digests(), before);
    assert_eq!(names(&home.data()), sorted_files());
    std::fs::remove_dir_all(&changed).unwrap();
}

#[test]
#[ignore = "slow"]
fn damaged_incomplete_mixed_and_foreign_sets_are_refused() {
    let (home, _) = stopped::node();
    let set = make(&home, "set", &[]);
    let node = home.start();
    stopped::fill(&node, "more");
    node.stop();
    let later = make(&home, "later", &[]);
    let dump = format!("{MERKLE}.dump");
    let edit = |name: &'static str, change: &'static dyn Fn(&str) -> String| {
        move |set: &Path| {
            let text = std::fs::read_to_string(set.join(name)).unwrap();
            std::fs::write(set.join(name), change(&text)).unwrap();
        }
    };
    for name in names(&set) {
        check_refused(&home, &set, |set| std::fs::remove_file(set.join(&name)).unwrap(), &[&name]);
    }
    let cut = |set: &Path| {
        let text = std::fs::read(set.join(&dump)).unwrap();
        std::fs::write(set.join(&dump), &text[..text.len() - 1]).unwrap();
    };
    check_refused(&home, &set, cut, &[&dump, "line "]);
    let flip = |set: &Path| {
        let mut text = std::fs::read(set.join(&dump)).unwrap();
        let at = text.len() - 20;
        text[at] = if text[at] == b'0' { b'1' } else { b'0' };
        std::fs::write(set.join(&dump), text).unwrap();
    };
    check_refused(&home, &set, flip, &[&dump, "the manifest says"]);
    let mix = |set: &Path| _ = std::fs::copy(later.join(&dump), set.join(&dump)).unwrap();
    check_refused(&home, &set, mix, &[&dump, "from another set"]);
    let unknown = edit("manifest.json", &|text| text.replace("dgt-backup-1", "dgt-backup-9"));
    check_refused(&home, &set, unknown, &["manifest.json", "dgt-backup-9"]);
    let outside = edit("manifest.json", &|text| text.replace("block-01.lmdb.dump", "../block-01.lmdb.dump"));
    check_refused(&home, &set, outside, &["manifest.json", "is not a plain file name"]);
    check_refused(&home, &set, edit("manifest.json", &|_| "{".to_owned()), &["manifest.json"]);

    let (other, _) = stopped::node();
    let before = other.digests();
    let output = backup(&other, &[&"restore", &set, &"--home", &other.path(), &"--replace"]).failed(1);
    assert!(
        output.contains("the set belongs to network") && output.contains("this node belongs to"),
        "{output}"
    );
    assert_eq!(other.digests(), before);
}

#[test]
fn commands_for_a_stopped_node_follow_dgt_home_unless_they_are_given_a_folder() {
    let (home, _) = stopped::node();
    let dgt =
        |line: &str, folder: &Path| run(home.command().args(line.split(' ')).env("DGT_HOME", folder)).ok();
    let digests = home.digests();
    dgt("backup create set", &home.path());
    empty(&home);
    for line in ["backup restore set", "verify", "digest", "export blocks", "genesis new --out new.toml"] {
        dgt(line, &home.path());
    }
    assert_eq!(home.digests(), digests);
    let unused = home.scratch("unused");
    for line in ["verify c1/dgt1/data", "verify --home c1/dgt1", "backup create second c1/dgt1/data"] {
        dgt(line, &unused);
    }
    assert!(!unused.exists() && !home.scratch("dgt_clust").exists());
}

#[test]
fn a_manifest_with_another_head_is_refused_with_both_ids() {
    let (home, _) = stopped::node();
    let set = make(&home, "set", &[]);
    let path = set.join("manifest.json");
    let text = std::fs::read_to_string(&path).unwrap();
    let manifest: serde_json::Value = serde_json::from_str(&text).unwrap();
    let head = manifest["block_id"].as_str().unwrap();
    let other = "7".repeat(head.len());
    std::fs::write(&path, text.replace(head, &other)).unwrap();
    let output = backup(&home, &[&"restore", &set, &"--home", &home.path(), &"--replace"]).failed(1);
    assert!([path.to_str().unwrap(), head, &other].iter().all(|part| output.contains(part)), "{output}");
}

#[test]
fn verifying_an_empty_folder_reports_that_it_has_no_ledger() {
    let home = Home::new();
    let empty = home.scratch("empty");
    std::fs::create_dir_all(&empty).unwrap();
    let output = home.dgt([OsStr::new("verify"), empty.as_os_str()]).failed(1);
    assert!(output.contains(&format!("there is no ledger in {}", empty.display())), "{output}");
}

#[test]
#[ignore = "slow"]
fn stores_of_different_moments_cannot_be_backed_up() {
    let (home, _) = stopped::node();
    let older = home.scratch("older");
    copy_files(&home.data(), &older);
    let node = home.start();
    stopped::fill(&node, "more");
    let words: [&dyn AsRef<OsStr>; 4] = [&"create", &home.scratch("set"), &"--home", &home.path()];
    let output = backup(&home, &words).failed(1);
    assert!(output.contains(&format!("held by process {}", node.pid())), "{output}");
    node.stop();
    let newer = home.scratch("newer");
    copy_files(&home.data(), &newer);
    for name in [MERKLE, lmdb::RECEIPTS] {
        copy_files(&older, &home.data());
        std::fs::copy(newer.join(name), home.file(name)).unwrap();
        let output = backup(&home, &words).failed(1);
        assert!(output.contains(name) && output.contains("not from the same moment"), "{output}");
    }
    for name in FILES {
        copy_files(&newer, &home.data());
        std::fs::remove_file(home.file(name)).unwrap();
        let output = backup(&home, &words).failed(1);
        assert!(output.contains(name) && output.contains("missing"), "{output}");
    }
    let (other, _) = stopped::node();
    copy_files(&newer, &home.data());
    std::fs::copy(other.file(MERKLE), home.file(MERKLE)).unwrap();
    let output = backup(&home, &words).failed(1);
    assert!(output.contains(MERKLE), "{output}");
    assert!(!home.scratch("set").exists() && !home.scratch("set.tmp").exists());
}

#[test]
fn an_interrupted_restore_prevents_a_start_and_can_be_repeated() {
    let (home, head) = stopped::node();
    let set = make(&home, "set", &[]);
    // Simulate a restore that was interrupted while moving files. A restore moves the block store out first and back in
    // last, so the block store is missing.
    let staging = home.data().join("restore.tmp");
    std::fs::create_dir(&staging).unwrap();
    std::fs::rename(home.file(BLOCK), staging.join(BLOCK)).unwrap();
    let refusal = home.refusal();
    assert!(refusal.contains(BLOCK) && refusal.contains("missing"), "{refusal}");
    backup(&home, &[&"restore", &set, &"--home", &home.path(), &"--replace"]).ok();
    assert_eq!(names(&home.data()), sorted_files());
    let node = home.start();
    assert_eq!(node.client().head(), head);
    node.stop();
}
