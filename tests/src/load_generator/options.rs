//! The load generator's options.

use clap::{Parser, ValueEnum};
use ledger_types::limits::{PAYLOAD_BYTES, TRANSACTIONS_PER_BATCH};
use ledger_types::signature::Curve;
use serde::{Deserialize, Serialize};

/// The default number of batches in flight.
const WINDOW: u32 = 64;
/// The default number of signing keys. There are many, so that a node gains nothing by caching the last signer.
const SIGNERS: u32 = 64;
/// By default, a closed-loop run pre-signs this many transactions for each second of its duration.
const SUPPLY_PER_SECOND: u64 = 6_000;

/// Post signed batches to nodes and measure what the nodes commit
#[derive(Clone, Debug, Parser, Serialize)]
#[command(name = "load", max_term_width = 110)]
pub struct Options {
    /// URL of a node's REST interface; repeat the option to send batches to several nodes round-robin
    #[arg(long = "url", value_name = "URL", default_value = "http://127.0.0.1:8108")]
    pub urls: Vec<String>,
    /// Closed loop: keep this many batches in flight [default: 64]
    #[arg(long, value_name = "BATCHES", conflicts_with = "rate",
          value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub window: Option<u32>,
    /// Open loop: post this many transactions per second, regardless of the responses
    #[arg(long, value_name = "TX_PER_S", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub rate: Option<u32>,
    /// Transactions in each batch
    #[arg(long, value_name = "N", default_value_t = 1,
          value_parser = clap::value_parser!(u32).range(1..=TRANSACTIONS_PER_BATCH as i64))]
    pub batch_size: u32,
    /// Curve used for all signatures (one per batch and one per transaction)
    #[arg(long, value_enum, default_value_t = CurveName::Ed25519)]
    pub curve: CurveName,
    /// Number of signing keys, among which the accounts are divided
    #[arg(long, value_name = "N", default_value_t = SIGNERS, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub signers: u32,
    /// Transaction family
    #[arg(long, value_enum, default_value_t = FamilyName::Intkey)]
    pub family: FamilyName,
    /// Duration of the measurement
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    pub seconds: u32,
    /// Duration of the warm-up, during which batches are posted but not measured
    #[arg(long, value_name = "S", default_value_t = 3, value_parser = clap::value_parser!(u32).range(0..=3_600))]
    pub warm_up: u32,
    /// Number of accounts to create before the warm-up; each transaction changes one of them
    #[arg(long, value_name = "N", default_value_t = 1_000,
          value_parser = clap::value_parser!(u32).range(1..=99_999_999))]
    pub accounts: u32,
    /// Reuse the accounts of the earlier run that had this seed. That run must have created at least as many accounts
    /// as --accounts specifies. For bgt, it must also have used the same curve
    #[arg(long, value_name = "SEED")]
    pub accounts_of: Option<u64>,
    /// Percentage of transactions that change a single hot account
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100))]
    pub hot_share: u8,
    /// The size of each payload that changes an account. Payloads are padded with an entry that the family ignores
    /// [default: no padding; a payload is then about 40 bytes]
    #[arg(long, value_name = "BYTES",
          value_parser = clap::value_parser!(u32).range(1..=PAYLOAD_BYTES as i64))]
    pub payload_bytes: Option<u32>,
    /// Number of transactions to sign in advance; the run ends when they are used up [default: enough for --rate, or
    /// for 6000 per second in a closed loop]
    #[arg(long, value_name = "N")]
    pub transactions: Option<u64>,
    /// Seed for keys, accounts and random choices; each seed works only once per chain [default: random]
    #[arg(long, value_name = "NUMBER")]
    pub seed: Option<u64>,
    /// Print the report as JSON
    #[arg(long)]
    #[serde(skip)]
    pub json: bool,
}

impl Options {
    pub(super) fn window(&self) -> u32 {
        self.window.unwrap_or(WINDOW)
    }

    /// The number of batches to sign in advance. It is at least one.
    pub(super) fn supply(&self) -> u64 {
        let seconds = u64::from(self.warm_up + self.seconds);
        let per_second = self.rate.map_or(SUPPLY_PER_SECOND, u64::from);
        let transactions = self.transactions.unwrap_or(seconds * per_second);
        // The warm-up and the measurement each round up to whole batches, so one extra batch may be needed.
        transactions.div_ceil(u64::from(self.batch_size)).max(1) + u64::from(self.transactions.is_none())
    }
}

/// A signature curve, as named on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CurveName {
    /// The default curve of `dgt`
    Ed25519,
    /// The curve that existing Sawtooth clients use
    Secp256k1,
}

impl From<CurveName> for Curve {
    fn from(name: CurveName) -> Self {
        match name {
            CurveName::Ed25519 => Self::Ed25519,
            CurveName::Secp256k1 => Self::Secp256k1,
        }
    }
}

/// The supported transaction families.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FamilyName {
    /// Named integers, the usual benchmark of Sawtooth networks
    Intkey,
    /// Token wallets; each transaction is signed by the wallet's owner
    Bgt,
    /// Counters, whose rules run in the transaction processor docs/examples/tally_processor.py
    Tally,
    /// Transfers in JSON, whose rules are the contract that `dgt contract new token` writes
    Token,
    /// Updates of one row each, whose rules are the contract txfamilies/contracts/sdk/tests/assets.rs
    Assets,
    /// Calls that compute for 2 ms and declare a whole namespace, whose rules are the contract tests/src/busy.wat
    Busy,
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::Options;

    fn options(words: &str) -> Result<Options, clap::Error> {
        Options::try_parse_from(["load"].into_iter().chain(words.split_whitespace()))
    }

    #[test]
    fn the_supply_lasts_for_the_whole_run() {
        let supply = |words| options(words).unwrap().supply();
        assert_eq!(supply("--seconds 2 --warm-up 1"), 18_001);
        assert_eq!(supply("--seconds 2 --warm-up 0 --rate 50 --batch-size 100"), 2);
        assert_eq!(supply("--transactions 101 --batch-size 100"), 2);
        assert_eq!(supply("--transactions 0"), 1);
    }

    #[test]
    fn invalid_options_are_refused() {
        for words in
            ["--window 0", "--batch-size 1001", "--window 2 --rate 3", "--hot-share 101", "--curve x"]
        {
            assert!(options(words).is_err(), "{words}");
        }
    }
}
