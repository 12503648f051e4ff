//! Words what `dgt dec reject` has achieved. The command succeeds only if every id is void, or with `--used` sealed.

use std::collections::BTreeSet;
use std::io::Write;

use anyhow::{Result, anyhow};
use dgt_client::Closure;
use serde_json::{Value, json};
use txfamilies::dec::{Label, Transfer, TransferStatus};

use super::lookup::Lookup;
use super::namesakes::has_order;
use super::reject_checks::some_of;
use super::standing::{self, command_line, objections, rejection_lines};
use super::status_fields::status;
use crate::outcome::{Outcome, RefusalCode, Report};
use dgt::clock::utc;

/// How many ids that were not stopped are explained in words. The JSON outcome lists all.
const EXPLAINED: usize = 20;
const NOT_AFFECTED: &str = "A payment under another transfer id or from another account is not affected, and may have been \
     made. The name of a hold, an item or an invoice is not a transfer id";

pub(super) struct Closures<'a> {
    node: Lookup<'a>,
    is_seal: bool,
    /// How many orders the command names. The parts of a run are one order.
    orders: usize,
    /// The ids that had an order before the rejection. The ledger does not keep every rejected order.
    with_order: BTreeSet<Label>,
    /// The void ids under which no order was known.
    only_closed: Vec<Label>,
    /// The worst result so far, with the part that has it.
    worst: Option<(Closure, Transfer)>,
    failures: usize,
    successes: usize,
    lines: Vec<String>,
    documents: Vec<Value>,
}

impl<'a> Closures<'a> {
    pub(super) fn new(node: Lookup<'a>, is_seal: bool, orders: usize, with_order: BTreeSet<Label>) -> Self {
        Self {
            node,
            is_seal,
            orders,
            with_order,
            only_closed: Vec::new(),
            worst: None,
            failures: 0,
            successes: 0,
            lines: Vec::new(),
            documents: Vec::new(),
        }
    }

    pub(super) fn closed(&self) -> usize {
        self.successes
    }

    fn knows_order(&self, transfer: &Transfer) -> bool {
        has_order(transfer) || self.with_order.contains(&transfer.tid)
    }

    pub(super) fn add(&mut self, mut parts: Vec<Transfer>) {
        let (closure, index) = Closure::of_parts(&parts, self.is_seal);
        *if closure.is_success() { &mut self.successes } else { &mut self.failures } += 1;
        if self.orders == 1 || (!closure.is_success() && self.failures <= EXPLAINED) {
            self.lines.push(match &parts[..] {
                [transfer] => self.explain(transfer, closure),
                _ => self.explain_run(&parts, closure),
            });
        }
        if let ([transfer], Closure::Void) = (&parts[..], closure)
            && !self.knows_order(transfer)
        {
            self.only_closed.push(transfer.tid.clone());
        }
        self.documents.extend(parts.iter().map(|part| {
            json!({"transfer_id": part.tid.as_str(), "transfer_status": status(part), "void": part.is_void()})
        }));
        if self.worst.as_ref().is_none_or(|(worst, _)| *worst < closure) {
            self.worst = Some((closure, parts.swap_remove(index)));
        }
    }

    /// Prints the result, or fails with it.
    pub(super) fn print(self, out: &mut dyn Write) -> Result<Report> {
        let Self { orders, failures, mut lines, .. } = self;
        let mut report = Report::default().id_checked();
        let Some((closure, transfer)) = self.worst else { return Ok(report) };
        if self.documents.len() > 1 {
            report = report.with("transfers", self.documents);
        }
        if !self.only_closed.is_empty() {
            report = report.with("without_order", Vec::from_iter(self.only_closed.iter().map(Label::as_str)));
        }
        if orders == 1 {
            report = report.or(standing::report_of(&transfer));
            if closure == Closure::PartlyPaid {
                report = report.with("transfer_status", "incomplete");
            }
        } else if failures == 0 {
            lines.push(format!("all {orders} transfer ids are closed for ever for {}", transfer.payer));
        } else {
            lines.insert(0, format!("{failures} of {orders} transfer ids are not {}:", goal(self.is_seal)));
            lines.extend((failures > EXPLAINED).then(|| format!("and {} more", failures - EXPLAINED)));
        }
        if orders > 1 && !self.only_closed.is_empty() {
            lines.push(format!(
                "no order was known under these ids, so they were only closed: {}\n{NOT_AFFECTED}",
                some_of(&self.only_closed)
            ));
        }
        let text = lines.join("\n");
        if closure.is_success() {
            let (line, remarks) = text.split_once('\n').unwrap_or((&text, ""));
            writeln!(out, "{line}")?;
            return Ok(remarks.lines().fold(report, Report::and));
        }
        let failure = if closure == Closure::Used {
            Report::of(Outcome::Unknown).with_code(RefusalCode::Sealed)
        } else {
            Report::of(Outcome::Incomplete)
        };
        Err(failure.or(report).failing(anyhow!(text)))
    }

