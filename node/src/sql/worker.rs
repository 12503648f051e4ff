//! The worker process. It reads one job per line from standard input. For each job, it writes one line with the
//! outcome, followed by the response body. Before that, a private job may ask for bodies. It gets a line with the size
//! of their page, or with 0 if it must fail, and then the page.

use std::io::{BufRead, Write, stdin, stdout};
use std::path::Path;
use std::sync::{Arc, mpsc};

use anyhow::Result;
use api::{ResultSet, SqlFormat, SqlRequest};
use ledger_types::{Address, BlockId};
use parking_lot::Mutex;
use query::{AnswerLimits, BodyRequest, BodySource, ContainerLimit, SelectError};
use serde::{Deserialize, Serialize};

use crate::thread;

/// The hidden subcommand that runs a worker.
pub const COMMAND: &str = "query-worker";
/// Gives a query about a tenth of the CPU time that a thread of normal priority gets.
const NICENESS: i32 = 10;

#[derive(Serialize, Deserialize)]
pub(super) struct SqlJob {
    /// Without `/proc`, a worker runs whichever `dgt` is installed now, so the names must stay across releases.
    #[serde(rename = "query")]
    pub(super) request: SqlRequest,
    pub(super) format: SqlFormat,
    pub(super) private: bool,
    pub(super) visible: ContainerLimit,
    pub(super) limits: AnswerLimits,
    pub(super) memory_bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) enum JobOutcome {
    Answered {
        height: u64,
        head: BlockId,
        unreadable_rows: Option<u64>,
        first_unreadable: Option<(Address, String)>,
        body_bytes: usize,
    },
    Failed(SelectError),
    Wants(BodyRequest),
}

/// Answers jobs on the SQL file `file`. `exit` must end the process, and is called from another thread.
pub fn serve(file: &Path, out: &mut dyn Write, exit: fn() -> !) -> Result<()> {
    let (messages, jobs) = mpsc::channel();
    // Standard input closes when the node exits, even after kill -9. Exit when it closes, so that an endless query
    // cannot outlive the node.
    thread::detach("input", move || {
        let mut input = stdin().lock();
        let _ =
            std::iter::from_fn(|| read_message(&mut input)).try_for_each(|message| messages.send(message));
        exit();
    })?;
    // Give the node priority when CPU or memory is scarce. Queries still work if these calls fail.
    let _ = rustix::process::nice(NICENESS);
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    let input = Arc::new(Mutex::new(jobs));
    let next = move || input.lock().recv().ok();
    while let Some(line) = next() {
        let job: SqlJob = serde_json::from_slice(&line)?;
        let next = next.clone();
        let ask = Box::new(move |request| ask_node(request, &next));
        let bodies = job.private.then(|| BodySource { ask, memory_bytes: job.memory_bytes as usize });
        let (outcome, body) = answer(file, &job, bodies)?;
        writeln!(out, "{}", serde_json::to_string(&outcome)?)?;
        out.write_all(body.as_bytes())?;
        out.flush()?;
    }
    Ok(())
}

/// A job's line, or a page of bodies.
fn read_message(input: &mut impl BufRead) -> Option<Vec<u8>> {
    let mut line = String::new();
    input.read_line(&mut line).ok().filter(|bytes| *bytes > 0)?;
    let Ok(bytes) = line.trim_end().parse() else { return Some(line.into_bytes()) };
    let mut page = vec![0; bytes];
    input.read_exact(&mut page).ok().map(|()| page)
}

fn ask_node(request: BodyRequest, next: &impl Fn() -> Option<Vec<u8>>) -> Option<Vec<u8>> {
    let mut out = stdout();
    writeln!(out, "{}", serde_json::to_string(&JobOutcome::Wants(request)).ok()?)
        .and_then(|()| out.flush())
        .ok()?;
    next().filter(|page| !page.is_empty())
}

fn answer(file: &Path, job: &SqlJob, bodies: Option<BodySource>) -> Result<(JobOutcome, String)> {
    query::limit_memory(job.memory_bytes)?;
    let SqlRequest { sql, parameters, types } = &job.request;
    let statement = query::Statement { sql, parameters, types };
    let result = match query::select_with(file, &statement, job.limits, bodies, &job.visible) {
        Ok(result) => result,
        Err(error) => return Ok((JobOutcome::Failed(error), String::new())),
    };
    let query::ResultSet { height, head, unreadable_rows, .. } = result;
    let first_unreadable = result.first_unreadable.clone();
    let body = match job.format {
        SqlFormat::Json => {
            let query::ResultSet { columns, rows, types, .. } = result;
            let types = types.into_iter().map(|name| name.map(str::to_owned)).collect();
            serde_json::to_string(&ResultSet { columns, rows, height, head, unreadable_rows, types })?
        }
        SqlFormat::Csv => result.to_csv(),
    };
    Ok((
        JobOutcome::Answered { height, head, unreadable_rows, first_unreadable, body_bytes: body.len() },
        body,
    ))
}
