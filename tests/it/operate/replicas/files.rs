//! Archives, and replicas that follow them.

use std::process::Stdio;

use tests::load::batch;
use tests::node::{Home, Node};
use tests::replicas::follow;
use tests::stopped;
use tests::user::assert_says;

use crate::operate::replicas::common::assert_equal;

/// The command that archives a node's chain into the scratch folder `fifo`.
fn archive(node: &Node) -> String {
    format!("dgt archive fifo --from {} --home c1/dgt1", node.client().url())
}

fn follow_archive(replica: &Home, home: &Home) -> Node {
    follow(replica, home, home.scratch("fifo")).serve()
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_running_archive_feeds_a_replica_and_continues_after_a_kill() {
    let [home, replica_home] = std::array::from_fn(|_| Home::new());
    let node = home.start();
    let replica = follow_archive(&replica_home, &home);
    for every in ["1s", "1h", "10ms"] {
        let line = format!("{} --every {every}", archive(&node));
        let mut running = home.user().command(&line).stdout(Stdio::null()).spawn().unwrap();
        stopped::fill(&node, every);
        // Skip these checks for `--every 1h`: in that case the archiver is killed before it finishes its file.
        if every != "1h" {
            replica.client().wait_same_head(node.client());
            home.user().refused(&archive(&node), "archive.lock");
        }
        running.kill().unwrap();
        running.wait().unwrap();
    }
    replica.stop();
    node.stop();
    assert_equal(&replica_home, &home);
}

#[test]
#[ignore = "needs the LMDB tools"]
fn archives_and_replicas_continue_after_a_rollback() {
    let [home, old_home, new_home, far_home] = std::array::from_fn(|_| Home::new());
    let node = home.start();
    stopped::fill(&node, "kept");
    let agreed = node.client().head();
    stopped::fill(&node, "undone");
    home.user().ok(&archive(&node));
    let old = follow_archive(&old_home, &home);
    old.client().wait_same_head(node.client());
    node.stop();
    home.on_folder(&agreed.rollback()).ok();
    let node = home.start();
    node.client().commit(&batch("after"));
    let written = home.user().ok(&archive(&node));
    assert_says(&written, &format!("{:012}-1.run", agreed.height + 1));

    old.client().wait_for("/status", "follows a rollback");
    old.stop();
    old_home.on_folder(&agreed.rollback()).ok();
    let old = follow_archive(&old_home, &home);
    let new = follow_archive(&new_home, &home);
    let far = follow(&far_home, &home, new.client().url()).serve();
    for replica in [old, far, new] {
        replica.client().wait_same_head(node.client());
        replica.stop();
    }
    node.stop();
    for replica in [old_home, new_home, far_home] {
        assert_equal(&replica, &home);
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn a_truncated_and_a_missing_file_are_named_and_waited_for() {
        let [home, replica_home] = std::array::from_fn(|_| Home::new());
        let node = home.start();
        let names = ["a", "b", "c", "d"].map(|prefix| {
            let first = node.client().head().height + 1;
            stopped::fill(&node, prefix);
            home.user().ok(&archive(&node));
            format!("{first:012}.run")
        });
        let [_, truncated, missing, _] = names.each_ref().map(|name| home.scratch("fifo").join(name));
        let whole = std::fs::read(&truncated).unwrap();
        std::fs::write(&truncated, &whole[..whole.len() / 2]).unwrap();
        std::fs::rename(&missing, home.scratch("away")).unwrap();

        let replica = follow_archive(&replica_home, &home);
        let problems = format!("{}: truncated in the middle of a run; {} is missing", names[1], names[2]);
        replica.client().wait_for("/status", &problems);
        assert_eq!(format!("{:012}.run", replica.client().head().height + 1), names[1]);
        let refusal = replica.client().try_submit(&[batch("nowhere to go")]).unwrap();
        assert_eq!((refusal.status, refusal.json()["error"]["code"].as_u64()), (503, Some(108)));

        std::fs::rename(home.scratch("away"), &missing).unwrap();
        std::fs::write(&truncated, whole).unwrap();
        replica.client().wait_same_head(node.client());
        assert_eq!(replica.stop().matches(&problems).count(), 1, "the problems must be logged once");
        let again = archive(&node);
        node.stop();
        home.user().refused(&again, "all sources failed");
        assert_equal(&replica_home, &home);
    }
}
