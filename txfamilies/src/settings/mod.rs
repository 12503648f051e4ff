//! `sawtooth_settings` 1.0 (also `dgt_settings`): authorized keys propose values for settings and vote on them.
//!
//! - While there are no authorized keys, anybody may set them, but no other setting. Afterwards only authorized keys
//!   may propose and vote.
//! - With a threshold of 1, a proposal applies at once. With a higher one it stays open, and its proposer counts as
//!   accepting it. It applies when as many keys as the threshold accept it. It is closed when as many reject it, or
//!   when every key has voted.
//! - A key that is no longer authorized loses its votes. If every remaining key has voted on a proposal, it is closed.
//! - A value that would halt the chain, or leave nobody able to change settings, is rejected both when it is proposed
//!   and when it would apply.

mod apply;
mod ballot;
mod electorate;
mod entries;
mod payload;
mod values;

// The ledger reads settings too, so it defines their addresses.
pub use ledger_types::setting::{NAMESPACE, address};

pub use apply::SettingsFamily;
pub use ballot::{OPEN_PROPOSALS, OPEN_PROPOSALS_BYTES, decode_candidates};
pub use payload::{Payload, proposal_id, propose, vote};
pub(crate) use values::authorized_keys;
pub use values::{ALGORITHM_NAME, ALGORITHM_VERSION, AUTHORIZED_KEYS_MAX, KEY_BYTES, check_value};
