//! Finds the one step that brings a node closer to voting.
//!
//! `observe` collects a `Situation` from the folder, the running node and a peer. `decide` turns the situation and the
//! operator's answers into a `Step` or a question, without any input or output. `wording` writes the result for the
//! node's deployment.
//!
//! Nothing is stored between runs. Each step instead ends with the next call of `dgt doctor`, which repeats the answers
//! that are still true after the step.

mod answers;
mod decide;
mod deployment;
mod observe;
mod platform;
mod questions;
mod situation;
mod step;
mod wording;

use anyhow::Result;

pub(super) use self::answers::Answer;
pub(super) use self::observe::{Observer, ledger_state};
pub(super) use self::platform::Platform;
pub(super) use self::situation::LedgerState;
pub(super) use self::wording::Next;

use self::answers::Answers;
use self::deployment::Deployment;
use crate::ask;

/// Returns `None` if the node is running and needs nothing. If `may_ask`, a person at a terminal is prompted for each
/// missing answer.
pub(super) fn find(observer: &Observer<'_>, given: &[Answer], may_ask: bool) -> Result<Option<Next>> {
    let mut answers = Answers::of(given);
    loop {
        let situation = observer.observe(&answers)?;
        let decided = decide::decide(&situation, &answers).and_then(|step| {
            let Some(step) = step else { return Ok(None) };
            let deployment = Deployment::of(observer, &situation, &answers)?;
            Ok(Some(Next::of_step(&step, &situation, &answers, &deployment)))
        });
        let topic = match decided {
            Ok(next) => return Ok(next),
            Err(topic) => topic,
        };
        let question = questions::Question::about(topic, &situation);
        let typed =
            if may_ask { ask::question(&question.prompt(), |text| topic.answer(text))? } else { None };
        match typed {
            Some(answer) => answers.set(answer),
            None => return Ok(Some(Next::of_question(question, &answers, observer.platform))),
        }
    }
}
