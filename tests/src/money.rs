//! Payment workloads for tests and benchmarks.

use std::path::Path;

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, PublicKey};
use txfamilies::dec::{AccountId, Charter, CoinDetails, CoinPool, Command, Decimal, Order, Payload, Signers};
use txfamilies::{UnsignedTransaction, batch_of};

use crate::client::Client;
use crate::load::{key, key_in};
use crate::testnet::Testnet;
use crate::wait::{now_ms, wait};

/// Transactions per batch.
const BATCH: usize = 100;
/// How many batches a client submits before it waits for their outcomes. The number is lower in debug builds, where
/// nodes are too slow for large blocks.
const WINDOW: usize = if cfg!(debug_assertions) { 2 } else { 10 };

/// A vote to issue a coin with no spending limit. The whole supply goes to the sale pool, which `owner` controls.
pub fn emission(owner: AccountId) -> Command {
    Command::Emission(Box::new(Charter {
        name: "DEC".parse().expect("the name should be valid"),
        total: 1_000_000_000.into(),
        decimals: 7,
        foundation_share: 0.into(),
        minting_share: 0.into(),
        burns: 0,
        admin: owner,
        issuers: Signers::only(owner),
        consortium: AccountId::of_text("consortium"),
        signers: Signers::only(owner),
        limit: 0.into(),
        spend_period: 0,
        details: CoinDetails::default(),
    }))
}

pub fn payout(to: AccountId, coins: u64) -> Command {
    Command::Payout { pool: CoinPool::Sale, to, amount: coins.into() }
}

pub fn pay(to: AccountId, cents: u64) -> Command {
    Order::Pay { to, amount: Decimal::of(cents, 2), purchase: None }.into()
}

/// A key with its account.
pub struct Payer {
    pub key: PrivateKey,
    pub account: AccountId,
}

impl Payer {
    pub fn of(key: PrivateKey) -> Self {
        Self { account: AccountId::of_key(&key.public_key()), key }
    }

    pub fn numbered(number: usize) -> Self {
        Self::of(key(Curve::Ed25519, &format!("payer {number}")))
    }

    /// The admin of a test network. The admin is the network's only authorized voter.
    pub fn voter_of(net: &Testnet) -> Self {
        Self::voter_in(&net.path())
    }

    /// Like [`Self::voter_of`], for a test network's folder.
    pub fn voter_in(network: &Path) -> Self {
        Self::of(key_in(Curve::Secp256k1, &network.join("keys/admin.priv")))
    }

    /// Builds the transaction for a command, timestamped with the current time.
    pub fn gives(&self, command: Command) -> (&Self, UnsignedTransaction) {
        (self, Payload::new(command, now_ms()).transaction(self.account))
    }
}

/// Signs each transaction with its payer's key, and groups the transactions into batches.
pub fn batches<'a>(
    transactions: impl IntoIterator<Item = (&'a Payer, UnsignedTransaction)>,
) -> Vec<proto::Batch> {
    let batcher = key(Curve::Ed25519, "batcher");
    let public: PublicKey = batcher.public_key();
    let signed = transactions.into_iter().enumerate().map(|(nonce, (payer, transaction))| {
        transaction.with_nonce(nonce.to_string()).sign(&payer.key, &public)
    });
    signed.collect::<Vec<_>>().chunks(BATCH).map(|some| batch_of(&batcher, some.to_vec())).collect()
}

/// Splits the batches among the nodes, submits to all nodes in parallel, and waits until every node has committed all
/// batches.
pub fn commit_everywhere(net: &Testnet, batches: &[proto::Batch]) {
    let ids =
        |batches: &[proto::Batch]| Vec::from_iter(batches.iter().map(|batch| batch.header_signature.clone()));
    std::thread::scope(|scope| {
        for (node, share) in batches.chunks(batches.len().div_ceil(net.len())).enumerate() {
            let client = net.client(node);
            scope.spawn(move || {
                for window in share.chunks(WINDOW) {
                    submit(client, window);
                    client.try_outcomes(&ids(window), 10).expect("cannot get the batches' outcomes");
                }
            });
        }
    });
    batches.chunks(WINDOW).for_each(|window| net.wait_committed(&ids(window)));
}

/// Retries until the node accepts the batches. On a busy machine, a node may briefly lose its peers and refuse batches.
fn submit(client: &Client, batches: &[proto::Batch]) {
    wait("a node accepts batches", || match client.try_submit(batches) {
        Ok(answer) if answer.status == 202 => Ok(()),
        refusal => Err(format!("{refusal:?}")),
    });
}
