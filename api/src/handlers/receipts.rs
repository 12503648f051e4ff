//! `/receipts` and `/outcomes`: the receipts of committed transactions, whole or without their state changes.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use bytes::Bytes;
use dgt_api_types::{Outcome, U64};
use ledger::reader::{ReadError, TransactionPlace};
use ledger_types::receipt::Receipt;
use ledger_types::{BatchId, TransactionId};

use crate::body;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::committed::{header_at, missing};
use crate::reading::shapes;
use crate::reading::shared::ApiContext;

/// A request may read this many times the bytes that it may return. That suffices for the receipts of a page of
/// transactions, unless they wrote far more than their own size.
const READ_PAGES: usize = 32;
/// What an event, an attribute or an item of data takes even if it is empty. A processor may add 262,144 of them.
const ITEM_BYTES: usize = 32;

/// `GET /receipts?id=`.
pub(crate) async fn by_query(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let ids = call.query.ids(&shared.limits)?.ok_or(ErrorKind::ReceiptIdQueryInvalid)?;
    answer(shared, ids, Some(call.link(&[]))).await
}

/// `POST /receipts`.
pub(crate) async fn by_body(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let wrong_type = ErrorKind::ReceiptWrongContentType;
    let invalid = ErrorKind::ReceiptBodyInvalid;
    let (_, ids) = body::read_ids(&shared, request, wrong_type, invalid).await?;
    answer(shared, ids, None).await
}

/// `GET /outcomes?id=`. State changes can take megabytes, so a list of transactions cannot ask for whole receipts.
pub(crate) async fn outcomes(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let ids = call.query.ids(&shared.limits)?.ok_or(ErrorKind::ReceiptIdQueryInvalid)?;
    shared
        .heavy(move |shared| {
            let reader = &shared.api.reader;
            let brief = |receipt| Receipt { state_changes: Vec::new(), data: Vec::new(), ..receipt };
            let receipts = receipts(shared, &ids, brief)?;
            let outcomes = receipts.into_iter().map(|Receipt { transaction: id, events, .. }| {
                let height = reader.transaction_place(&id)?.ok_or_else(|| missing(&id))?.batch.height;
                let events = events.into_iter().map(shapes::event).collect();
                Ok(Outcome {
                    block_num: U64(height),
                    events,
                    id,
                    time_ms: U64(header_at(reader, height)?.time_ms),
                })
            });
            Ok(envelope::answer(outcomes.collect::<ApiResult<Vec<_>>>()?, &call))
        })
        .await
}

async fn answer(
    shared: Arc<ApiContext>,
    ids: Vec<TransactionId>,
    link: Option<String>,
) -> ApiResult<Response> {
    shared
        .heavy(move |shared| {
            let receipts = receipts(shared, &ids, |receipt| receipt)?;
            Ok(envelope::data(Vec::from_iter(receipts.into_iter().map(shapes::receipt)), link))
        })
        .await
}

/// The receipts of each of these committed batches, within the limits of one request for receipts.
pub(super) fn of_batches(
    shared: &ApiContext,
    batches: &[BatchId],
) -> ApiResult<Vec<Vec<dgt_api_types::Receipt>>> {
    let (reader, limits) = (&shared.api.reader, &shared.limits);
    let (mut count, mut bytes) = (0, 0_usize);
    let mut within_limits = |receipt: Result<Receipt, ReadError>| -> ApiResult<_> {
        let receipt = receipt?;
        (count, bytes) = (count + 1, bytes.saturating_add(receipt_bytes(&receipt)));
        match count > limits.ids || count > 1 && bytes > limits.page_bytes {
            true => Err(ErrorKind::AnswerTooLarge.into()),
            false => Ok(shapes::receipt(receipt)),
        }
    };
    let of_batch = |id: &BatchId| {
        let batch = reader.batch_place(id)?.ok_or(ErrorKind::BatchNotFound)?;
        (0..)
            .map_while(|index| reader.receipt_at(TransactionPlace { batch, index }).transpose())
            .map(&mut within_limits)
            .collect()
    };
    batches.iter().map(of_batch).collect()
}

/// What `keep` leaves of the receipts of these transactions, in the order requested.
///
/// # Errors
/// `ReceiptNotFound` if any receipt is missing, `AnswerTooLarge` if their total size exceeds the page size, or
/// [`READ_PAGES`] times that before `keep`.
pub(crate) fn receipts(
    shared: &ApiContext,
    ids: &[TransactionId],
    keep: impl Fn(Receipt) -> Receipt,
) -> ApiResult<Vec<Receipt>> {
    let mut receipts = Vec::with_capacity(ids.len());
    let mut bytes = 0_usize;
    let mut read = 0_usize;
    for id in ids {
        let receipt = shared.api.reader.receipt(id)?.ok_or(ErrorKind::ReceiptNotFound)?;
        read = read.saturating_add(receipt_bytes(&receipt));
        let receipt = keep(receipt);
        bytes = bytes.saturating_add(receipt_bytes(&receipt));
        if bytes.max(read / READ_PAGES) > shared.limits.page_bytes && !receipts.is_empty() {
            return Err(ErrorKind::AnswerTooLarge.into());
        }
        receipts.push(receipt);
    }
    Ok(receipts)
}

/// The approximate size of a receipt.
fn receipt_bytes(receipt: &Receipt) -> usize {
    let changes = receipt.state_changes.iter().map(|change| 64 + change.value.as_ref().map_or(0, Bytes::len));
    let events = receipt.events.iter().map(|event| {
        let attributes = event.attributes.iter().map(|(key, value)| ITEM_BYTES + key.len() + value.len());
        ITEM_BYTES + event.event_type.len() + event.data.len() + attributes.sum::<usize>()
    });
    changes.chain(events).chain(receipt.data.iter().map(|data| ITEM_BYTES + data.len())).sum()
}

#[cfg(test)]
mod tests {
    use ledger_types::receipt::Event;

    use super::{Bytes, Receipt, TransactionId, receipt_bytes};

    #[test]
    fn empty_items_count_towards_the_size_of_an_answer() {
        let event = |attributes| Event {
            event_type: String::new(),
            attributes: vec![Default::default(); attributes],
            data: Bytes::new(),
        };
        for (events, data) in [(vec![event(0); 1_000], 0), (vec![event(1_000)], 0), (Vec::new(), 1_000)] {
            let data = vec![Bytes::new(); data];
            let receipt =
                Receipt { transaction: TransactionId::ZERO, state_changes: Vec::new(), events, data };
            assert!(receipt_bytes(&receipt) >= receipt.encoded_len());
        }
    }
}
