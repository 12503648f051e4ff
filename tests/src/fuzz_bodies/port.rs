//! The component port.

use component::proto::event::Attribute;
use component::proto::event_filter::FilterType;
use component::proto::{self, MessageType};
use prost::Message as _;

use crate::zmtp::{COMMAND, context_request, frame, message, opening, opening_2};

/// Everything that a peer sends: greeting, commands, requests, and the regular expressions in them.
pub fn component_port(input: &[u8]) -> bool {
    component::decode_conversation(input)
}

pub(super) fn valid_conversations() -> Vec<Vec<u8>> {
    let address = "a4".repeat(35);
    let entry = proto::StateEntry { address: address.clone(), data: "value".into() };
    let attributes = vec![Attribute { key: "kind".into(), value: "oat".into() }];
    let event = proto::Event { event_type: "jar/bake".into(), attributes, data: "data".into() };
    let filter = proto::EventFilter {
        key: "address".into(),
        match_string: r"^(a4d219|5b7349)\w{2,8}[0-9a-f]*$".into(),
        filter_type: FilterType::RegexAny.into(),
    };
    let subscription =
        proto::EventSubscription { event_type: "sawtooth/state-delta".into(), filters: vec![filter] };
    let id = "ab".repeat(64);
    let events =
        proto::EventsRequest { subscriptions: vec![subscription.clone()], block_ids: vec![id.clone()] };
    let list = proto::ListRequest {
        head_id: id.clone(),
        ids: vec![id.clone()],
        paging: Some(proto::Paging { start: "0x01".into(), limit: 5 }),
        sorting: vec![proto::Sorting { keys: vec!["block_num".into()], reverse: true }],
    };
    let subscribe = proto::SubscribeRequest {
        subscriptions: vec![subscription],
        last_known_block_ids: vec!["0".repeat(16)],
    };
    let register =
        proto::RegisterRequest { family: "jar".into(), version: "1.0".into(), ..Default::default() };
    let status = proto::BatchStatusRequest { batch_ids: vec!["ab".repeat(64)], wait: true, timeout: 1 };
    let requests = [
        (MessageType::Register, register.encode_to_vec()),
        (MessageType::ContextGet, context_request("id", &[&address])),
        (MessageType::ContextSet, context_request("id", &[entry.encode_to_vec()])),
        (MessageType::ContextAddEvent, context_request("id", &[event.encode_to_vec()])),
        (MessageType::BatchStatus, status.encode_to_vec()),
        (MessageType::Subscribe, subscribe.encode_to_vec()),
        (MessageType::EventsGet, events.encode_to_vec()),
        (MessageType::BlockList, list.encode_to_vec()),
        (
            MessageType::ReceiptGet,
            proto::ReceiptsRequest { transaction_ids: vec![id.clone()] }.encode_to_vec(),
        ),
        (MessageType::BlockByBatch, proto::ItemRequest { id }.encode_to_vec()),
    ];
    let ping = frame(COMMAND, b"\x04PING\0\x09echo");
    let conversations = requests.map(|(kind, content)| {
        let request = message(kind, "1", content);
        [[opening(1), request.clone(), ping.clone()].concat(), [opening_2(), request].concat()]
    });
    conversations.concat()
}
