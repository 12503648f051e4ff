//! Reads a range of rows in key order, a page at a time.
//!
//! In the state, rows are ordered only by the first 8 bytes of their first key column. Rows that share these bytes form
//! a *group*. A small group is read in full and then sorted. A large one is read in the order that [`KeyOrder`] gives.

use std::iter::Peekable;
use std::ops::{Range, RangeInclusive};
use std::time::{Duration, Instant};

use bytes::Bytes;
use dgt_api_types::Row;
use ledger::reader::ReadError;
use ledger_types::Address;
use txfamilies::container::{Definition, StoredRow, Value, row_group};

use super::page::{EXAMINED_VALUES, PageBuilder, row_bytes};
use super::position::{Position, Within};
use super::records::row_shape;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::Page;
use crate::http::query::PageRequest;
use crate::reading::committed::StateAtHeight;
use crate::reading::key_order::{KeyOrder, Keys, sort_key, sort_keys_between};
use crate::reading::private::BodyReader;
use crate::reading::scan::{
    ALL_ADDRESSES, ScannedState, ScannedValue, adjacent, ascending, damaged, descending,
};

/// A larger group gets an index.
const SMALL_GROUP: Budget = Budget { values: 1_000, bytes: 4 << 20 };
/// A group with fewer rows is not worth asking whether it has an index.
const FEW_ROWS: usize = 8;
/// A page ends after this time. On a cold disk its budget could take so long that clients give the request up.
const PAGE_TIME: Duration = Duration::from_secs(3);

type Scan<'a> = Peekable<Box<dyn Iterator<Item = ScannedValue> + 'a>>;

pub(super) enum Progress<T> {
    Done(T),
    /// The page is empty, because the index of its first group is not complete yet.
    Sorting(T),
}

pub(super) struct RowRange<'a> {
    pub(super) state: StateAtHeight<'a>,
    pub(super) order: &'a KeyOrder,
    pub(super) definition: &'a Definition,
    pub(super) access: Option<BodyReader<'a>>,
    pub(super) block_time_ms: u64,
    /// The inclusive bounds on the first key column.
    pub(super) from: Option<Value>,
    pub(super) to: Option<Value>,
    pub(super) reverse: bool,
}

/// A page that is being filled.
struct Filling<'a> {
    page: PageBuilder<'a, Row>,
    /// The sort keys of the rows that may still come.
    keys: Range<Vec<u8>>,
    budget: Budget,
    deadline: Instant,
    /// Whether the current group began at a [`Within::Row`].
    began_at_row: bool,
    is_sorting: bool,
}

impl Filling<'_> {
    /// Counts a value that was read. The time is checked only here, so that every page gets past at least one.
    fn spend(&mut self, bytes: usize) {
        self.budget.spend(bytes);
        if Instant::now() >= self.deadline {
            self.budget.values = 0;
        }
    }
}

impl<'a> RowRange<'a> {
    pub(super) fn page(&self, bounds: &PageRequest) -> ApiResult<Progress<Page<Row>>> {
        let mut filling = Filling {
            page: PageBuilder::new(bounds),
            keys: sort_keys_between(self.from.as_ref(), self.to.as_ref()),
            budget: Budget { values: EXAMINED_VALUES, bytes: 16 << 20 },
            deadline: Instant::now() + PAGE_TIME,
            began_at_row: false,
            is_sorting: false,
        };
        let mut addresses = self.addresses();
        if let Some(Position { group, within }) = bounds.start().map(str::parse).transpose()? {
            if !self.definition.rows_prefix().covers(&group) {
                return Err(ErrorKind::PagingInvalid.into());
            }
            // At another block, the group may begin with other rows. A key says by itself which of them remain.
            let is_by_key = bounds.is_resumable && matches!(within, Within::Key(..));
            addresses = self.onward(&addresses, if is_by_key { self.edge_of(&group) } else { group });
            filling.began_at_row = matches!(within, Within::Row(_));
            match within {
                Within::Start => {}
                Within::Row(row) => self.resume(&mut filling.keys, self.limit_at(&group, &row)?),
                Within::Key(limit, _) => self.resume(&mut filling.keys, limit),
            }
        }
        let mut next = self.fill(&addresses, &mut filling, bounds)?;
        if bounds.is_resumable {
            next = next.map(|position| self.by_key(position, &filling.keys)).transpose()?;
        }
        let next = next.map(|position| position.to_string());
        Ok(match filling.is_sorting && filling.page.is_empty() {
            true => Progress::Sorting(filling.page.finish(next)),
            false => Progress::Done(filling.page.finish(next)),
        })
    }

