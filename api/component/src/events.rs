//! The message that tells a subscriber about a block.

use api::service::{BlockDelta, Selection};
use bytes::Bytes;
use prost::Message as _;

use crate::proto::{self, MessageType};
use crate::{shapes, zmtp};

const BLOCK_COMMIT: &str = "sawtooth/block-commit";
const STATE_DELTA: &str = "sawtooth/state-delta";

/// The frame with the selected events of a block. The same block and selection always give the same bytes.
pub(crate) fn frame(block: &BlockDelta, selection: &Selection) -> Vec<u8> {
    // Clients keep unexpected messages by their correlation id, so each block has its own.
    let id = format!("block-{}", block.commit().block_num.0);
    let events = selected(block, selection);
    zmtp::message(MessageType::Events.into(), id, proto::EventList { events }.encode_to_vec())
}

pub(crate) fn selected(block: &BlockDelta, selection: &Selection) -> Vec<proto::Event> {
    let mut events = Vec::new();
    let mut offer = |event_type: &str, attributes: &[(String, String)], data: &dyn Fn() -> Bytes| {
        if selection.selects(event_type, attributes) {
            events.push(shapes::event(event_type.to_owned(), attributes.to_vec(), data()));
        }
    };
    let commit = block.commit();
    let attributes = [
        ("block_id", commit.block_id.to_string()),
        ("block_num", commit.block_num.0.to_string()),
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
    events
}

fn state_changes(block: &BlockDelta) -> Bytes {
    let changes = block.changes.iter().map(|(address, value)| shapes::state_change(*address, value.clone()));
    proto::StateChangeList { state_changes: changes.collect() }.encode_to_vec().into()
}
