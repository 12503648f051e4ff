//! Ends the epochs of a network of one, and checks proofs across them.

use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use dgt_client::proof::Anchor;
use ledger_types::signature::Curve;
use ledger_types::{BlockHeader, PrivateKey, VoteKey, nonce};
use serde_json::{Value, json};
use txfamilies::sign_batch;
use txfamilies::topology::Declaration;

use crate::binary::Ran;
use crate::client::Client;
use crate::load::key;
use crate::node::Home;

/// Ends the epoch of a single-node network by voting to change its quorum rule.
pub fn change_quorum(home: &Home, client: &Client, by: &str) {
    let next = epoch(client) + 1;
    let change = json!({"changes": [{"do": "quorum", "by": by}]});
    propose(home, client, &home.path(), &format!("dgt.topology={change}"));
    client.wait_status("epoch", &next.to_string());
}

/// Proposes a setting (`KEY=VALUE`), signed with `keys/admin.priv` from the folder `owner`.
pub fn propose(home: &Home, client: &Client, owner: &Path, setting: &str) {
    let key = owner.join("keys/admin.priv");
    home.user().asking(client).ok(&format!("dgt proposal create '{setting}' --key {key:?}"));
}

/// Ends the epoch by rotating the node's vote key. The new key is derived from `name`.
pub fn rotate(home: &Home, client: &Client, name: &str) {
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
    client.wait_status("epoch", &next.to_string());
}

pub fn epoch(client: &Client) -> u64 {
    client.status()["epoch"].as_str().unwrap().parse().unwrap()
}

pub fn network_id(client: &Client) -> String {
    client.get("/network")["data"]["network_id"].as_str().unwrap().to_owned()
}

/// The header of the last block before `epoch`.
pub fn boundary(client: &Client, epoch: u64) -> BlockHeader {
    let network = client.get(&format!("/network?from_epoch={epoch}"));
    let header = network["data"]["epochs"][0]["header"].as_str().unwrap();
    BlockHeader::decode(data_encoding::BASE64.decode(header.as_bytes()).unwrap().into()).unwrap()
}

pub fn network_file(home: &Home) -> PathBuf {
    home.path().join("etc/network.toml")
}

/// The flag that accepts the relaunches in the node's network file.
pub fn accept_unvoted(home: &Home) -> String {
    let text = std::fs::read_to_string(network_file(home)).expect("reading the network file");
    format!("--accept-unvoted={}", Anchor::with_file(&text).expect("parsing the network file").network_id())
}

/// Runs `verify-proof` or `verify-certificate` on a REST response, using the node's network file.
pub fn check_offline(home: &Home, words: &str, answer: &Value) -> Ran {
    home.user().save("answer.json", answer.to_string());
    home.user().run(&format!("dgt {words} answer.json --network {:?}", network_file(home)))
}

pub fn certificate(client: &Client, block: impl std::fmt::Display) -> Value {
    client.get(&format!("/blocks/{block}/certificate"))
}
