//! Overload and outages on limited links. The oracle checks L1 to L7 of `ledger/src/outbox/mod.rs`.

use serde_json::Value;
use simulator::sim::{Family, Summary, Verbosity, play, run};

/// Each line has a scenario, and the rules without any one of which it fails. It may also limit some events.
const STORED: &str = include_str!("../../vectors/situations.jsonl");

fn play_all(seeds: u64) -> Summary {
    let summary = play(0..seeds, &Family { situations: true, ..Family::default() }, 2);
    assert!(summary.violations.is_empty(), "{summary}");
    summary
}

#[test]
#[ignore = "slow"]
fn the_scenario_of_each_rule_passes() {
    for line in STORED.lines() {
        let stored: Value = serde_json::from_str(line).unwrap();
        let outcome = run(&stored["scenario"].to_string().parse().unwrap(), Verbosity::Figures);
        assert!(outcome.violation.is_none(), "{}: {:?}", stored["rules"], outcome.violation);
        for (event, most) in stored["most"].as_object().unwrap() {
            let count = outcome.counters.get(event.as_str()).copied().unwrap_or(0);
            assert!(count <= most.as_u64().unwrap(), "{}: {count} times {event}", stored["rules"]);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_sample_of_situations_holds_the_invariants() {
    play_all(25);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn situations_reach_each_fault_and_hold_the_invariants() {
        let summary = play_all(100);
        let events = [
            "fault: acknowledgement delayed",
            "fault: acknowledgement made up",
            "fault: acknowledgement withheld",
            "outbox: late copy",
            "outbox: peer left out",
        ];
        assert_eq!(events.into_iter().find(|event| summary.get(event) == 0), None);
    }
}
