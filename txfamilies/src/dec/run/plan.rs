//! Plans a list of payments before anybody signs: which lines are bad or already paid, how the others form parts, and
//! whether the account can pay them. A node runs this for its clients, so they hold no rules.
//!
//! A plan is *stable*. The same list gives the same parts at any later block, so a maker can continue after a crash, and
//! a checker can approve from its own copy of the list:
//!
//! 1. The number of parts is that which any existing part states.
//! 2. A paid part has the lines whose records name its transaction.
//! 3. The unpaid lines go to the other parts in their order. A pending part takes as many as it has, and a new part as
//!    many as fit.
//! 4. Each existing part must then have the digest in its record. Otherwise the list has changed.
//!
//! A plan only advises. The ledger checks every line again, so a stale plan cannot pay an id twice.

use std::collections::BTreeMap;

use ledger_types::{Protocol, Rule, TransactionId};

use super::checks::{LineChecks, PartIds};
use super::findings::{LineFault, LineNote, RunProblem};
use super::parts::{PartState, RunPart, RunParts};
use super::payees::Payees;
use super::{Run, RunLine};
use crate::dec::address::RecordName;
use crate::dec::approvals::{Approver, Board, PENDING_PER_SIGNER};
use crate::dec::command::Order;
use crate::dec::decimal::{Decimal, MAX_UNITS};
use crate::dec::instruction::Instruction;
use crate::dec::names::{AccountId, Label};
use crate::dec::records::{Account, Coin, DecRecord};
use crate::dec::rules::payment_obstacles;
use crate::dec::transfer::{TransferSource, read, record_of};
use crate::dec::transfer_record::{Execution, TransferRecord};
use crate::dec::violation::Violation;

/// A list to plan, and what the node knows beside the records of dec.
#[derive(Clone, Debug)]
pub struct PlanRequest {
    pub account: AccountId,
    pub id: Label,
    /// At most [`RunPlan::LINES`].
    pub lines: Vec<Result<RunLine, LineFault>>,
    /// The owner who will sign, if known.
    pub signer: Option<AccountId>,
    pub coin: Coin,
    pub protocol: Protocol,
    /// The earliest time of the next block. The newest block of an idle chain may be days old.
    pub now_ms: u64,
    /// Payees that no line may have, although the ledger would pay them.
    pub refused_payees: BTreeMap<AccountId, LineFault>,
}

#[derive(Clone, Debug)]
pub struct RunPlan {
    pub balance: Decimal,
    /// How many approvals the account needs.
    pub needed: usize,
    /// By the line's position in the request.
    pub notes: BTreeMap<usize, LineNote>,
    /// If the list has changed, the parts that do not match are missing.
    pub parts: Vec<PlannedPart>,
    pub problems: Vec<RunProblem>,
    pub total: Decimal,
    /// The sum of the parts that are not paid.
    pub remaining: Decimal,
}

#[derive(Clone, Debug)]
pub struct PlannedPart {
    pub found: RunPart,
    pub run: Run,
    /// The positions of its lines in the request.
    pub lines: Vec<usize>,
    /// Whether the plan is payable, and the part still needs the signer's approval.
    pub to_sign: bool,
}

impl PlannedPart {
    fn is_open(&self) -> bool {
        matches!(self.found.state, PartState::New | PartState::Pending)
    }

    fn id(&self) -> Label {
        self.found.transfer.tid.clone()
    }

    fn indexed_lines(&self) -> impl Iterator<Item = (usize, &RunLine)> {
        self.lines.iter().copied().zip(self.run.lines().unwrap_or_default())
    }

    /// An owner approves again if the account has come to need no more approvals than the part has.
    fn awaits(&self, signer: Option<AccountId>) -> bool {
        let (Some(pending), Some(signer)) = (&self.found.transfer.pending, signer) else {
            return self.is_open();
        };
        !pending.approved_by.contains(&signer) || pending.tally().is_complete()
    }
}

impl RunPlan {
    /// The most lines of a list.
    pub const LINES: usize = Run::LINES * Run::PARTS as usize;

    pub fn of<S: TransferSource>(source: &S, request: &PlanRequest) -> Result<Self, S::Error> {
        let mut planner = Planner::new(source, request)?;
        let unpaid = planner.check_lines()?;
        planner.split(&unpaid)?;
        planner.check_other_runs()?;
        planner.check_payees()?;
        Ok(planner.finish())
    }

