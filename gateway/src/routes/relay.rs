//! Passes a caller's reads, queries and simulations to a node, with that caller's own login and with failover.
//!
//! Only listed headers cross the gateway, so the caller's token never reaches a node (I2). A large response and a stream
//! move in parts, at the pace at which the caller reads.

mod resumption;

use std::io::{self, Read};
use std::sync::Arc;
use std::time::Instant;

use api::gateway::{RelayedRoute, Revocation, forwarded_header, query_parameters};
use api::service::Closing;
use axum::Extension;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_TYPE, HeaderName};
use axum::http::{HeaderMap, HeaderValue, Method};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodRouter, get, post};
use bytes::Bytes;
use dgt_client::{Relayed, Stopper};
use futures_util::{StreamExt as _, stream};
use tokio::sync::{mpsc, oneshot};

use self::resumption::{ResumingStream, Upstream};
use super::shared::{BodyRead, Shared, check_parameters};
use crate::capacity::{Lane, Slot};
use crate::directory::ListedCaller;
use crate::error::{GatewayError, read_failure};

const REQUEST_HEADERS: [&str; 2] = ["accept", "content-type"];
const LAST_EVENT_ID: &str = "last-event-id";
/// A node that is behind would report a paid invoice or a used key as unused, so these are fresh by default.
const STATUS_ROUTES: [&str; 3] =
    ["/dec/accounts/{account}/transfer", "/dec/accounts/{account}/run", "/idempotency_key"];
const EVENT_STREAM: &str = "text/event-stream";
const PART_BYTES: usize = 64 * 1024;

pub(super) fn route(route: &RelayedRoute) -> MethodRouter<Arc<Shared>> {
    let relayed = Arc::new(route.clone());
    let handler =
        move |State(shared), Extension(listed), Extension(closing), Extension(revocation), request| {
            relay(shared, listed, closing, revocation, Arc::clone(&relayed), request)
        };
    if route.method == Method::GET { get(handler) } else { post(handler) }
}

async fn relay(
    shared: Arc<Shared>,
    listed: Arc<ListedCaller>,
    mut closing: Closing,
    revocation: Revocation,
    route: Arc<RelayedRoute>,
    request: Request,
) -> Result<Response, GatewayError> {
    // A node of 0.6.0 ignores a misspelt parameter, and so does any node on Sawtooth's routes.
    check_parameters(&request, &route.parameters)?;
    let is_stream = route.is_stream || request.headers().get_all(ACCEPT).iter().any(names_event_stream);
    let waits = is_stream || query_parameters(&request).iter().any(|(name, _)| name == "wait");
    let mut upstream = upstream_request(&request)?;
    let chooses_block =
        |(name, value): &(String, String)| matches!(name.as_str(), "head" | "fresh") && !value.is_empty();
    if STATUS_ROUTES.contains(&route.path) && !query_parameters(&request).iter().any(chooses_block) {
        upstream = upstream.query("fresh", "true");
    }
    if is_stream {
        upstream = upstream.timeout(None);
    }
    let last_event_id =
        request.headers().get(LAST_EVENT_ID).map(|id| id.to_str().unwrap_or_default().to_owned());
    let (slot, body) = shared.admit(if waits { Lane::Waits } else { Lane::Reads }, &listed, request).await?;
    let (respond, response) = oneshot::channel();
    let abandon = StopOnDrop(Stopper::default());
    let upstream = Upstream {
        client: listed.caller.client.clone(),
        request: upstream.body(body),
        last_event_id,
        stopper: abandon.0.clone(),
    };
    tokio::task::spawn_blocking(move || fetch(upstream, slot, respond));
    let (head, rest) = tokio::select! {
        response = response => response.map_err(|_panic| GatewayError::Internal)?,
        () = closing.begun(), if waits => return Err(GatewayError::NotReady("it is stopping")),
        cause = revocation.cause() => return Err(cause.into()),
    };
    let Some(parts) = rest else { return Ok(BodyRead::mark(head)) };
    let parts = stream::unfold((parts, abandon), async |(mut parts, abandon)| {
        Some((parts.recv().await?, (parts, abandon)))
    });
    // A stream would never end by itself. Any other body has the time that all requests get to finish.
    let is_endless = is_event_stream(head.headers());
    let end = async move { if is_endless { closing.begun().await } else { std::future::pending().await } };
    Ok(BodyRead::mark(head.map(|_| Body::from_stream(parts.take_until(end)))))
}

