//! Finds a height that is at least that of every block which was final when it began to look (SPEC 3.19).

use std::collections::BTreeMap;

use ledger_types::ValidatorId;
use ledger_types::certificate::Certificate;

use super::state::Core;
use crate::effect::{Effect, Recipients};
use crate::ignored::Ignored;
use crate::message::Message;

/// The search that the shell has asked for.
#[derive(Debug)]
pub(super) struct Round {
    number: u64,
    /// The lowest view that each validator has answered.
    answers: BTreeMap<ValidatorId, u64>,
    ask_at_ms: u64,
    /// The height, once a quorum of answers is settled.
    found: Option<u64>,
}

impl Core {
    pub(super) fn on_confirm(&mut self, number: u64) {
        let ask_at_ms = self.now.monotonic_ms;
        self.round = Some(Round { number, answers: BTreeMap::new(), ask_at_ms, found: None });
    }

    pub(super) fn on_ask(&mut self, from: ValidatorId, number: u64) -> Result<(), Ignored> {
        let view = self.locked_view().ok_or(Ignored::Unproven)?;
        self.answer(from, Message::Locked { number, view });
        Ok(())
    }

    pub(super) fn on_locked(&mut self, from: ValidatorId, number: u64, view: u64) -> Result<(), Ignored> {
        let round = self.round.as_mut().filter(|round| round.number == number).ok_or(Ignored::Unasked)?;
        round.answers.entry(from).and_modify(|lowest| *lowest = view.min(*lowest)).or_insert(view);
        Ok(())
    }

    /// The highest view that this node may have helped to finalize. `None` if it has lost votes and knows no bound.
    fn locked_view(&self) -> Option<u64> {
        Some(self.safety.locked_up_to(u64::MAX)).filter(|view| *view < u64::MAX)
    }

    pub(super) fn confirm(&mut self) -> bool {
        let Some(mut round) = self.round.take() else { return false };
        let head = self.blocks.head().header.height;
        if round.found.is_none() {
            if round.ask_at_ms <= self.now.monotonic_ms {
                round.ask_at_ms = self.now.monotonic_ms.saturating_add(self.timers.pause_ms(0));
                round.answers.extend(self.locked_view().map(|view| (self.own, view)));
                self.send(Recipients::Others, Message::Ask { number: round.number });
            }
            let settled =
                round.answers.iter().filter(|(_, view)| self.is_answer_settled(**view)).map(|(id, _)| *id);
            let highest = self.finalizations.keys().next_back().map_or(head, |height| head.max(*height));
            round.found = self.committee.quorum().is_met_by(settled).then_some(highest);
        }
        // Only the block itself shows whether another committee may have gone on from it.
        match round.found.filter(|height| *height <= head && !self.is_epoch_over()) {
            Some(height) => self.effects.push(Effect::Confirmed { number: round.number, height }),
            None => self.round = Some(round),
        }
        false
    }

    /// Whether no block can be final in the views up to this one, besides those that this node knows to be.
    fn is_answer_settled(&self, mut view: u64) -> bool {
        // Not the floor: the record of its finalization may be damaged.
        let known =
            self.highest_finalization().map_or(0, Certificate::view).max(self.blocks.head().header.view);
        while view > known {
            let covering = self.views.nullifications().filter(|it| it.nullifies(view));
            let Some(first) = covering.map(Certificate::from_view).min() else { return false };
            view = first.saturating_sub(1);
        }
        true
    }

    pub(super) fn ask_deadline(&self) -> Option<u64> {
        self.round.as_ref().filter(|round| round.found.is_none()).map(|round| round.ask_at_ms)
    }
}
