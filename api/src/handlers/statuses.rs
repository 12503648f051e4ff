//! `/batch_statuses`: reports the status of batches, optionally waiting until they are decided.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use dgt_api_types::{BatchState, BatchStatus, InvalidTransaction, RejectionCode, U64, WaitingCode};
use ledger::pool::{Delay, DelayCause};
use ledger_types::{BatchId, TransactionId};
use tokio::time::{Instant, timeout_at};

use super::receipts::of_batches;
use crate::body;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::shared::ApiContext;

/// Up to this many ids are looked up directly on the async runtime. Longer lists are looked up on a blocking thread.
const INLINE_IDS: usize = 16;
/// How long to wait for an unknown batch, which may still be in transit from the node it was submitted to.
const ARRIVAL: Duration = Duration::from_secs(3);

/// `GET /batch_statuses?id=&wait=`.
pub(crate) async fn by_query(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let ids = call.query.ids(&shared.limits)?.ok_or(ErrorKind::StatusIdQueryInvalid)?;
    let statuses = asked_by(&shared, &call, ids).await?;
    Ok(envelope::data(statuses, Some(call.link(&[]))))
}

/// `POST /batch_statuses?wait=`.
pub(crate) async fn by_body(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let wrong_type = ErrorKind::StatusWrongContentType;
    let invalid = ErrorKind::StatusBodyInvalid;
    let (call, ids) = body::read_ids(&shared, request, wrong_type, invalid).await?;
    let statuses = asked_by(&shared, &call, ids).await?;
    Ok(envelope::data(statuses, None))
}

async fn asked_by(shared: &Arc<ApiContext>, call: &Call, ids: Vec<BatchId>) -> ApiResult<Vec<BatchStatus>> {
    let mut statuses = verdicts(shared, call, ids, call.query.wait(&shared.limits)).await?;
    if !call.query.asks_for("receipts") {
        // Sawtooth's requests get exactly Sawtooth's fields.
        statuses.iter_mut().filter(|it| !it.is_final).for_each(|status| status.block_num = None);
    }
    Ok(statuses)
}

/// Like [`await_statuses`], with the receipts if the request asks for them.
pub(super) async fn verdicts(
    shared: &Arc<ApiContext>,
    call: &Call,
    ids: Vec<BatchId>,
    wait: Option<Duration>,
) -> ApiResult<Vec<BatchStatus>> {
    let mut statuses = await_statuses(shared, ids, wait, call.hurried()).await?;
    let is_committed = |status: &BatchStatus| status.status == BatchState::Committed;
    let committed = Vec::from_iter(statuses.iter().filter(|it| is_committed(it)).map(|it| it.id));
    if call.query.asks_for("receipts") && !committed.is_empty() {
        // The verdict stands without them, and `/receipts` says why they are missing.
        let receipts = Arc::clone(shared).heavy(move |shared| of_batches(shared, &committed)).await;
        for (status, receipts) in
            statuses.iter_mut().filter(|it| is_committed(it)).zip(receipts.unwrap_or_default())
        {
            status.receipts = Some(receipts);
        }
    }
    Ok(statuses)
}

