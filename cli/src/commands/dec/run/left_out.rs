//! Reports the lines whose ids have already paid. The date and the order show whether a file overlaps another, or has
//! last month's ids by mistake.

use dgt::clock::utc;
use dgt_client::api::{LineEffect, LineNote, RunPlan};
use serde_json::{Value, json};

use super::file::RunList;
use super::wording::{NAMED, counted};
use crate::ask::tell;
use crate::commands::dec::lookup::Lookup;
use crate::commands::dec::outcome::SignedCommand;
use crate::output::printable;

/// The lines that other orders have paid, for the command's JSON.
pub(super) fn entries(list: &RunList, plan: &RunPlan) -> Vec<Value> {
    let entry = |(line, note): (u64, &LineNote)| {
        let id = list.lines[note.index].tid.as_str();
        json!({"id": id, "line": line, "time_ms": note.time_ms, "transaction_id": note.transaction_id})
    };
    list.noted(plan, LineEffect::LeftOut).map(entry).collect()
}

/// Lists the lines that other orders have paid, and returns their [`entries`].
pub(super) fn report(node: Lookup<'_>, list: &RunList, plan: &RunPlan) -> Vec<Value> {
    let left_out = entries(list, plan);
    for text in earlier_payments(node, list, plan) {
        tell(format_args!("left out: {text}"));
    }
    if !left_out.is_empty() {
        let payments = counted(left_out.len(), "payment");
        tell(format_args!("note: leaving out {payments} that other orders have made; -F json lists each"));
    }
    left_out
}

/// One text for each paid line or, if there are many, for each order that has paid some.
pub(super) fn earlier_payments(node: Lookup<'_>, list: &RunList, plan: &RunPlan) -> Vec<String> {
    let paid = Vec::from_iter(list.noted(plan, LineEffect::LeftOut));
    let (mut groups, mut unnamed) = (Vec::<Vec<(u64, &LineNote)>>::new(), 0);
    for &(line, note) in &paid {
        let same_order = groups.iter().position(|group| group[0].1.transaction_id == note.transaction_id);
        match same_order.filter(|_| paid.len() > NAMED) {
            Some(at) => groups[at].push((line, note)),
            None if groups.len() < NAMED => groups.push(vec![(line, note)]),
            None => unnamed += 1,
        }
    }
    let describe = |group: &Vec<(u64, &LineNote)>| {
        let (line, note) = group[0];
        let first = format!("line {line} ({})", list.lines[note.index].tid);
        let lines = match group.len() {
            1 => first,
            count => format!("{first} and {}", counted(count - 1, "later line")),
        };
        let date = note.time_ms.map(|time| format!(" at {}", utc(time.0))).unwrap_or_default();
        printable(&format!("{lines}, paid{date} by {}", paying_order(node, note)))
    };
    let rest = (unnamed > 0).then(|| format!("{}, paid by further orders", counted(unnamed, "more line")));
    groups.iter().map(describe).chain(rest).collect()
}

/// A line's record names only the transaction, which has to do if the node cannot show it.
fn paying_order(node: Lookup<'_>, note: &LineNote) -> String {
    let Some(transaction) = note.transaction_id else { return "another order".to_owned() };
    let Ok(Ok(SignedCommand { ticket, .. })) = SignedCommand::fetch(node, transaction) else {
        return format!("the transaction {transaction}");
    };
    let Some((run, part_id)) = ticket.instruction.run().zip(ticket.tid.as_ref()) else {
        return "a single payment".to_owned();
    };
    let summary = run.summary();
    match summary.run_id(part_id) {
        Some(id) if summary.parts > 1 => format!("part {} of the run {id}", summary.part),
        _ => format!("the run {part_id}"),
    }
}
