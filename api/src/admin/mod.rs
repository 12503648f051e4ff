//! The admin port. Health checks and metrics are open to everyone; each of the other routes requires an operator role.

mod access;
mod backups;
mod context;
mod log;
mod operators;
mod private;
mod services;
mod sql;

pub use services::{
    AdminError, AdminServices, BackupOptions, BackupStore, CreatedBackup, LogLevels, OperatorStore,
};

use std::sync::Arc;

use axum::Router;
use axum::middleware::from_fn_with_state;
use axum::routing::{delete, get, post, put};
use dgt_api_types::OperatorRole;
use tower_http::catch_panic::CatchPanicLayer;

use crate::handlers::{health, metrics};
use crate::http::error;
use crate::http::limits::ApiLimits;
use crate::reading::shared::{ApiContext, ApiState};
use context::AdminContext;

/// The size limit of a request body.
const BODY_BYTES: usize = 4096;

pub fn admin_router(state: ApiState, services: AdminServices) -> Router {
    use OperatorRole::{Admin, Backup, View};
    let routes = [
        (View, "/log", get(log::show)),
        (View, "/operators", get(operators::list)),
        (View, "/backups", get(backups::list)),
        (View, "/backup_progress", get(backups::progress)),
        (Backup, "/backups", post(backups::create)),
        (Backup, "/backups/{name}", delete(backups::delete)),
        (Backup, "/backups/{name}/{file}", get(backups::part)),
        (Admin, "/log", put(log::replace)),
        (Admin, "/operators", post(operators::add)),
        (Admin, "/operators/{name}", delete(operators::remove)),
        (Admin, "/private/accepted", put(private::accept)),
        (Admin, "/private/purge", post(private::purge)),
        (Admin, "/query/reindex", post(sql::reindex)),
    ];
    let limits = ApiLimits { body_bytes: BODY_BYTES, bodies_bytes: 64 * BODY_BYTES, ..ApiLimits::default() };
    let admin = AdminContext { shared: Arc::new(ApiContext::new(state, limits)), services };
    let mut router = Router::new()
        .route("/metrics", get(metrics::scrape))
        .route("/healthz", get(health::alive))
        .route("/readyz", get(health::ready))
        .route("/spare", get(health::spare))
        .with_state(Arc::clone(&admin.shared));
    for (role, path, handler) in routes {
        let guard = from_fn_with_state((admin.clone(), role), access::require);
        router = router.route(path, handler.route_layer(guard));
    }
    router
        .with_state(admin)
        .fallback(error::not_found)
        .method_not_allowed_fallback(error::not_allowed)
        .layer(CatchPanicLayer::custom(error::of_panic))
}
