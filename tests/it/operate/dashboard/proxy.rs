//! A reverse proxy that serves a node under a path prefix. It can also send its own responses, to simulate a node that
//! lies, hangs, or belongs to a large network.

use std::collections::HashMap;
use std::io::{self, Write as _};
use std::net::TcpStream;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;
use tests::front::{Request, response_with, serve_at};

const PREFIX: &str = "/bank/ledger";

#[derive(Clone)]
pub(crate) enum Reply {
    Json(Value),
    /// A status line, and a body.
    Error(&'static str, Value),
    /// An event stream that stays open and carries the events passed to [`Proxy::send`].
    Events,
}

#[derive(Clone, Default)]
pub(crate) struct Proxy {
    pub(crate) url: String,
    replies: Arc<Mutex<HashMap<String, Reply>>>,
    pub(crate) streams: Arc<Mutex<Vec<TcpStream>>>,
}

impl Proxy {
    pub(crate) fn to(node_url: &str) -> Self {
        let proxy = Self::default();
        let (shared, node) = (proxy.clone(), node_url.to_owned());
        let url = serve_at("127.0.0.1:0", move |request, client| shared.reply(request, client, &node));
        Self { url: url + PREFIX, ..proxy }
    }

    /// Responds to every request for `path` with `reply`, regardless of the query string.
    pub(crate) fn answer(&self, path: &str, reply: Reply) {
        self.replies.lock().insert(path.to_owned(), reply);
    }

    pub(crate) fn forward_all(&self) {
        self.replies.lock().clear();
    }

    pub(crate) fn send(&self, event: &str, data: &Value) {
        let text = format!("event: {event}\ndata: {data}\n\n");
        self.streams.lock().retain_mut(|stream| stream.write_all(text.as_bytes()).is_ok());
    }

    fn reply(&self, mut request: Request, mut client: TcpStream, node: &str) -> io::Result<()> {
        if !request.target().starts_with(PREFIX) {
            return Ok(());
        }
        request.head = request.head.replacen(PREFIX, "", 1);
        let reply = self.replies.lock().get(request.target().split('?').next().unwrap()).cloned();
        match reply {
            Some(Reply::Json(body)) => {
                client.write_all(&response_with("200 OK\r\ncontent-type: application/json", body.to_string()))
            }
            Some(Reply::Error(status, body)) => client.write_all(&response_with(status, body.to_string())),
            Some(Reply::Events) => client
                .write_all(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-type: text/event-stream\r\n\r\n")
                .map(|()| self.streams.lock().push(client)),
            None => request.pipe(node, client),
        }
    }
}
