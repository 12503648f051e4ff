//! `/containers/{name}/history`: what each transaction made of one row.

use std::ops::RangeInclusive;
use std::sync::Arc;

use axum::extract::State;
use bytes::Bytes;
use dgt_api_types::{List, RowChange, RowChangeList, U64};
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::Address;
use ledger_types::receipt::Receipt;
use txfamilies::container::{ContainerChange, Definition, StoredRow, find_row, row_to_json, row_version};

use super::page::response_bytes;
use super::{limit, records};
use crate::handlers::revisions::{DEFAULT_REVISIONS, MOST_REVISIONS};
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::paging::{Listed, Page};
use crate::http::query::SortOrder;
use crate::reading::committed::{block_at, header_at, missing};
use crate::reading::heights::parse_height;
use crate::reading::scan::damaged;
use crate::reading::shared::ApiContext;

/// A change, and how many later ones its block has. Several pages can share a block.
struct PlacedChange {
    later: usize,
    change: RowChange,
}

impl Listed for PlacedChange {
    fn position(&self) -> String {
        format!("{:#018x}.{}", self.change.block_num.0, self.later)
    }

    fn content_bytes(&self) -> usize {
        self.change.row.iter().flatten().map(|(name, value)| name.len() + response_bytes(value)).sum()
    }
}

/// `GET /containers/{name}/history?key=`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let reader = &shared.api.reader;
            let request = call.query.page(&shared.limits)?.bounded(DEFAULT_REVISIONS, MOST_REVISIONS);
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let order = call.query.order("block_num")?;
            let first = if order == SortOrder::Reversed { (0, usize::MAX) } else { (pin.height, 0) };
            let start = request.start().map_or(Some(first), parse_start);
            let start = start.filter(|it| it.0 <= pin.height).ok_or(ErrorKind::PagingInvalid)?;
            let definition = records::existing(state, call.segment_before_last())?;
            limit::check(&call.scope, &definition)?;
            let address = address_of(&definition, call.query.get("key"))?;
            let row = RowHistory { reader, definition: &definition, address, order };

            let mut next = Some(start.0);
            let heights = std::iter::from_fn(|| {
                let found = match order {
                    SortOrder::Usual => row.last_write(next?),
                    SortOrder::Reversed => row.first_write(next?..=pin.height),
                };
                let step = if order == SortOrder::Reversed { 1 } else { -1 };
                let found = found.transpose()?;
                next = found.as_ref().ok().and_then(|height| height.checked_add_signed(step));
                Some(found)
            });
            let changes = heights.flat_map(|at| {
                let read = at.and_then(|at| row.changes_in(at, (at == start.0).then_some(start.1)));
                let (changes, error) = read.map_or_else(|it| (None, Some(Err(it))), |it| (Some(it), None));
                changes.into_iter().flatten().chain(error)
            });
            let page = Page::collect(changes, &request)?.cut_by(reader.base());
            let List { data, head, link, paging } = page.into_list(&call.percent_encoded(), &request, pin.id);
            let data = data.into_iter().map(|placed| placed.change).collect();
            Ok(envelope::ok(&RowChangeList {
                data,
                head,
                link,
                oldest_state: U64(reader.oldest_state()?),
                paging,
            }))
        })
        .await
}

fn parse_start(text: &str) -> Option<(u64, usize)> {
    let (height, later) = text.split_once('.').unwrap_or((text, "0"));
    Some((parse_height(height)?, later.parse().ok()?))
}

/// Where a lookup of this key reads, whether or not the row exists.
fn address_of(definition: &Definition, key: Option<&str>) -> ApiResult<Address> {
    let key = key.ok_or_else(|| ApiError::with_reason(ErrorKind::RowKeyInvalid, "'key' is required"))?;
    let mut read = Address::ZERO;
    find_row(definition, key, 0, |address| {
        read = address;
        Ok::<_, ApiError>(None)
    })?;
    Ok(read)
}

