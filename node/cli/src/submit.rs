//! Submits batches to a node and reports their status.

use std::io::{ErrorKind, Read as _, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use dgt_client::api::{BatchState, BatchStatus};
use dgt_client::{Bytes, Error, Request};
use ledger_types::limits::BATCHES_PER_LIST;
use ledger_types::proto::client as proto;
use prost::Message as _;
use serde_json::Value;

use super::ask::tell;
use super::client::{Connection, PATIENCE, typed};
use super::in_flight;
use super::output::printable;

/// The maximum total size of the batches in one request. It is below a node's default limit on request bodies.
const REQUEST_BYTES: usize = 8 << 20;
const POLL: Duration = Duration::from_secs(2);
/// Size limit of the input file.
const FILE_BYTES: u64 = 1 << 30;
/// Batch ids per status request.
const IDS_PER_REQUEST: usize = 100;
/// The longest wait of one status request, in seconds.
const LONGEST_WAIT: u128 = 300;

/// Submits the batches in a file and prints the status and id of each.
pub(super) fn run(out: &mut dyn Write, connection: &Connection, file: &Path, wait: Duration) -> Result<()> {
    let list = proto::BatchList::decode(&read_file(file)?[..])
        .with_context(|| format!("{}: not an encoded BatchList", file.display()))?;
    let ids: Vec<String> = list.batches.iter().map(|batch| batch.header_signature.clone()).collect();
    if ids.is_empty() {
        bail!("{}: the file contains no batches", file.display());
    }
    // Even with a zero `wait`, report which batches are already committed. Ignore a failure of this lookup: the
    // submission below will report the same problem.
    let known =
        if wait.is_zero() { statuses(connection, &ids, wait).unwrap_or_default() } else { Vec::new() };
    let mut accepted = 0;
    let mut previous: &[String] = &[];
    for batches in requests(list.batches) {
        let count = batches.len();
        settle(connection, previous, wait.max(PATIENCE))
            .and_then(|()| submit(connection, &batches))
            .with_context(|| {
                format!("{accepted} of {} batches were accepted before this error", ids.len())
            })?;
        previous = &ids[accepted..accepted + count];
        accepted += count;
    }
    if wait.is_zero() {
        for (at, id) in ids.iter().enumerate() {
            let is_committed = known.get(at).is_some_and(|status| status.status == BatchState::Committed);
            writeln!(out, "{} {id}", if is_committed { "COMMITTED" } else { "PENDING" })?;
        }
        return Ok(());
    }
    report(out, connection, &ids, wait)
}

/// Waits until the next request cannot overtake these batches: a node keeps the order only within one request. Batches
/// that wait for a dependency do not count, since the next request may bring it.
fn settle(connection: &Connection, ids: &[String], patience: Duration) -> Result<()> {
    let start = Instant::now();
    let is_due = |status: &BatchStatus| {
        matches!(status.status, BatchState::Pending | BatchState::Unknown) && status.reason.is_none()
    };
    while statuses(connection, ids, POLL)?.iter().any(is_due) {
        if start.elapsed() >= patience {
            eprintln!(
                "warning: batches are still undecided after {} s; later ones may overtake them",
                patience.as_secs()
            );
            break;
        }
    }
    Ok(())
}

/// Submits batches in one request. From now on, a command that ends early says that they may still be committed.
pub(super) fn submit(connection: &Connection, batches: &[proto::Batch]) -> Result<()> {
    submit_with(connection, batches, &[])
}

/// Like [`submit`], with the bodies of their private rows.
pub(super) fn submit_with(connection: &Connection, batches: &[proto::Batch], bodies: &[Bytes]) -> Result<()> {
    let new =
        in_flight::add(batches.iter().map(|batch| batch.header_signature.clone()), connection.client()?)?;
    let submitted = connection.ask(|node| node.deliver(&Request::with_bodies(batches, bodies)));
    if submitted.as_ref().is_err_and(|error| !error.downcast_ref().is_some_and(Error::may_have_arrived)) {
        new.iter().for_each(|id| in_flight::remove(id));
    }
    submitted
}

/// Fetches the statuses of any number of batches. `wait` limits the total time spent waiting for them to be decided.
pub(super) fn statuses(connection: &Connection, ids: &[String], wait: Duration) -> Result<Vec<BatchStatus>> {
    raw_statuses(connection, ids, wait)?.iter().map(typed).collect()
}

/// Like [`statuses`], but as the node sent them.
pub(super) fn raw_statuses(connection: &Connection, ids: &[String], wait: Duration) -> Result<Vec<Value>> {
    let start = Instant::now();
    let mut statuses = Vec::with_capacity(ids.len());
    for some in ids.chunks(IDS_PER_REQUEST) {
        loop {
            // A node waits whole seconds.
            let left = wait.saturating_sub(start.elapsed()).as_millis().div_ceil(1_000).min(LONGEST_WAIT);
            let found: Vec<Value> =
                connection.ask(|node| node.statuses_as(some, Duration::from_secs(left as u64)))?;
            let mut is_pending = false;
            for (id, status) in some.iter().zip(&found) {
                match typed::<BatchStatus>(status)?.status {
                    BatchState::Committed | BatchState::Invalid => in_flight::remove(id),
                    BatchState::Pending => is_pending = true,
                    BatchState::Unknown => {}
                }
            }
            // The node may respond before the requested wait is over, so poll again if time remains.
            if is_pending && start.elapsed() < wait {
                continue;
            }
            statuses.extend(found);
            break;
        }
    }
    Ok(statuses)
}

/// Names a batch and `what` it is to do, submits it, and [reports](report) its status. The id comes first, so that it is
/// known however the command ends.
pub(super) fn post(
    out: &mut dyn Write,
    connection: &Connection,
    batch: proto::Batch,
    what: &str,
    wait: Duration,
) -> Result<()> {
    let id = batch.header_signature.clone();
    tell(format_args!("posting batch {id}: {what}"));
    submit(connection, &[batch])?;
    report(out, connection, &[id], wait)
}

/// The reason why a batch was rejected.
#[derive(Debug, thiserror::Error)]
#[error("rejected: {0}")]
pub(super) struct BatchRejected(pub(super) String);

/// Submits a batch and waits until it is committed.
///
/// # Errors
/// [`BatchRejected`] if the batch is rejected, or another error if the outcome is unknown.
pub(super) fn commit(connection: &Connection, batch: proto::Batch, wait: Duration) -> Result<()> {
    let id = batch.header_signature.clone();
    submit(connection, &[batch])?;
    let start = Instant::now();
    let status = statuses(connection, std::slice::from_ref(&id), wait)?.remove(0);
    match status.status {
        BatchState::Committed => Ok(()),
        BatchState::Invalid => Err(BatchRejected(reason(&status)).into()),
        _ => bail!("not committed after {} s", start.elapsed().as_secs()),
    }
}

/// Batches that were rejected, or not decided in time.
#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub(super) struct NotCommitted {
    text: String,
    /// The reason of the first rejection.
    rejection: Option<String>,
}

