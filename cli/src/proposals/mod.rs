//! Proposes and votes. For the commands that change settings or the committee.

mod admin_keys;
pub(super) mod budget;
mod checks;
mod committee_change;
mod decided;
mod definition;
mod first_call;
mod repeats;
pub(super) mod replacement;
pub(super) mod setting_slips;
mod topology;
mod versions;
mod voting;

pub(super) use checks::{VoteChecks, print_notes, review_of};
pub(super) use committee_change::propose_change;
pub(super) use definition::Definition;
pub(super) use first_call::set_up_tables;
pub(super) use repeats::{repeated_proposal, repeated_vote};
pub(super) use voting::Voting;
