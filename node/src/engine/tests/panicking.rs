//! Tests how a node reacts when its consensus thread panics.

use std::time::Duration;

use super::{EngineEvent, start};
use crate::testing;

#[tokio::test]
async fn a_node_stops_after_a_panic_of_its_consensus_thread() {
    let directory = tempfile::tempdir().unwrap();
    let engine = start(directory.path(), &testing::network(1)).unwrap();
    let handle = engine.handle();
    assert_eq!(handle.fault(), None);
    handle.inputs.send(EngineEvent::Panic).unwrap_or_else(|_| unreachable!("the driver should be running"));
    let reason = tokio::time::timeout(Duration::from_secs(60), engine.handle.fault.fatal())
        .await
        .expect("timed out waiting for the fault");
    assert_eq!(reason, "the thread consensus panicked: requested by the test");
    assert_eq!(handle.fault(), Some(reason));
    drop(engine);
}
