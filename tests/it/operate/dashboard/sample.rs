//! A small ledger that gives every dashboard page something to show.

use tests::client::Client;
use tests::load::{alice, set, signed};
use tests::node::Home;
use txfamilies::{UnsignedTransaction, bgt, xo};

pub(crate) struct Sample {
    /// The id of the transaction in which alice pays bob 30.
    pub(crate) payment: String,
    pub(crate) payment_height: u64,
    /// The id of a batch with 60 transactions.
    pub(crate) large_batch: String,
    /// The id of a rejected batch, and its rejection message.
    pub(crate) rejected: (String, String),
}

pub(crate) fn signer() -> String {
    alice().public_key().to_string()
}

pub(crate) fn wallet(name: &str, value: u32) -> UnsignedTransaction {
    bgt::Payload { verb: bgt::Verb::Set, name: name.into(), value }.transaction()
}

pub(crate) fn pay(value: u32) -> UnsignedTransaction {
    bgt::Payload { verb: bgt::Verb::Trans { to: "bob".into() }, name: "alice".into(), value }.transaction()
}

pub(crate) fn game(name: &str, action: xo::Action) -> UnsignedTransaction {
    xo::Payload { name: name.into(), action }.transaction()
}

/// What `dgt genesis show` prints for the network file of a node.
pub(crate) fn genesis(home: &Home) -> String {
    home.user().ok(&format!("dgt genesis show '{}/etc/network.toml'", home.path().display()))
}

impl Sample {
    pub(crate) fn commit(client: &Client) -> Self {
        let large = signed(&(0..60).map(|n| set(&format!("meter-{n}"), 1_000 * n)).collect::<Vec<_>>());
        client.commit(&large);
        client.commit(&signed(&[wallet("alice", 100), wallet("bob", 0)]));
        let payment = signed(&[
            pay(30),
            game("lunch", xo::Action::Create),
            game("lunch", xo::Action::Take { space: 5 }),
        ]);
        client.commit(&payment);
        let payment = payment.transactions[0].header_signature.clone();
        let payment_height = client.get(&format!("/find?id={payment}"))["data"][0]["block_num"]
            .as_str()
            .unwrap()
            .parse()
            .unwrap();
        let overdraft = signed(&[pay(5_000)]);
        let message = client.rejection(&overdraft);
        client.commit(&signed(&[pay(1), pay(2), pay(3)]));
        Self {
            payment,
            payment_height,
            large_batch: large.header_signature,
            rejected: (overdraft.header_signature, message),
        }
    }
}
