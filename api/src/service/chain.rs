//! Blocks, batches, transactions, receipts and events, read by the functions that serve their REST routes. Ids are texts
//! as the client sent them, and fail as they do there.

use std::str::FromStr;

use dgt_api_types::BlockHeader;
use ledger_types::receipt::Receipt;
use ledger_types::{Batch, Block, BlockId, Transaction};

use super::PageChoice;
use super::roots::Roots;
use crate::handlers::{blocks, receipts};
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::paging::Page;
use crate::http::query::{parse_id, parse_ids};
use crate::reading::committed::{block_at, oldest_block};
use crate::reading::deltas::BlockDelta;
use crate::reading::heights::page_of_heights;
use crate::reading::listing::{InBlock, page_of_chain, page_of_ids};
use crate::reading::shapes;
use crate::reading::shared::{ApiContext, Pin};

/// The committed chain. Its methods block.
pub struct Chain<'a> {
    pub(super) shared: &'a ApiContext,
    pub(super) roots: &'a Roots,
}

/// How a client names a block.
pub enum BlockKey {
    Height(u64),
    Id(String),
    /// The id of a batch in it.
    Batch(String),
    /// The id of a transaction in it.
    Transaction(String),
}

pub struct ListRequest {
    /// The id of the newest block to consider.
    pub head: Option<String>,
    /// The items wanted, or none for all.
    pub ids: Vec<String>,
    pub page: PageChoice,
}

pub struct ChainPage<T> {
    pub head: BlockId,
    pub items: Vec<T>,
    /// The position of the page and its limit. Empty and 0 if the list is empty or not paged.
    pub start: String,
    pub limit: usize,
    pub next: Option<String>,
}

impl<T> ChainPage<T> {
    fn of(page: Page<T>, pin: Pin) -> Self {
        let (start, limit) = (page.start.clone(), page.limit);
        let (items, next) = page.into_parts();
        Self { head: pin.id, items, start, limit, next }
    }
}

impl Chain<'_> {
    pub fn blocks(&self, list: &ListRequest) -> Result<ChainPage<Block>, ApiError> {
        let (reader, request) = (&self.shared.api.reader, list.page.request(&self.shared.limits));
        let (ids, pin) = (self.ids(&list.ids)?, self.pin(list)?);
        let page = if ids.is_empty() {
            let read = |height| block_at(reader, height);
            page_of_heights(reader, oldest_block(reader), pin, list.page.order(), &request, read)?
        } else {
            blocks::blocks_of_ids(self.shared, &ids, pin, &request)?
        };
        Ok(ChainPage::of(page, pin))
    }

    pub fn batches(&self, list: &ListRequest) -> Result<ChainPage<Batch>, ApiError> {
        self.contents(list)
    }

    pub fn transactions(&self, list: &ListRequest) -> Result<ChainPage<Transaction>, ApiError> {
        self.contents(list)
    }

    fn contents<T: InBlock>(&self, list: &ListRequest) -> ApiResult<ChainPage<T>> {
        let (reader, request) = (&self.shared.api.reader, list.page.request(&self.shared.limits));
        let (ids, pin) = (self.ids::<T::Id>(&list.ids)?, self.pin(list)?);
        let page = if ids.is_empty() {
            page_of_chain::<T>(reader, pin, list.page.order(), &request, None)?
        } else {
            page_of_ids::<T>(reader, &ids, pin, list.page.order(), &request, None)?
        };
        Ok(ChainPage::of(page, pin))
    }

    pub fn block(&self, key: &BlockKey) -> Result<Block, ApiError> {
        let reader = &self.shared.api.reader;
        let height = match key {
            BlockKey::Height(height) => Some(*height),
            BlockKey::Id(id) => reader.height_of(&parse_id(id)?)?,
            BlockKey::Batch(id) => Batch::height_of(reader, &parse_id(id)?)?,
            BlockKey::Transaction(id) => Transaction::height_of(reader, &parse_id(id)?)?,
        };
        let height = height.ok_or(ErrorKind::BlockNotFound)?;
        Ok(reader.block(height)?.ok_or(ErrorKind::BlockNotFound)?)
    }

    /// A block's header in Sawtooth's form, to be shown to a client. Its state root can be found from then on.
    pub fn show_header(&self, block: &Block) -> Result<BlockHeader, ApiError> {
        self.roots.note(block.header.state_root, block.header.height);
        let epoch = self.shared.api.description.epochs.get(block.header.epoch)?;
        shapes::block_header(block, &epoch.topology)
    }

    pub fn batch(&self, id: &str) -> Result<Batch, ApiError> {
        Ok(self.shared.api.reader.batch(&parse_id(id)?)?.ok_or(ErrorKind::BatchNotFound)?)
    }

    pub fn transaction(&self, id: &str) -> Result<Transaction, ApiError> {
        Ok(self.shared.api.reader.transaction(&parse_id(id)?)?.ok_or(ErrorKind::TransactionNotFound)?)
    }

    pub fn receipts(&self, ids: &[String]) -> Result<Vec<Receipt>, ApiError> {
        receipts::receipts(self.shared, &self.ids(ids)?, |receipt| receipt)
    }

    /// What these blocks have done. Each is read only when the iterator reaches it.
    pub fn deltas(
        &self,
        ids: &[String],
    ) -> Result<impl Iterator<Item = Result<BlockDelta, ApiError>>, ApiError> {
        let reader = &self.shared.api.reader;
        Ok(self.ids::<BlockId>(ids)?.into_iter().map(move |id| {
            let height = reader.height_of(&id)?.ok_or(ErrorKind::BlockNotFound)?;
            let delta = BlockDelta::read(reader, height)?;
            self.roots.note(delta.commit().state_root_hash, height);
            Ok(delta)
        }))
    }

    fn ids<T: FromStr>(&self, texts: &[String]) -> ApiResult<Vec<T>> {
        parse_ids(texts.iter().map(String::as_str), &self.shared.limits)
    }

    fn pin(&self, list: &ListRequest) -> ApiResult<Pin> {
        let head = list.head.as_deref().map(|id| id.parse().map_err(|_| ErrorKind::HeadNotFound));
        self.shared.pin(head.transpose()?, ErrorKind::HeadNotFound)
    }
}
