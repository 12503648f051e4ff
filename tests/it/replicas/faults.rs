//! Tests how replicas cope with killed processes, truncated responses and forked chains.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::time::Duration;

use tests::binary::run;
use tests::crowd::Crowd;
use tests::measure::number_from_env;
use tests::node::{Home, Start};
use tests::random::Random;
use tests::testnet::Testnet;

use crate::replicas::common::{assert_equal, batch, follow, wait_for_words, wait_same_head};

#[test]
#[ignore = "needs the LMDB tools"]
fn source_and_replica_are_equal_after_kills_under_load() {
    let mut random = Random::from_env();
    let mut network = Testnet::start(1, 4);
    let home = Home::new();
    let url = network.client(0).url().to_owned();
    let crowd = Crowd::of(&network);
    crowd.avoid(0, true);
    crowd.submit_during(&mut random.fork(), || {
        let mut random_moment = || std::thread::sleep(Duration::from_millis(random.below(0..600)));
        let mut height = 0;
        for _ in 0..number_from_env("DGT_REPLICA_KILLS", 5_u32) {
            let replica = follow(&home, network.home(0), &url).serve();
            assert!(replica.client().head().height >= height, "the replica lost blocks that it had served");
            random_moment();
            network.kill(0);
            network.start_node(0);
            height = network.wait("the replica gets new blocks", || {
                Some(replica.client().head().height).filter(|now| *now > height).ok_or(format!("at {height}"))
            });
            random_moment();
            replica.kill();
        }
    });
    network.wait_same_head();
    let replica = follow(&home, network.home(0), &url).serve();
    wait_same_head(replica.client(), network.client(0));
    replica.stop();
    network.stop_all();
    assert_equal(&home, network.home(0));
}

/// Proxies one request to `source` and truncates the response to `limit` bytes. Returns whether the whole response fit.
fn relay(mut client: TcpStream, source: &str, limit: usize) -> bool {
    let lines = BufReader::new(&client).lines().map(Result::unwrap);
    let request: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    assert!(request[0].starts_with("GET /runs/1?"), "the replica accepted a truncated response: {request:?}");
    let mut server = TcpStream::connect(source).unwrap();
    server.write_all((request.join("\r\n") + "\r\nconnection: close\r\n\r\n").as_bytes()).unwrap();
    let mut response = Vec::new();
    server.read_to_end(&mut response).unwrap();
    client.write_all(&response[..limit.min(response.len())]).unwrap();
    limit >= response.len()
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_connection_that_is_cut_after_any_byte_does_no_harm() {
    let [home, replica_home] = std::array::from_fn(|_| Home::new());
    let node = home.start();
    node.client().commit(&batch("small"));
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    // A replica retries a failing source only four times a second, so list the proxy 100 times to speed the test up.
    let sources = vec![listener.local_addr().unwrap().to_string(); 100].join(",");
    let source = node.client().url().replace("http://", "");
    let proxy = std::thread::spawn(move || {
        (0..usize::MAX).find(|limit| relay(listener.accept().unwrap().0, &source, *limit))
    });
    let replica = follow(&replica_home, &home, &sources).serve();
    wait_same_head(replica.client(), node.client());
    assert!(proxy.join().unwrap() > Some(1_000));
    replica.stop();
    node.stop();
    assert_equal(&replica_home, &home);
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_fork_with_valid_signatures_is_named_and_not_applied() {
    let [home, twin_home, replica_home] = std::array::from_fn(|_| Home::new());
    home.start().stop();
    run(Command::new("cp").arg("-a").arg(home.scratch("c1")).arg(twin_home.scratch(""))).ok();
    let node = home.start();
    node.client().commit(&batch("here"));
    let replica = follow(&replica_home, &home, node.client().url()).serve();
    wait_same_head(replica.client(), node.client());
    replica.stop();
    node.stop();

    let twin = Start::new(&twin_home).arg("--trust-vote-store").serve();
    let fork = "another history: block 1 is";
    // The twin starts out behind the replica, then reaches the same height, and then gets ahead.
    for (height, trouble) in
        ["it is at height 0, behind the local height 1", fork, fork].into_iter().enumerate()
    {
        let replica = follow(&replica_home, &home, twin.client().url()).serve();
        wait_for_words(replica.client(), "/status", trouble);
        let log = replica.stop();
        assert!(
            log.lines().any(|line| line.contains(twin.client().url()) && line.contains(trouble)),
            "{log}"
        );
        twin.client().commit(&batch(&format!("there {height}")));
    }
    assert_equal(&replica_home, &home);
}

#[test]
#[ignore = "slow"]
fn a_source_that_trickles_bytes_does_not_hold_the_replica_back() {
    let [home, replica_home] = std::array::from_fn(|_| Home::new());
    let node = home.start();
    node.client().commit(&batch("first"));
    let slow = TcpListener::bind("127.0.0.1:0").unwrap();
    let sources = format!("{},{}", slow.local_addr().unwrap(), node.client().url());
    let replica = follow(&replica_home, &home, &sources).serve();
    let (mut connection, _) = slow.accept().unwrap();
    connection.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 99999\r\n\r\n\0\x01\0\0").unwrap();
    let is_dropped = (0..60).any(|_| {
        std::thread::sleep(Duration::from_secs(1));
        connection.write_all(b"x").is_err()
    });
    assert!(is_dropped, "the replica did not drop the slow connection");
    wait_same_head(replica.client(), node.client());
}
