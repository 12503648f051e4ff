//! The format of the state values of both bgt and xcert: a CBOR map from names to protobuf messages.

use std::collections::BTreeMap;

use bytes::Bytes;
use ledger_types::family::ApplyError;
use minicbor::Encoder;
use prost::Message;

use crate::cbor::{Item, read_state};
use crate::named_value::unreadable_state;

pub(crate) fn decode<M: Message + Default>(bytes: &[u8]) -> Result<BTreeMap<String, M>, ApplyError> {
    let entries = read_state(bytes).map_err(|_| unreadable_state())?;
    let message = |item| match item {
        Item::Bytes(bytes) => M::decode(&*bytes).map_err(|_| unreadable_state()),
        _ => Err(unreadable_state()),
    };
    entries.into_iter().map(|(name, item)| Ok((name.into_owned(), message(item)?))).collect()
}

pub(crate) fn encode(messages: &BTreeMap<String, impl Message>) -> Bytes {
    let mut encoder = Encoder::new(Vec::new());
    encoder
        .map(messages.len() as u64)
        .and_then(|encoder| {
            messages.iter().try_fold(encoder, |encoder, (name, message)| {
                encoder.str(name)?.bytes(&message.encode_to_vec())
            })
        })
        .expect("invariant: writing to a vector does not fail");
    encoder.into_writer().into()
}