#[derive(Clone, Copy)]
struct RowHistory<'a> {
    reader: &'a Reader,
    definition: &'a Definition,
    address: Address,
    order: SortOrder,
}

impl RowHistory<'_> {
    /// The highest block up to this height that wrote to the row.
    fn last_write(self, height: u64) -> Result<Option<u64>, ReadError> {
        let Some(revision) = self.reader.revision(&self.address, height)? else { return Ok(None) };
        // The addresses of a dropped container come into use again after 255 drops.
        let is_own = header_at(self.reader, revision.height)?.time_ms >= self.definition.created_ms;
        Ok(is_own.then_some(revision.height))
    }

    /// The lowest of these blocks that wrote to the row. The state only leads backwards, so this is a binary search.
    fn first_write(self, heights: RangeInclusive<u64>) -> Result<Option<u64>, ReadError> {
        let (mut low, mut end, mut first) = (*heights.start(), heights.end() + 1, None);
        while low < end {
            let middle = low.midpoint(end);
            match self.last_write(middle)?.filter(|it| heights.contains(it)) {
                Some(write) => (end, first) = (write, Some(write)),
                None => low = middle + 1,
            }
        }
        Ok(first)
    }

    /// The changes of a block, from the one that has `start` later ones. The state has only the last of them, so they come
    /// from the receipts. A row can be far larger with its names and NULLs, so it gets them only when it is asked for.
    fn changes_in(
        self,
        height: u64,
        start: Option<usize>,
    ) -> Result<impl Iterator<Item = Result<PlacedChange, ReadError>>, ReadError> {
        let Self { reader, definition, address, order } = self;
        let block = block_at(reader, height)?;
        let (block_id, time_ms) = (block.id(), U64(block.header.time_ms));
        let mut transactions = block.batches().flat_map(|batch| &batch.transactions);
        let mut writes = Vec::new();
        let mut exists = !matches!(reader.state(&address, height.saturating_sub(1)), Ok(None));
        reader.for_each_receipt(height, |encoded| {
            let unreadable = || missing(&format_args!("a receipt of block {height}"));
            let receipt = Receipt::decode(Bytes::copy_from_slice(encoded)).map_err(|_| unreadable())?;
            if let Some(write) = receipt.state_changes.iter().find(|it| it.address == address) {
                let transaction =
                    transactions.find(|it| it.id == receipt.transaction).ok_or_else(unreadable)?;
                // Anybody may sweep a row that does not exist, which deletes nothing.
                let is_deletion = |it: &ContainerChange| matches!(it, ContainerChange::Deleted(..));
                if std::mem::replace(&mut exists, write.value.is_some())
                    || exists
                    || ContainerChange::of(transaction, &receipt).map_err(damaged)?.iter().any(is_deletion)
                {
                    writes.push((transaction.id, transaction.signer, write.value.clone()));
                }
            }
            Ok::<_, ReadError>(())
        })?;
        let schema = &definition.schema;
        let mut writes = Vec::from_iter(writes.into_iter().rev().enumerate());
        if order == SortOrder::Reversed {
            writes.reverse();
        }
        let is_before = move |later: usize| {
            start
                .is_some_and(|start| if order == SortOrder::Reversed { later > start } else { later < start })
        };
        Ok(writes.into_iter().skip_while(move |it| is_before(it.0)).map(
            move |(later, (id, signer, value))| {
                let stored = value.as_deref().map(StoredRow::decode).transpose().map_err(damaged)?;
                let names = schema.columns().iter().map(|column| column.name.as_str().to_owned());
                let change = RowChange {
                    block_id,
                    block_num: U64(height),
                    row: stored.map(|it| names.zip(row_to_json(schema, &it.values)).collect()),
                    signer: signer.to_string(),
                    time_ms,
                    transaction_id: id,
                    version: value.as_deref().map(row_version),
                };
                Ok(PlacedChange { later, change })
            },
        ))
    }
}
