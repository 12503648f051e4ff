//! A subscriber's place in the events of receipts, for `/events` and the WebSocket alike.
//!
//! A message has a whole block, and the position after it. The first one confirms where the subscriber is, and has no
//! events. So whoever resumes from the last position gets each event once, or an error.
//!
//! A cursor reads committed blocks and has no queue, so the node keeps nothing for a subscriber that is away.
//!
//! **T5** A subscriber that resumes from its last position gets each event exactly once, or an error if that block was
//! pruned or undone. `tests/it/clients/events` checks this.
//!
//! A position has the network's id besides the block's height and id. After a rollback, a node can be below an undone
//! block for a long time, and only the network's id tells it from a node that is behind.

use std::sync::Arc;
use std::time::Duration;

use dgt_api_types::{EmittedEvent, EventBlock, EventRequest, EventSelector, Position, U64};
use ledger::Reader;
use ledger::store::StoreError;
use ledger_types::{BlockId, Lineage};
use tokio::time::Instant;

use super::committed::{ensure_block_kept, header_at};
use super::deltas::BlockDelta;
use super::event_types::check_selector;
use super::selection::Selection;
use super::shapes;
use super::shared::{ApiContext, PreparedMessage};
use crate::http::claimant::Claimant;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::json::{line_bytes, write_line};
use crate::http::turns::Turn;

/// While a subscriber catches up, it is told of a block without selected events only this often.
pub(crate) const REPORT_EVERY: Duration = Duration::from_secs(1);

pub(crate) struct EventCursor {
    shared: Arc<ApiContext>,
    selection: Arc<Selection>,
    next: Step,
    reported: Instant,
}

#[derive(Clone, Copy)]
enum Step {
    /// Confirm the block that the subscriber has, which must have this id.
    Confirm(u64, Option<BlockId>),
    Send(u64),
}

/// What surrounds the JSON of an [`EventBlock`].
#[derive(Clone, Copy)]
pub(crate) enum Framing {
    ServerSent,
    WebSocket,
}

pub(crate) struct EventMessage {
    pub(crate) text: String,
    pub(crate) memory: Turn,
}

impl EventCursor {
    /// Refuses a request as far as the node can judge it yet. The caller must hold a slot for a subscriber.
    pub(crate) async fn open(shared: &Arc<ApiContext>, request: EventRequest) -> ApiResult<Self> {
        let open = move |shared: &ApiContext| {
            let EventRequest { from, position, select } = request;
            let selection = selection_of(select)?;
            let next = match (position, from) {
                (Some(position), _) => {
                    check_network(shared, &position)?;
                    Step::Confirm(position.height, Some(position.block))
                }
                (None, Some(0)) => Step::Send(0),
                (None, Some(first)) => Step::Confirm(first - 1, None),
                (None, None) => Step::Confirm(shared.api.reader.head().height, None),
            };
            next.check(shared)?;
            Ok((selection, next))
        };
        let (selection, next) = Arc::clone(shared).heavy(open).await?;
        // A stream that ends at an unreadable block says nothing, so the request that follows must fail.
        if let Step::Confirm(height, _) = next
            && height < shared.api.reader.head().height
        {
            shared.prepare_message(|| async { shared.delta(height + 1).await.map(|_| ((), 0)) }).await?;
        }
        Ok(Self {
            shared: Arc::clone(shared),
            selection: Arc::new(selection),
            next,
            reported: Instant::now(),
        })
    }

    /// The height that the node must have reached before [`Self::advance`].
    pub(crate) fn awaited(&self) -> u64 {
        let (Step::Confirm(height, _) | Step::Send(height)) = self.next;
        height
    }

    /// Whether the node lacks the block that the subscriber already has.
    pub(crate) fn is_ahead(&self) -> bool {
        matches!(self.next, Step::Confirm(height, _) if height > self.shared.api.reader.head().height)
    }

