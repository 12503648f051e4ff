//! A client's side of the socket. Nothing here waits without a limit.

use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::io::{FdFlags, fcntl_setfd, retry_on_intr};
use rustix::net::{AddressFamily, SocketAddrUnix, SocketType};

use crate::wire::{AgentAnswer, AgentRequest, read_frame};

/// Connects. `UnixStream::connect` would wait forever once the accept queue of a hanging agent is full.
pub fn open(socket: &Path, patience: Duration) -> io::Result<UnixStream> {
    let stream = UnixStream::from(rustix::net::socket(AddressFamily::UNIX, SocketType::STREAM, None)?);
    fcntl_setfd(&stream, FdFlags::CLOEXEC)?;
    stream.set_write_timeout(Some(patience))?;
    let address = SocketAddrUnix::new(socket)?;
    retry_on_intr(|| rustix::net::connect(&stream, &address))?;
    Ok(stream)
}

/// Sends a request and reads its answer. After an error the stream is useless, because a late answer would be taken
/// for that of the next request.
pub fn exchange(
    stream: &UnixStream,
    request: AgentRequest<'_>,
    patience: Duration,
) -> io::Result<AgentAnswer> {
    let mut stream = Limited { stream, deadline: Instant::now() + patience };
    stream.write_all(&request.frame())?;
    AgentAnswer::decode(&read_frame(&mut stream)?).ok_or_else(|| ErrorKind::InvalidData.into())
}

/// One deadline for all reads and writes, so that single bytes cannot prolong the wait.
struct Limited<'a> {
    stream: &'a UnixStream,
    deadline: Instant,
}

impl Limited<'_> {
    fn left(&self) -> io::Result<Option<Duration>> {
        match self.deadline.saturating_duration_since(Instant::now()) {
            Duration::ZERO => Err(ErrorKind::TimedOut.into()),
            left => Ok(Some(left)),
        }
    }
}

impl Read for Limited<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.stream.set_read_timeout(self.left()?)?;
        self.stream.read(buffer)
    }
}

impl Write for Limited<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stream.set_write_timeout(self.left()?)?;
        self.stream.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
