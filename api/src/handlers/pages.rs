//! The routes for browsers: `/dashboard/`, `/docs`, and the redirect from `/`.

use std::sync::Arc;

use axum::extract::State;
use axum::http::header::{
    ACCEPT, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, LOCATION, REFERRER_POLICY, VARY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Extension, Router};
use dashboard::WebFile;

use super::json_writes::with_advice;
use crate::http::caching::Caching;
use crate::http::error::not_found;
use crate::reading::shared::ApiContext;

/// The URLs of the dashboard's assets change with their content. Debug builds require revalidation because they read
/// the files from disk, where they may change.
const ASSETS: Caching = if cfg!(debug_assertions) { Caching::Revalidated } else { Caching::Immutable };

/// `GET /docs`. The page renders `/openapi.json`.
pub(crate) async fn docs() -> Response {
    built_in("text/html; charset=utf-8", include_bytes!("docs/page.html")).await
}

/// The style and the script of `/docs`.
pub fn docs_assets<S: Clone + Send + Sync + 'static>() -> Router<S> {
    Router::new()
        .route("/docs/page.css", get(|| built_in("text/css; charset=utf-8", include_bytes!("docs/page.css"))))
        .route(
            "/docs/page.js",
            get(|| built_in("text/javascript; charset=utf-8", include_bytes!("docs/page.js"))),
        )
}

pub(crate) fn routes(with_dashboard: bool) -> Router<Arc<ApiContext>> {
    let docs = docs_assets();
    if !with_dashboard {
        return docs;
    }
    let file = |uri: Uri| serve(uri.path().strip_prefix("/dashboard/").and_then(dashboard::file), ASSETS);
    docs.route("/dashboard", get(|| async { redirect("dashboard/") }))
        .route("/dashboard/", get(|| serve(dashboard::index(), Caching::Revalidated)))
        .route("/dashboard/{*file}", get(file))
}

/// Handles paths without a route. A browser that requests `/` is redirected to the dashboard, or to `/docs` if the
/// dashboard is turned off.
pub(crate) async fn elsewhere(
    State(shared): State<Arc<ApiContext>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
) -> Response {
    let takes_pages = |accept: &HeaderValue| accept.to_str().is_ok_and(|accept| accept.contains("text/html"));
    let is_browser = headers.get_all(ACCEPT).iter().any(takes_pages);
    if uri.path() != "/" || ![Method::GET, Method::HEAD].contains(&method) || !is_browser {
        return with_advice(not_found().await, &method, &uri, &headers);
    }
    ([(VARY, "accept")], redirect(if shared.limits.dashboard { "dashboard/" } else { "docs" }))
        .into_response()
}

/// Redirects to `location`, which must be a relative URL, because a proxy may have stripped a prefix from the request
/// path.
fn redirect(location: &'static str) -> Response {
    (StatusCode::FOUND, [(LOCATION, location)]).into_response()
}

/// Serves a file that is part of the program, with the headers that protect a page.
pub async fn built_in(media_type: &'static str, content: &'static [u8]) -> Response {
    serve(Some(WebFile { media_type, content: content.into() }), Caching::Revalidated).await
}

async fn serve(file: Option<WebFile>, caching: Caching) -> Response {
    let Some(file) = file else { return not_found().await.into_response() };
    let headers = [
        (CONTENT_TYPE, file.media_type),
        (CONTENT_SECURITY_POLICY, dashboard::POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (REFERRER_POLICY, "no-referrer"),
    ];
    (headers, Extension(caching), file.content).into_response()
}
