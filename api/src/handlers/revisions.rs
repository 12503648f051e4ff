//! `/state/{address}/history`: the values that an address has had, and the transactions that wrote them.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Base64, List, Revision, RevisionList, U64};
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::{Address, TransactionId};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Listed, Page};
use crate::http::query::SortOrder;
use crate::reading::committed::header_at;
use crate::reading::heights::start_height;
use crate::reading::shared::ApiContext;

pub(super) const DEFAULT_REVISIONS: usize = 20;
/// The maximum number of revisions per page. It is lower than for other lists, because building each revision requires
/// reading all receipts of its block.
pub(super) const MOST_REVISIONS: usize = 100;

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
                let revision = revision_at(reader, &address, next?).transpose()?;
                Some(revision.inspect(|revision| next = revision.block_num.0.checked_sub(1)))
            });
            let List { data, head, link, paging } =
                Page::collect(revisions, &request)?.cut_by(reader.base()).into_list(&call, &request, pin.id);
            Ok(envelope::ok(&RevisionList {
                data,
                head,
                link,
                oldest_state: U64(reader.oldest_state()?),
                paging,
            }))
        })
        .await
}

/// The newest revision at or below `height`.
fn revision_at(reader: &Reader, address: &Address, height: u64) -> Result<Option<Revision>, ReadError> {
    let Some(revision) = reader.revision(address, height)? else { return Ok(None) };
    let header = header_at(reader, revision.height)?;
    Ok(Some(Revision {
        block_id: header.id(),
        block_num: U64(header.height),
        time_ms: U64(header.time_ms),
        transactions: reader.writers(address, header.height)?,
        value: revision.value.map(Base64),
    }))
}

impl Listed for Revision {
    fn position(&self) -> String {
        format!("{:#018x}", self.block_num.0)
    }

    fn content_bytes(&self) -> usize {
        self.transactions.len() * TransactionId::LEN + self.value.as_ref().map_or(0, |value| value.0.len())
    }
}
