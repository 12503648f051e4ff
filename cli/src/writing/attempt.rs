//! Keeps a payment from being made twice by somebody who interrupts a command and runs it again.
//!
//! A payment has a token, from which its transfer id or its nonce is made. The token and the posted batches stay in a
//! file until the command has reported an outcome. The next run of the same command finds them there.
//!
//! A rejection is final, so a command that signs the same transactions again puts them into a batch of the next round.
//! That has another id, and only the ids of the transactions show whether an earlier round has taken effect.
//!
//! An id is a signature, and an HSM may give a new one each time. So the note also has the ids of the transactions, and
//! whatever an unfinished run has signed gets that run's signature again.

use std::fs::{File, TryLockError};
use std::io::{self, Read as _, Write};
use std::os::unix::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::PathBuf;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Result, bail, ensure};
use data_encoding::HEXLOWER;
use dgt_client::api::{BatchState, Match, MatchKind, RejectionCode};
use ledger_types::hash::sha256;
use ledger_types::proto::client as proto;
use ledger_types::{BatchId, PublicKey, Signature};
use txfamilies::BatchSigner as _;

use crate::ask::{NoDoubt, confirm, doubt, is_strict, tell, warn};
use crate::connection::client::{Connection, postdated_ms};
use crate::connection::in_flight;
use crate::outcome::{self, Outcome};
use crate::output::printable;
use crate::reading::statuses::statuses;
use crate::writing::open_orders::{OpenOrders, unfinished_folder};
use crate::writing::submit::{self, Fate, NotCommitted, Reach};
use dgt::clock::wall_ms;
use dgt::home::signing_key::SigningKey;

/// Within this time, the same command is a retry, and succeeds if the earlier run has paid. Later it may as well be
/// meant as a second payment.
const RETRY: Duration = Duration::from_secs(15 * 60);
/// After this time, the same command is a new payment. It is less than a day, which daily jobs have between their runs.
const REMEMBERED: Duration = Duration::from_secs(12 * 3_600);
const NOTED_BATCHES: usize = 100;
const NOTED_TRANSACTIONS: usize = 16;
const MOST_ROUNDS: u64 = 10_000;
const NOTE_BYTES: u64 = 16 << 10;
/// In a note, this precedes a token that the user has given, in hex.
const GIVEN: &str = "given-";
/// In a note, this precedes [`Attempt::open_until_ms`].
const OPEN_UNTIL: &str = "open-until-";
/// In a note, this precedes the id of a transaction.
const TRANSACTION: &str = "transaction-";

#[derive(Debug, thiserror::Error)]
#[error("already done, and not done again: {0}")]
pub(crate) struct AlreadyDone(String);

pub(crate) fn done_by_last_run(what: &str) -> String {
    format!("already done by the last run, and not done again: {what}")
}

/// Reports a [`Run::Earlier`] of a command that has no transfer id.
pub(crate) fn tell_of_repeat(what: &str) {
    outcome::declare(Outcome::AlreadyDone);
    tell(done_by_last_run(what));
}

/// Which run's batch was reported.
#[derive(PartialEq, Eq)]
pub(crate) enum Run {
    This,
    Earlier,
}

pub(crate) enum Token {
    Made(String),
    /// The user chose it, for this run or an unfinished one.
    Given(String),
}

impl Token {
    pub(crate) fn text(&self) -> &str {
        let (Self::Made(text) | Self::Given(text)) = self;
        text
    }

    fn to_line(&self) -> String {
        match self {
            Self::Made(text) => text.clone(),
            Self::Given(text) => format!("{GIVEN}{}", HEXLOWER.encode(text.as_bytes())),
        }
    }

    fn from_line(line: &str) -> Option<Self> {
        match line.strip_prefix(GIVEN) {
            Some(hex) => String::from_utf8(HEXLOWER.decode(hex.as_bytes()).ok()?).ok().map(Self::Given),
            None => line
                .bytes()
                .all(|it| it.is_ascii_alphanumeric() || it == b'-')
                .then(|| Self::Made(line.to_owned())),
        }
    }
}

