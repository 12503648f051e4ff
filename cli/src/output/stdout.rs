//! Standard output, whose reader may close the pipe early, as `head` does.

use std::io::{self, ErrorKind, Write};

pub(crate) struct Stdout {
    stdout: io::Stdout,
    is_closed: bool,
    ignores_failures: bool,
    /// The first failure that was ignored, other than a closed pipe.
    failure: Option<io::Error>,
}

impl Stdout {
    /// A failure to print ends the command.
    pub(crate) fn for_read() -> Self {
        Self { stdout: io::stdout(), is_closed: false, ignores_failures: false, failure: None }
    }

    /// Printing never fails, because a write to the ledger must finish its work and exit by its outcome.
    pub(crate) fn for_write() -> Self {
        Self { ignores_failures: true, ..Self::for_read() }
    }

    /// Whether the process that reads the output has closed the pipe.
    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    pub(crate) fn into_failure(self) -> Option<io::Error> {
        self.failure
    }

    fn note<T>(&mut self, result: io::Result<T>, if_ignored: T) -> io::Result<T> {
        let Err(error) = result else { return result };
        self.is_closed |= error.kind() == ErrorKind::BrokenPipe;
        if !self.ignores_failures || error.kind() == ErrorKind::Interrupted {
            return Err(error);
        }
        if !self.is_closed {
            self.failure.get_or_insert(error);
        }
        Ok(if_ignored)
    }
}

impl Write for Stdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.stdout.write(bytes);
        self.note(written, bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let flushed = self.stdout.flush();
        self.note(flushed, ())
    }
}
