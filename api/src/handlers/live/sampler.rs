//! Samples the node's status, blocks and views at fixed intervals, and encodes the changes as events for `/live`.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use dgt_api_types::{LiveBlocks, Percentiles, TimedVertex, U64};
use serde::Serialize;
use serde_json::json;
use tokio::sync::watch;

use crate::handlers::dag::vertex_at;
use crate::handlers::status::status_shape;
use crate::handlers::views::{milliseconds, view_shape};
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::json::to_line;
use crate::metrics::ViewRecord;
use crate::node::status::NodeStatus;
use crate::reading::committed::oldest_header;
use crate::reading::shared::{ApiContext, ApiState};

/// The interval between `blocks` events.
const TICK: Duration = Duration::from_millis(250);
/// How often the sampler checks for `status` and `view` events to send, in ticks.
const SECOND: u64 = 4;
/// An unchanged status is repeated after this many ticks, so that listeners can tell a quiet node from a dead one.
const KEEP_ALIVE: u64 = 5 * SECOND;
/// The maximum number of blocks in a `blocks` event.
const BLOCKS: usize = 10;
/// The delay between the end of a view and its `view` event, which allows late votes to be included.
const LATE_VOTES: Duration = Duration::from_millis(100);
/// If a view has not ended this long after its proposal, it is reported anyway. The last view of an idle network never
/// ends either, but it has no proposal, so it is not reported.
const STUCK: Duration = Duration::from_secs(2);
/// Clock offsets of peers are compared at this granularity, because smaller changes are noise.
const CLOCK_STEP_MS: i64 = 100;

/// The newest encoded event of each kind. A field is empty until the first event of its kind.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct LiveEvents {
    status: Bytes,
    blocks: Bytes,
    view: Bytes,
}

impl LiveEvents {
    pub(super) fn since(&self, before: &Self) -> Vec<Bytes> {
        let pairs =
            [(&self.status, &before.status), (&self.blocks, &before.blocks), (&self.view, &before.view)];
        pairs.into_iter().filter(|(now, before)| now != before).map(|(now, _)| now.clone()).collect()
    }
}

/// Publishes live events until the last listener disconnects.
pub(super) async fn publish(shared: Arc<ApiContext>, channel: watch::Sender<LiveEvents>) {
    let api = &shared.api;
    let mut events = LiveEvents::default();
    let mut last_height = None;
    let mut last_status = None;
    for tick in (0_u64..).take_while(|_| !channel.is_closed()) {
        let height = Some(api.reader.head().height);
        // If the read fails, the next tick retries it: the error is already logged, and listeners still need the status.
        if last_height != height
            && let Ok(blocks) = Arc::clone(&shared).heavy(blocks_event).await
        {
            (events.blocks, last_height) = (blocks, height);
        }
        if tick.is_multiple_of(SECOND) {
            let status = api.status.status();
            let compared = Some((without_clocks(status.clone()), height));
            if compared != last_status || tick.is_multiple_of(KEEP_ALIVE) {
                events.status = event("status", &status_shape(&status, &shared));
            }
            last_status = compared;
            events.view = view_event(api).unwrap_or(events.view);
        }
        if *channel.borrow() != events {
            channel.send_replace(events.clone());
        }
        tokio::time::sleep(TICK).await;
    }
}

/// Clears or rounds the fields that change merely because time passes, so that statuses can be compared.
fn without_clocks(mut status: NodeStatus) -> NodeStatus {
    for report in status.links.iter_mut().filter_map(|link| link.heartbeat.as_mut()) {
        report.clock_offset_ms /= CLOCK_STEP_MS;
    }
    for vitals in status.links.iter_mut().filter_map(|link| link.vitals.as_mut()) {
        (vitals.uptime_seconds, vitals.disk_free_bytes) = (0, None);
    }
    for link in status.links.iter_mut().filter(|link| link.saturation().is_none()) {
        (link.unsent_bytes, link.waited_ms) = (0, 0);
    }
    NodeStatus { time_ms: 0, pool_oldest_ms: None, ..status }
}

fn blocks_event(shared: &ApiContext) -> ApiResult<Bytes> {
    let pipeline = shared.api.metrics.pipeline();
    let mut times = pipeline.views().newest(usize::MAX, |record| Some((record.block?.0, record.finality()?)));
    times.sort_unstable_by_key(|(_, time)| *time);
    let percentile =
        |percent: usize| times.get(times.len() * percent / 100).map(|(_, time)| milliseconds(*time));
    let by_height: HashMap<u64, Duration> = times.iter().copied().collect();
    let pin = shared.pin(None, ErrorKind::HeadNotFound)?;
    let block = |height| {
        let vertex = vertex_at(shared, height, pin)?;
        Ok(TimedVertex { final_ms: by_height.get(&height).copied().map(milliseconds), vertex })
    };
    let data = LiveBlocks {
        blocks: (oldest_header(&shared.api.reader)..=pin.height)
            .rev()
            .take(BLOCKS)
            .map(block)
            .collect::<ApiResult<_>>()?,
        finality_ms: Percentiles { p50: percentile(50), p99: percentile(99) },
        transactions_total: U64(pipeline.transactions()),
    };
    // A `Value` sorts `final_ms` in among the fields of the vertex.
    Ok(event("blocks", &json!(data)))
}

fn view_event(api: &ApiState) -> Option<Bytes> {
    let is_older = |at: Option<Instant>, age| at.is_some_and(|at| at.elapsed() >= age);
    let settled = |record: &ViewRecord| {
        let is_settled =
            is_older(record.finalized.or(record.nullified), LATE_VOTES) || is_older(record.proposed, STUCK);
        is_settled.then(|| view_shape(record))?
    };
    api.metrics.pipeline().views().newest(1, settled).first().map(|view| event("view", view))
}

fn event(name: &str, data: &impl Serialize) -> Bytes {
    format!("event: {name}\ndata: {}\n\n", to_line(data)).into()
}
