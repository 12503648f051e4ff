//! `/batches`: submits, lists and returns batches.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use bytes::Bytes;
use dgt_api_types::{BODIES_FIELD, ErrorCause};
use ledger_types::proto::client as proto;
use ledger_types::{Batch, BatchError, BatchId, PublicKey, TransactionId, limits::TRANSACTIONS_PER_BATCH};
use prost::Message as _;
use txfamilies::dec;

use super::json_writes::wrong_content_type;
use super::statuses::verdicts;
use crate::body::{self, has_content_type};
use crate::http::audit::AuditNote;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::full_log;
use crate::http::wire::submessages;
use crate::node::intake::{ForwardMark, IntakeError};
use crate::reading::listing::{page_of_chain, page_of_ids};
use crate::reading::members::advice;
use crate::reading::shapes;
use crate::reading::shared::ApiContext;

/// A body up to this size takes less than a millisecond to decode, so it is decoded directly on the async runtime.
const INLINE_BODY_BYTES: usize = 64 * 1024;
/// The field numbers of `BatchList.batches` and `Batch.transactions`.
const BATCHES_FIELD: u32 = 1;
const TRANSACTIONS_FIELD: u32 = 3;
/// A refusal names so many ignored fields, each with so many characters.
const NAMED_FIELDS: usize = 10;
const FIELD_CHARACTERS: usize = 100;

/// `POST /batches`. Either all batches of the list are admitted or none.
pub(crate) async fn submit(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let call = Call::of(&parts);
    if !has_content_type(&parts.headers, "application/octet-stream") {
        return Err(wrong_content_type(&parts.headers));
    }
    let body = body::read(&shared, &parts.headers, body).await?;
    let mark = parts.headers.get(ForwardMark::HEADER).and_then(|it| ForwardMark::parse(it.to_str().ok()?));
    let ids = admit(&shared, body.bytes.clone(), AuditNote::of(&parts.extensions), mark).await?;
    // Others wait for this memory.
    drop(body);
    Ok(accepted(&shared, &call, ids).await)
}

/// Waits for the statuses if the request has `verdict`. The batches are admitted, so no failure may look like a refusal.
pub(super) async fn accepted(shared: &Arc<ApiContext>, call: &Call, ids: Vec<BatchId>) -> Response {
    let list = ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let statuses = match call.query.patience("verdict", &shared.limits) {
        Some(wait) => verdicts(shared, call, ids, Some(wait)).await.ok(),
        None => None,
    };
    envelope::accepted(call.link_to("/batch_statuses", &[("id", &list)]), statuses)
}

/// Gives the batches of a `BatchList` to the node, and returns their ids.
pub(crate) async fn admit(
    shared: &Arc<ApiContext>,
    list: Bytes,
    note: AuditNote,
    mark: Option<ForwardMark>,
) -> ApiResult<Vec<BatchId>> {
    let is_small = list.len() <= INLINE_BODY_BYTES;
    let decode = move |shared: &ApiContext| {
        if submessages(list.clone(), BODIES_FIELD).next().is_some_and(|body| body.is_ok()) {
            let reason = "the list has private values, which would be lost: post it to /private/batches";
            return Err(ApiError::invalid_batches(reason));
        }
        decode_permitted(shared, list, &note)
    };
    let batches = if is_small { decode(shared)? } else { Arc::clone(shared).heavy(decode).await? };
    hand_over(shared, batches, mark).await
}

pub(super) async fn hand_over(
    shared: &ApiContext,
    batches: Vec<Batch>,
    mark: Option<ForwardMark>,
) -> ApiResult<Vec<BatchId>> {
    let ids: Vec<BatchId> = batches.iter().map(|batch| batch.id).collect();
    let submission = match mark {
        Some(mark) => shared.api.intake.submit_forwarded(batches, mark),
        None => shared.api.intake.submit(batches),
    };
    submission.await.map_err(|error| refusal(with_name(shared, error), &ids))?;
    tracing::debug!(count = ids.len(), first = %ids[0], "batches admitted");
    Ok(ids)
}

/// Fails as [`hand_over`] would because of a budget. It may block.
pub(super) fn foresee(shared: &ApiContext, batches: &[Batch]) -> ApiResult<()> {
    shared.api.intake.foresee(batches).map_err(|error| refusal(with_name(shared, error), &[]))
}

/// Names the member that is over budget. Without a name, the refusal shows the id.
fn with_name(shared: &ApiContext, mut error: IntakeError) -> IntakeError {
    if let IntakeError::OverBudget(refusal) = &mut error
        && let Some(Ok(id)) = refusal.member.as_deref().map(str::parse::<PublicKey>)
    {
        refusal.name =
            shared.members.at_head(&shared.api.reader).ok().and_then(|names| names.get(&id).cloned());
    }
    error
}

