//! `/writes`: hands steps to the caller's signer under an idempotency key, and turns the result into a status.
//!
//! Rights and rows are checked inside the client's keyed write. So if the key has already taken effect, a retry gets
//! 409 `not_comparable` with the first results instead of a refusal, although the token has lost a right or the container
//! is gone.

use std::fmt::Display;
use std::time::Instant;

use bytes::Bytes;
use dgt_client::{
    Client, Delete, KeyState, Put, Signer, StatusCode, Step, StepProblem, WriteError, Written,
    check_idempotency_key,
};

use super::budget::wait_for_budget;
use super::json::parse_body;
use super::outcome::{CallResult, Reply};
use super::problem::Problem;
use super::rights::{PAY_CONTRACT, check_contract, check_order_right, check_owners, writable_container};
use super::rows::{Consent, RowReader};
use super::step_request::{PutOptions, UntypedRows, UntypedStep, WriteRequest};
use crate::caller::Caller;
use crate::values::{NoRoom, Reservation};

/// `may_wait` is called if the write has taken effect and its private values need copies. If it returns false, the
/// copies are checked only once.
pub(crate) fn put_write(caller: &Caller, key: &str, body: Bytes, may_wait: impl FnOnce() -> bool) -> Reply {
    if let Err(problem) = check_idempotency_key(key) {
        return Problem::Malformed(problem.to_string()).into();
    }
    let parsed = parse_body::<WriteRequest>(&body, &caller.values)
        .and_then(|(request, reservation)| Ok((request.into_steps(caller.wallet.account())?, reservation)));
    let (steps, for_json) = match parsed {
        Ok(parsed) => parsed,
        Err(problem) => return problem.into(),
    };
    let mut for_rows = caller.values.begin();
    let mut build = |client: &Client| {
        let mut typed_at = |client: &Client| {
            for_rows = caller.values.begin();
            typed_steps(caller, client, &steps, &mut for_rows)
        };
        let typed = match typed_at(client) {
            // The node may not have the container's newest definition yet.
            Err(Problem::Misfit(_) | Problem::WrongOwner(_)) => typed_at(&client.fresh()),
            typed => typed,
        };
        typed.map_err(|problem| match problem {
            Problem::Client(error) => WriteError::NotSent(error),
            // As the caller's own failure, it would make a retry `not_comparable`.
            Problem::NoRoom(NoRoom::Busy) => WriteError::Unknown { reason: problem.to_string(), batch: None },
            own => WriteError::Caller(own),
        })
    };
    let unchecked = within_budget(caller, |signer| signer.write_unchecked(key, &mut build));
    // The wait for copies has no reservation of memory.
    drop((body, steps, for_json, for_rows));
    let checked = match unchecked {
        Ok(write) => {
            if write.needs_copies() && may_wait() {
                write.confirm_copies()
            } else {
                write.without_waiting().confirm_copies()
            }
        }
        Err(error) => Err(error),
    };
    match checked {
        Ok(written) => Reply::done(written.is_repeat).of(written),
        Err(WriteError::Caller(problem)) => problem.into(),
        Err(error) => reply_to_failure(error),
    }
}

pub(crate) fn get_write(caller: &Caller, key: &str) -> Reply {
    match caller.signer.write_status(key) {
        Ok(KeyState::Done(written)) => Reply::done(true).of(written),
        Ok(KeyState::Cancelled) => Reply::new(StatusCode::CONFLICT, "cancelled"),
        Ok(KeyState::Unused) => Reply::unused(),
        Err(error) => reply_to_failure(error),
    }
}

pub(crate) fn delete_write(caller: &Caller, key: &str) -> Reply {
    // A cancellation stays in the state for ever, so a token that only reads must not write one.
    if caller.rights.contracts.is_empty() && caller.rights.containers.is_empty() {
        return Problem::NotAllowed("cancel writes".to_owned()).into();
    }
    match within_budget(caller, |signer| signer.cancel_write(key)) {
        Ok(_) => Reply::new(StatusCode::OK, "cancelled"),
        Err(doubt @ WriteError::Unknown { .. }) if caller.role.is_some() => Reply::undecided(format_args!(
            "{doubt}. If this user was removed, cancel the key as another user of the same role"
        )),
        Err(error) => reply_to_failure(error),
    }
}

/// Repeats an attempt that a budget refuses, as long as [waiting](wait_for_budget) helps.
fn within_budget<T, E>(
    caller: &Caller,
    mut attempt: impl FnMut(&Signer) -> Result<T, WriteError<E>>,
) -> Result<T, WriteError<E>> {
    let deadline = Instant::now() + caller.timeout;
    loop {
        let signer = caller.signer.waiting_for(deadline.saturating_duration_since(Instant::now()));
        match attempt(&signer) {
            Err(WriteError::NotSent(error)) if wait_for_budget(caller, &error, deadline) => {}
            result => return result,
        }
    }
}

