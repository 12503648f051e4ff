//! `/subscriptions`: state deltas over a WebSocket, in Sawtooth's format, or the events of receipts.
//!
//! There is no queue. At most one message per subscriber is held in memory, and the next block is read only after that
//! message is sent. Subscribers that do not read a message in time are disconnected.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::ws::{CloseFrame, Message, WebSocket, WebSocketUpgrade, close_code};
use axum::http::{Extensions, HeaderMap};
use axum::response::Response;
use bytes::Bytes;
use dgt_api_types::{SubscriptionMessage, SubscriptionRequest};
use ledger_types::BlockId;
use serde_json::{Map, Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, interval_at, timeout};

use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::json::to_line;
use crate::http::stream_slot::StreamSlot;
use crate::http::turns::GivesWay;
use crate::reading::committed::{ensure_block_kept, oldest_block};
use crate::reading::cursor::{EventCursor, EventMessage, Framing};
use crate::reading::shared::ApiContext;

/// `GET /subscriptions`.
pub(crate) async fn upgrade(
    State(shared): State<Arc<ApiContext>>,
    extensions: Extensions,
    headers: HeaderMap,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> ApiResult<Response> {
    if !shared.limits.cors.permits(&headers) {
        return Err(ErrorKind::OriginNotAllowed.into());
    }
    let upgrade = upgrade.map_err(|_| ErrorKind::WebSocketExpected)?;
    // A WebSocket does not resume by itself, as server-sent events do.
    let slot = StreamSlot::new(shared.stream_slot()?, GivesWay::Last, &extensions);
    let bytes = shared.limits.message_bytes;
    Ok(upgrade.max_message_size(bytes).max_frame_size(bytes).on_upgrade(move |socket| async move {
        let (head, claimant) = (shared.api.head.clone(), slot.claimant.clone());
        let mut subscriber = Subscriber { shared, socket, head, subscription: None, slot };
        // Always send a close frame, in case the client is still reading.
        let code = claimant.serve(subscriber.converse()).await.unwrap_or(close_code::ERROR);
        let close = Message::Close(Some(CloseFrame { code, reason: "".into() }));
        let _ = timeout(subscriber.shared.limits.write_timeout, subscriber.socket.send(close)).await;
    }))
}

enum Subscription {
    Deltas {
        prefixes: Vec<String>,
        /// The height of the next block to send.
        next: u64,
    },
    Events(EventCursor),
}

/// Signals that the connection must be closed: the client has disconnected or stopped reading, or a block could not be
/// read.
struct Gone;

struct Subscriber {
    shared: Arc<ApiContext>,
    socket: WebSocket,
    head: watch::Receiver<u64>,
    subscription: Option<Subscription>,
    slot: StreamSlot,
}

impl Subscriber {
    /// Serves the client until it disconnects or its slot ends. Returns the code for the close frame.
    async fn converse(&mut self) -> Result<u16, Gone> {
        let every = self.shared.limits.ping_every.max(Duration::from_millis(1));
        let mut ping = interval_at(Instant::now() + every, every);
        loop {
            let next = self.subscription.as_ref().map(|subscription| match subscription {
                Subscription::Deltas { next, .. } => *next,
                Subscription::Events(cursor) => cursor.awaited(),
            });
            let due = async {
                match next {
                    Some(next) => self.head.wait_for(|head| *head >= next).await.is_ok(),
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                () = self.slot.ended() => return Ok(close_code::AWAY),
                message = self.socket.recv() => match message {
                    Some(Ok(Message::Text(text))) => self.on_text(text.as_str()).await?,
                    Some(Ok(Message::Close(_))) | None => return Ok(close_code::NORMAL),
                    Some(Ok(_)) => {}
                    Some(Err(_broken)) => return Err(Gone),
                },
                _ = ping.tick() => self.send(Message::Ping(Bytes::new())).await?,
                is_due = due => match is_due {
                    true => self.send_next().await?,
                    // The head channel has closed, which means that the node is stopping.
                    false => return Ok(close_code::AWAY),
                },
            }
        }
    }

    async fn on_text(&mut self, text: &str) -> Result<(), Gone> {
        let request = serde_json::from_str::<SubscriptionRequest>(text).ok();
        let few = |request: &SubscriptionRequest| {
            request.address_prefixes.as_ref().map_or(0, Vec::len) <= self.shared.limits.ids
        };
        let Some(request) = request.filter(few) else {
            return self.send_error(&format!("Invalid input: \"{text}\"")).await;
        };
        let prefixes = request.address_prefixes.unwrap_or_default();
        match request.action.as_deref() {
            Some("subscribe") => self.subscribe(prefixes).await,
            Some("subscribe_events") => self.subscribe_events(text).await,
            Some("unsubscribe") => {
                self.subscription = None;
                Ok(())
            }
            Some("get_block_deltas") => match request.block_id {
                Some(id) => self.send_block(&id, &prefixes).await,
                None => self.send_error("Must specify a block id").await,
            },
            action => self.send_error(&format!("Unknown action \"{}\"", action.unwrap_or("None"))).await,
        }
    }

    /// Sends the newest block immediately, unless it is the base, and each later block as it is committed.
    async fn subscribe(&mut self, prefixes: Vec<String>) -> Result<(), Gone> {
        let head = self.shared.api.reader.head().height;
        let next = head.max(oldest_block(&self.shared.api.reader));
        self.subscription = Some(Subscription::Deltas { prefixes, next });
        if self.shared.api.status.status().fault().is_some() {
            self.send_json(&SubscriptionMessage::Warning { warning: "Validator unavailable".to_owned() })
                .await?;
        }
        if next == head { self.send_next().await } else { Ok(()) }
    }

    /// A refused request ends the subscription before it, too.
    async fn subscribe_events(&mut self, text: &str) -> Result<(), Gone> {
        self.subscription = None;
        let request = serde_json::from_str(text).and_then(|mut fields: Map<String, Value>| {
            fields.remove("action");
            serde_json::from_value(fields.into())
        });
        let opened = match request {
            Ok(request) => EventCursor::open(&self.shared, request).await,
            Err(error) => Err(ApiError::echo(ErrorKind::SubscriptionInvalid, &error.to_string())),
        };
        match opened {
            Ok(cursor) => self.subscription = Some(Subscription::Events(cursor)),
            Err(error) => self.send_refusal(&error).await?,
        }
        Ok(())
    }

    /// Sends the subscription's next block, which must already be committed.
    async fn send_next(&mut self) -> Result<(), Gone> {
        self.subscription = match self.subscription.take() {
            None => None,
            Some(Subscription::Deltas { prefixes, next }) => {
                self.send_delta(next, &prefixes).await?;
                Some(Subscription::Deltas { prefixes, next: next + 1 })
            }
            Some(Subscription::Events(mut cursor)) => {
                match cursor.advance(Framing::WebSocket).await {
                    Ok(Some(EventMessage { text, memory })) => {
                        let _memory = self.slot.offer(memory);
                        self.send(Message::text(text)).await?;
                    }
                    Ok(None) => {}
                    Err(error) => return self.send_refusal(&error).await,
                }
                Some(Subscription::Events(cursor))
            }
        };
        Ok(())
    }

    async fn send_refusal(&mut self, error: &ApiError) -> Result<(), Gone> {
        self.send(Message::text(json!({"code": error.kind.code(), "error": error.to_string()}).to_string()))
            .await
    }

    async fn send_block(&mut self, id: &str, prefixes: &[String]) -> Result<(), Gone> {
        let height = match id.parse::<BlockId>() {
            Ok(id) => self.shared.api.reader.height_of(&id).map_err(|_| Gone)?,
            Err(_) => None,
        };
        let Some(height) = height else { return self.send_error(ErrorKind::BlockNotFound.row().3).await };
        match ensure_block_kept(&self.shared.api.reader, height) {
            Ok(()) => self.send_delta(height, prefixes).await,
            Err(pruned) => self.send_error(&ApiError::from(pruned).to_string()).await,
        }
    }

    async fn send_delta(&mut self, height: u64, prefixes: &[String]) -> Result<(), Gone> {
        let delta = self.shared.delta(height).await.map_err(|_| Gone)?;
        let memory = self.slot.offer(self.shared.reserve_message(delta.message_bytes(prefixes)).await);
        let message = delta.message(prefixes);
        drop(delta);
        let sent = self.send(Message::text(message)).await;
        drop(memory);
        sent
    }

    async fn send_error(&mut self, text: &str) -> Result<(), Gone> {
        self.send_json(&SubscriptionMessage::Error { error: text.to_owned() }).await
    }

    async fn send_json(&mut self, message: &SubscriptionMessage) -> Result<(), Gone> {
        self.send(Message::text(to_line(message))).await
    }

    async fn send(&mut self, message: Message) -> Result<(), Gone> {
        let bytes = if let Message::Text(text) = &message { text.len() } else { 0 };
        let end = std::time::Instant::now() + dgt_api_types::transfer::time_for(bytes as u64);
        let mut sending = std::pin::pin!(self.socket.send(message));
        loop {
            let is_last = end <= std::time::Instant::now();
            match timeout(self.shared.limits.write_timeout, &mut sending).await {
                Ok(sent) => return sent.map_err(|_| Gone),
                Err(_) if is_last || self.shared.lacks_message_memory() => return Err(Gone),
                Err(_) => {}
            }
        }
    }
}
