//! Stops a file whose transfer ids other orders have paid, and explains the two ways to continue.
//!
//! The file may overlap an earlier one, or have last month's ids by mistake. Only the user knows which, and the wrong
//! choice pays twice or not at all.

use dgt_client::RunPurpose;
use dgt_client::api::{LineEffect, LineNoteKind, PartState, RunPlan, RunProblemKind};

use super::file::{PREFIX_PLACEHOLDER, RunList};
use crate::output::command_with;

/// After these problems, the run's own id is useless, and the same command fails again.
pub(super) const LASTING: [RunProblemKind; 4] =
    [RunProblemKind::Void, RunProblemKind::Used, RunProblemKind::Changed, RunProblemKind::Rejected];

#[derive(Default)]
pub(super) struct ReusedIds {
    /// How many paid lines stop the command, because `--skip-paid` is missing.
    pub(super) paid: usize,
    /// Whether an id has paid another amount or payee, as in a payroll with a raise.
    has_other_payments: bool,
    is_checker: bool,
}

impl ReusedIds {
    pub(super) fn find(list: &RunList, plan: &RunPlan, purpose: RunPurpose) -> Self {
        let Some(rules) = &list.rules else { return Self::default() };
        let is_checker = purpose == RunPurpose::ApprovePending;
        // The command that began the run has made the choice.
        let is_retry = !is_checker && plan.parts.iter().any(|part| part.state != PartState::New);
        if is_retry || plan.problems.iter().any(|problem| LASTING.contains(&problem.kind)) {
            return Self::default();
        }
        let paid = if rules.skips_paid { 0 } else { list.noted(plan, LineEffect::LeftOut).count() };
        let has_other_payments =
            plan.notes.iter().any(|note| note.kind == LineNoteKind::Used && note.time_ms.is_some());
        Self { paid, has_other_payments, is_checker }
    }

    /// Each command that may come next, below its condition.
    pub(super) fn next_steps(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if self.paid > 0 {
            if self.is_checker {
                lines.push(
                    "if the paid lines are new payments whose ids recur, such as employees' numbers, reject the run. \
                     Its maker must enter the file again, with an --id-prefix that names the period"
                        .to_owned(),
                );
            }
            lines.push(
                "if the paid lines are the same payments again, as when lists overlap or a rejected, partly paid run \
                 is entered under a new id, leave them out:"
                    .to_owned(),
            );
            lines.push(format!("  {}", command_with(&["--skip-paid"])));
        }
        if !self.is_checker && (self.paid > 0 || self.has_other_payments) {
            lines.push(
                "if all lines are new payments whose ids recur, such as employees' numbers, pay every one of them. \
                 Replace PERIOD/ with a prefix that names the period, such as 2027-02/:"
                    .to_owned(),
            );
            lines.push(format!("  {}", command_with(&["--id-prefix", PREFIX_PLACEHOLDER])));
        }
        lines
    }
}
