//! Continues a caller's stream of events when its node's stream ends, at any node that serves.
//!
//! The caller gets whole messages, so the last id that it has got is exactly where the next stream must begin.

use std::io::{self, BufRead, BufReader, Read};
use std::time::{Duration, Instant};

use axum::http::StatusCode;
use bytes::Bytes;
use dgt_client::{Client, Relayed, Request, Stopper};
use tokio::sync::mpsc;

use super::{LAST_EVENT_ID, PART_BYTES, is_event_stream};

/// How long a caller's stream lasts, however often it is resumed. A node ends a stream after the same time by default. A
/// stream keeps the caller's `credentials` with which it began, so it must not last for ever.
const LIFETIME: Duration = Duration::from_secs(300);
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// A page of changes has about half as much. A larger message moves in parts, and cannot be resumed in its middle.
const HELD_BYTES: usize = 2 << 20;

/// A request to the nodes that can be repeated from a later id.
pub(super) struct Upstream {
    pub(super) client: Client,
    /// It has no `Last-Event-ID`.
    pub(super) request: Request,
    pub(super) last_event_id: Option<String>,
    pub(super) stopper: Stopper,
}

impl Upstream {
    pub(super) fn open(&self) -> dgt_client::Result<Relayed> {
        let Some(id) = &self.last_event_id else { return self.client.relay(&self.request, &self.stopper) };
        self.client.relay(&self.request.clone().header(LAST_EVENT_ID, id), &self.stopper)
    }
}

/// Why a node's stream is not passed on any further.
enum Interruption {
    BetweenMessages,
    InsideMessage,
    CallerGone,
}

pub(super) struct ResumingStream {
    upstream: Upstream,
    parts: mpsc::Sender<io::Result<Bytes>>,
    deadline: Instant,
    /// Whether the caller has got a message with an id on this stream.
    has_position: bool,
}

impl ResumingStream {
    /// `began` is when the request was first sent.
    pub(super) fn new(upstream: Upstream, parts: mpsc::Sender<io::Result<Bytes>>, began: Instant) -> Self {
        Self { upstream, parts, deadline: began + LIFETIME, has_position: false }
    }

    /// Passes on `body` and the streams that continue it. Blocks until the caller's stream ends.
    pub(super) fn run(mut self, mut body: Box<dyn Read + Send>) {
        loop {
            match self.pass_messages(body) {
                Interruption::BetweenMessages => {}
                Interruption::InsideMessage => {
                    // This cuts the caller's connection, so that it discards the beginning of the message.
                    let _ = self.parts.blocking_send(Err(io::ErrorKind::UnexpectedEof.into()));
                    return;
                }
                Interruption::CallerGone => return,
            }
            let Some(next) = self.reopen() else { return };
            body = next;
        }
    }

    fn pass_messages(&mut self, body: impl Read) -> Interruption {
        let mut reader = BufReader::new(body);
        loop {
            if let Err(interruption) = self.pass_message(&mut reader) {
                return interruption;
            }
            // An idle node sends comments, so this is reached soon.
            if Instant::now() >= self.deadline {
                return Interruption::BetweenMessages;
            }
        }
    }

    fn pass_message(&mut self, reader: &mut impl BufRead) -> Result<(), Interruption> {
        let mut held = Vec::new();
        let mut id = None;
        let mut is_partly_sent = false;
        let mut is_at_line_start = true;
        // A `block-commit` has no id. It would be repeated unless it waited for its `state-delta`, which has one.
        let mut awaits_id = false;
        loop {
            let start = held.len();
            let read = Read::take(&mut *reader, PART_BYTES as u64).read_until(b'\n', &mut held);
            if !matches!(read, Ok(1..)) {
                return Err(if is_partly_sent {
                    Interruption::InsideMessage
                } else {
                    Interruption::BetweenMessages
                });
            }
            let piece = &held[start..];
            if is_at_line_start {
                if let Some(value) = piece.strip_prefix(b"id:") {
                    id = Some(String::from_utf8_lossy(value.trim_ascii()).into_owned());
                    awaits_id = false;
                } else if piece == b"event: block-commit\n" {
                    awaits_id = true;
                } else if piece == b"\n" && !awaits_id {
                    break;
                }
            }
            is_at_line_start = piece.ends_with(b"\n");
            if held.len() > HELD_BYTES {
                self.send(&held)?;
                held.clear();
                is_partly_sent = true;
            }
        }
        if id.is_none() {
            return self.send(&held);
        }
        // A resumed stream begins by confirming its position, in a message without items.
        if self.has_position && id == self.upstream.last_event_id && !is_partly_sent {
            return Ok(());
        }
        self.has_position = true;
        self.upstream.last_event_id = id;
        self.send(&held)
    }

    /// Returns `None` if the caller's stream must end. If a node has refused, the caller's next request gets that error.
    fn reopen(&self) -> Option<Box<dyn Read + Send>> {
        // Without an id, the next stream might begin at a later block, and the caller would never notice the gap.
        self.upstream.last_event_id.as_ref()?;
        while !self.parts.is_closed() && Instant::now() < self.deadline {
            std::thread::sleep(RETRY_PAUSE);
            match self.upstream.open() {
                Ok(Relayed { headers, body, .. }) if is_event_stream(&headers) => return Some(body),
                Ok(_refusal) => return None,
                Err(error) if error.status() == Some(StatusCode::UNAUTHORIZED) => return None,
                Err(error) => {
                    // The comment also keeps proxies from closing a quiet connection.
                    let cause = error.to_string().replace(char::is_whitespace, " ");
                    self.send(format!(": waiting for a node: {cause}\n\n").as_bytes()).ok()?;
                }
            }
        }
        None
    }

    fn send(&self, bytes: &[u8]) -> Result<(), Interruption> {
        for part in bytes.chunks(PART_BYTES) {
            let part = Bytes::copy_from_slice(part);
            self.parts.blocking_send(Ok(part)).map_err(|_closed| Interruption::CallerGone)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_stream_ends_with_its_lifetime_although_its_node_goes_on() {
        let node = TcpListener::bind("127.0.0.1:0").unwrap();
        let upstream = Upstream {
            client: Client::new(&format!("http://{}", node.local_addr().unwrap())).unwrap(),
            request: Request::get("/events"),
            last_event_id: None,
            stopper: Stopper::default(),
        };
        let (parts, mut received) = mpsc::channel(2);
        let began = Instant::now().checked_sub(LIFETIME).unwrap();
        let body: &[u8] = b"id: 1\ndata: first\n\nid: 2\ndata: second\n\n";
        ResumingStream::new(upstream, parts, began).run(Box::new(body));
        assert_eq!(received.blocking_recv().unwrap().unwrap(), "id: 1\ndata: first\n\n");
        assert!(received.blocking_recv().is_none());
    }
}
