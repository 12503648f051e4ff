//! `/dec/accounts/{account}/run-plan`: checks a list of payments, and splits it into the parts of a run.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use dgt_api_types::{self as shape, LineEffect, LineNoteKind, RunProblemKind, U64, is_unambiguous_id};
use ledger_types::{Hash, Protocol, contract, setting};
use txfamilies::dec::{
    AccountId, Label, LineFault, LineNote, PartState, PlanRequest, PlannedPart, RunLine, RunPlan, RunProblem,
    Violation,
};

use super::records::{coin, parse_account, text, texts};
use super::run::{state_shape, transaction_of};
use crate::body;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::committed::StateAtHeight;
use crate::reading::shared::ApiContext;

/// `POST /dec/accounts/{account}/run-plan`. It only reads, so a node that refuses batches serves it, too.
pub(crate) async fn plan(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let call = Call::of(&parts);
    let account = parse_account(call.segment_before_last())?;
    let body = body::read(&shared, &parts.headers, body).await?;
    shared
        .heavy(move |shared| {
            // The memory that is reserved for the body stays reserved until the plan is made.
            let body = body;
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let request = parse(shared, state, account, &body.bytes)?;
            let plan = RunPlan::of(&state, &request)?;
            Ok(envelope::pinned(plan_shape(state, &request, &plan)?, &call, pin.id))
        })
        .await
}

/// The content type is not needed, so that a plain `curl -d` works.
fn parse(
    shared: &ApiContext,
    state: StateAtHeight<'_>,
    account: AccountId,
    body: &[u8],
) -> ApiResult<PlanRequest> {
    let invalid = |reason: &str| ApiError::echo(ErrorKind::RunPlanInvalid, reason);
    let json = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let shape::RunPlanRequest { id, lines, signer } =
        serde_json::from_slice(json).map_err(|error| invalid(&error.to_string()))?;
    if lines.len() > RunPlan::LINES {
        return Err(invalid(&format!("it has {} lines, but the limit is {}", lines.len(), RunPlan::LINES)));
    }
    let signer = signer.map(|signer| signer.parse()).transpose();
    let protocol = state.reader.state(&setting::address(setting::PROTOCOL), state.height)?;
    let is_newest = state.height == state.reader.head().height;
    Ok(PlanRequest {
        account,
        id: transfer_id(&id).map_err(|fault| invalid(&format!("its id is not valid. {fault}")))?,
        lines: lines.into_iter().map(|line| parse_line(&line)).collect(),
        signer: signer.map_err(|_| invalid("the signer must be an account"))?,
        coin: coin(state)?,
        protocol: Protocol::read(protocol.as_deref()).unwrap_or(Protocol::NEWEST),
        now_ms: state.block_time_ms()?.max(if is_newest { shared.api.status.time_ms() } else { 0 }),
        refused_payees: refused_payees(shared)?,
    })
}

fn parse_line(line: &shape::RunLine) -> Result<RunLine, LineFault> {
    Ok(RunLine {
        to: line.to.parse().map_err(LineFault::Rule)?,
        amount: line.amount.parse().map_err(LineFault::Rule)?,
        tid: transfer_id(&line.id)?,
    })
}

fn transfer_id(text: &str) -> Result<Label, LineFault> {
    let id = text.parse().map_err(LineFault::Rule)?;
    if is_unambiguous_id(text) { Ok(id) } else { Err(LineFault::AmbiguousId) }
}

/// The accounts that the records of dec cannot tell from those of keys.
fn refused_payees(shared: &ApiContext) -> ApiResult<BTreeMap<AccountId, LineFault>> {
    let network = AccountId::of_text(&shared.api.description.lineage.current().to_string());
    let contracts = shared.api.reader.contracts()?.into_keys();
    let contracts =
        contracts.map(|name| (AccountId::of_key(&contract::signer(&name)), LineFault::ToContract(name)));
    Ok(contracts.chain([(network, LineFault::ToKeyless("the network"))]).collect())
}

fn plan_shape(state: StateAtHeight<'_>, request: &PlanRequest, plan: &RunPlan) -> ApiResult<shape::RunPlan> {
    let problem = |problem| shape::RunProblem { kind: problem_kind(problem), message: problem.to_string() };
    Ok(shape::RunPlan {
        account: request.account.to_string(),
        balance: plan.balance.to_string(),
        block_num: U64(state.height),
        count: plan.parts.iter().map(|part| part.lines.len()).sum(),
        id: text(&request.id),
        needed: plan.needed,
        notes: plan.notes.iter().map(|(index, note)| note_shape(*index, note)).collect(),
        parts: plan.parts.iter().map(part_shape).collect(),
        payable: plan.is_payable(),
        problems: plan.problems.iter().map(problem).collect(),
        remaining: plan.remaining.to_string(),
        time_ms: U64(state.block_time_ms()?),
        total: plan.total.to_string(),
    })
}

