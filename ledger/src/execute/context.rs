//! The context in which one transaction executes. The transaction can access only its declared addresses. Its reads see
//! the changes made earlier in the batch and in the block.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::contract::{ContractModule, Invocation};
use ledger_types::external::ExternalFamily;
use ledger_types::family::{ApplyError, Context, ContextError, DecodedValues, TransactionFamily};
use ledger_types::ids::ParseIdError;
use ledger_types::receipt::{Event, Receipt, StateChange};
use ledger_types::user::User;
use ledger_types::{
    Address, AddressPrefix, NetworkId, Protocol, PublicKey, Rule, Transaction, limits, transfer,
};

use super::contracts::{Deployed, Target};
use super::effects::StateChanges;
use super::outcome::{Outcome, invalid_for};
use super::scope::{Before, BlockScope};
use super::work::WorkMeter;
use crate::store::StoreError;

/// The steps to find and decode a user's record, which is small. It affects which batches are rejected.
const USER_STEPS: usize = 10_000;

/// What the transactions of one batch share.
pub(super) struct BatchScope {
    /// The state changes made by the batch's earlier transactions.
    pub(super) changes: StateChanges,
    pub(super) meter: WorkMeter,
    pub(super) decoded: DecodedValues,
    /// Only a simulation has one. Its transaction may then use every address.
    pub(super) trace: Option<Trace>,
}

/// What a simulation learns beyond what a block records.
#[derive(Default)]
pub(super) struct Trace {
    pub(super) reads: BTreeSet<Address>,
    pub(super) writes: BTreeSet<Address>,
    pub(super) is_contract: bool,
    /// Where the contract may write, if one ran.
    pub(super) own: Vec<AddressPrefix>,
    pub(super) fuel: u64,
    pub(super) needs_deadline: bool,
    pub(super) receipt: Option<Receipt>,
    /// The engine's own words about a rejection.
    pub(super) detail: Option<String>,
}

/// Whose rules apply to a transaction.
#[derive(Clone, Copy)]
pub(super) enum Family<'a> {
    /// The family's code is part of the node.
    Native(&'a dyn TransactionFamily),
    /// It pays with fuel for what it decodes.
    Contract(&'a Target, &'a dyn ContractModule),
    /// Only its writes count as work, because a replay cannot know what a processor read.
    External(&'a ExternalFamily),
}

pub(super) struct TransactionContext<'a> {
    family: Family<'a>,
    /// All inputs, followed by all outputs.
    declared: Vec<AddressPrefix>,
    input_count: usize,
    batch: &'a mut BatchScope,
    before: &'a Before<'a>,
    scope: &'a BlockScope<'a>,
    changes: StateChanges,
    /// The exempt records. They are apart from `changes`, which count towards the batch's limits.
    exempt: StateChanges,
    events: Vec<Event>,
    /// How many of `events` are not exempt.
    counted_events: usize,
    data: Vec<Bytes>,
    receipt_bytes: usize,
    fault: Option<StoreError>,
    /// The key of the role for which it acts, and the user behind that.
    pub(super) role: Option<(PublicKey, User)>,
}

/// A declared input or output that is not an address prefix.
#[derive(Debug)]
pub(super) struct BadPrefix(pub(super) String);

