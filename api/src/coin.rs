//! The interface through which the API reads the records of the `dec` family. This crate does not know their format.

use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::receipt::Receipt;
use ledger_types::{AddressPrefix, TransactionId, VoteKey};
use serde_json::Value;

use crate::committed::header_at;

/// Presents the coin and its accounts as JSON, following the schemas in the OpenAPI description. The node implements
/// this trait.
pub trait CoinSource: Send + Sync + 'static {
    fn coin(&self, state: StateAtHeight<'_>) -> Result<Value, CoinError>;

    fn account(&self, state: StateAtHeight<'_>, account: &str) -> Result<Value, CoinError>;

    /// The aliases of these accounts, and whether there may be more.
    fn aliases(&self, state: StateAtHeight<'_>, accounts: &[&str]) -> Result<(Value, bool), CoinError>;

    /// The address prefix that all accounts share.
    fn accounts_prefix(&self) -> AddressPrefix;

    /// Converts an account's stored value to an item of the account list.
    fn account_summary(&self, value: &[u8]) -> Result<Value, CoinError>;

    /// The latest transaction that changed an account's balance.
    fn last_change(
        &self,
        state: StateAtHeight<'_>,
        account: &str,
    ) -> Result<Option<TransactionId>, CoinError>;

    /// How a transaction changed an account's balance, if it did.
    fn change(&self, receipt: &Receipt, account: &str) -> Option<AccountChange>;

    fn account_of(&self, key: &VoteKey) -> String;
}

/// The state after the block at `height`.
#[derive(Clone, Copy)]
pub struct StateAtHeight<'a> {
    pub reader: &'a Reader,
    pub height: u64,
}

impl StateAtHeight<'_> {
    pub fn block_time_ms(&self) -> Result<u64, ReadError> {
        Ok(header_at(self.reader, self.height)?.time_ms)
    }
}

/// An entry in the history of an account.
pub struct AccountChange {
    /// The entry's fields, as a JSON object.
    pub fields: Value,
    /// The transaction that created the previous entry in the account's history.
    pub previous: Option<TransactionId>,
}

#[derive(Debug)]
pub enum CoinError {
    NoCoin,
    InvalidAccount,
    NoAccount,
    Read(ReadError),
}

impl From<ReadError> for CoinError {
    fn from(error: ReadError) -> Self {
        Self::Read(error)
    }
}
