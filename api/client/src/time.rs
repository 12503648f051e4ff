//! The time from which deadlines count.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use dgt_api_types::{Data, Vertex, chain_time_ms};

use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::Request;

/// A payment that is postdated by this much, and valid for a day, expires while its transfer id still protects it.
const BELIEVED_AHEAD: Duration = Duration::from_secs(3 * 86_400);

impl Client {
    /// The chain's time in milliseconds since 1970, from which deadlines count: this machine's clock, or 1 ms after the
    /// newest block if that is later.
    ///
    /// # Errors
    /// [`Error::TimeAhead`] if that block is more than 3 days ahead. Its time is only the node's word, and what you
    /// sign with it can be posted until then.
    pub fn now_ms(&self) -> Result<u64> {
        self.now_ms_within(BELIEVED_AHEAD)
    }

    /// Like [`Client::now_ms`], with another limit on how far the newest block may be ahead.
    pub fn now_ms_within(&self, limit: Duration) -> Result<u64> {
        let request = self.waiting(Request::get("/dag")).query("limit", 1);
        let [head] = self.sharing_reads().call::<Data<[Vertex; 1]>>(&request)?.data;
        let clock_ms = clock_ms();
        let now_ms = chain_time_ms(clock_ms, head.time_ms.0);
        self.node().clock_check.note(now_ms == clock_ms);
        match Duration::from_millis(now_ms - clock_ms) {
            ahead if ahead > limit => Err(Error::TimeAhead { url: self.url().to_owned(), ahead }),
            _ => Ok(now_ms),
        }
    }

    /// Like [`Client::now_ms`], but without a request if that has just returned the clock.
    pub(crate) fn signing_time_ms(&self) -> Result<u64> {
        if self.node().clock_check.is_valid() && !self.is_fresh { Ok(clock_ms()) } else { self.now_ms() }
    }
}

/// A node's time, but no further ahead of the clock than [`Client::now_ms`] accepts.
pub(crate) fn believed_ms(told_ms: u64) -> u64 {
    told_ms.min(clock_ms() + BELIEVED_AHEAD.as_millis() as u64)
}

pub(crate) fn clock_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64
}
