//! `/speed`: the throughput and the latency of the last minutes, as this node observed them.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Interval, Speed};

use crate::handlers::views::milliseconds;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::metrics::{INTERVAL_SECONDS, SpeedSample};
use crate::reading::shared::ApiContext;

/// `GET /speed`.
pub(crate) async fn recent(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let shape = |sample: SpeedSample| {
        let mean = sample.total.checked_div(sample.timed_blocks);
        Interval {
            longest_ms: mean.map(|_| milliseconds(sample.longest)),
            mean_ms: mean.map(milliseconds),
            transactions: sample.transactions,
        }
    };
    let intervals = Vec::from_iter(shared.api.metrics.pipeline().speed().into_iter().map(shape));
    let data = Speed { interval_seconds: INTERVAL_SECONDS, intervals };
    Ok(envelope::answer(data, &call))
}
