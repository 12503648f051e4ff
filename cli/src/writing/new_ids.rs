//! Parses the transfer ids and idempotency keys with which a command begins something.
//!
//! A command looks its id up before it asks the client to write. A placeholder must be refused before that, or the
//! command would pass for the repeat of another one.

use anyhow::{Error, Result};
use dgt_client::{check_idempotency_key, check_transfer_id};
use txfamilies::dec::{Label, refuse_placeholder_id};
use txfamilies::request::Key;

pub(crate) fn new_transfer_id(text: &str) -> Result<Label> {
    let id = check_transfer_id(text).map_err(Error::msg)?;
    refuse_placeholder_id(text)?;
    Ok(id)
}

pub(super) fn new_idempotency_key(text: &str) -> Result<Key> {
    let key = check_idempotency_key(text)?;
    refuse_placeholder_id(text)?;
    Ok(key)
}
