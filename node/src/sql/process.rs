//! The node's handle to an SQL worker process.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use api::SqlAnswer;
use query::SelectError;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;

use super::worker::{COMMAND, JobOutcome, SqlJob};
use crate::thread;

/// A running worker process. Dropping this handle kills it.
pub(super) struct WorkerProcess {
    /// `None` only during the drop.
    child: Option<Child>,
    socket: BufReader<UnixStream>,
}

impl WorkerProcess {
    pub(super) fn start(program: &Path, file: &Path) -> io::Result<Self> {
        let (ours, theirs) = std::os::unix::net::UnixStream::pair()?;
        ours.set_nonblocking(true)?;
        let socket = BufReader::new(UnixStream::from_std(ours)?);
        let theirs = OwnedFd::from(theirs);
        let mut command = Command::new(program);
        command.arg0("dgt").args([COMMAND, "--"]).arg(file).env_clear();
        let child = command.stdin(theirs.try_clone()?).stdout(theirs).stderr(Stdio::null()).spawn();
        let child = child.map_err(|error| io::Error::other(format!("{}: {error}", program.display())))?;
        Ok(Self { child: Some(child), socket })
    }

    pub(super) fn is_alive(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// Runs a job. After an I/O error or a cancellation, the worker cannot be used again.
    pub(super) async fn run(&mut self, job: &SqlJob) -> io::Result<Result<SqlAnswer, SelectError>> {
        self.socket.write_all((serde_json::to_string(job)? + "\n").as_bytes()).await?;
        let mut line = String::new();
        if self.socket.read_line(&mut line).await? == 0 {
            return Err(io::Error::other("the process exited without responding"));
        }
        match serde_json::from_str(&line)? {
            JobOutcome::Failed(error) => Ok(Err(error)),
            JobOutcome::Answered { height, head, body_bytes } => {
                let mut body = vec![0; body_bytes];
                self.socket.read_exact(&mut body).await?;
                Ok(Ok(SqlAnswer { height, head, body }))
            }
        }
    }
}

impl Drop for WorkerProcess {
    fn drop(&mut self) {
        let Some(mut child) = self.child.take() else { return };
        let _ = child.kill();
        // Reap the process on another thread, because at its low priority it may take a while to exit.
        let _ = thread::detach("reap", move || drop(child.wait()));
    }
}
