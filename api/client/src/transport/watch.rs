//! Watches a request on its connection. ureq's own limits are fixed, and it does not say how far a request got.
//!
//! A request has more time while its bytes move at the least rate, or while its node shows that it lives. It has less
//! on a kept connection, which a firewall may have forgotten.

use std::cell::RefCell;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dgt_api_types::transfer::extended;
use ureq::unversioned::transport::{Buffers, ConnectionDetails, Connector, NextTimeout, Transport};
use ureq::{Error, Timeout};

use crate::stopper::Stopper;

/// A node that keeps a request waiting is probed after this long, and has as long to answer.
pub(crate) const PROBE_EVERY: Duration = Duration::from_secs(2);
const MISSES: u32 = 2;
/// How often a stream that waits looks whether it was stopped.
const STOP_CHECK: Duration = Duration::from_millis(200);

/// Says whether a node answers.
pub(crate) type Probe = Arc<dyn Fn() -> bool>;

thread_local! {
    /// The request that this thread sends. ureq has no way to pass it to a connection from its pool.
    static CURRENT: RefCell<(Watch, Progress)> = RefCell::default();
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    pub(crate) deadline: Instant,
    pub(crate) patience: Duration,
}

/// What applies to one request.
#[derive(Default)]
pub(crate) struct Watch {
    pub(crate) pace: Option<Pace>,
    /// How soon the answer must begin on a kept connection.
    pub(crate) kept_limit: Option<Duration>,
    /// Closes all kept connections instead. A firewall that has forgotten one has probably forgotten all.
    pub(crate) needs_new: bool,
    /// Is asked until the answer's head has arrived.
    pub(crate) probe: Option<Probe>,
    pub(crate) stopper: Option<Stopper>,
}

/// How far a request got.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Progress {
    /// No byte of it has left.
    #[default]
    Unsent,
    /// It left on a kept connection, from which nothing has come since. A failure says nothing about the node.
    Unheard,
    Sent,
}

impl Watch {
    /// Applies to the request that `send` makes on this thread. A probe is such a request within another.
    pub(crate) fn over<T>(self, send: impl FnOnce() -> T) -> (T, Progress) {
        let outer = CURRENT.replace((self, Progress::Unsent));
        let result = send();
        (result, CURRENT.replace(outer).1)
    }
}

fn note(progress: Progress) {
    CURRENT.with_borrow_mut(|(_, noted)| *noted = progress);
}

#[derive(Debug)]
pub(super) struct WatchConnector;

impl<In: Transport> Connector<In> for WatchConnector {
    type Out = Watched<In>;

    fn connect(&self, _: &ConnectionDetails<'_>, connection: Option<In>) -> Result<Option<Self::Out>, Error> {
        Ok(connection.map(|connection| Watched { connection, phase: Phase::New, pace: None, stopper: None }))
    }
}

#[derive(Debug)]
pub(super) struct Watched<T> {
    connection: T,
    phase: Phase,
    /// These outlast [`Watch::over`], because the body is read later, and perhaps by another thread.
    pace: Option<Pace>,
    stopper: Option<Stopper>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Phase {
    New,
    /// Only a kept connection has a time by which it must have answered.
    Asking {
        answer_by: Option<Instant>,
    },
    Answered,
}

impl<T: Transport> Watched<T> {
    fn begin_request(&mut self) {
        let is_kept = self.phase == Phase::Answered;
        CURRENT.with_borrow(|(watch, _)| {
            (self.pace, self.stopper) = (watch.pace, watch.stopper.clone());
            let limit = watch.kept_limit.filter(|_| is_kept);
            self.phase =
                Phase::Asking { answer_by: limit.and_then(|limit| Instant::now().checked_add(limit)) };
        });
        note(if is_kept { Progress::Unheard } else { Progress::Sent });
    }

    fn shortened(&self, timeout: NextTimeout) -> NextTimeout {
        let until = |timeout: NextTimeout, end: Option<Instant>, reason| match end
            .map(|end| end.saturating_duration_since(Instant::now()))
        {
            Some(left) if left < *timeout.after => NextTimeout { after: left.into(), reason, ..timeout },
            _ => timeout,
        };
        let paced = until(timeout, self.pace.map(|pace| pace.deadline), Timeout::Global);
        match self.phase {
            Phase::Asking { answer_by } => until(paced, answer_by, Timeout::RecvResponse),
            Phase::New | Phase::Answered => paced,
        }
    }

    fn earn_time(&mut self, bytes: usize) {
        if let Some(Pace { deadline, patience }) = &mut self.pace {
            *deadline = extended(*deadline, bytes, *patience, Instant::now());
        }
    }

    /// Waits for input. After each `interval` without any, `check` gets the time that is left, and may end the wait.
    fn await_checking(
        &mut self,
        timeout: NextTimeout,
        interval: Duration,
        mut check: impl FnMut(Duration) -> Result<(), Error>,
    ) -> Result<bool, Error> {
        let began = Instant::now();
        let left = || timeout.after.saturating_sub(began.elapsed());
        while left() > interval {
            match self.connection.await_input(NextTimeout { after: interval.into(), ..timeout }) {
                Err(Error::Timeout(_)) => check(left())?,
                ended => return ended,
            }
        }
        // The answer may have come during the last check.
        let after = left().max(Duration::from_millis(1)).into();
        self.connection.await_input(NextTimeout { after, ..timeout })
    }

    fn await_while_alive(&mut self, timeout: NextTimeout, is_alive: &Probe) -> Result<bool, Error> {
        let mut misses = 0;
        self.await_checking(timeout, PROBE_EVERY, |left| {
            // A probe must not carry the request beyond its limit.
            if left > PROBE_EVERY {
                misses = if is_alive() { 0 } else { misses + 1 };
            }
            if misses < MISSES {
                return Ok(());
            }
            // It is the node that is silent, and not only this connection.
            note(Progress::Sent);
            Err(Error::Timeout(Timeout::RecvResponse))
        })
    }
}

impl<T: Transport> Transport for Watched<T> {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.connection.buffers()
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        if !matches!(self.phase, Phase::Asking { .. }) {
            self.begin_request();
        }
        self.connection.transmit_output(amount, self.shortened(timeout))?;
        self.earn_time(amount);
        Ok(())
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        let (timeout, before) = (self.shortened(timeout), self.buffers().input().len());
        let probe = CURRENT.with_borrow(|(watch, _)| watch.probe.clone());
        let has_read = match (probe, self.stopper.clone()) {
            _ if timeout.after.is_zero() => return Err(Error::Timeout(timeout.reason)),
            (Some(probe), _) => self.await_while_alive(timeout, &probe)?,
            (None, Some(stopper)) => self.await_checking(timeout.for_read(), STOP_CHECK, |_| {
                if stopper.is_stopped() { Err(io::Error::other("stopped").into()) } else { Ok(()) }
            })?,
            (None, None) => self.connection.await_input(timeout)?,
        };
        if has_read && self.phase != Phase::Answered {
            self.phase = Phase::Answered;
            note(Progress::Sent);
        }
        let bytes = self.buffers().input().len().saturating_sub(before);
        self.earn_time(bytes);
        Ok(has_read)
    }

    /// ureq asks this when it takes a connection from its pool, and when it puts one there.
    fn is_open(&mut self) -> bool {
        let is_unwanted =
            CURRENT.with_borrow(|(watch, progress)| watch.needs_new && *progress == Progress::Unsent);
        !is_unwanted && self.connection.is_open()
    }

    fn is_tls(&self) -> bool {
        self.connection.is_tls()
    }
}
