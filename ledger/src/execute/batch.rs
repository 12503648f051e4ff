//! Executes one batch on top of the block's earlier batches. Either all of its transactions take effect, or none does.

use std::collections::HashSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use ledger_types::block::RejectionReason;
use ledger_types::family::DecodedValues;
use ledger_types::processor::ProcessorFailure;
use ledger_types::receipt::Receipt;
use ledger_types::{Batch, Hash, Rejection, Rule, Transaction, TransactionId, limits};

use super::answers::{Answers, FailedBatch};
use super::confined::{Confined, oversized_record};
use super::context::{BadPrefix, BatchScope, Family, Trace, TransactionContext};
use super::effects::{Answered, BatchEffects, BatchResult, ReceiptList, StateChanges};
use super::outcome::{Invalid, Outcome};
use super::scope::{Before, BlockScope};
use super::work::WorkMeter;
use crate::store::StoreError;

struct Execution<'a, 'b> {
    scope: &'a BlockScope<'a>,
    before: &'a Before<'a>,
    batch: BatchScope,
    receipts: ReceiptList,
    contents: HashSet<Hash>,
    answers: &'a mut Answers<'b>,
    answered: Answered,
    began_ms: u64,
    /// The longest time that it took to load a module.
    loading_ms: u64,
}

/// Why a batch got no verdict.
pub(super) enum Interruption {
    Fault(StoreError),
    Failed(Box<FailedBatch>),
}

impl From<StoreError> for Interruption {
    fn from(error: StoreError) -> Self {
        Self::Fault(error)
    }
}

/// Why a transaction ends early. For a batch, the cause is its [`Rejection`].
pub(super) enum Stop<Cause = Invalid> {
    Invalid(Cause),
    Interrupted(Interruption),
}

impl From<Invalid> for Stop {
    fn from(invalid: Invalid) -> Self {
        Self::Invalid(invalid)
    }
}

impl<Cause> From<StoreError> for Stop<Cause> {
    fn from(error: StoreError) -> Self {
        Self::Interrupted(error.into())
    }
}

impl BlockScope<'_> {
    /// Executes a batch. An invalid batch is no error; it is reported in the result.
    pub(super) fn execute(
        &self,
        before: &Before<'_>,
        batch: &Batch,
        answers: &mut Answers<'_>,
    ) -> Result<BatchResult, Interruption> {
        self.execute_with(before, batch, answers, &mut None)
    }

    /// Like [`Self::execute`]. A `trace` makes it a simulation.
    pub(super) fn execute_with(
        &self,
        before: &Before<'_>,
        batch: &Batch,
        answers: &mut Answers<'_>,
        trace: &mut Option<Trace>,
    ) -> Result<BatchResult, Interruption> {
        let meter = WorkMeter::new(self.rules.protocol, batch);
        let shared = BatchScope {
            changes: StateChanges::new(),
            meter,
            decoded: DecodedValues::default(),
            trace: trace.take(),
        };
        let (receipts, contents, answered, loading_ms) = Default::default();
        let began_ms = self.pace.elapsed_ms();
        let mut run = Execution {
            scope: self,
            before,
            batch: shared,
            receipts,
            contents,
            answers,
            answered,
            began_ms,
            loading_ms,
        };
        let applied = run.apply_all(batch);
        // A module is loaded once, so its first call is not to blame for that time. A batch that loads many is: they
        // may not fit into the cache together.
        self.pace.executed(&batch.id, self.pace.elapsed_ms().saturating_sub(began_ms + run.loading_ms));
        *trace = run.batch.trace;
        let (verdict, work) = match applied {
            Ok(()) => (
                Ok(BatchEffects { changes: run.batch.changes, receipts: run.receipts }),
                run.batch.meter.done(),
            ),
            Err(Stop::Invalid(mut rejection)) => {
                rejection.is_final = self.rules.protocol.has(Rule::FinalRejections) && batch.has_round();
                (Err(rejection), run.batch.meter.done_without_record())
            }
            Err(Stop::Interrupted(interruption)) => return Err(interruption),
        };
        Ok(BatchResult { verdict, work, answered: run.answered })
    }

    /// How large the batch's record may be, so that both fit into an empty block.
    fn record_room(&self, batch: &Batch) -> usize {
        self.rules.max_bytes.saturating_sub(1 + batch.encoded_len()).min(limits::RECORD_BYTES)
    }
}

