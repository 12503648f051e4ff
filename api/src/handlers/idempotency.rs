//! `/idempotency_key`: whether a signer has used or cancelled a key, and with what result.

use std::sync::Arc;

use axum::extract::State;
use axum::http::Uri;
use dgt_api_types::{IdempotencyKey, KeyStatus, Receipt, U64};
use ledger::reader::ReadError;
use ledger_types::{BatchId, PublicKey, TransactionId};
use txfamilies::request::{self, Key, Record};

use super::dec::transfer::requested_label;
use super::receipts;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::shared::ApiContext;

/// `GET /idempotency_key?signer=&key=`. The key is no part of the path, where proxies would rewrite `..` and `/`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, uri: Uri, call: Call) -> ApiResult {
    let signer = call.query.get("signer").and_then(|text| text.parse::<PublicKey>().ok());
    let signer = signer.ok_or(ErrorKind::SignerInvalid)?;
    let key: Key = requested_label(&call, &uri, "key").ok_or(ErrorKind::IdempotencyKeyInvalid)?;
    shared
        .heavy(move |shared| {
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let address = request::address(&signer, &key);
            let value = state.reader.proven_state(&address, state.height)?;
            let record = value.map(|value| Record::decode(&value)).transpose();
            let record =
                record.map_err(|error| ReadError::damaged("idempotency key", address.to_string(), error))?;
            let batch = match &record {
                Some(record) => stored_batch(shared, &record.transaction)?,
                None => None,
            };
            let digests = record.as_ref().and_then(|record| record.request);
            let shape = IdempotencyKey {
                address,
                batch_id: batch.as_ref().map(|batch| batch.id),
                block_num: batch.as_ref().map(|batch| U64(batch.height)),
                digest: digests.map(|digests| digests.public),
                key: key.as_str().to_owned(),
                private_digest: digests.and_then(|digests| digests.private),
                receipts: batch.and_then(|batch| batch.receipts),
                signer: signer.to_string(),
                status: match (&record, digests) {
                    (None, _) => KeyStatus::Unused,
                    (Some(_), Some(_)) => KeyStatus::Done,
                    (Some(_), None) => KeyStatus::Cancelled,
                },
                time_ms: record.as_ref().map(|record| U64(record.time_ms)),
                transaction_id: record.map(|record| record.transaction),
            };
            Ok(envelope::pinned(shape, &call.percent_encoded(), pin.id))
        })
        .await
}

struct StoredBatch {
    id: BatchId,
    height: u64,
    /// `None` if they exceed the limits of one response.
    receipts: Option<Vec<Receipt>>,
}

/// The batch of a transaction, unless the node has pruned it. The record alone decides the outcome of a retry, so missing
/// results must not fail the request.
fn stored_batch(shared: &ApiContext, transaction: &TransactionId) -> ApiResult<Option<StoredBatch>> {
    let batch = match shared.api.reader.batch_containing(transaction) {
        Err(ReadError::Pruned { .. }) => None,
        found => found?,
    };
    let Some((id, height)) = batch else { return Ok(None) };
    let receipts = match receipts::of_batches(shared, &[id]) {
        Err(error) if [ErrorKind::AnswerTooLarge, ErrorKind::HistoryNotKept].contains(&error.kind) => None,
        receipts => receipts?.pop(),
    };
    Ok(Some(StoredBatch { id, height, receipts }))
}
