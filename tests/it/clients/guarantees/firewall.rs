//! The roles of a [scripted node](super::scripted) in which connections to the current node stay open.
//!
//! | role | what it does |
//! |---|---|
//! | `firewall` | Passes everything, until it is told to forget the connections that exist. Those then stay silent |
//! | `far firewall` | The same, and each answer takes 100 ms longer, so that calls overlap |
//! | `firewall before slow SQL` | The same, and a query takes 4 s |
//! | `firewall before scarce SQL` | The same, and other queries get 503 meanwhile, even if its client has left |

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use tests::front::Request;

use super::gateway::refusal;

const QUERY_TIME: Duration = Duration::from_secs(4);

#[derive(Default)]
pub(super) struct Firewall {
    /// How often it has forgotten its connections.
    generation: AtomicUsize,
    open: AtomicUsize,
    most_open: AtomicUsize,
    runs_query: AtomicBool,
}

impl Firewall {
    pub(super) fn forget(&self) {
        self.generation.fetch_add(1, SeqCst);
    }

    pub(super) fn most_connections(&self) -> usize {
        self.most_open.load(SeqCst)
    }

    /// Carries a connection, which began with the request `first`, until one side closes it.
    pub(super) fn carry(&self, role: &str, url: &str, first: &Request, client: &TcpStream) -> io::Result<()> {
        let node = TcpStream::connect(url.replace("http://", ""))?;
        let generation = self.generation.load(SeqCst);
        let is_known = || self.generation.load(SeqCst) == generation;
        let delay = |piece: &[u8]| match role {
            "far firewall" if piece.starts_with(b"HTTP/") => Duration::from_millis(100),
            "firewall before slow SQL" if piece.starts_with(b"POST /query") => QUERY_TIME,
            _ => Duration::ZERO,
        };
        let pass = |piece: &[u8], mut to: &TcpStream| {
            if role == "firewall before scarce SQL" && piece.starts_with(b"POST /query") {
                if self.runs_query.swap(true, SeqCst) {
                    return refuse_query(client);
                }
                std::thread::sleep(QUERY_TIME);
                self.runs_query.store(false, SeqCst);
            }
            std::thread::sleep(delay(piece));
            if is_known() { to.write_all(piece) } else { Ok(()) }
        };
        let pass_all = |mut from: &TcpStream, to: &TcpStream| {
            to.set_nodelay(true)?;
            let mut buffer = [0; 16 << 10];
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                pass(&buffer[..length], to)?;
            }
            if is_known() { to.shutdown(Shutdown::Both) } else { Ok(()) }
        };
        self.most_open.fetch_max(self.open.fetch_add(1, SeqCst) + 1, SeqCst);
        std::thread::scope(|scope| {
            scope.spawn(|| pass_all(&node, client));
            let passed = pass(&[first.head.as_bytes(), &first.body].concat(), &node)
                .and_then(|()| pass_all(client, &node));
            self.open.fetch_sub(1, SeqCst);
            passed.and(node.shutdown(Shutdown::Both))
        })
    }
}

/// The error ends the connection, on which the query's body may still come.
fn refuse_query(mut client: &TcpStream) -> io::Result<()> {
    client.write_all(&refusal("15"))?;
    io::copy(&mut client, &mut io::sink())?;
    Err(io::ErrorKind::ResourceBusy.into())
}