    /// Whether a client may sign its parts.
    pub fn is_payable(&self) -> bool {
        self.problems.is_empty() && !self.notes.values().any(|note| matches!(note, LineNote::Fault(_)))
    }
}

/// A line with its position in the request.
type Indexed<'a> = (usize, &'a RunLine);

struct Planner<'a, S> {
    source: &'a S,
    request: &'a PlanRequest,
    payer: Account,
    owners: Board,
    plan: RunPlan,
}

impl<'a, S: TransferSource> Planner<'a, S> {
    fn new(source: &'a S, request: &'a PlanRequest) -> Result<Self, S::Error> {
        let PlanRequest { account, coin, now_ms, .. } = request;
        let stored = read(source, &RecordName::Account(*account).address(), DecRecord::decode_as::<Account>)?;
        let mut payer = stored.unwrap_or_else(|| Account::new(*account, coin, *now_ms));
        let owners = payer.signers(|| Ok(coin.clone()))?;
        payer.approvals.prune(&owners, *now_ms);
        let old_protocol =
            (!request.protocol.has(Rule::PaymentRuns)).then_some(RunProblem::Protocol(request.protocol));
        let plan = RunPlan {
            balance: payer.amount(payer.balance),
            needed: owners.needed,
            notes: BTreeMap::new(),
            parts: Vec::new(),
            problems: old_protocol
                .into_iter()
                .chain(request.lines.is_empty().then_some(RunProblem::Empty))
                .collect(),
            total: Decimal::default(),
            remaining: Decimal::default(),
        };
        Ok(Self { source, request, payer, owners, plan })
    }

