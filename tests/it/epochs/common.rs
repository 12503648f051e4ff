use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{BlockHeader, PrivateKey, VoteKey, nonce};
use serde_json::{Value, json};
use tests::binary::{Ran, run};
use tests::client::Client;
use tests::load::{key, set};
use tests::node::{Home, Node, Start};
use tests::testnet::wait;
use txfamilies::sign_batch;
use txfamilies::topology::Declaration;

/// A batch that sets the intkey entry `name` to 1.
pub(crate) fn batch(name: &str) -> proto::Batch {
    sign_batch(&key(Curve::Ed25519, "alice"), &[set(name, 1)])
}

/// The batch that [`in_epoch_3`] commits in the given epoch.
pub(crate) fn batch_of_epoch(epoch: u64) -> proto::Batch {
    batch(&format!("epoch {epoch}"))
}

/// Starts a single-node network and commits a batch in each of epochs 0 to 3. A vote key rotation starts epoch 2.
pub(crate) fn in_epoch_3(home: &Home) -> Node {
    let node = home.start();
    let client = node.client();
    client.commit(&batch_of_epoch(0));
    change_quorum(home, client, "nodes");
    client.commit(&batch_of_epoch(1));
    rotate(home, client, "second");
    client.commit(&batch_of_epoch(2));
    change_quorum(home, client, "clusters");
    client.commit(&batch_of_epoch(3));
    node
}

/// Ends the epoch of a single-node network by voting to change its quorum rule.
pub(crate) fn change_quorum(home: &Home, client: &Client, by: &str) {
    let next = epoch(client) + 1;
    let change = json!({"changes": [{"do": "quorum", "by": by}]});
    propose(home, client, &home.path(), &format!("dgt.topology={change}"));
    wait_epoch(client, next);
}

/// Proposes a setting (`KEY=VALUE`), signed with `keys/admin.priv` from the folder `owner`.
pub(crate) fn propose(home: &Home, client: &Client, owner: &Path, setting: &str) {
    let words = ["proposal", "create", setting, "--url", client.url(), "--key"];
    run(home.command().args(words).arg(owner.join("keys/admin.priv"))).ok();
}

/// Ends the epoch by rotating the node's vote key. The new key is derived from `name`.
pub(crate) fn rotate(home: &Home, client: &Client, name: &str) {
    let next = epoch(client) + 1;
    let keys = home.path().join("keys");
    let secret = HEXLOWER.decode(std::fs::read(keys.join("vote.priv")).unwrap().trim_ascii()).unwrap();
    let old = PrivateKey::from_bytes(Curve::Ed25519, secret.try_into().unwrap()).unwrap();
    let new = key(Curve::Ed25519, name);
    // Write to a temporary file and rename it, so that the running node never sees a partial file.
    std::fs::write(keys.join("new"), HEXLOWER.encode(new.secret_bytes())).unwrap();
    std::fs::rename(keys.join("new"), keys.join("vote.next.priv")).unwrap();
    let public = |key: &PrivateKey| key.public_key().to_string().parse::<VoteKey>().unwrap();
    let network = network_id(client).parse().unwrap();
    let proof = new.sign(&Declaration::rotation_bytes(network, public(&old)));
    let rotation = Declaration::Rotate { vote_key: public(&new), proof }.transaction();
    client.commit(&sign_batch(&old, &[rotation.with_nonce(nonce::naming(network, ""))]));
    wait_epoch(client, next);
}

pub(crate) fn epoch(client: &Client) -> u64 {
    client.get("/status")["data"]["node"]["epoch"].as_str().unwrap().parse().unwrap()
}

pub(crate) fn wait_epoch(client: &Client, number: u64) {
    wait(&format!("epoch {number} begins"), || {
        (epoch(client) == number).then_some(()).ok_or_else(|| client.get("/status").to_string())
    });
}

pub(crate) fn network_id(client: &Client) -> String {
    client.get("/network")["data"]["network_id"].as_str().unwrap().to_owned()
}

/// The header of the last block before `epoch`.
pub(crate) fn boundary(client: &Client, epoch: u64) -> BlockHeader {
    let network = client.get(&format!("/network?from_epoch={epoch}"));
    let header = network["data"]["epochs"][0]["header"].as_str().unwrap();
    BlockHeader::decode(data_encoding::BASE64.decode(header.as_bytes()).unwrap().into()).unwrap()
}

pub(crate) fn network_file(home: &Home) -> PathBuf {
    home.path().join("etc/network.toml")
}

/// Runs a `dgt` command on a node's folder. `words` contains the arguments, separated by spaces.
pub(crate) fn on_folder(home: &Home, words: &str) -> Ran {
    run(home.command().args(words.split(' ')).arg("--home").arg(home.path()))
}

/// Runs `verify-proof` or `verify-certificate` on a REST response, using the node's network file.
pub(crate) fn check_offline(home: &Home, words: &str, answer: &Value) -> Ran {
    std::fs::write(home.scratch("answer.json"), answer.to_string()).unwrap();
    run(home.command().args(words.split(' ')).args(["answer.json", "--network"]).arg(network_file(home)))
}

pub(crate) fn certificate(client: &Client, block: impl std::fmt::Display) -> Value {
    client.get(&format!("/blocks/{block}/certificate"))
}

/// Starts a replica in `home` that follows `source`. The network file is taken from `validator`.
pub(crate) fn follow(home: &Home, validator: &Home, source: impl AsRef<std::ffi::OsStr>) -> Node {
    Start::new(home).arg("--network").arg(network_file(validator)).arg("--follow").arg(source).serve()
}

pub(crate) fn wait_same_head(replica: &Node, source: &Node) {
    let [replica, source] = [replica, source].map(Node::client);
    wait("the replica catches up with its source", || {
        (replica.head() == source.head()).then_some(()).ok_or_else(|| replica.get("/status").to_string())
    });
}

/// Runs `dgt verify` on each stopped node, and asserts that all have the same blocks, state and receipts.
pub(crate) fn assert_equal(homes: &[&Home]) {
    for home in homes {
        on_folder(home, "verify").ok();
        assert_eq!(home.digests()[..3], homes[0].digests()[..3]);
    }
}

#[track_caller]
pub(crate) fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is not in:\n{text}");
}
