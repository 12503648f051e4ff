//! Gives a request more time while its answer arrives at the least rate. ureq's own limits are fixed.

use std::cell::Cell;
use std::time::{Duration, Instant};

use dgt_api_types::transfer::extended;
use ureq::unversioned::transport::{Buffers, ConnectionDetails, Connector, NextTimeout, Transport};
use ureq::{Error, Timeout};

thread_local! {
    /// That of the request which this thread sends. ureq has no way to pass it to a connection from its pool.
    static PACE: Cell<Option<Pace>> = const { Cell::new(None) };
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    pub(crate) deadline: Instant,
    pub(crate) patience: Duration,
}

/// Applies to the next request of this thread.
pub(crate) fn set(pace: Option<Pace>) {
    PACE.set(pace);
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

impl<T> Paced<T> {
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
        let has_read = self.connection.await_input(timeout)?;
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