fn part_shape(part: &PlannedPart) -> shape::PlannedPart {
    let PlannedPart { found, run, lines, to_sign } = part;
    let summary = run.summary();
    let pending = found.transfer.pending.as_ref().filter(|_| found.state == PartState::Pending);
    let paid = found.transfer.execution.as_ref().filter(|_| found.state == PartState::Paid);
    let approved_by = pending.map(|pending| &pending.approved_by).or(paid.map(|paid| &paid.approved_by));
    let rejections = pending.into_iter().flat_map(|pending| &pending.rejections);
    shape::PlannedPart {
        approved_by: texts(approved_by.into_iter().flatten()),
        count: summary.count,
        digest: Hash(summary.digest).to_string(),
        id: text(&found.transfer.tid),
        lines: lines.clone(),
        part: summary.part,
        parts: summary.parts,
        rejected_by: texts(rejections.map(|rejection| &rejection.owner)),
        state: state_shape(found.state),
        to_sign: *to_sign,
        total: summary.total.to_string(),
        transaction_id: transaction_of(found),
    }
}

fn note_shape(index: usize, note: &LineNote) -> shape::LineNote {
    let (effect, kind) = match note {
        LineNote::Paid(_) => (LineEffect::LeftOut, LineNoteKind::Paid),
        LineNote::NewAccount => (LineEffect::Doubt, LineNoteKind::NewAccount),
        LineNote::Fault(fault) => (LineEffect::Fault, fault_kind(fault)),
    };
    let (transaction_id, time_ms) = note.payment().unzip();
    shape::LineNote {
        effect,
        index,
        kind,
        message: note.to_string(),
        time_ms: time_ms.map(U64),
        transaction_id,
    }
}

fn fault_kind(fault: &LineFault) -> LineNoteKind {
    match fault {
        LineFault::Rule(Violation::InvalidAccount) => LineNoteKind::InvalidAccount,
        LineFault::Rule(Violation::InvalidLabel) | LineFault::AmbiguousId => LineNoteKind::InvalidId,
        LineFault::Rule(Violation::LineRepeated { .. }) => LineNoteKind::Repeated,
        LineFault::Rule(Violation::LineHasRunId { .. }) => LineNoteKind::RunId,
        LineFault::Rule(Violation::LineToPayer) => LineNoteKind::ToPayer,
        LineFault::Rule(Violation::PayeeIsPools) => LineNoteKind::ToKeyless,
        LineFault::Rule(Violation::LinePending { .. }) | LineFault::InPendingRun(_) => LineNoteKind::Pending,
        // The remaining rules of a line are those of an amount.
        LineFault::Rule(_) => LineNoteKind::InvalidAmount,
        LineFault::UsedFor(_) | LineFault::Used => LineNoteKind::Used,
        LineFault::Void => LineNoteKind::Void,
        LineFault::ToContract(_) => LineNoteKind::ToContract,
        LineFault::ToKeyless(_) => LineNoteKind::ToKeyless,
    }
}

fn problem_kind(problem: &RunProblem) -> RunProblemKind {
    match problem {
        RunProblem::Protocol(_) => RunProblemKind::Protocol,
        RunProblem::Empty => RunProblemKind::Empty,
        RunProblem::IdTooLong => RunProblemKind::InvalidId,
        RunProblem::Void { .. } => RunProblemKind::Void,
        RunProblem::Used { .. } => RunProblemKind::Used,
        RunProblem::Changed { .. } | RunProblem::PaidOtherLines { .. } => RunProblemKind::Changed,
        RunProblem::Account(Violation::Frozen { .. }) => RunProblemKind::Frozen,
        RunProblem::Account(Violation::SwitchedOff) => RunProblemKind::SwitchedOff,
        RunProblem::Account(Violation::TooSoon { .. }) | RunProblem::SpendPeriod { .. } => {
            RunProblemKind::SpendPeriod
        }
        RunProblem::Account(_) => RunProblemKind::Balance,
        RunProblem::AboveLimit { .. } => RunProblemKind::Limit,
        RunProblem::NotOwner { .. } => RunProblemKind::NotOwner,
        RunProblem::Rejected { .. } => RunProblemKind::Rejected,
        RunProblem::TooManyPending { .. } => RunProblemKind::TooManyPending,
        RunProblem::TooLarge { .. } => RunProblemKind::TooLarge,
    }
}
