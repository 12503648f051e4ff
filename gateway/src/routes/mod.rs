//! The gateway's routes, and the layers around them.

mod login;
mod me;
mod openapi;
mod probes;
mod relay;
mod request_id;
mod shared;
mod verify;
mod write_head;
mod writing;

use std::sync::Arc;

use api::gateway::{
    AuditNote, LOG_IS_FULL, audit_category, built_in, check_write, docs_assets, observed, relayed_routes,
    screen_request,
};
use api::{AuditCategory, AuditSink};
use axum::Router;
use axum::body::HttpBody as _;
use axum::extract::{Request, State};
use axum::http::Method;
use axum::http::header::{CONNECTION, HeaderValue};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};

pub use self::shared::ProofChecker;
pub(crate) use self::shared::Shared;
use self::write_head::Resource;
use crate::error::GatewayError;

pub(crate) fn router(shared: Arc<Shared>, audit: Arc<dyn AuditSink>) -> Router {
    let mut guarded = Router::new()
        .route("/me", get(me::describe))
        .route("/verify", post(verify::verify))
        .route("/metrics", get(probes::metrics));
    for resource in Resource::ALL {
        guarded = guarded.route(resource.path(), writing::route(resource));
    }
    for route in relayed_routes() {
        guarded = guarded.route(route.path, relay::route(&route));
    }
    // Only these are open, and they reveal nothing about the callers or the ledger.
    let open = docs_assets()
        .route("/docs", get(|| built_in("text/html; charset=utf-8", include_bytes!("docs.html"))))
        .route("/openapi.json", get(openapi::serve))
        .route("/healthz", get(probes::alive))
        .route("/readyz", get(probes::ready));
    let router = guarded
        .route_layer(from_fn_with_state(Arc::clone(&shared), login::require))
        .merge(open)
        .fallback(async || GatewayError::NoRoute)
        .method_not_allowed_fallback(async || GatewayError::WrongMethod)
        .with_state(Arc::clone(&shared))
        .layer(from_fn_with_state(Arc::clone(&audit), guard_audit_log))
        .layer(from_fn(close_after_unread_body))
        .layer(from_fn_with_state(shared, count));
    observed(router, category_of, audit)
}

fn category_of(request: &Request) -> Option<AuditCategory> {
    let changes = matches!(*request.method(), Method::PUT | Method::DELETE);
    if changes && Resource::at(request.uri().path()).is_some() {
        return Some(AuditCategory::Write);
    }
    // A node's writes are refused here before the login, so anybody could fill the log with them.
    audit_category(request).filter(|category| *category != AuditCategory::Write)
}

/// Refuses what a full audit log could not record. As at a node, a caller can still look up and stop a key or an id.
/// A stop is only marked here, and [`writing`] rations it once the caller is known.
async fn guard_audit_log(State(sink): State<Arc<dyn AuditSink>>, request: Request, next: Next) -> Response {
    let has_outcome = Resource::at(request.uri().path()).is_some();
    let is_stop = has_outcome && request.method() == Method::DELETE;
    let is_lookup = has_outcome && !is_stop && request.method() != Method::PUT;
    let passes = is_lookup
        || (screen_request(sink.as_ref(), category_of, &request).is_ok()
            && (is_stop || check_write(&AuditNote::of(request.extensions())).is_ok()));
    if passes {
        return next.run(request).await;
    }
    let refusal = GatewayError::NotReady(LOG_IS_FULL);
    if has_outcome { refusal.into_outcome() } else { refusal.into_response() }
}

async fn count(State(shared): State<Arc<Shared>>, request: Request, next: Next) -> Response {
    shared.metrics.requests.count(request, next).await
}

/// A connection with an unread body may be closed. Unless the caller is told, it would send its next request there.
async fn close_after_unread_body(request: Request, next: Next) -> Response {
    let has_body = !request.body().is_end_stream();
    let mut response = next.run(request).await;
    if has_body && response.extensions().get::<shared::BodyRead>().is_none() {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    response
}
