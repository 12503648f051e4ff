//! `/healthz`, `/readyz` and the admin port's `/spare`: probes for orchestrators and load balancers.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Extension;
use axum::extract::{Request, State};
use axum::http::HeaderValue;
use axum::middleware::Next;
use axum::response::Response;
use dgt_api_types::{Health, READY_HEADER};
use ledger_types::Quorum;

use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::node::clients::Anonymous;
use crate::reading::shared::ApiContext;

/// How long `/spare` waits for the other validators to show that they vote. The commands wait 5 s for the answer.
const SPARE_PATIENCE: Duration = Duration::from_secs(4);
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// `GET /healthz`: 200 as long as the process responds.
pub(crate) async fn alive() -> Response {
    envelope::ok(&Health { status: "ok".to_owned() })
}

/// `GET /readyz`: 200 if a write to this node can be committed, otherwise 503 with the reason.
pub(crate) async fn ready(
    State(shared): State<Arc<ApiContext>>,
    anonymous: Option<Extension<Anonymous>>,
) -> ApiResult {
    match shared.readiness.judge() {
        None => Ok(envelope::ok(&Health { status: "ready".to_owned() })),
        // A reason may name validators, sources and files.
        Some(_) if anonymous.is_some() => Err(ApiError::not_ready("run `dgt status` for the reason")),
        Some(reason) => Err(ApiError::not_ready(&reason)),
    }
}

/// Marks the answers of a node that is not ready. Some reads still succeed, so a client would not know to look elsewhere.
pub(crate) async fn mark_unready(
    State(shared): State<Arc<ApiContext>>,
    request: Request,
    next: Next,
) -> Response {
    let mut response = next.run(request).await;
    if !shared.readiness.is_ready().await {
        response.headers_mut().insert(READY_HEADER, HeaderValue::from_static("false"));
    }
    response
}

/// `GET /spare`: 200 if the node is ready and the network would keep its quorum without it. The status gives a
/// validator some seconds before it stops counting it. A wrong yes stops the network, so this also waits for proof.
pub(crate) async fn spare(State(shared): State<Arc<ApiContext>>) -> ApiResult {
    let (source, asked) = (&shared.api.status, Instant::now());
    let height = source.status().final_height;
    loop {
        let status = source.status();
        if let Some(reason) = status.not_ready() {
            return Err(ApiError::not_ready(reason));
        }
        // `may_fail` is the worst case. With several clusters, this node may be spared although another may not.
        let quorum = Quorum::of(&shared.api.description.epochs.current().topology);
        if status.following.is_none() && !quorum.is_met_by(status.voting_peers()) {
            let voting = status.voting;
            return Err(cannot_spare(&format!(
                "{voting} can vote, and without this node the others are no quorum"
            )));
        }
        match source.why_needed(asked, height) {
            None => return Ok(envelope::ok(&Health { status: "spare".to_owned() })),
            Some(why) if asked.elapsed() >= SPARE_PATIENCE => return Err(cannot_spare(&why)),
            Some(_) => tokio::time::sleep(LOOK_EVERY).await,
        }
    }
}

fn cannot_spare(why: &str) -> ApiError {
    let reason = format!(
        "the network cannot spare a validator now: {why}. `dgt peer list` shows the other validators"
    );
    ApiError::with_reason(ErrorKind::AdminConflict, reason)
}
