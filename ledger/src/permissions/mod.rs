//! Decides who may sign batches and transactions, by the roles and policies in state. Execution asks the state of
//! the block's parent, and its answer is binding. REST asks the head's, so that clients learn of a denial at once.

mod check;
mod head;
mod key_filter;
mod roles;
#[cfg(test)]
mod tests;

pub use check::Denial;
pub(crate) use check::Permissions;
pub use head::HeadPermissions;