impl Execution<'_, '_> {
    fn apply_all(&mut self, batch: &Batch) -> Result<(), Stop<Box<Rejection>>> {
        if batch.encoded_len() + 1 > self.scope.rules.max_bytes {
            let message = format!("The batch exceeds the {} bytes of a block", self.scope.rules.max_bytes);
            // An empty batch cannot exceed the limit, so the fallback to the zero id is never used.
            let first = batch.transactions.first().map_or(TransactionId::ZERO, |first| first.id);
            return Err(reject(batch, first, Invalid::new(RejectionReason::Limit, message)));
        }
        if let Some(denial) = self.scope.rules.denial(self.before.past, batch, self.scope.time_ms)? {
            let invalid = Invalid::new(RejectionReason::SignerNotPermitted, denial.message);
            return Err(reject(batch, denial.transaction, invalid));
        }
        // Check all dependencies before executing anything. A batch with a missing dependency may be deferred to a
        // later block, in which case it must add nothing to this block's work.
        if self.scope.rules.protocol.has(Rule::DependenciesFirst) {
            for_each_transaction(batch, |earlier, next| self.check_dependencies(earlier, next))?;
        }
        for_each_transaction(batch, |earlier, next| {
            let applied = self.apply(batch, earlier, next).map_err(|stop| self.survive(batch, next, stop));
            match (&mut self.batch.trace, &applied) {
                (Some(trace), Ok((_, receipt))) => trace.receipt = Some(receipt.clone()),
                (Some(trace), Err(Stop::Invalid(invalid))) => trace.detail.clone_from(&invalid.detail),
                _ => {}
            }
            let (changes, receipt) = applied?;
            self.batch.changes.extend(changes);
            self.receipts.push(&receipt);
            Ok(())
        })
    }

    fn apply(
        &mut self,
        batch: &Batch,
        earlier: &[Transaction],
        transaction: &Transaction,
    ) -> Result<(StateChanges, Receipt), Stop> {
        if self.scope.pace.is_abandoned() {
            return Err(StoreError::Abandoned.into());
        }
        self.check_new(transaction)?;
        if !self.scope.rules.protocol.has(Rule::DependenciesFirst) {
            self.check_dependencies(earlier, transaction)?;
        }
        if let Some(message) = self.scope.foreign(self.before.past, transaction)? {
            return Err(Invalid::new(RejectionReason::Family, message).into());
        }
        let routing_ms = self.scope.pace.elapsed_ms();
        let route = self.scope.route(self.before.past, transaction)?;
        self.loading_ms = self.loading_ms.max(self.scope.pace.elapsed_ms().saturating_sub(routing_ms));
        let family = route.family();
        let (transaction, user) = self.scope.as_seen(self.before.past, transaction, family)?;
        let (transaction, below) = (&*transaction, (&mut self.batch, self.before));
        let mut context =
            TransactionContext::new(family, transaction, below, self.scope).map_err(|BadPrefix(text)| {
                let message = format!("Invalid address in inputs or outputs: '{text}'");
                Invalid::new(RejectionReason::BadAddress, message)
            })?;
        context.role = user.map(|user| (transaction.signer, user));
        let outcome = match family {
            // A panic makes the transaction invalid but never stops the node. Any partial changes are dropped with the
            // context.
            Family::Native(family) => catch_unwind(AssertUnwindSafe(|| context.apply(family, transaction)))
                .map_or(Outcome::Panicked, Outcome::from),
            Family::Contract(target, module) => context.run((target, module), transaction)?,
            Family::External(family) => {
                self.answered.last_asked = Some(transaction.id);
                let confined = Confined::new(&mut context, family, self.scope.record_room(batch));
                self.answers.apply(transaction, confined, self.scope.pace)
            }
        };
        if let Some(fault) = context.take_fault() {
            return Err(fault.into());
        }
        let (changes, receipt) = match (outcome, context.settle_work()) {
            (Outcome::Unanswered(cause), _) => return Err(self.failure(batch, transaction, cause)),
            (_, Some(excess)) => return Err(Invalid::new(RejectionReason::Limit, excess).into()),
            (Outcome::Applied, None) => context.finish(transaction),
            (Outcome::Rejected(invalid), None) => return Err(invalid.into()),
            (Outcome::Panicked, None) => {
                let name = &transaction.header.family_name;
                let version = &transaction.header.family_version;
                if !self.before.is_guess() {
                    tracing::error!(transaction = %transaction.id, family = name, "the family panicked");
                }
                let message = format!("Family {name} {version} failed");
                return Err(Invalid::new(RejectionReason::Panic, message).into());
            }
        };
        if let Family::External(_) = family {
            self.answered.push(receipt.clone());
            let room = self.scope.record_room(batch);
            if self.answered.record_bytes > room {
                return Err(Invalid::new(RejectionReason::Limit, oversized_record(room).to_string()).into());
            }
        }
        Ok((changes, receipt))
    }

