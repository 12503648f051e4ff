//! Checks that the simulator detects every mutant of the consensus crate, and reports nothing for the unmutated crate.
//!
//! `DGT_MUTANTS=text` tries only the mutants whose name contains `text`. `DGT_MUTANT_SEEDS=n` limits each attack to `n`
//! seeds.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Instant;

use consensus::table::{self, Mutant};
use mutants::attack::Attack;
use mutants::plan::plan;
use mutants::trial::{Kill, Plan, play, try_to_kill};

/// The default maximum number of seeds per attack.
const SEEDS: u64 = 400;
/// The default number of seeds per attack in the control test, which uses the unmutated crate.
const CONTROL_SEEDS: u64 = 3;
/// The number of worker threads. They do not interfere with each other, because the active mutant is thread-local.
const JOBS: usize = 2;

/// Processes the items on all threads and returns the results in the order of the items.
fn on_all_threads<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = Mutex::new(0);
    let done = Mutex::new(BTreeMap::new());
    let take = || {
        let mut next = next.lock().expect("the lock should not be poisoned");
        *next += 1;
        items.get(*next - 1).map(|item| (*next, item))
    };
    std::thread::scope(|scope| {
        for _ in 0..JOBS {
            scope.spawn(|| {
                while let Some((place, item)) = take() {
                    let result = work(item);
                    done.lock().expect("the lock should not be poisoned").insert(place, result);
                }
            });
        }
    });
    done.into_inner().expect("no worker thread should have panicked").into_values().collect()
}

fn is_wanted(name: &str) -> bool {
    std::env::var("DGT_MUTANTS").map_or(true, |text| name.contains(&text))
}

#[test]
fn every_mutant_is_detected() {
    let seeds = std::env::var("DGT_MUTANT_SEEDS").map_or(SEEDS, |text| text.parse().unwrap());
    let mutants: Vec<&Mutant> = table::mutants().filter(|mutant| is_wanted(mutant.name)).collect();
    let verdicts = on_all_threads(&mutants, |mutant| {
        let plan = plan(mutant.name).unwrap_or_else(|| panic!("no attack plan for {}", mutant.name));
        let start = Instant::now();
        let kill = try_to_kill(mutant.name, &plan, seeds);
        println!(
            "{:34} {:6} ms  {}",
            mutant.name,
            start.elapsed().as_millis(),
            if kill.is_some() { "detected" } else { "SURVIVES" }
        );
        kill
    });
    println!("\nmutants: name | what is broken | seeds | attack | what the simulator reported");
    for (mutant, verdict) in mutants.iter().zip(&verdicts) {
        match verdict {
            Some(Kill { attack, seeds, seen }) => {
                println!("{} | {} | {seeds} | {attack} | {seen}", mutant.name, mutant.breaks);
            }
            None => println!("{} | {} | SURVIVES", mutant.name, mutant.breaks),
        }
    }
    let survivors: Vec<&str> =
        mutants.iter().zip(&verdicts).filter(|(_, it)| it.is_none()).map(|(mutant, _)| mutant.name).collect();
    println!("mutants: {} of {} detected", mutants.len() - survivors.len(), mutants.len());
    assert!(survivors.is_empty(), "not detected: {survivors:?}");
}

#[test]
fn the_unmutated_crate_survives_every_attack() {
    let seeds = std::env::var("DGT_CONTROL_SEEDS").map_or(CONTROL_SEEDS, |text| text.parse().unwrap());
    let plans = table::mutants().filter_map(|mutant| plan(mutant.name));
    let attacks = plans.flat_map(|Plan { attacks, .. }| attacks).map(|it| (it.name, *it));
    let attacks: Vec<Attack> = attacks.collect::<BTreeMap<_, _>>().into_values().collect();
    let violations = on_all_threads(&attacks, |attack| {
        (0..seeds).find_map(|seed| {
            let outcome = play(None, &(attack.draw)(seed));
            let violation = outcome.map_or_else(Some, |outcome| outcome.violation.map(|it| it.text));
            violation.map(|text| format!("{}, seed {seed}: {text}", attack.name))
        })
    });
    println!("control: {} attacks, {seeds} seeds of each, no mutant", attacks.len());
    let violations: Vec<String> = violations.into_iter().flatten().collect();
    assert!(violations.is_empty(), "{violations:#?}");
}
