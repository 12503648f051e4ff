//! What `dgt prune` checks before it deletes anything, and what it deletes.

use std::path::PathBuf;

use tests::epochs::boundary;
use tests::lmdb::{BLOCK, RECEIPTS};
use tests::membership::ADMIN;
use tests::node::Home;
use tests::pruning::{
    KEPT_BLOCKS, PRUNE_ALL, Past, add_blocks, base_of, close_pair, end_epoch, prunable, start,
};
use tests::tools;
use tests::user::assert_says;

use super::common::finalized_heights;

/// Adds the blocks that the node has to an archive, and returns the new file.
fn archive(home: &Home, folder: &str, url: &str) -> PathBuf {
    let printed = home.on_folder(&format!("archive {folder} --from {url}")).ok();
    home.scratch(printed.split_once(": up to").unwrap().0)
}

#[test]
fn blocks_go_only_if_the_rules_allow_it_and_the_archive_has_them() {
    assert_says(&Home::new().on_folder(PRUNE_ALL).failed(1), "is not a node's folder");
    let mut network = start(1);
    let client = network.client(0).clone();
    assert_says(&network.home(0).on_folder(PRUNE_ALL).failed(1), "Only a stopped node can be pruned");
    let past = Past::commit(&client);
    end_epoch(&network);
    let first_file = archive(network.home(0), "old", client.url());
    let archived = client.head().height;
    network.stop(0);
    network.home(0).on_folder("keys export rotated.keys").ok();
    network.home(0).on_folder("backup create early").ok();
    assert_says(&network.home(0).on_folder(PRUNE_ALL).ok(), "nothing to prune: all blocks are in the pair");

    network.start_node(0);
    let first_end = close_pair(&client);
    add_blocks(&client, 1);
    let second_file = archive(network.home(0), "old", client.url());
    let second_end = close_pair(&client);
    add_blocks(&client, 1);
    network.stop(0);
    assert_says(&network.home(0).on_folder(PRUNE_ALL).failed(1), "the newest 64 blocks must stay");

    network.start_node(0);
    add_blocks(&client, KEPT_BLOCKS);
    let boundary = boundary(&client, 1).height;
    let other = Home::new();
    let node = other.start();
    add_blocks(node.client(), first_end);
    let foreign = archive(&other, "foreign", node.client().url());
    network.stop(0);
    let home = network.home(0);
    let prune = |before: u64, flags: &str| home.on_folder(&format!("prune --before {before} {flags}"));
    assert_says(&prune(first_end, "--no-archive").ok(), "no closed pair of files ends below block");
    assert_says(&prune(first_end + 1, "--force").failed(2), "--archive");
    assert_says(&prune(first_end + 1, "--archive old").failed(1), "Wait, or pass --force");
    let refusal = |before, folder: &str| prune(before, &format!("--force --archive {folder}")).failed(1);
    assert_says(&refusal(first_end + 1, "nowhere"), "nowhere: cannot read the folder");
    assert_says(&refusal(first_end + 1, foreign.parent().unwrap().to_str().unwrap()), "another history");
    assert_says(
        &refusal(second_end + 1, "old"),
        &format!("the archive does not contain the blocks {second_end} to {second_end}"),
    );
    let away = home.scratch("away");
    std::fs::rename(&first_file, &away).unwrap();
    assert_says(&refusal(first_end + 1, "old"), &format!("is missing (blocks 1 to {archived})"));
    std::fs::rename(&away, &first_file).unwrap();
    let intact = std::fs::read(&second_file).unwrap();
    let mut damaged = intact.clone();
    damaged[intact.len() / 2] ^= 1;
    std::fs::write(&second_file, damaged).unwrap();
    assert_says(&refusal(first_end + 1, "old"), "invalid run");
    std::fs::write(&second_file, intact).unwrap();
    let what = format!("the blocks 0 to {first_end} (pair 1, ");
    assert_says(
        &prune(first_end + 1, "--force --archive old --dry-run").ok(),
        &format!("would delete {what}"),
    );
    assert!(home.file(BLOCK).exists() && finalized_heights(&network, 0)[0] == 1, "nothing may be gone yet");

    let moved = home.scratch(RECEIPTS);
    std::fs::rename(home.file(RECEIPTS), &moved).unwrap();
    std::os::unix::fs::symlink(&moved, home.file(RECEIPTS)).unwrap();
    let ran = prune(first_end + 1, "--force --archive old --strict");
    assert_says(&ran.stderr, &format!("{RECEIPTS} is a link; its target {} stays", moved.display()));
    assert_says(&ran.stderr, "note: dgt.state.keep_versions is not set");
    assert_says(&ran.ok(), &format!("deleted {what}"));
    assert!(!home.file(BLOCK).exists() && !home.file(RECEIPTS).exists());
    std::fs::rename(&moved, home.file(RECEIPTS)).unwrap();
    assert_says(&prune(first_end + 1, "--no-archive --dry-run").failed(1), "Move the pair out of the folder");
    std::fs::remove_file(home.file(RECEIPTS)).unwrap();
    assert_eq!(finalized_heights(&network, 0)[..3], [boundary, first_end, first_end + 1]);
    assert_says(
        &prune(first_end + 1, "--force --archive old").ok(),
        &format!("the base is block {first_end}"),
    );
    let incremental = home.on_folder("backup create late --since early").failed(1);
    assert_says(
        &incremental,
        &format!("this backup, because this node no longer has the blocks {} to {first_end}", archived + 1),
    );

    // The second time, the archive needs nothing up to the base, and the pruned node can continue it.
    network.start_node(0);
    archive(network.home(0), "old", client.url());
    network.user().ok(&format!("dgt proposal create dgt.state.keep_versions=64 {ADMIN}"));
    network.stop(0);
    std::fs::remove_file(first_file).unwrap();
    let ran = network.home(0).on_folder("prune --before 1000000 --force --archive old");
    assert_eq!(ran.stderr, "");
    assert_says(&ran.ok(), &format!("deleted the blocks {} to {second_end} (pair 2, ", first_end + 1));
    assert_eq!(finalized_heights(&network, 0)[..2], [boundary, second_end]);
    network.start_node(0);
    assert_eq!(base_of(&client), Some(second_end));
    past.assert_remembered(&client);
}

#[test]
#[ignore = "needs faketime and script"]
fn old_blocks_need_no_force_and_a_person_is_asked() {
    tools::require("faketime");
    let (network, _, end) = prunable();
    let home = network.home(0);
    let prune = |days: u32, typed: &str| {
        let prune = format!(
            "faketime -f +{days}d dgt prune --before 1000 --no-archive --strict --home {:?}",
            home.path()
        );
        home.user().at_terminal(&prune, typed)
    };
    assert_says(&prune(6, "y\n").stdout, "Blocks are kept for seven days");
    let refused = prune(8, "\n");
    assert_says(&refused.stdout, "No archive was checked. [y/N]");
    assert!(refused.code == Some(1) && home.file(BLOCK).exists(), "{refused:?}");
    assert_says(&prune(8, "y\n").ok(), &format!("the base is block {end}"));
}
