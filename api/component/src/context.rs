//! A processor's requests to the context of its transaction.
//!
//! Their lists are read one item at a time, up to the first malformed address. So a request takes no more memory than
//! its frame, and the port needs no limit on changes that would hide a limit of the context.

use std::time::Instant;

use api::service::{InvalidMessage, submessages};
use bytes::Bytes;
use ledger_types::Address;
use ledger_types::family::{Context, ContextError};
use prost::Message as _;

use crate::limits::{ATTRIBUTES_PER_EVENT, GET_BYTES};
use crate::proto::{self, Outcome};

/// The field of a request that has its items, and that of an event that has its attributes.
const ITEMS_FIELD: u32 = 2;
const ATTRIBUTES_FIELD: u32 = 2;

pub(crate) struct ContextRequest {
    pub(crate) context_id: String,
    pub(crate) operation: ContextOperation,
}

/// Its bytes are copies, because the ledger may keep them for much longer than the frame is accounted for.
#[derive(Debug)]
pub(crate) enum ContextOperation {
    Get(Vec<Address>),
    Set(Vec<(Address, Bytes)>),
    Delete(Vec<Address>),
    AddData(Bytes),
    AddEvent(proto::Event),
}

/// Why an operation was not completed.
pub(crate) enum Interruption {
    Refused(ContextError),
    Late,
}

impl ContextRequest {
    pub(crate) fn decode(
        content: &Bytes,
        operation: fn(&Bytes) -> Result<ContextOperation, String>,
    ) -> Result<Self, String> {
        let context_id = proto::ContextRequest::decode(content.clone()).map_err(undecodable)?.context_id;
        Ok(Self { context_id, operation: operation(content)? })
    }
}

impl ContextOperation {
    pub(crate) fn get(content: &Bytes) -> Result<Self, String> {
        items(content, address).map(Self::Get)
    }

    pub(crate) fn set(content: &Bytes) -> Result<Self, String> {
        let entry = |item: &[u8]| {
            let entry = proto::StateEntry::decode(item).map_err(undecodable)?;
            Ok((address(entry.address.as_bytes())?, entry.data))
        };
        items(content, entry).map(Self::Set)
    }

    pub(crate) fn delete(content: &Bytes) -> Result<Self, String> {
        items(content, address).map(Self::Delete)
    }

    pub(crate) fn add_data(content: &Bytes) -> Result<Self, String> {
        Ok(Self::AddData(proto::ContextRequest::decode(&content[..]).map_err(undecodable)?.receipt_data))
    }

    pub(crate) fn add_event(content: &Bytes) -> Result<Self, String> {
        let event = submessages(content.clone(), ITEMS_FIELD).last().ok_or("it has no event")?;
        let event = event.map_err(undecodable)?;
        if submessages(event.clone(), ATTRIBUTES_FIELD).nth(ATTRIBUTES_PER_EVENT).is_some() {
            return Err(format!("the event has more than {ATTRIBUTES_PER_EVENT} attributes"));
        }
        proto::Event::decode(&event[..]).map(Self::AddEvent).map_err(undecodable)
    }

    /// Returns the content of the answer. Stops at the first item that the context refuses, or at the deadline.
    pub(crate) fn apply(self, context: &mut dyn Context, deadline: Instant) -> Result<Vec<u8>, Interruption> {
        let status = Outcome::Ok.into();
        let addresses = match self {
            Self::Get(addresses) => {
                let too_much =
                    ContextError::Limit { what: "what one get reads, in bytes,", limit: GET_BYTES };
                let mut room = GET_BYTES;
                let entries = each(addresses, deadline, |address| {
                    let data = context.get(&address)?.unwrap_or_default();
                    room = room.checked_sub(data.len()).ok_or_else(|| too_much.clone())?;
                    Ok(proto::StateEntry { address: address.to_string(), data })
                })?;
                return Ok(proto::ContextGetResponse { entries, status }.encode_to_vec());
            }
            Self::Set(entries) => each(entries, deadline, |(address, value)| {
                context.set(address, value).map(|()| address.to_string())
            })?,
            Self::Delete(addresses) => {
                each(addresses, deadline, |address| context.delete(address).map(|()| address.to_string()))?
            }
            Self::AddData(data) => {
                context.add_receipt_data(data).map_err(Interruption::Refused)?;
                Vec::new()
            }
            Self::AddEvent(proto::Event { event_type, attributes, data }) => {
                let attributes = attributes.into_iter().map(|it| (it.key, it.value)).collect();
                context.add_event(&event_type, attributes, data).map_err(Interruption::Refused)?;
                Vec::new()
            }
        };
        Ok(proto::ContextResponse { addresses, status }.encode_to_vec())
    }
}

fn each<T, U>(
    items: Vec<T>,
    deadline: Instant,
    mut apply: impl FnMut(T) -> Result<U, ContextError>,
) -> Result<Vec<U>, Interruption> {
    let in_time = |item| match Instant::now() < deadline {
        true => apply(item).map_err(Interruption::Refused),
        false => Err(Interruption::Late),
    };
    items.into_iter().map(in_time).collect()
}

fn items<T>(content: &Bytes, decode: impl Fn(&[u8]) -> Result<T, String>) -> Result<Vec<T>, String> {
    let item = |item: Result<Bytes, InvalidMessage>| decode(&item.map_err(undecodable)?);
    submessages(content.clone(), ITEMS_FIELD).map(item).collect()
}

fn address(text: &[u8]) -> Result<Address, String> {
    let address = str::from_utf8(text).ok().and_then(|text| text.parse().ok());
    address.ok_or_else(|| "an address is not 70 lower-case hex characters".to_owned())
}

fn undecodable<E>(_: E) -> String {
    "it is not the protobuf message of its type".to_owned()
}
