//! `/views`: the timeline of the newest views, as this node observed it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::State;
use dgt_api_types::{U64, View, ViewOutcome};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::metrics::ViewRecord;
use crate::reading::shared::ApiContext;

const DEFAULT_VIEWS: usize = 32;

/// `GET /views?limit=`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let request = call.query.page(&shared.limits)?.bounded(DEFAULT_VIEWS, usize::MAX);
    shared
        .heavy(move |shared| {
            let views = shared.api.metrics.pipeline().views().newest(request.items, view_shape);
            Ok(envelope::answer(views, &call))
        })
        .await
}

/// Returns `None` if this node saw neither the proposal nor a vote, for example because it fetched the block later.
pub(crate) fn view_shape(record: &ViewRecord) -> Option<View> {
    let began = record.began()?;
    let ms = |at: Option<Instant>| at.map(|at| milliseconds(at.duration_since(began)));
    Some(View {
        arbitrators: record.arbitrators.iter().map(ToString::to_string).collect(),
        block_id: record.block.map(|(_, id)| id),
        block_num: record.block.map(|(height, _)| U64(height)),
        certified_ms: ms(record.certified),
        epoch: U64(record.epoch),
        final_ms: ms(record.finalized),
        leader: record.leader.to_string(),
        notarized_ms: ms(record.notarized),
        nullified_ms: ms(record.nullified),
        outcome: match record {
            ViewRecord { finalized: Some(_), .. } => ViewOutcome::Final,
            ViewRecord { nullified: Some(_), .. } => ViewOutcome::Nullified,
            ViewRecord { notarized: Some(_), .. } => ViewOutcome::Notarized,
            _ => ViewOutcome::Open,
        },
        view: U64(record.view),
        votes: record.votes.iter().map(|(signer, votes)| (signer.to_string(), votes.map(ms))).collect(),
    })
}

/// Converts a duration to milliseconds. The fraction is kept, because many votes arrive within one millisecond.
pub(crate) fn milliseconds(time: Duration) -> f64 {
    time.as_micros() as f64 / 1_000.0
}
