//! Signs batches and posts them.

pub(super) mod attempt;
pub(super) mod call_approval;
pub(super) mod governance;
pub(super) mod idempotency;
pub(super) mod list_size;
pub(super) mod open_orders;
pub(super) mod role_keys;
pub(super) mod signing;
pub(super) mod submit;
