//! Attacks one mutant until the simulator detects it.

use std::panic::{AssertUnwindSafe, catch_unwind};

use consensus::mutant;

use crate::attack::Attack;
use crate::sim::{self, Outcome, Scenario, Verbosity};
use crate::twins;

/// The symptom of a broken rule. It counts only if the unmutated crate does not show it in the same scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// The oracle reports a violation.
    Violation,
    /// The chain forks, in a scenario that exceeds the fault bounds.
    Fork,
    /// The chain forks and no node halts, in a scenario that exceeds the fault bounds.
    NoHalt,
}

/// How to attack a mutant.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// The attacks, which are tried round-robin.
    pub attacks: &'static [Attack],
    pub sign: Sign,
}

/// How a mutant was detected.
#[derive(Clone, Debug)]
pub struct Kill {
    pub attack: &'static str,
    /// The number of scenarios played, including the one that detected the mutant.
    pub seeds: u64,
    pub seen: String,
}

/// Runs each attack in the plan with up to `seeds` seeds, round-robin, until an attack detects the mutant.
pub fn try_to_kill(name: &'static str, plan: &Plan, seeds: u64) -> Option<Kill> {
    let mut played = 0;
    for seed in 0..seeds {
        for attack in plan.attacks {
            played += 1;
            let seen = sign_of(name, plan.sign, &(attack.draw)(seed));
            if let Some(seen) = seen {
                return Some(Kill { attack: attack.name, seeds: played, seen });
            }
        }
    }
    None
}

/// Runs the first `scenarios` Twins scenarios against a mutant, or against the unmutated crate if `name` is `None`.
pub fn twins_against(name: Option<&'static str>, scenarios: u64) -> twins::Report {
    mutant::set(name);
    let report = twins::run(0..scenarios, 1);
    mutant::set(None);
    report
}

fn sign_of(name: &'static str, sign: Sign, scenario: &Scenario) -> Option<String> {
    let seen = match play(Some(name), scenario) {
        Err(panic) => Some(format!("panicked: {panic}")),
        Ok(broken) => match sign {
            Sign::Violation => broken.violation.map(|it| it.text),
            Sign::Fork => broken.has_forked.then(|| "two histories".into()),
            Sign::NoHalt => {
                (broken.has_forked && broken.halted == 0).then(|| "a fork, but no node halted".into())
            }
        },
    };
    // The symptom counts only if the unmutated crate does not show it in the same scenario.
    let is_told_apart = || {
        play(None, scenario).is_ok_and(|unbroken| match sign {
            Sign::Violation => unbroken.violation.is_none(),
            Sign::Fork => !unbroken.has_forked,
            Sign::NoHalt => unbroken.halted > 0,
        })
    };
    seen.filter(|_| is_told_apart())
}

/// Plays a scenario on this thread, with a mutant or with the unmutated crate.
///
/// # Errors
/// The panic message, if the simulated world panics.
pub fn play(name: Option<&'static str>, scenario: &Scenario) -> Result<Outcome, String> {
    mutant::set(name);
    let outcome = catch_unwind(AssertUnwindSafe(|| sim::run(scenario, Verbosity::Figures)));
    mutant::set(None);
    outcome.map_err(|panic| match panic.downcast::<String>() {
        Ok(text) => *text,
        Err(other) => other.downcast_ref::<&str>().copied().unwrap_or("no panic message").to_owned(),
    })
}
