//! Serves the table of routes, and puts the layers around it.

mod after;
mod answers;
mod audit_guard;
mod chosen_block;
mod position;
mod unknown_parameters;

use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::middleware::from_fn_with_state;
use tower_http::CompressionLevel;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::compression::CompressionLayer;

use self::chosen_block::Chooser;
use crate::handlers::{health, json_writes, metrics, pages};
use crate::http::audit::{self, AuditCategory, AuditSink, AuditedPort};
use crate::http::error;
use crate::http::limits::ApiLimits;
use crate::login::{self, Login};
use crate::node::clients::ClientDirectory;
use crate::reading::shared::{ApiContext, ApiState};
use crate::route_table;
use crate::route_types::Parameter;

/// Builds the router for a node's API. Every GET route also supports HEAD. With `clients`, some or all requests need a
/// login.
pub fn router(state: ApiState, limits: ApiLimits, clients: Option<Arc<dyn ClientDirectory>>) -> Router {
    let cors = limits.cors.layer();
    let login = clients.map(|clients| Arc::new(Login::new(clients, &limits.cors)));
    let shared = Arc::new(ApiContext::new(state, limits));
    let (mut router, mut legacy) = (Router::new(), Router::new());
    let positions = Arc::new(position::Positions::new(Arc::clone(&shared)));
    for route in route_table::routes() {
        let refuses_unknown = route.refuses_unknown_parameters();
        let accepted = unknown_parameters::accepted_by(&route);
        let (mut handler, parameters) = (route.handler, route.parameters);
        let chooser = Chooser {
            shared: Arc::clone(&shared),
            positions: Arc::clone(&positions),
            parameters,
            hides_cause: false,
        };
        if parameters.iter().any(Parameter::chooses_block) {
            handler = handler.route_layer(from_fn_with_state(chooser, chosen_block::resolve));
        } else if route.path == "/usage" {
            // This handler reports an unsettled period instead of refusing it.
            handler = handler.route_layer(axum::Extension(chooser.into_settler()));
        }
        if route.terms.waits || parameters.contains(&Parameter::After) {
            handler = handler.route_layer(from_fn_with_state(Arc::clone(&shared), after::wait));
        }
        if refuses_unknown {
            handler = handler.route_layer(from_fn_with_state(accepted, unknown_parameters::refuse));
        }
        if route.is_of_sawtooth {
            legacy = legacy.route(route.path, handler.clone());
        }
        router = router.route(route.path, handler);
    }
    let router = router
        .nest("/legacy", legacy)
        .merge(pages::routes(shared.limits.dashboard))
        .fallback(pages::elsewhere)
        .method_not_allowed_fallback(json_writes::not_allowed)
        .with_state(Arc::clone(&shared))
        .layer(from_fn_with_state(Arc::clone(&shared), answers::hold))
        .layer(from_fn_with_state(positions, position::keep))
        .layer(CompressionLayer::new().quality(CompressionLevel::Fastest))
        .layer(CatchPanicLayer::custom(error::of_panic));
    // Routes go above this point. CORS is outside the login, because browsers send no token with a preflight.
    let router = match login {
        Some(login) => router.layer(from_fn_with_state(login, login::require)),
        None => router,
    };
    let router = match cors {
        Some(cors) => router.layer(cors),
        None => router,
    };
    router
        .layer(from_fn_with_state(Arc::clone(&shared), health::mark_unready))
        .layer(from_fn_with_state(shared, metrics::count))
}

/// Reports a router's requests to the audit log.
pub fn audited(router: Router, port: AuditedPort, sink: Arc<dyn AuditSink>) -> Router {
    let category_of: fn(&Request) -> _ = match port {
        AuditedPort::Rest => route_table::audit_category,
        // This port serves the same health checks and metrics, and one check of its own.
        AuditedPort::Admin => |request| match request.uri().path() {
            "/spare" | "/legacy/spare" => None,
            _ => route_table::terms_of(request).audit.and(Some(AuditCategory::Admin)),
        },
    };
    let router = match port {
        AuditedPort::Rest => router.layer(from_fn_with_state(Arc::clone(&sink), audit_guard::guard)),
        AuditedPort::Admin => router,
    };
    audit::observed(router, category_of, sink)
}