impl NotCommitted {
    /// Adds lines to the text of an error.
    pub(super) fn explained(error: &anyhow::Error, lines: &str) -> anyhow::Error {
        let rejection = Self::rejection(error).map(str::to_owned);
        Self { text: format!("{}{lines}", dgt::reason::reason(error)), rejection }.into()
    }

    pub(super) fn rejection(error: &anyhow::Error) -> Option<&str> {
        error.downcast_ref::<Self>()?.rejection.as_deref()
    }
}

/// Waits for the batches to be committed and prints the status and id of each.
///
/// # Errors
/// [`NotCommitted`] if a batch is not committed after `wait`. If `wait` is zero, all batches are reported as pending
/// instead.
pub(super) fn report(
    out: &mut dyn Write,
    connection: &Connection,
    ids: &[String],
    wait: Duration,
) -> Result<()> {
    if wait.is_zero() {
        return print(out, ids.iter().map(|id| (BatchState::Pending, id)));
    }
    let start = Instant::now();
    let statuses = statuses(connection, ids, wait)?;
    let words = || statuses.iter().map(|status| status.status).zip(ids);
    let printed = print(out, words());
    let failures = Vec::from_iter(words().zip(&statuses).filter_map(|((word, id), status)| match word {
        BatchState::Committed => None,
        BatchState::Invalid => Some(format!("INVALID: {} (batch {id})", reason(status))),
        _ => Some(format!("batch {id} is {word} after {} s", start.elapsed().as_secs())),
    }));
    if failures.is_empty() {
        return printed;
    }
    let rejection = statuses.iter().find(|status| status.status == BatchState::Invalid).map(reason);
    Err(NotCommitted { text: failures.join("\n"), rejection }.into())
}

