//! Gateways and caches between a replica and its sources.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use dgt_client::api::{ErrorKind, NOT_FORWARDED};
use parking_lot::Mutex;
use serde_json::json;
use tests::front::{response, response_with, serve};
use tests::load::batch;
use tests::node::Home;
use tests::replicas::follow;
use tests::user::assert_says;
use tests::wait::{until, wait};

fn nodes_error(kind: ErrorKind) -> Vec<u8> {
    let (code, status, title, message) = kind.row();
    let body = json!({"error": {"code": code, "title": title, "message": message}});
    response_with(&format!("{status} Error"), body.to_string())
}

#[test]
fn a_replica_refuses_a_batch_only_if_no_source_can_have_it() {
    let [home, replica_home] = std::array::from_fn(|_| Home::new());
    let validator = home.start();
    // What the sources answer to the next posts.
    let answers = Arc::new(Mutex::new(VecDeque::new()));
    let sources = [(); 2].map(|()| {
        let (url, answers) = (validator.client().url().to_owned(), answers.clone());
        serve(move |request| match request.posts_batches() {
            true => answers.lock().pop_front().unwrap(),
            false => request.pass_to(&url),
        })
    });
    let replica = follow(&replica_home, &home, sources.join(",")).serve();
    let [full, unready, invalid] =
        [ErrorKind::BatchQueueFull, ErrorKind::ValidatorNotReady, ErrorKind::SubmittedBatchesInvalid]
            .map(nodes_error);
    let check = |given: [&Vec<u8>; 2], expected: u16| {
        let answer = wait("the replica posts to both sources", || {
            *answers.lock() = given.map(Vec::clone).into();
            let answer = replica.client().try_submit(&[batch("once")]).unwrap();
            if answers.lock().is_empty() { Ok(answer) } else { Err(answer.text) }
        });
        let given = given.map(|it| String::from_utf8_lossy(it));
        assert_eq!(answer.status, expected, "{given:?}: {}", answer.text);
        // By these words, a client knows that its batch may have arrived.
        assert_eq!(answer.text.contains(NOT_FORWARDED), expected == 503, "{}", answer.text);
    };
    check([&full, &full], 429);
    check([&unready, &full], 429);
    check([&full, &invalid], 400);
    for status in [503, 400, 403, 413, 429, 500, 502, 504] {
        let gateways = response(&format!("{status} Error"));
        check([&gateways, &full], 503);
        check([&full, &gateways], 503);
        check([&gateways, &invalid], 503);
        check([&gateways, &response("202 Accepted")], 202);
    }
}

#[test]
fn a_post_that_a_gateway_repeats_is_not_taken_for_a_circle() {
    let [home, near_home, far_home] = std::array::from_fn(|_| Home::new());
    let validator = home.start();
    let near = follow(&near_home, &home, validator.client().url()).serve();
    near.client().wait_ready();
    let posts = Arc::new(Mutex::new(Vec::new()));
    let sources = [("repeats", &near), ("is full", &validator)].map(|(role, node)| {
        let (url, posts) = (node.client().url().to_owned(), posts.clone());
        serve(move |request| {
            if request.posts_batches() {
                posts.lock().push(role);
                match role {
                    "repeats" => drop(request.pass_to(&url)),
                    _ => return nodes_error(ErrorKind::BatchQueueFull),
                }
            }
            request.pass_to(&url)
        })
    });
    let far = follow(&far_home, &home, sources.join(",")).serve();
    let post = || (far.client().try_submit(&[batch("once")]).unwrap(), std::mem::take(&mut *posts.lock()));
    let (answer, _) = until("the replica posts to both sources", post, |(_, posts)| posts.len() == 2);
    assert_says(&answer.text, NOT_FORWARDED);
}

#[test]
fn a_full_source_is_named_behind_two_ways_to_one_replica() {
    let [home, shared_home, left_home, right_home, far_home] = std::array::from_fn(|_| Home::new());
    let validator = home.start();
    let url = validator.client().url().to_owned();
    let full = serve(move |request| match request.posts_batches() {
        true => nodes_error(ErrorKind::BatchQueueFull),
        false => request.pass_to(&url),
    });
    let shared = follow(&shared_home, &home, full).serve();
    let ways = [&left_home, &right_home].map(|own| follow(own, &home, shared.client().url()).serve());
    let posts = Arc::new(Mutex::new(0));
    let sources = ways.each_ref().map(|way| {
        way.client().wait_ready();
        let (url, posts) = (way.client().url().to_owned(), posts.clone());
        serve(move |request| {
            *posts.lock() += usize::from(request.posts_batches());
            request.pass_to(&url)
        })
    });
    let far = follow(&far_home, &home, sources.join(",")).serve();
    let post = || (far.client().try_submit(&[batch("once")]).unwrap(), std::mem::take(&mut *posts.lock()));
    let (answer, _) = until("the replica posts both ways", post, |(_, posts)| *posts == 2);
    assert_eq!(answer.status, 429, "{}", answer.text);
}

#[test]
fn a_list_that_is_too_large_for_a_gateway_is_forwarded_in_parts() {
    let [home, replica_home] = std::array::from_fn(|_| Home::new());
    let validator = home.start();
    let url = validator.client().url().to_owned();
    let gateway = serve(move |request| match request.body.len() > 4_000 {
        true => response("413 Content Too Large"),
        false => request.pass_to(&url),
    });
    let replica = follow(&replica_home, &home, gateway).serve();
    replica.client().wait_ready();
    let list = Vec::from_iter((0..20).map(|number| batch(&format!("part-{number}"))));
    assert_eq!(replica.client().try_submit(&list).unwrap().status, 202);
    let committed = || validator.client().metric("dgt_batches_committed_total");
    until("all parts are committed", committed, |count| *count >= 20.0);
}

/// This cache keeps answers whatever their headers say.
#[test]
fn a_cache_does_not_make_a_fresh_read_stale() {
    let [home, replica_home] = std::array::from_fn(|_| Home::new());
    let validator = home.start();
    // While it is locked, no block reaches the replica.
    let copying = Arc::new(Mutex::new(()));
    let (url, gate, kept) =
        (validator.client().url().to_owned(), copying.clone(), Mutex::new(HashMap::new()));
    let cache = serve(move |request| {
        if !request.target().starts_with("/runs/") {
            return kept
                .lock()
                .entry(request.target().to_owned())
                .or_insert_with(|| request.pass_to(&url))
                .clone();
        }
        let answer = request.pass_to(&url);
        drop(gate.lock());
        answer
    });
    let replica = follow(&replica_home, &home, cache).serve();
    let fresh_read = || replica.client().try_get("/blocks?limit=1&fresh=1").unwrap();
    until("a fresh read succeeds", fresh_read, |answer| answer.status == 200);
    assert_eq!(fresh_read().status, 200);

    let held_back = copying.lock();
    validator.client().commit(&batch("newer"));
    let answer = fresh_read();
    assert_eq!(answer.status, 503, "{}", answer.text);
    drop(held_back);
    let answer = until("a fresh read succeeds", fresh_read, |answer| answer.status == 200);
    assert_eq!(answer.json()["head"], validator.client().head().id);
}
