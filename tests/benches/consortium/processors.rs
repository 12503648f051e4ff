//! Measures the peak throughput of an external family, with a processor beside each node.

use tests::lab::Links;
use tests::measure::{Figures, Output, Shape, Stand};
use tests::membership::ADMIN;
use tests::processors::{Processor, Sdk, TALLY, address};
use tests::testnet::Testnet;

/// The number of names that the transactions count.
const NAMES: u32 = 1_000;
/// The number of transactions in flight. The slowest processors finish them within seconds.
const IN_FLIGHT: u32 = 800;
/// An upper bound on the transactions per second.
const AT_MOST: f64 = 5_000.0;
/// Long enough for a batch of 100 while the Python processors of all nodes share two cores.
const PROCESSOR_MS: u32 = 2_000;

pub(super) fn measure(
    shape: Shape,
    links: Option<Links>,
    batch_sizes: &[u32],
    runs: u32,
    output: &mut Output,
) {
    let mut stand = prepare(shape, links);
    for sdk in [Sdk::Python, Sdk::Rust] {
        for batch_size in batch_sizes {
            let window = (IN_FLIGHT / batch_size).max(1);
            let words =
                format!("--family {TALLY} --curve secp256k1 --batch-size {batch_size} --window {window}");
            let run = |_| {
                stand.begin();
                let network = stand.network();
                let beside = |index| Processor::tally(sdk, &network.component(index));
                let _processors = Vec::from_iter(network.running().into_iter().map(beside));
                network.wait_registered(TALLY);
                stand.measure(&words, AT_MOST)
            };
            let runs: Vec<Figures> = (0..runs).map(run).collect();
            let setting = [
                ("what", "processors".to_owned()),
                ("shape", shape.to_string()),
                ("sdk", format!("{sdk:?}")),
                ("batch_size", batch_size.to_string()),
            ];
            let title = format!("{shape} {sdk:?} processors, batches of {batch_size}, {} run(s)", runs.len());
            output.show(&title, &setting, &runs);
        }
    }
}

fn prepare(shape: Shape, links: Option<Links>) -> Stand {
    let mut stand = Stand::start(Testnet::create_with_components(shape.clusters, shape.nodes), links);
    let network = stand.network();
    let namespace = &address(TALLY, "").to_string()[..6];
    network.user().ok(&format!("dgt processor enable {TALLY} --versions 1.0 --writes {namespace} {ADMIN}"));
    network.user().ok(&format!("dgt proposal create dgt.consensus.processor_ms={PROCESSOR_MS} {ADMIN}"));
    stand.fill(NAMES);
    stand.lay_aside();
    stand
}
