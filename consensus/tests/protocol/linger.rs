//! A leader lingers to keep an interval between blocks, and its voters allow for that (SPEC 3.20). The simulator has
//! whole networks.

use consensus::{Effect, Input, PoolLoad, Timing};
use ledger_types::BlockHeader;
use ledger_types::certificate::{Certified, Statement, VoteKind};

use crate::common::{Subject, candidate};

const VIEW: u64 = 3;
const PARENT_HEIGHT: u64 = 2;
const LINGERING: Timing = Timing { linger_ms: Some(200), block_interval_ms: 90, ..Timing::LAN };

/// What a node meets on its way into [`VIEW`].
#[derive(Clone, Copy)]
struct Approach {
    timing: Timing,
    /// The pool when the parent is notarized.
    pool: PoolLoad,
    /// Whether all batches of that pool arrived at once.
    is_one_list: bool,
    parent_entries: u32,
    /// From the parent's proposal to its notarization, and from there to its finalization.
    notarized_after_ms: u64,
    final_after_ms: u64,
}

const USUAL: Approach = Approach {
    timing: LINGERING,
    pool: calls(40),
    is_one_list: false,
    parent_entries: 3,
    notarized_after_ms: 0,
    final_after_ms: 0,
};

/// A pool from which the parent's batches have not been removed yet.
const fn calls(batches: usize) -> PoolLoad {
    PoolLoad { batches, bytes: batches * 1_000, height: PARENT_HEIGHT - 1 }
}

/// A pool after the parent's commit.
const fn returned(batches: usize) -> PoolLoad {
    PoolLoad { height: PARENT_HEIGHT, ..calls(batches) }
}

impl Approach {
    /// A node in [`VIEW`] that has just learned that the view's parent is final.
    fn node(self, leads: bool) -> Subject {
        let mut node =
            Subject::new(&[4], |committee, place| committee.leader(if leads { VIEW } else { 4 }) == place);
        node.feed(Input::Timing(self.timing));
        node.feed(Input::Reachable(node.others()));
        let first = node.child_of_genesis(1);
        node.hear_block(&first);
        node.hear(node.certificate(Certified::Finalization(candidate(&first))));
        node.wait(1_000);
        let parent = BlockHeader { entry_count: self.parent_entries, ..node.child(&first, 2) };
        node.hear_block(&parent);
        node.wait(self.notarized_after_ms);
        if !self.is_one_list {
            node.feed(Input::Pool(PoolLoad { batches: 1, ..self.pool }));
        }
        node.feed(Input::Pool(self.pool));
        node.hear(node.certificate(Certified::Notarization(candidate(&parent))));
        node.wait(self.final_after_ms);
        node.hear(node.certificate(Certified::Finalization(candidate(&parent))));
        assert_eq!(node.core.status().view, VIEW);
        node.take_effects();
        node
    }

    /// How long the leader holds back its block. `pool` gives the pool after so many milliseconds, if it changes then.
    fn lingered_ms(self, pool: impl Fn(u64) -> Option<PoolLoad>) -> u64 {
        let mut node = self.node(true);
        let since_ms = Some(node.now.monotonic_ms);
        let builds = |ms: &u64| {
            if let Some(pool) = pool(*ms) {
                node.feed(Input::Pool(pool));
                node.feed(Input::Pending { since_ms });
            }
            let has_built = has_built(&mut node);
            node.wait(1);
            has_built
        };
        (0..1_000).find(builds).unwrap()
    }

    /// The same, if the pool stays as it is.
    fn waited_ms(self) -> u64 {
        self.lingered_ms(|ms| (ms == 0).then_some(self.pool))
    }
}

fn has_built(node: &mut Subject) -> bool {
    node.take_effects().iter().any(|effect| matches!(effect, Effect::BuildProposal { .. }))
}

#[test]
fn new_batches_do_not_prolong_the_interval() {
    let trickle = |ms: u64| ms.is_multiple_of(7).then(|| returned(1 + ms as usize / 7));
    assert_eq!(USUAL.lingered_ms(trickle), 90);
}

#[test]
fn the_settings_limit_the_lingering_and_0_turns_it_off() {
    for (timing, expected_ms) in [
        (Timing { block_interval_ms: 30, ..LINGERING }, 30),
        (Timing { block_interval_ms: 500, ..LINGERING }, 200),
        (Timing { block_interval_ms: 500, linger_ms: Some(500), ..LINGERING }, 200),
        (Timing { block_interval_ms: 500, linger_ms: Some(500), delta_ms: 250, ..LINGERING }, 500),
        (Timing { linger_ms: Some(25), ..LINGERING }, 25),
        (Timing { delta_ms: 10, ..LINGERING }, 40),
        (Timing { linger_ms: Some(0), ..LINGERING }, 0),
        (Timing { linger_ms: None, ..LINGERING }, 0),
    ] {
        assert_eq!(Approach { timing, ..USUAL }.waited_ms(), expected_ms, "{timing:?}");
    }
    let timing = Timing { block_interval_ms: 0, ..LINGERING };
    assert_eq!(Approach { timing, final_after_ms: 20, ..USUAL }.waited_ms(), 0);
}

