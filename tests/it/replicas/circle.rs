//! Replicas that list each other as sources.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use tests::client::Outcome;
use tests::node::Home;
use tests::testnet::wait;

use crate::front::serve;
use crate::replicas::common::{batch, follow};

/// Counts the posts to a node. Requests wait until the node has started.
#[derive(Default)]
struct Counted {
    url: OnceLock<String>,
    posts: AtomicUsize,
}

#[test]
#[ignore = "slow"]
fn a_write_does_not_go_round_in_a_circle() {
    let [home, a_home, b_home] = std::array::from_fn(|_| Home::new());
    let counted: [Arc<Counted>; 3] = Default::default();
    let [to_validator, to_a, to_b] = counted.clone().map(|node| {
        serve(move |request| {
            node.posts.fetch_add(request.posts_batches().into(), Ordering::Relaxed);
            request.pass_to(node.url.wait())
        })
    });
    let validator = home.start();
    let a = follow(&a_home, &home, &format!("{to_b},{to_validator}")).serve();
    let b = follow(&b_home, &home, &format!("{to_a},{to_validator}")).serve();
    for (counted, node) in counted.iter().zip([&validator, &a, &b]) {
        counted.url.set(node.client().url().to_owned()).unwrap();
    }

    // A replica forwards only to sources from which it has had an answer, so the first attempts are refused.
    let write = batch("once");
    let mut has_come_back = false;
    wait("a write has come back to the first replica, and one has reached the validator", || {
        let answer = a.client().try_submit(std::slice::from_ref(&write)).unwrap();
        let posts = counted.each_ref().map(|node| node.posts.swap(0, Ordering::Relaxed));
        assert!(posts.iter().all(|posts| *posts <= 1), "{posts:?}");
        has_come_back |= posts[1] == 1;
        if has_come_back && answer.status == 202 { Ok(()) } else { Err(answer.text) }
    });
    assert_eq!(validator.client().outcome(&write.header_signature), Outcome::Committed);
}
