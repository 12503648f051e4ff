//! How far each part of a run has come. Every failure takes its text from here, so that none contradicts the ledger.

use dgt_client::api::{PartState, PaymentRun};
use dgt_client::{RunStep, RunSteps};
use txfamilies::dec::Label;

use super::wording::counted;
use crate::commands::dec::standing::command_line;
use crate::commands::dec::wallet::Wallet;
use crate::outcome::{Outcome, RefusalCode, Report};
use crate::output::printable;
use crate::parties::names::with_names;

const STATES: [(PartState, &str); 5] = [
    (PartState::Paid, "paid"),
    (PartState::Pending, "pending"),
    (PartState::New, "missing"),
    (PartState::Void, "void"),
    (PartState::Used, "blocked by another use of the id"),
];

pub(super) struct Progress {
    /// By the part's position.
    states: Vec<PartState>,
    /// Each rejecting owner with the reason, once for all parts.
    rejections: Vec<(String, Option<String>)>,
}

impl Progress {
    pub(super) fn of(run: &PaymentRun) -> Self {
        let unpaid =
            run.parts.iter().filter(|part| matches!(part.state, PartState::Pending | PartState::Void));
        let rejections = unpaid.flat_map(|part| &part.transfer.rejections);
        let mut rejections =
            Vec::from_iter(rejections.map(|rejection| (rejection.owner.clone(), rejection.reason.clone())));
        rejections.sort();
        rejections.dedup();
        Self { states: run.parts.iter().map(|part| part.state).collect(), rejections }
    }

    /// What this command has seen of the run, for when the node cannot add to that.
    pub(super) fn of_steps(steps: &RunSteps<'_>) -> Self {
        let state = |step: &RunStep| match step.tally {
            None => PartState::Paid,
            Some(tally) if tally.approvals > 0 => PartState::Pending,
            Some(_) => PartState::New,
        };
        Self { states: steps.steps().iter().map(state).collect(), rejections: Vec::new() }
    }

    fn has(&self, state: PartState) -> bool {
        self.states.contains(&state)
    }

    /// The report of a command that stops at a run in this state.
    pub(super) fn refusal(&self) -> Report {
        let report = if self.is_partly_paid() {
            Report::of(Outcome::Incomplete)
        } else if self.has(PartState::Paid) {
            // The run is paid, but the command cannot show that it has paid this list.
            Report::refused(RefusalCode::NotComparable)
        } else {
            Report::default()
        };
        report.id_checked()
    }

    pub(super) fn is_partly_paid(&self) -> bool {
        self.has(PartState::Paid) && self.states.iter().any(|state| *state != PartState::Paid)
    }

    /// Whether a part can never pay, so that repeating the command is useless.
    pub(super) fn is_stopped(&self) -> bool {
        self.has(PartState::Void) || self.has(PartState::Used)
    }

    /// Whether approvals are all that the unpaid parts lack.
    pub(super) fn awaits_approval(&self) -> bool {
        self.has(PartState::Pending) && !self.has(PartState::New) && !self.is_stopped()
    }

    /// The state of the parts, and what follows from it. Empty if no part exists.
    pub(super) fn lines(&self, wallet: &Wallet<'_>, id: &Label) -> Vec<String> {
        if self.states.iter().all(|state| *state == PartState::New) {
            return Vec::new();
        }
        let mut lines = vec![self.headline(id)];
        for (owner, reason) in &self.rejections {
            let reason = reason.as_ref().map(|reason| format!(": {reason:?}")).unwrap_or_default();
            lines.push(with_names(wallet.node.0, &printable(&format!("rejected by {owner}"))) + &reason);
        }
        if self.is_stopped() && self.has(PartState::Pending) {
            let reject = command_line(wallet.node, "reject", wallet.account().into(), id);
            lines.push("the pending parts can still pay; to stop them, reject the run:".to_owned());
            lines.push(format!("  {reject}"));
        } else if !self.is_stopped() && self.has(PartState::New) {
            lines.push(format!(
                "only {} of {} parts are entered, so the run cannot be completed until its maker runs the same `dgt \
                 dec run` again",
                self.states.iter().filter(|state| **state != PartState::New).count(),
                self.states.len()
            ));
        }
        if self.is_stopped() && self.has(PartState::Paid) {
            lines.push(
                "to pay the other lines, the maker enters the file again with a new --tid and --skip-paid"
                    .to_owned(),
            );
        }
        lines
    }

    /// As in `the run may has 5 parts: 2 paid (1-2), 3 void (3-5)`.
    fn headline(&self, id: &Label) -> String {
        let present = STATES.iter().filter(|(state, _)| self.has(*state));
        if self.states.len() == 1 {
            return format!("the run {id} is {}", String::from_iter(present.map(|(_, word)| *word)));
        }
        let groups = present.map(|(wanted, word)| {
            let numbered = (1..).zip(&self.states).filter(|(_, state)| *state == wanted);
            let numbers = Vec::from_iter(numbered.map(|(number, _)| number));
            format!("{} {word} ({})", numbers.len(), ranges(&numbers))
        });
        format!(
            "the run {id} has {}: {}",
            counted(self.states.len(), "part"),
            Vec::from_iter(groups).join(", ")
        )
    }
}

/// As in `1-3, 7`.
fn ranges(numbers: &[usize]) -> String {
    let range = |range: &[usize]| match range {
        [first, .., last] => format!("{first}-{last}"),
        _ => range[0].to_string(),
    };
    Vec::from_iter(numbers.chunk_by(|one, next| one + 1 == *next).map(range)).join(", ")
}
