//! The node's handle to an SQL worker process.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use api::{PrivateError, RowVersion, SqlAnswer};
use query::{BodyPage, BodyRequest, SelectError};
use serde::Serialize;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::Instant;

use super::worker::{COMMAND, JobOutcome, SqlJob};
use crate::private::{Holder, PATIENCE};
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
        let (mut refusal, mut patience) = (None, PATIENCE);
        loop {
            let mut line = String::new();
            if self.socket.read_line(&mut line).await? == 0 {
                return Err(io::Error::other("the process exited without responding"));
            }
            match serde_json::from_str(&line)? {
                JobOutcome::Failed(error) => return Ok(Err(refusal.unwrap_or(error))),
                JobOutcome::Answered { height, head, unreadable_rows, first_unreadable, body_bytes } => {
                    let mut body = vec![0; body_bytes];
                    self.socket.read_exact(&mut body).await?;
                    return Ok(Ok(SqlAnswer { height, head, unreadable_rows, first_unreadable, body }));
                }
                JobOutcome::Wants(request) => {
                    // A worker runs untrusted SQL, so it is not believed that the job is private.
                    let holder = holder.filter(|_| job.private).ok_or(io::ErrorKind::PermissionDenied)?;
                    let page = bodies(holder, request, &mut patience).await.map_err(|error| match error {
                        PrivateError::NotHolder(reason) => refusal = Some(SelectError::NotHeld(reason)),
                        PrivateError::Unavailable(reason) => refusal = Some(SelectError::Unavailable(reason)),
                    });
                    let page = page.as_ref().map_or(&[][..], BodyPage::as_bytes);
                    self.send(&page.len()).await?;
                    self.socket.write_all(page).await?;
                }
            }
        }
    }

    async fn send(&mut self, line: &impl Serialize) -> io::Result<()> {
        self.socket.write_all((serde_json::to_string(line)? + "\n").as_bytes()).await
    }
}

/// `patience` is how long the query may still wait for other nodes.
async fn bodies(
    holder: &Arc<Holder>,
    request: BodyRequest,
    patience: &mut Duration,
) -> Result<BodyPage, PrivateError> {
    let version = |(address, commitment)| RowVersion { address, commitment };
    match request {
        BodyRequest::Around { height, row, gap, bytes } => {
            let shared = holder.clone();
            holder.blocking(move |_| shared.page(height, &version(row), &gap, bytes)).await
        }
        BodyRequest::Rows { height, rows } => {
            let deadline = Instant::now() + *patience;
            let found = holder.search(height, rows.into_iter().map(version).collect(), deadline).await?;
            *patience = deadline - Instant::now();
            let mut page = BodyPage::new(&api::scan::ALL_ADDRESSES);
            found.iter().for_each(|(row, body)| page.add(&row.address, &row.commitment, body));
            Ok(page)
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
