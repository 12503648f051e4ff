//! `sawtooth_identity` 1.0: stores the policies and roles by which the ledger decides who may submit batches. Only
//! keys in the setting `sawtooth.identity.allowed_keys` may write them. They can be replaced, but not deleted.

mod apply;
mod payload;

// The ledger reads policies and roles too, so it defines their addresses.
pub use ledger_types::identity::{FAMILY, NAMESPACE, policy_address, role_address};

pub use apply::IdentityFamily;
pub use payload::Payload;