    /// Passes one block, and returns its message unless that can be left out. If it is cancelled, it has passed none.
    pub(crate) async fn advance(&mut self, framing: Framing) -> ApiResult<Option<EventMessage>> {
        // JSON can be many times as large as the receipts, so its memory is reserved first.
        let PreparedMessage { parts, memory, building: _building } =
            self.shared.prepare_message(|| self.select()).await?;
        let mut message = None;
        if let Some((bytes, block)) = parts {
            let encode = Arc::clone(&self.shared).heavy(move |_| Ok(framing.around(&block, bytes)));
            let text = Claimant::NODE.serve(encode).await?;
            (message, self.reported) = (Some(EventMessage { text, memory }), Instant::now());
        }
        self.next = Step::Send(self.awaited() + 1);
        Ok(message)
    }

    /// The next block's selected events with the size of their JSON, unless the message can be left out. Also returns
    /// the memory that the message needs.
    async fn select(&self) -> ApiResult<(Option<(usize, EventBlock)>, usize)> {
        let (shared, height, step) = (Arc::clone(&self.shared), self.awaited(), self.next);
        let header = move |shared: &ApiContext| {
            step.check(shared)?;
            Ok(header_at(&shared.api.reader, height)?)
        };
        let header = Arc::clone(&shared).heavy(header).await?;
        let delta = match step {
            Step::Confirm(..) => None,
            Step::Send(_) => Some(shared.delta(height).await?),
        };
        let is_due = delta.is_none()
            || height == shared.api.reader.head().height
            || self.reported.elapsed() >= REPORT_EVERY;
        let selection = Arc::clone(&self.selection);
        let select = move |shared: &ApiContext| {
            let events = delta.map(|block| selected(&block, &selection)).unwrap_or_default();
            let network = Some(shared.api.description.lineage.current());
            let position = Position { height, block: header.id(), network };
            let (block_num, time_ms) = (U64(height), U64(header.time_ms));
            let block = EventBlock { block_id: position.block, block_num, events, position, time_ms };
            let due = (is_due || !block.events.is_empty()).then(|| (line_bytes(&block), block));
            let bytes = due.as_ref().map_or(0, |(bytes, _)| *bytes);
            Ok((due, bytes))
        };
        shared.heavy(select).await
    }
}

impl Framing {
    /// `bytes` is the length of the JSON.
    fn around(self, block: &EventBlock, bytes: usize) -> String {
        let (before, after) = match self {
            Self::ServerSent => (format!("id: {}\nevent: events\ndata: ", block.position), "\n\n"),
            Self::WebSocket => (String::new(), ""),
        };
        let mut text = before.into_bytes();
        text.reserve_exact(bytes + after.len());
        write_line(&mut text, block);
        text.extend_from_slice(after.as_bytes());
        String::from_utf8(text).expect("invariant: JSON is UTF-8")
    }
}

impl Step {
    /// Fails if the node lacks the next block to send, or has another block than the subscriber.
    fn check(self, shared: &ApiContext) -> ApiResult<()> {
        let reader = &shared.api.reader;
        let (height, id) = match self {
            Self::Send(height) => return Ok(ensure_block_kept(reader, height)?),
            Self::Confirm(height, id) => (height, id),
        };
        ensure_block_kept(reader, height.saturating_add(1))?;
        id.map_or(Ok(()), |id| check_block(reader, height, id))
    }
}

/// Compiles regular expressions, so it may block.
pub(crate) fn selection_of(select: Vec<EventSelector>) -> ApiResult<Selection> {
    let invalid = |reason: &str| ApiError::with_reason(ErrorKind::SubscriptionInvalid, reason);
    if select.is_empty() {
        return Err(invalid("'select' names no event type"));
    }
    for selector in &select {
        if let Err(cause) = check_selector(selector) {
            return Err(invalid(&format!("no event can match `{:.100}`: {cause}", selector.event_type)));
        }
    }
    Ok(Selection::compile(select).map_err(|reason| invalid(&reason))?.with_wildcards())
}

