//! Expands abbreviated ids, such as those that tables show when they are printed to a terminal.

use anyhow::{Result, bail};
use serde_json::Value;

use super::client::Connection;
use super::item::text_at;
use super::pages::{Window, read_list};

/// The length of an unabbreviated id of a block, batch or transaction.
const ID_CHARS: usize = 128;
const ADDRESS_CHARS: usize = 70;
/// The minimum length of an abbreviated id. Anything shorter is more likely a typo.
const FEWEST_CHARS: usize = 4;
/// How many of the newest items are searched.
const SEARCHED: u64 = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Block,
    Batch,
    Transaction,
}

impl Kind {
    /// Returns the REST path to search, the JSON pointer to an item's id, and the name used for the id in error
    /// messages.
    fn list(self) -> (&'static str, &'static str, &'static str) {
        match self {
            // `/dag` lists block ids without the blocks' contents.
            Self::Block => ("/dag", "/id", "block id"),
            Self::Batch => ("/batches", "/header_signature", "batch id"),
            Self::Transaction => ("/transactions", "/header_signature", "transaction id"),
        }
    }
}

/// Expands the abbreviated id of a committed item. Any other text is returned unchanged.
///
/// # Errors
/// If none of the newest items matches, or more than one does.
pub(super) fn whole_id(connection: &Connection, kind: Kind, given: &str) -> Result<String> {
    if !is_beginning(given, ID_CHARS) {
        return Ok(given.to_owned());
    }
    let (list, id, name) = kind.list();
    let mut found = Vec::new();
    read_list(connection, list, &[], &Window::first(SEARCHED), &mut |items| {
        collect(items, id, given, &mut found)
    })?;
    the_one(found, name, given, &format!(" among the newest {SEARCHED}"))
}

/// Expands an abbreviated address, using the state at block `head`. If `head` is `None`, uses the newest block.
///
/// # Errors
/// If no address matches, or more than one does.
pub(super) fn whole_address(connection: &Connection, given: &str, head: Option<&str>) -> Result<String> {
    if !is_beginning(given, ADDRESS_CHARS) {
        return Ok(given.to_owned());
    }
    let mut query = vec![("address", given), ("limit", "2")];
    query.extend(head.map(|head| ("head", head)));
    let page = connection.get("/state", &query)?;
    let items = page["data"].as_array().map(Vec::as_slice).unwrap_or_default();
    let mut found = Vec::new();
    collect(items, "/address", given, &mut found)?;
    the_one(found, "address", given, "")
}

fn is_beginning(given: &str, whole: usize) -> bool {
    let is_hex = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    (FEWEST_CHARS..whole).contains(&given.len()) && given.bytes().all(is_hex)
}

fn collect(items: &[Value], id: &str, given: &str, found: &mut Vec<String>) -> Result<()> {
    for item in items {
        let id = text_at(item, id)?;
        if id.starts_with(given) {
            found.push(id.to_owned());
        }
    }
    Ok(())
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
