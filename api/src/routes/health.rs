//! `/healthz`, `/readyz` and the admin port's `/spare`: probes for orchestrators and load balancers.

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use axum::response::Response;
use dgt_api_types::Health;

use crate::envelope;
use crate::error::{ApiError, ApiResult, ErrorKind};
use crate::login::Anonymous;
use crate::shared::ApiContext;

/// `GET /healthz`: 200 as long as the process responds.
pub(crate) async fn alive() -> Response {
    envelope::ok(&Health { status: "ok".to_owned() })
}

/// `GET /readyz`: 200 if a write to this node can be committed, otherwise 503 with the reason. Reads work in both cases.
pub(crate) async fn ready(
    State(shared): State<Arc<ApiContext>>,
    anonymous: Option<Extension<Anonymous>>,
) -> ApiResult {
    match shared.api.status.status().not_ready() {
        None => Ok(envelope::ok(&Health { status: "ready".to_owned() })),
        // A reason may name validators, sources and files.
        Some(_) if anonymous.is_some() => Err(ApiError::not_ready("`dgt status` says why")),
        Some(reason) => Err(ApiError::not_ready(reason)),
    }
}

/// `GET /spare`: 200 if the node is ready and the network would keep its quorum without it.
pub(crate) async fn spare(State(shared): State<Arc<ApiContext>>) -> ApiResult {
    let status = shared.api.status.status();
    if let Some(reason) = status.not_ready() {
        return Err(ApiError::not_ready(reason));
    }
    if status.following.is_some() || status.may_fail.is_some_and(|count| count > 0) {
        return Ok(envelope::ok(&Health { status: "spare".to_owned() }));
    }
    let reason = format!(
        "the network cannot spare a validator now: {} can vote, and one more failure may end the quorum. \
         `dgt peer list` shows the others",
        status.voting
    );
    Err(ApiError::with_reason(ErrorKind::AdminConflict, reason))
}
