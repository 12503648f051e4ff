//! The rules that keep processors from holding up views (SPEC 3.5, 3.7). The `mutants` crate breaks each rule and checks
//! that these tests catch the fault.
#![allow(unreachable_pub, reason = "called by the crate `mutants`")]

use consensus::{Effect, Input, Message, Scrutiny, Timing};
use ledger_types::certificate::VoteKind::{Notarize, Nullify};
use ledger_types::certificate::{Certified, Statement};

use crate::common::{Subject, candidate};

const BODY: &[u8] = b"body";
const WITH_PROCESSORS: Timing = Timing { processor_ms: 500, ..Timing::LAN };

/// A node that leads only `view` of the first four, and hears all its peers.
fn leader_of(view: u64, timing: Timing) -> Subject {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(view) == place);
    node.feed(Input::Reachable(node.others()));
    node.feed(Input::Timing(timing));
    node
}

fn has(node: &mut Subject, is_wanted: impl Fn(&Effect) -> bool) -> bool {
    node.take_effects().iter().any(is_wanted)
}

fn builds(node: &mut Subject) -> bool {
    has(node, |effect| matches!(effect, Effect::BuildProposal { .. }))
}

#[test]
pub fn processors_extend_a_running_timer_by_three_times_their_limit() {
    // The time for processors comes on top of that for a slow execution.
    for (took_ms, proposal_ms) in [(0, 500), (400, 1_000)] {
        let mut node = leader_of(4, Timing::LAN);
        node.feed(Input::ExecutionTook { ms: took_ms });
        node.feed(Input::Pending { since_ms: Some(0) });
        node.wait(100);
        node.feed(Input::Timing(WITH_PROCESSORS));
        assert_eq!(node.wait(proposal_ms + 1_500 - 101), []);
        assert_eq!(node.wait(1), [(Nullify, 1)]);
    }
}

#[test]
fn the_timers_shrink_when_the_last_family_is_paused() {
    let mut node = leader_of(4, WITH_PROCESSORS);
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(node.wait(600), []);
    assert_eq!(node.feed(Input::Timing(Timing::LAN)), [(Nullify, 1)]);
}

#[test]
pub fn a_view_is_given_up_once_those_who_stay_are_no_quorum() {
    for timing in [WITH_PROCESSORS, Timing::LAN] {
        let mut node = leader_of(4, timing);
        assert_eq!(node.hear_block(&node.child_of_genesis(1)), [(Notarize, 1)]);
        let nullify = Statement::Nullify { from_view: 1, view: 1 };
        let [first, second] = [0, 1].map(|index| Message::Vote(node.vote(node.others()[index], nullify)));
        node.hear(first);
        assert_eq!(node.wait(200), [], "three who stay are a quorum");
        assert_eq!(node.hear(second), [(Nullify, 1)]);
    }
}

#[test]
pub fn a_deserted_view_lasts_for_two_deltas() {
    let mut node = leader_of(4, WITH_PROCESSORS);
    node.feed(Input::Pending { since_ms: Some(0) });
    let leader = node.committee.leader(1);
    for peer in node.others().into_iter().filter(|peer| *peer != leader) {
        assert_eq!(node.hear(node.vote(peer, Statement::Nullify { from_view: 1, view: 1 })), []);
    }
    assert_eq!(node.core.next_deadline(), Some(100));
    assert_eq!((node.wait(99), node.wait(1)), (vec![], vec![(Nullify, 1)]));
}

#[test]
pub fn three_views_without_finality_call_for_an_empty_block() {
    for (timing, view, expected) in
        [(WITH_PROCESSORS, 3, false), (WITH_PROCESSORS, 4, true), (Timing::LAN, 4, false)]
    {
        let mut node = leader_of(view, timing);
        node.skip_to(view);
        let is_built =
            has(&mut node, |effect| matches!(effect, Effect::BuildProposal { allow_empty: true, .. }));
        assert_eq!(is_built, expected, "view {view}");
    }
}

#[test]
pub fn an_open_tip_sets_the_pace_of_empty_blocks() {
    let mut node = leader_of(4, WITH_PROCESSORS);
    node.skip_to(3);
    let header = node.child_of_genesis(3);
    node.hear_block(&header);
    node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    assert!(!builds(&mut node));
    node.wait(2 * node.core.status().delta_ms);
    assert!(builds(&mut node));
}

#[test]
pub fn checks_that_fail_fast_do_not_stretch_the_timers_beyond_the_largest_delta() {
    let mut node = leader_of(4, WITH_PROCESSORS);
    for view in 1..=20 {
        if node.committee.leader(view) != node.own {
            let header = node.child_of_genesis(view);
            node.hear(node.propose(&header));
            let failed = Input::ProposalFailed { block: header.id(), scrutiny: Scrutiny::Check };
            assert_eq!(node.feed(failed), [(Nullify, view)]);
        }
        node.hear(node.certificate(Certified::Nullification { view }));
    }
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(node.wait(4 * 1_000 + 2 * 900 - 1), []);
    assert_eq!(node.wait(1), [(Nullify, 21)]);
}

#[test]
pub fn the_tip_timer_does_not_discard_a_running_build() {
    let mut node = leader_of(2, WITH_PROCESSORS);
    let header = node.child_of_genesis(1);
    node.hear_block(&header);
    node.feed(Input::Pending { since_ms: Some(0) });
    node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    assert!(builds(&mut node));
    node.wait(600);
    assert!(!builds(&mut node));
}

#[test]
pub fn a_sole_validator_waits_for_its_processor() {
    let mut node = Subject::new(&[1], |_, _| true);
    node.feed(Input::Timing(WITH_PROCESSORS));
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(node.wait(60_000), []);
}

#[test]
pub fn a_check_stops_when_the_node_leaves_its_view_unless_the_block_is_certified() {
    for is_certified in [false, true] {
        let mut node = leader_of(4, WITH_PROCESSORS);
        let header = node.child_of_genesis(1);
        node.hear(node.propose(&header));
        let decided = if is_certified { header } else { node.child_of_genesis(2) };
        node.hear(node.certificate(Certified::Finalization(candidate(&decided))));
        assert_eq!(has(&mut node, |effect| matches!(effect, Effect::ViewFailed { view: 1 })), !is_certified);
    }
}

#[test]
pub fn a_view_that_its_leader_leaves_fails_only_if_the_block_was_not_built() {
    for is_built in [false, true] {
        let mut node = leader_of(1, WITH_PROCESSORS);
        node.feed(Input::Pending { since_ms: Some(0) });
        let header = node.child_of_genesis(1);
        if is_built {
            node.feed(Input::ProposalBuilt {
                view: 1,
                header: header.clone(),
                refs: BODY.into(),
                body: BODY.into(),
            });
        }
        let decided = if is_built { header } else { node.child_of_genesis(2) };
        node.hear(node.certificate(Certified::Finalization(candidate(&decided))));
        assert_eq!(has(&mut node, |effect| matches!(effect, Effect::ViewFailed { view: 1 })), !is_built);
    }
}

#[test]
pub fn no_check_begins_for_a_view_that_the_node_has_left() {
    let mut node = leader_of(4, WITH_PROCESSORS);
    let header = node.child_of_genesis(2);
    node.hear(node.propose(&header));
    node.skip_to(3);
    assert!(!has(&mut node, |effect| matches!(effect, Effect::CheckProposal { .. })));
    node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    assert!(has(&mut node, |effect| matches!(
        effect,
        Effect::CheckProposal { scrutiny: Scrutiny::Replay, .. }
    )));
}
