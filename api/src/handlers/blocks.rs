//! `/blocks`: lists and returns blocks.

use std::sync::Arc;

use axum::extract::State;
use ledger_types::receipt::Record;
use ledger_types::{Block, BlockId, Entry};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Listed, Page};
use crate::http::query::PageRequest;
use crate::reading::committed::{block_at, oldest_block};
use crate::reading::heights::page_of_heights;
use crate::reading::shapes;
use crate::reading::shared::{ApiContext, Pin};

/// `GET /blocks`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let head = call.query.head()?;
            let ids = call.query.ids::<BlockId>(&shared.limits)?;
            let pin = shared.pin(head, ErrorKind::HeadNotFound)?;
            let page = match ids {
                Some(ids) => blocks_of_ids(shared, &ids, pin, &request)?,
                None => {
                    let order = call.query.order("block_num")?;
                    let reader = &shared.api.reader;
                    let read = |height| block_at(reader, height);
                    page_of_heights(reader, oldest_block(reader), pin, order, &request, read)?
                }
            };
            page.respond(&call, &request, pin.id, |block| shape(shared, block))
        })
        .await
}

fn shape(shared: &ApiContext, block: Block) -> ApiResult<dgt_api_types::Block> {
    let epoch = shared.api.description.epochs.get(block.header.epoch)?;
    shapes::block(block, &epoch.topology)
}

/// The blocks with these ids, in the order requested. Unknown ids are skipped. As in Sawtooth, the result is not paged.
///
/// # Errors
/// `AnswerTooLarge` if the total size of the blocks exceeds the page size limit.
pub(crate) fn blocks_of_ids(
    shared: &ApiContext,
    ids: &[BlockId],
    pin: Pin,
    request: &PageRequest,
) -> ApiResult<Page<Block>> {
    let mut blocks = Vec::new();
    let mut bytes = 0_usize;
    for id in ids {
        let Some(height) = shared.api.reader.height_of(id)?.filter(|height| *height <= pin.height) else {
            continue;
        };
        let block = block_at(&shared.api.reader, height)?;
        bytes = bytes.saturating_add(block.content_bytes());
        if bytes > request.bytes && !blocks.is_empty() {
            return Err(ErrorKind::AnswerTooLarge.into());
        }
        blocks.push(block);
    }
    Ok(Page::whole(blocks))
}

impl Listed for Block {
    fn position(&self) -> String {
        format!("{:#018x}", self.header.height)
    }

    /// Records are not shown, but the page has them in memory.
    fn content_bytes(&self) -> usize {
        let records = self.entries.iter().filter_map(Entry::record).map(Record::encoded_len);
        self.batches().map(ledger_types::Batch::encoded_len).chain(records).sum()
    }
}

/// `GET /blocks/{id}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let id = call.path_id()?;
    let height = shared.api.reader.height_of(&id)?.ok_or(ErrorKind::BlockNotFound)?;
    let block = block_at(&shared.api.reader, height)?;
    Ok(envelope::unless_known(shape(&shared, block)?, &call, &id))
}
