//! The roles of a [scripted node](super::scripted) in which it is a proxy in front of a real one.
//!
//! | role | what it does |
//! |---|---|
//! | `answers posts with STATUS` | Passes batches on, and then gives its own answer. All else works |
//! | `dies after a post with STATUS` | The same, and from then on it is `down with STATUS` |
//! | `down with STATUS` | Gives that answer to everything |
//! | `bars posts with STATUS` | Gives that answer to batches, and does not pass them on |
//! | `refuses posts with CODE` | Answers batches as a node does, with the error of that code |
//! | `bars ROUTE with STATUS`, `refuses ROUTE with CODE` | The same for a route, such as `/state` |
//! | `delays ROUTE` | Passes its requests on after 2 s |
//! | `awaits a crowd with COUNT` | Holds batches and reads of state back. Once it has so many, it refuses them with the code 30 |
//! | `cannot forward` | Answers batches as a replica does whose source has not answered |
//! | `limits sizes`, `resets large requests` | Passes up to 8 KiB, after a pause. More gets 413 or 414, or no answer |
//! | `caches` | Keeps the answers to `GET` for ever, whatever any header says |
//! | `is slow` | Sends the rows of a read over 4 s, at 100 KiB/s |
//! | `drips` | Sends them at 10 bytes a second |
//! | `unready` | The stale node, which says that it is not ready |
//! | `ends idle streams` | The restored node, which is idle. A stream has no comments, and ends after 1.5 s of silence |
//! | `never decides unknown batches` | Does not answer long polls for batches that it has not passed on. Posts get no verdict |
//! | `find fails` | Answers `/find` with 500 |
//!
//! A `STATUS` has a body of plain text. With `as JSON` after it, the body has all the fields of a node's error.
//! Its code is the status, or the number that follows.

use std::collections::BTreeMap;
use std::io::{self, Read as _, Write as _};
use std::net::TcpStream;
use std::thread::sleep;
use std::time::Duration;

use dgt_client::api::{ErrorCause, ErrorKind, NOT_FORWARDED, READY_HEADER};
use ledger_types::BatchId;
use parking_lot::{Condvar, Mutex};
use serde_json::{Value, json};
use tests::front::{Request, response, response_with};

const LARGEST_REQUEST: usize = 8 << 10;
/// Calls that are made meanwhile share the next request.
const POST_TIME: Duration = Duration::from_millis(100);
const IDLE_STREAM: Duration = Duration::from_millis(1_500);
const DELAY: Duration = Duration::from_secs(2);
/// After a longer silence, clients would repeat their requests, and so add to the crowd.
const CROWD_TIME: Duration = Duration::from_secs(9);
const TICK: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Gateway {
    /// By target.
    cache: Mutex<BTreeMap<String, Vec<u8>>>,
    /// The bodies of the posts of batches, which have their ids as text.
    posted: Mutex<String>,
    crowd: Mutex<usize>,
    crowd_is_whole: Condvar,
}

impl Gateway {
    /// Returns `None` if the role is not a gateway's, or the request is simply for the current node.
    pub(super) fn play(
        &self,
        role: &str,
        urls: &Value,
        request: &Request,
        mut client: &TcpStream,
    ) -> Option<io::Result<()>> {
        let url = |name: &str| urls[name].as_str().unwrap();
        let (role, detail) = role.split_once(" with ").unwrap_or((role, ""));
        let (target, is_batch) = (request.target(), request.head.starts_with("POST /batches"));
        let reads_rows = target.contains("/rows") || target.starts_with("/query");
        let is_long_poll = target.contains("wait=") && !target.contains("wait=0");
        let is_large = request.body.len() > LARGEST_REQUEST;
        let is_long = request.head.len() > LARGEST_REQUEST;
        let role = match role.split_once(' ') {
            Some((verb, route)) if route.starts_with('/') => target.starts_with(route).then_some(verb)?,
            _ => role,
        };
        let answer = match role {
            "answers posts" | "dies after a post" if is_batch => {
                request.pass_to(url("current"));
                own_error(detail)
            }
            "down" | "bars" => own_error(detail),
            "bars posts" if is_batch => own_error(detail),
            "refuses posts" if is_batch => refusal(detail),
            "refuses" => refusal(detail),
            "delays" => {
                sleep(DELAY);
                return None;
            }
            "awaits a crowd" if is_batch || target.starts_with("/state") => {
                if self.joins_crowd_of(detail.parse().unwrap()) { refusal("30") } else { own_error("403") }
            }
            "cannot forward" if is_batch => not_forwarded(),
            "limits sizes" if is_large => own_error("413"),
            "limits sizes" if is_long => own_error("414"),
            "resets large requests" if is_large || is_long => Vec::new(),
            "limits sizes" | "resets large requests" if is_batch => {
                sleep(POST_TIME);
                return None;
            }
            "caches" if request.head.starts_with("GET") => {
                // Other scenarios add blocks. On an idle network, the position would stay the same.
                let key = target.split(['?', '&']).filter(|part| !part.starts_with("seen=")).collect();
                let mut cache = self.cache.lock();
                cache.entry(key).or_insert_with(|| request.pass_to(url("current"))).clone()
            }
            "is slow" if reads_rows => {
                return Some(trickle(&request.pass_to(url("current")), 10 << 10, client));
            }
            "drips" if reads_rows => return Some(trickle(&request.pass_to(url("current")), 1, client)),
            "unready" if target.starts_with("/readyz") => unready(&nodes_error(ErrorKind::NodeNotReady)),
            "unready" => unready(&request.accepting_stale().pass_to(url("stale"))),
            "ends idle streams" => return Some(pass_until_idle(request, url("restored"), client)),
            "never decides unknown batches" if is_batch => {
                *self.posted.lock() += &String::from_utf8_lossy(&request.body);
                request.pass_to(url("current"));
                response("202 Accepted")
            }
            "never decides unknown batches" if is_long_poll && !self.knows(request) => {
                return Some(client.peek(&mut [0]).map(drop));
            }
            "find fails" if target.starts_with("/find") => own_error("500"),
            _ => return None,
        };
        Some(client.write_all(&answer))
    }

