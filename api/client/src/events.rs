//! Follows the events of receipts, across the ends of streams and across nodes.

use std::io;
use std::sync::atomic::Ordering;
use std::time::Instant;

use dgt_api_types::{ErrorKind, EventBlock, EventSelector, Position};
use serde_json::json;

use crate::client::{Client, PAUSE};
use crate::error::{Error, Result, TransportError};
use crate::request::Request;
use crate::stopper::Stopper;
use crate::stream::{PATH, Stream};

/// An iterator over the selected events, block by block, without gaps or repeats. When a connection ends, it resumes at
/// the next node.
///
/// Store each block's `position` together with what you make of its events, and pass it to [`after`](Self::after) after
/// a restart. The first item only confirms the starting point. Later ones may have no events either, and still advance
/// the position.
///
/// It yields a [temporary](Error::is_temporary) error if no node serves it, within [`Client::retrying_for`], and may
/// then be asked again. It ends only after any other error, such as [`ErrorKind::PositionUndone`], or
/// [`ErrorKind::HistoryNotKept`] from all nodes.
#[must_use = "nothing is fetched until the events are read"]
pub struct EventSubscription {
    client: Client,
    select: Vec<EventSelector>,
    from: Option<u64>,
    position: Option<Position>,
    /// The node in use. Other requests of the client must not make it skip one.
    at: usize,
    stream: Option<Stream>,
    has_yielded: bool,
    has_warned: bool,
    stopper: Stopper,
    is_over: bool,
}

impl Client {
    /// Follows the events that one of the selectors covers, in the blocks after the one that is the newest when the
    /// first item is read.
    pub fn events(&self, select: impl IntoIterator<Item = EventSelector>) -> EventSubscription {
        EventSubscription {
            client: self.clone(),
            select: select.into_iter().collect(),
            from: None,
            position: None,
            at: self.current.load(Ordering::Relaxed),
            stream: None,
            has_yielded: false,
            has_warned: false,
            stopper: Stopper::default(),
            is_over: false,
        }
    }
}

impl EventSubscription {
    /// Begins with the block at this height, unless there is a position.
    pub fn starting_at(self, height: u64) -> Self {
        Self { from: Some(height), stream: None, ..self }
    }

    /// Continues after this position, if there is one.
    pub fn after(self, position: impl Into<Option<Position>>) -> Self {
        Self { position: position.into(), stream: None, has_yielded: false, ..self }
    }

    /// A handle with which another thread ends this subscription.
    pub fn stopper(&self) -> Stopper {
        self.stopper.clone()
    }

    fn read(&mut self) -> Result<EventBlock> {
        let nodes = self.client.node_count();
        let (mut failures, mut failing_since) = (Vec::new(), None);
        loop {
            match self.read_node() {
                Ok(Some(block)) => return Ok(block),
                Ok(None) => (failures, failing_since) = (Vec::new(), None),
                Err(error) if error.is_temporary() || is_about_the_node(&error) => {
                    let hook = self.client.on_retry.as_ref();
                    if let Some(hook) = hook.filter(|_| failing_since.is_none() && error.is_temporary()) {
                        hook(&error);
                    }
                    failing_since.get_or_insert_with(Instant::now);
                    failures.push(error);
                }
                Err(error) => return Err(error),
            }
            self.at = (self.at + 1) % nodes;
            std::thread::sleep(PAUSE);
            // A refusal is final only if it comes from every node. One that is down may have what the others lack.
            if failures.len() == nodes
                && let Some(error) = failures.drain(..).max_by_key(Error::is_temporary)
                && (!error.is_temporary()
                    || failing_since.is_some_and(|it| it.elapsed() >= self.client.patience))
            {
                return Err(error);
            }
        }
    }

    /// The next block of the node in use, or `None` if that node works but it is time to ask another.
    fn read_node(&mut self) -> Result<Option<EventBlock>> {
        let node = self.client.only(self.at);
        let mut is_alive = self.stream.is_some();
        let mut stream =
            self.stream.take().map_or_else(|| Stream::open(&node, self.request(), &self.stopper), Ok)?;
        while let Some(message) = stream.next_message()? {
            if !std::mem::replace(&mut is_alive, true) && message.name.is_empty() {
                self.warn_if_behind(node.url(), stream.position);
            }
            match message.name.as_str() {
                "events" => {
                    let block: EventBlock = stream.parse(&message)?;
                    if self.is_news(&block).map_err(|problem| stream.unexpected(problem))? {
                        (self.position, self.stream, self.has_yielded) =
                            (Some(block.position), Some(stream), true);
                        self.client.see(block.position);
                        self.has_warned = false;
                        return Ok(Some(block));
                    }
                }
                // Skipping it would hide that `select` has not reached the node.
                "block-commit" => return Err(stream.unexpected("expected events, but got blocks".to_owned())),
                // An idle node cannot be told from one that is cut off, except by asking another.
                "" if self.client.node_count() > 1 => break,
                _ => {}
            }
        }
        let cause = TransportError::new(io::Error::other("the stream ends without a message"));
        if is_alive { Ok(None) } else { Err(Error::BrokenAnswer { url: node.url().to_owned(), cause }) }
    }

    /// A node that was restored stays below the position until it has other blocks there, and so sends nothing.
    fn warn_if_behind(&mut self, url: &str, newest: Option<Position>) {
        let heights = newest.zip(self.position).map(|(newest, last)| (newest.height, last.height));
        if let Some((height, position)) = heights.filter(|(height, position)| height < position)
            && !std::mem::replace(&mut self.has_warned, true)
            && let Some(hook) = &self.client.on_retry
        {
            hook(&Error::Behind { url: url.to_owned(), height, position });
        }
    }

    fn request(&self) -> Request {
        let request = Request::get(PATH).query("select", json!(self.select));
        match (self.position, self.from) {
            (Some(position), _) => request.query("position", position),
            (None, Some(height)) => request.query("from", height),
            (None, None) => request,
        }
    }

    /// Each stream begins by confirming the position, which the caller needs to hear only once.
    fn is_news(&self, EventBlock { position, events, .. }: &EventBlock) -> Result<bool, String> {
        match self.position.filter(|last| last.height >= position.height) {
            None => Ok(true),
            Some(last) if last.block == position.block && events.is_empty() => Ok(!self.has_yielded),
            Some(last) => Err(format!("block {} came after block {}", position.height, last.height)),
        }
    }
}

/// Whether another node may keep more history, or have the latest rollback.
fn is_about_the_node(error: &Error) -> bool {
    error.is(ErrorKind::HistoryNotKept) || error.is(ErrorKind::PositionForeign)
}

impl Iterator for EventSubscription {
    type Item = Result<EventBlock>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_over || self.stopper.is_stopped() {
            return None;
        }
        let block = self.read();
        self.is_over = block.as_ref().is_err_and(|error| !error.is_temporary());
        // A read that was stopped ends with an error, which is of no interest.
        Some(block).filter(|block| block.is_ok() || !self.stopper.is_stopped())
    }
}
