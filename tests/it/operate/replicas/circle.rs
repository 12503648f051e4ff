//! Replicas that list each other as sources, and the limits on what they forward.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use tests::client::Outcome;
use tests::front::serve;
use tests::load::{batch, signed};
use tests::node::Home;
use tests::replicas::follow;
use tests::wait::{until, wait};
use txfamilies::settings::propose;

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
    let a = follow(&a_home, &home, format!("{to_b},{to_validator}")).serve();
    let b = follow(&b_home, &home, format!("{to_a},{to_validator}")).serve();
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

#[test]
#[ignore = "slow"]
fn a_replica_holds_only_so_many_bytes_for_a_slow_source() {
    let [home, replica_home] = std::array::from_fn(|_| Home::new());
    let validator = home.start();
    let url = validator.client().url().to_owned();
    let slow: Arc<Counted> = Arc::default();
    let source = slow.clone();
    let source = serve(move |request| {
        let is_post = request.posts_batches();
        source.posts.fetch_add(is_post.into(), Ordering::Relaxed);
        request.pass_to(if is_post { source.url.wait() } else { &url })
    });
    let replica = follow(&replica_home, &home, source).serve();
    replica.client().wait_ready();
    let large = |n: u8| signed(&[propose("a", &"v".repeat(900_000), &n.to_string())]);
    let list: Vec<_> = (0..10).map(large).collect();
    let client = replica.client();
    let status = std::thread::scope(|scope| {
        for held in 1..=4 {
            scope.spawn(|| client.try_submit(&list).is_ok());
            until("the source holds the post", || slow.posts.load(Ordering::Relaxed), |posts| *posts == held);
        }
        let status = client.try_submit(&list).map(|answer| answer.status);
        slow.url.set(validator.client().url().to_owned()).unwrap();
        status
    });
    assert_eq!(status.unwrap(), 429);
}
