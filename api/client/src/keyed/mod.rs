//! Writes rows and calls contracts at most once for each idempotency key.
//!
//! A write is one batch that begins with the key's record (`txfamilies::request`). A failed attempt proves nothing about
//! the request, because an earlier attempt may have succeeded and may even be the cause of the failure. So after any
//! failure, the client reads the record, fresh, and compares it with the request. If the record cannot be read, the
//! outcome is unknown. The clients for Python and JavaScript follow the same rules, and `dgt` and the gateway use this one.

mod guard;
mod json_payload;
mod known;
mod outcome;
mod plan;
mod private_values;
mod record;
mod signed;
mod steps;

use std::fmt::Display;
use std::time::{Duration, Instant};

use dgt_api_types::{Receipt, RejectionCode, is_unambiguous_id};
use ledger_types::TransactionId;
use txfamilies::dec::refuse_placeholder_id;
use txfamilies::request::Key;
use ureq::http::StatusCode;

use self::guard::Guard;
pub use self::json_payload::{JSON_DEPTH, JsonMembers, canonical_json};
pub(crate) use self::known::KnownForWrites;
pub use self::outcome::{CallResult, Cancellation, InvalidKey, KeyState, StepProblem, WriteError, Written};
use self::plan::Plan;
pub use self::private_values::UncheckedWrite;
use self::private_values::{Comparison, copy_checks};
use self::record::{Record, Usage};
use self::signed::SignedWrite;
pub use self::steps::{Call, Coins, ContainerRef, Delete, HoldName, Put, Step};
use crate::client::Client;
use crate::error::Error;
use crate::signer::Signer;
use crate::submit::rejection_in;

/// Checks the form of an idempotency key, but not whether the network's protocol allows its length. The ledger compares
/// bytes, so two keys that only look the same would take effect twice.
pub fn check_idempotency_key(text: &str) -> Result<Key, InvalidKey> {
    text.parse().ok().filter(|_| is_unambiguous_id(text)).ok_or(InvalidKey)
}

impl Signer {
    /// Executes the steps atomically, and at most once for this key.
    ///
    /// Take the key from your own records, such as an order's number, and retry the call after [`WriteError::Unknown`] or
    /// a crash. If an earlier attempt has succeeded, the retry returns that attempt's results. A key is public, and belongs
    /// to [`Signer::id`], so all users of a role share their keys.
    pub fn write(&self, key: &str, steps: Vec<Step>) -> Result<Written, WriteError> {
        self.write_with(key, move |_| Ok(steps.clone()))
    }

    /// Like [`Signer::write`], for steps that depend on reads, such as a container's definition.
    ///
    /// If `steps` fails, its error is returned only if the key is unused. Otherwise `steps` is called again, because the
    /// first call may have read from a node that was behind.
    pub fn write_with<E: Display>(
        &self,
        key: &str,
        steps: impl FnMut(&Client) -> Result<Vec<Step>, WriteError<E>>,
    ) -> Result<Written, WriteError<E>> {
        self.write_unchecked(key, steps)?.confirm_copies()
    }

    /// The first half of [`Signer::write_with`]. The gateway counts the wait for copies against a limit of its own.
    #[doc(hidden)]
    pub fn write_unchecked<E: Display>(
        &self,
        key: &str,
        steps: impl FnMut(&Client) -> Result<Vec<Step>, WriteError<E>>,
    ) -> Result<UncheckedWrite, WriteError<E>> {
        let attempt = Attempt::begin(self, key)?;
        refuse_placeholder_id(key)?;
        attempt.write(steps)
    }

    /// Reads whether a key is used or cancelled. The read is [fresh](Client::fresh).
    pub fn write_status(&self, key: &str) -> Result<KeyState, WriteError> {
        let attempt = Attempt::begin(self, key)?;
        Ok(match attempt.record().map_err(unreadable)? {
            Record::Unused => KeyState::Unused,
            Record::Cancelled => KeyState::Cancelled,
            Record::Used(usage) => KeyState::Done(usage.results(&attempt.client()).map_err(unreadable)?),
        })
    }

