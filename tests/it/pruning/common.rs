//! A network whose first pairs of files can be pruned.

use std::sync::atomic::{AtomicU64, Ordering};

use consensus::Record;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use serde_json::Value;
use tests::binary::Ran;
use tests::client::{Client, Outcome};
use tests::load::{dec, key, set};
use tests::node::Home;
use tests::pairs::{self, filling};
use tests::testnet::Testnet;
use txfamilies::sign_batch;

pub(crate) use crate::epochs::common::{assert_says, batch, on_folder};

/// So many blocks must be above a base.
pub(crate) const KEPT_BLOCKS: u64 = 64;
/// Prunes all that the rule on 64 blocks allows.
pub(crate) const PRUNE_ALL: &str = "prune --before 1000000 --no-archive --force";

/// Starts a network in which a pair of files is closed after each MiB.
pub(crate) fn start(nodes: u16) -> Testnet {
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
pub(crate) fn close_pair(client: &Client) -> u64 {
    client.commit(&filling(&unique()));
    client.head().height
}

pub(crate) fn add_blocks(client: &Client, count: u64) {
    (0..count).for_each(|_| client.commit(&batch(&unique())));
}

/// What a chain has in its first pair.
pub(crate) struct Past {
    pub(crate) batch: proto::Batch,
    pub(crate) rejected: String,
    pub(crate) block: String,
    pub(crate) height: u64,
}

impl Past {
    pub(crate) fn commit(client: &Client) -> Self {
        let rejected = sign_batch(&key(Curve::Ed25519, "alice"), &[dec("never", 1)]);
        assert!(matches!(client.decide(&rejected), Outcome::Invalid { .. }));
        let batch = batch("old");
        client.commit(&batch);
        let found = client.get(&format!("/find?id={}", batch.header_signature))["data"][0].take();
        let (block, height) = (text(&found["block_id"]).to_owned(), number(&found["block_num"]));
        Self { batch, rejected: rejected.header_signature, block, height }
    }

    pub(crate) fn transaction(&self) -> &str {
        &self.batch.transactions[0].header_signature
    }

    /// A node with a base above this past must still decide as if it had the blocks.
    pub(crate) fn assert_remembered(&self, client: &Client) {
        let ids = [self.batch.header_signature.clone(), self.rejected.clone()];
        assert_eq!(client.try_outcomes(&ids, 0).unwrap(), [Outcome::Committed, Outcome::Unknown]);
        let alice = key(Curve::Ed25519, "alice");
        let again = sign_batch(&alice, &[set("old", 1), set(&unique(), 1)]);
        let message = "The transaction is committed already, in another batch or under another signature";
        let transaction = self.transaction().to_owned();
        assert_eq!(client.decide(&again), Outcome::Invalid { transaction, message: message.to_owned() });
        let mut dependent = set(&unique(), 1);
        dependent.dependencies = vec![self.transaction().to_owned()];
        client.commit(&sign_batch(&alice, &[dependent]));
    }
}

/// A stopped single node with a boundary and a [`Past`] in its first pair, and the last block of that pair.
pub(crate) fn prunable() -> (Testnet, Past, u64) {
    let mut network = start(1);
    let past = Past::commit(network.client(0));
    end_epoch(&network);
    let end = close_pair(network.client(0));
    add_blocks(network.client(0), KEPT_BLOCKS);
    network.stop_all();
    (network, past, end)
}

pub(crate) fn end_epoch(network: &Testnet) {
    let next = network.epoch(0) + 1;
    network.commit(0, &network.rotation(0));
    crate::membership::common::wait_all_vote_in(network, next);
}

pub(crate) fn base_of(client: &Client) -> Option<u64> {
    Some(&client.get("/status")["data"]["node"]["base"]).filter(|base| !base.is_null()).map(number)
}

/// The heights for which a stopped node has a finalization.
pub(crate) fn finalized_heights(network: &Testnet, index: usize) -> Vec<u64> {
    let records = network.consensus_file(index).records_below(u8::MAX).unwrap().sound.into_iter();
    let height = |(key, value): (Vec<u8>, _)| match Record::decode(&key, value).unwrap() {
        Record::FinalizedAt { height, .. } => Some(height),
        _ => None,
    };
    records.filter_map(height).collect()
}

/// Runs `dgt` with arguments that are separated by spaces.
pub(crate) fn dgt(home: &Home, line: &str) -> Ran {
    home.dgt(line.split(' '))
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a text"))
}

pub(crate) fn number(value: &Value) -> u64 {
    text(value).parse().unwrap()
}