    /// Before a vote, a fault of the engine only fails the batch. A bug in the engine is the same on every node, so one
    /// call would otherwise stop them all, and nobody could vote to pause the contract.
    fn survive(&self, batch: &Batch, transaction: &Transaction, stop: Stop) -> Stop {
        match (stop, &*self.answers) {
            (
                Stop::Interrupted(Interruption::Fault(StoreError::Contract { name, reason })),
                Answers::Asked { .. },
            ) => {
                let cause = format!("contract {name} cannot run on this node: {reason}");
                self.failure(batch, transaction, ProcessorFailure::Engine(cause))
            }
            (stop, _) => stop,
        }
    }

    fn failure(&self, batch: &Batch, transaction: &Transaction, mut cause: ProcessorFailure) -> Stop {
        if let ProcessorFailure::Internal(message) | ProcessorFailure::Engine(message) = &mut cause {
            shorten(message);
        }
        Stop::Interrupted(Interruption::Failed(Box::new(FailedBatch {
            batch: batch.id,
            transaction: transaction.id,
            family: transaction.header.family_name.clone(),
            cause,
            lost_ms: self.scope.pace.elapsed_ms().saturating_sub(self.began_ms),
            answered: self.answered.receipts.len(),
        })))
    }

    /// Rejects a transaction that is already committed, even under another signature.
    fn check_new(&mut self, transaction: &Transaction) -> Result<(), Stop> {
        let content = transaction.content_hash();
        let known = !self.contents.insert(content)
            || self.before.has_transaction(&transaction.id)?
            || self.before.has_content(&content)?;
        if known {
            let message = "The transaction is committed already, in another batch or under another signature";
            return Err(Invalid::new(RejectionReason::DuplicateTransaction, message).into());
        }
        Ok(())
    }

    fn check_dependencies(&self, earlier: &[Transaction], transaction: &Transaction) -> Result<(), Stop> {
        for dependency in &transaction.header.dependencies {
            // A dependency that is not a valid id can never be committed.
            let satisfied = match dependency.parse::<TransactionId>() {
                Err(_) => false,
                Ok(id) => {
                    earlier.iter().any(|earlier| earlier.id == id) || self.before.has_transaction(&id)?
                }
            };
            if !satisfied {
                let message = format!("The dependency {dependency} is not committed");
                return Err(Invalid::new(RejectionReason::MissingDependency, message).into());
            }
        }
        Ok(())
    }
}

/// Calls `step` with each transaction of the batch and the transactions that precede it. Stops at the first invalid
/// transaction.
fn for_each_transaction(
    batch: &Batch,
    mut step: impl FnMut(&[Transaction], &Transaction) -> Result<(), Stop>,
) -> Result<(), Stop<Box<Rejection>>> {
    for (index, transaction) in batch.transactions.iter().enumerate() {
        match step(&batch.transactions[..index], transaction) {
            Ok(()) => {}
            Err(Stop::Invalid(invalid)) => return Err(reject(batch, transaction.id, invalid)),
            Err(Stop::Interrupted(interruption)) => return Err(Stop::Interrupted(interruption)),
        }
    }
    Ok(())
}

fn reject(batch: &Batch, transaction: TransactionId, invalid: Invalid) -> Stop<Box<Rejection>> {
    let mut message = invalid.message;
    shorten(&mut message);
    Stop::Invalid(Box::new(Rejection {
        batch: batch.id,
        transaction,
        reason: invalid.reason,
        message,
        is_final: false,
    }))
}

fn shorten(message: &mut String) {
    let fits = (0..=limits::REJECTION_MESSAGE_BYTES).rev().find(|end| message.is_char_boundary(*end));
    message.truncate(fits.unwrap_or(0));
    message.shrink_to_fit();
}