pub(crate) struct Attempt {
    pub(crate) token: Token,
    /// Whether the token protects only a batch that is exactly the earlier run's.
    must_be_equal: bool,
    /// What must not be done twice, in messages.
    pub(crate) verb: &'static str,
    /// Where the batch of a payment with a transfer id is noted as well.
    pub(crate) orders: Option<OpenOrders>,
    is_given: bool,
    /// The batches of unfinished runs.
    earlier: Vec<String>,
    /// The transactions in those batches and in this run's, newest first.
    transactions: Vec<String>,
    /// Until this time a rejection does not end the attempt, because a batch is postdated or was posted twice, and so may
    /// still commit. Without an end, a token that contains a deadline would make every later run fail.
    open_until_ms: u64,
    note: Option<Note>,
    /// A note that was too old or too damaged to be continued. It is written back if this run has no effect.
    superseded: Option<NoteCopy>,
    reminder: Reminder,
}

/// What a note contains.
struct Unfinished {
    token: Token,
    batches: Vec<String>,
    transactions: Vec<String>,
    /// See [`Attempt::open_until_ms`].
    open_until_ms: u64,
}

impl Unfinished {
    fn none(token: Token) -> Self {
        Self { token, batches: Vec::new(), transactions: Vec::new(), open_until_ms: 0 }
    }
}

/// Tells of an unfinished run if this one fails before it has looked at that, for example because its key cannot sign.
struct Reminder(Vec<String>);

impl Drop for Reminder {
    fn drop(&mut self) {
        if !self.0.is_empty() {
            warn(
                NoDoubt::TooLate,
                format_args!(
                    "the last run of this command may have taken effect; retry it unchanged, or check with \
                     `dgt batch status {}`",
                    self.0.join(",")
                ),
            );
        }
    }
}

impl Attempt {
    /// Continues an unfinished run with the same `intent`, or begins with the token `fresh`. The intent names the
    /// signer and all that is to be done.
    pub(crate) fn begin(intent: &str, fresh: String) -> Result<Self> {
        let note = match Note::open(intent) {
            Ok(note) => Some(note),
            Err(TryLockError::WouldBlock) => {
                warn(NoDoubt::Asked, "another process is running the same command; both will take effect");
                confirm("Do it a second time?")?;
                None
            }
            Err(TryLockError::Error(error)) => {
                doubt(unnoted(&error))?;
                None
            }
        };
        let unfinished = match note.as_ref().map(|note| (note.path.display(), note.read())) {
            Some((path, Err(error))) => {
                let next = if is_strict() {
                    format!("To run the command anyway, remove {path}")
                } else {
                    "This run goes on as a new attempt".to_owned()
                };
                doubt(format_args!(
                    "the last run of this command may have taken effect, and this run could take effect a second \
                     time: {error}. Check on the ledger whether the last run took effect. {next}"
                ))?;
                // A script takes a final rejection for proof that nothing has happened.
                outcome::note_reopened();
                None
            }
            Some((_, Ok(unfinished))) => unfinished,
            None => None,
        };
        Ok(Self::new(unfinished.unwrap_or_else(|| Unfinished::none(Token::Made(fresh))), note))
    }

    /// Uses the token that the user has given. If it is that of an unfinished run, this run finishes it. The
    /// ledger enforces such a token, so this needs no note.
    pub(crate) fn with_token(intent: &str, given: &str) -> Result<Self> {
        let mut note = Note::open(intent).ok();
        let mut earlier = Unfinished::none(Token::Given(given.to_owned()));
        match note.as_ref().and_then(|note| note.read().ok()?) {
            Some(Unfinished { token: noted, batches, .. }) if noted.text() != given => {
                note = None;
                warn(
                    NoDoubt::Asked,
                    format_args!(
                        "an unfinished run of the same payment had the id {}. This run uses another transfer id, so \
                         this is a second payment. Check the earlier run with `dgt batch status {}`",
                        printable(noted.text()),
                        batches.join(",")
                    ),
                );
                confirm("Pay a second time?")?;
            }
            Some(Unfinished { batches, transactions, .. }) => {
                earlier = Unfinished { batches, transactions, ..earlier }
            }
            None => {}
        }
        Ok(Self { is_given: true, ..Self::new(earlier, note) })
    }

