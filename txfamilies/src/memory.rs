//! An in-memory [`Context`], for tests and for checking the genesis transactions before a ledger exists. All
//! transactions belong to the same block until [`MemoryContext::begin_block`] is called.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::family::{ApplyError, Context, ContextError, DecodedValues, FamilyRegistry};
use ledger_types::receipt::Event;
use ledger_types::user::{Members, User};
use ledger_types::{Address, NetworkId, Protocol, PublicKey, Transaction, UnknownProtocol, limits, setting};

use crate::event_types::has_unlisted_key;

/// The state, plus the declared addresses, events and receipt data of the latest transaction.
#[derive(Clone, Debug, Default)]
pub struct MemoryContext {
    state: BTreeMap<Address, Bytes>,
    /// The state after the parent block.
    parent: Arc<BTreeMap<Address, Bytes>>,
    protocol: Protocol,
    block_time_ms: u64,
    inputs: Vec<String>,
    outputs: Vec<String>,
    events: Vec<Event>,
    receipt_data: Vec<Bytes>,
    decoded: DecodedValues,
}

impl MemoryContext {
    /// Creates an empty state. `block_time_ms` is the time of the first block, in milliseconds since 1970.
    pub fn new(block_time_ms: u64) -> Self {
        Self { block_time_ms, ..Self::default() }
    }

    /// Begins the next block without advancing the block time. The settings and the protocol version in the current
    /// state take effect.
    pub fn begin_block(&mut self) -> Result<(), UnknownProtocol> {
        self.parent = Arc::new(self.state.clone());
        self.adopt_protocol()
    }

    /// Only the protocol version in the current state takes effect, as between the batches of block 0.
    pub fn adopt_protocol(&mut self) -> Result<(), UnknownProtocol> {
        let protocol = self.state.get(&setting::address(setting::PROTOCOL));
        self.protocol = Protocol::read(protocol.map(|value| &value[..]))?;
        Ok(())
    }

    /// Like [`Self::begin_block`], but also sets the block time.
    pub fn begin_block_at(&mut self, block_time_ms: u64) -> Result<(), UnknownProtocol> {
        self.block_time_ms = block_time_ms;
        self.begin_block()
    }

    pub fn set_block_time_ms(&mut self, time_ms: u64) {
        self.block_time_ms = time_ms;
    }

    /// Applies a transaction atomically: a failed one changes nothing.
    pub fn apply(
        &mut self,
        families: &dyn FamilyRegistry,
        transaction: &Transaction,
    ) -> Result<(), ApplyError> {
        let header = &transaction.header;
        let name = &header.family_name;
        let version = &header.family_version;
        let family = families
            .find_under(self.protocol, name, version)
            .ok_or_else(|| ApplyError::invalid(format!("unknown family {name} {version}")))?;
        let mut attempt = Self {
            inputs: header.inputs.clone(),
            outputs: header.outputs.clone(),
            events: Vec::new(),
            receipt_data: Vec::new(),
            ..self.clone()
        };
        family.apply(transaction, &mut attempt)?;
        debug_assert!(!attempt.events.iter().any(has_unlisted_key), "{:?}", attempt.events);
        *self = attempt;
        Ok(())
    }

    pub fn state(&self) -> &BTreeMap<Address, Bytes> {
        &self.state
    }

    /// The events of the latest transaction.
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    /// The receipt data of the latest transaction.
    pub fn receipt_data(&self) -> &[Bytes] {
        &self.receipt_data
    }
}

fn covers(prefixes: &[String], address: &Address) -> bool {
    let address = address.to_string();
    prefixes.iter().any(|prefix| address.starts_with(prefix.as_str()))
}

impl Context for MemoryContext {
    fn get(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        if !covers(&self.inputs, address) {
            return Err(ContextError::GetUnauthorized(*address));
        }
        Ok(self.state.get(address).cloned())
    }

    fn set(&mut self, address: Address, value: Bytes) -> Result<(), ContextError> {
        if !covers(&self.outputs, &address) {
            return Err(ContextError::SetUnauthorized(address));
        }
        if value.len() > limits::STATE_VALUE_BYTES {
            return Err(ContextError::Limit { what: "a state value", limit: limits::STATE_VALUE_BYTES });
        }
        self.state.insert(address, value);
        Ok(())
    }

    fn delete(&mut self, address: Address) -> Result<(), ContextError> {
        if !covers(&self.outputs, &address) {
            return Err(ContextError::DeleteUnauthorized(address));
        }
        self.state.remove(&address);
        Ok(())
    }

    fn add_event(
        &mut self,
        event_type: &str,
        attributes: Vec<(String, String)>,
        data: Bytes,
    ) -> Result<(), ContextError> {
        if self.events.len() >= limits::EVENTS_PER_TRANSACTION {
            return Err(ContextError::Limit {
                what: "the number of events",
                limit: limits::EVENTS_PER_TRANSACTION,
            });
        }
        self.events.push(Event { event_type: event_type.to_owned(), attributes, data });
        Ok(())
    }

    fn add_receipt_data(&mut self, data: Bytes) -> Result<(), ContextError> {
        self.receipt_data.push(data);
        Ok(())
    }

    fn setting(&mut self, key: &str) -> Result<Option<String>, ContextError> {
        let value = self.parent.get(&setting::address(key));
        Ok(value.and_then(|value| setting::value_of(key, value)))
    }

    fn user(&mut self, key: &PublicKey) -> Result<Option<User>, ContextError> {
        let state = |address: &Address| Ok::<_, Infallible>(self.parent.get(address).cloned());
        let Ok(Some(members)) = Members::read(state) else { return Ok(None) };
        let Ok(standing) = members.standing(key, self.block_time_ms, state);
        Ok(standing.into_user())
    }

    fn admin_keys(&mut self) -> Result<Arc<AdminKeys>, ContextError> {
        Ok(Arc::new(AdminKeys::read(
            self.parent.get(&setting::address(setting::ADMIN_KEYS)).map(|it| &it[..]),
        )))
    }

    fn get_exempt(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        Ok(self.state.get(address).cloned())
    }

    fn set_exempt(&mut self, address: Address, value: Option<Bytes>) -> Result<(), ContextError> {
        match value {
            Some(value) => self.state.insert(address, value),
            None => self.state.remove(&address),
        };
        Ok(())
    }

    fn add_exempt_attributes(&mut self, attributes: Vec<(String, String)>) {
        if let Some(event) = self.events.last_mut() {
            event.attributes.extend(attributes);
        }
    }

    /// Steps limit batches, and this context knows only transactions.
    fn count_steps(&mut self, _: usize) -> Result<(), ContextError> {
        Ok(())
    }

    fn decoded(&mut self) -> &mut DecodedValues {
        &mut self.decoded
    }

    fn protocol(&self) -> Protocol {
        self.protocol
    }

    fn network_id(&self) -> NetworkId {
        NetworkId::ZERO
    }

    fn block_time_ms(&self) -> u64 {
        self.block_time_ms
    }
}
