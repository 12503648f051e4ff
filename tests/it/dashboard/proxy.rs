//! A reverse proxy that serves a node under a path prefix. It can also send its own responses, to simulate a node that
//! lies, hangs, or belongs to a large network.

use std::collections::HashMap;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;

const PREFIX: &str = "/bank/ledger";

#[derive(Clone)]
pub(crate) enum Reply {
    Json(Value),
    /// An event stream that stays open and carries the events passed to [`Proxy::send`].
    Events,
}

#[derive(Default)]
pub(crate) struct Proxy {
    pub(crate) url: String,
    node: String,
    replies: Mutex<HashMap<String, Reply>>,
    pub(crate) streams: Mutex<Vec<TcpStream>>,
}

impl Proxy {
    pub(crate) fn to(node_url: &str) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}{PREFIX}", listener.local_addr().unwrap());
        let proxy = Arc::new(Self { url, node: node_url.replace("http://", ""), ..Self::default() });
        let shared = proxy.clone();
        std::thread::spawn(move || {
            for (client, proxy) in listener.incoming().flatten().zip(std::iter::repeat(shared)) {
                std::thread::spawn(move || proxy.serve(client));
            }
        });
        proxy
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

    fn serve(&self, mut client: TcpStream) -> io::Result<()> {
        let head: Vec<_> = BufReader::new(&client)
            .lines()
            .map_while(Result::ok)
            .take_while(|line| !line.is_empty())
            .collect();
        let Some(target) = head.first().and_then(|line| line.split(' ').nth(1)?.strip_prefix(PREFIX)) else {
            return Ok(());
        };
        let ok =
            |media: &str| format!("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-type: {media}\r\n\r\n");
        let reply = self.replies.lock().get(target.split('?').next().unwrap()).cloned();
        match reply {
            Some(Reply::Json(body)) => {
                client.write_all(format!("{}{body}", ok("application/json")).as_bytes())
            }
            Some(Reply::Events) => client
                .write_all(ok("text/event-stream").as_bytes())
                .map(|()| self.streams.lock().push(client)),
            None => {
                let mut node = TcpStream::connect(&self.node)?;
                let headers = head[1..].join("\r\n").replace("keep-alive", "close");
                node.write_all(format!("GET {target} HTTP/1.1\r\n{headers}\r\n\r\n").as_bytes())?;
                io::copy(&mut node, &mut client).map(drop)
            }
        }
    }
}
