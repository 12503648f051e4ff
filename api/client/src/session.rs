//! Keeps reads from going backwards, and makes them fresh.
//!
//! Each answer has its node's position. The client keeps the highest, and returns it with each request, so a node that
//! lacks that block waits or refuses. If the block was undone, the caller gets one error, and the client starts anew.

use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use dgt_api_types::{ErrorKind, Position, refuses_stale_reads};
use ureq::http::StatusCode;

use crate::client::{Client, Hook};
use crate::error::{Error, Refusal, Result};
use crate::node::Opened;
use crate::request::{Request, Response};

/// How long a node may take to confirm the first read of a [`Session::opening_fresh`], in seconds.
const OPENING: &str = "2";
/// The same for a [`Session::strict`], which should outlast the start of a node.
const STRICT_OPENING: &str = "5";

/// What the clients that share it have seen.
#[derive(Clone, Default)]
#[doc(hidden)]
pub struct Session(Arc<Mutex<Seen>>);

#[derive(Default)]
struct Seen {
    position: Option<Position>,
    /// The URLs of the nodes that have found the position to be of another network.
    foreign: BTreeSet<String>,
    /// Is there until a read has been fresh, or could not be.
    opening: Option<Hook>,
    /// Whether that read fails if its node cannot confirm it.
    is_strict: bool,
}

impl Session {
    /// The first read is fresh if the network can do that. If its node cannot confirm it, `unconfirmed` is called, and
    /// the read is served as it is.
    pub fn opening_fresh(unconfirmed: impl Fn(&Error) + Send + Sync + 'static) -> Self {
        Self(Arc::new(Mutex::new(Seen { opening: Some(Arc::new(unconfirmed)), ..Seen::default() })))
    }

    /// Like [`Session::opening_fresh`], but reads fail until one is confirmed.
    pub fn strict() -> Self {
        let session = Self::opening_fresh(|_| ());
        session.lock().is_strict = true;
        session
    }

    fn lock(&self) -> MutexGuard<'_, Seen> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Client {
    /// The highest position that this client and its clones have seen, in answers and events. No read goes below it.
    pub fn position(&self) -> Option<Position> {
        self.session.as_ref()?.lock().position
    }

    /// Makes later reads include the block at a position, such as that of another process.
    pub fn see(&self, position: Position) {
        let Some(mut seen) = self.session.as_ref().map(Session::lock) else { return };
        if seen.position.is_none_or(|known| known.height <= position.height) {
            let network = position.network.or_else(|| seen.position?.network);
            seen.position = Some(Position { network, ..position });
        }
    }

    /// Makes one [fresh](Self::fresh) read, and returns its position. So all later reads see what is final now.
    pub fn confirm(&self) -> Result<Position> {
        self.on_any(|node| node.confirm_by(Request::get("/dag")))
    }

    #[doc(hidden)]
    pub fn confirm_within(&self, patience: Duration) -> Result<Position> {
        let limit = patience + Duration::from_millis(500);
        self.confirm_by(Request::get("/dag").query("fresh", patience.as_secs()).timeout(Some(limit)))
    }

    fn confirm_by(&self, request: Request) -> Result<Position> {
        let (response, position) = self.fresh().exchange(&request.query("limit", 1))?;
        position.filter(|_| response.status.is_success()).ok_or_else(|| response.into_error())
    }

    /// Sends a request to the node in use, with the client's position.
    pub(crate) fn open(&self, request: &Request, fresh: Option<&str>) -> Result<Opened> {
        let seen = self.position().map(|position| position.to_string());
        // No cache has an answer for a URL that is new, even if it ignores all headers. Nodes ignore its value.
        let nonce = fresh.map(|_| format!("{:016x}", RandomState::new().hash_one(SystemTime::now())));
        let added = [("seen", seen.as_deref()), ("fresh", fresh), ("nonce", nonce.as_deref())];
        self.node().open(
            request,
            &Vec::from_iter(added.iter().filter_map(|(name, it)| Some((*name, (*it)?)))),
            None,
        )
    }

