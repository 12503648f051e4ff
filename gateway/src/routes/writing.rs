//! The HTTP side of `/writes` and `/orders`: their query parameters, their threads, and their records in the audit log
//! and the metrics.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::gateway::{AuditNote, LOG_IS_FULL, check_write};
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::Method;
use axum::response::Response;
use axum::routing::{MethodRouter, get};
use bytes::Bytes;
use percent_encoding::percent_decode_str;

use super::shared::{BodyRead, Shared};
use crate::caller::Caller;
use crate::capacity::{Lane, Quota, Slot};
use crate::directory::ListedCaller;
use crate::error::{GatewayError, outcome_response};
use crate::writes::{self, Reply};

/// The parameter with the public reason for which an order is rejected.
pub(super) const REASON: &str = "reason";
/// The size of an audit line without its key or id, rounded up.
const AUDIT_LINE_BYTES: usize = 350;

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

    /// The query parameter that names one. It is not in the path, where proxies rewrite `/` and `..`.
    pub(super) fn parameter(self) -> &'static str {
        match self {
            Self::Writes => "key",
            Self::Orders => "id",
        }
    }
}

pub(super) fn route(resource: Resource) -> MethodRouter<Arc<Shared>> {
    let handler = move |State(shared), Extension(listed), request| async move {
        serve(shared, listed, resource, request).await.unwrap_or_else(GatewayError::into_outcome)
    };
    get(handler).put(handler).delete(handler)
}

async fn serve(
    shared: Arc<Shared>,
    listed: Arc<ListedCaller>,
    resource: Resource,
    request: Request,
) -> Result<Response, GatewayError> {
    let operation = Operation::of(resource, &request)?;
    // Keys and ids are public. The line names this one even if the caller disconnects.
    let (note, subject) =
        (AuditNote::of(request.extensions()), format!("{} {:?}", resource.parameter(), operation.name));
    note.detail(&subject);
    if matches!(operation.method, Method::PUT | Method::DELETE) {
        reserve_audit_line(&note, &listed.quota, &subject)?;
    }
    let (slot, body) = shared.admit(Lane::Writes, &listed, request).await?;
    if operation.method != Method::PUT && !body.is_empty() {
        return Err(GatewayError::Invalid(format!("{} takes no body", operation.method)));
    }
    let work = move |slot: &mut Slot| {
        // Payments and stops need the lane of writes, so a stopped holder must not fill it.
        let may_wait = || shared.capacity.try_move(slot, Lane::Copies, (&listed.caller.name, &listed.quota));
        let mut reply = operation.carry_out(&listed.caller, body, may_wait);
        // It shows the caller if its HTTP client has dropped a part, such as everything after `#`.
        match resource {
            Resource::Writes => reply.body.key = Some(operation.name),
            Resource::Orders => reply.body.id = Some(operation.name),
        }
        if matches!(operation.method, Method::PUT | Method::DELETE) {
            shared.metrics.count_outcome(listed.caller.name.as_str(), resource.path(), reply.body.name());
        }
        reply
    };
    let reply = slot.run_with(work).await?;
    // The message stays out of the log, because it may quote a private value.
    let code = reply.body.code.as_ref().map(|code| format!(" ({code})")).unwrap_or_default();
    note.detail(&format!("{subject}: {}{code}", reply.body.name()));
    Ok(BodyRead::mark(outcome_response(&reply)))
}

/// Nothing is signed without room for its line. Only stops get here while the log is full. They are rationed by caller,
/// so that one caller can neither block the others' stops nor crowd their lines out.
fn reserve_audit_line(note: &AuditNote, quota: &Quota, subject: &str) -> Result<(), GatewayError> {
    // JSON's escapes can double the subject.
    let bytes = AUDIT_LINE_BYTES + 2 * subject.len();
    if !note.is_log_full() {
        quota.renew_audit_bytes();
    } else if !quota.take_audit_bytes(bytes) {
        check_write(note).map_err(|_refusal| GatewayError::NotReady(LOG_IS_FULL))?;
    }
    note.mark_signing();
    Ok(())
}

/// A request without its body.
struct Operation {
    resource: Resource,
    method: Method,
    /// The idempotency key or the transfer id.
    name: String,
    reason: Option<String>,
}

impl Operation {
    fn of(resource: Resource, request: &Request) -> Result<Self, GatewayError> {
        let method = request.method().clone();
        let (path, wanted) = (resource.path(), resource.parameter());
        let mut parameters = strict_parameters(request.uri().query().unwrap_or_default(), wanted)?;
        let name = parameters.remove(wanted);
        let name = name
            .ok_or_else(|| GatewayError::Invalid(format!("{path} needs the query parameter `{wanted}`")))?;
        let takes_reason = resource == Resource::Orders && method == Method::DELETE;
        let reason = if takes_reason { parameters.remove(REASON) } else { None };
        match parameters.keys().next() {
            Some(other) => {
                Err(GatewayError::Invalid(format!("{method} {path} has no query parameter `{other:.64}`")))
            }
            None => Ok(Self { resource, method, name, reason }),
        }
    }

    fn carry_out(&self, caller: &Caller, body: Bytes, may_wait: impl FnOnce() -> bool) -> Reply {
        let name = self.name.as_str();
        match (self.resource, &self.method) {
            (Resource::Writes, &Method::PUT) => writes::put_write(caller, name, body, may_wait),
            (Resource::Writes, &Method::DELETE) => writes::delete_write(caller, name),
            (Resource::Writes, _) => writes::get_write(caller, name),
            (Resource::Orders, &Method::PUT) => writes::put_order(caller, name, &body),
            (Resource::Orders, &Method::DELETE) => writes::delete_order(caller, name, self.reason.as_deref()),
            (Resource::Orders, _) => writes::get_order(caller, name),
        }
    }
}

/// The usual parsers replace invalid UTF-8 and drop repeated parameters, so two different keys could become one (I3).
/// `exact` is the parameter with the key. A `+` in it may mean a space or itself, and a wrong guess would pay twice.
fn strict_parameters(query: &str, exact: &str) -> Result<BTreeMap<String, String>, GatewayError> {
    let decode = |text: &str| {
        let spaced = text.replace('+', " ");
        let decoded = percent_decode_str(&spaced).decode_utf8().map(String::from);
        decoded.map_err(|_| GatewayError::Invalid("the query must be percent-encoded UTF-8".to_owned()))
    };
    let mut parameters = BTreeMap::new();
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        if value.contains('+') && decode(name)? == exact {
            return Err(GatewayError::Invalid(format!(
                "`{exact}` contains `+`, which is ambiguous in a URL. Write a plus sign as %2B, and a space as %20"
            )));
        }
        if parameters.insert(decode(name)?, decode(value)?).is_some() {
            return Err(GatewayError::Invalid(format!("the query parameter `{name:.64}` is given twice")));
        }
    }
    Ok(parameters)
}
