//! `sawtooth_settings` 1.0 (also `dgt_settings`): authorized keys propose values for settings and vote on them.
//!
//! - While there are no authorized keys, anybody may set the list of authorized keys, but no other setting. Afterwards
//!   only authorized keys may propose and vote.
//! - With a threshold of 1, a proposal takes effect at once. With a higher threshold it stays open, and starts with its
//!   proposer's vote to accept. It takes effect when the votes to accept reach the threshold. It is closed without
//!   effect when the votes to reject reach the threshold, or when every key has voted.
//! - A key that is no longer authorized loses its votes. A proposal on which every remaining key has voted is then
//!   closed.
//! - From protocol 3 on, a key can [change its vote](CHANGED_VOTE), and a proposer's vote to reject withdraws the
//!   proposal. A proposal is also closed when its setting changes, and when its proposer is no longer authorized.
//! - From protocol 5 on, `admin_keys` has the rules for replacing a member's key.
//! - A value is rejected if it would halt the chain or leave nobody able to change settings. This is checked both when
//!   the value is proposed and when it is about to take effect.

mod admin_keys;
mod apply;
mod ballot;
mod electorate;
mod entries;
mod payload;
mod room;
mod values;

// The ledger defines the addresses of settings, because it also reads settings.
pub use ledger_types::setting::{NAMESPACE, address};

#[doc(hidden)]
pub use admin_keys::{needs_a_majority, votes_to_replace};
pub use apply::CLOSED_EVENT;
#[doc(hidden)]
pub use apply::SettingsFamily;
pub use ballot::{decode_candidates, proposer_of};
pub(crate) use entries::write;
pub use payload::{CHANGED_VOTE, Payload, proposal_id, propose, proposer_nonce, vote};
#[doc(hidden)]
pub use room::{OPEN_PROPOSALS, OPEN_PROPOSALS_BYTES};
#[doc(hidden)]
pub use values::{
    ALGORITHM_NAME, ALGORITHM_VERSION, AUTHORIZED_KEYS_MAX, KEY_BYTES, authorized_keys, check_value,
};
