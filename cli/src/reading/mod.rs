//! Reads of the chain that several commands share: blocks, proposals and a node's status.

pub(super) mod block_rate;
pub(super) mod claimed_history;
pub(super) mod kept_states;
pub(super) mod node_status;
pub(super) mod open_proposals;
pub(super) mod readable;
pub(super) mod short_ids;
pub(super) mod voters;
