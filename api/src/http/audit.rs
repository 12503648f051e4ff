//! Describes requests for the audit log. Headers and query strings are never recorded: they may contain tokens and
//! personal data.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{Extensions, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use ledger_types::Batch;
use parking_lot::Mutex;
use serde::Serialize;
use tokio::time::Instant;

use super::ration::Ration;
use crate::grants::KnownClient;

/// Text from a client is truncated to this many bytes.
const TEXT_BYTES: usize = 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum AuditCategory {
    /// A subscription, or a request whose token was rejected.
    Connect,
    /// A submission of batches.
    Write,
    /// An SQL query, or any other read request.
    Query,
    /// A request that carries or asks for private values.
    Private,
    /// A request to the admin port.
    Admin,
}

/// The port that a router serves.
#[derive(Clone, Copy, Debug)]
pub enum AuditedPort {
    Rest,
    Admin,
}

/// The audit log. The node implements this trait; its methods must not block.
pub trait AuditSink: Send + Sync + 'static {
    /// Called before a request is handled.
    fn is_enabled(&self, category: AuditCategory) -> bool;

    /// Whether so many lines wait to be written that those of further requests might be dropped.
    fn is_full(&self) -> bool {
        false
    }

    fn record(&self, event: &AuditEvent);
}

/// One request and its outcome.
#[derive(Debug, Serialize)]
pub struct AuditEvent {
    category: AuditCategory,
    address: Option<SocketAddr>,
    method: String,
    path: String,
    /// `None` if the connection ended before there was a response.
    status: Option<u16>,
    ms: u128,
    /// The requests of strangers that got no line since the last line of this port.
    #[serde(skip_serializing_if = "Option::is_none")]
    omitted: Option<NonZeroU64>,
    #[serde(flatten)]
    fields: HandlerFields,
}

impl AuditEvent {
    /// Whether it is from an operator, from a known client about private values, or has made a gateway sign.
    pub fn is_important(&self) -> bool {
        let is_private = self.category == AuditCategory::Private && self.fields.has_role;
        self.fields.operator.is_some() || is_private || self.fields.may_sign
    }
}

/// The parts of an event that only the request's handler knows.
#[derive(Debug, Default, Serialize)]
struct HandlerFields {
    #[serde(skip_serializing_if = "Option::is_none")]
    operator: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    keys: BTreeSet<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sql: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    detail: Option<String>,
    #[serde(skip)]
    needs_token: bool,
    /// Whether `client` has a role here. Some identity providers give a valid token to anybody.
    #[serde(skip)]
    has_role: bool,
    #[serde(skip)]
    may_sign: bool,
    #[serde(skip)]
    room: LogRoom,
}

/// What the audit log's backlog means for a request.
#[derive(Debug, Default, PartialEq, Eq)]
enum LogRoom {
    #[default]
    Free,
    Full,
    /// The request was refused because the log is full, and gets no line.
    Refused,
}

impl HandlerFields {
    /// Whether the request lacks the token that it needs. Anybody can send such requests, so their lines are rationed.
    fn is_of_stranger(&self) -> bool {
        self.needs_token && self.operator.is_none() && !self.has_role
    }
}

/// Lets a handler add fields to its request's audit event. Does nothing if the request is not audited.
#[derive(Clone, Default)]
pub struct AuditNote(Option<Arc<Mutex<HandlerFields>>>);

impl AuditNote {
    pub fn of(request: &Extensions) -> Self {
        request.get().cloned().unwrap_or_default()
    }

    pub(crate) fn needs_token(&self, needs_token: bool) {
        self.update(|fields| fields.needs_token = needs_token);
    }

    pub(crate) fn operator(&self, name: &str) {
        self.update(|fields| fields.operator = Some(name.to_owned()));
    }

    pub(crate) fn client(&self, client: &KnownClient) {
        self.update(|fields| {
            fields.client = Some(truncated(&client.name));
            fields.has_role = !client.grants.is_empty();
        });
    }

    pub(crate) fn signers(&self, batches: &[Batch]) {
        self.update(|fields| fields.keys = batches.iter().map(|batch| batch.signer.to_string()).collect());
    }

    pub(crate) fn sql(&self, sql: &str) {
        self.update(|fields| fields.sql = Some(truncated(sql)));
    }

    /// Records what an admin request changes, or what is simulated, when that is not evident from the path.
    pub fn detail(&self, detail: &str) {
        self.update(|fields| fields.detail = Some(truncated(detail)));
    }

    /// Records that a gateway may sign for this request, so that other lines cannot crowd its line out of the log.
    pub fn mark_signing(&self) {
        self.update(|fields| fields.may_sign = true);
    }

    pub(super) fn mark_log_full(&self) {
        self.update(|fields| fields.room = LogRoom::Full);
    }

    /// Whether this write has found the audit log full.
    pub fn is_log_full(&self) -> bool {
        self.0.as_ref().is_some_and(|fields| fields.lock().room == LogRoom::Full)
    }

    pub(super) fn omit(&self) {
        self.update(|fields| fields.room = LogRoom::Refused);
    }

