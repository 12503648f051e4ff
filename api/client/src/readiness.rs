//! Leaves a node that says that it is not ready, if another one is. Such a node serves some reads, but may be far behind.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ureq::http::StatusCode;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::node::Opened;
use crate::request::Request;

const PROBE_TIME: Duration = Duration::from_secs(1);
/// How long the client stays with an unready node after it has found no better one.
const SEARCH_PAUSE: Duration = Duration::from_secs(10);

/// What a client knows of one node.
#[derive(Default)]
pub(crate) struct Readiness {
    is_unready: AtomicBool,
    searched_in_vain: Mutex<Option<Instant>>,
}

impl Readiness {
    pub(crate) fn note(&self, answer: &Opened) {
        self.is_unready.store(answer.is_from_unready_node(), Ordering::Relaxed);
    }

    pub(crate) fn is_unready(&self) -> bool {
        self.is_unready.load(Ordering::Relaxed)
    }

    fn last_search(&self) -> MutexGuard<'_, Option<Instant>> {
        self.searched_in_vain.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Client {
    /// Failover for a read. If the node that serves it is not ready, it is repeated at one that is.
    pub(crate) fn on_any<T>(&self, mut read: impl FnMut(&Self) -> Result<T>) -> Result<T> {
        let (first, served_by) = self.try_in_turn(|error| Some(error), &mut read);
        let Some(at) = served_by else { return first };
        let Some(ready) = self.leave_if_unready(at) else { return first };
        let second = read(&self.only(ready));
        if !second.as_ref().is_err_and(is_about_the_node) {
            return second;
        }
        *self.nodes[at].readiness.last_search() = Some(Instant::now());
        self.current.store(at, Ordering::Relaxed);
        first
    }

    /// Returns the ready node that is now in use, if the last answer of the node `at` says that it is not ready.
    pub(crate) fn leave_if_unready(&self, at: usize) -> Option<usize> {
        let own = &self.nodes[at].readiness;
        if self.nodes.len() == 1 || !own.is_unready() {
            return None;
        }
        // One thread searches, and the others wait for what it finds.
        let mut last_search = own.last_search();
        let current = self.current.load(Ordering::Relaxed);
        if last_search.is_some_and(|time| time.elapsed() < SEARCH_PAUSE) {
            return None;
        }
        if current != at && !self.nodes[current].readiness.is_unready() {
            return Some(current);
        }
        let ready = (at + 1..self.nodes.len()).chain(0..at).find(|other| self.only(*other).is_ready());
        match ready {
            Some(ready) => self.current.store(ready, Ordering::Relaxed),
            None => *last_search = Some(Instant::now()),
        }
        ready
    }

    fn is_ready(&self) -> bool {
        let answer = self.open(&Request::get("/readyz").timeout(Some(PROBE_TIME)), None);
        answer.and_then(Opened::read).is_ok_and(|answer| answer.status.is_success())
    }
}

/// Whether the error says nothing about what was to be read. Each node has its own tokens and private values.
fn is_about_the_node(error: &Error) -> bool {
    error.is_temporary()
        || !matches!(error, Error::Refused(_))
        || matches!(error.status(), Some(StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN))
}
