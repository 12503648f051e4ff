//! `/dec/accounts/{account}/verdict`: what the state of a transfer id means for one order, such as a rejected retry.

mod decision;
mod evidence;

use std::sync::Arc;

use axum::extract::{Request, State};
use dgt_api_types::{OrderVerdict, VerdictRequest};
use ledger_types::transfer::{RUN_FAMILY, TRADE_FAMILY};
use txfamilies::dec::{AccountId, Label, Payer, Ticket, Transfer};

use self::decision::{Question, decide};
use super::records::parse_account;
use super::signers;
use super::transfer::transfer_shape;
use crate::body;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::shared::ApiContext;

/// `POST /dec/accounts/{account}/verdict`. It only reads, so a node that refuses batches serves it, too.
pub(crate) async fn ask(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let call = Call::of(&parts);
    let account = parse_account(call.segment_before_last())?;
    let body = body::read(&shared, &parts.headers, body).await?;
    shared
        .heavy(move |shared| {
            // The memory that is reserved for the body stays reserved until the order is compared.
            let body = body;
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let (tid, question) = parse(account, &body.bytes)?;
            let transfer = Transfer::find(&state, account.into(), &tid)?;
            let decision = decide(&question, &transfer, &state)?;
            let verdict = OrderVerdict {
                approved: decision.is_approved,
                call_transaction_id: decision.finding.call,
                reason: decision.finding.reason.map(str::to_owned),
                same_order: decision.is_pending,
                transfer: transfer_shape(shared, state, account, &transfer, signers::deadline())?,
                verdict: decision.finding.verdict,
            };
            Ok(envelope::pinned(verdict, &call, pin.id))
        })
        .await
}

/// The content type is not needed, so that a plain `curl -d` works.
fn parse(account: AccountId, body: &[u8]) -> ApiResult<(Label, Question)> {
    let invalid = |reason: &str| ApiError::echo(ErrorKind::VerdictRequestInvalid, reason);
    let json = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let request: VerdictRequest =
        serde_json::from_slice(json).map_err(|error| invalid(&error.to_string()))?;
    // No two of these families share a verb.
    let decode = |family| Ticket::decode(family, &request.version, &request.payload.0);
    let Some(ticket) = [TRADE_FAMILY, RUN_FAMILY, "dec"].into_iter().find_map(decode) else {
        return Err(invalid("the payload is not valid for this version of dec, dgt_trade or dgt_run"));
    };
    let Some(tid) = ticket.tid.clone() else {
        return Err(invalid("the payload has no transfer id"));
    };
    if ticket.instruction.is_cancel() {
        return Err(invalid("a cancellation has no verdict; read the status of its transfer id"));
    }
    if Payer::of(&ticket.instruction, ticket.by.unwrap_or(account)) != Some(account.into()) {
        return Err(invalid("the payload is not an order of this account"));
    }
    let hold_amount = request.hold_amount.map(|amount| amount.parse()).transpose();
    let question = Question {
        ticket,
        signer: request.signer.parse().map_err(|_| invalid("the signer must be an account"))?,
        lasts_ms: request.lasts_ms.map(|lasts_ms| lasts_ms.0),
        call: request.call,
        hold_amount: hold_amount.map_err(|_| invalid("hold_amount must be an amount, such as 10.25"))?,
        rejection: request.rejection_code,
    };
    Ok((tid, question))
}
