//! What a ZeroMQ client sends to the component port, written from the specification of ZMTP.

use component::proto::{Message, MessageType};
use prost::Message as _;

pub const COMMAND: u8 = 4;

/// The greeting of version 3.`minor`, followed by the READY of a DEALER with an identity.
pub fn opening(minor: u8) -> Vec<u8> {
    let mut greeting = [&[0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f, 3, minor], &b"NULL"[..]].concat();
    greeting.resize(64, 0);
    [greeting, frame(COMMAND, b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER\x08Identity\0\0\0\x02id")].concat()
}

pub fn frame(flags: u8, body: &[u8]) -> Vec<u8> {
    match u8::try_from(body.len()) {
        Ok(len) => [&[flags, len], body].concat(),
        Err(_) => [&[flags | 2][..], &(body.len() as u64).to_be_bytes(), body].concat(),
    }
}

pub fn message(kind: MessageType, correlation_id: &str, content: Vec<u8>) -> Vec<u8> {
    let message = Message {
        message_type: kind.into(),
        correlation_id: correlation_id.to_owned(),
        content: content.into(),
    };
    frame(0, &message.encode_to_vec())
}

/// The content of a processor's request to its context. Each item is an address, an encoded entry or an encoded event.
pub fn context_request(context_id: &str, items: &[impl AsRef<[u8]>]) -> Vec<u8> {
    #[derive(prost::Message)]
    struct Request {
        #[prost(string, tag = "1")]
        context_id: String,
        #[prost(bytes = "vec", repeated, tag = "2")]
        items: Vec<Vec<u8>>,
    }
    let items = items.iter().map(|item| item.as_ref().to_vec()).collect();
    Request { context_id: context_id.to_owned(), items }.encode_to_vec()
}
