//! The library `dgt-client` and its examples, against real nodes.

mod connections;
mod external_keys;
mod keyed;
mod pinning;
mod vanishing;
mod write_protocol;

use std::io::Write as _;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use dgt_client::api::{ErrorKind, Query};
use dgt_client::proof::ProofError;
use dgt_client::{Client, Error, Request, Subscription};
use ledger_types::proto::client as proto;
use ledger_types::{BatchId, BlockId, NetworkId};
use serde_json::json;
use tests::front::{response, response_with, serve, serve_at};
use tests::load::{alice, fresh, inc, set};
use tests::node::Home;
use tests::testnet::{Testnet, free_ports};
use tests::wait::PATIENCE;
use txfamilies::{UnsignedTransaction, describe, intkey};

#[allow(dead_code, reason = "a test does not call the example's `main`")]
#[path = "../../../api/client/examples/submit.rs"]
mod submit;
#[allow(dead_code, reason = "a test does not call the example's `main`")]
#[path = "../../../api/client/examples/verify_proof.rs"]
mod verify_proof;

fn commit(client: &Client, transaction: UnsignedTransaction) -> BatchId {
    client.commit(&fresh(&alice(), [transaction]), PATIENCE).unwrap()
}

fn value(client: &Client, name: &str) -> Option<String> {
    let address = intkey::address(name);
    describe::state(&address, &client.state(&address).unwrap()?)
}

fn closed_port() -> String {
    format!("http://127.0.0.1:{}", free_ports(1))
}

/// Reads events up to a height, and returns their heights.
fn heights(events: &mut Subscription, last: u64) -> Vec<u64> {
    let mut heights = Vec::new();
    while heights.last().is_none_or(|height| *height < last) {
        heights.push(events.next().unwrap().unwrap().block.block_num.0);
    }
    heights
}

#[test]
fn the_examples_store_a_number_and_prove_it_offline() {
    let home = Home::new();
    let node = home.start();
    let url = node.client().url().to_owned();
    assert_eq!(submit::store(&url, "meter").unwrap(), "intkey: meter has 42");
    let client = Client::new(&url).unwrap();
    let id = client.transactions().next().unwrap().unwrap().header_signature;
    let network = client.status().unwrap().node.network_id;
    let by_library = serde_json::to_string(&client.transaction_proof(&id, network).unwrap()).unwrap();
    let by_command = node.user().ok(&format!("dgt transaction proof {id}"));
    node.stop();

    let (file, network) = (home.scratch("proof.json"), network.to_string());
    for proof in [by_library, by_command] {
        std::fs::write(&file, proof).unwrap();
        assert_eq!(
            verify_proof::verify(&file, &network).unwrap(),
            "final in block 1, by c1-1\nintkey: meter has 42"
        );
        home.user().ok(&format!("dgt verify-proof proof.json --network-id {network}"));
        let refusal = verify_proof::verify(&file, &NetworkId::ZERO.to_string()).unwrap_err();
        assert!(matches!(refusal.downcast_ref(), Some(ProofError::OtherNetworkFile { .. })), "{refusal}");
    }
}

#[test]
fn values_are_proven_and_block_0_needs_its_id() {
    let node = Home::new().start();
    let client = Client::new(node.client().url()).unwrap();
    let block_0 = client.head().unwrap().id;
    commit(&client, set("a", 1));
    let mut anchor = client.history(client.status().unwrap().node.network_id).unwrap().anchor;
    let address = intkey::address("a");
    let mut proof = client.state_proof(&address).unwrap();
    assert_eq!(anchor.verify_state(&proof).unwrap().fact, client.state(&address).unwrap());
    proof.value = Some(vec![0].into());
    assert!(matches!(anchor.verify_state(&proof), Err(ProofError::Path(_))));

    let earlier = client.as_of(block_0).state_proof(&address).unwrap();
    assert!(matches!(anchor.verify_state(&earlier), Err(ProofError::NeedsBlock0)));
    anchor.trust_block_0(block_0);
    assert_eq!(anchor.verify_state(&earlier).unwrap().fact, None);
}