    /// Makes certain that no write with this key has taken effect, and that none ever will. It succeeds only then, and
    /// is safe to retry.
    pub fn cancel_write(&self, key: &str) -> Result<Cancellation, WriteError> {
        Attempt::begin(self, key)?.cancel()
    }
}

/// For `dgt`, which must not prompt a person about a write that is already made.
#[doc(hidden)]
impl Signer {
    /// The earlier attempt at these steps, or `None` if the key is unused. It posts nothing.
    pub fn find_write<E: Display>(
        &self,
        key: &str,
        steps: impl FnOnce() -> Result<Vec<Step>, WriteError<E>>,
    ) -> Result<Option<Written>, WriteError<E>> {
        let attempt = Attempt::begin(self, key)?;
        attempt.require_protocol()?;
        match attempt.record().map_err(unreadable)? {
            Record::Unused => Ok(None),
            Record::Cancelled => Err(WriteError::KeyCancelled),
            Record::Used(usage) => {
                let plan = steps().and_then(|steps| Plan::new(&attempt.client(), self, steps));
                attempt.compare(&usage, plan).map(Some)
            }
        }
    }
}

/// The receipts of a committed batch, or the reason why it is not known to be committed.
type Delivered<E> = Result<Option<Vec<Receipt>>, WriteError<E>>;

/// What has become of one batch of a write.
enum Round<E> {
    Written(Box<Written>),
    /// Another batch has used the key.
    Used(Box<Usage>),
    /// The key is unused, and a condition did not hold.
    Conflict(WriteError<E>),
}

/// One call with a key. All its requests share the signer's timeout.
struct Attempt<'a> {
    signer: &'a Signer,
    key: Key,
    began: Instant,
}

impl<'a> Attempt<'a> {
    fn begin(signer: &'a Signer, key: &str) -> Result<Self, InvalidKey> {
        Ok(Self { signer, key: check_idempotency_key(key)?, began: Instant::now() })
    }

    fn time_left(&self) -> Duration {
        self.signer.patience.saturating_sub(self.began.elapsed())
    }

    /// Even when no time is left, this client tries each node once.
    fn client(&self) -> Client {
        self.signer.client.retrying_for(self.time_left()).seeking_holder()
    }

    fn require_protocol<E>(&self) -> Result<(), WriteError<E>> {
        self.client().require_protocol_for_key(&self.key).map_err(|error| match error {
            Error::Unsupported { protocol, needed, feature } => {
                WriteError::Unsupported { protocol, needed, feature }
            }
            other => WriteError::NotSent(other),
        })
    }

    fn record(&self) -> Result<Record, Error> {
        let (client, id) = (self.client(), self.signer.id());
        let record = Record::read(&client, id, &self.key)?;
        if !matches!(record, Record::Unused) || !self.signer.is_plain() {
            return Ok(record);
        }
        // The signer may have been made before its key became a member's admin key, or at a node that was behind.
        let current = client.fresh().id_of(&id)?;
        if current == id { Ok(record) } else { Record::read(&client, current, &self.key) }
    }

    fn write<E: Display>(
        &self,
        mut steps: impl FnMut(&Client) -> Result<Vec<Step>, WriteError<E>>,
    ) -> Result<UncheckedWrite, WriteError<E>> {
        let mut checks = Vec::new();
        let written = self.execute::<E>(|| {
            let plan = Plan::new::<E>(&self.client(), self.signer, steps(&self.client())?)?;
            checks = copy_checks(&plan);
            Ok(plan)
        })?;
        Ok(UncheckedWrite { written, checks, client: self.client(), time_left: self.time_left() })
    }

