//! `/state/{address}/history`: the values that an address has had, and the transactions that wrote them.

use std::sync::Arc;

use axum::extract::State;
use bytes::Bytes;
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::{Address, BlockId, TransactionId};
use serde::Serialize;

use crate::call::Call;
use crate::committed::header_at;
use crate::error::{ApiResult, ErrorKind};
use crate::heights::start_height;
use crate::paging::{Listed, Page};
use crate::query::SortOrder;
use crate::shapes::Base64;
use crate::shared::ApiContext;

const DEFAULT_REVISIONS: usize = 20;
/// The maximum number of revisions per page. It is lower than for other lists, because building each revision requires
/// reading all receipts of its block.
const MOST_REVISIONS: usize = 100;

/// `GET /state/{address}/history`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let address: Address = call.id_before_last().map_err(|_| ErrorKind::InvalidStateAddress)?;
    let request = call.query.page(&shared.limits)?.bounded(DEFAULT_REVISIONS, MOST_REVISIONS);
    // Revisions can only be traversed from newest to oldest.
    if call.query.order("block_num")? == SortOrder::Reversed {
        return Err(ErrorKind::SortInvalid.into());
    }
    shared
        .heavy(move |shared| {
            let reader = &shared.api.reader;
            let pin = shared.pin(call.query.head()?, ErrorKind::HeadNotFound)?;
            let mut next = Some(start_height(pin, &request)?.unwrap_or(pin.height));
            let revisions = std::iter::from_fn(|| {
                let revision = RevisionShape::at(reader, &address, next?).transpose()?;
                Some(revision.inspect(|revision| next = revision.height.checked_sub(1)))
            });
            let page = Page::collect(revisions, &request)?;
            Ok(page.envelope(page.items(), &call, &request, pin.id).oldest_state(reader.oldest_state()?).ok())
        })
        .await
}

#[derive(Serialize)]
struct RevisionShape {
    block_id: BlockId,
    block_num: String,
    #[serde(skip)]
    height: u64,
    time_ms: String,
    transactions: Vec<TransactionId>,
    value: Option<Base64<Bytes>>,
}

impl RevisionShape {
    /// The newest revision at or below `height`.
    fn at(reader: &Reader, address: &Address, height: u64) -> Result<Option<Self>, ReadError> {
        let Some(revision) = reader.revision(address, height)? else { return Ok(None) };
        let header = header_at(reader, revision.height)?;
        Ok(Some(Self {
            block_id: header.id(),
            block_num: header.height.to_string(),
            height: header.height,
            time_ms: header.time_ms.to_string(),
            transactions: reader.writers(address, header.height)?,
            value: revision.value.map(Base64),
        }))
    }
}

impl Listed for RevisionShape {
    fn position(&self) -> String {
        format!("{:#018x}", self.height)
    }

    fn content_bytes(&self) -> usize {
        self.transactions.len() * TransactionId::LEN + self.value.as_ref().map_or(0, |value| value.0.len())
    }
}