#[test]
fn errors_say_what_happened_and_whether_to_try_again() {
    let node = Home::new().start();
    let client = Client::new(node.client().url()).unwrap();
    let missing = client.block(&BlockId([7; 64])).unwrap_err();
    assert!(missing.is(ErrorKind::BlockNotFound) && !missing.is_temporary(), "{missing:?}");
    assert_eq!(value(&client, "nobody"), None);
    let rejected = client.commit(&fresh(&alice(), [inc("nobody", 1)]), PATIENCE).unwrap_err();
    assert!(matches!(&rejected, Error::Rejected { reason, .. } if reason.contains("nobody")), "{rejected:?}");
    let forged = proto::Batch { header_signature: "ab".repeat(64), ..fresh(&alice(), [set("a", 1)]) };
    let refused = client.commit(&forged, PATIENCE).unwrap_err();
    assert!(refused.is(ErrorKind::SubmittedBatchesInvalid), "{refused:?}");
    let waiting = fresh(&alice(), [set("b", 1).after("cd".repeat(64))]);
    let open = client.commit(&waiting, Duration::ZERO).unwrap_err();
    assert!(matches!(open, Error::Undecided { cause: None, .. }), "{open:?}");

    let nobody = Client::new(&closed_port().replace("://", "://ann:s3cret@")).unwrap();
    let silent = nobody.commit(&waiting, Duration::ZERO).unwrap_err();
    assert!(matches!(silent, Error::NoAnswer { .. }) && !silent.may_have_arrived(), "{silent:?}");
    assert!(!format!("{nobody:?} {silent} {silent:?}").contains("s3cret"));
}

#[test]
fn slips_are_not_taken_for_a_node_that_is_down() {
    for url in ["", "/node", "htp://127.0.0.1:1", "http//127.0.0.1:1", "http:/127.0.0.1:1", "127.0.0.1:1/?a"]
    {
        assert!(matches!(Client::new(url), Err(Error::InvalidUrl(_))), "{url}");
    }
    let url = serve(|request| {
        let is_right = request.target() == "/status" && request.header("authorization") == Some("Bearer t");
        response(if is_right { "200 OK" } else { "400 Bad Request" })
    });
    let client = Client::builder(&url).token("t\n").timeout(Duration::MAX).build().unwrap();
    assert_eq!(client.send(&Request::get("status")).unwrap().status, 200);
    let unsent = client.send(&Request::get("/two words")).unwrap_err();
    assert!(!unsent.is_temporary() && !unsent.may_have_arrived(), "{unsent:?}");
}

#[test]
fn a_query_waits_for_the_batch_as_other_reads_do() {
    let url = serve(|it| response(if it.target().contains("after=") { "409 Conflict" } else { "200 OK" }));
    let error = Client::new(&url).unwrap().after(BatchId::ZERO).query("SELECT 1", &[]).unwrap_err();
    assert_eq!(error.status().unwrap(), 409);
}

#[test]
fn a_batch_takes_effect_once_whether_the_post_or_its_answer_is_lost() {
    let node = Home::new().start();
    let url = node.client().url().to_owned();
    let direct = Client::new(&url).unwrap();
    commit(&direct, set("n", 0));
    let posts = AtomicUsize::new(0);
    let lossy =
        serve(move |request| match request.posts_batches().then(|| posts.fetch_add(1, Ordering::Relaxed)) {
            Some(0) => response("202 Accepted"),
            Some(1..=3) => {
                request.pass_to(&url);
                Vec::new()
            }
            _ => request.pass_to(&url),
        });
    let client = Client::builder(&closed_port()).fallback(&lossy).build().unwrap();
    for count in 1..=2 {
        commit(&client, inc("n", 1));
        assert_eq!(value(&direct, "n"), Some(format!("intkey: n has {count}")));
    }
}

