//! Members, users, roles and contracts: their keys, their names, and what they own.

pub(super) mod acting;
pub(super) mod admin_key;
pub(super) mod belongings;
pub(super) mod contract_keys;
pub(super) mod departed;
pub(super) mod expiry;
pub(super) mod history;
pub(super) mod holders;
mod inventory;
pub(super) mod member_ids;
pub(super) mod names;
pub(super) mod openings;
pub(super) mod record_lists;
pub(super) mod remaining_rights;
pub(super) mod sole_control;
pub(super) mod stored_belongings;
pub(super) mod users;
