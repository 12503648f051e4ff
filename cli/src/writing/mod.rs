//! Signs batches, posts them, and keeps track of those whose outcome is not known yet.

pub(super) mod attempt;
pub(super) mod call_approval;
pub(super) mod governance;
pub(super) mod idempotency;
pub(super) mod in_flight;
pub(super) mod list_size;
pub(super) mod open_orders;
pub(super) mod role_keys;
pub(super) mod signing;
pub(super) mod slowdown;
pub(super) mod submit;