    /// Notes each line that is bad or paid, and returns the others.
    fn check_lines(&mut self) -> Result<Vec<Indexed<'a>>, S::Error> {
        let PlanRequest { account, now_ms, .. } = *self.request;
        let by = Approver { signer: account, transaction: [0; 64], signed_ms: now_ms, now_ms };
        let mut checks = LineChecks::new(&self.payer, &by);
        let mut unpaid = Vec::new();
        for (index, line) in self.request.lines.iter().enumerate() {
            let note = match line {
                Err(fault) => LineNote::Fault(fault.clone()),
                Ok(line) if let Err(violation) = checks.check_payment(line) => {
                    LineNote::Fault(LineFault::Rule(violation))
                }
                Ok(line) => {
                    let record = record_of(self.source, account.into(), &line.tid)?;
                    let record = record.unwrap_or_else(|| TransferRecord::unused(account, line.tid.clone()));
                    match checks.check_unused(&record) {
                        Ok(()) => {
                            unpaid.push((index, line));
                            continue;
                        }
                        Err(Violation::LineUsed { .. }) => note_of_used(line, record),
                        Err(violation) => LineNote::Fault(LineFault::Rule(violation)),
                    }
                }
            };
            self.plan.notes.insert(index, note);
        }
        Ok(unpaid)
    }

    fn split(&mut self, mut unpaid: &[Indexed<'a>]) -> Result<(), S::Error> {
        let PlanRequest { account, id, now_ms, .. } = self.request;
        let finder = RunParts { source: self.source, account: *account, id, now_ms: *now_ms };
        let for_new_list = u8::try_from(unpaid.len().div_ceil(Run::LINES)).unwrap_or(u8::MAX).min(Run::PARTS);
        let parts = finder.count()?.unwrap_or(for_new_list);
        let Ok(part_ids) = PartIds::new(id, parts) else {
            self.plan.problems.push(RunProblem::IdTooLong);
            return Ok(());
        };
        for (index, line) in unpaid {
            if let Err(violation) = part_ids.check(line) {
                self.plan.notes.insert(*index, LineNote::Fault(LineFault::Rule(violation)));
            }
        }
        let found = finder.find(parts)?;
        let closed = found.iter().find_map(|part| match part.state {
            PartState::Void => Some(RunProblem::Void { part_id: part.transfer.tid.clone() }),
            PartState::Used => Some(RunProblem::Used { part_id: part.transfer.tid.clone() }),
            PartState::New | PartState::Pending | PartState::Paid => None,
        });
        let changed = if !found.is_empty() && found.iter().all(|part| part.state == PartState::Paid) {
            RunProblem::PaidOtherLines { id: id.clone() }
        } else {
            RunProblem::Changed { id: id.clone() }
        };
        let mut needed_later: usize = found.iter().map(least_unpaid_lines).sum();
        let mut has_changed = false;
        for part in found {
            let least = least_unpaid_lines(&part);
            needed_later -= least;
            let most = if part.summary().is_some() { least } else { Run::LINES };
            let count = most.min(unpaid.len().saturating_sub(needed_later));
            let lines = match part.transfer.execution.as_ref().filter(|_| part.state == PartState::Paid) {
                Some(execution) => self.paid_by(execution),
                None => unpaid.split_off(..count).unwrap_or_default().to_vec(),
            };
            has_changed |= !self.add_part(part, parts, &lines);
        }
        let changed = (has_changed || !unpaid.is_empty()).then_some(changed);
        self.plan.problems.extend(closed.or(changed));
        Ok(())
    }

    /// The lines that one of the list's own parts has paid.
    fn paid_by(&self, part: &Execution) -> Vec<Indexed<'a>> {
        let is_meant =
            |note: &LineNote| matches!(note, LineNote::Paid(line) if line.transaction == part.transaction);
        let paid = self.plan.notes.iter().filter(|(_, note)| is_meant(note));
        paid.filter_map(|(index, _)| Some((*index, self.request.lines[*index].as_ref().ok()?))).collect()
    }

    /// Returns whether these lines fit what the ledger knows of the part.
    fn add_part(&mut self, found: RunPart, parts: u8, lines: &[Indexed<'_>]) -> bool {
        let run = match Run::new(lines.iter().map(|(_, line)| (*line).clone()).collect(), found.part, parts) {
            Ok(run) if found.summary().is_none_or(|recorded| recorded == run.summary()) => run,
            Err(Violation::InLine { .. }) => {
                self.add_problem(RunProblem::Account(Violation::OutOfRange));
                return true;
            }
            Ok(_) | Err(_) => return false,
        };
        let lines = Vec::from_iter(lines.iter().map(|(index, _)| *index));
        if found.state == PartState::Paid {
            for index in &lines {
                self.plan.notes.remove(index);
            }
        }
        self.plan.parts.push(PlannedPart { found, run, lines, to_sign: false });
        true
    }

    /// The ledger lets two pending runs share an id, and rejects the one that is completed second. A new part avoids
    /// that if the node still has the other run's transaction. Parts that are already pending do not, since each would
    /// block the other.
    fn check_other_runs(&mut self) -> Result<(), S::Error> {
        let new_parts = self.plan.parts.iter().filter(|part| part.found.state == PartState::New);
        let new_lines = new_parts.flat_map(PlannedPart::indexed_lines);
        let indexes = BTreeMap::from_iter(new_lines.map(|(index, line)| (&line.tid, index)));
        if indexes.is_empty() {
            return Ok(());
        }
        for (tid, pending) in &self.payer.approvals.pending {
            let Some(ticket) = self.source.ticket(TransactionId(pending.transaction))? else { continue };
            let is_own = ticket.instruction.run().and_then(|run| run.summary.run_id(tid)).as_ref()
                == Some(&self.request.id);
            let lines = ticket.instruction.run().filter(|_| !is_own).and_then(Run::lines).unwrap_or_default();
            for index in lines.iter().filter_map(|line| indexes.get(&line.tid)) {
                self.plan.notes.insert(*index, LineNote::Fault(LineFault::InPendingRun(tid.clone())));
            }
        }
        Ok(())
    }

    fn check_payees(&mut self) -> Result<(), S::Error> {
        let mut payees = Payees::new(self.source, self.request)?;
        for part in self.plan.parts.iter().filter(|part| part.is_open()) {
            payees.begin_part();
            for (index, line) in part.indexed_lines() {
                if let Some(note) = payees.check(line.to)? {
                    self.plan.notes.entry(index).or_insert(note);
                }
                // Stopping here also bounds the bytes that a plan reads.
                if payees.are_too_large() {
                    self.plan.problems.push(RunProblem::TooLarge { part_id: part.id() });
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    fn finish(mut self) -> RunPlan {
        let sum = |counts: fn(&PlannedPart) -> bool| {
            let parts = self.plan.parts.iter().filter(|part| counts(part));
            parts.map(|part| self.units(part)).fold(0, u64::saturating_add)
        };
        let (total, remaining) = (sum(|_| true), sum(|part| part.found.state != PartState::Paid));
        self.plan.total = self.payer.amount(total);
        self.plan.remaining = self.payer.amount(remaining);
        if self.plan.parts.iter().any(PlannedPart::is_open) {
            for problem in [self.account_problems(remaining), self.signer_problems()].concat() {
                self.add_problem(problem);
            }
        }
        let is_payable = self.plan.is_payable();
        for part in &mut self.plan.parts {
            part.to_sign = is_payable && part.awaits(self.request.signer);
        }
        self.plan
    }

    /// Each part is atomic only by itself, so the balance must cover all of them before the first is paid.
    fn account_problems(&self, remaining: u64) -> Vec<RunProblem> {
        let (payer, now_ms) = (&self.payer, self.request.now_ms);
        let open = || self.plan.parts.iter().filter(|part| part.is_open());
        let frozen = payer.is_frozen.then_some(Violation::Frozen { account: payer.id });
        let of_all = payment_obstacles(payer, remaining, now_ms).filter_map(|obstacle| match obstacle {
            Violation::AboveLimit { .. } => None,
            Violation::BalanceTooLow { .. } if remaining > MAX_UNITS => Some(Violation::OutOfRange),
            other => Some(other),
        });
        let above_limit = open().find(|part| !payer.limits.allow(self.units(part))).map(|part| {
            let limit = payer.amount(payer.limits.limit);
            RunProblem::AboveLimit { part_id: part.id(), total: part.run.summary.total, limit }
        });
        let period = payer.limits.spend_period;
        let too_many_parts = (period > 0 && open().count() > 1).then_some(RunProblem::SpendPeriod { period });
        frozen
            .into_iter()
            .chain(of_all)
            .map(RunProblem::Account)
            .chain(above_limit)
            .chain(too_many_parts)
            .collect()
    }

    fn signer_problems(&self) -> Vec<RunProblem> {
        let Some(signer) = self.request.signer else { return Vec::new() };
        if !self.owners.terms.contains_key(&signer) {
            return vec![RunProblem::NotOwner { signer }];
        }
        let rejected = self.plan.parts.iter().find(|part| {
            let mut rejections = part.found.transfer.pending.iter().flat_map(|pending| &pending.rejections);
            rejections.any(|rejection| rejection.owner == signer)
        });
        let needs = self.plan.parts.iter().filter(|part| part.found.state == PartState::New).count();
        let begun = self.payer.approvals.pending.values().filter(|pending| pending.begun_by == signer);
        let has = PENDING_PER_SIGNER.saturating_sub(begun.count());
        let too_many =
            (self.owners.needed > 1 && needs > has).then_some(RunProblem::TooManyPending { needs, has });
        rejected.map(|part| RunProblem::Rejected { part_id: part.id() }).into_iter().chain(too_many).collect()
    }

    /// A sum that is too large for any account counts as the largest number.
    fn units(&self, part: &PlannedPart) -> u64 {
        part.run.summary.total.units(self.payer.decimals).unwrap_or(u64::MAX)
    }

    fn add_problem(&mut self, problem: RunProblem) {
        if !self.plan.problems.contains(&problem) {
            self.plan.problems.push(problem);
        }
    }
}

/// A part that does not exist yet needs a line, because the other parts have announced it.
fn least_unpaid_lines(part: &RunPart) -> usize {
    if part.state == PartState::Paid { 0 } else { part.summary().map_or(1, |summary| summary.count) }
}

fn note_of_used(line: &RunLine, record: TransferRecord) -> LineNote {
    let is_same = |instruction: &Instruction| matches!(instruction.order(), Some(Order::Pay { to, amount, .. }) if (*to, *amount) == (line.to, line.amount));
    match record.execution {
        Some(execution) if is_same(&execution.instruction) => LineNote::Paid(execution.into()),
        Some(execution) => LineNote::Fault(LineFault::UsedFor(execution.into())),
        None if record.cancellation.is_some() => LineNote::Fault(LineFault::Void),
        None => LineNote::Fault(LineFault::Used),
    }
}