#[test]
fn an_earlier_rejection_at_another_node_is_not_taken_for_the_outcome() {
    let node = Home::new().start();
    let direct = Client::new(node.client().url()).unwrap();
    let batch = fresh(&alice(), [inc("n", 1)]);
    assert!(matches!(direct.commit(&batch, PATIENCE), Err(Error::Rejected { .. })));
    commit(&direct, set("n", 0));
    let failing =
        serve(|request| response(if request.posts_batches() { "202 Accepted" } else { "502 Bad Gateway" }));
    let client = Client::builder(&failing).fallback(direct.url()).build().unwrap();
    client.commit(&batch, PATIENCE).unwrap();
    assert_eq!(value(&direct, "n").unwrap(), "intkey: n has 1");
}

#[test]
fn a_node_cannot_pass_off_another_proof_or_another_chain() {
    let node = Home::new().start();
    let direct = Client::new(node.client().url()).unwrap();
    let block_0 = direct.head().unwrap().id;
    commit(&direct, set("a", 1));
    let other = json!({"data": direct.state_proof(&intkey::address("b")).unwrap()});
    let liar = serve(move |_| response_with("200 OK", other.to_string()));
    let refusal = Client::new(&liar).unwrap().state_proof(&intkey::address("a")).unwrap_err();
    assert!(matches!(refusal, Error::Proof(_)), "{refusal:?}");

    assert_eq!(heights(&mut direct.subscribe().after_block(0, block_0), 1), [1]);
    let undone = direct.subscribe().after_block(0, BlockId([7; 64])).next().unwrap().unwrap_err();
    assert!(!undone.is_temporary(), "{undone:?}");
    let mute = serve(|_| response("200 OK\r\ncontent-type: text/event-stream"));
    assert!(Client::new(&mute).unwrap().subscribe().next().unwrap().unwrap_err().is_temporary());
}

#[test]
fn pages_are_read_as_of_one_block() {
    let node = Home::new().start();
    let client = Client::new(node.client().url()).unwrap();
    let mut pipeline = client.pipeline(PATIENCE);
    (0..7).for_each(|n| pipeline.push(&fresh(&alice(), [set(&n.to_string(), n)])).unwrap());
    while let Some((_, outcome)) = pipeline.settle() {
        outcome.unwrap();
    }

    let values = || client.values(intkey::NAMESPACE.parse().unwrap());
    let all: Vec<_> = values().map(Result::unwrap).collect();
    assert_eq!(all.len(), 7);
    let small = Query { limit: Some(2), ..Query::default() };
    let mut paged = values().matching(&small).map(Result::unwrap);
    let first = paged.next();
    let backwards: Vec<_> = values().matching(&small).reversed().at_most(5).map(Result::unwrap).collect();
    assert!(backwards.iter().eq(all.iter().rev().take(5)));
    let later = Vec::from_iter((0..7).map(|n| inc(&n.to_string(), 1)));
    client.commit(&fresh(&alice(), later), PATIENCE).unwrap();
    assert_eq!(Vec::from_iter(first.into_iter().chain(paged)), all);

    let mut nowhere = client.as_of(BlockId([7; 64])).blocks();
    assert!(nowhere.next().unwrap().unwrap_err().is(ErrorKind::HeadNotFound) && nowhere.next().is_none());
}

/// A node that has `items` on each page, and whose positions repeat after `period` pages.
fn endless(items: &'static [u8], period: usize) -> Client {
    let pages = AtomicUsize::new(0);
    let url = serve(move |_| {
        let next = (pages.fetch_add(1, Ordering::Relaxed) % period).to_string();
        let page = json!({"data": items, "head": BlockId::ZERO, "paging": {"next_position": next}});
        response_with("200 OK", page.to_string())
    });
    Client::new(&url).unwrap()
}

#[test]
fn pages_that_lead_nowhere_end_with_an_error() {
    let list = |items, period| endless(items, period).list::<u8>(Request::get("/any"));
    for period in [1, 2, 7] {
        let error = list(&[1], period).at_most(100).find_map(Result::err).unwrap();
        assert!(error.to_string().contains("does not advance"), "{error}");
    }
    assert_eq!(list(&[1], 101).at_most(100).map(Result::unwrap).count(), 100);
}

