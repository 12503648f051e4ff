//! The worker process. It reads one job per line from standard input. For each job, it writes one line with the
//! outcome, followed by the response body. Before that, a private job may ask for bodies, and gets a line for each
//! request.

use std::io::{BufRead as _, Write, stdin, stdout};
use std::path::Path;
use std::sync::{Arc, mpsc};

use anyhow::Result;
use api::{Base64, ResultSet, SqlFormat, SqlRequest};
use ledger_types::{Address, BlockId, Hash};
use parking_lot::Mutex;
use query::{AnswerLimits, BodyPage, BodyRequest, BodySource, SelectError};
use serde::{Deserialize, Serialize};

use crate::thread;

/// The hidden subcommand that runs a worker.
pub const COMMAND: &str = "query-worker";

#[derive(Serialize, Deserialize)]
pub(super) struct SqlJob {
    pub(super) request: SqlRequest,
    pub(super) format: SqlFormat,
    pub(super) private: bool,
    pub(super) limits: AnswerLimits,
    pub(super) memory_bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) enum JobOutcome {
    Answered { height: u64, head: BlockId, body_bytes: usize },
    Failed(SelectError),
    Wants(BodyRequest),
}

/// The answer to [`JobOutcome::Wants`]. `None` fails the job.
pub(super) type SentBodies = Option<Vec<(Address, Hash, Base64)>>;

/// Answers jobs on the SQL file `file`. `exit` must end the process, and is called from another thread.
pub fn serve(file: &Path, out: &mut dyn Write, exit: fn() -> !) -> Result<()> {
    let (lines, jobs) = mpsc::channel();
    // Standard input closes when the node exits, even after kill -9. Exit when it closes, so that an endless query
    // cannot outlive the node.
    thread::detach("input", move || {
        let _ = stdin().lock().lines().map_while(Result::ok).try_for_each(|line| lines.send(line));
        exit();
    })?;
    // Give the node priority when CPU or memory is scarce. Queries still work if these calls fail.
    use_idle_cpu_only();
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    let input = Arc::new(Mutex::new(jobs));
    let next_line = move || input.lock().recv().ok();
    while let Some(line) = next_line() {
        let job: SqlJob = serde_json::from_str(&line)?;
        let next_line = next_line.clone();
        let bodies =
            job.private.then(|| Box::new(move |request| ask_node(request, &next_line)) as BodySource);
        let (outcome, body) = answer(file, &job, bodies)?;
        writeln!(out, "{}", serde_json::to_string(&outcome)?)?;
        out.write_all(body.as_bytes())?;
        out.flush()?;
    }
    Ok(())
}

/// Switches to the idle scheduling policy. `nice` alone is not enough: the node's threads would still wait for the end
/// of this thread's time slice.
fn use_idle_cpu_only() {
    #[cfg(target_os = "linux")]
    let _ = thread_priority::set_thread_priority_and_policy(
        thread_priority::thread_native_id(),
        thread_priority::ThreadPriority::Min,
        thread_priority::ThreadSchedulePolicy::Normal(thread_priority::NormalThreadSchedulePolicy::Idle),
    );
    let _ = rustix::process::nice(19);
}

fn ask_node(request: BodyRequest, next_line: &impl Fn() -> Option<String>) -> Option<BodyPage> {
    let mut out = stdout();
    writeln!(out, "{}", serde_json::to_string(&JobOutcome::Wants(request)).ok()?)
        .and_then(|()| out.flush())
        .ok()?;
    let bodies: SentBodies = serde_json::from_str(&next_line()?).ok()?;
    Some(bodies?.into_iter().map(|(row, commitment, body)| ((row, commitment), body.0.into())).collect())
}

fn answer(file: &Path, job: &SqlJob, bodies: Option<BodySource>) -> Result<(JobOutcome, String)> {
    query::limit_memory(job.memory_bytes)?;
    let result = match query::select_with(file, &job.request.sql, &job.request.parameters, job.limits, bodies)
    {
        Ok(result) => result,
        Err(error) => return Ok((JobOutcome::Failed(error), String::new())),
    };
    let (height, head) = (result.height, result.head);
    let body = match job.format {
        SqlFormat::Json => {
            let query::ResultSet { columns, rows, unreadable_rows, .. } = result;
            serde_json::to_string(&ResultSet { columns, rows, height, head, unreadable_rows })?
        }
        SqlFormat::Csv => result.to_csv(),
    };
    Ok((JobOutcome::Answered { height, head, body_bytes: body.len() }, body))
}
