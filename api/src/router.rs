//! The routes and their handlers.

use std::sync::Arc;

use axum::middleware::from_fn_with_state;
use axum::routing::{get, post};
use axum::{Extension, Router};
use tower_http::CompressionLevel;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::compression::CompressionLayer;

use crate::limits::ApiLimits;
use crate::login::{self, ClientDirectory, Login};
use crate::routes::{
    batches, blocks, certificates, containers, dag, dec, docs, events, families, find, health, history,
    legacy, live, metrics, network, pages, private, proofs, receipts, rejections, revisions, runs,
    simulation, snapshots, speed, sql, state, status, statuses, subscriptions, transactions, views,
};
use crate::shared::{ApiContext, ApiState};
use crate::{after, answers, error};

/// Builds the router for a node's API. Every GET route also supports HEAD. With `clients`, some or all requests need a
/// login.
pub fn router(state: ApiState, limits: ApiLimits, clients: Option<Arc<dyn ClientDirectory>>) -> Router {
    let cors = limits.cors.layer(clients.is_some());
    let login = clients.map(|clients| Arc::new(Login::new(clients, &limits.cors)));
    let shared = Arc::new(ApiContext::new(state, limits));
    let router = sawtooth_routes()
        .merge(own_routes())
        .nest("/legacy", sawtooth_routes().route("/gates", get(legacy::gates)))
        .route_layer(from_fn_with_state(Arc::clone(&shared), after::wait))
        .merge(pages::routes(shared.limits.dashboard))
        .fallback(pages::elsewhere)
        .method_not_allowed_fallback(error::not_allowed)
        .with_state(Arc::clone(&shared))
        .layer(from_fn_with_state(Arc::clone(&shared), answers::hold))
        .layer(CompressionLayer::new().quality(CompressionLevel::Fastest))
        .layer(CatchPanicLayer::custom(error::of_panic));
    // Routes go above this point. Only CORS is outside, because browsers send no token with a preflight.
    let router = match login {
        Some(login) => router.layer(from_fn_with_state(login, login::require)),
        None => router,
    };
    let router = match cors {
        Some(cors) => router.layer(cors),
        None => router,
    };
    router.layer(from_fn_with_state(shared, metrics::count))
}

/// The routes of Sawtooth 1.x.
fn sawtooth_routes() -> Router<Arc<ApiContext>> {
    Router::new()
        .route("/batches", get(batches::list).post(batches::submit))
        .route("/batches/{id}", get(batches::fetch))
        .route("/batch_statuses", get(statuses::by_query).post(statuses::by_body))
        .route("/state", get(state::list))
        .route("/state/{address}", get(state::fetch))
        .route("/blocks", get(blocks::list))
        .route("/blocks/{id}", get(blocks::fetch))
        .route("/transactions", get(transactions::list))
        .route("/transactions/{id}", get(transactions::fetch))
        .route("/receipts", get(receipts::by_query).post(receipts::by_body))
        .route("/peers", get(status::peers))
        .route("/status", get(status::status))
        .route("/subscriptions", get(subscriptions::upgrade))
}

/// The routes that Sawtooth does not have.
fn own_routes() -> Router<Arc<ApiContext>> {
    Router::new()
        .route("/network", get(history::network))
        .route("/topology", get(network::topology))
        .route("/gates", get(network::gates))
        .route("/tx_families", get(families::list))
        .route("/simulate", post(simulation::simulate))
        .route("/dag", get(dag::list))
        .route("/dag/{id}", get(dag::fetch))
        .route("/graph", get(dag::graph))
        .route("/containers", get(containers::list))
        .route("/containers/{name}", get(containers::fetch))
        .route("/containers/{name}/rows", get(containers::rows))
        .route("/private/batches", post(private::submit))
        .route("/private/bodies", post(private::bodies))
        .route("/private/reports", post(private::reports))
        .route("/dec", get(dec::coin))
        .route("/dec/accounts", get(dec::accounts))
        .route("/dec/accounts/{account}", get(dec::account))
        .route("/dec/accounts/{account}/history", get(dec::history))
        .route("/dec/aliases", get(dec::aliases))
        .route("/outcomes", get(receipts::outcomes))
        .route("/blocks/{id}/certificate", get(certificates::of_block))
        .route("/votes", get(certificates::by_height))
        .route("/transactions/{id}/proof", get(proofs::of_transaction))
        .route("/receipts/{id}/proof", get(proofs::of_receipt))
        .route("/runs/{height}", get(runs::fetch))
        .route("/snapshot", get(snapshots::manifest))
        .route("/snapshot/{height}/{path}", get(snapshots::state_chunk))
        .route("/ids/{height}", get(snapshots::id_chunk))
        .route("/blocks/{id}/rejections", get(rejections::of_block))
        .route("/state/{address}/history", get(revisions::list))
        .route("/query", post(sql::select))
        .route("/find", get(find::by_prefix))
        .route("/speed", get(speed::recent))
        .route("/views", get(views::list))
        .route("/live", get(live::stream).layer(Extension(live::LiveChannel::default())))
        .route("/events", get(events::stream))
        .route("/healthz", get(health::alive))
        .route("/readyz", get(health::ready))
        .route("/metrics", get(metrics::scrape))
        .route("/openapi.json", get(docs::openapi))
}
