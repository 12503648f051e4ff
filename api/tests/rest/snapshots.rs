//! The routes of snapshots, with a source whose answers follow from the requested height.

use std::sync::Arc;

use api::{Base64, ChunkName, PreparedChunk, Snapshot, SnapshotRefusal, SnapshotSource, U64};
use serde_json::json;

use crate::node::Node;

pub(crate) struct Stub;

fn refuse(height: u64) -> Result<(), SnapshotRefusal> {
    Err(match height {
        0 | 1 => return Ok(()),
        2 => SnapshotRefusal::NotReady("being built"),
        3 => SnapshotRefusal::Gone,
        4 => SnapshotRefusal::NotServed("no room".to_owned()),
        5 => SnapshotRefusal::Busy,
        _ => SnapshotRefusal::AboveHead(height),
    })
}

impl SnapshotSource for Stub {
    fn snapshot(&self, min_height: u64) -> Result<Arc<Snapshot>, SnapshotRefusal> {
        refuse(min_height)?;
        let [header, manifest] = [b"h", b"m"].map(|bytes| Base64(bytes.to_vec().into()));
        Ok(Arc::new(Snapshot { block_num: U64(min_height), certificate: None, header, manifest }))
    }

    fn chunk(&self, name: ChunkName) -> PreparedChunk<'_> {
        let (height, chunk) = match name {
            ChunkName::State { height, path } => (height, format!("state {path}")),
            ChunkName::Ids { up_to } => (up_to, "ids".to_owned()),
        };
        Box::pin(async move { refuse(height).map(|()| chunk.into()) })
    }
}

#[tokio::test]
async fn manifest_and_chunks_are_served_and_never_cached() {
    let node = Node::start().await;
    let manifest = node.get("/snapshot?min_height=1").await;
    let expected = json!({"block_num": "1", "certificate": null, "header": "aA==", "manifest": "bQ=="});
    assert_eq!(manifest.json()["data"], expected);
    assert!(manifest.head.contains("cache-control: no-store"), "{}", manifest.head);
    for (url, body) in
        [("/snapshot/1/root", "state root"), ("/snapshot/1/0af", "state 0af"), ("/ids/0", "ids")]
    {
        let answer = node.get(url).await;
        assert_eq!((answer.status, answer.body.as_str()), (200, body));
        assert!(answer.head.contains("cache-control: no-store"), "{}", answer.head);
    }
}

#[tokio::test]
async fn each_refusal_has_its_own_code() {
    let node = Node::start().await;
    let too_deep = format!("/snapshot/1/{}", "a".repeat(65));
    for (url, status, code, end) in [
        ("/snapshot?min_height=2", 503, 139, ": being built"),
        ("/snapshot/3/a", 410, 140, "newest one."),
        ("/snapshot?min_height=4", 404, 141, ": no room"),
        ("/ids/5", 503, 105, ""),
        ("/ids/6", 400, 107, "6"),
        ("/ids/-1", 400, 107, "-1"),
        ("/snapshot?min_height=", 400, 107, ""),
        ("/snapshot/18446744073709551616/a", 400, 107, "616"),
        ("/snapshot/1/A", 400, 142, ": A"),
        ("/snapshot/1/0.spill", 400, 142, ": 0.spill"),
        (&too_deep, 400, 142, "aaa"),
    ] {
        let answer = node.get(url).await;
        let error = &answer.json()["error"];
        assert_eq!((answer.status, error["code"].as_u64()), (status, Some(code)), "{url}");
        assert!(error["message"].as_str().unwrap().ends_with(end), "{url}: {error}");
        assert_eq!(answer.head.contains("retry-after: 1"), code == 139, "{url}");
    }
}
