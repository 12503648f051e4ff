//! Tests that replicas and archives follow a chain across epoch boundaries.

use tests::epochs::{boundary, certificate, change_quorum, check_offline, rotate};
use tests::load::batch;
use tests::node::{Home, Node};
use tests::replicas::follow;

use crate::backup::old_committees::common::{assert_equal, in_epoch_3};

fn archive(home: &Home, source: &Node) {
    home.on_folder(&format!("archive runs --from {}", source.client().url())).ok();
}

#[test]
#[ignore = "slow"]
fn replicas_and_archives_resume_on_a_boundary_and_after_it() {
    let [home, near_home, far_home] = std::array::from_fn(|_| Home::new());
    let node = home.start();
    let client = node.client();
    let far = follow(&far_home, &home, home.scratch("runs")).serve();
    let steps: [&dyn Fn(); 4] = [
        &|| client.commit(&batch("before")),
        &|| rotate(&home, client, "second"),
        &|| client.commit(&batch("between")),
        &|| ["nodes", "clusters"].into_iter().for_each(|by| change_quorum(&home, client, by)),
    ];
    for step in steps {
        let near = follow(&near_home, &home, client.url()).serve();
        step();
        near.client().wait_same_head(node.client());
        archive(&home, &near);
        near.kill();
    }
    far.client().wait_same_head(node.client());
    check_offline(&home, "verify-certificate", &certificate(far.client(), client.head().id)).ok();
    follow(&near_home, &home, client.url()).serve().stop();
    far.stop();
    node.stop();
    assert_equal(&[&home, &near_home, &far_home]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_archive_continues_after_rollbacks_to_a_boundary_and_below_one() {
        let home = Home::new();
        let mut node = in_epoch_3(&home);
        archive(&home, &node);
        let [second, third] = [2, 3].map(|epoch| boundary(node.client(), epoch));
        for (height, block) in [
            (third.height - 1, third.parent),
            (second.height, second.id()),
            (second.height - 1, second.parent),
        ] {
            node.stop();
            home.on_folder(&format!("rollback --to-height {height} --to-block {block} --undo-safeguards"))
                .ok();
            node = home.start();
            node.client().commit(&batch("after"));
            // The third boundary was caused by a committee change. Rolling back to that boundary's parent keeps the votes
            // for the change, so the change takes effect again without a new vote.
            if block == third.parent {
                node.client().wait_status("epoch", "3");
            } else {
                change_quorum(&home, node.client(), "clusters");
            }
            node.client().commit(&batch("last"));
            archive(&home, &node);
            let replica_home = Home::new();
            let replica = follow(&replica_home, &home, home.scratch("runs")).serve();
            replica.client().wait_same_head(node.client());
            check_offline(
                &home,
                "verify-certificate",
                &certificate(replica.client(), node.client().head().id),
            )
            .ok();
            replica.stop();
            replica_home.on_folder("verify").ok();
        }
        node.stop();
    }
}
