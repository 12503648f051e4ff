//! The worker process. It reads one job per line from standard input. For each job, it writes one line with the
//! outcome, followed by the response body.

use std::io::{BufRead as _, Write, stdin};
use std::path::Path;
use std::sync::mpsc;

use anyhow::Result;
use api::{ResultSet, SqlFormat, SqlRequest};
use ledger_types::BlockId;
use query::{AnswerLimits, SelectError};
use serde::{Deserialize, Serialize};

use crate::thread;

/// The hidden subcommand that runs a worker.
pub const COMMAND: &str = "query-worker";

#[derive(Serialize, Deserialize)]
pub(super) struct SqlJob {
    pub(super) request: SqlRequest,
    pub(super) format: SqlFormat,
    pub(super) limits: AnswerLimits,
    pub(super) memory_bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) enum JobOutcome {
    Answered { height: u64, head: BlockId, body_bytes: usize },
    Failed(SelectError),
}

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
    for line in jobs {
        let (outcome, body) = answer(file, &serde_json::from_str(&line)?)?;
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

fn answer(file: &Path, job: &SqlJob) -> Result<(JobOutcome, String)> {
    query::limit_memory(job.memory_bytes)?;
    let result = match query::select(file, &job.request.sql, &job.request.parameters, job.limits) {
        Ok(result) => result,
        Err(error) => return Ok((JobOutcome::Failed(error), String::new())),
    };
    let (height, head) = (result.height, result.head);
    let body = match job.format {
        SqlFormat::Json => {
            serde_json::to_string(&ResultSet { columns: result.columns, rows: result.rows, height, head })?
        }
        SqlFormat::Csv => result.to_csv(),
    };
    Ok((JobOutcome::Answered { height, head, body_bytes: body.len() }, body))
}
