//! Posts batches and reports their status. `dgt-client` waits for them, and posts them again if a node loses them.

use std::fmt::Display;
use std::io::{ErrorKind, Read as _, Write};
use std::path::Path;
use std::slice;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use dgt_client::api::{BatchState, BatchStatus, RejectionCode, WaitingCode, time_ahead_ms};
use dgt_client::{Bytes, Error, Posted};
use ledger_types::Batch;
use ledger_types::limits::BATCHES_PER_LIST;
use ledger_types::proto::client as proto;
use prost::Message as _;

use crate::ask::{doubt, tell};
use crate::connection::client::{Connection, PATIENCE};
use crate::connection::{in_flight, slowdown};
use crate::outcome;
use crate::output::printable;
use crate::output::progress::Progress;
use crate::reading::node_status::time_ahead;
use crate::reading::statuses::statuses;
use crate::writing::list_size;
use dgt::clock::wall_ms;

/// The maximum total size of the batches in one request. It is below a node's default limit on request bodies.
const REQUEST_BYTES: usize = 8 << 20;
/// How long a command that is not to wait for the outcome waits for full links to drain.
const BACKLOG_PATIENCE: Duration = Duration::from_secs(300);
/// Size limit of the input file.
const FILE_BYTES: u64 = 1 << 30;

/// Submits the batches in a file and prints the status and id of each.
pub(crate) fn run(out: &mut dyn Write, connection: &Connection, file: &Path, wait: Duration) -> Result<()> {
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
    let mut sent = Sent::to(connection)?;
    let mut accepted = 0;
    let mut most_bytes = request_bytes(connection, &list);
    let mut progress = Progress::default();
    while let rest @ [_, ..] = &list.batches[accepted..] {
        let batches = next_request(rest, most_bytes);
        in_flight::note_progress(Some(format!("at least {accepted} of {} batches were accepted", ids.len())));
        let ordered = sent.keep_order(wait.max(PATIENCE));
        if slowdown::is_paced() {
            progress.show(&slowdown::task("submit"), "batches", accepted as u64, Some(ids.len() as u64));
        }
        let posted = ordered.and_then(|()| sent.post_at_pace(batches, wait));
        progress.clear();
        match posted {
            Ok(()) => accepted += batches.len(),
            // A proxy may allow less than a node.
            Err(error)
                if batches.len() > 1
                    && most_bytes > 0
                    && error.downcast_ref().is_some_and(Error::is_too_large) =>
            {
                most_bytes = batches.iter().map(proto::Batch::encoded_len).sum::<usize>() / 2;
            }
            Err(error) => {
                return Err(error.context(format!(
                    "{accepted} of {} batches were accepted before this error",
                    ids.len()
                )));
            }
        }
    }
    in_flight::note_progress(None);
    if wait.is_zero() {
        known.iter().filter(|it| it.status == BatchState::Committed).for_each(outcome::note_status);
        for (at, id) in ids.iter().enumerate() {
            let is_committed = known.get(at).is_some_and(|status| status.status == BatchState::Committed);
            writeln!(out, "{} {id}", if is_committed { "COMMITTED" } else { "PENDING" })?;
        }
        return Ok(());
    }
    sent.report(out, wait)
}

/// The most bytes in one request for the batches of a file. The first batch's signer stands for all.
fn request_bytes(connection: &Connection, list: &proto::BatchList) -> usize {
    let first = list.batches.first().filter(|_| list.encoded_len() > list_size::LEAST_LIST_BYTES);
    let first = first.and_then(|batch| Batch::from_proto(batch.clone()).ok());
    first.map_or(REQUEST_BYTES, |batch| list_size::list_bytes(connection, &batch.signer, REQUEST_BYTES))
}

/// How long a post is retried during a [`slowdown`].
#[derive(Clone, Copy)]
struct Patience {
    for_links: Duration,
    /// For a budget, and for the disks' reserve.
    for_others: Duration,
}

/// The batches that a command has posted.
struct Sent {
    connection: Connection,
    posts: Vec<Posted>,
}

impl Sent {
    fn to(connection: &Connection) -> Result<Self> {
        Ok(Self { connection: Connection::of(&connection.client()?), posts: Vec::new() })
    }

    fn one(connection: &Connection, batch: proto::Batch, bodies: &[Bytes], wait: Duration) -> Result<Self> {
        let mut sent = Self::to(connection)?;
        let for_links = if wait.is_zero() { BACKLOG_PATIENCE } else { wait };
        sent.post(&[batch], bodies, Patience { for_links, for_others: wait }).map(|()| sent)
    }

