//! Refuses a query parameter that the route does not take. If it were ignored, a misspelt `head` would return today's
//! data, and a misspelt `position` would skip items.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::Method;
use axum::http::header::CONNECTION;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dgt_api_types::Position;

use crate::http::error::{ApiError, ErrorKind};
use crate::http::query::Query;
use crate::route_types::{Parameter, Route};

/// The route's own parameters, and those that links and clients add without knowing the route.
pub(super) fn accepted_by(route: &Route) -> Arc<[String]> {
    let mut names = route.parameter_names();
    let mut added = vec![Position::NETWORK_HEADER];
    if names.iter().any(|name| name == "head" || name == "height") {
        added.push("at");
    }
    if route.looks_up_fixed_item() {
        added.push("head");
    }
    if route.parameters.contains(&Parameter::Start) {
        added.extend(["resumable", "reverse"]);
    }
    names.extend(added.into_iter().map(str::to_owned));
    names.into()
}

pub(super) async fn refuse(State(accepted): State<Arc<[String]>>, request: Request, next: Next) -> Response {
    let Some(error) = first_unknown(&Query::of(request.uri()), &accepted) else {
        return next.run(request).await;
    };
    if request.method() == Method::POST {
        // Its body stays unread, so the connection ends. The client must not send its next request there.
        return ([(CONNECTION, "close")], error).into_response();
    }
    error.into_response()
}

fn first_unknown(query: &Query, accepted: &[String]) -> Option<ApiError> {
    let mut names = query.iter().map(|(name, _)| name);
    let unknown = names.find(|name| !name.is_empty() && !accepted.iter().any(|known| known == name))?;
    Some(ApiError::echo(ErrorKind::ParameterUnknown, unknown))
}
