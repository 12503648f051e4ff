//! Measures one node as its chain grows, starting from an empty chain. The node runs under the default resource limits
//! of a Docker Compose project.

use tests::control_group::{ControlGroup, Limits};
use tests::measure::{Shape, Stand, number_from_env};

use crate::{Growth, LOAD, accounts};

/// The memory and CPU limits that a Compose project uses by default (`DGT_MEMORY` and `DGT_CPUS`).
const LIMITS: Limits = Limits { memory_bytes: 4 << 30, processors: Some(1) };
/// The default length of the chain, in transactions. `DGT_BENCH_TRANSACTIONS` overrides it.
const TRANSACTIONS: u64 = 3_000_000;

/// Repeats the same load until the chain is long enough, then measures once more.
pub(crate) fn measure(growth: &mut Growth) {
    let group = ControlGroup::new(LIMITS);
    let shape = Shape { clusters: 1, nodes: 1 };
    let mut stand = Stand::new(shape, None);
    let network = stand.network();
    drop(network.stop(0));
    network.run_under(0, group.wrapper());
    network.start_node(0);
    network.wait_node_ready(0);
    stand.fill(accounts());

    let long = number_from_env("DGT_BENCH_TRANSACTIONS", TRANSACTIONS);
    let mut new = None;
    loop {
        let before = stand.transactions();
        let mut figures = growth.run(shape, &mut stand, LOAD);
        let committed =
            figures.get("committed_per_second").expect("invariant: every run reports this figure");
        figures.add("to_new", committed / *new.get_or_insert(committed));
        growth.show("history", &format!("{shape}, {before} transactions on the chain"), &[figures]);
        if before >= long {
            break;
        }
    }
}