fn typed_steps(
    caller: &Caller,
    client: &Client,
    steps: &[UntypedStep],
    room: &mut Reservation<'_>,
) -> Result<Vec<Step>, Problem> {
    let typed = |(at, step): (usize, &UntypedStep)| match step {
        UntypedStep::Put { rows, options } => typed_put(caller, client, (at, rows), *options, room),
        UntypedStep::Delete(keys) => typed_delete(caller, client, (at, keys), room),
        UntypedStep::Call { contract, call, .. } => {
            check_contract(caller, contract).map(|()| Step::from((**call).clone()))
        }
    };
    let typed = steps.iter().enumerate().map(typed).collect::<Result<_, _>>()?;
    // A call's coins are an order of the account.
    if steps.iter().any(|step| matches!(step, UntypedStep::Call { is_paid: true, .. })) {
        check_order_right(caller, PAY_CONTRACT)?;
        check_owners(caller)?;
    }
    Ok(typed)
}

fn typed_put(
    caller: &Caller,
    client: &Client,
    (step, untyped): (usize, &UntypedRows),
    PutOptions { replace, publish, copies }: PutOptions,
    room: &mut Reservation<'_>,
) -> Result<Step, Problem> {
    let definition = writable_container(caller, client, &untyped.container)?;
    let reader = RowReader::of_rows(&definition);
    room.add(reader.values_of(untyped.objects.len()))?;
    let (mut rows, mut gaps) = (Vec::new(), Vec::new());
    for (at, object) in untyped.objects.iter().enumerate() {
        let is_new = untyped.versions.as_ref().is_some_and(|versions| versions[at].is_none());
        let consent = Consent { may_omit: untyped.erase || replace || is_new, may_publish: publish };
        let (row, omitted) = reader.row(object, consent, &format!("steps[{step}].put.rows[{at}]"))?;
        rows.push(row);
        gaps.push(omitted);
    }
    let mut put = Put::new(definition, rows).with_gaps(gaps);
    if replace {
        put = put.replace();
    }
    if let Some(copies) = copies {
        put = put.copies(copies.get().into());
    }
    if let Some(versions) = &untyped.versions {
        put = put.if_versions(versions.clone());
    }
    Ok(if publish { put.publishing() } else { put }.into())
}

fn typed_delete(
    caller: &Caller,
    client: &Client,
    (step, untyped): (usize, &UntypedRows),
    room: &mut Reservation<'_>,
) -> Result<Step, Problem> {
    let definition = writable_container(caller, client, &untyped.container)?;
    if definition.options.private.is_some() && !untyped.erase {
        return Err(Problem::Risky(format!(
            "steps[{step}].delete: all holders would erase the private values of these rows permanently. Set erase to \
             confirm"
        )));
    }
    let reader = RowReader::of_keys(&definition);
    room.add(reader.values_of(untyped.objects.len()))?;
    let keys = untyped.objects.iter().enumerate();
    let keys = keys.map(|(at, object)| reader.key(object, &format!("steps[{step}].delete.keys[{at}]")));
    let keys = keys.collect::<Result<_, _>>()?;
    let mut delete = Delete::new(definition, keys);
    if let Some(versions) = &untyped.versions {
        delete = delete.if_versions(versions.clone());
    }
    Ok(delete.into())
}

fn reply_to_failure<E: Display>(error: WriteError<E>) -> Reply {
    let message = error.to_string();
    let conflict = Reply::conflict(error.key_code().unwrap_or_default(), &message);
    match error {
        WriteError::InvalidKey(_) | WriteError::PlaceholderKey(_) | WriteError::NoSteps => {
            Problem::Malformed(message).into()
        }
        WriteError::Unsupported { .. } => Problem::Misfit(message).into(),
        WriteError::InvalidStep { step, problem: StepProblem::Erases { row, column } } => {
            let message = format!(
                "steps[{step}].put.rows[{row}] leaves out the column {column}, whose stored value would be erased. \
                 Give a value or null, or set replace"
            );
            Problem::Risky(message).into()
        }
        WriteError::InvalidStep { step, problem } => {
            Problem::Misfit(format!("steps[{step}]: {problem}")).into()
        }
        WriteError::NotSent(cause) => Problem::Client(cause).into(),
        WriteError::Rejected { code, reason, batch } => {
            let mut reply = Reply::rejected(code, &reason);
            reply.body.batch_id = batch;
            reply
        }
        WriteError::KeyCancelled => conflict,
        // The results of another request would pass for those of this one.
        WriteError::KeyUsed(mut other) => {
            other.calls = None;
            conflict.of(*other)
        }
        WriteError::NotComparable { first, .. } | WriteError::TooLate(first) => conflict.of(*first),
        // The status makes a caller repeat the request, which checks again.
        WriteError::TooFewCopies { written, .. } => {
            let reply = Reply::new(StatusCode::SERVICE_UNAVAILABLE, "incomplete");
            reply.with_code("too_few_copies").with_message(message).of(*written)
        }
        _ => Reply::undecided(message),
    }
}

impl Reply {
    /// Adds what the batch that used the key has done.
    fn of(mut self, written: Written) -> Self {
        self.body.batch_id = written.batch;
        self.body.first_time_ms = written.first_time_ms.map(dgt_client::api::U64);
        self.body.transaction_id = Some(written.transaction);
        self.body.results = written.calls.map(|calls| {
            calls.into_iter().map(|call| CallResult::new(call.contract, call.receipt)).collect()
        });
        self
    }
}
