//! Reads a range of rows in key order, a page at a time.
//!
//! In the state, rows are ordered only by the first 8 bytes of their first key column. Rows that share these bytes form
//! a *group*, which is read in full and then sorted. A group that exceeds the scan budget of a request is split, and
//! each piece is sorted separately. The pieces depend only on the state, so any node can serve the next page.

use std::iter::Peekable;
use std::ops::RangeInclusive;

use bytes::Bytes;
use dgt_api_types::Row;
use ledger::reader::ReadError;
use ledger_types::Address;
use txfamilies::container::{Definition, StoredRow, Value};

use super::page::{EXAMINED_VALUES, PageBuilder, row_bytes};
use super::records::row_shape;
use crate::error::{ApiResult, ErrorKind};
use crate::paging::Page;
use crate::private::access::PrivateAccess;
use crate::query::PageRequest;
use crate::scan::{ALL_ADDRESSES, ScannedState, ScannedValue, ascending, damaged, descending};

pub(super) struct RowRange<'a> {
    pub(super) definition: &'a Definition,
    pub(super) access: Option<PrivateAccess<'a>>,
    pub(super) block_time_ms: u64,
    /// The inclusive bounds on the first key column.
    pub(super) from: Option<Value>,
    pub(super) to: Option<Value>,
    pub(super) reverse: bool,
}

impl RowRange<'_> {
    pub(super) fn page(&self, state: ScannedState<'_>, bounds: &PageRequest) -> ApiResult<Page<Row>> {
        let prefix = self.definition.rows_prefix();
        let addresses = self.addresses();
        let (group, row) = bounds.start().map(parse_position).transpose()?.unzip();
        if group.is_some_and(|group| !prefix.covers(&group)) {
            return Err(ErrorKind::PagingInvalid.into());
        }
        let (low, high) = addresses.into_inner();
        if self.reverse {
            let high = group.map_or(high, |group| group.min(high));
            self.fill(descending(state, prefix, low..=high)?, row.flatten(), bounds)
        } else {
            let low = group.map_or(low, |group| group.max(low));
            self.fill(ascending(state, prefix, low..=high), row.flatten(), bounds)
        }
    }

    /// The address range to scan, narrowed to exclude expired rows.
    fn addresses(&self) -> RangeInclusive<Address> {
        let definition = self.definition;
        let unexpired = definition.expiry_limit(self.block_time_ms).map(|limit| Value::Integer(limit + 1));
        let low = self.from.iter().chain(&unexpired).map(|first| definition.first_address(first)).max();
        let high = self.to.as_ref().map(|last| definition.last_address(last));
        low.unwrap_or(*ALL_ADDRESSES.start())..=high.unwrap_or(*ALL_ADDRESSES.end())
    }

    fn fill(
        &self,
        values: impl Iterator<Item = ScannedValue>,
        mut first_row: Option<Address>,
        bounds: &PageRequest,
    ) -> ApiResult<Page<Row>> {
        let mut values = values.peekable();
        let mut page = PageBuilder::new(bounds);
        let mut budget = ScanBudget::FULL;
        while let Some(group) = peek_address(&mut values)? {
            let rows = if page.is_full() { None } else { self.read_group(&mut values, &mut budget)? };
            let Some(rows) = rows else { return Ok(page.finish(Some(group.to_string()))) };
            let skipped =
                first_row.take().map_or(Some(0), |first| rows.iter().position(|row| row.address == first));
            for KeyedRow { address, stored, .. } in &rows[skipped.ok_or(ErrorKind::PagingInvalid)?..] {
                let row = StoredRow::decode(stored).map_err(damaged)?;
                let row = row_shape(self.definition, self.access, *address, &row.values)?;
                if !page.try_add(row_bytes(&row), row) {
                    return Ok(page.finish(Some(format!("{group}-{address}"))));
                }
            }
        }
        Ok(page.finish(None))
    }

    /// Reads the next group of rows and returns those in the range, sorted. Returns `None` if the group exceeds the
    /// remaining budget and is left for the next request.
    fn read_group(
        &self,
        values: &mut Peekable<impl Iterator<Item = ScannedValue>>,
        budget: &mut ScanBudget,
    ) -> Result<Option<Vec<KeyedRow>>, ReadError> {
        let may_split = *budget == ScanBudget::FULL;
        let mut rows = Vec::new();
        let mut group = ALL_ADDRESSES;
        while peek_address(values)?.is_some_and(|address| group.contains(&address)) {
            let Some(Ok((address, stored))) = values.next_if(|_| !budget.is_spent()) else {
                return Ok(may_split.then(|| self.sorted(rows)));
            };
            budget.spend(stored.len());
            let row = StoredRow::decode(&stored).map_err(damaged)?;
            if self.definition.holds(&row, self.block_time_ms) {
                let key = self.definition.schema.key_of(&row.values);
                group = self.definition.first_address(&key[0])..=self.definition.last_address(&key[0]);
                rows.extend(self.contains(&key[0]).then_some(KeyedRow { key, address, stored }));
            } else if group == ALL_ADDRESSES {
                // This row belongs to a dropped container. Treat it as a group of its own, so that it does not count as
                // part of the next group when the budget runs out.
                break;
            }
        }
        Ok(Some(self.sorted(rows)))
    }

    fn contains(&self, first_of_key: &Value) -> bool {
        let value = sort_key(first_of_key);
        self.from.iter().all(|from| sort_key(from) <= value) && self.to.iter().all(|to| value <= sort_key(to))
    }

    fn sorted(&self, mut rows: Vec<KeyedRow>) -> Vec<KeyedRow> {
        rows.sort_unstable_by(|left, right| {
            left.key.iter().map(sort_key).cmp(right.key.iter().map(sort_key))
        });
        if self.reverse {
            rows.reverse();
        }
        rows
    }
}

struct KeyedRow {
    key: Vec<Value>,
    address: Address,
    /// Kept encoded, because decoded values can take 32 times the space.
    stored: Bytes,
}

/// Returns the sort key for a value in a key column. A column's values are either all integers or all strings.
fn sort_key(value: &Value) -> (i64, &str) {
    match value {
        Value::Integer(number) => (*number, ""),
        Value::Text(text) => (0, text),
        _ => (0, ""),
    }
}

/// How many more values and bytes a request may read.
#[derive(PartialEq)]
struct ScanBudget {
    values: usize,
    bytes: usize,
}

impl ScanBudget {
    const FULL: Self = Self { values: EXAMINED_VALUES, bytes: 16 << 20 };

    fn is_spent(&self) -> bool {
        self.values == 0 || self.bytes == 0
    }

    fn spend(&mut self, bytes: usize) {
        self.values -= 1;
        self.bytes = self.bytes.saturating_sub(bytes);
    }
}

/// Parses a paging position, `GROUP` or `GROUP-ROW`. `GROUP` is the address at which a group begins. `ROW` is the
/// address of the next row, if the page resumes inside that group.
fn parse_position(text: &str) -> Result<(Address, Option<Address>), ErrorKind> {
    let parse = |text: &str| text.parse().map_err(|_| ErrorKind::PagingInvalid);
    match text.split_once('-') {
        Some((group, row)) => Ok((parse(group)?, Some(parse(row)?))),
        None => Ok((parse(text)?, None)),
    }
}

fn peek_address(
    values: &mut Peekable<impl Iterator<Item = ScannedValue>>,
) -> Result<Option<Address>, ReadError> {
    match values.peek() {
        Some(Ok((address, _))) => Ok(Some(*address)),
        _ => values.next().transpose().map(|_| None),
    }
}
