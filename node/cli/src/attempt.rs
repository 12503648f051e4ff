//! Keeps a payment from being made twice by somebody who interrupts a command and runs it again.
//!
//! A payment has a token, from which its transfer id or its nonce is made. The token and the posted batches stay in a
//! file until the command has reported an outcome. The next run of the same command finds them there.
//!
//! A rejection is final, so a command that signs the same transactions again puts them into a batch of the next round.
//! That has another id, and only the ids of the transactions show whether an earlier round has taken effect.

mod note;

use std::fs::TryLockError;
use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use dgt_client::Client;
use dgt_client::api::{BatchState, Match, MatchKind};
use ledger_types::proto::client as proto;
use txfamilies::BatchSigner as _;

pub(super) use self::note::Token;
use self::note::{Note, Unfinished};
use super::ask::{confirm, tell};
use super::client::{Connection, postdated_ms};
use super::in_flight;
use super::output::printable;
use super::statuses::statuses;
use super::submit::{self, Fate, NotCommitted};
use dgt::clock::wall_ms;
use dgt::home::signing_key::SigningKey;

/// Within this time, the same command is a retry, and succeeds if the earlier run has paid. Later it may as well be
/// meant as a second payment.
const RETRY: Duration = Duration::from_secs(15 * 60);
const NOTED_BATCHES: usize = 100;
const MOST_ROUNDS: u64 = 10_000;

#[derive(Debug, thiserror::Error)]
#[error("already done, and not done again: {0}")]
pub(super) struct AlreadyDone(String);

/// Which run's batch was reported.
#[derive(PartialEq, Eq)]
pub(super) enum Run {
    This,
    Earlier,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Others {
    /// They are finally rejected, or have expired.
    Over,
    Committed,
    MayCommit,
}

/// What ends the batches of a payment with a transfer id, each of whose runs signs another transaction.
pub(super) struct Lifetime {
    /// When this run's transaction expires.
    pub(super) expires_ms: u64,
    /// The rejection that says that the id is used, so that no run's batch can commit.
    pub(super) id_is_used: String,
}

pub(super) struct Attempt {
    pub(super) token: Token,
    /// Whether the token protects only a batch that is exactly the earlier run's.
    pub(super) must_be_equal: bool,
    /// What must not be done twice, in messages.
    pub(super) verb: &'static str,
    pub(super) lifetime: Option<Lifetime>,
    is_given: bool,
    /// The batches of unfinished runs.
    earlier: Vec<String>,
    /// The time after which none of them can commit, if that is known.
    earlier_expire_ms: Option<u64>,
    /// Whether another process was running this command with the same given token.
    has_twin: bool,
    /// Its lock tells such a process of this one.
    held: Option<Note>,
    /// Until this time a rejection does not end the attempt, because a batch is postdated or was posted twice, and so may
    /// still commit. Without an end, a token that contains a deadline would make every later run fail.
    open_until_ms: u64,
    note: Option<Note>,
    reminder: Reminder,
}

/// Tells of an unfinished run if this one fails before it has looked at that, for example because its key cannot sign.
struct Reminder(Vec<String>);

impl Drop for Reminder {
    fn drop(&mut self) {
        if !self.0.is_empty() {
            tell(format_args!(
                "warning: the last run of this command may have taken effect; repeat it unchanged, or see `dgt batch \
                 status {}`",
                self.0.join(",")
            ));
        }
    }
}

impl Attempt {
    /// Continues an unfinished run with the same `intent`, or begins with the token `fresh`. The intent names the
    /// signer and all that is to be done.
    pub(super) fn begin(intent: &str, fresh: String) -> Result<Self> {
        let note = match Note::open(intent) {
            Ok(note) => Some(note),
            Err(TryLockError::WouldBlock) => {
                tell("warning: another process is running the same command; both will take effect");
                confirm("Do it a second time?")?;
                None
            }
            // Without a writable home folder, only the advice on interruption protects the user.
            Err(TryLockError::Error(_)) => None,
        };
        let unfinished = note.as_ref().and_then(Note::read);
        let mut attempt =
            Self::continuing(unfinished.unwrap_or_else(|| Unfinished::nothing(Token::Made(fresh))), note);
        if let Token::Given(given) = &attempt.token {
            attempt.held = Note::of_token(intent, given).ok();
        }
        Ok(attempt)
    }

