//! Reads the open proposals, and proposes and votes. For the commands that change settings or the committee.

mod admin_keys;
pub(super) mod budget;
mod checks;
mod decided;
mod first_call;
pub(super) mod open;
pub(super) mod replacement;
pub(super) mod setting_slips;
mod topology;
mod versions;
mod voter;
mod voting;

pub(super) use checks::{VoteChecks, print_notes, review_of};
pub(super) use first_call::set_up_tables;
pub(super) use open::open_changes;
pub(super) use topology::change_in;
pub(super) use voter::Voters;
pub(super) use voting::{Voting, propose_change};
