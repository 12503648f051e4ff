//! A gateway that keeps its clients' connections, passes their requests on, and often fails as real ones do.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tests::front::Request;
use tests::random::Random;

/// Outside an outage, one of so many requests has a mishap.
const REQUESTS_PER_MISHAP: u64 = 30;
/// Long enough for the client's next call to overtake the request.
const DELAY: Duration = Duration::from_millis(700);
/// Only this ends the thread of a connection that the firewall has forgotten.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);
const BATCH_ID_CHARACTERS: usize = 128;

/// What the client gets instead of the node's answer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Reply {
    /// The gateway closes the connection.
    Nothing,
    Status500,
    Status502,
    Status503,
    Status504,
}

pub(super) const REPLIES: [Reply; 5] =
    [Reply::Status503, Reply::Status500, Reply::Status502, Reply::Status504, Reply::Nothing];

impl Reply {
    fn bytes(self) -> Option<Vec<u8>> {
        let (status, content_type, body) = match self {
            Self::Nothing => return None,
            // It resembles a node's error.
            Self::Status500 => (
                "500 Internal Server Error",
                "application/json",
                r#"{"error": {"code": 500, "message": "Internal error", "status": "INTERNAL"}}"#,
            ),
            Self::Status502 => ("502 Bad Gateway", "text/html", "<html><h1>502 Bad Gateway</h1></html>"),
            // These two are Envoy's words.
            Self::Status503 => (
                "503 Service Unavailable",
                "text/plain",
                "upstream connect error or disconnect/reset before headers. reset reason: connection termination",
            ),
            Self::Status504 => ("504 Gateway Timeout", "text/plain", "upstream request timeout"),
        };
        let head =
            format!("HTTP/1.1 {status}\r\ncontent-type: {content_type}\r\ncontent-length: {}", body.len());
        Some(format!("{head}\r\n\r\n{body}").into())
    }
}

/// When the request is passed on.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Passed {
    Never,
    BeforeReply,
    AfterReply,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Mishap {
    pub(super) reply: Reply,
    pub(super) passed: Passed,
}

impl Mishap {
    pub(super) fn draw(random: &mut Random) -> Self {
        let passed = [Passed::Never, Passed::BeforeReply, Passed::AfterReply][random.index(3)];
        Self { reply: REPLIES[random.index(REPLIES.len())], passed }
    }
}

/// Begins with a mishap for the next post of batches. If that is passed on, all later posts and requests for statuses
/// get the same reply. So the client must say what it knows, and cannot mend a wrong belief by trying again.
struct Outage {
    mishap: Mishap,
    has_begun: bool,
    struck: Option<Struck>,
}

/// The post with which an outage began.
pub(super) struct Struck {
    /// The id of the batch, if a node has accepted it before the reply.
    pub(super) accepted: Option<String>,
    /// How long the client has waited for the reply.
    pub(super) waited: Duration,
}

struct State {
    random: Random,
    outage: Option<Outage>,
    too_large: usize,
}

/// It serves one client, so that a mishap can be aimed at a call.
#[derive(Clone)]
pub(super) struct Gateway {
    upstream: String,
    state: Arc<Mutex<State>>,
}

impl Gateway {
    pub(super) fn serve(listener: TcpListener, upstream: &str, random: Random) -> Self {
        let state = Arc::new(Mutex::new(State { random, outage: None, too_large: 0 }));
        let gateway = Self { upstream: upstream.to_owned(), state };
        let serving = std::iter::repeat(gateway.clone());
        std::thread::spawn(move || {
            for (client, gateway) in listener.incoming().flatten().zip(serving) {
                std::thread::spawn(move || gateway.converse(&client));
            }
        });
        gateway
    }

    /// Has an [`Outage`] until the call ends.
    pub(super) fn during<T>(&self, mishap: Mishap, call: impl FnOnce() -> T) -> (T, Option<Struck>) {
        self.state.lock().outage = Some(Outage { mishap, has_begun: false, struck: None });
        let result = call();
        (result, self.state.lock().outage.take().and_then(|outage| outage.struck))
    }