    fn execute<E: Display>(
        &self,
        mut make_plan: impl FnMut() -> Result<Plan, WriteError<E>>,
    ) -> Result<Written, WriteError<E>> {
        let plan = match self.require_protocol().and_then(|()| make_plan()) {
            Ok(plan) => plan,
            Err(failure) => return self.compare(&self.usage_after(failure)?, make_plan()),
        };
        let mut guard = match Guard::new(&self.client(), &plan) {
            Ok(guard) => guard,
            Err(failure) => return self.compare(&self.usage_after(failure)?, Ok(plan)),
        };
        loop {
            let conflict = match self.write_guarded(&plan, &guard)? {
                Round::Written(written) => return Ok(*written),
                Round::Used(usage) => return self.compare(&usage, Ok(plan)),
                Round::Conflict(conflict) => conflict,
            };
            if guard.0.is_empty() || self.time_left().is_zero() {
                return Err(conflict);
            }
            // Another writer may have changed a row or a definition since it was checked.
            guard = match Guard::fresh(&self.client(), &plan) {
                Ok(newer) if newer == guard && plan.may_conflict() => return Err(conflict),
                Ok(newer) => newer,
                Err(failure) => return self.compare(&self.usage_after(failure)?, Ok(plan)),
            };
        }
    }

    /// Signs and posts one batch.
    fn write_guarded<E: Display>(&self, plan: &Plan, guard: &Guard) -> Result<Round<E>, WriteError<E>> {
        let signed = match SignedWrite::of_plan(&self.client(), self.signer, &self.key, plan, guard) {
            Ok(signed) => signed,
            Err(failure) => return Ok(Round::Used(Box::new(self.usage_after(failure)?))),
        };
        let failure = match self.post(&signed) {
            Ok(receipts) => return Ok(Round::Written(signed.written(receipts).into())),
            Err(failure) => failure,
        };
        // The contract's version may have been the cause.
        self.signer.client.forget_versions();
        match self.usage_after(failure) {
            Ok(usage) if usage.transaction == signed.record => {
                let written = self.results(&usage, plan)?;
                Ok(Round::Written(Written { is_repeat: false, first_time_ms: None, ..written }.into()))
            }
            Ok(usage) => Ok(Round::Used(Box::new(usage))),
            Err(conflict @ WriteError::Rejected { code: RejectionCode::Conflict, .. }) => {
                Ok(Round::Conflict(conflict))
            }
            Err(failure) => Err(failure),
        }
    }

    fn cancel(&self) -> Result<Cancellation, WriteError> {
        let posted = self
            .require_protocol()
            .and_then(|()| self.post(&SignedWrite::cancelling(&self.client(), self.signer, &self.key)?));
        let Err(failure) = posted else { return Ok(Cancellation { is_repeat: false }) };
        match self.usage_after(failure) {
            Ok(usage) => Err(WriteError::TooLate(usage.results(&self.client()).map_err(unreadable)?.into())),
            Err(WriteError::KeyCancelled) => Ok(Cancellation { is_repeat: true }),
            Err(
                failure @ (WriteError::Unsupported { .. }
                | WriteError::NotSent(Error::Unpinned { .. })
                | WriteError::Unknown { .. }),
            ) => Err(failure),
            // The caller of such a client decides itself whether to wait and try again.
            Err(WriteError::NotSent(error))
                if !self.signer.client.waits_for_budgets
                    && error.status() == Some(StatusCode::TOO_MANY_REQUESTS) =>
            {
                Err(WriteError::NotSent(error))
            }
            Err(failure) => Err(WriteError::Unknown {
                reason: format!("the key is not cancelled, so a write may still use it: {failure}"),
                batch: failure.batch(),
            }),
        }
    }