    fn explain(&self, transfer: &Transfer, closure: Closure) -> String {
        let Transfer { payer, tid, .. } = transfer;
        let state = match (closure, &transfer.execution, &transfer.pending) {
            (Closure::Void, ..) if !self.knows_order(transfer) => format!(
                "no order was known under the transfer id {tid}, so this only closes the id\n{tid} is void for ever for \
                 {payer}: no order can use it any more\n{NOT_AFFECTED}"
            ),
            (Closure::Void, ..) => {
                let void =
                    format!("{tid} is void for ever for {payer}: its order has not paid, and never will");
                let offer =
                    transfer.offer.iter().map(|opening| standing::explain_offer(transfer, opening, None));
                offer.fold(void, |void, offer| format!("{void}\n{offer}"))
            }
            (Closure::Sealed, ..) => format!("{tid} is sealed for {payer}, and can never pay again"),
            (Closure::Paid, Some(execution), _) => {
                let (time, (done, what)) = (utc(execution.time_ms), standing::describe(transfer, execution));
                let later = if transfer.is_void() { ". A later order with this id was stopped" } else { "" };
                format!("too late to reject: already {done} at {time}: {what}{later}")
            }
            (Closure::Pending, _, Some(pending)) => format!(
                "{}\nthe other owners are still enough to approve the order. To stop it, a further owner runs:\n  {}",
                standing::pending_state(transfer, pending.tally()),
                command_line(self.node, "reject", *payer, tid)
            ),
            (Closure::Used, ..) => standing::explain_unknown_use(transfer),
            _ => {
                format!("{tid} is {} again, so an order can still pay. Repeat this command", status(transfer))
            }
        };
        Vec::from_iter([state].into_iter().chain(rejection_lines(self.node, objections(transfer)))).join("\n")
    }

    fn explain_run(&self, parts: &[Transfer], closure: Closure) -> String {
        let (Transfer { payer, tid, .. }, count) = (&parts[0], parts.len());
        let paid = parts.iter().filter(|part| part.execution.is_some()).count();
        let mut lines = vec![match closure {
            Closure::Void => {
                format!("all {count} parts of the run {tid} are void for ever for {payer}: no part has paid")
            }
            Closure::Sealed => format!("all {count} parts of the run {tid} are closed for ever for {payer}"),
            Closure::Paid => {
                format!("too late to reject: all {count} parts of the run {tid} are already paid")
            }
            Closure::PartlyPaid => format!(
                "too late for {paid} of {count} parts of the run {tid}, which are already paid. The other parts are void \
                 for ever"
            ),
            Closure::Used | Closure::Open | Closure::Pending => format!(
                "the run {tid} is not stopped, and {paid} of its {count} parts are already paid. To stop the pending \
                 parts, a further owner runs:\n  {}",
                command_line(self.node, "reject", *payer, tid)
            ),
        }];
        for part in parts.iter().filter(|_| closure != Closure::Void) {
            lines.push(match (&part.execution, &part.pending) {
                (_, Some(pending)) => standing::pending_state(part, pending.tally()),
                (Some(execution), None) => {
                    let what = standing::executed(part, execution).moved(None).unwrap_or_default();
                    format!("at {}: {what}", utc(execution.time_ms))
                }
                _ if part.status() == TransferStatus::Cancelled => format!("{} is void", part.tid),
                _ => format!("{} is {}", part.tid, status(part)),
            });
        }
        let rejections = parts.iter().map(objections).find(|rejections| !rejections.is_empty());
        lines.extend(rejection_lines(self.node, rejections.unwrap_or_default()));
        lines.join("\n")
    }
}

fn goal(is_seal: bool) -> &'static str {
    if is_seal { "sealed" } else { "void" }
}