/// Decodes a `BatchList`, and checks that the role policies permit its signers and that no new batch has ignored fields.
/// These checks run before signature verification, which is far more expensive.
pub(super) fn decode_permitted(shared: &ApiContext, list: Bytes, note: &AuditNote) -> ApiResult<Vec<Batch>> {
    let batches = decode(list, shared.limits.batches_per_list)?;
    note.signers(&batches);
    full_log::check_batches(note, &batches)?;
    let now_ms = shared.api.status.time_ms();
    for (at, batch) in batches.iter().enumerate() {
        let Some(denial) = shared.permissions.denial(batch, now_ms)? else { continue };
        // Skip committed batches: a client that resubmits one must not be told that it is invalid.
        if shared.api.reader.batch_place(&batch.id)?.is_some() {
            continue;
        }
        return Err(match shared.api.status.status().not_ready() {
            // A node that is not ready may have outdated policies, so return an error that tells the client to retry.
            Some(reason) => ApiError::batches_refused(reason),
            None => {
                let names = shared.members.at_head(&shared.api.reader)?;
                let advice = denial.standing.map(|it| advice(&it, &names)).unwrap_or_default();
                let reason = format!("{}{}{advice}", place(at, batches.len()), denial.message);
                refusal(IntakeError::NotPermitted(reason), &[])
            }
        });
    }
    refuse_ignored_fields(shared, &batches)?;
    Ok(batches)
}

/// The ledger would execute such a batch, but not as its author means: with a misplaced `tid`, each retry pays again.
fn refuse_ignored_fields(shared: &ApiContext, batches: &[Batch]) -> ApiResult<()> {
    for (at, batch) in batches.iter().enumerate() {
        let Some(reason) = describe_ignored_fields(batch) else { continue };
        // A client takes a refusal as proof that the batch has no effect.
        if is_known(shared, &batch.id)? {
            continue;
        }
        return Err(match shared.api.status.status().not_ready() {
            // The batch may be in a block that this node does not have yet.
            Some(obstacle) => ApiError::batches_refused(obstacle),
            None => ApiError::invalid_batches(&format!("{}{reason}", place(at, batches.len()))),
        });
    }
    Ok(())
}

/// Describes the first transaction that has ignored fields.
fn describe_ignored_fields(batch: &Batch) -> Option<String> {
    for (index, transaction) in batch.transactions.iter().enumerate() {
        let header = &transaction.header;
        let fields = dec::ignored_fields(&header.family_name, &header.family_version, &transaction.payload);
        if fields.is_empty() {
            continue;
        }
        let shown = |field: &String| field.escape_debug().take(FIELD_CHARACTERS).collect::<String>();
        let mut names: Vec<String> = fields.iter().take(NAMED_FIELDS).map(shown).collect();
        if fields.len() > NAMED_FIELDS {
            names.push(format!("and {} more", fields.len() - NAMED_FIELDS));
        }
        return Some(format!(
            "transaction {index}: dec would ignore these fields of the payload: {}. Correct their names, places or \
             values, or remove them",
            names.join(", ")
        ));
    }
    None
}

/// Whether the batch is pending, committed or rejected. A batch stays pending until its block is readable, so this order
/// of lookups cannot miss one that is decided meanwhile.
fn is_known(shared: &ApiContext, id: &BatchId) -> ApiResult<bool> {
    let reader = &shared.api.reader;
    Ok(shared.api.intake.is_pending(id)
        || reader.batch_place(id)?.is_some()
        || reader.rejection(id)?.is_some()
        || reader.final_rejection_height(id)?.is_some())
}

/// Decodes a `BatchList`, which must not be empty. Batches are decoded one at a time, so that a large invalid list is
/// refused before it uses much memory.
fn decode(list: Bytes, most: usize) -> ApiResult<Vec<Batch>> {
    let parts = submessages(list, BATCHES_FIELD).take(most.saturating_add(1)).collect::<Result<Vec<_>, _>>();
    let parts = parts.map_err(|_malformed| ErrorKind::BadProtobufSubmitted)?;
    if parts.is_empty() {
        return Err(ErrorKind::NoBatchesSubmitted.into());
    }
    if parts.len() > most {
        return Err(ApiError::limit(ErrorKind::TooManyBatches, most));
    }
    let count = parts.len();
    parts.into_iter().enumerate().map(|(at, part)| decode_one(part, at, count)).collect()
}

fn decode_one(part: Bytes, at: usize, count: usize) -> ApiResult<Batch> {
    let invalid = |error: BatchError| ApiError::invalid_batches(&format!("{}{error}", place(at, count)));
    if submessages(part.clone(), TRANSACTIONS_FIELD).nth(TRANSACTIONS_PER_BATCH).is_some() {
        return Err(invalid(BatchError::TooManyTransactions));
    }
    let received = part.len();
    let message = proto::Batch::decode(part).map_err(|_| ErrorKind::BadProtobufSubmitted)?;
    let mut batch = Batch::from_proto(message).map_err(invalid)?;
    if let Some((index, dependency)) = malformed_dependency(&batch) {
        let reason = format!(
            "{}transaction {index}: the dependency \"{dependency}\" is not a transaction id: expected 128 \
             lower-case hex characters",
            place(at, count)
        );
        return Err(ApiError::invalid_batches(&reason));
    }
    // Copy the batch out of the request body. The batch may wait in the pool for a long time, and would otherwise keep
    // the whole body in memory, including other batches and large unknown fields.
    if count > 1 || received > 4 * batch.encoded_len() {
        batch.detach();
    }
    Ok(batch)
}