    /// Returns the response, and its node's position.
    pub(crate) fn exchange(&self, request: &Request) -> Result<(Response, Option<Position>)> {
        let may_be_fresh = !request.is_submission() && !request.query.contains_key("head");
        let is_demanded = self.is_fresh && may_be_fresh;
        let session = self.session.as_ref().filter(|_| may_be_fresh);
        let opening = session.and_then(|it| it.lock().opening.clone()).filter(|_| !is_demanded);
        let is_session_strict = session.is_some_and(|session| session.lock().is_strict);
        let patience = if is_session_strict { STRICT_OPENING } else { OPENING };
        let fresh = if is_demanded { Some("true") } else { opening.as_ref().map(|_| patience) };
        let may_be_stale = !self.is_strict
            && !is_session_strict
            && fresh.is_none()
            && !request.query.contains_key("fresh")
            && !request.query.contains_key("stale")
            && refuses_stale_reads(request.route());
        // A node of 0.6.0 refuses the parameter from a limited token, so a ready node never gets it.
        if may_be_stale && self.node().readiness.is_unready() {
            return self.exchange(&request.clone().query("stale", true));
        }
        let opened = self.open(request, fresh)?;
        let position = opened.header::<Position>(Position::HEADER);
        let is_fresh = opened.header(Position::FRESH_HEADER) == Some(true);
        let response = opened.read()?;
        let error = (!response.status.is_success()).then(|| response.clone().into_error());
        self.learn(position, error.as_ref());

        let is = |kind| error.as_ref().is_some_and(|error| error.is(kind));
        if is(ErrorKind::FreshUnconfirmed) && is_session_strict {
            return Ok((response, position));
        }
        if is(ErrorKind::FreshUnconfirmed) && may_be_stale {
            return self.exchange(&request.clone().query("stale", true));
        }
        let is_unconfirmed =
            opening.is_some() && (is(ErrorKind::FreshUnconfirmed) || is(ErrorKind::FreshUnsupported));
        // A proxy's 404 has no position either, and says nothing about the node.
        let is_absent =
            matches!(&error, Some(Error::Refused(refusal)) if refusal.status == StatusCode::NOT_FOUND);
        let is_ignored = position.is_none() && (error.is_none() || is_absent);
        if let Some(session) = session.filter(|_| is_fresh || is_unconfirmed || is_ignored) {
            session.lock().opening = None;
        }
        if let Some((hook, error)) = opening.zip(error).filter(|_| is_unconfirmed) {
            if error.is(ErrorKind::FreshUnconfirmed) {
                hook(&error);
            }
            return self.exchange(request);
        }
        if is_demanded && is_ignored {
            let reason = "the response lacks the header dgt-position that confirms a fresh read. Check that no proxy \
                          drops that header";
            return Err(Refusal::of(ErrorKind::FreshUnsupported, reason).into());
        }
        Ok((response, position))
    }

    /// Notes what an answer of the node in use says about the client's position.
    pub(crate) fn learn(&self, position: Option<Position>, error: Option<&Error>) {
        let Some(mut seen) = self.session.as_ref().map(Session::lock) else { return };
        let is = |kind| error.is_some_and(|error| error.is(kind));
        if is(ErrorKind::PositionForeign) {
            seen.foreign.insert(self.url().to_owned());
        } else if position.is_some() {
            seen.foreign.remove(self.url());
        }
        // One node may only lack the newest rollback, or have been listed by mistake.
        if is(ErrorKind::PositionUndone) || seen.foreign.len() >= self.all_nodes {
            (seen.position, seen.foreign) = Default::default();
            self.forget_write_protocol();
        } else if let Some(position) = position.filter(|_| !is(ErrorKind::PositionForeign)) {
            drop(seen);
            self.see(position);
        }
    }
}
