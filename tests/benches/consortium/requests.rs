//! Measures the CPU time of a single transaction whose client waits in the post, relative to one that asks afterwards.

use tests::load_generator::CurveName;
use tests::measure::{Output, Shape, at_most};

use super::{Full, Kind, prepare, runs};

/// So many clients each wait for their transaction.
const CLIENTS: u32 = 192;

pub(super) fn measure(full: &Full, shape: Shape, output: &mut Output) {
    let ceiling = full.ceiling(Kind { shape, curve: CurveName::Ed25519, batch_size: 1 }, output);
    let mut stand = prepare(shape, full.shaping.links(), None);
    let words = |requests: u8| format!("--window {CLIENTS} --requests {requests}");
    let mut run = |requests| {
        stand.begin();
        stand.measure(&words(requests), at_most(ceiling, shape.all_nodes(), 1))
    };
    // The two take turns, so that a change in the machine's speed affects both.
    let (two, one): (Vec<_>, Vec<_>) = (0..runs()).map(|_| (run(2), run(1))).unzip();
    let [two, one] = [(2, two), (1, one)].map(|(requests, runs)| {
        let setting =
            [("what", "requests".to_owned()), ("shape", shape.to_string()), ("pace", words(requests))];
        output.show(&format!("{shape}, {}", words(requests)), &setting, &runs).median("cpu_us_per_tx")
    });
    println!(
        "  {shape}, CPU of all nodes: two requests {two:.0} us, one {one:.0} us, ratio {:.2}\n",
        one / two
    );
}