    /// Uses the token that the user has given. If it is that of an unfinished run, this run finishes it.
    ///
    /// It is noted under the intent, where a run without the token finds it. While another token is there, it gets a
    /// note of its own.
    pub(super) fn with_token(intent: &str, given: &str) -> Result<Self> {
        let own = Note::of_token(intent, given);
        let has_twin = matches!(own, Err(TryLockError::WouldBlock));
        let mut own = own.ok();
        let has_own = own.as_ref().and_then(Note::read).is_some();
        let mut common = if has_own { None } else { Note::open(intent).ok() };
        if let Some(other) = common.as_ref().and_then(Note::read).filter(|it| it.token.text() != given) {
            common = None;
            tell(format_args!(
                "warning: an unfinished run of the same payment had the id {}, so this is a second payment; see \
                 `dgt batch status {}`",
                printable(other.token.text()),
                other.batches.join(",")
            ));
            confirm("Pay a second time?")?;
        }
        let note = common.or_else(|| own.take());
        let token = Token::Given(given.to_owned());
        let unfinished = match note.as_ref().and_then(Note::read) {
            Some(noted) => Unfinished { token, ..noted },
            None => Unfinished::nothing(token),
        };
        let mut attempt = Self::continuing(unfinished, note);
        attempt.is_given = true;
        attempt.has_twin = has_twin;
        attempt.held = own;
        Ok(attempt)
    }

    fn continuing(unfinished: Unfinished, note: Option<Note>) -> Self {
        Self {
            token: unfinished.token,
            must_be_equal: false,
            verb: "pay",
            lifetime: None,
            is_given: false,
            open_until_ms: unfinished.open_until_ms.unwrap_or(0),
            reminder: Reminder(unfinished.batches.clone()),
            earlier: unfinished.batches,
            earlier_expire_ms: unfinished.expires_ms,
            has_twin: false,
            held: None,
            note,
        }
    }

    /// Whether the next run will find the token by itself.
    pub(super) fn is_noted(&self) -> bool {
        self.note.is_some()
    }

