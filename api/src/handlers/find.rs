//! `/find`: looks up blocks, batches and transactions by id prefix.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Match, MatchKind, U64};
use ledger::Reader;
use ledger::reader::{IdPrefix, ItemId, ReadError};
use ledger_types::BatchId;

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::shared::ApiContext;

const MATCHES: usize = 10;

/// `GET /find?id=`.
pub(crate) async fn by_prefix(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let prefix = call.query.get("id").and_then(IdPrefix::parse).ok_or(ErrorKind::IdPrefixInvalid)?;
    shared
        .heavy(move |shared| {
            let reader = &shared.api.reader;
            // Use the same precedence as `/batch_statuses`: committed, then pending, then rejected.
            let mut pending = shared.api.intake.pending_with(&prefix);
            let mut decided = reader.search(&prefix, MATCHES)?;
            pending.retain(|id| decided.iter().all(|(item, _)| *item != ItemId::Batch(*id)));
            decided.retain(|(item, _)| !matches!(item, ItemId::Rejected(id) if pending.contains(id)));
            let decided = decided.into_iter().map(|(item, height)| decided_match(reader, item, height));
            let matches = decided.chain(pending.iter().map(pending_match).map(Ok)).take(MATCHES);
            Ok(envelope::answer(matches.collect::<Result<Vec<_>, _>>()?, &call))
        })
        .await
}

fn decided_match(reader: &Reader, item: ItemId, height: u64) -> Result<Match, ReadError> {
    let (kind, id) = match item {
        ItemId::Block(id) => (MatchKind::Block, id.to_string()),
        ItemId::Batch(id) => (MatchKind::Batch, id.to_string()),
        ItemId::Transaction(id) => (MatchKind::Transaction, id.to_string()),
        ItemId::Rejected(id) => (MatchKind::Rejected, id.to_string()),
    };
    let block_id = match (item, reader.block_id(height)) {
        (ItemId::Block(id), Err(ReadError::Pruned { .. })) => Some(id),
        (_, Err(ReadError::Pruned { .. })) => None,
        (_, found) => found?,
    };
    Ok(Match { block_id, block_num: Some(U64(height)), id, kind })
}

fn pending_match(id: &BatchId) -> Match {
    Match { block_id: None, block_num: None, id: id.to_string(), kind: MatchKind::Pending }
}
