//! Measures what a block and an idle second cost each node of a large network.

use std::fs::{read_to_string, write};
use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Args;
use ledger_types::signature::Curve;
use tests::client::Outcome;
use tests::lab::{Lab, Links};
use tests::load::{key, set};
use tests::measure::{CpuTimes, Figures, Gauge, Output, Shape, Spread, number_from_env};
use tests::testnet::Testnet;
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
}

impl Scale {
    pub(super) fn measure(self, shape: Shape, links: Option<Links>, runs: u32, output: &mut Output) {
        let runs: Vec<Figures> = (0..runs).map(|_| self.run(shape, links)).collect();
        let setting = [("what", "scale".to_owned()), ("shape", shape.to_string())];
        output.show(&format!("{shape} single transactions, one after the other, {self:?}"), &setting, &runs);
    }

    fn run(self, shape: Shape, links: Option<Links>) -> Figures {
        let span = Duration::from_secs(number_from_env("DGT_BENCH_SECONDS", SECONDS).into());
        let mut network = Testnet::create(shape.clusters, shape.nodes);
        self.set_delta(&network);
        let _lab = links.map(|links| Lab::house(&mut network, links, 0));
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

    fn set_delta(self, network: &Testnet) {
        for index in 0..network.len() {
            let path = network.home(index).path().join("etc/network.toml");
            let text = read_to_string(&path).expect("reading network.toml");
            write(&path, text.replace("delta0_ms = 50", &format!("delta0_ms = {}", self.delta0_ms)))
                .expect("writing network.toml");
        }
    }
}

/// Posts a transaction to the nodes in turn. Returns the milliseconds until that node has committed it.
fn commit(network: &Testnet, number: usize) -> f64 {
    let batch = sign_batch(&key(Curve::Ed25519, "scale"), &[set(&number.to_string(), 1)]);
    let began = Instant::now();
    assert_eq!(network.client(number * 5 % network.len()).decide(&batch), Outcome::Committed);
    began.elapsed().as_secs_f64() * 1e3
}
