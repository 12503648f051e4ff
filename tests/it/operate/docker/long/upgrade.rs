//! A rolling upgrade to a new image, under load.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use tests::client::Outcome;
use tests::docker::{Containers, Release};

use crate::operate::docker::{Over, new_batch};

/// Upgrades the nodes one at a time. No batch is refused as long as clients avoid the node being upgraded.
#[test]
#[ignore = "needs Docker"]
fn no_batch_is_refused_during_a_rolling_upgrade() {
    tests::docker::require_docker();
    let mut network = Containers::up(1, 4);
    let nodes: Vec<_> = network.all().map(|index| network.client(index).clone()).collect();
    let away = Mutex::new(None);
    let is_over = AtomicBool::new(false);
    let written = std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut written = Vec::new();
            while !is_over.load(Ordering::SeqCst) {
                let number = written.len();
                // Hold the lock until the batch is committed, so that nodes are stopped only between batches.
                let away = away.lock().unwrap();
                let node =
                    (number..).map(|next| next % nodes.len()).find(|node| Some(*node) != *away).unwrap();
                let batch = new_batch();
                assert_eq!(nodes[node].decide(&batch), Outcome::Committed, "batch {number}");
                written.push(batch.header_signature);
            }
            written
        });
        let _over = Over(&is_over);
        network.project_mut().use_release(Release::Next);
        for index in network.all() {
            let old = network.inspect(index, "{{.Image}}");
            *away.lock().unwrap() = Some(index);
            network.recreate(index);
            assert_ne!(network.inspect(index, "{{.Image}}"), old);
            network.project().wait_healthy(network.name(index));
            *away.lock().unwrap() = None;
        }
        is_over.store(true, Ordering::SeqCst);
        writer.join().unwrap()
    });
    eprintln!("{} batches written during the upgrade", written.len());
    for index in network.all() {
        let outcomes = network.client(index).try_outcomes(&written, 10).unwrap();
        assert!(outcomes.iter().all(|outcome| *outcome == Outcome::Committed), "{}", network.name(index));
    }
    network.wait_same_head();
    network.bring_out().check_same_files();
}
