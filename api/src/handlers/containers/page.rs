//! Builds one page of a list response, within the limits on item count and size.

use dgt_api_types::Row;
use ledger_types::{Address, Hash};
use serde_json::Value;

use crate::http::paging::Page;
use crate::http::query::PageRequest;

/// The maximum number of state values that one request examines.
pub(super) const EXAMINED_VALUES: usize = 10_000;
/// An upper bound on the size of an indented line of JSON that contains a field name and a number.
const LINE_BYTES: usize = 48;

pub(super) struct PageBuilder<'a, T> {
    bounds: &'a PageRequest,
    items: Vec<T>,
    bytes: usize,
}

impl<'a, T> PageBuilder<'a, T> {
    pub(super) fn new(bounds: &'a PageRequest) -> Self {
        Self { bounds, items: Vec::new(), bytes: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.items.len() >= self.bounds.items
    }

    /// Adds an item of this size, or returns false if it belongs on the next page.
    #[must_use]
    pub(super) fn try_add(&mut self, bytes: usize, item: T) -> bool {
        self.bytes += bytes;
        let fits = self.items.is_empty() || (!self.is_full() && self.bytes <= self.bounds.bytes);
        self.items.extend(fits.then_some(item));
        fits
    }

    pub(super) fn finish(self, next: Option<String>) -> Page<T> {
        Page::of(self.items, next, self.bounds)
    }
}

/// An upper bound on an item's size in a response. The stored size is not an upper bound: a row that takes 3 bytes in
/// the state can expand to 999 NULLs.
pub(super) fn response_bytes(item: &Value) -> usize {
    let escaped = |byte| if matches!(byte, ..b' ' | b'"' | b'\\' | 0x7f..) { r"\u0000".len() } else { 1 };
    let content = match item {
        Value::String(text) => text.bytes().map(escaped).sum(),
        Value::Array(items) => items.iter().map(response_bytes).sum(),
        Value::Object(fields) => fields.values().map(response_bytes).sum(),
        _ => 0,
    };
    LINE_BYTES + content
}

/// Like [`response_bytes`]: a line each for the row, its address, its version and its list, and the values.
pub(super) fn row_bytes(row: &Row) -> usize {
    4 * LINE_BYTES + 2 * (Address::LEN + Hash::LEN) + row.values.iter().map(response_bytes).sum::<usize>()
}
