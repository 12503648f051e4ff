//! What can be exported, and in which formats.

use clap::ValueEnum;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum What {
    /// Blocks with their batches and transactions.
    Blocks,
    /// Committed batches with their transactions.
    Batches,
    /// Committed transactions.
    Transactions,
    /// Addresses and their values.
    State,
    /// Receipts of transactions: state changes, events and data.
    Receipts,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    /// One JSON document per line, in the REST interface's format, plus the block number, the time and a summary.
    Jsonl,
    /// The main fields as comma-separated values with a header line.
    Csv,
}
