//! Reads fields from REST responses.

use anyhow::{Context as _, Result, bail};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use super::output::Cell;

/// The string in `item` at `path`, a JSON pointer such as `/header/signer_public_key`.
pub(super) fn text_at<'a>(item: &'a Value, path: &str) -> Result<&'a str> {
    item.pointer(path).and_then(Value::as_str).with_context(|| format!("the response has no text at {path}"))
}

/// The 64-bit number at a JSON pointer. Responses encode these numbers as strings.
pub(super) fn number_at(item: &Value, path: &str) -> Result<u64> {
    text_at(item, path)?.parse().with_context(|| format!("the response has no number at {path}"))
}

pub(super) fn cell_at(item: &Value, path: &str) -> Result<Cell> {
    Ok(Cell::Text(text_at(item, path)?.to_owned()))
}

pub(super) fn id_at(item: &Value, path: &str) -> Result<Cell> {
    Ok(Cell::Id(text_at(item, path)?.to_owned()))
}

/// Decodes the base64 text at a JSON pointer.
pub(super) fn bytes_at(item: &Value, path: &str) -> Result<Vec<u8>> {
    let text = text_at(item, path)?;
    BASE64_STANDARD.decode(text).with_context(|| format!("the response has invalid base64 at {path}"))
}

/// The length of a list, or 0 if it is missing.
pub(super) fn count_of(item: &Value, name: &str) -> u64 {
    item[name].as_array().map_or(0, |items| items.len() as u64)
}

/// Returns the field `key` of a document or of its header. If `key` is `None`, returns the whole document.
pub(super) fn part(document: &Value, key: Option<&str>) -> Result<Value> {
    let Some(key) = key else { return Ok(document.clone()) };
    match document.get(key).or_else(|| document["header"].get(key)) {
        Some(value) => Ok(value.clone()),
        None => bail!("there is no key {key:?} in the document or its header"),
    }
}
