//! `/dec/accounts/{account}/run`: the status of all parts of a payment run.

use std::sync::Arc;

use axum::extract::State;
use axum::http::Uri;
use dgt_api_types::{self as shape, U64};
use ledger::reader::ReadError;
use ledger_types::TransactionId;
use txfamilies::dec::{
    AccountId, Decimal, Label, PartState, Run, RunPart, RunParts, RunStatus, Transfer, TransferSource as _,
};

use super::records::{parse_account, text};
use super::signers;
use super::transfer::{requested_id, transfer_shape};
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::committed::StateAtHeight;
use crate::reading::shared::ApiContext;

/// `GET /dec/accounts/{account}/run?id=&part=`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, uri: Uri, call: Call) -> ApiResult {
    let account = parse_account(call.segment_before_last())?;
    let id = requested_id(&call, &uri)?;
    let with_lines = call.query.get("part").map(parse_part).transpose()?;
    shared
        .heavy(move |shared| {
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let run = run_shape(shared, state, (account, id), with_lines)?;
            Ok(envelope::pinned(run, &call.percent_encoded(), pin.id))
        })
        .await
}

fn parse_part(text: &str) -> ApiResult<u8> {
    let part = text.parse().ok().filter(|part| (1..=Run::PARTS).contains(part));
    part.ok_or_else(|| {
        ApiError::with_reason(ErrorKind::RunPlanInvalid, "'part' must be a number from 1 to 100")
    })
}

fn run_shape(
    shared: &ApiContext,
    state: StateAtHeight<'_>,
    (account, id): (AccountId, Label),
    with_lines: Option<u8>,
) -> ApiResult<shape::PaymentRun> {
    let named = Transfer::find(&state, account.into(), &id)?;
    let id = named.run().and_then(|run| run.summary().run_id(&id)).unwrap_or(id);
    let finder = RunParts { source: &state, account, id: &id, now_ms: named.time_ms };
    let parts = finder.find(finder.count()?.unwrap_or(0))?;
    let deadline = signers::deadline();
    let part_shape = |part: &RunPart| {
        let transfer = transfer_shape(shared, state, account, &part.transfer, deadline)?;
        Ok(shape::RunPart { part: part.part, state: state_shape(part.state), transfer })
    };
    let listed = parts.iter().find(|part| Some(part.part) == with_lines);
    Ok(shape::PaymentRun {
        account: account.to_string(),
        block_num: U64(state.height),
        count: parts.iter().filter_map(RunPart::summary).map(|summary| summary.count).sum(),
        id: text(&id),
        lines: listed.map(|part| lines_of(state, part)).transpose()?.flatten(),
        paid: sum(parts.iter().filter(|part| part.state == PartState::Paid)),
        parts: parts.iter().map(part_shape).collect::<ApiResult<_>>()?,
        status: match RunStatus::of(&parts) {
            RunStatus::None => shape::RunStatus::None,
            RunStatus::Incomplete => shape::RunStatus::Incomplete,
            RunStatus::Pending => shape::RunStatus::Pending,
            RunStatus::Paid => shape::RunStatus::Paid,
            RunStatus::Void => shape::RunStatus::Void,
        },
        time_ms: U64(named.time_ms),
        total: sum(parts.iter()),
    })
}

/// Each part is within the coin's total, but 100 of them can exceed a `Decimal`. So this adds billionths, which are the
/// smallest unit that a coin can have.
fn sum<'a>(parts: impl Iterator<Item = &'a RunPart>) -> String {
    const ONE: u128 = 1_000_000_000;
    let total: u128 = parts.filter_map(RunPart::summary).map(|summary| summary.total.billionths()).sum();
    let fraction = Decimal::of((total % ONE) as u64, 9).to_string();
    format!("{}{}", total / ONE, fraction.trim_start_matches('0'))
}

/// Only transactions have the lines. `None` if that block was pruned, or the part is neither pending nor paid.
fn lines_of(state: StateAtHeight<'_>, part: &RunPart) -> Result<Option<Vec<shape::RunLine>>, ReadError> {
    let Some(transaction) = transaction_of(part) else { return Ok(None) };
    let ticket = state.ticket(transaction)?;
    let lines = ticket.as_ref().and_then(|ticket| ticket.instruction.run()?.lines());
    Ok(lines.map(|lines| {
        let shapes = lines.iter().map(|line| shape::RunLine {
            amount: line.amount.to_string(),
            id: text(&line.tid),
            to: line.to.to_string(),
        });
        shapes.collect()
    }))
}

/// The transaction with the first approval of a pending part, or with the last of a paid one.
pub(super) fn transaction_of(part: &RunPart) -> Option<TransactionId> {
    let Transfer { pending, execution, .. } = &part.transfer;
    match part.state {
        PartState::Pending => pending.as_ref().map(|pending| pending.transaction),
        PartState::Paid => execution.as_ref().map(|execution| TransactionId(execution.transaction)),
        PartState::New | PartState::Void | PartState::Used => None,
    }
}

pub(super) fn state_shape(state: PartState) -> shape::PartState {
    match state {
        PartState::New => shape::PartState::New,
        PartState::Pending => shape::PartState::Pending,
        PartState::Paid => shape::PartState::Paid,
        PartState::Void => shape::PartState::Void,
        PartState::Used => shape::PartState::Used,
    }
}
