//! The node's handle to an SQL worker process.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

use api::{Base64, PrivateError, RowVersion, SqlAnswer};
use query::{BodyRequest, SelectError};
use serde::Serialize;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;

use super::worker::{COMMAND, JobOutcome, SentBodies, SqlJob};
use crate::private::Holder;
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
    pub(super) async fn run(
        &mut self,
        job: &SqlJob,
        holder: Option<&Arc<Holder>>,
    ) -> io::Result<Result<SqlAnswer, SelectError>> {
        self.send(job).await?;
        let mut refusal = None;
        loop {
            let mut line = String::new();
            if self.socket.read_line(&mut line).await? == 0 {
                return Err(io::Error::other("the process exited without responding"));
            }
            match serde_json::from_str(&line)? {
                JobOutcome::Failed(error) => return Ok(Err(refusal.unwrap_or(error))),
                JobOutcome::Answered { height, head, body_bytes } => {
                    let mut body = vec![0; body_bytes];
                    self.socket.read_exact(&mut body).await?;
                    return Ok(Ok(SqlAnswer { height, head, body }));
                }
                JobOutcome::Wants(request) => {
                    // A worker runs untrusted SQL, so it is not believed that the job is private.
                    let holder = holder.filter(|_| job.private).ok_or(io::ErrorKind::PermissionDenied)?;
                    let sent = bodies(holder, request).await.unwrap_or_else(|error| {
                        refusal = Some(error);
                        None
                    });
                    self.send(&sent).await?;
                }
            }
        }
    }

    async fn send(&mut self, line: &impl Serialize) -> io::Result<()> {
        self.socket.write_all((serde_json::to_string(line)? + "\n").as_bytes()).await
    }
}

async fn bodies(holder: &Arc<Holder>, request: BodyRequest) -> Result<SentBodies, SelectError> {
    let first = RowVersion { address: request.row, commitment: request.commitment };
    match holder.blocking(move |holder| holder.page(&first, request.count)).await {
        Ok(page) => Ok(Some(
            page.into_iter().map(|(row, body)| (row.address, row.commitment, Base64(body))).collect(),
        )),
        Err(PrivateError::NotHolder(reason)) => Err(SelectError::NotHeld(reason)),
        Err(PrivateError::Unavailable(reason)) => Err(SelectError::Unavailable(reason)),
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
