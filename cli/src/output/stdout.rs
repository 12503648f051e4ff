//! Detects a broken pipe on standard output.

use std::io::{self, ErrorKind, Write};

/// A wrapper for standard output that records whether the reader has closed the pipe. For example, `head` closes it
/// early.
pub(crate) struct Stdout {
    stdout: io::Stdout,
    is_closed: bool,
}

impl Stdout {
    pub(crate) fn new() -> Self {
        Self { stdout: io::stdout(), is_closed: false }
    }

    /// Whether the process that reads the output has closed the pipe. If so, a write error does not fail the command.
    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    fn note<T>(&mut self, result: io::Result<T>) -> io::Result<T> {
        self.is_closed |= result.as_ref().is_err_and(|error| error.kind() == ErrorKind::BrokenPipe);
        result
    }
}

impl Write for Stdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.stdout.write(bytes);
        self.note(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        let flushed = self.stdout.flush();
        self.note(flushed)
    }
}
