//! SQL on a running node. A thread keeps the SQL file up to date, and worker processes answer queries from it.
//!
//! Anyone who can reach the REST port can send SQL. Queries therefore run in separate processes, which can be killed at
//! the deadline and share neither memory nor locks with consensus.

mod process;
pub mod worker;
mod writer;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use api::{
    Claimant, PrivateError, ReadScope, Scope, SqlAnswer, SqlError, SqlFormat, SqlFuture, SqlRequest,
    SqlSource, Turns,
};
use ledger::Reader;
use parking_lot::Mutex;
use query::{AnswerLimits, ContainerLimit, SelectError};
use tokio::sync::watch;
use tokio::time::{Instant, timeout, timeout_at};

use crate::config::SqlSettings;
use crate::private::Holder;
use process::WorkerProcess;
use worker::SqlJob;
use writer::SqlWriter;

pub(crate) struct SqlService {
    settings: SqlSettings,
    program: PathBuf,
    file: PathBuf,
    turns: Turns,
    idle_workers: Mutex<Vec<WorkerProcess>>,
    writer: SqlWriter,
    holder: Option<Arc<Holder>>,
}

impl SqlService {
    pub(crate) fn start(
        settings: SqlSettings,
        program: PathBuf,
        folder: &Path,
        reader: Reader,
        head: watch::Receiver<u64>,
        holder: Option<Arc<Holder>>,
    ) -> std::io::Result<Self> {
        Ok(Self {
            settings,
            program,
            file: folder.join(query::FILE_NAME),
            turns: Turns::new(settings.concurrent),
            idle_workers: Mutex::default(),
            writer: SqlWriter::start(folder.to_owned(), reader, head)?,
            holder,
        })
    }

    /// Runs a private query anew if a purge ends it, and then at a block from which the purge has removed nothing.
    async fn select_unpurged(
        &self,
        claimant: Claimant,
        job: SqlJob,
        mut height: u64,
    ) -> Result<SqlAnswer, SqlError> {
        let Some(holder) = self.holder.as_ref().filter(|_| job.private) else {
            return self.select_at(claimant, &job, height).await;
        };
        loop {
            let mut purge = holder.next_purge();
            height = height.max(holder.reader.head().height);
            tokio::select! {
                answer = self.select_at(claimant.clone(), &job, height) => return answer,
                _ = purge.changed() => {}
            }
        }
    }

    /// Runs the query once the SQL file has reached `height`. Retries whenever the file changes, until the query is
    /// answered or `query.wait_ms` has elapsed.
    async fn select_at(&self, claimant: Claimant, job: &SqlJob, height: u64) -> Result<SqlAnswer, SqlError> {
        // One container's sort must not make the queries on all others fail.
        if !self.settings.wait.is_zero() {
            self.writer.outwait_bulk_load(height).await;
        }
        let deadline = Instant::now() + self.settings.wait;
        let mut progress = self.writer.progress();
        loop {
            let reached = progress.borrow_and_update().clone().map(|reached| reached.height);
            let reason = match reached {
                Ok(reached) if reached >= height => match self.run(claimant.clone(), job, deadline).await {
                    Ok(answer) => return Ok(answer),
                    Err(SelectError::Invalid(reason)) => return Err(SqlError::Invalid(reason)),
                    Err(SelectError::Aborted(reason)) => return Err(SqlError::Aborted(reason)),
                    Err(SelectError::NotHeld(reason)) => {
                        return Err(SqlError::Private(PrivateError::NotHolder(reason)));
                    }
                    Err(SelectError::Unavailable(reason)) => reason,
                    Err(damaged @ SelectError::Damaged) => {
                        self.writer.rebuild();
                        return Err(SqlError::Unavailable(format!("{damaged} and is being rebuilt")));
                    }
                },
                Ok(reached) => format!(
                    "the SQL file is at height {reached}, and has not yet caught up with the \
                     ledger at height {height}"
                ),
                Err(reason) => reason,
            };
            self.writer.hurry();
            let has_changed = matches!(timeout_at(deadline, progress.changed()).await, Ok(Ok(())));
            if !has_changed || Instant::now() >= deadline {
                return Err(SqlError::Unavailable(reason));
            }
        }
    }

    async fn run(
        &self,
        claimant: Claimant,
        job: &SqlJob,
        start_by: Instant,
    ) -> Result<SqlAnswer, SelectError> {
        let busy = |_| SelectError::Unavailable("too many queries are running (query.concurrent)".to_owned());
        let _turn = timeout_at(start_by, self.turns.take(claimant)).await.map_err(busy)?;
        let failed = |error: std::io::Error| {
            api::rationed!(warn, %error, "a query worker failed");
            SelectError::Aborted("its worker process failed".to_owned())
        };
        let mut worker = self.take_worker().map_err(failed)?;
        let Ok(answered) = timeout(self.settings.timeout, worker.run(job, self.holder.as_ref())).await else {
            let ms = self.settings.timeout.as_millis();
            return Err(SelectError::Aborted(format!(
                "it ran for more than {ms} ms (the limit set by query.timeout_ms)"
            )));
        };
        let answer = answered.map_err(failed)?;
        self.idle_workers.lock().push(worker);
        answer
    }

    fn take_worker(&self) -> std::io::Result<WorkerProcess> {
        let mut idle = self.idle_workers.lock();
        idle.retain_mut(WorkerProcess::is_alive);
        idle.pop().map_or_else(|| WorkerProcess::start(&self.program, &self.file), Ok)
    }
}

impl SqlSource for SqlService {
    fn select(
        &self,
        claimant: Claimant,
        request: SqlRequest,
        format: SqlFormat,
        scope: ReadScope,
        height: u64,
    ) -> SqlFuture<'_, SqlAnswer> {
        let SqlSettings { rows, answer_mib, memory_mib, .. } = self.settings;
        let limits = AnswerLimits { rows, bytes: answer_mib << 20 };
        let names = |scope: &Scope| -> Option<Vec<(String, u64)>> {
            Some(scope.containers()?.iter().map(|bound| (bound.name.to_string(), bound.drops)).collect())
        };
        let visible =
            ContainerLimit { public: names(&scope.public), private: scope.private.as_ref().and_then(names) };
        let private = scope.private.is_some();
        Box::pin(self.select_unpurged(
            claimant,
            SqlJob { request, format, private, visible, limits, memory_bytes: (memory_mib as u64) << 20 },
            height,
        ))
    }

    fn reindex(&self) -> SqlFuture<'_, Vec<String>> {
        Box::pin(async { self.writer.reindex().await.map_err(SqlError::Unavailable) })
    }

    fn height(&self) -> Option<u64> {
        self.writer.progress().borrow().as_ref().ok().map(|reached| reached.height)
    }
}
