use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::client::Client;
use tests::lmdb::{self, BLOCK, MERKLE, RECEIPTS};
use tests::load::{key, set};
use tests::node::{Home, Start};
use tests::testnet::wait;
use txfamilies::sign_batch;

/// A batch with one intkey transaction that sets `name`.
pub(crate) fn batch(name: &str) -> proto::Batch {
    sign_batch(&key(Curve::Ed25519, "alice"), &[set(name, 1)])
}

/// Builds the command that starts a replica in the same network as `validator`.
pub(crate) fn follow(home: &Home, validator: &Home, sources: &str) -> Start {
    Start::new(home)
        .arg("--network")
        .arg(validator.path().join("etc/network.toml"))
        .arg("--follow")
        .arg(sources)
}

pub(crate) fn wait_same_head(replica: &Client, source: &Client) {
    wait("the replica reaches its source's head", || {
        if replica.head() == source.head() { Ok(()) } else { Err(replica.get("/status").to_string()) }
    });
}

/// Polls `path` until the response body contains `words`, and returns that body.
pub(crate) fn wait_for_words(client: &Client, path: &str, words: &str) -> String {
    wait(&format!("{path} says {words}"), || {
        let text = client.try_get(path).unwrap().text;
        if text.contains(words) { Ok(text) } else { Err(text) }
    })
}

pub(crate) fn wait_ready(client: &Client) {
    wait_for_words(client, "/readyz", "\"ready\"");
}

/// Compares two stopped nodes using the stock LMDB tools, and verifies the replica's files, including the certificates.
pub(crate) fn assert_equal(replica: &Home, source: &Home) {
    for name in [BLOCK, MERKLE, RECEIPTS] {
        assert_eq!(lmdb::digest(&replica.file(name)), lmdb::digest(&source.file(name)), "{name}");
    }
    replica.dgt(["verify", replica.data().to_str().unwrap()]).ok();
}
