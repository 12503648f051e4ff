//! Mutants that no simulator run exposes. The consensus crate's own tests detect them.

#[path = "../../../../consensus/tests/protocol/processors.rs"]
mod processors;
#[path = "../../../../consensus/tests/protocol/scrutiny.rs"]
mod scrutiny;
#[path = "../../../../consensus/tests/protocol/kept.rs"]
mod single_core;

use std::collections::BTreeSet;
use std::panic::catch_unwind;

use consensus::{mutant, table};

type Test = fn();

const TESTS: [(&str, Test); 20] = [
    ("read-ends-at-boundary", single_core::no_read_is_confirmed_at_a_boundary),
    ("epoch-again-uncovered", single_core::a_repeated_vote_waits_until_the_views_between_are_covered),
    ("bodies-deleted-early", single_core::the_body_of_a_decided_block_stays_until_the_block_file_has_it),
    ("guard-repeats-below-bound", single_core::stored_votes_up_to_the_bound_are_not_resent),
    ("guard-forgives-nothing", single_core::lost_votes_up_to_the_bound_do_not_guard_the_node_again),
    ("descendants-certify-nothing", scrutiny::the_certificate_of_a_descendant_is_enough),
    ("later-views-certify-nothing", scrutiny::the_notarization_of_a_boundary_in_a_later_view_is_enough),
    (
        "late-check-fails-replay",
        scrutiny::a_check_that_fails_after_the_certificate_has_come_does_not_halt_the_node,
    ),
    (
        "incomplete-check-not-replayed",
        scrutiny::a_check_that_lacks_entries_becomes_a_replay_with_the_notarization,
    ),
    ("left-view-checked", processors::no_check_begins_for_a_view_that_the_node_has_left),
    (
        "check-outlives-view",
        processors::a_check_stops_when_the_node_leaves_its_view_unless_the_block_is_certified,
    ),
    ("no-time-for-processors", processors::processors_extend_a_running_timer_by_three_times_their_limit),
    ("deserted-view-kept", processors::a_view_is_given_up_once_those_who_stay_are_no_quorum),
    ("empty-blocks-race", processors::an_open_tip_sets_the_pace_of_empty_blocks),
    ("build-outlives-view", processors::a_view_that_its_leader_leaves_fails_only_if_the_block_was_not_built),
    ("deserted-views-race", processors::a_deserted_view_lasts_for_two_deltas),
    ("stall-without-end", processors::three_views_without_finality_call_for_an_empty_block),
    (
        "failed-checks-stretch-timers",
        processors::checks_that_fail_fast_do_not_stretch_the_timers_beyond_the_largest_delta,
    ),
    ("tip-timer-discards-build", processors::the_tip_timer_does_not_discard_a_running_build),
    ("sole-validator-impatient", processors::a_sole_validator_waits_for_its_processor),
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