    /// Posts batches in one request. During a [`slowdown`], it retries for `patience`.
    fn post(&mut self, batches: &[proto::Batch], bodies: &[Bytes], patience: Patience) -> Result<()> {
        let start = Instant::now();
        loop {
            let Err(error) = self.post_once(batches.to_vec(), bodies) else { return Ok(()) };
            let slowed = error.downcast_ref().and_then(|cause| Some((cause, slowdown::pause_after(cause)?)));
            let Some((cause, pause)) = slowed else { return Err(error) };
            let patience = if cause.is_backlog() { patience.for_links } else { patience.for_others };
            if patience.is_zero() {
                return Err(error);
            }
            let left = patience.saturating_sub(start.elapsed());
            if left.is_zero() {
                // The other refusals contain their own next step.
                let advice = if cause.is_backlog() { "; try again later" } else { "" };
                return Err(error.context(format!("still refused after {} s{advice}", patience.as_secs())));
            }
            in_flight::note_refused();
            slowdown::note(cause);
            std::thread::sleep(pause.min(left));
        }
    }

    /// Like [`Self::post`], but waits for a budget without a time limit, unless the user has given `--wait`.
    fn post_at_pace(&mut self, batches: &[proto::Batch], wait: Duration) -> Result<()> {
        let for_links = wait.max(BACKLOG_PATIENCE);
        if slowdown::is_wait_given() {
            return self.post(batches, &[], Patience { for_links, for_others: wait });
        }
        let patience = Patience { for_links, for_others: for_links };
        loop {
            let Err(error) = self.post(batches, &[], patience) else { return Ok(()) };
            match error.downcast_ref().and_then(Error::over_budget) {
                Some(refusal) if refusal.wait_ms.is_some() => slowdown::remind(refusal),
                _ => return Err(error),
            }
        }
    }

    /// From now on, a command that ends early says that the batches may still be committed.
    fn post_once(&mut self, batches: Vec<proto::Batch>, bodies: &[Bytes]) -> Result<()> {
        let ids = batches.iter().map(|batch| batch.header_signature.clone());
        let new = in_flight::add(ids, self.connection.client()?)?;
        let forget = |error: &Error| in_flight::remove_unless_open(&new, error);
        self.posts.push(
            self.connection.ask(|node| {
                node.post(batches, bodies).inspect_err(forget).map_err(in_flight::last_failure)
            })?,
        );
        Ok(())
    }

    /// Waits until the next request cannot overtake the last one: a node keeps the order only within one request.
    /// Batches that wait for a dependency do not count, since the next request may bring it. Unsent ones do: they
    /// need only time.
    fn keep_order(&mut self, patience: Duration) -> Result<()> {
        let Some(last) = self.posts.last_mut().map(slice::from_mut) else { return Ok(()) };
        let is_ahead = |status: &BatchStatus| {
            in_flight::is_settled_by(status) || status.waits_for().is_some_and(|it| it != WaitingCode::Unsent)
        };
        let statuses = self
            .connection
            .ask(|node| node.wait_for(last, patience, is_ahead).map_err(in_flight::last_failure))?;
        if !statuses.iter().all(is_ahead) {
            doubt(format_args!(
                "batches are still undecided after {} s, so later batches may be committed before them",
                patience.as_secs()
            ))?;
        }
        Ok(())
    }

    /// The statuses of all batches, once they are decided or `wait` is over.
    fn outcomes(&mut self, wait: Duration) -> Result<Vec<BatchStatus>> {
        let statuses = self.connection.ask(|node| {
            node.wait_for(&mut self.posts, wait, in_flight::is_settled_by).map_err(in_flight::last_failure)
        })?;
        explain_expiry(&self.connection, &statuses);
        Ok(statuses)
    }

    fn report(&mut self, out: &mut dyn Write, wait: Duration) -> Result<()> {
        let start = Instant::now();
        let statuses = self.outcomes(wait)?;
        report(out, &statuses, start, self.posts.iter().any(Posted::is_repeated))
    }
}

/// A rejection blames the signer's clock, also if that is right and the chain is ahead.
fn explain_expiry(connection: &Connection, statuses: &[BatchStatus]) {
    if statuses.iter().any(|status| status.rejected_for() == Some(RejectionCode::Expired))
        && let Some(ahead_ms) = connection.now_ms().ok().and_then(|now_ms| time_ahead_ms(wall_ms(), now_ms))
    {
        tell(format_args!(
            "note: {}. Calculate the deadline from the newest block's time instead",
            time_ahead(ahead_ms)
        ));
    }
}

