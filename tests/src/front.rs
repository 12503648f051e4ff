//! A server in front of a node, whose behaviour a test chooses. It takes one request per connection, or [`forward`]s
//! whole connections.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use dgt_client::api::ErrorKind;
use serde_json::json;

pub struct Request {
    /// The request line and the headers.
    pub head: String,
    pub body: Vec<u8>,
}

impl Request {
    fn read(client: &TcpStream) -> io::Result<Self> {
        let mut reader = BufReader::new(client);
        let mut request = Self { head: String::new(), body: Vec::new() };
        while reader.read_line(&mut request.head)? > "\r\n".len() {}
        if request.head.is_empty() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        request.body.resize(request.header("content-length").map_or(0, |it| it.parse().unwrap()), 0);
        reader.read_exact(&mut request.body)?;
        Ok(request)
    }

    pub fn target(&self) -> &str {
        self.head.split(' ').nth(1).unwrap_or_default()
    }

    /// The same request with `stale=true`, so that a node serves it whether or not it has noticed that it is cut off.
    #[must_use]
    pub fn accepting_stale(&self) -> Self {
        let target = self.target();
        let separator = if target.contains('?') { '&' } else { '?' };
        let head = self.head.replacen(target, &format!("{target}{separator}stale=true"), 1);
        Self { head, body: self.body.clone() }
    }

    pub fn posts_batches(&self) -> bool {
        self.head.starts_with("POST /batches ") || self.head.starts_with("POST /batches?")
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        let mut headers = self.head.lines().filter_map(|line| line.split_once(": "));
        headers.find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    /// Copies the response of the node at `url` to `client` as it arrives, so it may be a stream.
    pub fn pipe(&self, url: &str, mut client: impl io::Write) -> io::Result<()> {
        io::copy(&mut self.send_to(url)?, &mut client).map(drop)
    }

    /// Returns the connection on which the node at `url` responds, and which it then closes.
    pub fn send_to(&self, url: &str) -> io::Result<TcpStream> {
        let mut node = TcpStream::connect(url.replace("http://", ""))?;
        let head =
            format!("{}\r\nconnection: close\r\n\r\n", self.head.trim_end().replace("keep-alive", "close"));
        node.write_all(&[head.as_bytes(), &self.body].concat())?;
        Ok(node)
    }

    /// Returns the response of the node at `url`.
    pub fn pass_to(&self, url: &str) -> Vec<u8> {
        let mut passed = Vec::new();
        self.pipe(url, &mut passed).map_or_else(|_| response("502 Bad Gateway"), |()| passed)
    }
}

/// A response with an empty JSON object. Headers may follow the status.
pub fn response(status: &str) -> Vec<u8> {
    response_with(status, "{}")
}

pub fn response_with(status: &str, body: impl AsRef<[u8]>) -> Vec<u8> {
    let body = body.as_ref();
    let head = format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", body.len());
    [head.as_bytes(), body].concat()
}

/// Starts a server and returns its URL. An empty answer just closes the connection.
pub fn serve(answer: impl Fn(Request) -> Vec<u8> + Send + Sync + 'static) -> String {
    serve_at("127.0.0.1:0", move |request, mut client| client.write_all(&answer(request)))
}

/// Like [`serve`], but `answer` also gets the connection, to keep it open or to write bit by bit.
pub fn serve_at(
    address: &str,
    answer: impl Fn(Request, TcpStream) -> io::Result<()> + Send + Sync + 'static,
) -> String {
    let listener = TcpListener::bind(address).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let answer = Arc::new(answer);
    std::thread::spawn(move || {
        for (client, answer) in listener.incoming().flatten().zip(std::iter::repeat(answer)) {
            std::thread::spawn(move || answer(Request::read(&client)?, client));
        }
    });
    url
}

/// Passes each connection on to the address that `target` returns, and returns its own address. `before_sending` gets
/// the length of each piece, in either direction, and may delay it.
pub fn forward(
    mut target: impl FnMut() -> String + Send + 'static,
    before_sending: impl Fn(usize) + Clone + Send + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for near in listener.incoming().flatten() {
            let Ok(far) = TcpStream::connect(target()) else { continue };
            for (from, to) in [(near.try_clone().unwrap(), far.try_clone().unwrap()), (far, near)] {
                let before_sending = before_sending.clone();
                std::thread::spawn(move || pass(from, to, before_sending));
            }
        }
    });
    address
}

fn pass(mut from: TcpStream, mut to: TcpStream, before_sending: impl Fn(usize)) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = [0; 16 << 10];
    while let Ok(length @ 1..) = from.read(&mut buffer) {
        before_sending(length);
        to.write_all(&buffer[..length])?;
    }
    to.shutdown(Shutdown::Write)
}

/// Stands for a network in which the first batches are accepted, but then take so long that later ones overtake them.
pub fn delaying_first_post(node: &str) -> String {
    let node = node.to_owned();
    let is_first = AtomicBool::new(true);
    serve(move |request| {
        if !(request.posts_batches() && is_first.swap(false, Ordering::Relaxed)) {
            return request.pass_to(&node);
        }
        let (node, client) = (node.clone(), dgt_client::Client::new(&node).unwrap());
        client.status().unwrap();
        std::thread::spawn(move || {
            std::thread::sleep(Duration::from_millis(500));
            request.pass_to(&node)
        });
        response(&format!("202 Accepted\r\ndgt-position: {}", client.position().unwrap()))
    })
}

/// Stands for a node that takes batches, but cannot confirm that it has the newest block.
pub fn unconfirming(node: &str) -> String {
    let node = node.to_owned();
    serve(move |request| {
        if !request.target().contains("fresh=") {
            return request.pass_to(&node);
        }
        let (code, status, title, message) = ErrorKind::FreshUnconfirmed.row();
        let body = json!({"error": {"code": code, "title": title, "message": message}});
        response_with(&format!("{status} Error"), body.to_string())
    })
}
