//! What the commands share that verify, restore or roll back a node's files.

pub(super) mod merged_load;
pub(super) mod moves;
pub(super) mod rolling_back;
pub(super) mod snapshots;
pub(super) mod undone_safeguards;
pub(super) mod verification;
pub(super) mod void_votes;