    fn new(unfinished: Unfinished, note: Option<Note>) -> Self {
        let Unfinished { token, batches: earlier, transactions, open_until_ms } = unfinished;
        Self {
            token,
            must_be_equal: false,
            verb: "pay",
            orders: None,
            is_given: false,
            open_until_ms,
            transactions,
            reminder: Reminder(earlier.clone()),
            earlier,
            superseded: note.as_ref().filter(|note| note.read().is_err()).and_then(|note| note.copy().ok()),
            note,
        }
    }

    /// For a command that cannot be given its token, so that only the note makes a repeat sign the same batch.
    pub(crate) fn rely_on_note(&mut self) {
        self.must_be_equal = true;
        if self.note.is_some() {
            in_flight::repeat_only_here();
        }
    }

    /// Whether this run has taken the place of one whose outcome it cannot look up.
    pub(crate) fn follows_unknown_run(&self) -> bool {
        !self.is_given && self.superseded.is_some()
    }

    /// Whether a retry will find this run. It will not if the note cannot be written, or if another process holds it.
    pub(crate) fn is_noted(&self) -> bool {
        self.note.as_ref().is_some_and(|note| matches!(note.read(), Ok(Some(_))))
    }

    /// Gives a transaction of `key` the id that an unfinished run has given it. [`Attempt::post`] does that itself, so
    /// only a caller that uses the id before needs this.
    pub(crate) fn restore_id(&self, key: PublicKey, transaction: &mut proto::Transaction) {
        restore_signature(&self.transactions, key, &transaction.header, &mut transaction.header_signature);
    }

    /// Like [`submit::post`], unless an earlier run's batch is committed or pending. `make` is not called if an earlier run
    /// has taken effect, since it may then fail. Also returns the id of the batch that it has reported.
    ///
    /// After a success, the caller must call [`Attempt::finish`], but only after its last request to the node. A process
    /// that is killed during such a request has reported nothing, so its retry must find the note.
    pub(crate) fn post(
        &mut self,
        out: &mut dyn Write,
        connection: &Connection,
        key: &SigningKey,
        make: impl FnOnce() -> Result<Vec<proto::Transaction>>,
        what: &str,
        mut wait: Duration,
    ) -> Result<(Run, String)> {
        self.reminder.0.clear();
        // If only the earlier batch may be posted again: how to get around that.
        let mut way_out = None;
        if let Some(note) = self.note.as_ref().filter(|_| !self.is_given && !self.earlier.is_empty()) {
            let verb = self.verb;
            tell(format_args!(
                "the last run of this command ended without an outcome. This run finishes that attempt, and does not \
                 {verb} twice"
            ));
            let otherwise = format!("to {verb} a second time, remove {}", note.path.display());
            // If the node cannot tell, the token still keeps the payment from being made twice.
            let known = statuses(connection, &self.earlier, Duration::ZERO).unwrap_or_default();
            let find = |wanted| self.earlier.iter().zip(&known).find(|(_, it)| it.status == wanted);
            let [committed, pending] =
                [BatchState::Committed, BatchState::Pending].map(|word| find(word).map(|(id, _)| id.clone()));
            if let Some(committed) = committed.as_ref().filter(|_| note.age() >= RETRY) {
                outcome::add("batch_id", committed);
                bail!(AlreadyDone(format!("{what} (batch {committed})\n{otherwise}")));
            }
            if let Some(earlier) = committed.or(pending) {
                let start = Instant::now();
                if self.follow(out, connection, &earlier, what, wait)? {
                    return Ok((Run::Earlier, earlier));
                }
                // With zero, the batch would count as done once it is posted.
                wait = wait.saturating_sub(start.elapsed()).max(Duration::from_secs(1));
            }
            let is_over = !known.is_empty() && known.iter().all(|it| it.status == BatchState::Invalid);
            let is_open = self.is_open() && !known.iter().all(|it| it.is_final);
            way_out = (self.must_be_equal && (!is_over || is_open)).then_some(otherwise);
            if !is_over {
                // The key may fail, which leaves the earlier batches as open as they were.
                self.reminder.0.clone_from(&self.earlier);
            }
        }
        let mut transactions = make()?;
        transactions.iter_mut().for_each(|transaction| self.restore_id(key.public_key(), transaction));
        let (batch, rounds) = open_round(connection, key, &transactions, &self.earlier)?;
        let is_repeat = way_out.is_none() || rounds.iter().any(|round| self.earlier.contains(round));
        self.reminder.0.clear();
        let id = batch.header_signature.clone();
        if self.is_given && is_any_committed(connection, std::slice::from_ref(&id))? {
            self.finish();
            outcome::add("batch_id", &id);
            bail!(AlreadyDone(format!("{what} (batch {id})")));
        }
        if let Some(otherwise) = way_out {
            ensure!(
                is_repeat,
                "the last run had different options, and may still be committed. Repeat the last run with its \
                 original options. Alternatively, {otherwise}"
            );
        }
        if let Some(time_ms) = postdated_ms() {
            self.keep_open(time_ms);
        }
        for transaction in transactions.iter().rev() {
            self.transactions.retain(|noted| *noted != transaction.header_signature);
            self.transactions.insert(0, transaction.header_signature.clone());
        }
        if let Err(error) = self.record(&id) {
            doubt(unnoted(&error))?;
        }
        if let Some(Err(error)) = self.orders.as_ref().map(|orders| orders.add(&id)) {
            warn(NoDoubt::Certain, format_args!("cannot save the transfer id for later runs: {error}"));
        }
        let posted = submit::post(out, connection, batch, what, wait);
        self.orders.iter().for_each(|orders| orders.end(&id, posted.as_ref().err(), wait));
        let Err(mut error) = posted else { return Ok((Run::This, id)) };
        // After a busy node's refusal the note stays, so that the next run is a repeat all the same.
        if is_refusal(&error) {
            self.withdraw();
            return Err(error);
        }
        if NotCommitted::rejection(&error).is_some() {
            let first = transactions.first().map_or("", |it| &it.header_signature);
            match has_transaction(connection, first) {
                Ok(true) => {
                    self.finish();
                    bail!(AlreadyDone(format!("{what} (transaction {first})")));
                }
                Ok(false) if self.are_others_over(connection, &id) => {}
                _ => NotCommitted::reopen(&mut error),
            }
        }
        if NotCommitted::fate(&error) == Fate::Open {
            self.keep_open(wall_ms());
            self.update(&id);
        }
        // An earlier batch may have overtaken this one. A retry must then find the note, or it would pay again.
        let is_overtaken = || !self.is_given && is_any_committed(connection, &self.earlier).unwrap_or(true);
        if self.is_ended_by(&error) && !is_overtaken() {
            self.end_without_effect();
        }
        Err(error)
    }

