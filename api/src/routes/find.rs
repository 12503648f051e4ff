//! `/find`: looks up blocks, batches and transactions by id prefix.

use std::sync::Arc;

use axum::extract::State;
use ledger::Reader;
use ledger::reader::{IdPrefix, ItemId, ReadError};
use ledger_types::{BatchId, BlockId};
use serde::Serialize;

use crate::call::Call;
use crate::envelope::Envelope;
use crate::error::{ApiResult, ErrorKind};
use crate::shared::ApiContext;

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
            let decided = decided.into_iter().map(|(item, height)| MatchShape::decided(reader, item, height));
            let matches = decided.chain(pending.iter().map(MatchShape::pending).map(Ok)).take(MATCHES);
            Ok(Envelope::data(matches.collect::<Result<Vec<_>, _>>()?).link(call.link(&[])).ok())
        })
        .await
}

#[derive(Serialize)]
struct MatchShape {
    block_id: Option<BlockId>,
    block_num: Option<String>,
    id: String,
    kind: &'static str,
}

impl MatchShape {
    fn decided(reader: &Reader, item: ItemId, height: u64) -> Result<Self, ReadError> {
        let (kind, id) = match item {
            ItemId::Block(id) => ("block", id.to_string()),
            ItemId::Batch(id) => ("batch", id.to_string()),
            ItemId::Transaction(id) => ("transaction", id.to_string()),
            ItemId::Rejected(id) => ("rejected", id.to_string()),
        };
        Ok(Self { block_id: reader.block_id(height)?, block_num: Some(height.to_string()), id, kind })
    }

    fn pending(id: &BatchId) -> Self {
        Self { block_id: None, block_num: None, id: id.to_string(), kind: "pending" }
    }
}
