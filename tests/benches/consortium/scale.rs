//! Measures what a block and an idle second cost each node of a large network.
#![allow(clippy::disallowed_methods, reason = "the list in node/clippy.toml is for the node's own code")]

use std::fs::{read_to_string, write};
use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Args;
use ledger_types::signature::Curve;
use tests::client::Outcome;
use tests::load::{key, set};
use tests::measure::{CpuTimes, Figures, Gauge, Output, Shape, Spread, number_from_env};
use tests::testnet::Testnet;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use txfamilies::sign_batch;

/// The default length of each measurement. `DGT_BENCH_SECONDS` overrides it.
const SECONDS: u32 = 15;
/// Blocks before the measurement. Nodes that fell back to direct routing during the start relay again by then.
const WARM_UP_BLOCKS: usize = 32;

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Scale {
    /// For the part `scale`: the network's `delta0_ms`
    #[arg(long, default_value_t = 50)]
    pub(crate) delta0_ms: u64,
    /// For the part `scale`: the delay between clusters, in each direction
    #[arg(long, default_value_t = 0)]
    pub(crate) between_ms: u64,
}

impl Scale {
    pub(super) fn measure(self, shape: Shape, runs: u32, output: &mut Output) {
        let runs: Vec<Figures> = (0..runs).map(|_| self.run(shape)).collect();
        let setting = [("what", "scale".to_owned()), ("shape", shape.to_string())];
        output.show(&format!("{shape} single transactions, one after the other, {self:?}"), &setting, &runs);
    }

    fn run(self, shape: Shape) -> Figures {
        let span = Duration::from_secs(number_from_env("DGT_BENCH_SECONDS", SECONDS).into());
        let runtime = Runtime::new().expect("creating the Tokio runtime");
        let mut network = Testnet::create(shape.clusters, shape.nodes);
        self.configure(&network, &runtime);
        let began = Instant::now();
        network.start_all();
        network.wait_ready();
        let start_seconds = began.elapsed().as_secs_f64();

        let mut numbers = 0..;
        numbers.by_ref().take(WARM_UP_BLOCKS).for_each(|number| _ = commit(&network, number));
        let (gauge, height, began) = (Gauge::on(&network), network.client(0).head().height, Instant::now());
        let before = gauge.look();
        let took: Vec<f64> =
            numbers.take_while(|_| began.elapsed() < span).map(|it| commit(&network, it)).collect();
        let (seconds, used) = (began.elapsed().as_secs_f64(), gauge.look().since(&before));
        let blocks = (network.client(0).head().height - height) as f64;

        // The files are synced and the last requests have ended by then.
        sleep(Duration::from_secs(2));
        let before = CpuTimes::of_all(&network.pids());
        sleep(span);
        let idle = CpuTimes::of_all(&network.pids()).since(&before);
        let (nodes, transactions) = (network.len() as f64, took.len() as f64);
        Figures::from([
            ("start_seconds", start_seconds),
            ("committed_per_second", transactions / seconds),
            ("cpu_us_per_tx", used.cpu.total() * 1e6 / transactions),
            ("latency_p50_ms", Spread::of(took).expect("at least one commit").median),
            ("cpu_ms_per_block_and_node", used.cpu.total() * 1e3 / blocks / nodes),
            ("frames_per_block_and_node", used.frames / blocks / nodes),
            ("bytes_per_block_and_node", used.frame_bytes / blocks / nodes),
            ("idle_cpu_ms_per_second_and_node", idle.total() * 1e3 / span.as_secs_f64() / nodes),
        ])
    }

    /// Sets the delta, and leads the links between clusters through proxies.
    fn configure(self, network: &Testnet, runtime: &Runtime) {
        let edit = |index: usize, file: &str, change: &dyn Fn(String) -> String| {
            let path = network.home(index).path().join("etc").join(file);
            write(&path, change(read_to_string(&path).expect("reading a setting")))
                .expect("writing a setting");
        };
        for index in 0..network.len() {
            edit(index, "network.toml", &|text| {
                text.replace("delta0_ms = 50", &format!("delta0_ms = {}", self.delta0_ms))
            });
            if self.between_ms == 0 {
                continue;
            }
            let name = network.name(index);
            let cluster = format!("{}-", name.split('-').next().expect("a place has a cluster"));
            let far = |peer: &str| match peer.split_once('=').filter(|_| !peer.starts_with(&cluster)) {
                Some((name, address)) => {
                    format!("{name}={}", runtime.block_on(self.proxy(address.to_owned())))
                }
                None => peer.to_owned(),
            };
            edit(index, "dgt.toml", &|text| {
                let (_, rest) = text.split_once("\npeers = \"").expect("a list of peers");
                let (peers, _) = rest.split_once('"').expect("a closing quote");
                text.replace(peers, &peers.split(',').map(far).collect::<Vec<_>>().join(","))
            });
        }
    }

    /// Starts a proxy that delays both directions, and returns its address.
    async fn proxy(self, to: String) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("binding a port");
        let address = listener.local_addr().expect("a bound port has an address").to_string();
        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                let Ok(far) = TcpStream::connect(&to).await else { continue };
                let [(from_near, to_near), (from_far, to_far)] = [near, far].map(|stream| {
                    stream.set_nodelay(true).expect("setting a socket's option");
                    stream.into_split()
                });
                tokio::spawn(self.delay(from_near, to_far));
                tokio::spawn(self.delay(from_far, to_near));
            }
        });
        address
    }

    async fn delay(self, mut from: OwnedReadHalf, mut to: OwnedWriteHalf) {
        let (sender, mut line) = tokio::sync::mpsc::unbounded_channel();
        let read = async move {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(count @ 1..) = from.read(&mut buffer).await {
                let due = tokio::time::Instant::now() + Duration::from_millis(self.between_ms);
                let _ = sender.send((due, buffer[..count].to_vec()));
            }
        };
        let write = async move {
            while let Some((due, bytes)) = line.recv().await {
                tokio::time::sleep_until(due).await;
                let _ = to.write_all(&bytes).await;
            }
        };
        tokio::join!(read, write);
    }
}

/// Posts a transaction to the nodes in turn. Returns the milliseconds until that node has committed it.
fn commit(network: &Testnet, number: usize) -> f64 {
    let batch = sign_batch(&key(Curve::Ed25519, "scale"), &[set(&number.to_string(), 1)]);
    let began = Instant::now();
    assert_eq!(network.client(number * 5 % network.len()).decide(&batch), Outcome::Committed);
    began.elapsed().as_secs_f64() * 1e3
}
