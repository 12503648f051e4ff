//! Answers the requests of clients: translates between Sawtooth's messages and [`ClientService`].

use std::time::Duration;

use api::ApiLimits;
use api::service::{ApiError, ClientService};
use bytes::Bytes;
use dgt_api_types::{BatchState, BatchStatus, ErrorKind};
use ledger_types::{BatchId, Hash};

use crate::paging;
use crate::proto::{self, Outcome};

/// How long a status request waits if it names no time.
const USUAL_WAIT: Duration = Duration::from_secs(300);

pub(crate) async fn submit(service: &ClientService, list: Bytes) -> proto::SubmitResponse {
    use ErrorKind as K;
    use proto::submit_response::Status;
    let Err(error) = service.submit(list).await else {
        return proto::SubmitResponse { status: Status::Ok.into() };
    };
    let status = match error.kind {
        K::SubmittedBatchesInvalid | K::NoBatchesSubmitted | K::BadProtobufSubmitted | K::TooManyBatches => {
            // The answer has no field for the reason.
            api::rationed!(info, reason = ?error.to_string(), "a client of the component port has sent invalid batches");
            Status::InvalidBatch
        }
        // This is the only status after which clients try again.
        K::BatchQueueFull | K::ValidatorNotReady => Status::QueueFull,
        _ => Status::InternalError,
    };
    proto::SubmitResponse { status: status.into() }
}

/// A well-formed request for the statuses of batches.
pub(crate) struct StatusQuery {
    pub(crate) ids: Vec<BatchId>,
    pub(crate) wait: Duration,
}

impl StatusQuery {
    pub(crate) fn of(
        request: &proto::BatchStatusRequest,
        limits: &ApiLimits,
    ) -> Result<Self, proto::BatchStatusResponse> {
        use proto::batch_status_response::Status;
        let refusal =
            |status: Status| proto::BatchStatusResponse { status: status.into(), ..Default::default() };
        let ids = match request.batch_ids.len() {
            0 => return Err(refusal(Status::NoResource)),
            count if count > limits.ids => return Err(refusal(Status::InternalError)),
            _ => request.batch_ids.iter().map(|id| id.parse()).collect::<Result<_, _>>(),
        };
        let wait = match (request.wait, request.timeout) {
            (false, _) => Duration::ZERO,
            (true, 0) => USUAL_WAIT,
            (true, seconds) => Duration::from_secs(seconds.into()),
        };
        Ok(Self { ids: ids.map_err(|_| refusal(Status::InvalidId))?, wait })
    }
}

pub(crate) async fn statuses(
    service: &ClientService,
    ids: Vec<BatchId>,
    wait: Duration,
) -> proto::BatchStatusResponse {
    use proto::batch_status_response::Status;
    let (status, found) = match service.statuses(ids, wait).await {
        Ok(found) => (Status::Ok, found),
        Err(_) => (Status::InternalError, Vec::new()),
    };
    let batch_statuses = found.into_iter().map(batch_status).collect();
    proto::BatchStatusResponse { status: status.into(), batch_statuses }
}

fn batch_status(batch: BatchStatus) -> proto::BatchStatus {
    use proto::batch_status::{InvalidTransaction, Status};
    let status = match batch.status {
        BatchState::Committed => Status::Committed,
        BatchState::Invalid => Status::Invalid,
        BatchState::Pending => Status::Pending,
        BatchState::Unknown => Status::Unknown,
    };
    let invalid = batch.invalid_transactions.into_iter();
    let invalid =
        invalid.map(|it| InvalidTransaction { transaction_id: it.id.to_string(), message: it.message });
    proto::BatchStatus {
        batch_id: batch.id.to_string(),
        status: status.into(),
        invalid_transactions: invalid.collect(),
    }
}

/// The height and root of the state that a client names. An empty root names the newest.
async fn named_state(service: &ClientService, root: &str) -> Result<(u64, Hash), ErrorKind> {
    let root = (!root.is_empty()).then(|| root.parse()).transpose().map_err(|_| ErrorKind::StateNotKept)?;
    service.state(root).await.map_err(|error| error.kind)?.ok_or(ErrorKind::StateNotKept)
}

pub(crate) async fn state_get(
    service: &ClientService,
    request: proto::StateGetRequest,
) -> proto::StateGetResponse {
    use proto::state_get_response::Status;
    let answer = async {
        let (height, root) = named_state(service, &request.state_root).await?;
        let address = request.address.parse().map_err(|_| ErrorKind::InvalidStateAddress)?;
        let value = service.value(address, height).await?.ok_or(ErrorKind::StateNotFound)?;
        Ok(proto::StateGetResponse { status: Status::Ok.into(), value, state_root: root.to_string() })
    };
    answer.await.unwrap_or_else(|error: ApiError| {
        let status = match error.kind {
            ErrorKind::StateNotKept => Status::NoRoot,
            ErrorKind::InvalidStateAddress => Status::InvalidAddress,
            ErrorKind::StateNotFound => Status::NoResource,
            _ => Status::InternalError,
        };
        proto::StateGetResponse { status: status.into(), ..Default::default() }
    })
}

pub(crate) async fn state_list(
    service: &ClientService,
    request: proto::StateListRequest,
) -> proto::StateListResponse {
    use proto::state_list_response::Status;
    let answer = async {
        let (height, root) = named_state(service, &request.state_root).await?;
        let prefix = request.address.parse().map_err(|_| ErrorKind::InvalidStateAddress)?;
        let page =
            paging::choice(request.paging, &request.sorting, &["default", "address"], service.limits())?;
        let (values, next) = service.values(prefix, height, &page).await?;
        let entry = |(address, data): (ledger_types::Address, _)| proto::StateEntry {
            address: address.to_string(),
            data,
        };
        let entries: Vec<_> = values.into_iter().map(entry).collect();
        let paging = proto::PagePlace {
            next: next.unwrap_or_default(),
            start: entries.first().map(|first| first.address.clone()).unwrap_or_default(),
            limit: page.items.try_into().unwrap_or(i32::MAX),
        };
        let status = if entries.is_empty() { Status::NoResource } else { Status::Ok }.into();
        Ok(proto::StateListResponse { status, entries, state_root: root.to_string(), paging: Some(paging) })
    };
    answer.await.unwrap_or_else(|error: ApiError| {
        let status = match error.kind {
            ErrorKind::StateNotKept => Status::NoRoot,
            ErrorKind::InvalidStateAddress => Status::InvalidAddress,
            ErrorKind::SortInvalid => Status::InvalidSort,
            ErrorKind::PagingInvalid => Status::InvalidPaging,
            _ => Status::InternalError,
        };
        proto::StateListResponse { status: status.into(), ..Default::default() }
    })
}

pub(crate) async fn peers(service: &ClientService) -> proto::PeersResponse {
    match service.peers().await {
        Ok(peers) => proto::PeersResponse { status: Outcome::Ok.into(), peers },
        Err(_) => proto::PeersResponse { status: Outcome::Refused.into(), peers: Vec::new() },
    }
}

pub(crate) async fn status(service: &ClientService) -> proto::StatusResponse {
    let proto::PeersResponse { status, peers } = peers(service).await;
    let peers = peers.into_iter().map(|endpoint| proto::status_response::Peer { endpoint }).collect();
    proto::StatusResponse { status, peers, endpoint: service.node().description.endpoint.clone() }
}
