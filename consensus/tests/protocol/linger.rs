//! A leader lingers for a crowd, and its voters allow for that (SPEC 3.20). The simulator has whole networks.

use consensus::{Effect, Input, PoolLoad, Timing};
use ledger_types::BlockHeader;
use ledger_types::certificate::{Certified, VoteKind};

use crate::common::{Subject, candidate};

/// The view of the trial.
const VIEW: u64 = 3;
const LINGERING: Timing = Timing { linger_ms: Some(200), ..Timing::LAN };
const CROWD: PoolLoad = PoolLoad { batches: 20, bytes: 20_000, height: 0 };

/// A node that has just entered [`VIEW`] with this pool. A trial is due, and the view's parent is final.
fn at_a_trial(leads: bool, pool: PoolLoad, timing: Timing) -> Subject {
    let mut node =
        Subject::new(&[4], |committee, place| committee.leader(if leads { VIEW } else { 4 }) == place);
    node.feed(Input::Timing(timing));
    node.now.wall_ms += 2_048 - node.now.wall_ms % 1_024 - 5;
    let first = node.child_of_genesis(1);
    node.hear_block(&first);
    node.hear(node.certificate(Certified::Finalization(candidate(&first))));
    node.wait(10);
    let second: BlockHeader = node.child(&first, 2);
    node.hear_block(&second);
    node.feed(Input::Pool(pool));
    node.feed(Input::Reachable(node.others()));
    node.hear(node.certificate(Certified::Notarization(candidate(&second))));
    node.hear(node.certificate(Certified::Finalization(candidate(&second))));
    assert_eq!(node.core.status().view, VIEW);
    node.take_effects();
    node
}

/// How long the leader holds back its block, while a batch arrives every 7 ms.
fn lingered_ms(pool: PoolLoad, timing: Timing) -> u64 {
    let mut node = at_a_trial(true, pool, timing);
    let builds = |ms: &u64| {
        if ms.is_multiple_of(7) {
            node.feed(Input::Pool(PoolLoad { batches: pool.batches + *ms as usize / 7, ..pool }));
            node.feed(Input::Pending { since_ms: Some(0) });
        }
        let has_built = node.take_effects().iter().any(|it| matches!(it, Effect::BuildProposal { .. }));
        node.wait(1);
        has_built
    };
    (0..1_000).find(builds).unwrap()
}

#[test]
fn new_batches_do_not_prolong_the_lingering() {
    assert_eq!(lingered_ms(CROWD, LINGERING), 60);
    assert_eq!(lingered_ms(CROWD, Timing::LAN), 0);
    assert_eq!(lingered_ms(CROWD, Timing { linger_ms: Some(25), ..LINGERING }), 25);
    assert_eq!(lingered_ms(CROWD, Timing { delta_ms: 10, ..LINGERING }), 40);
    assert_eq!(lingered_ms(CROWD, Timing { linger_ms: Some(0), ..LINGERING }), 0);
}

#[test]
fn a_leader_does_not_linger_for_few_many_or_large_batches() {
    for (batches, bytes) in [(3, 3_000), (257, 100_000), (100, 600_000), (5, 50_000)] {
        assert_eq!(lingered_ms(PoolLoad { batches, bytes, height: 0 }, LINGERING), 0, "{batches}, {bytes}");
    }
}

#[test]
fn a_voter_allows_for_the_longest_lingering_whatever_it_would_do_itself() {
    let gives_up_ms = |linger_ms| {
        let mut node = at_a_trial(false, PoolLoad::default(), Timing { linger_ms, ..LINGERING });
        node.feed(Input::Pending { since_ms: Some(0) });
        (1..2_000).find(|_| node.wait(1).contains(&(VoteKind::Nullify, VIEW)))
    };
    assert_eq!([None, Some(0)].map(gives_up_ms), [Some(500), Some(700)]);
}