/// Posts a batch without waiting for it.
pub(crate) fn submit(connection: &Connection, batch: proto::Batch) -> Result<()> {
    Sent::one(connection, batch, &[], Duration::ZERO).map(drop)
}

/// Posts a batch with the bodies of its private rows, waits for it, and prints its status and id. If `wait` is zero, it is
/// reported as pending.
///
/// # Errors
/// [`NotCommitted`] if it is rejected, or undecided after `wait`.
pub(crate) fn send(
    out: &mut dyn Write,
    connection: &Connection,
    batch: proto::Batch,
    bodies: &[Bytes],
    wait: Duration,
) -> Result<()> {
    let id = batch.header_signature.clone();
    let mut sent = Sent::one(connection, batch, bodies, wait)?;
    if wait.is_zero() {
        return print(out, [(BatchState::Pending, id)]);
    }
    sent.report(out, wait)
}

/// Names a batch and `what` it is to do, and [sends](send) it. The id comes first, so that it is known however the
/// command ends.
pub(crate) fn post(
    out: &mut dyn Write,
    connection: &Connection,
    batch: proto::Batch,
    what: &str,
    wait: Duration,
) -> Result<()> {
    tell(format_args!("posting batch {}: {what}", batch.header_signature));
    send(out, connection, batch, &[], wait)
}

/// Like [`send`], for a batch that another process has posted. Returns `false`, and prints nothing, if the node has lost it.
pub(crate) fn follow(out: &mut dyn Write, connection: &Connection, id: &str, wait: Duration) -> Result<bool> {
    let client = Sent::to(connection)?.connection.client()?.retrying_for(wait);
    in_flight::add([id.to_owned()].into_iter(), client.clone())?;
    if wait.is_zero() {
        return print(out, [(BatchState::Pending, id)]).map(|()| true);
    }
    let start = Instant::now();
    let statuses = statuses(&Connection::of(&client), &[id.to_owned()], wait)?;
    if statuses.iter().any(|status| !in_flight::is_settled_by(status) && status.status == BatchState::Unknown)
    {
        return Ok(false);
    }
    report(out, &statuses, start, false).map(|()| true)
}

/// The reason why a batch was rejected.
#[derive(Debug, thiserror::Error)]
#[error("rejected: {reason}")]
pub(crate) struct BatchRejected {
    pub(crate) code: RejectionCode,
    pub(crate) reason: String,
}

impl BatchRejected {
    pub(crate) fn of(status: &BatchStatus) -> Option<Self> {
        status.rejected_for().map(|code| Self { code, reason: reason(status) })
    }
}

/// Submits a batch and waits until it is committed.
///
/// # Errors
/// [`BatchRejected`] if the batch is rejected, or another error if the outcome is unknown.
pub(crate) fn commit(connection: &Connection, batch: proto::Batch, wait: Duration) -> Result<()> {
    let mut sent = Sent::one(connection, batch, &[], wait)?;
    let start = Instant::now();
    let status = sent.outcomes(wait)?.remove(0);
    match BatchRejected::of(&status) {
        Some(rejected) => Err(rejected.into()),
        None if status.status == BatchState::Committed => Ok(()),
        None => bail!("not committed after {} s", start.elapsed().as_secs()),
    }
}

/// Batches that were rejected, or not decided in time.
#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub(crate) struct NotCommitted {
    text: String,
    /// The status of the first batch that was rejected.
    verdict: Option<BatchStatus>,
    fate: Fate,
}

/// Whether what a command has posted can still take effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// All rejections are final.
    Never,
    /// Only if somebody posts it again.
    IfPostedAgain,
    /// A copy may be on its way. See [`Posted::is_repeated`].
    Open,
}

/// How far the batch of a failed post has come.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reach<'e> {
    /// No node has taken it.
    Untaken,
    /// It may be committed, now or later.
    Undecided,
    Rejected(&'e BatchStatus),
}

impl<'e> Reach<'e> {
    pub(crate) fn of(error: &'e anyhow::Error) -> Self {
        match NotCommitted::verdict(error) {
            Some(verdict) => Self::Rejected(verdict),
            // Printing the status of a committed batch can fail, too.
            None if in_flight::is_empty() && !error.is::<std::io::Error>() => Self::Untaken,
            None => Self::Undecided,
        }
    }
}

