//! Checks that the Twins scenarios detect mutants. The unmutated crate passes these scenarios.

use mutants::trial::twins_against;

/// The number of scenarios to run against each mutant.
const SCENARIOS: u64 = 400;

#[test]
fn twins_detects_broken_rules() {
    let control = twins_against(None, SCENARIOS);
    assert_eq!(control.first_violation, None);
    let broken = [
        "v1-notarize-twice",
        "v3-after-nullify",
        "v4-nullify-after-finalize",
        "v4-range-unchecked",
        "v6-nullify-below-floor",
        "quorum-both-less-one",
        "quorum-of-the-connected",
        "proposes-twice",
    ];
    for name in broken {
        let report = twins_against(Some(name), SCENARIOS);
        let found =
            report.first_violation.map_or("SURVIVES".into(), |(number, seen)| format!("{number}: {seen}"));
        println!("twins: {name} | {} of {SCENARIOS} | first in scenario {found}", report.violations);
        assert!(report.violations > 0, "{name}");
    }
}
