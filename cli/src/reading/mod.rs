//! Reads of the chain that several commands share: blocks, histories, statuses and a node's status.

pub(super) mod block_rate;
pub(super) mod chosen_block;
pub(super) mod claimed_history;
pub(super) mod history;
pub(super) mod kept_states;
pub(super) mod node_status;
pub(super) mod short_ids;
pub(super) mod statuses;
