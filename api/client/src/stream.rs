//! Reads the server-sent events of one `GET /events`.

use std::io::{BufRead as _, BufReader, Read};
use std::time::Duration;

use dgt_api_types::Position;
use serde::de::DeserializeOwned;
use ureq::http::StatusCode;

use crate::client::Client;
use crate::error::{Error, Result, TransportError};
use crate::node::Node;
use crate::request::Request;
use crate::stopper::Stopper;

pub(crate) const PATH: &str = "/events";
/// An idle node sends a comment within 10 s. A stream that is silent for this long is broken.
pub(crate) const SILENCE: Duration = Duration::from_secs(50);
/// Size limit of an event. A block's writes stay below it.
const LINE_BYTES: u64 = 256 << 20;

pub(crate) struct Stream {
    node: Node,
    url: String,
    /// The node's newest block when the stream began.
    pub(crate) position: Option<Position>,
    lines: BufReader<Box<dyn Read + Send>>,
}

/// Has no name if it is a comment, by which an idle node shows that it is alive.
#[derive(Default)]
pub(crate) struct StreamMessage {
    pub(crate) name: String,
    data: Vec<u8>,
}

impl Stream {
    pub(crate) fn open(node: &Client, request: Request, stopper: &Stopper) -> Result<Self> {
        if stopper.is_stopped() {
            return Err(node.unexpected(PATH, "the subscription was stopped"));
        }
        let request = Request { stopper: Some(stopper.clone()), ..request.timeout(None) };
        let opened = node.node().open(&request, &[], Some(SILENCE))?;
        let is_stream =
            opened.header("content-type").is_some_and(|it: String| it.starts_with("text/event-stream"));
        if opened.response.status() != StatusCode::OK || !is_stream {
            return Err(opened.refuse("a stream of events"));
        }
        let position = opened.header(Position::HEADER);
        let lines = BufReader::new(Box::new(opened.response.into_body().into_reader()) as Box<_>);
        Ok(Self { node: node.node().clone(), url: opened.url, position, lines })
    }

    /// Returns `None` if the stream ends or breaks before the message is complete.
    pub(crate) fn next_message(&mut self) -> Result<Option<StreamMessage>> {
        let mut name = String::new();
        loop {
            let mut line = Vec::new();
            if let Err(error) = self.lines.by_ref().take(LINE_BYTES).read_until(b'\n', &mut line) {
                let cause = TransportError::new(error);
                if cause.is_silence() {
                    self.node.report_silence(&Error::BrokenAnswer { url: self.url.clone(), cause });
                }
                return Ok(None);
            }
            if line.len() as u64 == LINE_BYTES {
                return Err(self.unexpected("an event is too large".to_owned()));
            }
            if !line.ends_with(b"\n") {
                return Ok(None);
            }
            if let Some(event) = line.strip_prefix(b"event:") {
                name = String::from_utf8_lossy(event.trim_ascii()).into_owned();
            } else if line.starts_with(b"data:") {
                line.drain(.."data:".len());
                return Ok(Some(StreamMessage { name, data: line }));
            } else if line.starts_with(b":") && name.is_empty() {
                return Ok(Some(StreamMessage::default()));
            }
        }
    }

    pub(crate) fn parse<T: DeserializeOwned>(&self, message: &StreamMessage) -> Result<T> {
        serde_json::from_slice(&message.data)
            .map_err(|error| self.unexpected(format!("invalid event: {error}")))
    }

    pub(crate) fn unexpected(&self, problem: String) -> Error {
        Error::Unexpected { url: self.url.clone(), problem }
    }
}
