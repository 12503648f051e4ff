//! A node refuses peers and sources that are older than the previous release, and takes them once they are upgraded.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;
use tests::node::Home;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::wait::{PATIENCE, until};
use tokio::io::AsyncWriteExt as _;
use tokio::runtime::Runtime;
use tokio::time::timeout;

use crate::hostile::liar::Liar;
use crate::hostile::link::{Ears, Link, Stream, VITALS, Ways};

const STEP: &str = "and this node works only with 0.6.0 and later: upgrade that node to 0.6.0 first, or stop all nodes \
                    and upgrade them together";

/// Links to the first node as the process `process`, and states a version if there is one.
async fn link_as(peer: &Liar, process: u8, version: Option<&str>) -> io::Result<(Link, Ways, Stream)> {
    let link = peer.dial(peer.doors[0], Ears::Open).await?;
    let ways = link.introduce([process; 16]).await?;
    let mut vitals = link.open_way(VITALS).await?;
    if let Some(version) = version {
        let mut report = [0; 48];
        report[12..][..version.len()].copy_from_slice(version.as_bytes());
        vitals.write_all(&report).await?;
        // The node may already have closed the link.
        let _ = vitals.flush().await;
    }
    Ok((link, ways, vitals))
}

fn two_validators() -> (Testnet, Liar, Runtime) {
    let mut network = Testnet::create(1, 2);
    let peer = Liar::instead_of(&network, 1);
    network.start_node(0);
    (network, peer, Runtime::new().unwrap())
}

fn link_state(network: &Testnet) -> Value {
    network.status(0)["links"][0].clone()
}

fn has_trouble(state: &Value, cause: &str) -> bool {
    state["trouble"] == format!("{cause}, {STEP}")
}

#[test]
fn an_outdated_validator_is_refused_with_one_warning_and_links_at_once_after_its_upgrade() {
    let (mut network, peer, runtime) = two_validators();
    let old = runtime.block_on(link_as(&peer, 1, Some("0.5.0"))).unwrap();
    until("the peer is refused", || link_state(&network), |state| has_trouble(state, "it runs dgt 0.5"));
    drop(old);
    for _ in 0..2 {
        assert!(runtime.block_on(link_as(&peer, 1, None)).is_err(), "the same process must get no link");
    }
    let state = link_state(&network);
    assert!(state["is_up"] == false && has_trouble(&state, "it runs dgt 0.5"), "{state}");

    let _upgraded = runtime.block_on(link_as(&peer, 2, Some("0.6.0"))).unwrap();
    let is_linked = |state: &Value| state["is_up"] == true && state["version"] == "0.6.0";
    let state = until("the upgraded peer is linked", || link_state(&network), is_linked);
    assert_eq!(state["trouble"], Value::Null);
    let log = network.stop(0);
    assert!(log.matches(STEP).count() == 1 && !log.contains("banned"), "{log}");
}

#[test]
fn a_later_version_is_linked_also_before_it_is_stated() {
    let (network, peer, runtime) = two_validators();
    let (_link, _ways, mut vitals) = runtime.block_on(link_as(&peer, 1, None)).unwrap();
    until("the peer is linked", || link_state(&network), |state| state["is_up"] == true);
    let report = [&[0; 12][..], b"0.10.0", &[0; 30]].concat();
    runtime.block_on(vitals.write_all(&report)).unwrap();
    runtime.block_on(vitals.flush()).unwrap();
    let is_linked = |state: &Value| state["is_up"] == true && state["version"] == "0.10.0";
    until("the version is shown", || link_state(&network), is_linked);
}

#[test]
fn a_validator_that_refuses_the_stream_of_vitals_is_outdated() {
    let (network, peer, runtime) = two_validators();
    runtime.block_on(async {
        let mut link = peer.dial(peer.doors[0], Ears::WithoutVitals).await.unwrap();
        timeout(PATIENCE, async { while link.heard().await.is_some() {} }).await.unwrap();
    });
    let cause = "it runs a dgt that is too old to state its version";
    until("the peer is refused", || link_state(&network), |state| has_trouble(state, cause));
}

/// Answers one request as a source without new blocks.
fn answer(mut client: &TcpStream, version: &str) -> io::Result<()> {
    let mut lines = BufReader::new(client).lines().map_while(Result::ok);
    let request = lines.next().unwrap_or_default();
    lines.find(String::is_empty);
    if !request.starts_with("GET /status") {
        return client.write_all(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n");
    }
    let body = format!(r#"{{"data": {{"node": {{"version": "{version}"}}}}}}"#);
    let head = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json";
    write!(client, "{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

#[test]
fn a_replica_follows_an_outdated_source_only_after_its_upgrade() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let is_upgraded = Arc::new(AtomicBool::new(false));
    let has_upgrade = is_upgraded.clone();
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let _ = answer(&client, if has_upgrade.load(Ordering::Relaxed) { "0.6.0" } else { "0.5.0" });
        }
    });
    let (network, home) = (Testnet::create(1, 1), Home::new());
    let replica = follow(&home, network.home(0), url).serve();
    let source = || replica.client().status()["following"]["sources"][0].clone();
    until("the source is refused", source, |state| has_trouble(state, "it runs dgt 0.5"));
    is_upgraded.store(true, Ordering::Relaxed);
    until("the source is followed", source, |state| state["trouble"].is_null());
    assert_eq!(replica.stop().matches(STEP).count(), 1);
}
