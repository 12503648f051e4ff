//! Tests that a node detects the memory limit of its control group (cgroup), such as that of a Docker container.

use tests::control_group::{ControlGroup, Limits};
use tests::node::{Home, Start};

#[test]
#[ignore = "needs root"]
fn a_node_detects_the_memory_limit_of_its_control_group() {
    const LIMIT: u64 = 900 << 20;
    let limit_of = |start: Start| -> u64 {
        let node = start.serve();
        let metrics = node.client().try_get("/metrics").unwrap().text;
        node.stop();
        let limit = metrics.lines().find_map(|line| line.strip_prefix("dgt_memory_limit_bytes "));
        limit.unwrap_or_else(|| panic!("the metrics report no memory limit: {metrics}")).parse().unwrap()
    };
    let home = Home::new();
    assert_ne!(limit_of(Start::new(&home)), LIMIT);
    let limits = Limits { memory_bytes: LIMIT, processors: Some(1) };
    let group = ControlGroup::new(limits);
    assert_eq!(limit_of(Start::under(&home, &group.wrapper())), LIMIT);
}