    fn post<E>(&self, signed: &SignedWrite) -> Delivered<E> {
        let failed = |error: Error| match error {
            Error::Undecided { .. } => {
                WriteError::Unknown { reason: error.to_string(), batch: Some(signed.id) }
            }
            _ => WriteError::NotSent(error),
        };
        let (client, batch) = (self.client(), &signed.batch);
        let status =
            client.decide(batch, &signed.bodies, self.time_left(), signed.has_calls()).map_err(failed)?;
        if let Some(reason) = rejection_in(&status) {
            let code = status.rejected_for().unwrap_or(RejectionCode::Rule);
            return Err(WriteError::Rejected { code, reason: reason.to_owned(), batch: Some(signed.id) });
        }
        if !signed.has_calls() {
            return Ok(None);
        }
        client.receipts_of(batch, status, self.time_left()).map(Some).map_err(failed)
    }

    /// The request that has used the key. If there is none, this returns the attempt's own failure.
    fn usage_after<E: Display>(&self, failure: WriteError<E>) -> Result<Usage, WriteError<E>> {
        if matches!(failure, WriteError::Unsupported { .. } | WriteError::NotSent(Error::Unpinned { .. })) {
            return Err(failure);
        }
        match self.record() {
            Ok(Record::Used(usage)) => Ok(*usage),
            Ok(Record::Unused) => Err(match failure {
                WriteError::Rejected { code: RejectionCode::IdempotencyKeyUsed, reason, batch } => {
                    WriteError::Unknown { reason: format!("{reason}, but the key has no record yet"), batch }
                }
                other => other,
            }),
            Ok(Record::Cancelled) => Err(WriteError::KeyCancelled),
            Err(error) => {
                let (batch, lookup) = (failure.batch(), error.to_string());
                let cause = match failure {
                    WriteError::Unknown { reason, .. } => reason,
                    other => other.to_string(),
                };
                let reason = if cause.contains(&lookup) {
                    cause
                } else {
                    format!("{cause}; the status of the idempotency key cannot be read: {lookup}")
                };
                Err(WriteError::Unknown { reason, batch })
            }
        }
    }

    /// Decides whether an earlier attempt has used the key for this request.
    fn compare<E: Display>(
        &self,
        usage: &Usage,
        plan: Result<Plan, WriteError<E>>,
    ) -> Result<Written, WriteError<E>> {
        let first = || usage.results(&self.client()).map(Box::new).map_err(unreadable);
        let plan = match plan {
            Ok(plan) => plan,
            Err(WriteError::NotSent(error)) => return Err(not_compared(usage.transaction, &error)),
            Err(failure @ WriteError::Unknown { .. }) => return Err(failure),
            Err(failure) => {
                return Err(WriteError::NotComparable { reason: failure.to_string(), first: first()? });
            }
        };
        if plan.digest != usage.digests.public {
            // The same rows have another digest in a container with other columns.
            let Some(container) = plan.containers().find(|container| container.created_ms > usage.time_ms)
            else {
                return Err(WriteError::KeyUsed(first()?));
            };
            let reason = format!("the container {} was created after that request", container.name);
            return Err(WriteError::NotComparable { reason, first: first()? });
        }
        match private_values::compare(&self.client(), &plan, usage) {
            Ok(Comparison::Equal) => self.results(usage, &plan),
            Ok(Comparison::Different) => Err(WriteError::KeyUsed(first()?)),
            Ok(Comparison::Impossible { reason }) => {
                Err(WriteError::NotComparable { reason, first: first()? })
            }
            Err(error) => Err(not_compared(usage.transaction, &error)),
        }
    }

    fn results<E>(&self, usage: &Usage, plan: &Plan) -> Result<Written, WriteError<E>> {
        if plan.has_calls() {
            return usage.results(&self.client()).map_err(unreadable);
        }
        Ok(usage.with_calls(Some(Vec::new())))
    }
}

fn unreadable<E>(error: impl Display) -> WriteError<E> {
    WriteError::Unknown { reason: format!("the idempotency key cannot be looked up: {error}"), batch: None }
}

fn not_compared<E>(record: TransactionId, error: &Error) -> WriteError<E> {
    let reason = format!(
        "the transaction {record} has used the idempotency key, but the requests cannot be compared now: {error}"
    );
    WriteError::Unknown { reason, batch: None }
}