    /// Like [`submit::post`], unless an earlier run's batch is committed or pending. `make` is not called if an earlier run
    /// has taken effect, since it may then fail. Also returns the id of the batch that it has reported.
    pub(super) fn post(
        mut self,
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
                "the last run of this command ended without an outcome; this run finishes it, and does not {verb} twice"
            ));
            let otherwise = format!("to {verb} a second time, remove {}", note.path.display());
            // If the node cannot tell, the token still keeps the payment from being made twice.
            let known = statuses(connection, &self.earlier, Duration::ZERO).unwrap_or_default();
            let find = |wanted| self.earlier.iter().zip(&known).find(|(_, it)| it.status == wanted);
            let [committed, pending] =
                [BatchState::Committed, BatchState::Pending].map(|word| find(word).map(|(id, _)| id.clone()));
            if let Some(committed) = committed.as_ref().filter(|_| note.age() >= RETRY) {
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
        }
        let transactions = make()?;
        let (batch, mut rounds) = open_round(connection, key, &transactions)?;
        let id = batch.header_signature.clone();
        if self.is_given && is_any_committed(connection, std::slice::from_ref(&id))? {
            self.finish();
            bail!(AlreadyDone(format!("{what} (batch {id})")));
        }
        if let Some(otherwise) = way_out {
            // That is how version 0.3.0 signed them.
            rounds.push(key.batch_of(transactions.clone())?.header_signature);
            ensure!(
                rounds.iter().any(|round| self.earlier.contains(round)),
                "the last run had other options, and may still be committed; repeat it unchanged, or, {otherwise}"
            );
        }
        if let Some(time_ms) = postdated_ms() {
            self.keep_open(time_ms);
        }
        self.record(&id);
        let Err(mut error) = submit::post(out, connection, batch, what, wait) else {
            self.finish();
            return Ok((Run::This, id));
        };
        if is_refusal(&error) {
            self.save(self.earlier.clone(), self.earlier_expire_ms);
            if self.others(connection, "") != Others::Over {
                error = NotCommitted::explained(&error, "");
                NotCommitted::reopen(&mut error);
            }
            return Err(error);
        }
        let mut others = Others::Over;
        if NotCommitted::rejection(&error).is_some() {
            others = self.others(connection, &id);
            let first = transactions.first().map_or("", |it| &it.header_signature);
            match has_transaction(connection, first) {
                Ok(true) => {
                    self.finish();
                    bail!(AlreadyDone(format!("{what} (transaction {first})")));
                }
                Ok(false) if others == Others::Over => {}
                _ => NotCommitted::reopen(&mut error),
            }
        }
        if NotCommitted::fate(&error) == Fate::Open {
            self.keep_open(wall_ms());
            self.record(&id);
        }
        // An earlier batch may have overtaken this one. A retry must then find the note, or it would pay again.
        let is_overtaken = || !self.is_given && is_any_committed(connection, &self.earlier).unwrap_or(true);
        if self.is_outlived(&error, others) {
            self.save(self.earlier.clone(), self.earlier_expire_ms);
        } else if self.is_ended_by(&error) && !is_overtaken() {
            self.finish();
        }
        Err(error)
    }

    /// What has become of the batches of unfinished runs, besides this one.
    fn others(&self, connection: &Connection, id: &str) -> Others {
        let others = Vec::from_iter(self.earlier.iter().filter(|it| *it != id).cloned());
        // The time is read first, so that the statuses include all that was committed before it.
        let have_expired =
            |expire_ms: u64| connection.ask(Client::head).is_ok_and(|head| expire_ms <= head.time_ms.0);
        let are_expired = others.is_empty() || self.earlier_expire_ms.is_some_and(have_expired);
        match statuses(connection, &others, Duration::ZERO) {
            Ok(found) if found.iter().any(|it| it.status == BatchState::Committed) => Others::Committed,
            Ok(found) if !self.has_twin && (are_expired || found.iter().all(|it| it.is_final)) => {
                Others::Over
            }
            _ => Others::MayCommit,
        }
    }

    /// Whether this run's batch is finally rejected, while another's can still pay. The next run must know that too,
    /// or it would say that nothing was paid.
    fn is_outlived(&self, error: &anyhow::Error, others: Others) -> bool {
        let is_final = NotCommitted::verdict(error).is_some_and(|verdict| verdict.is_final);
        let is_id_free =
            self.lifetime.as_ref().is_some_and(|it| NotCommitted::rejection(error) != Some(&it.id_is_used));
        is_final && is_id_free && others == Others::MayCommit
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
        self.record(id);
        tell(format_args!("following its batch {id}: {what}"));
        let mut reported = submit::follow(out, connection, id, wait);
        if let Err(error) = &mut reported {
            let others = self.others(connection, id);
            if others != Others::Over {
                NotCommitted::reopen(error);
            }
            if self.is_outlived(error, others) {
                return reported;
            }
        }
        if reported.as_ref().map_or_else(|error| self.is_ended_by(error), |is_known| *is_known) {
            self.finish();
        }
        if matches!(reported, Ok(true)) && !wait.is_zero() {
            tell(format_args!("already done by the last run, and not done again: {what}"));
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

    fn record(&self, id: &str) {
        let earlier = self.earlier.iter().map(String::as_str).filter(|it| *it != id).take(NOTED_BATCHES - 1);
        let expires_ms = self
            .earlier_expire_ms
            .zip(self.lifetime.as_ref())
            .map(|(earlier, own)| earlier.max(own.expires_ms));
        self.save(earlier.chain([id]).map(str::to_owned).collect(), expires_ms);
    }

    fn save(&self, batches: Vec<String>, expires_ms: Option<u64>) {
        let open_until_ms = self.is_open().then_some(self.open_until_ms);
        let unfinished = Unfinished { token: self.token.clone(), batches, open_until_ms, expires_ms };
        if let Some(Err(error)) = self.note.as_ref().map(|note| note.save(unfinished)) {
            tell(format_args!(
                "warning: cannot note the payment, so running it again may pay twice: {error}"
            ));
        }
    }

    fn finish(&self) {
        // If this fails, the next run says that the payment has been made.
        let _ = self.note.as_ref().map(Note::clear);
    }
}

/// The batch of the first round that is not finally rejected, and the ids of all rounds up to it.
fn open_round(
    connection: &Connection,
    key: &SigningKey,
    transactions: &[proto::Transaction],
) -> Result<(proto::Batch, Vec<String>)> {
    let mut ids = Vec::new();
    for round in 1..=MOST_ROUNDS {
        let batch = key.round_of(transactions.to_vec(), round)?;
        ids.push(batch.header_signature.clone());
        // If the node cannot tell, the post will fail, too, or be answered with the earlier rejection.
        let known = statuses(connection, &ids[ids.len() - 1..], Duration::ZERO).unwrap_or_default();
        if !known.iter().any(|status| status.is_final) {
            return Ok((batch, ids));
        }
    }
    bail!("this command has been rejected {MOST_ROUNDS} times, and never took effect; give it another nonce")
}

/// Whether the node itself has turned the batch away for good, for example because of a policy.
fn is_refusal(error: &anyhow::Error) -> bool {
    let is_for_good =
        |cause: &dgt_client::Error| matches!(cause, dgt_client::Error::Refused(_)) && !cause.is_temporary();
    error.downcast_ref().is_some_and(is_for_good) && in_flight::advice().is_none()
}

fn has_transaction(connection: &Connection, id: &str) -> Result<bool> {
    let found: Vec<Match> = connection.data("/find", &[("id", id)])?;
    Ok(found.iter().any(|it| it.kind == MatchKind::Transaction))
}

fn is_any_committed(connection: &Connection, ids: &[String]) -> Result<bool> {
    Ok(statuses(connection, ids, Duration::ZERO)?.iter().any(|status| status.status == BatchState::Committed))
}
