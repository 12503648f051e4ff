//! The message that tells a subscriber about a block.

use api::service::{BlockDelta, Selection};
use bytes::Bytes;
use prost::Message as _;

use crate::proto::event::Attribute;
use crate::proto::state_change_list::StateChange;
use crate::proto::state_change_list::state_change::Kind;
use crate::proto::{self, MessageType};
use crate::zmtp;

const BLOCK_COMMIT: &str = "sawtooth/block-commit";
const STATE_DELTA: &str = "sawtooth/state-delta";

/// The frame with the selected events of a block. The same block and selection always give the same bytes.
pub(crate) fn frame(block: &BlockDelta, selection: &Selection) -> Vec<u8> {
    let mut events = Vec::new();
    let mut offer = |event_type: &str, attributes: &[(String, String)], data: &dyn Fn() -> Bytes| {
        if selection.selects(event_type, attributes) {
            let attributes =
                attributes.iter().cloned().map(|(key, value)| Attribute { key, value }).collect();
            events.push(proto::Event { event_type: event_type.to_owned(), attributes, data: data() });
        }
    };
    let commit = block.commit();
    let height = commit.block_num.0;
    let attributes = [
        ("block_id", commit.block_id.to_string()),
        ("block_num", height.to_string()),
        ("state_root_hash", commit.state_root_hash.to_string()),
        ("previous_block_id", commit.previous_block_id),
    ];
    offer(BLOCK_COMMIT, &attributes.map(|(key, value)| (key.to_owned(), value)), &Bytes::new);
    for (_, event) in &block.events {
        offer(&event.event_type, &event.attributes, &|| event.data.clone());
    }
    if selection.names(STATE_DELTA) {
        let addresses = block.changes.iter().map(|(address, _)| ("address".to_owned(), address.to_string()));
        offer(STATE_DELTA, &addresses.collect::<Vec<_>>(), &|| state_changes(block));
    }
    // Clients keep unexpected messages by their correlation id, so each block has its own.
    let id = format!("block-{height}");
    zmtp::message(MessageType::Events.into(), id, proto::EventList { events }.encode_to_vec())
}

fn state_changes(block: &BlockDelta) -> Bytes {
    let changes = block.changes.iter().map(|(address, value)| StateChange {
        address: address.to_string(),
        kind: if value.is_some() { Kind::Set } else { Kind::Delete }.into(),
        value: value.clone().unwrap_or_default(),
    });
    proto::StateChangeList { state_changes: changes.collect() }.encode_to_vec().into()
}
