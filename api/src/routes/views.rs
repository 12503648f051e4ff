//! `/views`: the timeline of the newest views, as this node observed it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::State;
use ledger_types::BlockId;
use serde::Serialize;

use crate::call::Call;
use crate::envelope::Envelope;
use crate::error::ApiResult;
use crate::metrics::ViewRecord;
use crate::shared::ApiContext;

const DEFAULT_VIEWS: usize = 32;

/// `GET /views?limit=`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let request = call.query.page(&shared.limits)?.bounded(DEFAULT_VIEWS, usize::MAX);
    shared
        .heavy(move |shared| {
            let views = shared.api.metrics.pipeline().views().newest(request.items, ViewShape::of);
            Ok(Envelope::data(views).link(call.link(&[])).ok())
        })
        .await
}

/// The timeline of a view. Times are relative to the arrival of the proposal, or of the first vote if no proposal
/// arrived.
#[derive(Serialize)]
pub(crate) struct ViewShape {
    block_id: Option<BlockId>,
    block_num: Option<String>,
    certified_ms: Option<f64>,
    epoch: String,
    final_ms: Option<f64>,
    leader: String,
    notarized_ms: Option<f64>,
    nullified_ms: Option<f64>,
    outcome: &'static str,
    view: String,
    votes: BTreeMap<String, [Option<f64>; 3]>,
}

impl ViewShape {
    /// Returns `None` if this node saw neither the proposal nor a vote, for example because it fetched the block later.
    pub(crate) fn of(record: &ViewRecord) -> Option<Self> {
        let began = record.began()?;
        let ms = |at: Option<Instant>| at.map(|at| milliseconds(at.duration_since(began)));
        Some(Self {
            block_id: record.block.map(|(_, id)| id),
            block_num: record.block.map(|(height, _)| height.to_string()),
            certified_ms: ms(record.certified),
            epoch: record.epoch.to_string(),
            final_ms: ms(record.finalized),
            leader: record.leader.to_string(),
            notarized_ms: ms(record.notarized),
            nullified_ms: ms(record.nullified),
            outcome: match record {
                ViewRecord { finalized: Some(_), .. } => "FINAL",
                ViewRecord { nullified: Some(_), .. } => "NULLIFIED",
                ViewRecord { notarized: Some(_), .. } => "NOTARIZED",
                _ => "OPEN",
            },
            view: record.view.to_string(),
            votes: record.votes.iter().map(|(signer, votes)| (signer.to_string(), votes.map(ms))).collect(),
        })
    }
}

/// Converts a duration to milliseconds. The fraction is kept, because many votes arrive within one millisecond.
pub(crate) fn milliseconds(time: Duration) -> f64 {
    time.as_micros() as f64 / 1_000.0
}