    /// Whether the batches of unfinished runs, besides this one, are all finally rejected.
    fn are_others_over(&self, connection: &Connection, id: &str) -> bool {
        let others = Vec::from_iter(self.earlier.iter().filter(|it| *it != id).cloned());
        statuses(connection, &others, Duration::ZERO).is_ok_and(|found| found.iter().all(|it| it.is_final))
    }

    /// Reports the batch of an earlier run as if this one had posted it. Returns `false` if the node has lost it.
    fn follow(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        id: &str,
        what: &str,
        wait: Duration,
    ) -> Result<bool> {
        self.update(id);
        tell(format_args!("following its batch {id}: {what}"));
        let mut reported = submit::follow(out, connection, id, wait);
        if let Err(error) = &mut reported
            && !self.are_others_over(connection, id)
        {
            NotCommitted::reopen(error);
        }
        if reported.as_ref().is_err_and(|error| self.is_ended_by(error)) {
            self.finish();
        }
        if let Some(orders) = self.orders.as_ref().filter(|_| !matches!(reported, Ok(false))) {
            orders.end(id, reported.as_ref().err(), wait);
        }
        reported
    }

    fn keep_open(&mut self, from_ms: u64) {
        self.open_until_ms = self.open_until_ms.max(from_ms.saturating_add(RETRY.as_millis() as u64));
    }

    /// A user who has given the token repeats it without a note.
    fn is_open(&self) -> bool {
        !self.is_given && wall_ms() < self.open_until_ms
    }

    fn is_ended_by(&self, error: &anyhow::Error) -> bool {
        NotCommitted::rejection(error).is_some()
            && (NotCommitted::fate(error) == Fate::Never || !self.is_open())
    }

