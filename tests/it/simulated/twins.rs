//! Twins tests: one of four validators runs as two processes with the same identity. The scenarios cover every way to
//! partition the network in each of the first four views.
//!
//! By default, only a sample of the 262,144 scenarios is run. `DGT_TWINS=all` runs all of them, and `DGT_TWINS=N` runs
//! the first `N`.

use simulator::twins;

/// The default number of scenarios, chosen to fit the time budget of CI.
const SHARE: u64 = 500;

#[test]
fn twins_and_partitions_never_fork_the_chain() {
    let count = match std::env::var("DGT_TWINS") {
        Ok(text) if text == "all" => twins::SCENARIOS,
        Ok(text) => text.parse().expect("DGT_TWINS must be `all` or a number"),
        Err(_) => SHARE,
    };
    let report = twins::run(0..count, 2);
    println!("twins: {report}");
    if let Some((number, _)) = report.first_violation {
        println!("scenario {number}: {}", twins::describe(number));
    }
    assert_eq!(report.violations, 0);
    // Check that the scenarios are not trivial: during the partitions, messages are dropped and blocks are committed.
    assert!(report.counts.early_commits > report.scenarios && report.counts.withheld > report.scenarios);
}

#[test]
fn scenarios_are_reproducible() {
    assert_eq!(twins::run(100..140, 1), twins::run(100..140, 2));
}
