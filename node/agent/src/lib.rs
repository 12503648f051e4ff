//! The part of the ssh-agent protocol that dgt uses: listing Ed25519 keys, and signing with them. For `ssh-ed25519`,
//! an agent returns a plain Ed25519 signature of the given bytes.
#![forbid(unsafe_code)]

mod socket;
mod wire;

pub use socket::{exchange, open};
pub use wire::{AgentAnswer, AgentRequest, OfferedKey, SIGNED_BYTES, read_frame};