    fn update(&self, change: impl FnOnce(&mut HandlerFields)) {
        if let Some(fields) = &self.0 {
            change(&mut fields.lock());
        }
    }
}

/// A request's category, or `None` if it is not audited.
type CategoryOf = fn(&Request) -> Option<AuditCategory>;

#[derive(Clone)]
struct Observer {
    category_of: CategoryOf,
    sink: Arc<dyn AuditSink>,
    strangers: Arc<Ration>,
}

/// Reports a router's requests to `sink`, each under the category that `category_of` gives it.
pub fn observed(router: Router, category_of: CategoryOf, sink: Arc<dyn AuditSink>) -> Router {
    router.layer(from_fn_with_state(Observer { category_of, sink, strangers: Arc::default() }, observe))
}

async fn observe(
    State(Observer { category_of, sink, strangers }): State<Observer>,
    mut request: Request,
    next: Next,
) -> Response {
    let category = category_of(&request).filter(|category| sink.is_enabled(*category));
    let is_wanted = category.is_some();
    // Any other request may turn out to lack a valid token.
    if !is_wanted && !sink.is_enabled(AuditCategory::Connect) {
        return next.run(request).await;
    }
    let mut pending = PendingEvent::begin(sink, category.unwrap_or(AuditCategory::Connect), &request);
    (pending.is_wanted, pending.strangers) = (is_wanted, Some(strangers));
    pending.note.needs_token(matches!(category, Some(AuditCategory::Admin | AuditCategory::Private)));
    request.extensions_mut().insert(pending.note.clone());
    let response = next.run(request).await;
    pending.event.status = Some(response.status().as_u16());
    if response.status() == StatusCode::UNAUTHORIZED {
        (pending.event.category, pending.is_wanted) = (AuditCategory::Connect, true);
    }
    response
}

/// Reports a request of the component port. `status` gives the HTTP status that REST would have for the outcome.
pub(crate) async fn observe_component<F: Future>(
    sink: &Arc<dyn AuditSink>,
    (category, address, name): (AuditCategory, Option<SocketAddr>, &str),
    work: impl FnOnce(AuditNote) -> F,
    status: fn(&F::Output) -> u16,
) -> F::Output {
    if !sink.is_enabled(category) {
        return work(AuditNote::default()).await;
    }
    let mut pending = PendingEvent::of(sink.clone(), category, address, "ZMTP", name);
    let outcome = work(pending.note.clone()).await;
    pending.event.status = Some(status(&outcome));
    outcome
}

/// Records its event on drop, so that a client cannot avoid being logged by disconnecting early.
struct PendingEvent {
    sink: Arc<dyn AuditSink>,
    event: AuditEvent,
    note: AuditNote,
    began: Instant,
    is_wanted: bool,
    strangers: Option<Arc<Ration>>,
}

impl PendingEvent {
    fn begin(sink: Arc<dyn AuditSink>, category: AuditCategory, request: &Request) -> Self {
        let address = request.extensions().get().map(|ConnectInfo(address)| *address);
        Self::of(sink, category, address, request.method().as_str(), request.uri().path())
    }

    fn of(
        sink: Arc<dyn AuditSink>,
        category: AuditCategory,
        address: Option<SocketAddr>,
        method: &str,
        path: &str,
    ) -> Self {
        let event = AuditEvent {
            category,
            address,
            method: truncated(method),
            path: truncated(path),
            status: None,
            ms: 0,
            omitted: None,
            fields: HandlerFields::default(),
        };
        let note = AuditNote(Some(Arc::default()));
        Self { sink, event, note, began: Instant::now(), is_wanted: true, strangers: None }
    }
}

impl Drop for PendingEvent {
    fn drop(&mut self) {
        let Self { sink, event, note, began, is_wanted, strangers } = self;
        event.ms = began.elapsed().as_millis();
        note.update(|fields| event.fields = std::mem::take(fields));
        if event.fields.room == LogRoom::Refused {
            return;
        }
        // Successful requests to this route are not recorded, because a progress bar polls it several times a second.
        if !*is_wanted || (event.path.as_str(), event.status) == ("/backup_progress", Some(200)) {
            return;
        }
        if let Some(ration) = strangers {
            if event.fields.is_of_stranger() && !ration.allows(event.address.map(|address| address.ip())) {
                return;
            }
            event.omitted = ration.take_omitted();
        }
        sink.record(event);
    }
}

fn truncated(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES)].to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    impl AuditSink for Mutex<Value> {
        fn is_enabled(&self, _: AuditCategory) -> bool {
            true
        }

        fn record(&self, event: &AuditEvent) {
            *self.lock() = json!(event);
        }
    }

    #[test]
    fn an_abandoned_query_is_recorded_with_the_first_kilobyte_of_its_text() {
        let sink = Arc::new(Mutex::new(Value::Null));
        let pending = PendingEvent::begin(sink.clone(), AuditCategory::Query, &Request::default());
        pending.note.sql(&"€".repeat(400));
        drop(pending);
        let event = sink.lock();
        assert_eq!((&event["sql"], &event["status"]), (&json!("€".repeat(341)), &Value::Null));
    }
}
