//! `/dec/accounts/{account}/transfer`: what has become of a transfer id.

use std::cmp::Ordering;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Instant;

use axum::extract::State;
use axum::http::Uri;
use bytes::Bytes;
use dgt_api_types::{self as shape, U64};
use ledger::reader::ReadError;
use ledger_types::receipt::{Receipt, StateChange};
use ledger_types::{Address, TransactionId};
use txfamilies::dec::{
    AccountId, Execution, Label, Ticket, Transfer, TransferRecord, TransferSource, TransferStatus, Violation,
};

use super::orders::{is_single_order, order_shape, pending_shape, rejection_shape, run_shape};
use super::records::{damaged, parse_account, text, texts};
use super::signers;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::committed::{StateAtHeight, header_at, oldest_block};
use crate::reading::shared::ApiContext;

/// `GET /dec/accounts/{account}/transfer?id=`. The id is no part of the path, where proxies would rewrite `..` and `/`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, uri: Uri, call: Call) -> ApiResult {
    let account = parse_account(call.segment_before_last())?;
    let tid = requested_id(&call, &uri)?;
    shared
        .heavy(move |shared| {
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let transfer = Transfer::find(&state, account.into(), &tid)?;
            let transfer = transfer_shape(shared, state, account, &transfer, signers::deadline())?;
            Ok(envelope::pinned(transfer, &call.percent_encoded(), pin.id))
        })
        .await
}

pub(super) fn requested_id(call: &Call, uri: &Uri) -> Result<Label, ErrorKind> {
    requested_label(call, uri, "id").ok_or(ErrorKind::TransferIdInvalid)
}

/// The transfer id or the idempotency key in a query parameter.
pub(crate) fn requested_label<T: FromStr>(call: &Call, uri: &Uri, parameter: &str) -> Option<T> {
    let text = call.query.get(parameter).filter(|text| !was_garbled(text, uri.query().unwrap_or_default()));
    text?.parse().ok()
}

/// Whether decoding has replaced bytes that are no UTF-8. A paid id that was sent in Latin-1 would be answered as free.
fn was_garbled(id: &str, raw_query: &str) -> bool {
    const ENCODED_REPLACEMENT: &str = "%EF%BF%BD";
    id.contains(char::REPLACEMENT_CHARACTER) && !raw_query.to_ascii_uppercase().contains(ENCODED_REPLACEMENT)
}

impl TransferSource for StateAtHeight<'_> {
    type Error = ReadError;

    fn height(&self) -> u64 {
        self.height
    }

    fn time_ms(&self) -> Result<u64, ReadError> {
        self.block_time_ms()
    }

    fn state(&self, address: &Address) -> Result<Option<Bytes>, ReadError> {
        self.reader.proven_state(address, self.height)
    }

    fn first_write(
        &self,
        time_ms: u64,
        address: &Address,
        is_wanted: impl Fn(&[u8]) -> bool,
    ) -> Result<Option<Receipt>, ReadError> {
        let Some(height) = height_at(*self, time_ms)? else { return Ok(None) };
        let is_meant = |change: &StateChange| {
            change.address == *address && change.value.as_deref().is_some_and(&is_wanted)
        };
        let mut found = None;
        self.reader.for_each_receipt(height, |encoded| {
            if found.is_none() {
                let receipt = Receipt::decode(Bytes::copy_from_slice(encoded))
                    .map_err(|error| ReadError::damaged("receipt", format!("of block {height}"), error))?;
                found = receipt.state_changes.iter().any(is_meant).then_some(receipt);
            }
            Ok::<(), ReadError>(())
        })?;
        Ok(found)
    }

    fn ticket(&self, id: TransactionId) -> Result<Option<Ticket>, ReadError> {
        let found = match self.reader.transaction(&id) {
            Err(ReadError::Pruned { .. }) => None,
            found => found?,
        };
        Ok(found
            .and_then(|it| Ticket::decode(&it.header.family_name, &it.header.family_version, &it.payload)))
    }

    fn unreadable(&self, violation: Violation) -> ReadError {
        damaged(violation)
    }
}

/// A binary search for the block of exactly this time, among those that the node has. Each is later than its parent.
fn height_at(state: StateAtHeight<'_>, time_ms: u64) -> Result<Option<u64>, ReadError> {
    let mut heights = oldest_block(state.reader)..state.height.saturating_add(1);
    while !heights.is_empty() {
        let middle = heights.start.midpoint(heights.end);
        match header_at(state.reader, middle)?.time_ms.cmp(&time_ms) {
            Ordering::Less => heights.start = middle + 1,
            Ordering::Equal => return Ok(Some(middle)),
            Ordering::Greater => heights.end = middle,
        }
    }
    Ok(None)
}

pub(super) fn transfer_shape(
    shared: &ApiContext,
    state: StateAtHeight<'_>,
    account: AccountId,
    transfer: &Transfer,
    signers_deadline: Instant,
) -> ApiResult<shape::Transfer> {
    let once = transfer.is_used_for_ever();
    let (execution, run_payment) = match &transfer.execution {
        Some(done) if is_single_order(&done.instruction) => (Some(execution_shape(done)), None),
        other => (None, other.as_ref()),
    };
    let signers = signers::of_transfer(shared, state, (account, transfer), signers_deadline)?;
    let pending = transfer.pending.as_ref().map(|pending| pending_shape(state, pending)).transpose()?;
    Ok(shape::Transfer {
        account: account.to_string(),
        address: TransferRecord::address(account, &transfer.tid),
        block_num: U64(transfer.height),
        cancellation: transfer.cancellation.map(|cancellation| shape::Cancellation {
            time_ms: U64(cancellation.time_ms),
            transaction_id: TransactionId(cancellation.transaction),
        }),
        execution,
        free_ms: (transfer.free_ms > 0 && !once).then_some(U64(transfer.free_ms)),
        id: text(&transfer.tid),
        offer: transfer.offer.as_ref().map(execution_shape),
        once,
        pending: pending.map(|pending| shape::PendingOrder { signers: signers.clone(), ..pending }),
        rejected: transfer.rejected.as_ref().filter(|order| is_single_order(order)).map(order_shape),
        rejections: transfer.rejections.iter().map(rejection_shape).collect(),
        run: transfer.run().map(|run| run_shape(run, &transfer.tid, run_payment)),
        signers,
        status: match transfer.status() {
            TransferStatus::Free => shape::TransferStatus::Free,
            TransferStatus::Pending => shape::TransferStatus::Pending,
            TransferStatus::Offered => shape::TransferStatus::Offered,
            TransferStatus::Expired => shape::TransferStatus::Expired,
            TransferStatus::Cancelled => shape::TransferStatus::Cancelled,
            TransferStatus::Done => shape::TransferStatus::Done,
            TransferStatus::Used => shape::TransferStatus::Used,
        },
        time_ms: U64(transfer.time_ms),
    })
}

fn execution_shape(execution: &Execution) -> shape::Execution {
    shape::Execution {
        approved_by: texts(&execution.approved_by),
        order: order_shape(&execution.instruction),
        time_ms: U64(execution.time_ms),
        transaction_id: TransactionId(execution.transaction),
    }
}
