//! Mutants that no simulator run exposes. The consensus crate's own tests detect them.

#[path = "../../../../consensus/tests/protocol/kept.rs"]
mod single_core;

use std::collections::BTreeSet;
use std::panic::catch_unwind;

use consensus::{mutant, table};

type Test = fn();

const TESTS: [(&str, Test); 4] = [
    ("epoch-again-uncovered", single_core::a_repeated_vote_waits_until_the_views_between_are_covered),
    ("bodies-deleted-early", single_core::the_body_of_a_decided_block_stays_until_the_block_file_has_it),
    ("guard-repeats-below-bound", single_core::stored_votes_up_to_the_bound_are_not_resent),
    ("guard-forgives-nothing", single_core::lost_votes_up_to_the_bound_do_not_guard_the_node_again),
];

#[test]
fn each_mutant_fails_its_test() {
    let tried: BTreeSet<&str> = TESTS.iter().map(|(name, _)| *name).collect();
    assert_eq!(tried, table::seen_by_tests().map(|mutant| mutant.name).collect());
    for (name, test) in TESTS {
        mutant::set(Some(name));
        let outcome = catch_unwind(test);
        mutant::set(None);
        assert!(outcome.is_err(), "the test does not detect {name}");
        test();
    }
}
