//! The manual's configuration for nginx, in front of real nodes that have TLS and a login.

use std::io::{BufRead as _, BufReader};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use ledger_types::proto::client::{Batch, BatchList};
use prost::Message as _;
use serde_json::Value;
use tests::client::Answer;
use tests::load::{batch, raw, set, signed};
use tests::nginx::{self, Configuration, Nginx};
use tests::page::Page;
use tests::testnet::Testnet;
use tests::tls::certificate;
use tests::tools;
use tests::user::{User, assert_says};
use tests::wait::{PATIENCE, until};
use tokio_tungstenite::tungstenite::{self, ClientRequestBuilder};

/// The default of `api.limits.body_bytes`.
const BODY_BYTES: usize = 10 << 20;
/// Far less than the time in which a stream fills a buffer of nginx.
const STREAM_PATIENCE: Duration = Duration::from_secs(30);

/// Four validators, of which nginx knows the first two. It begins with node 0.
struct Site {
    nginx: Nginx,
    network: Testnet,
    node_urls: Vec<String>,
    token: String,
}

impl Site {
    fn start(settings: &[(&str, u64)]) -> Self {
        tools::require("curl");
        let mut network = Testnet::create(1, 4);
        let (chain, key) = certificate(network.home(0), "nodes");
        certificate(network.home(0), "proxy");
        network.home(0).user().ok("cat nodes.pem proxy.pem > trusted.pem");
        let token = network.home(0).on_folder("client add teller --role write").ok().trim().to_owned();
        let clients = |node| network.home(node).path().join("etc/clients.toml");
        std::fs::copy(clients(0), clients(1)).unwrap();
        for home in [network.home(0), network.home(1)] {
            home.configure("api.login", true);
            home.configure("api.tls_certificate", format!("{chain:?}"));
            home.configure("api.tls_key", format!("{key:?}"));
            settings.iter().for_each(|(name, value)| home.configure(name, value));
        }
        network.start_all();
        let node_urls = Vec::from_iter((0..2).map(|node| network.client(node).url().to_owned()));
        let nginx = Configuration::new(network.home(0), &node_urls).start();
        let site = Self { nginx, network, node_urls, token };
        for url in &site.node_urls {
            let heard = || site.ask_at(url, "/status", "").json()["data"]["node"]["heard"].take();
            until("the node hears all", heard, |heard| *heard == 4);
        }
        site
    }

    fn user(&self) -> User {
        let user = self.network.home(0).user().with("DGT_API_URL", &self.nginx.url);
        user.clone().with("SSL_CERT_FILE", user.file("trusted.pem"))
    }

    fn curl(&self, url: &str, path: &str, options: &str) -> String {
        format!("curl -sS --cacert trusted.pem --oauth2-bearer {} {options} '{url}{path}'", self.token)
    }

    fn ask_at(&self, url: &str, path: &str, options: &str) -> Answer {
        let printed = self.user().ok(&self.curl(url, path, &format!("{options} -w '%{{http_code}}'")));
        let (text, status) = printed.split_at(printed.len() - 3);
        Answer { status: status.parse().unwrap(), text: text.to_owned() }
    }

    fn ask(&self, path: &str, options: &str) -> Answer {
        self.ask_at(&self.nginx.url, path, options)
    }

    /// The options with which curl posts these batches.
    fn posting(&self, batches: &[Batch]) -> String {
        self.user().save("batches", encoded(batches));
        "-H 'Content-Type: application/octet-stream' --data-binary @batches".to_owned()
    }

    #[track_caller]
    fn commit(&self, name: &str) {
        let answer = self.ask("/batches?verdict=30", &self.posting(&[batch(name)]));
        assert_eq!(answer.status, 202, "{answer:?}");
        assert_eq!(answer.json()["data"][0]["status"], "COMMITTED");
    }

    /// A program whose input and output are the returned socket.
    fn converse(&self, script: &str) -> (Running, UnixStream) {
        let (near, far) = UnixStream::pair().unwrap();
        near.set_read_timeout(Some(STREAM_PATIENCE)).unwrap();
        let mut command = self.user().command(script);
        command.stdin(OwnedFd::from(far.try_clone().unwrap())).stdout(OwnedFd::from(far));
        (Running(command.stderr(Stdio::null()).spawn().unwrap()), near)
    }

