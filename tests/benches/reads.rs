//! Benchmarks reads of single state values: `cargo bench --bench reads [-- CONNECTIONS..]`.
//! `docs/internals/benchmark.md` explains the method and the figures.
#![allow(
    clippy::print_stdout,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use clap::Parser;
use tests::client::Client;
use tests::measure::{Calibration, CpuTimes, Figures, Output, Shape, Stand, number_from_env, words};
use tests::random::Random;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use txfamilies::intkey::NAMESPACE;

/// The default number of accounts. `DGT_BENCH_ACCOUNTS` overrides it.
const ACCOUNTS: u32 = 200_000;
/// The size of the receive buffer, which must be large enough for a whole response.
const ANSWER_BYTES: usize = 16 * 1_024;

#[derive(Debug, Parser)]
#[command(name = "reads")]
struct Arguments {
    /// Number of concurrent connections; if several numbers are given, each is measured separately
    #[arg(default_values_t = [64, 1])]
    connections: Vec<usize>,
    /// Append every set of figures to this file, as a line of JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

fn main() {
    let arguments = Arguments::parse_from(words());
    let mut output = Output::new("reads", arguments.json.as_deref());
    output.show("calibration", &[], &[Calibration::measure().figures()]);
    let mut stand = Stand::new(Shape { clusters: 1, nodes: 1 }, None);
    let accounts = number_from_env("DGT_BENCH_ACCOUNTS", ACCOUNTS);
    stand.fill(accounts);
    let pid = stand.network().pids()[0];
    let client = stand.network().client(0).clone();
    let target = Arc::new(Target::new(&client));
    assert_eq!(target.addresses.len(), accounts as usize, "every account must have an address");
    let seconds = Duration::from_secs(number_from_env("DGT_BENCH_SECONDS", 10));
    for connections in arguments.connections {
        let runs: Vec<Figures> = (0..number_from_env("DGT_BENCH_RUNS", 3))
            .map(|_| measure(pid, &target, connections, seconds))
            .collect();
        let title =
            format!("GET /state/{{address}}, {connections} connection(s) kept alive, {} run(s)", runs.len());
        let setting =
            [("connections", connections.to_string()), ("accounts", target.addresses.len().to_string())];
        output.show(&title, &setting, &runs);
    }
}

/// A node, and the state addresses to read from it.
struct Target {
    /// `HOST:PORT`.
    host: String,
    addresses: Vec<String>,
}

impl Target {
    /// Creates a target with the addresses of all accounts, which it reads from the node.
    fn new(client: &Client) -> Self {
        let host = client.url().trim_start_matches("http://").to_owned();
        let mut addresses = Vec::new();
        let mut start = String::new();
        loop {
            let page = client.get(&format!("/state?address={NAMESPACE}&limit=1000{start}"));
            let entries = page["data"].as_array().expect("data should be a list of entries");
            let address =
                |entry: &serde_json::Value| entry["address"].as_str().expect("an address").to_owned();
            addresses.extend(entries.iter().map(address));
            match page["paging"]["next_position"].as_str() {
                Some(next) => start = format!("&start={next}"),
                None => return Self { host, addresses },
            }
        }
    }

    /// Reads randomly chosen values, one at a time over a single connection, until `stop` is set. Returns the latency
    /// of each read.
    async fn read(&self, seed: u64, stop: &AtomicBool) -> Vec<Duration> {
        let mut random = Random::new(seed);
        let mut stream = TcpStream::connect(&self.host).await.expect("opening a connection");
        stream.set_nodelay(true).expect("setting TCP_NODELAY");
        let mut times = Vec::new();
        let mut answer = vec![0; ANSWER_BYTES];
        while !stop.load(Ordering::Relaxed) {
            let address = &self.addresses[random.index(self.addresses.len())];
            let request = format!("GET /state/{address} HTTP/1.1\r\nHost: {}\r\n\r\n", self.host);
            let start = Instant::now();
            stream.write_all(request.as_bytes()).await.expect("cannot send the request");
            let bytes = receive(&mut stream, &mut answer).await;
            times.push(start.elapsed());
            // A correct response contains the requested address, in its `link` field.
            let text = String::from_utf8_lossy(bytes);
            assert!(text.starts_with("HTTP/1.1 200 ") && text.contains(address), "{text}");
        }
        times
    }
}

/// Reads one response, which must have a `Content-Length` header.
async fn receive<'a>(stream: &mut TcpStream, answer: &'a mut [u8]) -> &'a [u8] {
    let mut received = 0;
    loop {
        let more = stream.read(&mut answer[received..]).await.expect("cannot read the response");
        assert!(more > 0, "the node closed the connection, or a response exceeds {ANSWER_BYTES} bytes");
        received += more;
        if length(&answer[..received]).is_some_and(|length| received >= length) {
            return &answer[..received];
        }
    }
}

/// The length of a whole response. `None` until its header is complete.
fn length(received: &[u8]) -> Option<usize> {
    let head = received.windows(4).position(|four| four == b"\r\n\r\n")? + 4;
    let text =
        std::str::from_utf8(&received[..head]).expect("the headers should be ASCII").to_ascii_lowercase();
    let body =
        text.lines().find_map(|line| line.strip_prefix("content-length:")?.trim().parse::<usize>().ok());
    Some(head + body.unwrap_or_else(|| panic!("no Content-Length in {text}")))
}

fn measure(pid: i32, target: &Arc<Target>, connections: usize, seconds: Duration) -> Figures {
    let own = std::process::id().cast_signed();
    let stop = Arc::new(AtomicBool::new(false));
    let runtime = tokio::runtime::Runtime::new().expect("creating the Tokio runtime");
    let look = || (CpuTimes::of(pid), CpuTimes::of(own));
    let ((node, generator), start) = (look(), Instant::now());
    let readers: Vec<_> = (0..connections)
        .map(|number| {
            let target = Arc::clone(target);
            let stop = Arc::clone(&stop);
            runtime.spawn(async move { target.read(number as u64, &stop).await })
        })
        .collect();
    std::thread::sleep(seconds);
    stop.store(true, Ordering::Relaxed);
    let mut times: Vec<Duration> = readers
        .into_iter()
        .flat_map(|reader| runtime.block_on(reader).expect("a reader should not panic"))
        .collect();
    let (elapsed, (node_after, generator_after)) = (start.elapsed().as_secs_f64(), look());
    times.sort_unstable();
    let requests = times.len() as f64;
    let cpu_us = |after: CpuTimes, before: &CpuTimes| after.since(before).total() * 1e6 / requests;
    let of_node = cpu_us(node_after, &node);
    let at = |percent: usize| times[(times.len() * percent).div_ceil(100) - 1].as_secs_f64() * 1e6;
    Figures::from([
        ("requests_per_second", requests / elapsed),
        ("cpu_us_per_request", of_node),
        ("requests_per_second_of_a_core", 1e6 / of_node),
        ("generator_cpu_us_per_request", cpu_us(generator_after, &generator)),
        ("latency_p50_us", at(50)),
        ("latency_p99_us", at(99)),
    ])
}
