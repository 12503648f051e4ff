//! Checks that a scenario that exposes a mutant can be shrunk to a shorter one that still exposes it.

use consensus::mutant;
use mutants::sim::{Family, Scenario, Verbosity, run, shrink};

/// Mutants that `sim run` exposes within a few seeds: a broken restart, a broken quorum, and a stalled network.
const MUTANTS: [&str; 3] = ["restart-forgets-nullify", "quorum-2f-plus-1", "timers-off"];
/// The number of seeds to try. Each mutant must be exposed by at least one of them.
const SEEDS: u64 = 50;

/// Four counts: nodes, node faults, network cuts and faulty validators.
fn size(scenario: &Scenario) -> [usize; 4] {
    [scenario.size(), scenario.mishaps.len(), scenario.network.cuts.len(), scenario.cast.len()]
}

#[test]
fn a_shrunk_scenario_is_smaller_and_violates_the_same_invariant_again() {
    for name in MUTANTS {
        mutant::set(Some(name));
        let exposing = |seed| {
            let scenario = Scenario::draw(seed, &Family::default());
            run(&scenario, Verbosity::Figures).violation.map(|violation| (scenario, violation))
        };
        let (scenario, violation) = (0..SEEDS).find_map(exposing).expect(name);
        let shrunk = shrink(&scenario).expect(name);
        let replayed = shrunk.scenario.to_text().parse().expect("the scenario's text should parse");
        let again = run(&replayed, Verbosity::Figures).violation.expect(name);
        mutant::set(None);
        assert_eq!((again.at_ms, &again.text), (shrunk.violation.at_ms, &shrunk.violation.text), "{name}");
        assert_eq!(again.kind(), violation.kind(), "{name}");
        let before = size(&scenario);
        let after = size(&replayed);
        assert!(before.iter().zip(after).all(|(before, after)| after <= *before), "{name}: {shrunk}");
        assert!(2 * after.iter().sum::<usize>() <= before.iter().sum(), "{name}: {shrunk}");
        let unmutated = run(&replayed, Verbosity::Figures).violation;
        assert!(unmutated.is_none(), "{name}: the unmutated crate fails too: {unmutated:?}\n{shrunk}");
    }
}

#[test]
fn a_scenario_without_a_violation_is_not_shrunk() {
    assert!(shrink(&Scenario::draw(4, &Family::default())).is_none());
}
