//! Reads a key's record, and the results of the request that has used the key.

use dgt_api_types::{ErrorKind, IdempotencyKey, KeyStatus, Receipt};
use ledger_types::{BatchId, PublicKey, TransactionId};
use txfamilies::request::{self, Digests, Key};

use super::signed::is_callable;
use super::{CallResult, Written};
use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::Request;

const PATH: &str = "/idempotency_key";

pub(super) enum Record {
    Unused,
    Cancelled,
    Used(Box<Usage>),
}

/// What a node stores of the request that has used a key.
pub(super) struct Usage {
    pub(super) digests: Digests,
    pub(super) transaction: TransactionId,
    pub(super) time_ms: u64,
    batch: Option<BatchId>,
    receipts: Vec<Receipt>,
}

impl Record {
    /// The read is fresh, because a node that is behind would report a used key as unused.
    pub(super) fn read(client: &Client, signer: PublicKey, key: &Key) -> Result<Self> {
        let request = Request::get(PATH).query("signer", signer).query("key", key.as_str());
        let found: IdempotencyKey = client.fresh().data(&request)?;
        if found.address != request::address(&signer, key) {
            return Err(client.unexpected(PATH, "the response describes another idempotency key"));
        }
        match (found.status, found.digest, found.transaction_id, found.time_ms) {
            (KeyStatus::Unused, ..) => Ok(Self::Unused),
            (KeyStatus::Cancelled, ..) => Ok(Self::Cancelled),
            (KeyStatus::Done, Some(public), Some(transaction), Some(time_ms)) => {
                Ok(Self::Used(Box::new(Usage {
                    digests: Digests { public, private: found.private_digest },
                    transaction,
                    time_ms: time_ms.0,
                    batch: found.batch_id,
                    receipts: found.receipts.unwrap_or_default(),
                })))
            }
            _ => {
                Err(client
                    .unexpected(PATH, "the idempotency key has a status that this client does not support"))
            }
        }
    }
}

impl Usage {
    /// Fails only if a retry may get the results. Results that the node has pruned are left out.
    pub(super) fn results(&self, client: &Client) -> Result<Written> {
        match self.batch.map(|batch| self.calls(client, &batch)).transpose() {
            Ok(calls) => Ok(self.with_calls(calls)),
            Err(error) if is_lasting(&error) => Ok(self.with_calls(None)),
            Err(error) => Err(error),
        }
    }

    pub(super) fn with_calls(&self, calls: Option<Vec<CallResult>>) -> Written {
        Written {
            is_repeat: true,
            first_time_ms: Some(self.time_ms),
            transaction: self.transaction,
            batch: self.batch,
            calls,
        }
    }

    /// Only the batch shows which receipts belong to calls: that attempt may have had other conditions than this one.
    fn calls(&self, client: &Client, batch: &BatchId) -> Result<Vec<CallResult>> {
        let mut calls = Vec::new();
        for transaction in client.batch(batch)?.transactions {
            let (id, contract) = (transaction.header_signature, transaction.header.family_name);
            if is_callable(&contract) {
                let listed = self.receipts.iter().find(|receipt| receipt.id == id).cloned();
                calls.push(CallResult { contract, receipt: listed.map_or_else(|| client.receipt(&id), Ok)? });
            }
        }
        Ok(calls)
    }
}

/// Whether a node has refused a read for a reason that no retry fixes, such as pruning or a token's rights.
pub(super) fn is_lasting(error: &Error) -> bool {
    let is_about_position = error.is(ErrorKind::PositionUndone) || error.is(ErrorKind::PositionForeign);
    matches!(error, Error::Refused(refusal) if refusal.status.is_client_error())
        && !error.is_temporary()
        && !is_about_position
}
