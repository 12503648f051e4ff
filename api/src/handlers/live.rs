//! `/live`: streams the status, the newest blocks and the newest view as server-sent events.
//!
//! A single task encodes the events for all listeners, and runs only while at least one is connected. Nothing is
//! queued: a slow listener receives only the newest event of each kind.

mod sampler;

use std::sync::{Arc, Weak};

use axum::Extension;
use axum::extract::State;
use axum::http::Extensions;
use futures_util::StreamExt as _;
use futures_util::stream::{iter, unfold};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::http::stream_slot::StreamSlot;
use crate::http::turns::GivesWay;
use crate::reading::shared::ApiContext;
use sampler::LiveEvents;

/// A weak reference to the channel on which the encoding task publishes events. The channel closes when the last
/// listener leaves.
#[derive(Clone, Default)]
pub(crate) struct LiveChannel(Arc<Mutex<Weak<watch::Receiver<LiveEvents>>>>);

impl LiveChannel {
    fn join(&self, shared: Arc<ApiContext>) -> Arc<watch::Receiver<LiveEvents>> {
        let mut channel = self.0.lock();
        channel.upgrade().unwrap_or_else(|| {
            let (sender, receiver) = watch::channel(LiveEvents::default());
            tokio::spawn(sampler::publish(shared, sender));
            let receiver = Arc::new(receiver);
            *channel = Arc::downgrade(&receiver);
            receiver
        })
    }
}

/// `GET /live`.
pub(crate) async fn stream(
    State(shared): State<Arc<ApiContext>>,
    Extension(channel): Extension<LiveChannel>,
    request: Extensions,
) -> ApiResult {
    let slot = StreamSlot::new(shared.stream_slot()?, GivesWay::First, &request);
    let ended = slot.ended();
    let ping_every = shared.limits.ping_every;
    let channel = channel.join(shared);
    let listener = LiveListener {
        events: (*channel).clone(),
        sent: LiveEvents::default(),
        _channel: channel,
        _slot: slot,
    };
    let events = unfold(listener, |mut listener| async { Some((iter(listener.next().await?), listener)) });
    Ok(envelope::events(events.flatten().take_until(ended), ping_every))
}

struct LiveListener {
    events: watch::Receiver<LiveEvents>,
    sent: LiveEvents,
    _channel: Arc<watch::Receiver<LiveEvents>>,
    _slot: StreamSlot,
}

impl LiveListener {
    /// Waits for events that this listener has not received yet. Returns `None` if the encoding task has ended.
    async fn next(&mut self) -> Option<Vec<bytes::Bytes>> {
        self.events.changed().await.ok()?;
        let before = std::mem::replace(&mut self.sent, self.events.borrow_and_update().clone());
        Some(self.sent.since(&before))
    }
}
