//! `/containers`: definitions, rows, and proofs of rows.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;

use crate::call::Call;
use crate::containers::{ContainerError, JsonPage, PageBounds, RowSelection};
use crate::envelope::Envelope;
use crate::error::{ApiError, ApiResult, ErrorKind};
use crate::paging::Page;
use crate::query::{PageRequest, Query, SortOrder};
use crate::routes::proofs;
use crate::shared::{ApiContext, Pin};

/// `GET /containers`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let (pin, state) = shared.state_at(call.query.head()?)?;
            Ok(respond(shared.api.containers.list(state, bounds(&request))?, &call, &request, pin))
        })
        .await
}

/// `GET /containers/{name}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let definition = shared.api.containers.definition(state, call.last_segment())?;
            Ok(Envelope::data(definition).head(pin.id).link(call.link(&[("head", &pin.id.to_string())])).ok())
        })
        .await
}

/// `GET /containers/{name}/rows`.
pub(crate) async fn rows(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared.heavy(move |shared| read_rows(shared, &call)).await
}

fn read_rows(shared: &ApiContext, call: &Call) -> ApiResult {
    let request = call.query.page(&shared.limits)?;
    let (pin, state) = shared.state_at(call.query.head()?)?;
    let name: String = call.id_before_last()?;
    let containers = &shared.api.containers;
    let linked = call.percent_encoded();
    match (selection(&call.query)?, call.query.asks_for("proof")) {
        (RowSelection::Key(key), true) => {
            proofs::of_row(shared, &linked, containers.claim(state, &name, key)?, pin)
        }
        (RowSelection::Range { .. }, true) => Err(invalid_key("'proof' requires 'key'")),
        (selection, false) => {
            Ok(respond(containers.rows(state, &name, selection, bounds(&request))?, &linked, &request, pin))
        }
    }
}

fn selection(query: &Query) -> ApiResult<RowSelection<'_>> {
    let reverse = query.order("default")? == SortOrder::Reversed;
    match (query.get("key"), query.get("from"), query.get("to")) {
        (None, from, to) => Ok(RowSelection::Range { from, to, reverse }),
        (Some(key), None, None) => Ok(RowSelection::Key(key)),
        _ => Err(invalid_key("'key' cannot be combined with 'from' or 'to'")),
    }
}

fn bounds(request: &PageRequest) -> PageBounds<'_> {
    PageBounds { start: request.start(), items: request.items, bytes: request.bytes }
}

fn respond(page: JsonPage, call: &Call, request: &PageRequest, pin: Pin) -> Response {
    let page = Page::of(page.items, page.next, request);
    page.envelope(page.items(), call, request, pin.id).ok()
}

fn invalid_key(reason: &str) -> ApiError {
    ApiError::with_reason(ErrorKind::RowKeyInvalid, reason)
}

impl From<ContainerError> for ApiError {
    fn from(error: ContainerError) -> Self {
        match error {
            ContainerError::NotFound(name) => Self::with_reason(ErrorKind::ContainerNotFound, name),
            ContainerError::InvalidName(reason) => Self::with_reason(ErrorKind::ContainerNameInvalid, reason),
            ContainerError::InvalidKey(reason) => invalid_key(&reason),
            ContainerError::InvalidStart => ErrorKind::PagingInvalid.into(),
            ContainerError::Read(error) => error.into(),
        }
    }
}
