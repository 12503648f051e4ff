//! Tests for backing up running nodes, making incremental backup sets, and deleting sets.

use std::fs;
use std::io::Write as _;

use serde_json::json;
use tests::admin::{Administered, set_in};
use tests::crowd::Crowd;
use tests::faults::mount::Mount;
use tests::load::batch;
use tests::node::{Home, Start, names};
use tests::random::Random;
use tests::testnet::{Testnet, free_ports};
use tests::user::assert_says;
use tests::{lmdb, stopped};

use super::common::{elsewhere, restore};

const LOST_VOTES: &str = "older than this node's last votes";

#[test]
#[ignore = "slow"]
fn backups_made_under_load_verify_elsewhere_and_bring_a_validator_back() {
    let mut network = Testnet::create(1, 4);
    let admin = format!("127.0.0.1:{}", free_ports(1));
    network.start_with(0, &["--admin", &admin]);
    (1..4).for_each(|index| network.start_node(index));
    network.wait_ready();
    let crowd = Crowd::of(&network);
    let advance = || network.wait_height(0, network.client(0).head().height + 3);
    crowd.submit_during(&mut Random::new(1), || {
        for words in ["full", "later --since full"] {
            advance();
            network.user().ok(&format!("dgt backup create {words} --url {admin}"));
        }
        advance();
    });
    for name in ["full", "later"] {
        let other = elsewhere(network.home(0));
        restore(&set_in(network.home(0), name), &other).ok();
        assert_says(&other.on_folder("verify").ok(), ": clean");

        network.stop(0);
        assert_says(&restore(&set_in(network.home(0), name), network.home(0)).ok(), LOST_VOTES);
        network.start_node(0);
        network.wait_ready();
        network.commit_until_all_vote(name);
    }
    network.wait_same_head();
    assert!(crowd.check().committed > 0);
    network.stop_all();
    network.check_same_files();
    network.check_votes();
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_node_notices_its_lost_votes_even_if_the_stock_tools_load_the_set() {
    tests::tools::require("mdb_dump");
    let site = Administered::start();
    stopped::fill(&site.node, "");
    site.dgt("", "backup create set").ok();
    site.node.stop();
    let home = site.home;
    let digests = home.digests();
    let set = set_in(&home, "set");
    assert_eq!(names(&set).len(), 7, "the set must contain five dumps, the configuration and the manifest");
    for name in lmdb::FILES {
        lmdb::load(&fs::read_to_string(set.join(format!("{name}.dump"))).unwrap(), &home.file(name));
    }
    assert_eq!(home.digests()[..3], digests[..3]);
    assert_says(&home.start().client().try_get("/readyz").unwrap().text, LOST_VOTES);
}

#[test]
fn an_incremental_set_crosses_an_epoch_and_outlives_its_base() {
    let site = Administered::start();
    site.dgt("", "backup create full").ok();
    let same = site.dgt("", "backup create same --since full").ok();
    let configuration = set_in(&site.home, "same/configuration.sealed").metadata().unwrap().len();
    assert_says(&same, &format!(" {configuration} written"));
    stopped::fill(&site.node, "a");
    site.home.on_folder(&format!("rotate --url {}", site.node.client().url())).ok();
    site.node.client().wait_votes_in(1);
    site.home.on_folder("keys export rotated.keys").ok();
    stopped::fill(&site.node, "b");
    site.dgt("", "backup create live --since same --keep 1").ok();
    stopped::fill(&site.node, "c");
    site.node.stop();
    let home = site.home;
    home.on_folder("backup create cold --since c1/dgt1/backup/live").ok();
    home.user().ok("dgt backup delete c1/dgt1/backup/live");
    assert!(names(&set_in(&home, "")).is_empty());

    let set = home.scratch("cold");
    let digests = home.digests();
    assert_says(&restore(&set, &Home::new()).failed(1), "network.toml");
    lmdb::FILES.iter().for_each(|name| fs::remove_file(home.file(name)).unwrap());
    fs::write(home.file("query.sqlite"), "left over").unwrap();
    home.on_folder("backup restore cold").ok();
    assert_eq!(home.digests()[..3], digests[..3]);
    let node = Start::new(&home).arg("--trust-vote-store").serve();
    stopped::fill(&node, "d");
    node.stop();

    fs::write(set.join("000000000001.run"), "damaged").unwrap();
    for refused in [restore(&set, &home), home.on_folder("backup create next --since cold")] {
        assert_says(&refused.failed(1), "000000000001.run: does not match the manifest");
    }
}

#[test]
fn keep_deletes_only_the_oldest_sets_of_the_same_network() {
    let site = Administered::start();
    let path = |name| set_in(&site.home, name);
    stopped::node().0.on_folder(&format!("backup create {}", path("foreign").display())).ok();
    for name in ["z", "y", "x"] {
        site.dgt("", &format!("backup create {name}")).ok();
    }
    std::os::unix::fs::symlink("x", path("latest")).unwrap();
    fs::write(path("y/notes"), "").unwrap();
    assert_says(&site.dgt("", "backup create x --keep 1").failed(1), "already exists");
    assert_says(&site.dgt("", "backup create w --since foreign --keep 1").failed(1), "belongs to network");
    assert_eq!(site.dgt("", "backup create w --keep 2").ok().matches(": deleted").count(), 2);
    assert_eq!(names(&path("")), ["foreign", "latest", "w", "x", "y"]);
    assert_eq!(names(&path("y")), ["notes"]);
    assert_says(&site.dgt("", "backup delete y").failed(1), "not a backup:");
    site.audited(&json!({"detail": "w, keep 2, deleted z, deleted y"}));
    assert_says(&site.dgt("", "backup delete latest").failed(1), "is a symbolic link");
    let list = site.dgt("", "backup list").ok();
    assert!(
        list.lines().filter_map(|line| line.rsplit(' ').next()).eq(["SET", "foreign", "x", "w"]),
        "{list}"
    );
}

#[test]
fn keep_spares_sets_with_more_blocks_and_does_not_count_incomplete_ones() {
    let site = Administered::start();
    site.dgt("", "backup create intact").ok();
    site.dgt("", "backup create broken").ok();
    stopped::fill(&site.node, "");
    site.dgt("", "backup create ahead").ok();
    site.node.stop();
    let home = site.home;
    fs::remove_file(set_in(&home, "broken/block-01.lmdb.dump")).unwrap();
    restore(&set_in(&home, "intact"), &home).ok();
    home.on_folder("backup create c1/dgt1/backup/new --keep 2").ok();
    assert_eq!(names(&set_in(&home, "")), ["ahead", "broken", "intact", "new"]);
}

#[test]
fn keep_prefers_more_blocks_to_a_later_date() {
    let site = Administered::start();
    site.dgt("", "backup create postdated").ok();
    let path = set_in(&site.home, "postdated/manifest.json");
    let mut manifest: serde_json::Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    manifest["time"] = "2999-01-01T00:00:00Z".into();
    fs::write(path, manifest.to_string()).unwrap();
    stopped::fill(&site.node, "");
    site.dgt("", "backup create recent").ok();
    site.dgt("", "backup create new --keep 2").ok();
    assert_eq!(names(&set_in(&site.home, "")), ["new", "recent"]);
}

#[test]
#[ignore = "slow"]
fn sets_from_before_a_rollback_are_restored_and_do_not_vote_on_trust() {
    let mut network = Testnet::create(1, 4);
    let admin = format!("127.0.0.1:{}", free_ports(1));
    network.start_with(0, &["--admin", &admin]);
    (1..4).for_each(|index| network.start_node(index));
    network.wait_ready();
    let [_, agreed, _] = ["below", "at --since below", "above"].map(|words| {
        network.commit(0, &batch(words));
        let head = network.wait_same_head();
        network.user().ok(&format!("dgt backup create {words} --url {admin}"));
        head
    });
    network.stop_all();
    let rollback = agreed.rollback();
    (0..4).for_each(|index| _ = network.home(index).on_folder(&rollback).ok());
    // These folders have no `vote-generation`, so only the restored files can tell that votes are missing.
    for (name, effect) in [("at", " 0 of its blocks are undone"), ("above", "of its blocks are undone")] {
        let other = elsewhere(network.home(0));
        let printed = restore(&set_in(network.home(0), name), &other).ok();
        assert_says(&printed, effect);
        assert_says(&printed, LOST_VOTES);
        assert_eq!(other.digests()[..3], network.home(0).digests()[..3], "{name}");
    }

    network.start_all();
    network.wait_ready();
    network.commit(0, &batch("after"));
    network.stop(0);
    assert_says(&restore(&set_in(network.home(0), "below"), network.home(0)).ok(), "must fetch the blocks");
    network.start_node(0);
    network.wait_ready();
    network.commit_until_all_vote("restored");
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
    network.check_votes();
    network.check_chain(0);
}

#[test]
fn one_backup_runs_at_a_time_and_ends_when_its_client_disconnects() {
    let site = Administered::start();
    site.dgt("", "backup create base").ok();
    // Replacing the base set's manifest with a named pipe blocks the next backup until this test writes to the pipe.
    let manifest = set_in(&site.home, "base/manifest.json");
    fs::rename(&manifest, site.home.scratch("manifest")).unwrap();
    site.home.user().ok("mkfifo c1/dgt1/backup/base/manifest.json");
    let mut client = site.command("", "backup create slow --since base").spawn().unwrap();
    let mut pipe = fs::File::create(&manifest).unwrap();
    fs::rename(site.home.scratch("manifest"), &manifest).unwrap();
    for words in ["backup create other", "backup delete base"] {
        assert_says(&site.dgt("", words).failed(1), "another backup is being created");
    }
    stopped::fill(&site.node, "");
    client.kill().unwrap();
    client.wait().unwrap();
    site.audited(&json!({"detail": "slow, since base", "status": null}));
    pipe.write_all(&fs::read(&manifest).unwrap()).unwrap();
    drop(pipe);
    assert_says(&site.node.stop(), "the backup was aborted");
    assert_eq!(names(&set_in(&site.home, "")), ["base"]);
}

#[test]
#[ignore = "needs root"]
fn a_backup_does_not_fill_the_disk_of_its_node() {
    let home = Home::new();
    let disk = Mount::small_disk(&home.path());
    let site = Administered::start_in(home, &[]);
    assert_says(&site.dgt("", "backup create set").failed(1), "free on the node's disk");
    assert!(names(&set_in(&site.home, "")).is_empty());
    stopped::fill(&site.node, "");
    site.node.stop();
    drop(disk);
}

#[test]
#[ignore = "slow"]
fn a_network_of_one_continues_from_a_set_that_ends_below_a_rollback() {
    let site = Administered::start();
    site.node.client().commit(&batch("saved"));
    site.dgt("", "backup create below").ok();
    site.node.client().commit(&batch("lost"));
    let agreed = site.node.client().head();
    site.node.stop();
    let home = site.home;
    home.on_folder(&agreed.rollback()).ok();
    let printed = restore(&set_in(&home, "below"), &home).ok();
    let node = home.start();
    assert_says(
        &node.client().try_get("/readyz").unwrap().text,
        "run `dgt rollback` with this node's newest block",
    );
    node.stop();
    let advice = printed.split('`').find(|part| part.starts_with("dgt rollback --to-height")).unwrap();
    home.on_folder(advice.strip_prefix("dgt ").unwrap()).ok();
    home.start().client().commit(&batch("after"));
}
