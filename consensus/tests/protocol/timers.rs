//! The timers follow what the node observes (SPEC 3.7).

use consensus::{Effect, Input, Message};
use ledger_types::BlockHeader;
use ledger_types::certificate::{Certified, Statement, VoteKind};

use crate::common::{Subject, candidate};

fn voter() -> Subject {
    Subject::new(&[4], |committee, place| committee.leader(1) != place)
}

/// Lets a child of `parent` become final in the current view, `delay_ms` after this node's FINALIZE.
fn finalize(node: &mut Subject, parent: &BlockHeader, delay_ms: u64) -> BlockHeader {
    if node.core.status().leader == node.own {
        node.hear(node.certificate(Certified::Nullification { view: node.core.status().view }));
    }
    let header = node.child(parent, node.core.status().view);
    node.hear_block(&header);
    let votes = node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    assert!(votes.contains(&(VoteKind::Finalize, header.view)), "{votes:?}");
    node.now.monotonic_ms += delay_ms;
    node.hear(node.certificate(Certified::Finalization(candidate(&header))));
    header
}

/// Waits until the node gives up the current view, while it hears all peers. Returns how long that took.
fn time_out(node: &mut Subject) -> u64 {
    let view = node.core.status().view;
    let began_ms = node.now.monotonic_ms;
    node.feed(Input::Pending { since_ms: Some(0) });
    loop {
        node.feed(Input::Reachable(node.others()));
        if node.wait(50).contains(&(VoteKind::Nullify, view)) {
            return node.now.monotonic_ms - began_ms;
        }
    }
}

#[test]
fn delta_rises_at_once_with_the_time_to_a_quorum_and_falls_slowly() {
    let mut node = voter();
    let mut tip = node.tip.clone();
    let mut delta_after = |delay_ms| {
        tip = finalize(&mut node, &tip, delay_ms);
        node.core.status().delta_ms
    };
    assert_eq!([10, 200, 0, 0, 170, 3_000].map(&mut delta_after), [50, 400, 350, 306, 340, 1_000]);
    assert_eq!((0..30).map(|_| delta_after(0)).last(), Some(50));
}

#[test]
fn a_late_vote_does_not_raise_delta() {
    let mut node = voter();
    let genesis = node.tip.clone();
    let header = finalize(&mut node, &genesis, 10);
    node.wait(900);
    node.hear(Message::Vote(node.vote(node.others()[0], Statement::Finalize(candidate(&header)))));
    assert_eq!(node.core.status().delta_ms, 50);
}

#[test]
fn repeats_back_off_differently_on_each_node() {
    let pauses = |index| {
        let mut node = Subject::new(&[4], |_, place| place.node == index);
        time_out(&mut node);
        let times: Vec<u64> = (0..5_000).filter(|_| !node.wait(1).is_empty()).collect();
        times.windows(2).map(|pair| pair[1] - pair[0]).take(4).collect::<Vec<u64>>()
    };
    assert_eq!(pauses(0), [200, 400, 800, 800]);
    assert_eq!(pauses(1), [230, 460, 925, 925]);
}

#[test]
fn views_that_keep_timing_out_get_more_time_than_the_largest_delta_gives() {
    let mut node = voter();
    let mut lengths = Vec::new();
    for view in 1..=10 {
        lengths.push(time_out(&mut node));
        node.hear(node.certificate(Certified::Nullification { view }));
    }
    assert_eq!(lengths, [500, 500, 700, 1_100, 1_900, 3_500, 4_300, 6_450, 8_600, 10_750]);
    let genesis = node.tip.clone();
    node.feed(Input::Pending { since_ms: None });
    finalize(&mut node, &genesis, 0);
    assert_eq!(time_out(&mut node), 4_300);
}

#[test]
fn a_slow_execution_extends_the_timers_for_two_minutes() {
    let mut node = voter();
    node.feed(Input::ExecutionTook { ms: 900 });
    assert_eq!(time_out(&mut node), 2_000);
    node.now.monotonic_ms += 120_000;
    node.hear(node.certificate(Certified::Nullification { view: 1 }));
    assert_eq!(time_out(&mut node), 500);
}

fn builds(node: &mut Subject) -> usize {
    node.take_effects().iter().filter(|effect| matches!(effect, Effect::BuildProposal { .. })).count()
}

#[test]
fn only_the_view_of_a_reachable_leader_counts_as_lost() {
    for is_reachable in [false, true] {
        let mut node = Subject::new(&[4], |committee, place| committee.leader(2) == place);
        let leader = node.committee.leader(1);
        let other = node.others().into_iter().find(|it| *it != leader).unwrap();
        let sender = if is_reachable { leader } else { other };
        node.hear(node.heartbeat(sender, 1, 0, 0));
        node.hear_from(sender, node.certificate(Certified::Nullification { view: 1 }));
        node.feed(Input::Pending { since_ms: Some(0) });
        let lost = node.take_effects().into_iter().find_map(|effect| match effect {
            Effect::BuildProposal { lost_views, .. } => Some(lost_views),
            _ => None,
        });
        assert_eq!(lost, Some(u64::from(is_reachable)));
    }
}

#[test]
fn a_sole_validator_waits_for_its_build() {
    let mut node = Subject::new(&[1], |_, _| true);
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!((node.wait(60_000), builds(&mut node)), (vec![], 1));
}

#[test]
fn a_batch_that_arrives_during_a_build_that_finds_nothing_is_proposed() {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(1) == place);
    node.feed(Input::Pending { since_ms: Some(0) });
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(builds(&mut node), 1);
    node.feed(Input::NothingToPropose { view: 1 });
    assert_eq!(builds(&mut node), 1);
    node.feed(Input::NothingToPropose { view: 1 });
    assert_eq!(builds(&mut node), 0);
}
