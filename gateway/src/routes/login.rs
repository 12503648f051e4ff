//! The layer that finds each request's caller, before the body is read.

use std::sync::Arc;

use api::gateway::is_confidential;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use super::shared::Shared;
use super::write_head::Resource;
use crate::directory::ListedCaller;
use crate::error::GatewayError;

/// Adds the caller to the request, or refuses the request.
pub(super) async fn require(State(shared): State<Arc<Shared>>, mut request: Request, next: Next) -> Response {
    match caller_of(&shared, &mut request).await {
        Ok(caller) => {
            request.extensions_mut().insert(caller);
            next.run(request).await
        }
        Err(error) if Resource::at(request.uri().path()).is_some() => error.into_outcome(),
        Err(error) => error.into_response(),
    }
}

async fn caller_of(shared: &Shared, request: &mut Request) -> Result<Arc<ListedCaller>, GatewayError> {
    // The start refuses such an address, but a firewall's rule can lead other machines to a port on loopback.
    if !shared.accepts_plain_http && !is_confidential(request) {
        return Err(GatewayError::Denied(
            "other machines must use TLS; set tls_certificate and tls_key".to_owned(),
        ));
    }
    let token = shared.login.admit(request).await?;
    Ok(shared.directory.caller(&token)?)
}