    /// Whether so many requests have come together in time.
    fn joins_crowd_of(&self, count: usize) -> bool {
        let mut crowd = self.crowd.lock();
        *crowd += 1;
        if *crowd == count {
            self.crowd_is_whole.notify_all();
        }
        self.crowd_is_whole.wait_while_for(&mut crowd, |crowd| *crowd < count, CROWD_TIME);
        *crowd >= count
    }

    fn knows(&self, question: &Request) -> bool {
        let text = format!("{} {}", question.target(), String::from_utf8_lossy(&question.body));
        let mut words = text.split(|character: char| !character.is_ascii_hexdigit());
        words.any(|word| word.parse::<BatchId>().is_ok() && self.posted.lock().contains(word))
    }
}

fn own_error(status: &str) -> Vec<u8> {
    let Some((status, code)) = status.split_once(" as JSON") else {
        return response_with(&format!("{status} Gateway Error"), "upstream reset");
    };
    let code: u32 = code.trim().parse().or(status.parse()).unwrap();
    json_response(status, &json!({"code": code, "title": "Error", "message": "upstream reset"}))
}

/// A node's error with this code.
pub(super) fn refusal(code: &str) -> Vec<u8> {
    nodes_error(*ErrorKind::ALL.iter().find(|kind| kind.code().to_string() == code).unwrap())
}

fn nodes_error(kind: ErrorKind) -> Vec<u8> {
    let (code, status, title, message) = kind.row();
    json_response(&status.to_string(), &json!({"code": code, "title": title, "message": message}))
}

fn not_forwarded() -> Vec<u8> {
    let (code, status, title, _) = ErrorKind::ValidatorNotReady.row();
    let error =
        json!({"cause": ErrorCause::NotForwarded, "code": code, "title": title, "message": NOT_FORWARDED});
    json_response(&status.to_string(), &error)
}

fn json_response(status: &str, error: &Value) -> Vec<u8> {
    response_with(
        &format!("{status} Error\r\ncontent-type: application/json"),
        json!({"error": error}).to_string(),
    )
}

fn unready(answer: &[u8]) -> Vec<u8> {
    let (answer, header) = (String::from_utf8_lossy(answer), format!("\r\n{READY_HEADER}: false"));
    answer.replace(&header, "").replacen("\r\n", &format!("{header}\r\n"), 1).into()
}

/// Pads the JSON of an answer with 400 KiB of spaces, and sends so many bytes at each tick.
fn trickle(answer: &[u8], bytes: usize, mut client: &TcpStream) -> io::Result<()> {
    let (head, body) = str::from_utf8(answer).unwrap().split_once("\r\n\r\n").unwrap();
    let padded = " ".repeat(400 << 10) + body;
    let length = |body: &str| format!("content-length: {}", body.len());
    assert!(head.contains(&length(body)), "{head}");
    write!(client, "{}\r\n\r\n", head.replace(&length(body), &length(&padded)))?;
    padded.as_bytes().chunks(bytes).try_for_each(|piece| {
        sleep(TICK);
        client.write_all(piece)
    })
}

fn pass_until_idle(request: &Request, url: &str, mut client: &TcpStream) -> io::Result<()> {
    let mut node = request.send_to(url)?;
    node.set_read_timeout(Some(IDLE_STREAM))?;
    let mut buffer = [0; 16 << 10];
    while let length @ 1.. = node.read(&mut buffer)? {
        let piece = &mut buffer[..length];
        // Empty lines mean nothing in a stream, and keep the length of its chunk.
        for line in piece.split_mut(|byte| *byte == b'\n').filter(|line| line.starts_with(b":")) {
            line.fill(b'\n');
        }
        client.write_all(piece)?;
    }
    Ok(())
}
