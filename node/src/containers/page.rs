//! Builds one page of a list response, within the limits on item count and size.

use api::{JsonPage, PageBounds};
use serde_json::Value;

/// The maximum number of state values that one request examines.
pub(super) const EXAMINED_VALUES: usize = 10_000;
/// An upper bound on the size of an indented line of JSON that contains a field name and a number.
const LINE_BYTES: usize = 48;

pub(super) struct PageBuilder<'a> {
    bounds: PageBounds<'a>,
    items: Vec<Value>,
    bytes: usize,
}

impl<'a> PageBuilder<'a> {
    pub(super) fn new(bounds: PageBounds<'a>) -> Self {
        Self { bounds, items: Vec::new(), bytes: 0 }
    }

    pub(super) fn is_full(&self) -> bool {
        self.items.len() >= self.bounds.items
    }

    /// Adds the item, or returns false if it belongs on the next page.
    #[must_use]
    pub(super) fn try_add(&mut self, item: Value) -> bool {
        self.bytes += response_bytes(&item);
        let fits = self.items.is_empty() || (!self.is_full() && self.bytes <= self.bounds.bytes);
        self.items.extend(fits.then_some(item));
        fits
    }

    pub(super) fn finish(self, next: Option<String>) -> JsonPage {
        JsonPage { items: self.items, next }
    }
}

/// An upper bound on an item's size in a response. The stored size is not an upper bound: a row that takes 3 bytes in
/// the state can expand to 999 NULLs.
fn response_bytes(item: &Value) -> usize {
    let escaped = |byte| if matches!(byte, ..b' ' | b'"' | b'\\' | 0x7f..) { r"\u0000".len() } else { 1 };
    let content = match item {
        Value::String(text) => text.bytes().map(escaped).sum(),
        Value::Array(items) => items.iter().map(response_bytes).sum(),
        Value::Object(fields) => fields.values().map(response_bytes).sum(),
        _ => 0,
    };
    LINE_BYTES + content
}
