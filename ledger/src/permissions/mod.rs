//! Decides who may sign batches and transactions, based on the roles and policies in state. The authoritative check
//! runs during execution, against the state of the block's parent. The REST API also checks submitted batches against
//! the head's state, so that clients learn of a denial at once.

mod check;
mod head;
mod key_filter;
mod roles;
#[cfg(test)]
mod tests;

pub(crate) use check::Permissions;
pub use check::{Acting, Denial, IsRestricted};
pub use head::HeadPermissions;
