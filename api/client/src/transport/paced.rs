//! Gives a request more time while its answer arrives at the least rate, or while its node shows that it lives.
//! ureq's own limits are fixed.

use std::cell::{Cell, RefCell};
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dgt_api_types::transfer::extended;
use ureq::unversioned::transport::{Buffers, ConnectionDetails, Connector, NextTimeout, Transport};
use ureq::{Error, Timeout};

/// A node that keeps a request waiting is probed after this long, and has as long to answer.
pub(crate) const PROBE_EVERY: Duration = Duration::from_secs(2);
const MISSES: u32 = 2;

/// Says whether a node answers.
pub(crate) type Probe = Arc<dyn Fn() -> bool>;

thread_local! {
    /// That of the request which this thread sends. ureq has no way to pass it to a connection from its pool.
    static PACE: Cell<Option<Pace>> = const { Cell::new(None) };
    static PROBE: RefCell<Option<Probe>> = const { RefCell::new(None) };
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    pub(crate) deadline: Instant,
    pub(crate) patience: Duration,
}

/// Applies to the next request of this thread.
pub(crate) fn set(pace: Option<Pace>, probe: Option<Probe>) {
    PACE.set(pace);
    PROBE.set(probe);
}

#[derive(Debug)]
pub(super) struct PacedConnector;

impl<In: Transport> Connector<In> for PacedConnector {
    type Out = Paced<In>;

    fn connect(&self, _: &ConnectionDetails<'_>, connection: Option<In>) -> Result<Option<Self::Out>, Error> {
        Ok(connection.map(|connection| Paced { connection, pace: None }))
    }
}

#[derive(Debug)]
pub(super) struct Paced<T> {
    connection: T,
    pace: Option<Pace>,
}

impl<T: Transport> Paced<T> {
    fn await_while_alive(&mut self, mut timeout: NextTimeout, is_alive: &Probe) -> Result<bool, Error> {
        let (began, limit, mut misses) = (Instant::now(), *timeout.after, 0);
        while *timeout.after > PROBE_EVERY {
            match self.connection.await_input(NextTimeout { after: PROBE_EVERY.into(), ..timeout }) {
                Err(Error::Timeout(_)) => {}
                Err(Error::Io(error)) if error.kind() == ErrorKind::TimedOut => {}
                ended => return ended,
            }
            // A probe must not carry the request beyond its limit.
            if limit.saturating_sub(began.elapsed()) > PROBE_EVERY {
                misses = if is_alive() { 0 } else { misses + 1 };
            }
            if misses == MISSES {
                return Err(Error::Timeout(Timeout::RecvResponse));
            }
            // To ureq, zero is no limit.
            timeout.after = limit.saturating_sub(began.elapsed()).max(Duration::from_millis(1)).into();
        }
        self.connection.await_input(timeout)
    }

    fn shortened(&self, timeout: NextTimeout) -> Result<NextTimeout, Error> {
        match self.pace.map(|pace| pace.deadline.saturating_duration_since(Instant::now())) {
            Some(Duration::ZERO) => Err(Error::Timeout(Timeout::Global)),
            Some(left) if left < *timeout.after => {
                Ok(NextTimeout { after: left.into(), reason: Timeout::Global, ..timeout })
            }
            _ => Ok(timeout),
        }
    }
}

impl<T: Transport> Transport for Paced<T> {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.connection.buffers()
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.pace = PACE.get();
        let timeout = self.shortened(timeout)?;
        self.connection.transmit_output(amount, timeout)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        let (timeout, before) = (self.shortened(timeout)?, self.buffers().input().len());
        // The probe is a request of this thread, too, and replaces what is set.
        let has_read = match PROBE.take() {
            Some(probe) => {
                self.await_while_alive(timeout, &probe).inspect(|_| PROBE.set(Some(probe.clone())))?
            }
            None => self.connection.await_input(timeout)?,
        };
        let bytes = self.buffers().input().len().saturating_sub(before);
        if let Some(Pace { deadline, patience }) = &mut self.pace {
            *deadline = extended(*deadline, bytes, *patience, Instant::now());
        }
        Ok(has_read)
    }

    fn is_open(&mut self) -> bool {
        self.connection.is_open()
    }

    fn is_tls(&self) -> bool {
        self.connection.is_tls()
    }
}
