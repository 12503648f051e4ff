//! The event that records a contract's call of the family `container`. Layout: ledger/FORMAT.md, "receipt".

use bytes::Bytes;

use crate::codec::{CodecError, Decoder, Encoder};
use crate::receipt::{Event, StateChange};

pub const CALL_EVENT: &str = "dgt/call";

/// What a transaction of `container` and its receipt would show. Copies of containers follow these, because the receipt
/// of a contract's transaction has only the sum of all its calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContainerCall {
    pub payload: Bytes,
    /// In the order of a receipt.
    pub changes: Vec<StateChange>,
}

impl ContainerCall {
    /// The event's data.
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        writer.bytes(&self.payload);
        StateChange::encode_list(&self.changes, &mut writer);
        writer.finish()
    }

    /// `None` for an event of another type.
    pub fn of(event: &Event) -> Option<Result<Self, CodecError>> {
        (event.event_type == CALL_EVENT).then(|| {
            let mut reader = Decoder::new(event.data.clone());
            let payload = reader.bytes("payload")?;
            let changes = StateChange::decode_list(&mut reader)?;
            reader.finish()?;
            Ok(Self { payload, changes })
        })
    }
}