impl<'a> TransactionContext<'a> {
    pub(super) fn new(
        family: Family<'a>,
        transaction: &Transaction,
        (batch, before): (&'a mut BatchScope, &'a Before<'a>),
        scope: &'a BlockScope<'a>,
    ) -> Result<Self, BadPrefix> {
        let inputs = &transaction.header.inputs;
        let outputs = &transaction.header.outputs;
        let mut declared = Vec::with_capacity(inputs.len() + outputs.len());
        for text in inputs.iter().chain(outputs) {
            declared.push(text.parse().map_err(|_: ParseIdError| BadPrefix(text.clone()))?);
        }
        Ok(Self {
            family,
            declared,
            input_count: inputs.len(),
            batch,
            before,
            scope,
            changes: StateChanges::new(),
            exempt: StateChanges::new(),
            events: Vec::new(),
            counted_events: 0,
            data: Vec::new(),
            receipt_bytes: 0,
            fault: None,
            role: None,
        })
    }

    /// Runs the family, unless the batch has too few steps left to decode the payload.
    pub(super) fn apply(
        &mut self,
        family: &dyn TransactionFamily,
        transaction: &Transaction,
    ) -> Result<(), ApplyError> {
        self.count_decoding(transaction.payload.len())?;
        family.apply(transaction, self)
    }

    /// Runs a contract, and counts its fuel. A panic in the node costs the whole allowance.
    pub(super) fn run(
        &mut self,
        (target, module): (&Target, &dyn ContractModule),
        transaction: &Transaction,
    ) -> Result<Outcome, StoreError> {
        let Deployed { name, contract, .. } = &*target.deployed;
        let Target { version, payload, .. } = target;
        let families = self.scope.registry;
        let invocation = Invocation { name, contract, transaction, version, payload, families };
        let run = catch_unwind(AssertUnwindSafe(|| module.run_with(&invocation, &contract.tables, self)));
        let fuel = run.as_ref().map_or(contract.fuel, |run| run.fuel);
        self.batch.meter.count_fuel(fuel);
        if let Some(trace) = &mut self.batch.trace {
            (trace.is_contract, trace.fuel) = (true, fuel);
            trace.own.clone_from(&contract.writes);
            trace.needs_deadline = contract.deadline;
        }
        Ok(match run.map(|run| run.outcome) {
            Ok(Ok(())) => Outcome::Applied,
            Ok(Err(error)) => Outcome::Rejected(invalid_for(&target.deployed, &error)?),
            Err(_) => Outcome::Panicked,
        })
    }

    /// What this transaction has done to the address so far.
    pub(super) fn change_at(&self, address: &Address) -> Option<&Option<Bytes>> {
        self.changes.get(address)
    }

    /// The storage fault that a read encountered, if any. A fault must abort the block's execution, regardless of how
    /// the family handled the error.
    pub(super) fn take_fault(&mut self) -> Option<StoreError> {
        self.fault.take()
    }

    /// Adds the transaction's writes to the batch's work. Returns the rejection message if the batch has passed a limit,
    /// regardless of how the family handled the error.
    pub(super) fn settle_work(&mut self) -> Option<String> {
        let value_bytes = self.changes.values().flatten().map(Bytes::len).sum();
        let is_external = matches!(self.family, Family::External(_));
        self.batch.meter.count_writes(self.changes.len(), value_bytes, self.receipt_bytes, is_external);
        self.batch.meter.excess()
    }

    /// The transaction's changes and its receipt. The receipt lists the set operations first and then the deletes. Both
    /// lists are in address order.
    pub(super) fn finish(mut self, transaction: &Transaction) -> (StateChanges, Receipt) {
        self.changes.extend(self.exempt);
        let state_changes = StateChange::list(&self.changes);
        let events = self.events;
        let data = self.data;
        (self.changes, Receipt { transaction: transaction.id, state_changes, events, data })
    }

    /// Turns a storage fault into an error for the family, and keeps the fault for [`Self::take_fault`].
    fn read<T>(&mut self, read: Result<T, StoreError>) -> Result<T, ContextError> {
        read.map_err(|error| {
            let shown = ContextError::State(error.to_string());
            self.fault = Some(error);
            shown
        })
    }

    fn count_decoding(&mut self, bytes: usize) -> Result<(), ContextError> {
        match self.family {
            Family::Native(family) => self.count_steps(family.steps_per_byte().saturating_mul(bytes)),
            Family::Contract(..) | Family::External(_) => Ok(()),
        }
    }

    fn grow_receipt(&mut self, bytes: usize) -> Result<(), ContextError> {
        self.receipt_bytes = self.receipt_bytes.saturating_add(bytes);
        if self.receipt_bytes > limits::RECEIPT_BYTES {
            let what = "the receipt's events and data, in bytes,";
            return Err(ContextError::Limit { what, limit: limits::RECEIPT_BYTES });
        }
        Ok(())
    }

    /// The value that the transaction sees.
    fn current(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        let layers = [&self.changes, &self.exempt, &self.batch.changes];
        let changed = layers.into_iter().find_map(|changes| changes.get(address)).cloned();
        changed.map_or_else(|| self.read(self.before.state(address)), Ok)
    }

    fn may_use_exempt(&self) -> bool {
        match self.family {
            Family::Native(family) => family.has_exempt_records(),
            // A module has no import for them. They are reached only by the built-in family that it calls.
            Family::Contract(..) => true,
            Family::External(_) => false,
        }
    }

    fn may_read(&mut self, address: &Address) -> bool {
        if let Some(trace) = &mut self.batch.trace {
            trace.reads.insert(*address);
            return true;
        }
        self.declared[..self.input_count].iter().any(|prefix| prefix.covers(address))
    }

    fn may_write(&mut self, address: &Address) -> bool {
        if self.scope.rules.protocol.has(Rule::TransferRecords) && transfer::is_exempt(address) {
            return false;
        }
        if let Some(trace) = &mut self.batch.trace {
            trace.writes.insert(*address);
            return true;
        }
        self.declared[self.input_count..].iter().any(|prefix| prefix.covers(address))
    }
}

/// The size of an event in its receipt.
fn event_bytes(event: &Event) -> usize {
    event.event_type.len() + attribute_bytes(&event.attributes) + event.data.len() + 12
}

fn attribute_bytes(attributes: &[(String, String)]) -> usize {
    attributes.iter().map(|(key, value)| key.len() + value.len() + 8).sum()
}

impl Context for TransactionContext<'_> {
    fn get(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        if !self.may_read(address) {
            return Err(ContextError::GetUnauthorized(*address));
        }
        let value = self.current(address)?;
        let bytes = value.as_ref().map_or(0, Bytes::len);
        if !matches!(self.family, Family::External(_)) {
            self.batch.meter.count_read(bytes);
        }
        self.count_decoding(bytes)?;
        Ok(value)
    }

