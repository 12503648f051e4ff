//! What the library concludes from the fate of a connection. The shared scenarios have what all libraries do.

use std::io::Write as _;
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use dgt_client::api::ErrorKind;
use dgt_client::{Client, Error, Request};
use serde_json::json;
use tests::front::{self, response, response_with, serve, serve_at};
use tests::load::batch;
use tests::node::Home;

/// Answers `/first` and keeps its connection, which it closes at the next request. All other requests get `answer`.
fn closing_kept_connections(answer: Vec<u8>) -> Client {
    let url = serve_at("127.0.0.1:0", move |request, mut client| {
        if request.target() != "/first" {
            return client.write_all(&answer);
        }
        client.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}")?;
        client.peek(&mut [0]).map(drop)
    });
    let client = Client::new(&url).unwrap();
    client.send(&Request::get("/first")).unwrap();
    client
}

#[test]
fn a_kept_connection_that_is_closed_fails_no_request() {
    let client = || closing_kept_connections(response("202 Accepted"));
    assert_eq!(client().send(&Request::get("/status")).unwrap().status, 202);
    assert!(client().post(vec![batch("a")], &[]).unwrap().is_repeated());
    // This one must not be sent twice, so it has a new connection from the start.
    assert_eq!(client().send(&Request::post("/backups", &json!({}))).unwrap().status, 202);
}

#[test]
fn the_refusal_of_a_second_copy_leaves_the_outcome_open() {
    let error =
        json!({"error": {"code": ErrorKind::BatchQueueFull.code(), "title": "Full", "message": "full"}});
    let client = closing_kept_connections(response_with("429 Too Many Requests", error.to_string()));
    assert!(matches!(client.submit(&[batch("a")]), Err(Error::Undecided { .. })));
    assert!(client.submit(&[batch("b")]).unwrap_err().is(ErrorKind::BatchQueueFull));
}

#[test]
fn no_batch_has_left_if_the_handshake_fails() {
    let node = Home::new().start();
    let client = Client::new(&node.client().url().replace("http:", "https:")).unwrap();
    let error = client.submit(&[batch("a")]).unwrap_err();
    assert!(matches!(error, Error::NoAnswer { .. }) && !error.may_have_arrived(), "{error:?}");
}

#[test]
fn a_page_or_a_redirect_in_answer_to_a_post_leaves_the_outcome_open() {
    for status in ["200 OK", "302 Found\r\nlocation: /login", "404 Not Found"] {
        let client = Client::new(&serve(move |_| response(status))).unwrap();
        assert!(matches!(client.submit(&[batch("a")]), Err(Error::Undecided { .. })), "{status}");
    }
}

#[test]
fn a_proxys_404_does_not_say_that_the_node_is_too_old_for_fresh_reads() {
    let client = Client::new(&serve(|_| response("404 Not Found"))).unwrap();
    assert!(matches!(client.confirm(), Err(Error::Http { .. })));
}

/// Makes 20 reads at once over one connection, with a timeout of 2 s. Returns how many succeed, and how long all take.
fn queue_at(
    answer: impl Fn(front::Request, TcpStream) -> std::io::Result<()> + Send + Sync + 'static,
) -> (usize, Duration) {
    let builder = Client::builder(&serve_at("127.0.0.1:0", answer));
    let client = builder.connections(1).timeout(Duration::from_secs(2)).build().unwrap();
    let began = Instant::now();
    let succeeded = std::thread::scope(|scope| {
        let reads = [(); 20].map(|()| scope.spawn(|| client.send(&Request::get("/status")).is_ok()));
        reads.into_iter().filter_map(|read| read.join().unwrap().then_some(())).count()
    });
    (succeeded, began.elapsed())
}

#[test]
#[ignore = "slow"]
fn waiting_for_a_turn_counts_only_while_the_node_answers_nobody() {
    let under_way = Arc::new(AtomicUsize::new(0));
    let (succeeded, _) = queue_at(move |_, mut client| {
        assert_eq!(under_way.fetch_add(1, Ordering::SeqCst), 0);
        std::thread::sleep(Duration::from_millis(150));
        under_way.fetch_sub(1, Ordering::SeqCst);
        client.write_all(&response("200 OK"))
    });
    assert_eq!(succeeded, 20);
    let (succeeded, time) = queue_at(|_, client| client.peek(&mut [0]).map(drop));
    assert!(succeeded == 0 && time < Duration::from_secs(6), "{succeeded} after {time:?}");
}
