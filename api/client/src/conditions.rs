//! Conditional writes.

use std::io;

use ledger_types::PrivateKey;
use ledger_types::proto::client::Batch;
use txfamilies::UnsignedTransaction;
use txfamilies::container::Condition;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::signer::Signer;
use crate::signing::sign_final;

impl Client {
    /// Signs a batch in which `write` takes effect only if the condition holds. Otherwise committing it fails with a
    /// [conflict](Error::is_conflict), which is final.
    ///
    /// # Errors
    /// [`Error::Unsupported`] if the network's protocol is too old.
    pub fn sign_if(
        &self,
        key: &PrivateKey,
        condition: &Condition,
        write: UnsignedTransaction,
    ) -> Result<Batch> {
        self.require_write_protocol()?;
        let unsigned = |error: io::Error| Error::InvalidRequest {
            url: self.url().to_owned(),
            problem: error.to_string(),
        };
        sign_final(key, [condition.transaction(), write]).map_err(unsigned)
    }
}

impl Signer {
    /// Like [`Client::sign_if`].
    pub fn sign_if(&self, condition: &Condition, write: UnsignedTransaction) -> Result<Batch> {
        self.sign([condition.transaction(), write])
    }
}
