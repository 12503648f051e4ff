//! `/speed`: the throughput and the latency of the last minutes, as this node observed them.

use std::sync::Arc;

use axum::extract::State;
use serde_json::json;

use crate::call::Call;
use crate::envelope::Envelope;
use crate::error::ApiResult;
use crate::metrics::{INTERVAL_SECONDS, SpeedSample};
use crate::routes::views::milliseconds;
use crate::shared::ApiContext;

/// `GET /speed`.
pub(crate) async fn recent(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let shape = |sample: SpeedSample| {
        let mean = sample.total.checked_div(sample.timed_blocks);
        json!({
            "longest_ms": mean.map(|_| milliseconds(sample.longest)),
            "mean_ms": mean.map(milliseconds),
            "transactions": sample.transactions,
        })
    };
    let intervals = Vec::from_iter(shared.api.metrics.pipeline().speed().into_iter().map(shape));
    let data = json!({"interval_seconds": INTERVAL_SECONDS, "intervals": intervals});
    Ok(Envelope::data(data).link(call.link(&[])).ok())
}