#[test]
fn the_interval_counts_from_the_parents_proposal_and_grows_by_a_round_trip() {
    assert_eq!(Approach { notarized_after_ms: 70, ..USUAL }.waited_ms(), 20);
    assert_eq!(Approach { notarized_after_ms: 120, ..USUAL }.waited_ms(), 0);
    // The votes took 20 ms one way, and that time has passed already.
    assert_eq!(Approach { final_after_ms: 20, ..USUAL }.waited_ms(), 90 + 40 - 20);
}

#[test]
fn the_first_batch_after_a_pause_is_proposed_at_once() {
    assert_eq!(USUAL.lingered_ms(|ms| (ms == 95).then_some(returned(1))), 95);
}

#[test]
fn the_block_is_built_when_nearly_all_callers_have_returned() {
    let one_each_ms = |ms: u64| Some(returned(1 + ms as usize));
    assert_eq!(USUAL.lingered_ms(one_each_ms), 37);
    assert_eq!(Approach { pool: calls(8), ..USUAL }.lingered_ms(one_each_ms), 7);
    // Most of these batches came only with the parent block.
    assert_eq!(Approach { pool: calls(2), parent_entries: 8, ..USUAL }.lingered_ms(one_each_ms), 7);
}

#[test]
fn a_lone_caller_may_follow_a_long_list_with_a_short_one() {
    let short_list = |ms: u64| (ms == 0).then_some(returned(5));
    let approach = Approach { pool: calls(20), parent_entries: 20, is_one_list: true, ..USUAL };
    assert_eq!(approach.lingered_ms(short_list), 0);
    assert_eq!(Approach { is_one_list: false, ..approach }.lingered_ms(short_list), 90);
    assert_eq!(Approach { parent_entries: 12, ..approach }.lingered_ms(short_list), 90);
}

#[test]
fn a_node_whose_commits_lag_does_not_count_callers_twice() {
    let all_eight = |ms: u64| (ms == 0).then_some(returned(8));
    let approach = Approach { pool: calls(16), parent_entries: 8, ..USUAL };
    assert_eq!(approach.lingered_ms(all_eight), 90);
    assert_eq!(Approach { pool: PoolLoad { height: 0, ..calls(16) }, ..approach }.lingered_ms(all_eight), 0);
}

#[test]
fn a_leader_does_not_linger_over_batches_that_the_parent_left_behind() {
    let mut node = USUAL.node(true);
    let old_ms = Some(node.now.monotonic_ms - 100);
    // The old batches may still be the parent's own.
    node.feed(Input::Pending { since_ms: old_ms });
    node.feed(Input::Pool(returned(20)));
    assert!(!has_built(&mut node));
    node.feed(Input::Pending { since_ms: old_ms });
    assert!(has_built(&mut node));
}

#[test]
fn a_leader_stops_lingering_when_a_validator_gives_the_view_up() {
    let mut node = USUAL.node(true);
    node.feed(Input::Pending { since_ms: Some(node.now.monotonic_ms) });
    assert!(!has_built(&mut node));
    node.hear(node.vote(node.others()[0], Statement::Nullify { from_view: VIEW, view: VIEW }));
    assert!(has_built(&mut node));
}

#[test]
fn a_leader_does_not_linger_for_few_many_or_large_batches() {
    for (batches, bytes) in [(3, 3_000), (257, 100_000), (100, 600_000), (5, 50_000)] {
        let pool = PoolLoad { bytes, ..calls(batches) };
        assert_eq!(Approach { pool, ..USUAL }.waited_ms(), 0, "{pool:?}");
    }
}

#[test]
fn after_a_block_of_one_batch_no_leader_lingers_because_no_voter_allows_for_it() {
    let approach = Approach { parent_entries: 1, ..USUAL };
    assert_eq!((approach.waited_ms(), gives_up_ms(approach)), (0, 500));
}

#[test]
fn a_voter_allows_for_the_longest_lingering_whatever_it_would_do_itself() {
    let with = |timing| gives_up_ms(Approach { timing, pool: calls(0), ..USUAL });
    assert_eq!(with(Timing { linger_ms: None, ..LINGERING }), 500);
    assert_eq!(with(Timing { linger_ms: Some(0), ..LINGERING }), 700);
    assert_eq!(with(Timing { block_interval_ms: 0, ..LINGERING }), 700);
}

fn gives_up_ms(approach: Approach) -> u64 {
    let mut node = approach.node(false);
    node.feed(Input::Pending { since_ms: Some(0) });
    (1..2_000).find(|_| node.wait(1).contains(&(VoteKind::Nullify, VIEW))).unwrap()
}