/// Fails if the node has another block at this height.
pub(crate) fn check_block(reader: &Reader, height: u64, wanted: BlockId) -> ApiResult<()> {
    match reader.block_id(height)? {
        Some(found) if wanted != found => Err(ApiError::with_reason(
            ErrorKind::PositionUndone,
            format_args!(
                "block {height} has another id on this node: the block that you named was undone, or \
                 belongs to another network"
            ),
        )),
        _ => Ok(()),
    }
}

/// Fails if the position is of another network, from before a relaunch, or undone by a rollback.
pub(crate) fn check_network(shared: &ApiContext, position: &Position) -> ApiResult<()> {
    let (lineage, reader) = (&shared.api.description.lineage, &shared.api.reader);
    check_lineage(lineage, position, |height| match reader.header(height) {
        // A pruned node keeps the headers of all boundaries.
        Err(StoreError::Pruned { .. }) => Ok(false),
        // A node that has yet to copy the block must not let a client pass it unawares.
        header => Ok(header?.is_none_or(|header| lineage.names_relaunch(&header))),
    })
}

/// After a rollback, the head can stay below an undone block for a long time. Waiting for it would hide every event
/// in between, so the network's id decides.
///
/// Any member can relaunch the network alone, and clients follow a node to its new id once they are told that their
/// position is undone. So a position from before a relaunch is foreign at any height.
fn check_lineage(
    lineage: &Lineage,
    position: &Position,
    is_relaunch_at: impl Fn(u64) -> Result<bool, StoreError>,
) -> ApiResult<()> {
    let Some(network) = position.network else { return Ok(()) };
    let foreign = || ApiError::with_reason(ErrorKind::PositionForeign, lineage.current());
    let then = lineage.as_of(network).ok_or_else(foreign)?;
    for (record, _) in lineage.possible_relaunches().skip(then.possible_relaunches().count()) {
        if lineage.agreed(record.height) == Some(record.block) && is_relaunch_at(record.height)? {
            return Err(foreign());
        }
    }
    let known = then.rollbacks().len();
    let lowest = lineage.rollbacks().iter().skip(known).map(|(rollback, _)| rollback.height).min();
    match lowest.filter(|lowest| *lowest < position.height) {
        None => Ok(()),
        Some(lowest) => Err(ApiError::with_reason(
            ErrorKind::PositionUndone,
            format_args!("block {} was undone by a rollback to block {lowest}", position.height),
        )),
    }
}

fn selected(block: &BlockDelta, selection: &Selection) -> Vec<EmittedEvent> {
    let events = block.events.iter().filter(|(_, it)| selection.selects(&it.event_type, &it.attributes));
    events
        .map(|(id, event)| EmittedEvent { event: shapes::event(event.clone()), transaction_id: *id })
        .collect()
}

#[cfg(test)]
mod tests {
    use ledger_types::{NetworkId, Rollback};

    use super::{BlockId, ErrorKind, Lineage, Position, check_lineage};

    #[test]
    fn only_a_later_rollback_to_a_lower_block_undoes_a_position() {
        let block = BlockId([1; 64]);
        let lineage = Lineage::new(NetworkId([7; 32]), [10, 30].map(|height| Rollback { height, block }));
        let after = |rollbacks| Some(lineage.up_to(rollbacks).current());
        for (network, height, expected) in [
            (after(0), 10, None),
            (after(0), 11, Some(ErrorKind::PositionUndone)),
            (after(1), 30, None),
            (after(1), 31, Some(ErrorKind::PositionUndone)),
            (after(2), 31, None),
            (None, 31, None),
            (Some(NetworkId([8; 32])), 0, Some(ErrorKind::PositionForeign)),
        ] {
            let refusal = check_lineage(&lineage, &Position { height, block, network }, |_| Ok(true)).err();
            assert_eq!(refusal.map(|it| it.kind), expected, "{height} in {network:?}");
        }
    }
}
