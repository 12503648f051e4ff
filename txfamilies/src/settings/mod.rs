//! `sawtooth_settings` 1.0 (also `dgt_settings`): authorized keys propose values for settings and vote on them.
//!
//! - While there are no authorized keys, anybody may set the list of authorized keys, but no other setting. Afterwards
//!   only authorized keys may propose and vote.
//! - With a threshold of 1, a proposal takes effect at once. With a higher threshold it stays open, and starts with its
//!   proposer's vote to accept. It takes effect when the votes to accept reach the threshold. It is closed without
//!   effect when the votes to reject reach the threshold, or when every key has voted.
//! - A key that is no longer authorized loses its votes. A proposal on which every remaining key has voted is then
//!   closed.
//! - A value is rejected if it would halt the chain or leave nobody able to change settings. This is checked both when
//!   the value is proposed and when it is about to take effect.

mod apply;
mod ballot;
mod electorate;
mod entries;
mod payload;
mod values;

// The ledger defines the addresses of settings, because it also reads settings.
pub use ledger_types::setting::{NAMESPACE, address};

pub use apply::SettingsFamily;
pub use ballot::{OPEN_PROPOSALS, OPEN_PROPOSALS_BYTES, decode_candidates};
pub use payload::{Payload, proposal_id, propose, vote};
pub(crate) use values::authorized_keys;
pub use values::{ALGORITHM_NAME, ALGORITHM_VERSION, AUTHORIZED_KEYS_MAX, KEY_BYTES, check_value};
