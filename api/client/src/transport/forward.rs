//! A request over plain HTTP that a proxy forwards. Its first line must have the whole URL, but ureq does not know of
//! the proxy, and writes only the path.

use ureq::unversioned::transport::{Buffers, NextTimeout, Transport};
use ureq::{Error, Proxy};

use crate::url::authorization;

/// A connection to a proxy, for one request.
pub(super) struct Forwarded {
    connection: Box<dyn Transport>,
    /// What goes before the path, and after the first line. `None` once that is sent.
    additions: Option<(String, Vec<u8>)>,
}

impl Forwarded {
    pub(super) fn new(connection: Box<dyn Transport>, origin: String, proxy: &Proxy) -> Self {
        let login = authorization(&proxy.uri().to_string());
        let header = login.map(|login| [b"proxy-authorization: ", login.as_bytes(), b"\r\n"].concat());
        Self { connection, additions: Some((origin, header.unwrap_or_default())) }
    }
}

impl std::fmt::Debug for Forwarded {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Forwarded").finish_non_exhaustive()
    }
}

impl Transport for Forwarded {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.connection.buffers()
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        let Some((origin, headers)) = self.additions.take() else {
            return self.connection.transmit_output(amount, timeout);
        };
        // ureq writes the first line in one piece.
        let output = self.connection.buffers().output();
        let (room, written) = (output.len(), &output[..amount]);
        let after = |byte| written.iter().position(|it| *it == byte).map_or(amount, |at| at + 1);
        let (line, rest) = written.split_at(after(b'\n'));
        let (method, path) = line.split_at(after(b' ').min(line.len()));
        let head = [method, origin.as_bytes(), path, &headers, rest].concat();
        head.chunks(room).try_for_each(|part| {
            self.connection.buffers().output()[..part.len()].copy_from_slice(part);
            self.connection.transmit_output(part.len(), timeout)
        })
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.connection.await_input(timeout)
    }

    /// Keeps ureq from using the connection again, because nothing here shows where the next request begins.
    fn is_open(&mut self) -> bool {
        false
    }
}