fn names_event_stream(media_types: &HeaderValue) -> bool {
    media_types.to_str().is_ok_and(|text| text.contains(EVENT_STREAM))
}

fn is_event_stream(response_headers: &HeaderMap) -> bool {
    response_headers.get(CONTENT_TYPE).is_some_and(names_event_stream)
}

fn upstream_request(request: &Request) -> Result<dgt_client::Request, GatewayError> {
    let path = request.uri().path();
    // A proxy before the node could decode and resolve these, and so reach a route that is not relayed.
    let lower = path.to_ascii_lowercase();
    let is_plain = !["%2e", "%2f", "%5c", "\\"].iter().any(|escape| lower.contains(escape))
        && !path.split('/').any(|segment| segment == "." || segment == "..");
    if !is_plain {
        return Err(GatewayError::Invalid(
            "the path must not contain `..`, or an encoded dot or slash".to_owned(),
        ));
    }
    let method = if request.method() == Method::POST { Method::POST } else { Method::GET };
    let mut upstream = dgt_client::Request::new(method, path).header("forwarded", forwarded_header(request));
    for (name, value) in query_parameters(request) {
        upstream = upstream.query(&name, value);
    }
    for name in REQUEST_HEADERS {
        for value in request.headers().get_all(name).iter().filter_map(|value| value.to_str().ok()) {
            upstream = upstream.header(name, value);
        }
    }
    Ok(upstream)
}

/// A response, and the parts of its body unless it is complete.
type Begun = (Response, Option<mpsc::Receiver<io::Result<Bytes>>>);

/// Runs on a blocking thread until the body has been passed on, or nobody wants it any more.
fn fetch(upstream: Upstream, slot: Slot, respond: oneshot::Sender<Begun>) {
    let began = Instant::now();
    let complete = match upstream.open() {
        Err(error) => read_failure(error),
        Ok(Relayed { status, headers, mut body }) => {
            let head = (status, passed_headers(&headers)).into_response();
            let length =
                headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<usize>().ok());
            if length.is_none_or(|length| length > PART_BYTES) {
                let (parts, receiver) = mpsc::channel(1);
                let _ = respond.send((head, Some(receiver)));
                if is_event_stream(&headers) {
                    return ResumingStream::new(upstream, parts, began).run(body);
                }
                return pass_on(&mut body, &parts);
            }
            let mut bytes = Vec::new();
            match body.read_to_end(&mut bytes) {
                Ok(_) => head.map(|_| bytes.into()),
                Err(error) => {
                    GatewayError::NoNode(format!("the node's response broke off: {error}")).into_response()
                }
            }
        }
    };
    // The caller's next request must find the slot free.
    drop(slot);
    let _ = respond.send((complete, None));
}

/// An error is passed on too, and cuts the caller's connection. So a truncated body never looks complete.
fn pass_on(body: &mut dyn Read, parts: &mpsc::Sender<io::Result<Bytes>>) {
    let mut buffer = vec![0; PART_BYTES];
    loop {
        let part = match body.read(&mut buffer) {
            Ok(0) => return,
            read => read.map(|length| Bytes::copy_from_slice(&buffer[..length])),
        };
        let is_last = part.is_err();
        if parts.blocking_send(part).is_err() || is_last {
            return;
        }
    }
}

/// Those that describe the body, and the node's own, such as its position.
fn passed_headers(headers: &HeaderMap) -> HeaderMap {
    let is_passed = |name: &HeaderName| {
        [CONTENT_TYPE, CONTENT_LENGTH, CONTENT_DISPOSITION].contains(name)
            || name.as_str().starts_with("dgt-")
            || name == "x-accel-buffering"
    };
    headers
        .iter()
        .filter(|(name, _)| is_passed(name))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

/// Ends the request to the node when the caller has gone, so that an abandoned long poll frees its slot.
struct StopOnDrop(Stopper);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.stop();
    }
}