/// Prints statuses and ids. That nobody reads them is no reason to fail a command that has taken effect.
fn print<'a>(
    out: &mut dyn Write,
    mut statuses: impl Iterator<Item = (BatchState, &'a String)>,
) -> Result<()> {
    match statuses.try_for_each(|(word, id)| writeln!(out, "{word} {id}")) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error.into()),
        _ => Ok(()),
    }
}

/// A contract or a processor may have written it, so it is escaped.
fn reason(status: &BatchStatus) -> String {
    status
        .invalid_transactions
        .first()
        .filter(|it| !it.message.is_empty())
        .map_or_else(|| "no reason given".to_owned(), |it| printable(&it.message))
}

fn read_file(file: &Path) -> Result<Vec<u8>> {
    let context = || format!("reading {}", file.display());
    let mut bytes = Vec::new();
    let read = match file.as_os_str() == "-" {
        true => std::io::stdin().take(FILE_BYTES + 1).read_to_end(&mut bytes),
        false => {
            std::fs::File::open(file).with_context(context)?.take(FILE_BYTES + 1).read_to_end(&mut bytes)
        }
    };
    read.with_context(context)?;
    match bytes.len() as u64 > FILE_BYTES {
        true => bail!("{}: larger than 1 GiB", file.display()),
        false => Ok(bytes),
    }
}

/// Splits batches, in order, into requests that are small enough for a node to accept.
fn requests(batches: Vec<proto::Batch>) -> Vec<Vec<proto::Batch>> {
    let mut requests: Vec<Vec<proto::Batch>> = Vec::new();
    let mut bytes = 0;
    for batch in batches {
        let len = batch.encoded_len();
        match requests.last_mut() {
            Some(last) if last.len() < BATCHES_PER_LIST && bytes + len <= REQUEST_BYTES => {
                last.push(batch);
                bytes += len;
            }
            _ => {
                requests.push(vec![batch]);
                bytes = len;
            }
        }
    }
    requests
}

#[cfg(test)]
mod tests {
    use super::{BATCHES_PER_LIST, REQUEST_BYTES, proto, requests};

    fn batch(bytes: usize) -> proto::Batch {
        proto::Batch { header: vec![0; bytes].into(), ..proto::Batch::default() }
    }

    #[test]
    fn requests_respect_the_count_and_size_limits() {
        let sizes = |batches| requests(batches).iter().map(Vec::len).collect::<Vec<_>>();
        assert_eq!(sizes(vec![batch(1); 2 * BATCHES_PER_LIST + 1]), [BATCHES_PER_LIST, BATCHES_PER_LIST, 1]);
        assert_eq!(sizes(vec![batch(REQUEST_BYTES / 2); 3]), [1, 1, 1]);
        assert_eq!(sizes(vec![batch(REQUEST_BYTES / 3); 3]), [2, 1]);
        assert_eq!(sizes(vec![batch(2 * REQUEST_BYTES), batch(1)]), [1, 1]);
    }
}