impl NotCommitted {
    /// Adds lines to the text of an error.
    pub(crate) fn explained(error: &anyhow::Error, lines: &str) -> anyhow::Error {
        outcome::note_cause(error);
        let text = format!("{}{lines}", dgt::reason::reason(error));
        Self { text, verdict: Self::verdict(error).cloned(), fate: Self::fate(error) }.into()
    }

    pub(crate) fn fate(error: &anyhow::Error) -> Fate {
        error.downcast_ref::<Self>().map_or(Fate::IfPostedAgain, |it| it.fate)
    }

    /// For a rejection beside which another batch of the same command may still commit.
    pub(crate) fn reopen(error: &mut anyhow::Error) {
        error.downcast_mut::<Self>().into_iter().for_each(|it| it.fate = Fate::Open);
        outcome::note_reopened();
    }

    pub(crate) fn is_conflict(error: &anyhow::Error) -> bool {
        Self::rejection(error) == Some(RejectionCode::Conflict)
    }

    fn verdict(error: &anyhow::Error) -> Option<&BatchStatus> {
        error.downcast_ref::<Self>()?.verdict.as_ref()
    }

    pub(crate) fn rejection(error: &anyhow::Error) -> Option<RejectionCode> {
        Self::verdict(error)?.rejected_for()
    }
}

/// Prints the status and id of each batch, for which the command has waited since `start`.
///
/// # Errors
/// [`NotCommitted`] unless all are committed.
fn report(out: &mut dyn Write, statuses: &[BatchStatus], start: Instant, is_repeated: bool) -> Result<()> {
    let printed = print(out, statuses.iter().map(|status| (status.status, status.id)));
    let failures = Vec::from_iter(statuses.iter().filter_map(|status| match status.status {
        BatchState::Committed => None,
        BatchState::Invalid => Some(format!("INVALID: {} (batch {})", reason(status), status.id)),
        word => Some(format!("batch {} is {word} after {} s", status.id, start.elapsed().as_secs())),
    }));
    if failures.is_empty() {
        return printed;
    }
    let verdict = statuses.iter().find(|status| status.status == BatchState::Invalid).cloned();
    let fate = match statuses.iter().all(|it| it.is_final || it.status == BatchState::Committed) {
        true => Fate::Never,
        false if is_repeated => Fate::Open,
        false => Fate::IfPostedAgain,
    };
    if fate == Fate::Open {
        outcome::note_reopened();
    }
    Err(NotCommitted { text: failures.join("\n"), verdict, fate }.into())
}

/// Prints statuses and ids. That nobody reads them is no reason to fail a command that has taken effect.
fn print(out: &mut dyn Write, statuses: impl IntoIterator<Item = (BatchState, impl Display)>) -> Result<()> {
    match statuses.into_iter().try_for_each(|(word, id)| writeln!(out, "{word} {id}")) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error.into()),
        _ => Ok(()),
    }
}

/// A contract or a processor may have written it, so it is escaped.
fn reason(status: &BatchStatus) -> String {
    printable(dgt_client::rejection_in(status).unwrap_or_default())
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

/// The first batches, as many as fit into one request, and at least one.
fn next_request(batches: &[proto::Batch], most_bytes: usize) -> &[proto::Batch] {
    let mut bytes = 0;
    let fitting = batches.iter().take(BATCHES_PER_LIST).take_while(|batch| {
        bytes += batch.encoded_len();
        bytes <= most_bytes
    });
    &batches[..fitting.count().max(1)]
}

#[cfg(test)]
mod tests {
    use super::{BATCHES_PER_LIST, REQUEST_BYTES, next_request, proto};

    fn batch(bytes: usize) -> proto::Batch {
        proto::Batch { header: vec![0; bytes].into(), ..proto::Batch::default() }
    }

    #[test]
    fn requests_respect_the_count_and_size_limits() {
        let sizes = |batches: Vec<proto::Batch>| {
            let mut sizes = Vec::new();
            while let rest @ [_, ..] = &batches[sizes.iter().sum::<usize>()..] {
                sizes.push(next_request(rest, REQUEST_BYTES).len());
            }
            sizes
        };
        assert_eq!(sizes(vec![batch(1); 2 * BATCHES_PER_LIST + 1]), [BATCHES_PER_LIST, BATCHES_PER_LIST, 1]);
        assert_eq!(sizes(vec![batch(REQUEST_BYTES / 2); 3]), [1, 1, 1]);
        assert_eq!(sizes(vec![batch(REQUEST_BYTES / 3); 3]), [2, 1]);
        assert_eq!(sizes(vec![batch(2 * REQUEST_BYTES), batch(1)]), [1, 1]);
    }
}