#[test]
fn a_subscription_resumes_after_its_node_was_down() {
    let mut network = Testnet::start(1, 1);
    let client = Client::new(network.client(0).url()).unwrap();
    let mut events = client.subscribe().after(0).under(intkey::NAMESPACE.parse().unwrap());
    commit(&client, set("a", 1));
    let first = events.next().unwrap().unwrap();
    assert_eq!(Vec::from_iter(first.changes.iter().map(|it| it.address)), [intkey::address("a")]);
    network.kill(0);
    assert!(events.next().unwrap().unwrap_err().is_temporary());
    network.start_node(0);
    commit(&client, set("b", 2));
    commit(&client, set("c", 3));
    let head = client.head().unwrap().block_num.0;
    assert_eq!(heights(&mut events, head), Vec::from_iter(2..=head));
}

#[test]
fn writes_reads_and_subscriptions_go_on_at_another_node() {
    let mut network = Testnet::start(1, 4);
    let build =
        || Client::builder(network.client(0).url()).fallback(network.client(1).url()).build().unwrap();
    let [writer, reader, follower] = [build(), build(), build()];
    let mut events = follower.subscribe().after(0);
    commit(&writer, set("n", 0));
    assert_eq!(heights(&mut events, 1), [1]);
    let mut pipeline = writer.pipeline(PATIENCE);
    (0..5).for_each(|_| pipeline.push(&fresh(&alice(), [inc("n", 1)])).unwrap());
    network.kill(0);
    let ids = Vec::from_iter(std::iter::from_fn(|| pipeline.settle()).map(|(_, outcome)| outcome.unwrap()));
    assert_eq!(ids.len(), 5);
    let reader = reader.after(commit(&writer, inc("n", 1)));
    assert_eq!(value(&reader, "n").as_deref(), Some("intkey: n has 6"));
    assert_eq!(reader.url(), network.client(1).url());
    let head = reader.head().unwrap().block_num.0;
    assert_eq!(heights(&mut events, head), Vec::from_iter(2..=head));
}

#[test]
#[ignore = "slow"]
fn a_request_has_time_while_its_bytes_move_at_the_least_rate() {
    const LIMIT: Duration = Duration::from_secs(1);
    // The path is the size of each of the answer's twenty pieces. A body is answered only after twice the limit.
    let url = serve_at("127.0.0.1:0", |request, mut client| {
        let piece = vec![0; request.target()[1..].parse().unwrap()];
        std::thread::sleep(if request.body.is_empty() { Duration::ZERO } else { 2 * LIMIT });
        write!(client, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", 20 * piece.len())?;
        (0..20).try_for_each(|_| client.write_all(&piece).map(|()| std::thread::sleep(LIMIT / 10)))
    });
    let [paced, explicit] = [dgt_client::Builder::stall_timeout, dgt_client::Builder::timeout]
        .map(|limit| limit(Client::builder(&url), LIMIT).build().unwrap());
    let post = |bytes| Request::new(dgt_client::Method::POST, "/0").body(vec![0; bytes]);
    std::thread::scope(|scope| {
        for (client, request, is_in_time) in [
            (&paced, Request::get("/32768"), true),
            (&paced, Request::get("/100"), false),
            (&explicit, Request::get("/32768"), true),
            (&explicit, Request::get("/100"), false),
            (&explicit, post(1 << 20), false),
            (&paced, post(1 << 20), true),
            (&paced, post(100), false),
        ] {
            scope.spawn(move || {
                let answer = client.send(&request).map(drop);
                assert_eq!(answer.is_ok(), is_in_time, "{request:?}: {answer:?}");
            });
        }
    });
}

mod long {
    use super::{Request, endless};

    #[test]
    #[ignore = "slow"]
    fn countless_empty_pages_end_with_an_error() {
        let error = endless(&[], 20_000).list::<u8>(Request::get("/any")).next().unwrap().unwrap_err();
        assert!(error.to_string().contains("in a row were empty"), "{error}");
    }
}
