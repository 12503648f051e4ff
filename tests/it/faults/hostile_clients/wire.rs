//! Sends raw bytes over a socket, because an HTTP client library would correct malformed requests.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::time::Duration;

use crate::faults::hostile_clients::victim::kind;

/// Timeout of a read or write.
const PATIENCE: Duration = Duration::from_secs(60);

#[derive(Clone, Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) body: String,
}

impl Reply {
    pub(crate) fn kind(&self) -> String {
        kind(self.status, &self.body)
    }
}

/// Builds an HTTP/1.1 request with `Connection: close`. Each line in `headers` must end with CRLF.
pub(crate) fn request(line: &str, headers: &str, body: &[u8]) -> Vec<u8> {
    let head = format!("{line} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{headers}\r\n");
    [head.as_bytes(), body].concat()
}

/// A POST request with the matching `Content-Length`.
pub(crate) fn post(path: &str, content_type: &str, body: &[u8]) -> Vec<u8> {
    let headers = format!("Content-Type: {content_type}\r\nContent-Length: {}\r\n", body.len());
    request(&format!("POST {path}"), &headers, body)
}

/// Sends the bytes and reads responses until the node closes the connection.
pub(crate) fn exchange(address: SocketAddr, bytes: &[u8]) -> Vec<Reply> {
    replies(&converse(address, bytes, false))
}

/// Like [`exchange`], but shuts down the sending side after the last byte.
pub(crate) fn cut_off(address: SocketAddr, bytes: &[u8]) -> Vec<Reply> {
    replies(&converse(address, bytes, true))
}

fn converse(address: SocketAddr, bytes: &[u8], is_cut_off: bool) -> Vec<u8> {
    let mut socket = TcpStream::connect(address).unwrap();
    socket.set_read_timeout(Some(PATIENCE)).unwrap();
    socket.set_write_timeout(Some(PATIENCE)).unwrap();
    // The node may answer and close the connection before everything is sent.
    let is_sent = socket.write_all(bytes).is_ok();
    if is_cut_off && is_sent {
        let _ = socket.shutdown(Shutdown::Write);
    }
    let mut received = Vec::new();
    if let Err(error) = socket.read_to_end(&mut received) {
        assert_ne!(error.kind(), std::io::ErrorKind::WouldBlock, "the node never closed the connection");
    }
    received
}

/// Splits the received bytes into responses. A response without `Content-Length` extends to the end of the input.
fn replies(mut bytes: &[u8]) -> Vec<Reply> {
    let mut found = Vec::new();
    while let Some(end) = bytes.windows(4).position(|window| window == b"\r\n\r\n") {
        let head = String::from_utf8_lossy(&bytes[..end]).to_ascii_lowercase();
        let rest = &bytes[end + 4..];
        let length = head.split("content-length: ").nth(1).and_then(|text| text.lines().next()?.parse().ok());
        let body = &rest[..length.unwrap_or(rest.len()).min(rest.len())];
        let status = head.split(' ').nth(1).and_then(|text| text.parse().ok());
        let status = status.unwrap_or_else(|| panic!("not an HTTP response: {head}"));
        found.push(Reply { status, body: String::from_utf8_lossy(body).into_owned() });
        bytes = &rest[body.len()..];
    }
    assert!(bytes.is_empty(), "trailing bytes after the responses: {:?}", String::from_utf8_lossy(bytes));
    found
}
