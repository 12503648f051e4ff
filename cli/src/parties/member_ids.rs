//! The ids behind members' later admin keys.

use crate::ask::tell;
use anyhow::Result;
use dgt::home::signing_key::SigningKey;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::{PublicKey, setting};

use crate::connection::client::Connection;

pub(crate) fn admin_keys(node: &Connection) -> Result<AdminKeys> {
    Ok(AdminKeys::read(node.setting_value(setting::ADMIN_KEYS)?.as_deref()))
}

/// The key under which the ledger knows this signer: its member's id, if it is a later admin key.
pub(crate) fn id_of(node: &Connection, key: &SigningKey) -> Result<PublicKey> {
    Ok(admin_keys(node)?.id_of(&key.public_key()))
}

/// What a later admin key is given belongs to a key that its member uses only with `--as`. So its id gets it instead.
pub(crate) fn as_id(node: &Connection, key: PublicKey) -> Result<PublicKey> {
    Ok(as_id_among(&admin_keys(node)?, key))
}

/// Like [`as_id`], for a caller that has read the admin keys.
pub(crate) fn as_id_among(admin_keys: &AdminKeys, key: PublicKey) -> PublicKey {
    let id = admin_keys.id_of(&key);
    if id != key {
        tell(format_args!("note: {key} is an admin key of the member {id}; using that member's id instead"));
    }
    id
}

/// Like [`as_id`], for a command that also works without a node. A member can still reach what its later key is given.
pub(crate) fn as_id_if_known(node: &Connection, key: PublicKey) -> Result<PublicKey> {
    as_id(node, key).or_else(|error| {
        let cause = match error.downcast_ref::<dgt_client::Error>() {
            Some(dgt_client::Error::Refused(_)) => format!("the node refused the lookup ({error})"),
            _ => "no node was reached".to_owned(),
        };
        tell(format_args!(
            "note: {cause}, so the key is used as it is. If it has replaced an earlier admin key, give the member's \
             first key instead"
        ));
        Ok(key)
    })
}
