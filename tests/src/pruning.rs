//! A network whose first pairs of files can be pruned, and a node that has installed a snapshot.

use std::sync::atomic::{AtomicU64, Ordering};

use ledger_types::proto::client as proto;
use serde_json::Value;

use crate::client::{Client, Outcome};
use crate::epochs::network_file;
use crate::load::{batch, dec, set, signed};
use crate::node::{Home, Node};
use crate::pairs::{self, filling};
use crate::replicas::follow;
use crate::testnet::Testnet;

/// So many blocks must be above a base.
pub const KEPT_BLOCKS: u64 = 64;
/// Prunes all that the rule on 64 blocks allows.
pub const PRUNE_ALL: &str = "prune --before 1000000 --no-archive --force";

/// Starts a network in which a pair of files is closed after each MiB.
pub fn start(nodes: u16) -> Testnet {
    let mut network = Testnet::create(1, nodes);
    (0..network.len()).for_each(|index| pairs::close_at_every_mib(network.home(index)));
    network.start_all();
    network.wait_ready();
    network
}

fn unique() -> String {
    static NAMES: AtomicU64 = AtomicU64::new(0);
    format!("n{}", NAMES.fetch_add(1, Ordering::Relaxed))
}

/// Fills the current pair, and returns the height of the block that does. On a single node, the pair ends there.
pub fn close_pair(client: &Client) -> u64 {
    client.commit(&filling(&unique()));
    client.head().height
}

pub fn add_blocks(client: &Client, count: u64) {
    (0..count).for_each(|_| client.commit(&batch(&unique())));
}

/// What a chain has in its first pair.
pub struct Past {
    pub batch: proto::Batch,
    pub rejected: String,
    pub block: String,
    pub height: u64,
}

impl Past {
    pub fn commit(client: &Client) -> Self {
        let rejected = signed(&[dec("never", 1)]);
        assert!(matches!(client.decide(&rejected), Outcome::Invalid { .. }));
        let batch = batch("old");
        client.commit(&batch);
        let found = client.get(&format!("/find?id={}", batch.header_signature))["data"][0].take();
        let (block, height) = (text(&found["block_id"]).to_owned(), number(&found["block_num"]));
        Self { batch, rejected: rejected.header_signature, block, height }
    }

    pub fn transaction(&self) -> &str {
        &self.batch.transactions[0].header_signature
    }

    /// A node with a base above this past must still decide as if it had the blocks.
    pub fn assert_remembered(&self, client: &Client) {
        let ids = [self.batch.header_signature.clone(), self.rejected.clone()];
        assert_eq!(client.try_outcomes(&ids, 0).unwrap(), [Outcome::Committed, Outcome::Unknown]);
        let again = signed(&[set("old", 1), set(&unique(), 1)]);
        let message = "The transaction is committed already, in another batch or under another signature";
        let transaction = self.transaction().to_owned();
        assert_eq!(client.decide(&again), Outcome::Invalid { transaction, message: message.to_owned() });
        let mut dependent = set(&unique(), 1);
        dependent.dependencies = vec![self.transaction().to_owned()];
        client.commit(&signed(&[dependent]));
    }
}

/// A stopped single node with a boundary and a [`Past`] in its first pair, and the last block of that pair.
pub fn prunable() -> (Testnet, Past, u64) {
    let mut network = start(1);
    let past = Past::commit(network.client(0));
    end_epoch(&network);
    let end = close_pair(network.client(0));
    add_blocks(network.client(0), KEPT_BLOCKS);
    network.stop_all();
    (network, past, end)
}

/// Starts a replica in `home` from a snapshot of the network's head.
pub fn installed(home: &Home, network: &Testnet) -> Node {
    let (source, file) = (network.client(0), network_file(network.home(0)));
    let (url, block) = (source.url(), source.head().id);
    let accept = crate::epochs::accept_unvoted(network.home(0));
    home.on_folder(&format!("snapshot install {url} --network {file:?} --block {block} {accept}")).ok();
    follow(home, network.home(0), url).serve()
}

pub fn end_epoch(network: &Testnet) {
    let next = network.epoch(0) + 1;
    network.commit(0, &network.rotation(0));
    network.wait_votes_in(next);
}

pub fn base_of(client: &Client) -> Option<u64> {
    Some(&client.status()["base"]).filter(|base| !base.is_null()).map(number)
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a text"))
}

pub fn number(value: &Value) -> u64 {
    text(value).parse().unwrap()
}
