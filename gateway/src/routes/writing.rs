//! The HTTP side of `/writes` and `/orders`: their threads, and their records in the audit log and the metrics.

use std::sync::Arc;

use api::gateway::{AuditNote, LOG_IS_FULL, check_write};
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode};
use axum::response::Response;
use axum::routing::{MethodRouter, get};
use bytes::Bytes;

use super::request_id::{ID_HEADER, IdError, RequestId};
use super::shared::{BodyRead, Shared};
use super::write_head::{REASON, Resource, WriteHead};
use crate::caller::Caller;
use crate::capacity::{Lane, Quota, Slot};
use crate::directory::ListedCaller;
use crate::error::{GatewayError, outcome_response};
use crate::writes::{self, BodyParameters, Problem, Reply};

/// The size of an audit line without its key or id, rounded up.
const AUDIT_LINE_BYTES: usize = 350;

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
    let head = WriteHead::of(resource, &request)?;
    let (note, is_change) = (AuditNote::of(request.extensions()), head.is_change());
    let id_in_head = head.id.as_ref().map(|id| id.text.clone());
    note.detail(&audit_subject(resource, id_in_head.as_deref()));
    let (slot, body) = shared.admit(Lane::Writes, &listed, request).await?;
    let read_operation = {
        let (listed, body) = (Arc::clone(&listed), body.clone());
        move || Operation::of(head, &listed.caller, &body)
    };
    let (slot, operation) = slot.run_and_keep(read_operation).await?;
    let id = match &operation {
        Ok(operation) => Some(operation.id.text.clone()),
        Err(_) => id_in_head,
    };
    // Keys and ids are public. The work begins only now, so the line names this one even if the caller disconnects.
    let subject = audit_subject(resource, id.as_deref());
    note.detail(&subject);
    if is_change {
        reserve_audit_line(&note, &listed.quota, &subject)?;
    }
    let work = move |slot: &mut Slot| {
        // Payments and stops need the lane of writes, so a stopped holder must not fill it.
        let may_wait = || shared.capacity.try_move(slot, Lane::Copies, (&listed.caller.name, &listed.quota));
        let mut reply = match operation {
            Ok(operation) => operation.carry_out(&listed.caller, body, may_wait),
            Err(problem) => Reply::from(problem),
        };
        // It shows the caller if its HTTP client has dropped a part of the URL, such as everything after `#`.
        match resource {
            Resource::Writes => reply.body.key = id,
            Resource::Orders => reply.body.id = id,
        }
        if is_change {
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

fn audit_subject(resource: Resource, id: Option<&str>) -> String {
    match id {
        Some(id) => format!("{} {id:?}", resource.id_field()),
        None => format!("no {}", resource.id_field()),
    }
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

/// What a request asks for, apart from its steps or its order.
struct Operation {
    resource: Resource,
    method: Method,
    id: RequestId,
    reason: Option<String>,
}

impl Operation {
    fn of(head: WriteHead, caller: &Caller, body: &[u8]) -> Result<Self, Problem> {
        let is_change = head.is_change();
        let WriteHead { resource, method, id, reason } = head;
        let in_body = match (resource, &method) {
            _ if body.is_empty() => BodyParameters::default(),
            (Resource::Writes, &Method::PUT) => BodyParameters::of_put_write(caller, body)?,
            (Resource::Writes, &Method::DELETE) => BodyParameters::of_delete_write(caller, body)?,
            (Resource::Orders, &Method::PUT) => BodyParameters::of_put_order(caller, body)?,
            (Resource::Orders, &Method::DELETE) => BodyParameters::of_delete_order(caller, body)?,
            _ => return Err(Problem::Malformed(format!("{method} takes no body"))),
        };
        let malformed = |error: IdError| Problem::Malformed(error.to_string());
        let id_in_body = in_body.id.map(RequestId::in_body).transpose().map_err(malformed)?;
        let agreed = RequestId::agreed([id_in_body, id].into_iter().flatten()).map_err(malformed)?;
        let Some(id) = agreed else {
            let (path, field) = (resource.path(), resource.id_field());
            let place = if is_change { "the body's field" } else { "the query parameter" };
            return Err(Problem::Malformed(format!(
                "{method} {path} needs {place} `{field}`, or the header {ID_HEADER}"
            )));
        };
        if reason.is_some() && in_body.reason.is_some() && reason != in_body.reason {
            return Err(Problem::Malformed(format!("`{REASON}` differs between the body and the query")));
        }
        Ok(Self { resource, method, id, reason: in_body.reason.or(reason) })
    }

    fn carry_out(&self, caller: &Caller, body: Bytes, may_wait: impl FnOnce() -> bool) -> Reply {
        if let Some(refusal) = self.refusal_of_plus_signs(caller) {
            return refusal;
        }
        let id = self.id.text.as_str();
        match (self.resource, &self.method) {
            (Resource::Writes, &Method::PUT) => writes::put_write(caller, id, body, may_wait),
            (Resource::Writes, &Method::DELETE) => writes::delete_write(caller, id),
            (Resource::Orders, &Method::PUT) => writes::put_order(caller, id, &body),
            (Resource::Orders, &Method::DELETE) => writes::delete_order(caller, id, self.reason.as_deref()),
            _ => self.look_up(caller, id),
        }
    }

    /// If `A+B` is on the ledger, a URL with `A+B` may mean that id. As `A B`, it would pay again or cancel nothing.
    fn refusal_of_plus_signs(&self, caller: &Caller) -> Option<Reply> {
        let other = self.id.with_plus_signs.as_ref()?;
        let found = self.look_up(caller, other);
        match found.status {
            StatusCode::NOT_FOUND | StatusCode::BAD_REQUEST => None,
            StatusCode::OK | StatusCode::ACCEPTED | StatusCode::CONFLICT => {
                Some(Problem::Malformed(IdError::UsedWithPlus(other.clone()).to_string()).into())
            }
            _ => Some(found),
        }
    }

    fn look_up(&self, caller: &Caller, id: &str) -> Reply {
        match self.resource {
            Resource::Writes => writes::get_write(caller, id),
            Resource::Orders => writes::get_order(caller, id),
        }
    }
}
