//! Prepares writes for the client, which signs and posts them.

pub(super) mod call_approval;
pub(super) mod commit;
pub(super) mod governance;
pub(super) mod keyed;
pub(super) mod list_size;
pub(super) mod new_ids;
pub(super) mod role_keys;
pub(super) mod signing;
pub(super) mod unfinished;
