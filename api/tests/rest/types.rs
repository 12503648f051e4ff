//! Checks that the shared types read the responses of this version, of older ones and of later ones.

use std::collections::BTreeMap;

use dgt_api_types::{
    Answer, Base64, Batch, BatchStatus, Block, CastVote, Certificate, Data, ErrorAnswer, ErrorKind, Family,
    Gate, History, Inclusion, LegacyGate, List, Match, Network, NodeRole, ObstacleKind, Outcome, Pinned,
    Query, Receipt, RevisionList, RowProof, Speed, StateProof, StateValue, Status, Transaction, U64, Vertex,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{from_value, json};

use crate::epochs::in_epoch_3;
use crate::node::Node;
use crate::openapi::parameters;
use crate::signing::{address, batch};

/// Reads a response as a `T`, which must lose nothing, and checks that its fields are in alphabetical order.
async fn read<T: DeserializeOwned + Serialize>(node: &Node, url: &str) -> T {
    let answer = node.get(url).await;
    let typed: T = serde_json::from_str(&answer.body).unwrap_or_else(|error| panic!("{url}: {error}"));
    // The node escapes this letter of the nonces, and `serde_json` does not.
    let body = answer.body.replace("\\u00e9", "é");
    assert_eq!(serde_json::to_string_pretty(&typed).unwrap(), body, "{url}");
    assert_eq!(format!("{:#}", answer.json()), body, "{url}");
    typed
}

#[tokio::test]
async fn responses_are_read_without_loss() {
    let node = &in_epoch_3(api::ApiLimits::default()).await;
    let address = address(1);
    let batch = batch(1, &[format!("{address} x")]);
    node.commit_all(&[&batch]).await;
    let (head, id) = (node.ledger.head().id, batch.transactions[0].id);
    read::<List<Block>>(node, "/blocks?limit=2").await;
    read::<List<Batch>>(node, "/batches").await;
    read::<List<Transaction>>(node, "/transactions").await;
    read::<List<StateValue>>(node, "/state").await;
    read::<List<Vertex>>(node, "/dag").await;
    read::<Data<Vec<BatchStatus>>>(node, &format!("/batch_statuses?id={}", batch.id)).await;
    read::<Data<Vec<Receipt>>>(node, &format!("/receipts?id={id}")).await;
    read::<Answer<Vec<Outcome>>>(node, &format!("/outcomes?id={id}")).await;
    read::<Answer<Vec<Match>>>(node, &format!("/find?id={id}")).await;
    read::<RevisionList>(node, &format!("/state/{address}/history")).await;
    read::<Answer<Vec<CastVote>>>(node, "/votes").await;
    read::<Answer<Status>>(node, "/status").await;
    read::<Answer<Network>>(node, "/topology").await;
    read::<Answer<Vec<Gate>>>(node, "/gates").await;
    read::<Answer<BTreeMap<String, LegacyGate>>>(node, "/legacy/gates").await;
    read::<Answer<Vec<Family>>>(node, "/tx_families").await;
    read::<Answer<Speed>>(node, "/speed").await;
    assert_eq!(read::<Pinned<Base64>>(node, &format!("/state/{address}")).await.data.0, "x");
    assert_eq!(read::<ErrorAnswer>(node, "/blocks/a").await.error.kind(), Some(ErrorKind::InvalidResourceId));
    read::<Pinned<StateProof>>(node, &format!("/state/{address}?proof=true")).await;
    read::<Pinned<RowProof>>(node, "/containers/a/rows?key=1&proof=true").await;
    // Elsewhere, a committee's fields have an order of their own, so these proofs leave out the epochs.
    read::<Answer<Inclusion>>(node, &format!("/receipts/{id}/proof?from_epoch=9")).await;
    read::<Answer<Certificate>>(node, &format!("/blocks/{head}/certificate?from_epoch=9")).await;
    let network = node.get("/network").await.json();
    assert_eq!(json!(from_value::<Answer<History>>(network.clone()).unwrap()), network);
}

#[test]
fn the_status_of_other_versions_is_read() {
    let mut status = json!({"endpoint": "tcp://a:1", "peers": [], "node": {
        "catching_up": null, "duty": "votes", "fault": null, "final_height": "3", "head": "a".repeat(128), "heard": 1,
        "height": "3", "is_quorum_heard": true, "lag": "0", "leader": "c1-1", "name": "c1-1",
        "links": [{"clock_offset_ms": null, "endpoint": "tcp://b:1", "is_up": false,
            "trouble": null, "validator": "c1-2"}],
        "network_id": "b".repeat(64), "offenders": [{"validator": "c1-2", "view": "2"}], "pool_batches": 0, "quorum": 1,
        "role": "leader", "time_ms": "5", "validators": 2, "version": "0.1.0", "view": "4",
    }});
    let older = from_value::<Status>(status.clone()).unwrap().node;
    assert_eq!((older.epoch, older.is_ready, older.role), (U64(0), None, NodeRole::Leader));
    status["node"]["new_field"] = json!([1]);
    status["node"]["obstacle"] = json!({"detail": "why", "kind": "new_kind"});
    let later = from_value::<Status>(status).unwrap().node;
    assert_eq!(later.obstacle, Some(ObstacleKind::Other.because("why")));
}

#[tokio::test]
async fn a_query_has_every_described_parameter() {
    let document = Node::start().await.get("/openapi.json").await.json();
    let items = document["paths"].as_object().unwrap().values();
    let operations = items.flat_map(|item| item.as_object().unwrap().values());
    let mut described: Vec<_> = operations.flat_map(parameters).collect();
    described.sort_unstable();
    described.dedup();
    // Callers build a `Query`, so it can gain no field for a parameter that is newer than the release.
    described.retain(|name| {
        ![
            "arbiter",
            "as",
            "complete",
            "contract",
            "copies",
            "dropped",
            "holder",
            "item",
            "member",
            "objects",
            "owner",
            "part",
            "payee",
            "payer",
            "position",
            "quorum_time",
            "receipts",
            "resumable",
            "role",
            "select",
            "sql_type",
            "token",
            "types",
            "usage",
            "verdict",
        ]
        .contains(name)
    });
    let (list, text) = (|| vec![String::new()], || Some(String::new()));
    let query = Query {
        account: list(),
        address: list(),
        after: Some(ledger_types::BatchId::ZERO),
        family: text(),
        from: text(),
        from_epoch: Some(1),
        head: Some(ledger_types::BlockId::ZERO),
        height: Some(1),
        id: list(),
        key: text(),
        limit: Some(1),
        min_height: Some(1),
        private: true,
        proof: true,
        reverse: true,
        signer: text(),
        start: text(),
        to: text(),
        wait: Some(1),
    };
    // The client adds these by itself.
    let added = ["fresh", "seen", "stale"];
    let described = Vec::from_iter(described.into_iter().filter(|name| !added.contains(name)));
    assert_eq!(Vec::from_iter(query.pairs().into_iter().map(|(name, _)| name)), described);
}
