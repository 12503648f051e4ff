//! Reads the query and the headers of a request to `/writes` or `/orders`. Nothing that restricts a write is ignored (I3).

use std::collections::BTreeMap;

use axum::extract::Request;
use axum::http::Method;

use super::request_id::{ID_HEADER, IdError, RequestId, form_decoded};
use crate::error::GatewayError;

/// The parameter with the public reason for which an order is rejected.
pub(super) const REASON: &str = "reason";
/// They refer to a version of the URL's resource, and a key or an id has none. A `GET` loses nothing by ignoring them.
const CONDITIONAL_HEADERS: [&str; 5] =
    ["If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since", "If-Range"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Resource {
    Writes,
    Orders,
}

impl Resource {
    pub(super) const ALL: [Self; 2] = [Self::Writes, Self::Orders];

    pub(super) fn at(path: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|resource| resource.path() == path)
    }

    pub(super) fn path(self) -> &'static str {
        match self {
            Self::Writes => "/writes",
            Self::Orders => "/orders",
        }
    }

    /// The body's field and the query parameter that name one. It is not in the path, where proxies rewrite `/` and `..`.
    pub(super) fn id_field(self) -> &'static str {
        match self {
            Self::Writes => "key",
            Self::Orders => "id",
        }
    }
}

/// A request without its body.
#[derive(Clone)]
pub(super) struct WriteHead {
    pub(super) resource: Resource,
    pub(super) method: Method,
    pub(super) id: Option<RequestId>,
    pub(super) reason: Option<String>,
}

impl WriteHead {
    pub(super) fn of(resource: Resource, request: &Request) -> Result<Self, GatewayError> {
        let mut head = Self { resource, method: request.method().clone(), id: None, reason: None };
        if head.is_change() {
            refuse_conditional_headers(resource, request)?;
        }
        let mut ids = Vec::new();
        for (name, encoded) in encoded_parameters(request.uri().query().unwrap_or_default())? {
            if name == resource.id_field() {
                ids.push(RequestId::in_query(encoded)?);
            } else if name == REASON && resource == Resource::Orders && head.method == Method::DELETE {
                head.reason = Some(form_decoded(encoded)?);
            } else {
                let (method, path) = (&head.method, resource.path());
                return Err(GatewayError::Invalid(format!(
                    "{method} {path} has no query parameter `{name:.64}`"
                )));
            }
        }
        for value in request.headers().get_all(ID_HEADER) {
            ids.push(RequestId::in_header(value)?);
        }
        head.id = RequestId::agreed(ids)?;
        Ok(head)
    }

    /// Whether the gateway may sign for the request.
    pub(super) fn is_change(&self) -> bool {
        matches!(self.method, Method::PUT | Method::DELETE)
    }
}

impl From<IdError> for GatewayError {
    fn from(error: IdError) -> Self {
        Self::Invalid(error.to_string())
    }
}

fn refuse_conditional_headers(resource: Resource, request: &Request) -> Result<(), GatewayError> {
    let Some(header) = CONDITIONAL_HEADERS.into_iter().find(|name| request.headers().contains_key(*name))
    else {
        return Ok(());
    };
    let advice = match resource {
        Resource::Writes => "For a condition on rows, give their step `if_versions` or `if_absent`",
        Resource::Orders => "To approve only the order that you have read, add `approves` to the body",
    };
    Err(GatewayError::Invalid(format!("{} does not support the header {header}. {advice}", resource.path())))
}

/// The values by their decoded names. The usual parsers would drop a repeated parameter.
fn encoded_parameters(query: &str) -> Result<BTreeMap<String, &str>, GatewayError> {
    let mut parameters = BTreeMap::new();
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        if parameters.insert(form_decoded(name)?, value).is_some() {
            return Err(GatewayError::Invalid(format!("the query parameter `{name:.64}` is given twice")));
        }
    }
    Ok(parameters)
}
