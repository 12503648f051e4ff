//! The context of an external transaction. Code outside the node is not trusted to stay in its namespaces, or to stop
//! when it is refused.
//!
//! A processor and a record both act through this context. So even a record that a quorum signed cannot leave the
//! family's `writes` or the transaction's outputs, or add a reserved event. It must also equal the receipts that
//! applying it gives.

use bytes::Bytes;
use ledger_types::external::{self, ExternalFamily};
use ledger_types::family::{Context, ContextError, DecodedValues};
use ledger_types::{Address, NetworkId, Protocol};

use super::context::TransactionContext;

pub(super) struct Confined<'c, 'a> {
    context: &'c mut TransactionContext<'a>,
    family: &'c ExternalFamily,
    /// How large the batch's record may be.
    record_room: usize,
    /// The size of the transaction's addresses and values so far. Limiting it bounds the memory before the verdict.
    changed_bytes: usize,
    /// The first limit that was exceeded, or reserved event. It rejects the batch, and refuses all further changes.
    violation: Option<ContextError>,
}

/// The error for a record that is larger than `room`.
pub(super) fn oversized_record(room: usize) -> ContextError {
    ContextError::Limit { what: "the record of what processors wrote, in bytes,", limit: room }
}

impl<'c, 'a> Confined<'c, 'a> {
    pub(super) fn new(
        context: &'c mut TransactionContext<'a>,
        family: &'c ExternalFamily,
        record_room: usize,
    ) -> Self {
        Self { context, family, record_room, changed_bytes: 0, violation: None }
    }

    pub(super) fn into_violation(self) -> Option<ContextError> {
        self.violation
    }

    fn guard(
        &mut self,
        request: impl FnOnce(&mut Self) -> Result<(), ContextError>,
    ) -> Result<(), ContextError> {
        if let Some(violation) = &self.violation {
            return Err(violation.clone());
        }
        request(self).inspect_err(|error| {
            if matches!(error, ContextError::Limit { .. } | ContextError::ReservedEvent(_)) {
                self.violation = Some(error.clone());
            }
        })
    }

    fn change(&mut self, address: Address, value: Option<Bytes>) -> Result<(), ContextError> {
        let size = |value: &Option<Bytes>| Address::LEN + value.as_ref().map_or(0, Bytes::len);
        let changed_bytes =
            self.changed_bytes - self.context.change_at(&address).map_or(0, size) + size(&value);
        match (value, self.family.may_write(&address)) {
            (Some(value), true) => self.context.set(address, value),
            (None, true) => self.context.delete(address),
            (Some(_), false) => Err(ContextError::SetUnauthorized(address)),
            (None, false) => Err(ContextError::DeleteUnauthorized(address)),
        }?;
        self.changed_bytes = changed_bytes;
        if changed_bytes > self.record_room { Err(oversized_record(self.record_room)) } else { Ok(()) }
    }
}

impl Context for Confined<'_, '_> {
    fn get(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        self.context.get(address)
    }

    fn set(&mut self, address: Address, value: Bytes) -> Result<(), ContextError> {
        self.guard(|this| this.change(address, Some(value)))
    }

    fn delete(&mut self, address: Address) -> Result<(), ContextError> {
        self.guard(|this| this.change(address, None))
    }

    fn add_event(
        &mut self,
        event_type: &str,
        attributes: Vec<(String, String)>,
        data: Bytes,
    ) -> Result<(), ContextError> {
        self.guard(|this| match external::reserved_event(event_type) {
            Some(prefix) => Err(ContextError::ReservedEvent(prefix)),
            None => this.context.add_event(event_type, attributes, data),
        })
    }

    fn add_receipt_data(&mut self, data: Bytes) -> Result<(), ContextError> {
        self.guard(|this| this.context.add_receipt_data(data))
    }

    fn setting(&mut self, key: &str) -> Result<Option<String>, ContextError> {
        self.context.setting(key)
    }

    /// Counts nothing, because the record has no steps.
    fn count_steps(&mut self, _: usize) -> Result<(), ContextError> {
        Ok(())
    }

    fn decoded(&mut self) -> &mut DecodedValues {
        self.context.decoded()
    }

    fn protocol(&self) -> Protocol {
        self.context.protocol()
    }

    fn network_id(&self) -> NetworkId {
        self.context.network_id()
    }

    fn block_time_ms(&self) -> u64 {
        self.context.block_time_ms()
    }
}