/// Finds a dependency that is not a valid transaction id, and returns it with the index of its transaction. The check
/// applies only to new submissions, because existing blocks may contain rejections of batches with malformed
/// dependencies.
fn malformed_dependency(batch: &Batch) -> Option<(usize, &str)> {
    let dependencies = batch.transactions.iter().enumerate().flat_map(|(index, transaction)| {
        transaction.header.dependencies.iter().map(move |dependency| (index, dependency.as_str()))
    });
    let mut dependencies = dependencies.into_iter();
    dependencies.find(|(_, dependency)| dependency.parse::<TransactionId>().is_err())
}

/// An error message prefix that identifies a batch by its index in the list. Empty if the list has only one batch.
fn place(at: usize, count: usize) -> String {
    if count == 1 { String::new() } else { format!("batch {at}: ") }
}

fn refusal(error: IntakeError, ids: &[BatchId]) -> ApiError {
    match error {
        IntakeError::Invalid { batch, reason } => {
            let at = ids.iter().position(|id| *id == batch).unwrap_or_default();
            ApiError::invalid_batches(&format!("{}{reason}", place(at, ids.len())))
        }
        IntakeError::InvalidList(reason) => ApiError::invalid_batches(&reason),
        IntakeError::ReadOnly(reason) => ApiError::not_ready(&reason),
        IntakeError::QueueFull => ErrorKind::BatchQueueFull.into(),
        IntakeError::LinksFull => {
            ApiError::with_reason(ErrorKind::BatchQueueFull, format_args!(" Reason: {error}"))
                .caused_by(ErrorCause::LinksFull)
        }
        IntakeError::OverBudget(refusal) => ApiError::over_budget(refusal),
        IntakeError::DiskReserve(reason) => {
            ApiError::with_reason(ErrorKind::BatchQueueFull, format_args!(" Reason: {reason}"))
                .caused_by(ErrorCause::DiskReserve)
        }
        IntakeError::NotPermitted(reason) => {
            ApiError::invalid_batches(&reason).caused_by(ErrorCause::SignerNotPermitted)
        }
        IntakeError::NotForwarded(_) => {
            refusal(IntakeError::NotReady(error.to_string()), ids).caused_by(ErrorCause::NotForwarded)
        }
        IntakeError::NotReady(reason) => {
            crate::rationed!(info, reason, "batches refused");
            ApiError::batches_refused(&reason)
        }
    }
}

/// `GET /batches`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let head = call.query.head()?;
            let ids = call.query.ids::<BatchId>(&shared.limits)?;
            let pin = shared.pin(head, ErrorKind::HeadNotFound)?;
            let order = call.query.order("default")?;
            let reader = &shared.api.reader;
            let page = match ids {
                Some(ids) => page_of_ids::<Batch>(reader, &ids, pin, order, &request, None)?,
                None => page_of_chain::<Batch>(reader, pin, order, &request, None)?,
            };
            page.respond(&call, &request, pin.id, |batch| Ok(shapes::batch(batch)))
        })
        .await
}

/// `GET /batches/{id}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let id = call.path_id()?;
    let batch = shared.api.reader.batch(&id)?.ok_or(ErrorKind::BatchNotFound)?;
    Ok(envelope::unless_known(shapes::batch(batch), &call, &id))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use ledger_types::proto::client as proto;
    use proptest::prelude::*;
    use prost::Message as _;

    use super::decode;
    use crate::http::error::ErrorKind;

    /// A well-formed protobuf batch list with the given number of empty transactions.
    fn list(transactions: usize) -> Vec<u8> {
        let batch = proto::Batch {
            transactions: vec![proto::Transaction::default(); transactions],
            ..Default::default()
        };
        proto::BatchList { batches: vec![batch], ..Default::default() }.encode_to_vec()
    }

    #[test]
    fn transactions_are_counted_before_they_are_decoded() {
        let message = |transactions| format!("{:?}", decode(list(transactions).into(), 1).unwrap_err());
        assert!(
            message(1_001).contains("the number of transactions exceeds the limit"),
            "{}",
            message(1_001)
        );
        assert!(!message(1_000).contains("exceeds"), "{}", message(1_000));
    }

    proptest! {
        #[test]
        fn random_bytes_are_refused_with_a_specific_error(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            let kind = decode(Bytes::from(bytes), 3).unwrap_err().kind;
            use ErrorKind as K;
            prop_assert!(matches!(kind, K::NoBatchesSubmitted | K::BadProtobufSubmitted | K::SubmittedBatchesInvalid | K::TooManyBatches));
        }

        #[test]
        fn a_mutated_list_is_refused(at in any::<prop::sample::Index>(), byte in any::<u8>()) {
            let mut bytes = list(3);
            let at = at.index(bytes.len());
            bytes[at] = byte;
            prop_assert!(decode(Bytes::from(bytes), 3).is_err());
        }
    }
}
