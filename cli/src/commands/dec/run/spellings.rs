//! Finds the lines whose id is a number that the account has already used in another spelling.
//!
//! A spreadsheet that saves a list again turns `000123` into `123`. The ledger compares bytes, and would pay both. It
//! cannot be searched by number, so the node plans a probe line for each other spelling. No probe is ever signed.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use anyhow::Result;
use dgt::clock::utc;
use dgt_client::api::{LineEffect, LineNote, LineNoteKind, PartState, RunPlan};
use dgt_client::{Wallet as Library, check_transfer_id, new_nonce};
use import::{LineFault, other_spellings};
use txfamilies::dec::{Label, RunLine};

use super::file::{MOST_LINES, RunList};

/// At most one fault for each unpaid line. `plan` is the node's plan for `list`.
pub(super) fn find(library: &Library, list: &RunList, plan: &RunPlan) -> Result<Vec<LineFault>> {
    let Some(rules) = &list.rules else { return Ok(Vec::new()) };
    let is_finished = plan.payable && plan.parts.iter().all(|part| !part.to_sign);
    if is_finished {
        return Ok(Vec::new());
    }
    let own_ids = list.lines.iter().map(|line| &line.tid).collect();
    let mut probes = Probes { list, prefix: &rules.prefix, own_ids, waiting: unpaid_lines(list, plan) };
    let mut faults = BTreeMap::new();
    while let Some((positions, lines)) = probes.next_request() {
        // A plan searches the pending runs only for the lines of new parts, so the probes need an unused run id.
        for note in library.plan_run(&new_nonce()?, &lines)?.notes {
            let Some(&at) = positions.get(note.index) else { continue };
            let is_paid = note.kind == LineNoteKind::Paid;
            let is_used =
                matches!(note.kind, LineNoteKind::Used | LineNoteKind::Pending | LineNoteKind::Void);
            let is_doubtful = is_used && !rules.takes_as_read && !faults.contains_key(&at);
            if is_paid || is_doubtful {
                let message = describe(&list.lines[at].tid, &lines[note.index].tid, &note);
                faults.insert(at, LineFault { line: list.rows[at], message });
            }
        }
    }
    Ok(faults.into_values().collect())
}

fn unpaid_lines(list: &RunList, plan: &RunPlan) -> VecDeque<usize> {
    let paid_parts = plan.parts.iter().filter(|part| part.state == PartState::Paid);
    let mut paid: BTreeSet<usize> = paid_parts.flat_map(|part| &part.lines).copied().collect();
    paid.extend(list.noted(plan, LineEffect::LeftOut).map(|(_, note)| note.index));
    (0..list.lines.len()).filter(|at| !paid.contains(at)).collect()
}

fn describe(id: &Label, other: &Label, note: &LineNote) -> String {
    let date = note.time_ms.map(|time| format!(" at {}", utc(time.0))).unwrap_or_default();
    let earlier_use = match note.kind {
        LineNoteKind::Paid => format!("paid this amount to this payee{date}"),
        LineNoteKind::Pending => "awaits approval".to_owned(),
        LineNoteKind::Void => "was rejected or cancelled".to_owned(),
        _ => format!("was used for another order{date}"),
    };
    let (id, other) = (id.as_str(), other.as_str());
    let mut message = format!(
        "the transfer id {id:?} is the same number as {other:?}, which {earlier_use}. A spreadsheet may have dropped \
         zeros; restore the id, or delete the line"
    );
    if note.kind != LineNoteKind::Paid {
        message += ". If the id is right as it is, add --ids-as-read";
    }
    message
}

/// Builds the probes one request at a time, because a list can have twenty times as many of them as lines.
struct Probes<'a> {
    list: &'a RunList,
    prefix: &'a str,
    own_ids: BTreeSet<&'a Label>,
    /// The positions of the lines that are still to be probed.
    waiting: VecDeque<usize>,
}

impl Probes<'_> {
    /// The probes of one request, and for each of them the position of its line in the list.
    fn next_request(&mut self) -> Option<(Vec<usize>, Vec<RunLine>)> {
        let (mut positions, mut lines, mut ids) = (Vec::new(), Vec::new(), BTreeSet::new());
        for _ in 0..self.waiting.len() {
            let at = self.waiting.pop_front()?;
            let line = &self.list.lines[at];
            let spellings = self.spellings(&line.tid);
            if lines.len() + spellings.len() > MOST_LINES {
                self.waiting.push_front(at);
                break;
            }
            // The lines `7` and `007` share spellings, and a plan does not look up an id that is repeated.
            if spellings.iter().any(|id| ids.contains(id)) {
                self.waiting.push_back(at);
                continue;
            }
            for tid in spellings {
                ids.insert(tid.clone());
                positions.push(at);
                lines.push(RunLine { to: line.to, amount: line.amount, tid });
            }
        }
        if lines.is_empty() { None } else { Some((positions, lines)) }
    }

    fn spellings(&self, id: &Label) -> Vec<Label> {
        let cell = id.as_str().strip_prefix(self.prefix).unwrap_or_default();
        let texts = other_spellings(cell).into_iter().map(|other| format!("{}{other}", self.prefix));
        texts
            .filter_map(|text| check_transfer_id(&text).ok())
            .filter(|id| !self.own_ids.contains(id))
            .collect()
    }
}
