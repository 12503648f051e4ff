//! A source that passes on a node's answers, and can lie. It cuts the id chunks short, so that a short chain has
//! several.

use std::io::{self, Write as _};
use std::net::TcpStream;
use std::sync::Arc;

use bytes::Bytes;
use dgt_client::{Client, Request};
use ledger::ids::IdChunk;
use ledger_types::codec::{Decoder, Encoder};
use parking_lot::Mutex;
use serde_json::Value;
use tests::front::{response_with, serve_at};

/// How many blocks an id chunk has at most.
pub(super) const LISTS: u64 = 3;

pub(super) enum Reply {
    Body(Vec<u8>),
    NotFound,
    /// The node's answer when it has no room for a request.
    Busy,
    /// Closes the connection.
    Nothing,
    /// Keeps the connection open.
    Silence,
}

/// Gets the node's answer.
pub(super) type Lie = Box<dyn FnMut(Vec<u8>) -> Reply + Send>;

pub(super) struct Relay {
    pub(super) url: String,
    shared: Arc<Mutex<Shared>>,
}

struct Shared {
    node: Client,
    /// For the paths that begin with the text.
    lie: Option<(String, Lie)>,
    served: Vec<String>,
    silent: Vec<TcpStream>,
}

impl Relay {
    pub(super) fn to(node: &str) -> Self {
        let node = Client::new(node).unwrap();
        let shared = Arc::new(Mutex::new(Shared { node, lie: None, served: Vec::new(), silent: Vec::new() }));
        let state = shared.clone();
        let url =
            serve_at("127.0.0.1:0", move |request, stream| state.lock().answer(request.target(), stream));
        Self { url, shared }
    }

    pub(super) fn lie(&self, path: &str, lie: Lie) {
        self.shared.lock().lie = Some((path.to_owned(), lie));
    }

    pub(super) fn be_honest(&self) {
        self.shared.lock().lie = None;
    }

    /// The paths of the chunks that it has sent since the last call.
    pub(super) fn take_served(&self) -> Vec<String> {
        std::mem::take(&mut self.shared.lock().served)
    }

    /// How many requests it has left unanswered.
    pub(super) fn silences(&self) -> usize {
        self.shared.lock().silent.len()
    }
}

impl Shared {
    fn answer(&mut self, path: &str, mut stream: TcpStream) -> io::Result<()> {
        let answer = self.node.send(&Request::get(path)).map_err(io::Error::other)?;
        let is_ok = answer.status.is_success();
        let body =
            if is_ok && path.starts_with("/ids/") { shortened(&answer.body.into()) } else { answer.body };
        let reply = match &mut self.lie {
            Some((about, lie)) if is_ok && path.starts_with(&**about) => lie(body),
            _ => Reply::Body(body),
        };
        let (status, body) = match reply {
            Reply::Body(body) => (answer.status.as_u16(), body),
            Reply::NotFound => (404, Vec::new()),
            Reply::Busy => {
                (503, br#"{"error":{"code":105,"title":"Node Busy","message":"Later."}}"#.to_vec())
            }
            Reply::Nothing => return Ok(()),
            Reply::Silence => {
                self.silent.push(stream);
                return Ok(());
            }
        };
        if status == 200 && (path.starts_with("/ids/") || path.starts_with("/snapshot/")) {
            self.served.push(path.to_owned());
        }
        stream.write_all(&response_with(&format!("{status} "), body))
    }
}

/// The newest [`LISTS`] lists of an id chunk.
fn shortened(encoded: &Bytes) -> Vec<u8> {
    let chunk = IdChunk::decode(encoded.clone()).unwrap();
    let (first, last) = chunk.heights().into_inner();
    let kept = (last + 1).saturating_sub(LISTS).max(first);
    let before = if kept == first { chunk.hash_before() } else { chunk.hash_at(kept - 1).unwrap() };
    let mut lists = Decoder::new(encoded.slice(44..));
    let mut short = Encoder::new();
    short.u64(kept).raw(&before.0).u32((last + 1 - kept) as u32);
    for height in first..=last {
        let list = lists.bytes("list").unwrap();
        if height >= kept {
            short.bytes(&list);
        }
    }
    short.finish()
}

pub(super) fn bytes(change: impl Fn(&mut Vec<u8>) + Send + 'static) -> Lie {
    Box::new(move |mut body| {
        change(&mut body);
        Reply::Body(body)
    })
}

/// Changes the value at a JSON pointer below `data`.
pub(super) fn json(pointer: &'static str, change: impl Fn(&mut Value) + Send + 'static) -> Lie {
    bytes(move |body| {
        let mut answer: Value = serde_json::from_slice(body).unwrap();
        change(answer["data"].pointer_mut(pointer).unwrap());
        *body = answer.to_string().into();
    })
}