    /// Opens `/subscriptions` as a web page of this origin does. Returns `None` if that is refused.
    fn subscribe(&self, origin: &str) -> Option<(Running, tungstenite::WebSocket<UnixStream>)> {
        let address = self.nginx.url.strip_prefix("https://").unwrap();
        let (tls, stream) = self.converse(&format!("openssl s_client -quiet -connect {address}"));
        let request = ClientRequestBuilder::new(format!("ws://{address}/subscriptions").parse().unwrap())
            .with_header("Authorization", format!("Bearer {}", self.token))
            .with_header("Origin", origin);
        let (mut socket, _) = tungstenite::client(request, stream).ok()?;
        socket.send(r#"{"action": "subscribe"}"#.into()).unwrap();
        Some((tls, socket))
    }
}

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

/// Pings and comments would keep a search going for ever.
fn with_deadline<T>(items: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
    let began = Instant::now();
    items.take_while(move |_| began.elapsed() < PATIENCE)
}

/// The height of the next block that a subscriber gets.
fn next_height(socket: &mut tungstenite::WebSocket<UnixStream>) -> u64 {
    let message =
        with_deadline(std::iter::repeat_with(|| socket.read().unwrap())).find(tungstenite::Message::is_text);
    let block: Value = serde_json::from_str(message.unwrap().to_text().unwrap()).unwrap();
    block["block_num"].as_str().unwrap().parse().unwrap()
}

/// It stays pending, because it depends on a transaction that does not exist.
fn stuck_batch() -> Batch {
    let mut transaction = set("stuck", 1);
    transaction.dependencies.push("ab".repeat(64));
    signed(&[transaction])
}

/// Batches whose list has exactly so many bytes.
fn batches_of(bytes: usize) -> Vec<Batch> {
    let filled = |length| signed(&[raw("intkey", "1.0", vec![0; length])]);
    let mut batches = Vec::from_iter((0..10).map(|number| filled(1_000_000 + number)));
    let trial = 100_000;
    let overhead = encoded(&[filled(trial)]).len() - trial;
    batches.push(filled(bytes - encoded(&batches).len() - overhead));
    assert_eq!(encoded(&batches).len(), bytes);
    batches
}

fn encoded(batches: &[Batch]) -> Vec<u8> {
    BatchList { batches: batches.to_vec(), ..BatchList::default() }.encode_to_vec()
}

#[test]
fn the_page_shows_the_tested_file() {
    assert_eq!(Page::read("docs/operate/proxies.md").block("nginx"), nginx::example());
}

#[test]
#[ignore = "needs nginx, curl and openssl"]
fn all_that_a_node_offers_works_through_nginx() {
    let site = Site::start(&[]);
    // Private values must not reach the proxy's disk. Without these folders, a request that needs a temporary file fails.
    site.user().ok("rmdir client_body proxy");
    check_login(&site);
    check_links_and_headers(&site);
    check_streams(&site);
    check_long_poll(&site, 2);
    check_sizes(&site);
}

fn check_login(site: &Site) {
    let user = site.user();
    user.refused("dgt block list", "token");
    user.ok(&format!(
        "mkdir -p .dgt; umask 077; echo '{} {}' > .dgt/credentials",
        site.nginx.url, site.token
    ));
    user.ok("dgt keygen && dgt bgt set wallet 10");
    assert_says(&user.ok("dgt bgt show wallet --fresh"), "10");
}

fn check_links_and_headers(site: &Site) {
    let forged = "-H 'Forwarded: host=other' -H 'X-Forwarded-Host: other' -H 'X-Forwarded-Path: /other'";
    let page = site.ask("/blocks?limit=1", forged).json();
    let next = page["paging"]["next"].as_str().unwrap();
    assert!(next.starts_with(&format!("{}/blocks?", site.nginx.url)), "{next}");
    assert_eq!(site.ask_at(next, "", "").status, 200);
    assert_says(&site.ask("/blocks?limit=1", "--head --request GET").text, "dgt-position: ");
}

fn check_streams(site: &Site) {
    assert!(site.subscribe("https://other.example").is_none());
    let (_tls, mut socket) = site.subscribe(&site.nginx.url).expect("the proxy's own pages may subscribe");
    let height = next_height(&mut socket);
    let streams = ["/events", "/live"].map(|path| {
        let (curl, stream) = site.converse(&site.curl(&site.nginx.url, path, "--no-buffer"));
        let mut lines = with_deadline(BufReader::new(stream).lines().map(Result::unwrap));
        assert!(lines.any(|line| line.starts_with("data:")), "{path}");
        (path, curl, lines)
    });
    site.commit("streamed");
    assert!(next_height(&mut socket) > height);
    let head = site.ask("/dag?limit=1&fresh=true", "").json()["data"][0]["id"].take();
    for (path, _curl, mut lines) in streams {
        assert!(lines.any(|line| line.contains(head.as_str().unwrap())), "{path}");
    }
}

/// All kinds of request that wait, at the same time.
fn check_long_poll(site: &Site, seconds: u64) {
    site.user().ok(&format!(
        "umask 077; echo '{} {}' > credentials; export DGT_CREDENTIALS=credentials
         dgt keygen owner --key-dir . && dgt container create idle 'id LONG PRIMARY KEY' --key owner.priv",
        site.nginx.url, site.token
    ));
    for url in &site.node_urls {
        assert_eq!(site.ask_at(url, "/containers/idle?fresh=true", "").status, 200);
    }
    let (stuck, began) = (stuck_batch(), Instant::now());
    let polls = [
        (format!("/batch_statuses?id={}&wait={seconds}", stuck.header_signature), String::new(), 200),
        (format!("/batches?verdict={seconds}"), site.posting(&[stuck]), 202),
        (format!("/runs/1000?wait={seconds}"), String::new(), 204),
        (format!("/events/json?select=dec/approval&wait={seconds}"), String::new(), 200),
        (format!("/containers/idle/changes?wait={seconds}"), String::new(), 200),
    ];
    std::thread::scope(|scope| {
        for (path, options, status) in &polls {
            let curl =
                site.curl(&site.nginx.url, path, &format!("{options} -o /dev/null -w '%{{http_code}}'"));
            let user = site.user();
            scope.spawn(move || {
                assert_eq!(user.ok(&curl), status.to_string(), "{path}");
                assert!(began.elapsed() >= Duration::from_secs(seconds), "{path}");
            });
        }
    });
}

fn check_sizes(site: &Site) {
    let ids = vec!["ab".repeat(64); 500].join(",");
    assert_eq!(site.ask(&format!("/batch_statuses?id={ids}"), "").status, 200);
    let too_large = site.posting(&batches_of(BODY_BYTES + 1));
    assert_eq!(site.ask_at(&site.node_urls[0], "/batches", &too_large).status, 413, "the node's own limit");
    let answer = site.ask("/batches", &site.posting(&batches_of(BODY_BYTES)));
    assert_eq!(answer.status, 202, "{answer:?}");
}

#[test]
#[ignore = "needs nginx, curl and openssl"]
fn nginx_goes_around_a_dead_node_and_repeats_no_post_that_has_left() {
    let mut site = Site::start(&[("api.limits.idle_timeout_ms", 300)]);
    let stuck = stuck_batch();
    let status = format!("/batch_statuses?id={}", stuck.header_signature);
    let options = format!("{} -o /dev/null -w '%{{http_code}}\\n'", site.posting(&[stuck]));
    let (_curl, printed) = site.converse(&site.curl(&site.nginx.url, "/batches?verdict=20", &options));
    let at_first = || site.ask_at(&site.node_urls[0], &status, "").text;
    until("the first node has the batch", at_first, |text| text.contains("PENDING"));
    site.network.kill(0);
    assert_eq!(BufReader::new(printed).lines().next().unwrap().unwrap(), "502", "the outcome is open");

    let port = site.node_urls[1].rsplit(':').next().unwrap();
    let kept = || site.user().ok(&format!("ss -Htn state established '( sport = :{port} )'"));
    // Every other request is for the dead node first.
    for name in ["a", "b", "c", "d"] {
        // A post that crosses the close of an idle connection would get 502, because nginx does not repeat it.
        until("the node has closed the connection that nginx kept", kept, String::is_empty);
        site.commit(name);
    }
}

#[test]
#[ignore = "needs nginx, curl and openssl"]
fn nginx_keeps_its_connections_and_only_to_nodes_that_it_trusts() {
    let site = Site::start(&[]);
    (0..6).for_each(|_| assert_eq!(site.ask("/status", "").status, 200));
    for url in &site.node_urls {
        let kept = format!("ss -Htn state established '( dport = :{} )'", url.rsplit(':').next().unwrap());
        assert_eq!(site.user().ok(&kept).lines().count(), 1);
    }

    let distrustful =
        Configuration::new(site.network.home(0), &site.node_urls).with("nodes.pem", "proxy.pem").start();
    assert_eq!(site.ask_at(&distrustful.url, "/status", "").status, 502);
}

mod long {
    use super::{PATIENCE, Site, check_long_poll, next_height};

    #[test]
    #[ignore = "needs nginx, curl and openssl"]
    fn polls_and_subscriptions_outlast_the_default_timeout_of_nginx() {
        let site = Site::start(&[]);
        let (_tls, mut socket) = site.subscribe(&site.nginx.url).unwrap();
        let height = next_height(&mut socket);
        socket.get_ref().set_read_timeout(Some(PATIENCE)).unwrap();
        std::thread::scope(|scope| {
            // Reading also answers the node's pings.
            let subscriber = scope.spawn(|| next_height(&mut socket));
            check_long_poll(&site, 70);
            site.commit("late");
            assert!(subscriber.join().unwrap() > height);
        });
    }
}
