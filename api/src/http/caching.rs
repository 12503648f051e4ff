//! Decides what caches may do with an answer. Nothing else writes `Cache-Control`, so a route that says nothing, an error
//! and a refusal are never kept.

use axum::extract::Request;
use axum::http::header::{AUTHORIZATION, CACHE_CONTROL, HeaderValue};
use axum::middleware::Next;
use axum::response::Response;

/// A route allows caches to keep an answer by adding this to the answer's extensions.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Caching {
    /// The client's own cache may keep it, and must ask the node before each use.
    RevalidatedByClient,
    /// Any cache may keep it, and must ask the node before each use.
    Revalidated,
    /// Its URL will never have another content.
    Immutable,
}

/// The outermost layer of a port.
pub(crate) async fn label(request: Request, next: Next) -> Response {
    // A shared cache would give this answer to clients without a token.
    let has_token = request.headers().contains_key(AUTHORIZATION);
    let mut response = next.run(request).await;
    let directives = match response.extensions().get::<Caching>() {
        None => "no-store",
        Some(Caching::Revalidated) if !has_token => "no-cache",
        Some(Caching::Revalidated | Caching::RevalidatedByClient) => "private, no-cache",
        Some(Caching::Immutable) if has_token => "private, max-age=31536000, immutable",
        Some(Caching::Immutable) => "public, max-age=31536000, immutable",
    };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(directives));
    response
}
