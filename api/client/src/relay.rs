//! Reads on behalf of another HTTP client, for `dgt gateway`: with failover, and without parsing or buffering the body.

use std::io::{Cursor, Read};
use std::time::Duration;

use dgt_api_types::{ErrorKind, Position};
use ureq::http::header::CONTENT_LENGTH;
use ureq::http::{HeaderMap, StatusCode};

use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::{Request, TimeLimit};
use crate::stopper::Stopper;
use crate::stream::SILENCE;

/// How long a node waits by default if `wait` is not a number.
const UNSPECIFIED_WAIT: Duration = Duration::from_secs(300);

/// A node's response, whose body may be a stream.
pub struct Relayed {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Box<dyn Read + Send>,
}

impl Client {
    /// Sends a read to the nodes in turn. A node's error is returned as a response if any other node would return it too.
    /// A request without a timeout is a stream. `stopper` ends the request, also while its body is being read.
    #[doc(hidden)]
    pub fn relay(&self, request: &Request, stopper: &Stopper) -> Result<Relayed> {
        let wait =
            request.query.get("wait").map(|text| text.parse().map_or(UNSPECIFIED_WAIT, Duration::from_secs));
        let time = match request.time {
            TimeLimit::After(_) if request.path == "/query" => TimeLimit::WhileAlive,
            TimeLimit::After(_) => TimeLimit::After(request.asked_wait().max(wait.unwrap_or_default())),
            exact => exact,
        };
        let request = Request { time, stopper: Some(stopper.clone()), ..request.clone() };
        self.clone().seeking_holder().on_any(|node| {
            let relayed = node.relay_once(&request);
            // That is no failure of the node, so the client stays with it.
            if stopper.is_stopped() {
                Err(node.unexpected(&request.path, "the request was stopped"))
            } else {
                relayed
            }
        })
    }

    fn relay_once(&self, request: &Request) -> Result<Relayed> {
        let seen = self.position().map(|position| position.to_string());
        let added = Vec::from_iter(seen.as_deref().map(|seen| ("seen", seen)));
        let silence = matches!(request.time, TimeLimit::Exactly(None)).then_some(SILENCE);
        let mut opened = self.node().open(request, &added, silence)?;
        // A relayed refusal goes to another program, which must not learn this machine's paths.
        opened.token_place = None;
        let (status, mut headers) = (opened.response.status(), opened.response.headers().clone());
        // A request's own `seen` replaces the client's, and the response may echo it.
        let is_own_position = !request.query.contains_key("seen");
        let position = opened.header::<Position>(Position::HEADER);
        if status.is_success() {
            self.learn(position.filter(|_| is_own_position), None);
            return Ok(Relayed {
                status,
                headers,
                body: Box::new(opened.response.into_body().into_reader()),
            });
        }
        let response = opened.read()?;
        let error = response.clone().into_error();
        if is_own_position {
            self.learn(position, Some(&error));
        }
        let is_about_the_request = matches!(error, Error::Refused(_))
            && status.is_client_error()
            && status != StatusCode::UNAUTHORIZED
            && !error.is_temporary()
            && !error.is(ErrorKind::NotHolder);
        if !is_about_the_request {
            return Err(error);
        }
        // Reading has masked any token that the body quotes.
        headers.insert(CONTENT_LENGTH, response.body.len().into());
        Ok(Relayed { status, headers, body: Box::new(Cursor::new(response.body)) })
    }
}
