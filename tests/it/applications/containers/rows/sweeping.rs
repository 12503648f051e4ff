//! Tests of the setting `containers.sweep`.

use serde_json::json;
use tests::wait::{now_ms, until};
use txfamilies::container::{Alteration, Verb, timestamp};

use super::node::{RowNode, create, drop_255_times, put_numbers};

#[test]
#[ignore = "slow"]
fn a_node_sweeps_expired_and_dropped_rows_even_when_the_network_is_idle() {
    let site = RowNode::start(&["containers.sweep=true"]);
    let await_stored = |name: &str, count: usize| until(name, || site.stored(name), |it| *it == count);
    let now = now_ms().cast_signed();
    // The first round of sweeping finds more expired rows than fit into one transaction. The row with the timestamp
    // `soon` expires after that round, so a later round must sweep it.
    let soon = now + 14_000;
    let late = now + 3_600_000;
    let keep = Verb::Alter(Alteration { keep_ms: Some(Some(1)), ..Alteration::default() });
    site.commit(
        "series",
        [create("ts TIMESTAMP", 1, None), put_numbers(0..1_000), put_numbers([1_000, soon, late]), keep],
    );
    site.commit("dropped", [create("id LONG", 1, None), put_numbers(0..3), Verb::Drop]);
    site.commit("reused", drop_255_times().chain([create("id LONG", 1, None), put_numbers([2])]));
    await_stored("dropped", 0);
    await_stored("reused", 1);
    await_stored("series", 1);
    assert_eq!(site.rows("series", "reverse"), json!([[timestamp::format(late)]]));
    assert_eq!(site.rows("reused", ""), json!([[2]]));
    let key = std::fs::read_to_string(site.home.path().join("keys/sweep.pub")).unwrap();
    assert_eq!(site.client().get("/batches?limit=1")["data"][0]["header"]["signer_public_key"], key.trim());
    let log = site.node.stop();
    assert!(!log.contains("cannot sweep"), "{log}");
}
