//! What `dgt gateway` shares with the node's REST interface: the parts of a server, and the routes that it relays.

use axum::extract::Request;
use axum::http::Method;

pub use crate::body::{declared_length, read_reserved};
use crate::grants::ClientRole;
pub use crate::handlers::pages::{built_in, docs_assets};
pub use crate::http::audit::{AuditNote, observed};
pub use crate::http::full_log::{LOG_IS_FULL, check_write, screen_request};
pub use crate::http::json::response as json_response;
use crate::http::link::BaseUrl;
use crate::http::query::Query;
use crate::http::tls::OverTls;
pub use crate::http::tls::is_confidential;
pub use crate::login::{Revocation, TokenLogin};
pub use crate::metrics::{ConnectionMetrics, RequestMetrics, TlsMetrics};
use crate::route_table;
pub use crate::route_table::audit_category;
use crate::route_types::{Route, Topic, Verb};

/// A gateway serves routes of its own under these paths.
const REPLACED: [&str; 3] = ["/docs", "/metrics", "/openapi.json"];

/// A route of the node that a gateway offers to its callers.
#[derive(Clone, Debug)]
pub struct RelayedRoute {
    pub method: Method,
    pub path: &'static str,
    /// Whether its usual response is a stream of server-sent events.
    pub is_stream: bool,
    /// The names of the query parameters that it takes.
    pub parameters: Vec<String>,
}

/// The node's routes that only read. Those for other nodes and for legacy clients are left out, and so is the WebSocket.
pub fn relayed_routes() -> Vec<RelayedRoute> {
    let is_relayed = |route: &Route| {
        route.terms.role == Some(ClientRole::Read)
            && !matches!(route.topic, Topic::Replication)
            && route.answer.status == 200
            && !route.path.starts_with("/legacy/")
            && !REPLACED.contains(&route.path)
    };
    let relayed = |route: Route| RelayedRoute {
        method: if route.terms.method == Verb::Get { Method::GET } else { Method::POST },
        path: route.path,
        is_stream: route.answer.media == "text/event-stream",
        parameters: parameter_names(&route),
    };
    route_table::routes().into_iter().filter(is_relayed).map(relayed).collect()
}

fn parameter_names(route: &Route) -> Vec<String> {
    let mut names = route.parameter_names();
    if route.looks_up_fixed_item() {
        names.push("head".to_owned());
    }
    names
}

/// The request's query parameters, as a node reads them.
pub fn query_parameters(request: &Request) -> Vec<(String, String)> {
    Query::of(request.uri()).iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// The header `Forwarded` that makes the links in a node's response lead to the server that has received `request`.
pub fn forwarded_header(request: &Request) -> String {
    BaseUrl::of(request.headers(), request.extensions().get::<OverTls>().is_some()).as_forwarded()
}