    fn set(&mut self, address: Address, value: Bytes) -> Result<(), ContextError> {
        if !self.may_write(&address) {
            return Err(ContextError::SetUnauthorized(address));
        }
        if value.len() > limits::STATE_VALUE_BYTES {
            let what = "a state value, in bytes,";
            return Err(ContextError::Limit { what, limit: limits::STATE_VALUE_BYTES });
        }
        self.changes.insert(address, Some(value));
        Ok(())
    }

    fn delete(&mut self, address: Address) -> Result<(), ContextError> {
        if !self.may_write(&address) {
            return Err(ContextError::DeleteUnauthorized(address));
        }
        self.changes.insert(address, None);
        Ok(())
    }

    fn add_event(
        &mut self,
        event_type: &str,
        attributes: Vec<(String, String)>,
        data: Bytes,
    ) -> Result<(), ContextError> {
        if self.counted_events >= limits::EVENTS_PER_TRANSACTION {
            let what = "the number of events";
            return Err(ContextError::Limit { what, limit: limits::EVENTS_PER_TRANSACTION });
        }
        let event = Event { event_type: event_type.to_owned(), attributes, data };
        self.grow_receipt(event_bytes(&event))?;
        self.counted_events += 1;
        self.events.push(event);
        Ok(())
    }

    fn add_receipt_data(&mut self, data: Bytes) -> Result<(), ContextError> {
        self.grow_receipt(data.len() + 4)?;
        self.data.push(data);
        Ok(())
    }

    fn setting(&mut self, key: &str) -> Result<Option<String>, ContextError> {
        let value = self.read(self.before.past.setting(key))?;
        self.count_decoding(value.as_ref().map_or(0, String::len))?;
        Ok(value)
    }

    fn user(&mut self, key: &PublicKey) -> Result<Option<User>, ContextError> {
        self.count_steps(USER_STEPS)?;
        match &self.role {
            Some((role, user)) if role == key => Ok(Some(user.clone())),
            _ => self.read(self.scope.rules.user(self.before.past, key, self.scope.time_ms)),
        }
    }

    fn admin_keys(&mut self) -> Result<Arc<AdminKeys>, ContextError> {
        self.read(self.scope.rules.admin_keys(self.before.past))
    }

    fn get_exempt(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        if !self.may_use_exempt() || !transfer::is_exempt(address) {
            return Err(ContextError::GetUnauthorized(*address));
        }
        let value = self.current(address)?;
        self.batch.meter.count_exempt_read(value.as_ref().map_or(0, Bytes::len));
        Ok(value)
    }

    fn set_exempt(&mut self, address: Address, value: Option<Bytes>) -> Result<(), ContextError> {
        if !self.may_use_exempt() || !transfer::is_exempt(&address) {
            return Err(ContextError::SetUnauthorized(address));
        }
        self.batch.meter.count_exempt_writes(1, value.as_ref().map_or(0, Bytes::len));
        self.exempt.insert(address, value);
        Ok(())
    }

    fn add_exempt_event(&mut self, event: Event) -> Result<(), ContextError> {
        if !self.may_use_exempt() {
            return self.add_event(&event.event_type, event.attributes, event.data);
        }
        self.batch.meter.count_exempt_writes(0, event_bytes(&event));
        self.events.push(event);
        Ok(())
    }

    fn add_exempt_attributes(&mut self, attributes: Vec<(String, String)>) {
        if self.may_use_exempt()
            && let Some(event) = self.events.last_mut()
        {
            self.batch.meter.count_exempt_writes(0, attribute_bytes(&attributes));
            event.attributes.extend(attributes);
        }
    }

    fn count_steps(&mut self, steps: usize) -> Result<(), ContextError> {
        match self.batch.meter.count_steps(steps) {
            true => Ok(()),
            false => Err(ContextError::Limit { what: "computation", limit: limits::STEPS }),
        }
    }

    fn decoded(&mut self) -> &mut DecodedValues {
        &mut self.batch.decoded
    }

    fn protocol(&self) -> Protocol {
        self.scope.rules.protocol
    }

    fn network_id(&self) -> NetworkId {
        self.scope.network_id
    }

    fn block_time_ms(&self) -> u64 {
        self.scope.time_ms
    }
}
