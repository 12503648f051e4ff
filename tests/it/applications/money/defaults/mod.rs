//! Payments are safe with default settings, in the command and in the Rust library.

mod approvals;
mod day_eight;
mod exit_codes;
mod missing_ids;
mod output;

use dgt_client::{Client, Wallet};

use crate::applications::money::bank::Bank;

const SEND: &str = "dgt dec send bob.pub 10 --key alice.priv";

fn wallet_of(bank: &Bank, name: &str) -> Wallet {
    let client = Client::builder(bank.0.client(0).url()).no_proxy().build().unwrap();
    Wallet::new(client.signer(&bank.private_key(name)).unwrap())
}