    /// Fails only if a repeat depends on the note.
    fn record(&self, id: &str) -> io::Result<()> {
        let earlier = self.earlier.iter().map(String::as_str).filter(|it| *it != id).take(NOTED_BATCHES - 1);
        let token = self.token.to_line();
        let open = self.is_open().then(|| format!("{OPEN_UNTIL}{}", self.open_until_ms));
        let transactions =
            self.transactions.iter().take(NOTED_TRANSACTIONS).map(|id| format!("{TRANSACTION}{id}"));
        let details = Vec::from_iter([token].into_iter().chain(open).chain(transactions));
        let words = Vec::from_iter(details.iter().map(String::as_str).chain(earlier).chain([id]));
        let written = self.note.as_ref().map_or(Ok(()), |note| note.write(words.join("\n").as_bytes()));
        if self.is_given { Ok(()) } else { written }
    }

    /// Like [`Attempt::record`], for a batch that is already posted.
    fn update(&self, id: &str) {
        if let Err(error) = self.record(id) {
            warn(NoDoubt::TooLate, unnoted(&error));
        }
    }

    /// Leaves the note as it was before this run's batch.
    fn withdraw(&self) {
        match self.earlier.last() {
            Some(last) => self.update(last),
            None => self.end_without_effect(),
        }
    }

    fn end_without_effect(&self) {
        let Some((note, superseded)) = self.note.as_ref().zip(self.superseded.as_ref()) else {
            return self.finish();
        };
        warn(NoDoubt::TooLate, "this run has failed, but the last run of this command may have taken effect");
        if let Err(error) = note.restore(superseded) {
            warn(NoDoubt::TooLate, unnoted(&error));
        }
    }

    pub(crate) fn finish(&self) {
        // If this fails, the next run says that the payment has been made.
        let _ = self.note.as_ref().map(|note| note.write(&[]));
    }
}

fn unnoted(error: &io::Error) -> String {
    format!(
        "cannot save a record of this run in ~/.dgt/unfinished: {error}. After an interruption, a retry may take \
         effect twice. Make that folder writable, or give the payment a transfer id with --tid"
    )
}

/// Replaces a new `signature` of `header` with the one among the `noted` ids that signs the same bytes.
fn restore_signature(noted: &[String], key: PublicKey, header: &[u8], signature: &mut String) {
    let fits =
        |id: &&String| id.parse::<Signature>().is_ok_and(|earlier| key.verify(header, &earlier).is_ok());
    if !noted.contains(signature)
        && let Some(earlier) = noted.iter().find(fits)
    {
        signature.clone_from(earlier);
    }
}

/// Like [`submit::post`], for a batch that no note remembers. A retry puts the same transactions into a batch with another
/// id if its key gives a new signature each time, and that batch is rejected if the first one overtakes it.
pub(crate) fn post_unnoted(
    out: &mut dyn Write,
    connection: &Connection,
    batch: proto::Batch,
    what: &str,
    wait: Duration,
) -> Result<()> {
    let ids =
        Vec::from_iter(batch.transactions.iter().map(|transaction| transaction.header_signature.clone()));
    let Err(mut error) = submit::post(out, connection, batch, what, wait) else { return Ok(()) };
    if NotCommitted::rejection(&error) == Some(RejectionCode::Duplicate) {
        match ids.iter().map(|id| has_transaction(connection, id)).collect::<Result<Vec<_>>>() {
            Ok(found) if found.contains(&false) => {}
            Ok(_) => bail!(AlreadyDone(format!("{what} (transaction {})", ids.join(", ")))),
            Err(_) => NotCommitted::reopen(&mut error),
        }
    }
    Err(error)
}

/// The batch of the first round that is not finally rejected, and the ids of all rounds up to it.
fn open_round(
    connection: &Connection,
    key: &SigningKey,
    transactions: &[proto::Transaction],
    earlier: &[String],
) -> Result<(proto::Batch, Vec<String>)> {
    let mut ids = Vec::new();
    for round in 1..=MOST_ROUNDS {
        let mut batch = key.round_of(transactions.to_vec(), round)?;
        restore_signature(earlier, key.public_key(), &batch.header, &mut batch.header_signature);
        ids.push(batch.header_signature.clone());
        // If the node cannot tell, the post will fail, too, or be answered with the earlier rejection.
        let known = statuses(connection, &ids[ids.len() - 1..], Duration::ZERO).unwrap_or_default();
        if !known.iter().any(|status| status.is_final) {
            return Ok((batch, ids));
        }
    }
    bail!(
        "this command has been rejected {MOST_ROUNDS} times, and never took effect. To try again, give the command \
         another nonce"
    )
}