    /// The address range to scan, narrowed to exclude expired rows.
    fn addresses(&self) -> RangeInclusive<Address> {
        let definition = self.definition;
        let unexpired = definition.expiry_limit(self.block_time_ms).map(|limit| Value::Integer(limit + 1));
        let low = self.from.iter().chain(&unexpired).map(|first| definition.first_address(first)).max();
        let high = self.to.as_ref().map(|last| definition.last_address(last));
        low.unwrap_or(*ALL_ADDRESSES.start())..=high.unwrap_or(*ALL_ADDRESSES.end())
    }

    /// What remains of the addresses from `next` on, in the page's direction.
    fn onward(&self, addresses: &RangeInclusive<Address>, next: Address) -> RangeInclusive<Address> {
        let (low, high) = (*addresses.start(), *addresses.end());
        if self.reverse { low..=high.min(next) } else { low.max(next)..=high }
    }

    /// The address at which a scan in the page's direction enters the group of this row.
    fn edge_of(&self, row: &Address) -> Address {
        let group = row_group(row);
        if self.reverse { *group.end() } else { *group.start() }
    }

    /// The same position in the form that needs no row to exist. `keys` are those that may still come.
    fn by_key(&self, Position { group, within }: Position, keys: &Range<Vec<u8>>) -> ApiResult<Position> {
        let within = match within {
            Within::Start => Within::Key(self.limit_of(keys), 0),
            Within::Row(row) => Within::Key(self.limit_at(&group, &row)?, 0),
            key @ Within::Key(..) => key,
        };
        Ok(Position { group, within })
    }

    /// The limit of the keys at the end where the page begins.
    fn limit_of(&self, keys: &Range<Vec<u8>>) -> Vec<u8> {
        if self.reverse { keys.end.clone() } else { keys.start.clone() }
    }

    /// Narrows the keys at the end where the page begins.
    fn resume(&self, keys: &mut Range<Vec<u8>>, limit: Vec<u8>) {
        match self.reverse {
            false if limit > keys.start => keys.start = limit,
            true if limit < keys.end => keys.end = limit,
            _ => {}
        }
    }

    /// The limit of the keys with which the page begins at this row.
    fn limit_at(&self, group: &Address, row: &Address) -> ApiResult<Vec<u8>> {
        let stored = row_group(group).contains(row).then(|| self.state.reader.state(row, self.state.height));
        let values = stored.transpose()?.flatten().map(|stored| self.values(&stored)).transpose()?.flatten();
        let mut key = sort_key(self.definition, &values.ok_or(ErrorKind::PagingInvalid)?);
        key.extend(self.reverse.then_some(0));
        Ok(key)
    }

