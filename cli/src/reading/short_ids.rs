//! Expands abbreviated ids, such as those that tables show when they are printed to a terminal.

use anyhow::{Result, bail};
use dgt_client::api::{Batch, StateValue, Transaction, Vertex};
use serde::de::DeserializeOwned;

use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_list};

/// The length of an unabbreviated id of a block, batch or transaction.
const ID_CHARS: usize = 128;
const ADDRESS_CHARS: usize = 70;
/// The minimum length of an abbreviated id. Anything shorter is more likely a typo.
const FEWEST_CHARS: usize = 4;
/// How many of the newest items are searched.
const SEARCHED: u64 = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Block,
    Batch,
    Transaction,
}

/// Expands the abbreviated id of a committed item. Any other text is returned unchanged.
///
/// # Errors
/// If none of the newest items matches, or more than one does.
pub(crate) fn whole_id(connection: &Connection, kind: Kind, given: &str) -> Result<String> {
    if !is_beginning(given, ID_CHARS) {
        return Ok(given.to_owned());
    }
    let (found, name) = match kind {
        // `/dag` lists block ids without the blocks' contents.
        Kind::Block => (search(connection, "/dag", given, |it: &Vertex| it.id.to_string())?, "block id"),
        Kind::Batch => {
            (search(connection, "/batches", given, |it: &Batch| it.header_signature.to_string())?, "batch id")
        }
        Kind::Transaction => {
            let id = |it: &Transaction| it.header_signature.to_string();
            (search(connection, "/transactions", given, id)?, "transaction id")
        }
    };
    if found.is_empty()
        && let Some(base) = connection.node_state().ok().and_then(|node| node.base)
    {
        bail!(
            "no {name} among the newest {SEARCHED} begins with {given}. Older ones may be missing, because this node \
             no longer has the blocks up to {}. Use the whole id, or query a node with a longer history",
            base.0
        );
    }
    the_one(found, name, given, &format!(" among the newest {SEARCHED}"))
}

/// Expands an abbreviated address, using the state at block `head`. If `head` is `None`, uses the newest block.
///
/// # Errors
/// If no address matches, or more than one does.
pub(crate) fn whole_address(connection: &Connection, given: &str, head: Option<&str>) -> Result<String> {
    if !is_beginning(given, ADDRESS_CHARS) {
        return Ok(given.to_owned());
    }
    let mut query = vec![("address", given), ("limit", "2")];
    query.extend(head.map(|head| ("head", head)));
    let values: Vec<StateValue> = connection.data("/state", &query)?;
    let found =
        values.iter().map(|value| value.address.to_string()).filter(|it| it.starts_with(given)).collect();
    the_one(found, "address", given, "")
}

fn is_beginning(given: &str, whole: usize) -> bool {
    let is_hex = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    (FEWEST_CHARS..whole).contains(&given.len()) && given.bytes().all(is_hex)
}

/// The ids that begin with `given`, among the newest items of a list. An id is abbreviated from a table of those.
fn search<T: DeserializeOwned>(
    connection: &Connection,
    list: &str,
    given: &str,
    id: fn(&T) -> String,
) -> Result<Vec<String>> {
    let mut found = Vec::new();
    let _ = read_list(connection, list, &[], &Window::first(SEARCHED), |items: Vec<T>| {
        found.extend(items.iter().map(id).filter(|id| id.starts_with(given)));
        Ok(())
    })?;
    Ok(found)
}

fn the_one(mut found: Vec<String>, name: &str, given: &str, searched: &str) -> Result<String> {
    match (found.pop(), found.len()) {
        (Some(id), 0) => Ok(id),
        (None, _) => bail!("no {name}{searched} begins with {given}"),
        (Some(id), _) => {
            bail!("more than one {name} begins with {given}: {} and {id}; use more characters", found[0])
        }
    }
}
