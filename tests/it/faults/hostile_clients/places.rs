//! Clients that fill a port, and who gives way to the next one.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use component::proto::{MessageType, PeersResponse, RegisterRequest, RegisterResponse, SubscribeResponse};
use tests::admin::Administered;
use tests::client::Client;
use tests::node::{Home, Node, Start};
use tests::wait::{PATIENCE, until};
use tests::zmtp::{self, Peer};
use tests::{tools, workspace};

/// Longer than any grace period, and shorter than the timeouts that would free a place anyway.
const PROMPTLY: Duration = Duration::from_secs(10);

pub(super) fn address_of(url: &str) -> SocketAddr {
    url.split_once("://").unwrap().1.parse().unwrap()
}

/// Connects, and sends the bytes.
pub(super) fn open(address: SocketAddr, bytes: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PROMPTLY)).unwrap();
    stream.write_all(bytes).unwrap();
    stream
}

pub(super) fn get(path: &str) -> Vec<u8> {
    format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").into_bytes()
}

/// Reads up to and including `end`.
pub(super) fn read_until(stream: &mut TcpStream, end: &str) -> String {
    let (mut received, begun) = (Vec::new(), Instant::now());
    while !received.ends_with(end.as_bytes()) {
        assert!(begun.elapsed() < PATIENCE, "no {end:?} in {}", String::from_utf8_lossy(&received));
        let mut byte = [0];
        stream.read_exact(&mut byte).unwrap_or_else(|error| panic!("no {end:?} in time: {error}"));
        received.extend(byte);
    }
    String::from_utf8_lossy(&received).into_owned()
}

fn ask_health(stream: &mut TcpStream) -> String {
    stream.write_all(&get("/healthz")).unwrap();
    read_until(stream, "}")
}

/// A connection that is kept after an answer.
pub(super) fn kept(address: SocketAddr) -> TcpStream {
    let mut stream = open(address, b"");
    ask_health(&mut stream);
    stream
}

fn is_closed(stream: &TcpStream) -> bool {
    stream.set_nonblocking(true).unwrap();
    let peeked = stream.peek(&mut [0]).map_err(|error| error.kind());
    stream.set_nonblocking(false).unwrap();
    matches!(peeked, Ok(0) | Err(ErrorKind::ConnectionReset))
}

fn node_with(places: usize) -> (Administered, SocketAddr) {
    let site = Administered::start_in(Home::new(), &[&format!("api.limits.connections={places}")]);
    let address = address_of(site.node.client().url());
    (site, address)
}

/// Waits until the REST port has so many connections, so many of them idle, and so many evictions.
fn await_figures(site: &Administered, expected: [f64; 3]) {
    let admin = Client::new(&site.admin);
    let figure = |name| admin.metric(&format!("dgt_port_{name}{{port=\"api\"}}"));
    let figures = || ["connections", "idle_connections", "evictions_total"].map(figure);
    until("the port's metrics", figures, |figures| *figures == expected);
}