    fn scan(&self, addresses: RangeInclusive<Address>) -> Result<Scan<'a>, ReadError> {
        let (state, prefix) = (ScannedState::Pinned(self.state), self.definition.rows_prefix());
        let values: Box<dyn Iterator<Item = ScannedValue> + 'a> = match self.reverse {
            true => Box::new(descending(state, prefix, addresses)?),
            false => Box::new(ascending(state, prefix, addresses)),
        };
        Ok(values.peekable())
    }

    /// Returns where the next page begins.
    fn fill(
        &self,
        addresses: &RangeInclusive<Address>,
        filling: &mut Filling<'_>,
        bounds: &PageRequest,
    ) -> ApiResult<Option<Position>> {
        let mut values = self.scan(addresses.clone())?;
        while let Some(first) = peek_address(&mut values)? {
            let group = row_group(&first);
            let end = if filling.page.is_full() || filling.budget.is_spent() {
                Some(Within::Start)
            } else if let Some(rows) = self.small_group(&mut values, &group, filling)? {
                rows.iter()
                    .find_map(|(_, address, stored)| self.add(filling, *address, stored).transpose())
                    .transpose()?
            } else {
                // A large group is sorted as a whole. To go on from a row inside it would skip or repeat rows.
                if filling.began_at_row || peek_address(&mut self.scan(group.clone())?)? != Some(first) {
                    return Err(ErrorKind::PagingInvalid.into());
                }
                let end = self.large_group(&group, filling, bounds)?;
                let beyond = match self.reverse {
                    true => adjacent(group.start(), u8::overflowing_sub),
                    false => adjacent(group.end(), u8::overflowing_add),
                };
                if let (None, Some(beyond)) = (&end, beyond) {
                    values = self.scan(self.onward(addresses, beyond))?;
                }
                end
            };
            if let Some(within) = end {
                return Ok(Some(Position { group: first, within }));
            }
            filling.began_at_row = false;
        }
        Ok(None)
    }

    /// The group's rows that are in the range, in order and with their sort keys. `None` if the group is large. They stay
    /// encoded, because decoded values can take 32 times the space.
    fn small_group(
        &self,
        values: &mut Scan<'_>,
        group: &RangeInclusive<Address>,
        filling: &mut Filling<'_>,
    ) -> Result<Option<Vec<SortedRow>>, ReadError> {
        let (mut rows, mut left) = (Vec::new(), SMALL_GROUP);
        while peek_address(values)?.is_some_and(|address| group.contains(&address)) {
            let may_skip = SMALL_GROUP.values - left.values == FEW_ROWS && !filling.began_at_row;
            if left.is_spent() || (may_skip && self.order.has(self.definition, group)) {
                return Ok(None);
            }
            let Some((address, stored)) = values.next().transpose()? else { break };
            left.spend(stored.len());
            filling.spend(stored.len());
            let key = self.values(&stored)?.map(|row| sort_key(self.definition, &row));
            rows.extend(key.filter(|key| filling.keys.contains(key)).map(|key| (key, address, stored)));
        }
        rows.sort_unstable();
        if self.reverse {
            rows.reverse();
        }
        Ok(Some(rows))
    }

    /// Returns where the page ends, if it does so within the group.
    fn large_group(
        &self,
        group: &RangeInclusive<Address>,
        filling: &mut Filling<'_>,
        bounds: &PageRequest,
    ) -> ApiResult<Option<Within>> {
        let count = bounds.items.clamp(100, 1_000) + 1;
        let rest = |keys: &Range<Vec<u8>>, work| Ok(Some(Within::Key(self.limit_of(keys), work)));
        loop {
            let wanted = (&filling.keys, self.reverse, count);
            let found = match self.order.keys(self.state, self.definition, group, wanted)? {
                Keys::Found(found) => found,
                Keys::Sorting { work } => {
                    filling.is_sorting = true;
                    return rest(&filling.keys, work);
                }
            };
            let is_last = found.len() < count;
            for (mut key, address) in found {
                // The index also has the keys of other heights.
                let stored = self.state.reader.state(&address, self.state.height)?;
                if stored.as_ref().map(|it| self.add(filling, address, it)).transpose()?.flatten().is_some() {
                    return rest(&filling.keys, 0);
                }
                key.extend((!self.reverse).then_some(0));
                self.resume(&mut filling.keys, key);
                filling.spend(stored.map_or(0, |stored| stored.len()));
                if filling.budget.is_spent() {
                    return rest(&filling.keys, 0);
                }
            }
            if is_last {
                return Ok(None);
            }
        }
    }

    /// Adds a row to the page, or returns that the next page begins with it.
    fn add(&self, filling: &mut Filling<'_>, address: Address, stored: &[u8]) -> ApiResult<Option<Within>> {
        let Some(values) = self.values(stored)? else { return Ok(None) };
        let fits = !filling.page.is_full() && {
            let row = row_shape(self.definition, self.access, (address, stored), &values)?;
            filling.page.try_add(row_bytes(&row), row)
        };
        Ok((!fits).then_some(Within::Row(address)))
    }

    /// `None` if the row has expired, or belongs to a dropped container.
    fn values(&self, stored: &[u8]) -> Result<Option<Vec<Value>>, ReadError> {
        let row = StoredRow::decode(stored).map_err(damaged)?;
        Ok(self.definition.holds(&row, self.block_time_ms).then_some(row.values))
    }
}

type SortedRow = (Vec<u8>, Address, Bytes);

/// How many more values and bytes may be read.
struct Budget {
    values: usize,
    bytes: usize,
}

impl Budget {
    fn is_spent(&self) -> bool {
        self.values == 0 || self.bytes == 0
    }

    fn spend(&mut self, bytes: usize) {
        self.values = self.values.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(bytes);
    }
}

fn peek_address(values: &mut Scan<'_>) -> Result<Option<Address>, ReadError> {
    match values.peek() {
        Some(Ok((address, _))) => Ok(Some(*address)),
        _ => values.next().transpose().map(|_| None),
    }
}