    /// Whether an outage is hiding from the client that a node has accepted its batch.
    pub(super) fn hides_accepted_batch(&self) -> bool {
        let state = self.state.lock();
        let struck = state.outage.as_ref().and_then(|outage| outage.struck.as_ref());
        struck.is_some_and(|struck| struck.accepted.is_some())
    }

    /// How often it has passed a 413 back.
    pub(super) fn too_large(&self) -> usize {
        self.state.lock().too_large
    }

    fn converse(&self, mut client: &TcpStream) -> io::Result<()> {
        client.set_read_timeout(Some(IDLE_TIMEOUT))?;
        client.set_nodelay(true)?;
        let mut reader = BufReader::new(client);
        while let Some(answer) = self.answer(read(&mut reader)?) {
            client.write_all(&answer)?;
        }
        Ok(())
    }

    fn answer(&self, request: Request) -> Option<Vec<u8>> {
        let (mishap, begins_outage) = self.state.lock().mishap_for(&request);
        let Some(mishap) = mishap else { return Some(self.pass_on(&request)) };
        let (began, mut accepted) = (Instant::now(), None);
        match mishap.passed {
            Passed::Never => {}
            Passed::BeforeReply => accepted = accepted_batch(&self.pass_on(&request)),
            Passed::AfterReply => {
                let upstream = self.upstream.clone();
                std::thread::spawn(move || {
                    std::thread::sleep(DELAY);
                    request.pass_to(&upstream)
                });
            }
        }
        if let Some(outage) = self.state.lock().outage.as_mut().filter(|_| begins_outage) {
            outage.struck = Some(Struck { accepted, waited: began.elapsed() });
        }
        mishap.reply.bytes()
    }

    fn pass_on(&self, request: &Request) -> Vec<u8> {
        let answer =
            String::from_utf8(request.pass_to(&self.upstream)).expect("all these routes answer text");
        if answer.starts_with("HTTP/1.1 413") {
            self.state.lock().too_large += 1;
        }
        answer.replacen("Connection: close\r\n", "", 1).into()
    }
}

impl State {
    /// Also returns whether the request begins an outage.
    fn mishap_for(&mut self, request: &Request) -> (Option<Mishap>, bool) {
        let Some(outage) = &mut self.outage else {
            let is_unlucky = self.random.once_in(REQUESTS_PER_MISHAP);
            return (is_unlucky.then(|| Mishap::draw(&mut self.random)), false);
        };
        let is_post = request.head.starts_with("POST /batches");
        if is_post && !outage.has_begun {
            outage.has_begun = true;
            return (Some(outage.mishap), true);
        }
        let lasts = outage.has_begun && outage.mishap.passed != Passed::Never;
        // After a delayed post, the client may read its key's record, which is first unused and then its own.
        let is_hidden_key =
            outage.mishap.passed == Passed::BeforeReply && request.target().starts_with("/idempotency_key");
        let is_struck =
            lasts && (is_post || is_hidden_key || request.target().starts_with("/batch_statuses"));
        (is_struck.then_some(Mishap { passed: Passed::Never, ..outage.mishap }), false)
    }
}

fn read(client: &mut BufReader<&TcpStream>) -> io::Result<Request> {
    let mut request = Request { head: String::new(), body: Vec::new() };
    while !request.head.ends_with("\r\n\r\n") {
        let mut line = String::new();
        if client.read_line(&mut line)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        // The gateway reads the answers, so they must not be compressed.
        if !line.to_ascii_lowercase().starts_with("accept-encoding:") {
            request.head += &line;
        }
    }
    request.body.resize(request.header("content-length").map_or(0, |it| it.parse().unwrap()), 0);
    client.read_exact(&mut request.body)?;
    Ok(request)
}

fn accepted_batch(answer: &[u8]) -> Option<String> {
    let accepted = str::from_utf8(answer).ok()?.strip_prefix("HTTP/1.1 202")?;
    // The link keeps the post's parameters in alphabetical order, so a pinned network comes before the ids.
    let (_, query) = accepted.split_once("/batch_statuses?")?;
    let ids = query.split('&').find_map(|parameter| parameter.strip_prefix("id="))?;
    ids.get(..BATCH_ID_CHARACTERS).map(str::to_owned)
}
