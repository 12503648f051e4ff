//! Lists of the batches or transactions in all blocks. The newest block comes first, and the items of a block keep
//! their order. Reversing a list also reverses the items within each block.

use std::fmt::Display;
use std::str::FromStr;

use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::{Batch, BatchId, Block, Transaction, TransactionId};

use super::committed::{block_at, missing, oldest_block};
use super::heights::heights;
use super::shapes::batches_in;
use super::shared::Pin;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{ListFilter, Listed, Page};
use crate::http::query::{PageRequest, SortOrder};

/// An item in a block: a batch or a transaction.
pub(crate) trait InBlock: Listed + Sized {
    type Id: Copy + PartialEq + Display + FromStr;

    fn id(&self) -> Self::Id;
    /// The item without a hold on its block. A page counts only its items, but a block's records can be far larger.
    fn detached(self) -> Self;
    /// All items of a block, in order.
    fn all_of(block: Block) -> Vec<Self>;
    /// The height of the block that contains the item.
    fn height_of(reader: &Reader, id: &Self::Id) -> Result<Option<u64>, ReadError>;
    fn find(reader: &Reader, id: &Self::Id) -> Result<Option<Self>, ReadError>;
}

/// Returns one page of a list that covers the chain from above the base up to and including the pinned block.
///
/// # Errors
/// `PagingInvalid` if the page starts at an id that is not in these blocks.
pub(crate) fn page_of_chain<T: InBlock>(
    reader: &Reader,
    pin: Pin,
    order: SortOrder,
    request: &PageRequest,
    filter: Option<&ListFilter<'_, T>>,
) -> ApiResult<Page<T>> {
    let start = match request.start() {
        None => None,
        Some(text) => Some(place_of_start::<T>(reader, pin, text)?),
    };
    let heights = heights(reader, oldest_block(reader), pin, order, start.map(|(_, height)| height))?;
    let items = heights.flat_map(|height| items_at::<T>(reader, height, order));
    let start = start.map(|(id, _)| id);
    let from_start =
        items.skip_while(|item| matches!((item, start), (Ok(item), Some(start)) if item.id() != start));
    Ok(Page::select(from_start.map(|item| item.map(T::detached)), request, filter)?.cut_by(reader.base()))
}

fn place_of_start<T: InBlock>(reader: &Reader, pin: Pin, text: &str) -> ApiResult<(T::Id, u64)> {
    let id: T::Id = text.parse().map_err(|_| ErrorKind::PagingInvalid)?;
    let height = T::height_of(reader, &id)?.filter(|height| *height <= pin.height);
    Ok((id, height.ok_or(ErrorKind::PagingInvalid)?))
}

fn items_at<T: InBlock>(reader: &Reader, height: u64, order: SortOrder) -> Vec<Result<T, ReadError>> {
    match block_at(reader, height) {
        Ok(block) => {
            let mut items: Vec<_> = T::all_of(block).into_iter().map(Ok).collect();
            if order == SortOrder::Reversed {
                items.reverse();
            }
            items
        }
        Err(error) => vec![Err(error)],
    }
}

/// A page of the items with these ids, in the order requested. Unknown ids, and items in blocks above the pinned block,
/// are left out.
///
/// # Errors
/// `PagingInvalid` if the page starts at an id that is not in the resulting list. `HistoryNotKept` if an item is at or
/// below the base: to leave it out would deny that it is committed.
pub(crate) fn page_of_ids<T: InBlock>(
    reader: &Reader,
    ids: &[T::Id],
    pin: Pin,
    order: SortOrder,
    request: &PageRequest,
    filter: Option<&ListFilter<'_, T>>,
) -> ApiResult<Page<T>> {
    let mut present = Vec::with_capacity(ids.len());
    for id in ids {
        if T::height_of(reader, id)?.is_some_and(|height| height <= pin.height) {
            present.push(*id);
        }
    }
    if present.is_empty() {
        return Ok(Page::empty());
    }
    if order == SortOrder::Reversed {
        present.reverse();
    }
    let from = match request.start() {
        None => 0,
        Some(start) => {
            present.iter().position(|id| id.to_string() == start).ok_or(ErrorKind::PagingInvalid)?
        }
    };
    let items = present.into_iter().skip(from).map(|id| T::find(reader, &id)?.ok_or_else(|| missing(&id)));
    Ok(Page::select(items.map(|item| item.map(T::detached)), request, filter)?)
}

impl Listed for Batch {
    fn position(&self) -> String {
        self.id.to_string()
    }

    fn content_bytes(&self) -> usize {
        self.encoded_len()
    }
}

impl InBlock for Batch {
    type Id = BatchId;

    fn id(&self) -> BatchId {
        self.id
    }

    fn detached(mut self) -> Self {
        self.detach();
        self
    }

    fn all_of(block: Block) -> Vec<Self> {
        batches_in(block.entries).collect()
    }

    fn height_of(reader: &Reader, id: &BatchId) -> Result<Option<u64>, ReadError> {
        Ok(reader.batch_place(id)?.map(|place| place.height))
    }

    fn find(reader: &Reader, id: &BatchId) -> Result<Option<Self>, ReadError> {
        reader.batch(id)
    }
}

impl Listed for Transaction {
    fn position(&self) -> String {
        self.id.to_string()
    }

    fn content_bytes(&self) -> usize {
        self.header_bytes.len() + self.payload.len()
    }
}

impl InBlock for Transaction {
    type Id = TransactionId;

    fn id(&self) -> TransactionId {
        self.id
    }

    fn detached(mut self) -> Self {
        self.detach();
        self
    }

    fn all_of(block: Block) -> Vec<Self> {
        Batch::all_of(block).into_iter().flat_map(|batch| batch.transactions).collect()
    }

    fn height_of(reader: &Reader, id: &TransactionId) -> Result<Option<u64>, ReadError> {
        Ok(reader.transaction_place(id)?.map(|place| place.batch.height))
    }

    fn find(reader: &Reader, id: &TransactionId) -> Result<Option<Self>, ReadError> {
        reader.transaction(id)
    }
}