/// Whether the node itself has turned the batch away for good, for example because of a policy.
fn is_refusal(error: &anyhow::Error) -> bool {
    let is_for_good =
        |cause: &dgt_client::Error| matches!(cause, dgt_client::Error::Refused(_)) && !cause.is_temporary();
    error.downcast_ref().is_some_and(is_for_good) && matches!(Reach::of(error), Reach::Untaken)
}

fn has_transaction(connection: &Connection, id: &str) -> Result<bool> {
    let found: Vec<Match> = connection.data("/find", &[("id", id)])?;
    Ok(found.iter().any(|it| it.kind == MatchKind::Transaction))
}

fn is_any_committed(connection: &Connection, ids: &[String]) -> Result<bool> {
    Ok(statuses(connection, ids, Duration::ZERO)?.iter().any(|status| status.status == BatchState::Committed))
}

/// The file of one intent, locked as long as its command runs.
struct Note {
    file: File,
    path: PathBuf,
}

struct NoteCopy {
    content: Vec<u8>,
    modified: SystemTime,
}

impl Note {
    fn open(intent: &str) -> Result<Self, TryLockError> {
        let open = || {
            let path = unfinished_folder()?.join(sha256(&[intent.as_bytes()]).to_string());
            let file = File::options()
                .read(true)
                .write(true)
                .create(true)
                .truncate(false)
                .mode(0o600)
                .open(&path)?;
            Ok((file, path))
        };
        let (file, path) = open().map_err(TryLockError::Error)?;
        file.try_lock()?;
        // A run that has just ended may have removed the file, so that no later run would find it.
        if file.metadata().map_err(TryLockError::Error)?.nlink() == 0 {
            return Err(TryLockError::WouldBlock);
        }
        Ok(Self { file, path })
    }

    fn age(&self) -> Duration {
        let modified = self.file.metadata().and_then(|metadata| metadata.modified());
        modified.ok().and_then(|time| time.elapsed().ok()).unwrap_or_default()
    }

    /// `None` if no run is unfinished. It fails if that run cannot be finished any more.
    fn read(&self) -> io::Result<Option<Unfinished>> {
        let text = String::from_utf8(self.copy()?.content).map_err(io::Error::other)?;
        let mut lines = text.lines();
        let Some(first) = lines.next() else { return Ok(None) };
        let batches = Vec::from_iter(lines.filter(|id| id.parse::<BatchId>().is_ok()).map(str::to_owned));
        let token = Token::from_line(first).filter(|_| !batches.is_empty());
        let token = token.ok_or_else(|| io::Error::other("the record of that run is damaged"))?;
        if self.age() >= REMEMBERED {
            let check = format!("dgt batch status {}", batches.join(","));
            return Err(io::Error::other(format!(
                "the record of that run is more than 12 hours old. Check the outcome of that run with `{check}`"
            )));
        }
        let open_until_ms = text.lines().find_map(|line| line.strip_prefix(OPEN_UNTIL)?.parse().ok());
        let transactions =
            text.lines().filter_map(|line| line.strip_prefix(TRANSACTION)).map(str::to_owned).collect();
        Ok(Some(Unfinished { token, batches, transactions, open_until_ms: open_until_ms.unwrap_or(0) }))
    }

    fn copy(&self) -> io::Result<NoteCopy> {
        let mut content = Vec::new();
        File::open(&self.path)?.take(NOTE_BYTES).read_to_end(&mut content)?;
        Ok(NoteCopy { content, modified: self.file.metadata()?.modified()? })
    }

    fn restore(&self, copy: &NoteCopy) -> io::Result<()> {
        self.write(&copy.content)?;
        self.file.set_modified(copy.modified)
    }

    /// The note must outlive a power cut, as the batch does.
    fn write(&self, content: &[u8]) -> io::Result<()> {
        self.file.write_all_at(content, 0)?;
        self.file.set_len(content.len() as u64)?;
        self.file.sync_all()?;
        self.path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
    }
}

impl Drop for Note {
    fn drop(&mut self) {
        if self.file.metadata().is_ok_and(|metadata| metadata.len() == 0) {
            let _ = std::fs::remove_file(&self.path);
        }
    }
}