/// Returns the statuses once no batch is PENDING, when `wait` expires, or when `hurried` ends. An UNKNOWN batch may be
/// in transit from another node or may not exist at all, so it delays the response only briefly.
pub(crate) async fn await_statuses(
    shared: &Arc<ApiContext>,
    ids: Vec<BatchId>,
    wait: Option<Duration>,
    hurried: impl Future<Output = ()>,
) -> ApiResult<Vec<BatchStatus>> {
    let mut hurried = pin!(hurried);
    let mut head = shared.api.head.clone();
    let begun = Instant::now();
    let wait = wait.unwrap_or_default();
    // Mark the head as seen before the lookup, so that a head published during the lookup wakes the request.
    head.mark_unchanged();
    let mut statuses = look_up(shared, ids).await?;
    let mut is_over = false;
    loop {
        let any = |wanted| statuses.iter().any(|status| status.status == wanted);
        let patience = match (any(BatchState::Pending), any(BatchState::Unknown)) {
            (true, _) => wait,
            (false, true) => wait.min(ARRIVAL),
            (false, false) => return Ok(statuses),
        };
        if is_over || begun.elapsed() >= patience {
            return Ok(statuses);
        }
        // Wait for a new head, because statuses change only with the head. After a timeout, read the statuses one last
        // time. An error from `changed` means that the node is stopping and will publish no more heads.
        is_over = tokio::select! {
            changed = timeout_at(begun + patience, head.changed()) => matches!(changed, Ok(Err(_))),
            () = &mut hurried => true,
        };
        head.mark_unchanged();
        let open = |status: &&mut BatchStatus| status.status != BatchState::Committed && !status.is_final;
        let ids = statuses.iter_mut().filter(open).map(|status| status.id).collect();
        let found = look_up(shared, ids).await?;
        statuses.iter_mut().filter(open).zip(found).for_each(|(status, found)| *status = found);
    }
}

async fn look_up(shared: &Arc<ApiContext>, ids: Vec<BatchId>) -> ApiResult<Vec<BatchStatus>> {
    let are_few = ids.len() <= INLINE_IDS;
    let all = move |shared: &ApiContext| ids.iter().map(|id| status_of(shared, id)).collect();
    if are_few { all(shared) } else { Arc::clone(shared).heavy(all).await }
}

/// Looks up the status of a batch. A commit or a new submission takes precedence over an earlier rejection.
///
/// `is_pending` must be called before the ledger lookup. A batch stays pending until its block is readable, so this
/// order cannot miss a batch that is decided between the two calls.
fn status_of(shared: &ApiContext, id: &BatchId) -> ApiResult<BatchStatus> {
    let api = &shared.api;
    let is_pending = api.intake.is_pending(id);
    let status = |status, height: Option<u64>| BatchStatus {
        block_num: height.map(U64),
        is_final: false,
        id: *id,
        invalid_transactions: Vec::new(),
        reason: None,
        receipts: None,
        rejection_code: None,
        status,
        waiting_code: None,
    };
    let undecided = |state| {
        let delay = api.intake.delay(id).map(|Delay { cause, text }| (text, waiting_code(cause)));
        let (reason, waiting_code) = delay.unzip();
        BatchStatus { reason, waiting_code, ..status(state, None) }
    };
    if let Some(place) = api.reader.batch_place(id)? {
        return Ok(status(BatchState::Committed, Some(place.height)));
    }
    if is_pending {
        return Ok(undecided(BatchState::Pending));
    }
    let (rejection, final_height) = (api.reader.rejection(id)?, api.reader.final_rejection_height(id)?);
    let (code, culprit) = match (rejection, final_height) {
        (Some(rejection), _) => (
            RejectionCode::of(rejection.reason, &rejection.message),
            InvalidTransaction { id: rejection.transaction, message: rejection.message },
        ),
        (None, Some(height)) => {
            let message = format!("The reason is in block {height}, which this node no longer has");
            (RejectionCode::ReasonNotKept, InvalidTransaction { id: TransactionId::ZERO, message })
        }
        (None, None) => return Ok(undecided(BatchState::Unknown)),
    };
    Ok(BatchStatus {
        is_final: final_height.is_some(),
        invalid_transactions: vec![culprit],
        rejection_code: Some(code),
        ..status(BatchState::Invalid, final_height)
    })
}

fn waiting_code(cause: DelayCause) -> WaitingCode {
    match cause {
        DelayCause::Unsent => WaitingCode::Unsent,
        DelayCause::Dependency => WaitingCode::Dependency,
        DelayCause::QueueFull => WaitingCode::QueueFull,
        DelayCause::Processor => WaitingCode::Processor,
        DelayCause::Slow => WaitingCode::Slow,
        DelayCause::Turn => WaitingCode::Turn,
        DelayCause::Dropped => WaitingCode::Dropped,
    }
}
