//! The `/network` route, and the lists of epochs in certificates and proofs.

use api::{ApiLimits, Link};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use ledger_types::{ValidatorId, setting};
use serde_json::{Value, json};

use crate::node::{Node, topology};
use crate::signing::{address, setting_batch};

/// Starts a node with five blocks. Block 1 sets the protocol version, blocks 2 to 4 are boundaries, and block 5 is in
/// epoch 3.
pub(crate) async fn in_epoch_3(limits: ApiLimits) -> Node {
    let node = Node::with_limits(limits).await;
    node.commit_all(&[&setting_batch(&[(setting::PROTOCOL, json!(2))])]).await;
    for size in 2..=4 {
        let addresses = (setting::TOPOLOGY_ADDRESSES, json!({"n2": "ledger.example:1"}));
        node.commit_all(&[&setting_batch(&[(setting::TOPOLOGY, json!(topology(&[size]))), addresses])]).await;
    }
    node.commit();
    node
}

async fn data(node: &Node, path: &str) -> Value {
    let answer = node.get(path).await;
    assert_eq!(answer.status, 200, "{path}: {}", answer.body);
    answer.json()["data"].take()
}

fn numbers(answer: &Value) -> Vec<&str> {
    answer["epochs"].as_array().unwrap().iter().map(|epoch| epoch["epoch"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_new_network_has_only_its_file() {
    let id = "09".repeat(32);
    let expected = json!({
        "addresses": {"n1": "127.0.0.1:8101"}, "cfg_hash": topology(&[1]).cfg_hash(), "epoch": "0", "epochs": [],
        "first_network_id": id, "network_file": "name = 'test'", "network_id": id, "rollbacks": [],
        "topology": topology(&[1]),
    });
    assert_eq!(data(&Node::start().await, "/network").await, expected);
}

#[tokio::test]
async fn each_epoch_has_its_boundary_and_the_finalization_of_it() {
    let node = in_epoch_3(ApiLimits::default()).await;
    let network = data(&node, "/network").await;
    assert_eq!(numbers(&network), ["1", "2", "3"]);
    assert_eq!(network["topology"], json!(topology(&[1])));
    let certificate = node.engine.certificates.lock().remove(&3).unwrap();
    let expected = json!({
        "certificate": BASE64_STANDARD.encode(certificate.to_bytes()), "epoch": "2", "topology": topology(&[3]),
        "header": BASE64_STANDARD.encode(node.ledger.reader().header(3).unwrap().unwrap().encode()),
    });
    assert_eq!(network["epochs"][1], expected);
    assert_eq!(
        node.get("/network").await.status,
        404,
        "expected 404 when a boundary's finalization is missing"
    );
}

#[tokio::test]
async fn the_address_on_the_ledger_precedes_that_of_a_link() {
    let node = in_epoch_3(ApiLimits::default()).await;
    let link = |node, endpoint: &str| Link {
        validator: ValidatorId { cluster: 0, node },
        endpoint: endpoint.to_owned(),
        is_up: false,
        is_voting: None,
        why_not_voting: None,
        trouble: None,
        heartbeat: None,
        vitals: None,
        unsent_bytes: 0,
        waited_ms: 0,
    };
    node.engine.status.lock().links =
        vec![link(1, "tcp://link.example:2"), link(2, "tcp://[::1]:3"), link(3, "")];
    let expected = json!({"n1": "127.0.0.1:8101", "n2": "ledger.example:1", "n3": "[::1]:3"});
    assert_eq!(data(&node, "/network").await["addresses"], expected);
}

#[tokio::test]
async fn certificates_and_proofs_have_the_epochs_up_to_their_block() {
    let node = in_epoch_3(ApiLimits::default()).await;
    let path =
        |height| format!("/blocks/{}/certificate", node.ledger.reader().block_id(height).unwrap().unwrap());
    assert_eq!(data(&node, &path(2)).await.get("epochs"), None);
    assert_eq!(numbers(&data(&node, &path(4)).await), ["1", "2"]);
    let proof = data(&node, &format!("/state/{}?proof=true&from_epoch=2", address(1))).await;
    assert_eq!(numbers(&proof["block"]), ["2", "3"]);
}

#[tokio::test]
async fn a_long_list_of_epochs_comes_in_pages() {
    let node = in_epoch_3(ApiLimits { page_bytes: 2_000, ..ApiLimits::default() }).await;
    let first = data(&node, "/network").await;
    assert_eq!((numbers(&first), &first["epoch"]), (vec!["1", "2"], &json!("3")));
    assert_eq!(numbers(&data(&node, "/network?from_epoch=3").await), ["3"]);
    assert_eq!(data(&node, &format!("/network?from_epoch={}", u64::MAX)).await["epochs"], json!([]));
    assert_eq!(node.get("/network?from_epoch=x").await.error(), (400, 115));
}
