//! What all requests share.

use std::sync::Arc;

use api::gateway::{TokenLogin, query_parameters};
use axum::Extension;
use axum::extract::Request;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use dgt_client::proof::Anchor;
use ledger_types::NetworkId;
use serde_json::Value;

use crate::capacity::{Capacity, Lane, Slot};
use crate::directory::{Directory, ListedCaller};
use crate::error::GatewayError;
use crate::metrics::Metrics;
use crate::readiness::Readiness;

/// Verifies a node's response that contains a proof, and returns the statement that it proves. The command line supplies
/// the function of `dgt verify-proof`, so that both give the same verdict in the same words.
pub type ProofChecker = fn(&mut Anchor, &Value) -> anyhow::Result<Value>;

pub(crate) struct Shared {
    pub(crate) login: TokenLogin,
    pub(crate) directory: Arc<Directory>,
    pub(crate) accepts_plain_http: bool,
    pub(crate) capacity: Capacity,
    pub(crate) readiness: Readiness,
    pub(crate) metrics: Metrics,
    /// The member's network file.
    pub(crate) anchor: Anchor,
    pub(crate) accept_unvoted: Option<NetworkId>,
    pub(crate) checker: ProofChecker,
}

impl Shared {
    /// Reads the body of a caller's request, and waits for a thread of the lane.
    pub(super) async fn admit(
        &self,
        lane: Lane,
        listed: &ListedCaller,
        request: Request,
    ) -> Result<(Slot, Bytes), GatewayError> {
        let (parts, body) = request.into_parts();
        self.capacity.admit(lane, (&listed.caller.name, &listed.quota), &parts.headers, body).await
    }
}

/// Fails if the request has a query parameter that is not among the `accepted` ones.
pub(super) fn check_parameters(request: &Request, accepted: &[String]) -> Result<(), GatewayError> {
    let mut names = query_parameters(request).into_iter().map(|(name, _)| name);
    let Some(name) = names.find(|name| !name.is_empty() && !accepted.contains(name)) else { return Ok(()) };
    Err(GatewayError::Invalid(format!("{:.200} has no parameter `{name:.64}`", request.uri().path())))
}

/// Marks the response to a request that was [admitted](Shared::admit), so that its connection can be kept.
#[derive(Clone, Copy)]
pub(super) struct BodyRead;

impl BodyRead {
    pub(super) fn mark(response: Response) -> Response {
        (Extension(Self), response).into_response()
    }
}
