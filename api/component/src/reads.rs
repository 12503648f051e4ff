//! Answers the requests that read the chain. Each is read and encoded on a blocking thread.

use std::time::Instant;

use api::ApiLimits;
use api::service::{ApiError, BlockKey, Chain, ChainPage, ClientService, ListRequest};
use dgt_api_types::ErrorKind;
use prost::Message;

use crate::limits::EVENTS_TIME;
use crate::proto::{self, Outcome, events_response, item_response, list_response};
use crate::{events, filters, paging, shapes};

pub(crate) enum Read {
    Blocks(proto::ListRequest),
    Batches(proto::ListRequest),
    Transactions(proto::ListRequest),
    Block(BlockKey),
    Batch(proto::ItemRequest),
    Transaction(proto::ItemRequest),
    Receipts(proto::ReceiptsRequest),
    Events(proto::EventsRequest),
}

/// The status that an answer has for an error, if it has one.
type Refusals = fn(ErrorKind) -> Option<i32>;

impl Read {
    /// The content of the answer.
    pub(crate) async fn answer(self, service: &ClientService) -> Vec<u8> {
        let (name, refusals): (_, Refusals) = match self {
            Self::Blocks(_) => ("block list", list_refusal),
            Self::Batches(_) => ("batch list", list_refusal),
            Self::Transactions(_) => ("transaction list", list_refusal),
            Self::Block(_) => ("block", item_refusal),
            Self::Batch(_) => ("batch", item_refusal),
            Self::Transaction(_) => ("transaction", item_refusal),
            Self::Receipts(_) => ("receipts", item_refusal),
            Self::Events(_) => ("events", events_refusal),
        };
        let limits = service.limits().clone();
        service.read(name, move |chain| self.run(chain, &limits)).await.unwrap_or_else(|error| {
            let status = refusals(error.kind).unwrap_or_else(|| {
                // The answer has no field for the reason.
                api::rationed!(info, request = name, reason = ?error.to_string(), "refused a read");
                Outcome::Refused.into()
            });
            proto::PlainResponse { status }.encode_to_vec()
        })
    }

    fn run(self, chain: &Chain<'_>, limits: &ApiLimits) -> Result<Vec<u8>, ApiError> {
        let list = |request: proto::ListRequest, sort_key: &str| {
            let page = paging::choice(request.paging, &request.sorting, &[sort_key], limits)?;
            let head = Some(request.head_id).filter(|id| !id.is_empty());
            Ok::<_, ApiError>(ListRequest { head, ids: request.ids, page })
        };
        let status = Outcome::Ok.into();
        let item = |item: Vec<u8>| Ok(proto::ItemResponse { status, item: item.into() }.encode_to_vec());
        match self {
            Self::Blocks(request) => {
                page(chain.blocks(&list(request, "block_num")?)?, |block| shapes::block(chain, &block))
            }
            Self::Batches(request) => {
                page(chain.batches(&list(request, "default")?)?, |it| Ok(it.to_proto()))
            }
            Self::Transactions(request) => {
                page(chain.transactions(&list(request, "default")?)?, |it| Ok(shapes::transaction(it)))
            }
            Self::Block(key) => {
                let block = Some(shapes::block(chain, &chain.block(&key)?)?);
                Ok(proto::BlockResponse { status, block }.encode_to_vec())
            }
            Self::Batch(request) => item(chain.batch(&request.id)?.to_proto().encode_to_vec()),
            Self::Transaction(request) => {
                item(shapes::transaction(chain.transaction(&request.id)?).encode_to_vec())
            }
            Self::Receipts(request) => {
                let receipts = chain.receipts(&request.transaction_ids)?.into_iter().map(shapes::receipt);
                Ok(proto::ReceiptsResponse { status, receipts: receipts.collect() }.encode_to_vec())
            }
            Self::Events(request) => Ok(events_of_blocks(chain, request, limits)?.encode_to_vec()),
        }
    }
}

fn page<T, M: Message>(
    page: ChainPage<T>,
    shape: impl Fn(T) -> Result<M, ApiError>,
) -> Result<Vec<u8>, ApiError> {
    use list_response::Status;
    let ChainPage { head, items, start, limit, next } = page;
    let status = if items.is_empty() { Status::NoResource } else { Status::Ok }.into();
    let items = items.into_iter().map(|item| shape(item).map(|message| message.encode_to_vec().into()));
    let items = items.collect::<Result<_, _>>()?;
    let limit = limit.try_into().unwrap_or(i32::MAX);
    let paging = Some(proto::PagePlace { next: next.unwrap_or_default(), start, limit });
    Ok(proto::ListResponse { status, items, head_id: head.to_string(), paging }.encode_to_vec())
}

/// One block is always answered, as it would be to a subscriber.
fn events_of_blocks(
    chain: &Chain<'_>,
    request: proto::EventsRequest,
    limits: &ApiLimits,
) -> Result<proto::EventsResponse, ApiError> {
    let selection = filters::compile(request.subscriptions)
        .map_err(|_reason| ApiError::from(ErrorKind::SubscriptionInvalid))?;
    let (began, mut bytes, mut events) = (Instant::now(), 0_usize, Vec::new());
    for (index, block) in chain.deltas(&request.block_ids)?.enumerate() {
        let selected = events::selected(&block?, &selection);
        bytes =
            bytes.saturating_add(selected.iter().map(|event| size_of_val(event) + event.encoded_len()).sum());
        if index > 0 && (bytes > limits.page_bytes || began.elapsed() > EVENTS_TIME) {
            return Err(ErrorKind::AnswerTooLarge.into());
        }
        events.extend(selected);
    }
    Ok(proto::EventsResponse { status: Outcome::Ok.into(), events })
}

fn list_refusal(kind: ErrorKind) -> Option<i32> {
    use ErrorKind as K;
    use list_response::Status;
    let status = match kind {
        // Clients take `NO_RESOURCE` for an empty list, which would deny that pruned items are committed.
        K::HeadNotFound | K::HistoryNotKept => Status::NoRoot,
        K::PagingInvalid => Status::InvalidPaging,
        K::SortInvalid => Status::InvalidSort,
        K::InvalidResourceId => Status::InvalidId,
        _ => return None,
    };
    Some(status.into())
}

fn item_refusal(kind: ErrorKind) -> Option<i32> {
    use ErrorKind as K;
    use item_response::Status;
    let status = match kind {
        K::BlockNotFound
        | K::BatchNotFound
        | K::TransactionNotFound
        | K::ReceiptNotFound
        | K::HistoryNotKept => Status::NoResource,
        K::InvalidResourceId => Status::InvalidId,
        _ => return None,
    };
    Some(status.into())
}

/// A pruned block is not `UNKNOWN_BLOCK`, which clients take for a fork.
fn events_refusal(kind: ErrorKind) -> Option<i32> {
    use ErrorKind as K;
    use events_response::Status;
    let status = match kind {
        K::SubscriptionInvalid => Status::InvalidFilter,
        K::BlockNotFound | K::InvalidResourceId => Status::UnknownBlock,
        _ => return None,
    };
    Some(status.into())
}
