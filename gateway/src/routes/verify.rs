//! `POST /verify`: checks a proof against the member's own network file, so that the caller need not trust the node.

use std::sync::Arc;

use api::gateway::json_response;
use axum::Extension;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use dgt::reason::reason;
use dgt_client::proof::{Anchor, ProofError};
use serde_json::{Value, json};

use super::shared::{BodyRead, Shared, check_parameters};
use crate::body::text_of;
use crate::caller::Caller;
use crate::capacity::Lane;
use crate::directory::ListedCaller;
use crate::error::GatewayError;

pub(super) async fn verify(
    State(shared): State<Arc<Shared>>,
    Extension(listed): Extension<Arc<ListedCaller>>,
    request: Request,
) -> Result<Response, GatewayError> {
    check_parameters(&request, &[])?;
    let headers = request.headers().clone();
    let (slot, body) = shared.admit(Lane::Proofs, &listed, request).await?;
    let parts = (Arc::clone(&shared), Arc::clone(&listed), body.clone());
    let first = move || {
        let (shared, listed, body) = parts;
        checked(&shared, &listed.caller, shared.anchor.clone(), &body)
    };
    let mut verdict = slot.run(first).await?;
    // A proof lists only so many changes of the committee. The history is verified too, so any node may supply it.
    if matches!(&verdict, Ok(Err(error)) if lacks_epoch(error)) {
        // All callers share the few threads for proofs, so those must never wait for a node.
        let mut request = Request::new(Body::from(body));
        *request.headers_mut() = headers;
        let (slot, body) = shared.admit(Lane::Reads, &listed, request).await?;
        let second = move || {
            // A node that is behind would make a valid proof look invalid.
            let history = listed.caller.client.fresh().history(shared.anchor.network_id());
            let history = history.map_err(|error| GatewayError::NoNode(error.to_string()))?;
            checked(&shared, &listed.caller, history.anchor, &body)
        };
        verdict = slot.run(second).await?;
    }
    let statement =
        verdict.and_then(|verdict| verdict.map_err(|error| GatewayError::ProofInvalid(reason(&error))));
    let response = statement.map(|data| json_response(StatusCode::OK, &json!({"data": data})));
    Ok(BodyRead::mark(response.into_response()))
}

/// The checker's verdict, unless the body is no proof at all.
fn checked(
    shared: &Shared,
    caller: &Caller,
    mut anchor: Anchor,
    body: &[u8],
) -> Result<anyhow::Result<Value>, GatewayError> {
    let text = text_of(body).map_err(|error| GatewayError::Invalid(error.to_string()))?;
    let _reservation = caller.values.for_json(body)?;
    let document: Value = serde_json::from_str(text)
        .map_err(|error| GatewayError::Invalid(format!("the body is not JSON: {error}")))?;
    if !document["data"].is_object() {
        return Err(GatewayError::Invalid(
            "the body must be a node's response with a proof in `data`".to_owned(),
        ));
    }
    if let Some(confirmed) = shared.accept_unvoted {
        anchor.accept_unvoted(confirmed);
    }
    Ok((shared.checker)(&mut anchor, &document))
}

fn lacks_epoch(error: &anyhow::Error) -> bool {
    match error.downcast_ref() {
        Some(ProofError::MissingEpoch { .. }) => true,
        Some(ProofError::Epoch { cause, .. }) => matches!(**cause, ProofError::MissingEpoch { .. }),
        _ => false,
    }
}