#[test]
#[ignore = "timed; mostly idle"]
fn idle_connections_give_way_one_by_one_and_those_at_work_stay() {
    let (site, address) = node_with(5);
    let mut subscriber = open(address, &get("/live"));
    read_until(&mut subscriber, "event: status");
    let mut caller = open(address, &get("/runs/1?wait=100"));
    let idle = [kept(address), open(address, b""), open(address, b"GET /healthz HTTP/1.1\r\nHo")];

    let mut newcomers = Vec::new();
    for evicted in 1..=idle.len() {
        let mut newcomer = open(address, &get("/live"));
        read_until(&mut newcomer, "event: status");
        newcomers.push(newcomer);
        let closed = Vec::from_iter(idle.iter().map(is_closed));
        assert_eq!(closed, Vec::from_iter((0..idle.len()).map(|at| at < evicted)));
    }
    await_figures(&site, [5.0, 0.0, 3.0]);
    drop(newcomers);
    let _kept = kept(address);
    await_figures(&site, [3.0, 1.0, 3.0]);

    site.node.client().commit(&tests::load::signed(&[tests::load::set("a", 1)]));
    assert!(read_until(&mut caller, "\r\n").contains("200"));
    read_until(&mut subscriber, r#""block_num":"1""#);
    assert_eq!(site.node.stop().matches("a port is full").count(), 1);
}

#[test]
#[ignore = "timed; mostly idle"]
fn a_flood_evicts_nobody_who_has_had_no_time_to_speak() {
    let (_site, address) = node_with(4);
    let mut distant = open(address, b"");
    let _flood = Vec::from_iter((0..10).map(|_| open(address, b"")));
    // Its request is on its way for this long.
    std::thread::sleep(Duration::from_millis(500));
    assert!(ask_health(&mut distant).contains("200 OK"));
    kept(address);
}

#[test]
#[ignore = "timed"]
fn clients_that_never_pause_take_turns_and_lose_no_request() {
    let (_site, address) = node_with(2);
    let is_over = AtomicBool::new(false);
    let deadline = Instant::now() + 2 * PROMPTLY;
    std::thread::scope(|scope| {
        for mut stream in [kept(address), kept(address)] {
            let is_over = &is_over;
            scope.spawn(move || {
                while !is_over.load(Ordering::Relaxed) && Instant::now() < deadline {
                    if ask_health(&mut stream).contains("connection: close") {
                        stream = open(address, b"");
                    }
                }
            });
        }
        kept(address);
        is_over.store(true, Ordering::Relaxed);
    });
}

#[test]
#[ignore = "timed; mostly idle"]
fn the_oldest_long_poll_is_answered_early_if_all_places_wait() {
    let (site, address) = node_with(3);
    let mut waits = tests::load::set("a", 1);
    waits.dependencies = vec!["ab".repeat(64)];
    let batch = tests::load::signed(&[waits]);
    Client::new(site.node.client().url()).submit(std::slice::from_ref(&batch));
    let poll = get(&format!("/batch_statuses?id={}&wait=100", batch.header_signature));
    let mut oldest = open(address, &poll);
    let admin = Client::new(&site.admin);
    let is_polling = |text: &String| {
        ["connections{port=\"api\"} 1\n", "idle_connections{port=\"api\"} 0\n"]
            .iter()
            .all(|line| text.contains(&format!("dgt_port_{line}")))
    };
    until("the first caller waits", || admin.metrics(), is_polling);
    let others = [open(address, &poll), open(address, &get("/runs/9?wait=100"))];

    kept(address);
    let mut answer = String::new();
    oldest.read_to_string(&mut answer).unwrap();
    assert!(["200 OK", "connection: close", "PENDING"].iter().all(|it| answer.contains(it)), "{answer}");
    assert!(!others.iter().any(is_closed));
}

#[test]
#[ignore = "needs openssl"]
fn stalled_handshakes_do_not_shut_the_admin_port() {
    let home = Home::new();
    let (chain, key) = tests::tls::certificate(&home, "admin");
    let settings =
        [format!("admin.tls_certificate={}", chain.display()), format!("admin.tls_key={}", key.display())];
    let site = Administered::start_in(home, &settings.each_ref().map(String::as_str));
    let address = address_of(&site.admin);
    let begun_hello = b"\x16\x03\x01\x02\x00\x01";
    let _stalled = Vec::from_iter((0..40).map(|_| open(address, begun_hello)));
    let begun = Instant::now();
    let admin = Client::insecure(&format!("https://{address}"), None);
    assert_eq!(admin.try_get("/healthz").unwrap().status, 200);
    assert!(begun.elapsed() < PROMPTLY, "{:?}", begun.elapsed());
    assert_eq!(admin.metric("dgt_port_connection_limit{port=\"admin\"}"), 32.0);
}

fn with_component_port(places: usize) -> (Node, SocketAddr) {
    let limit = format!("api.limits.connections={places}");
    let node = Start::new(&Home::new()).arg("--component=tcp://127.0.0.1:0").set(&[&limit]).serve();
    let address = node.greeting().iter().find_map(|line| line.split_once("ZeroMQ   tcp://")).unwrap().1;
    let address = address.parse().unwrap();
    (node, address)
}

/// Fills what one address may have of the component port, and then connects again and again, as ZeroMQ does.
fn check_component_port(places: usize, clients: usize) {
    let (node, address) = with_component_port(places);
    let [mut processor, mut subscriber] = [(); 2].map(|()| Peer::connect(address));
    let offer = RegisterRequest { family: "f".into(), version: "1".into(), ..Default::default() };
    processor.call::<RegisterResponse>(MessageType::Register, &offer);
    subscriber.call::<SubscribeResponse>(MessageType::Subscribe, &());
    let ask = |peer: &mut Peer| drop(peer.call::<PeersResponse>(MessageType::PeersGet, &()));
    let mut idle = Vec::new();
    for count in 1..=clients {
        let mut client = Peer::connect(address);
        ask(&mut client);
        idle.push(client);
        // The node notes this after it has answered, and the order matters.
        node.client().wait_for("/metrics", &format!("idle_connections{{port=\"component\"}} {count}\n"));
    }

    let begun = Instant::now();
    let is_greeted = || {
        assert!(begun.elapsed() < PROMPTLY, "no idle client has given way");
        open(address, &zmtp::opening(1)).read_exact(&mut [0; 64]).is_ok()
    };
    until("a new client is greeted", is_greeted, |is_greeted| *is_greeted);
    idle.remove(0).expect_end();
    idle.iter_mut().chain([&mut processor, &mut subscriber]).for_each(ask);
    assert_eq!(node.client().metric("dgt_port_evictions_total{port=\"component\"}"), 1.0);
}

#[test]
#[ignore = "timed; mostly idle"]
fn an_idle_client_of_a_full_component_port_gives_way_but_no_subscriber_or_processor() {
    check_component_port(4, 2);
}

#[test]
#[ignore = "timed; mostly idle"]
fn an_idle_client_of_the_component_port_gives_way_to_one_from_its_own_address() {
    check_component_port(8, 5);
}

/// Each request takes two seconds, as a write can, so a worker's 16 threads use 16 connections.
const WORKERS: &str = "
import dgt, os, resource, sys
from concurrent.futures import ThreadPoolExecutor
resource.setrlimit(resource.RLIMIT_NOFILE, (4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
workers = [dgt.Client(sys.argv[1], connections=16) for _ in range(100)]
threads = ThreadPoolExecutor(16 * len(workers))
calls = [
    threads.submit(worker.get, '/batch_statuses', {'id': os.urandom(64).hex(), 'wait': 2})
    for worker in workers
    for _ in range(16)
]
served = sum(call.result()['data'][0]['status'] == 'UNKNOWN' for call in calls)
print(served, sum('data' in worker.get('/blocks') for worker in workers))
";

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Python; timed"]
    fn a_hundred_workers_keep_their_connections_and_all_are_served() {
        let home = Home::new();
        let node = home.start();
        let library = workspace::root().join("api/python/src");
        let user =
            node.user().with_programs(tools::installed("python-client/bin")).with("PYTHONPATH", library);
        user.save("workers.py", WORKERS);
        let line = format!("timeout 60 python -B workers.py {}", node.client().url());
        let mut slowest = Duration::ZERO;
        std::thread::scope(|scope| {
            let workers = scope.spawn(|| user.ok(&line));
            let probe = || {
                let begun = Instant::now();
                kept(address_of(node.client().url()));
                slowest = slowest.max(begun.elapsed());
                workers.is_finished()
            };
            until("the workers end", probe, |has_ended| *has_ended);
            assert_eq!(workers.join().unwrap().trim(), "1600 100");
        });
        eprintln!("the slowest /healthz took {slowest:.1?}");
        assert!(
            node.client().metric("dgt_port_evictions_total{port=\"api\"}") > 0.0,
            "the port was never full"
        );
    }
}
