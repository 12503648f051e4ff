//! A block's time must not be ahead of the voters' clocks. It also must not be so far behind that expired batches
//! become valid again (SPEC 3.5, V2).

use consensus::guard::Standing;
use ledger_types::BlockHeader;
use ledger_types::certificate::VoteKind;

use crate::common::{Store, Subject, Votes, World};

const HOUR_MS: u64 = 3_600_000;
/// Once the network has been idle for this long, a new block that is dated just after its parent counts as too old.
const IDLE_MS: u64 = 20_000;

/// A node that leads none of the first four views in a seven-node network.
fn voter() -> Subject {
    let fits = |committee: &consensus::Committee, place| (1..=4).all(|view| committee.leader(view) != place);
    Subject::starting(&[7], fits, Standing::Trusted, Store::new())
}

/// A node whose last block is an hour old.
fn after_an_idle_hour() -> Subject {
    let mut node = voter();
    node.now.monotonic_ms += HOUR_MS;
    node.now.wall_ms += HOUR_MS;
    node
}

/// Feeds the node a block dated one millisecond after its parent. Returns the node's votes.
fn hear_backdated(node: &mut Subject, view: u64) -> Votes {
    let header = BlockHeader { time_ms: node.tip.time_ms + 1, ..node.child_of_genesis(view) };
    node.hear_block(&header)
}

#[test]
fn a_notarized_block_is_accepted_whatever_its_time() {
    let mut node = after_an_idle_hour();
    let header = BlockHeader { time_ms: node.tip.time_ms + 1, ..node.child_of_genesis(1) };
    let certified = ledger_types::certificate::Certified::Notarization(crate::common::candidate(&header));
    node.hear(node.certificate(certified));
    let votes = node.hear_block(&header);
    assert!(votes.contains(&(VoteKind::Finalize, 1)), "{votes:?}");
}

#[test]
fn outdated_blocks_of_enough_leaders_show_that_the_nodes_own_clock_is_ahead() {
    let mut node = after_an_idle_hour();
    // Up to two of the seven nodes may be faulty, so among three different leaders at least one is honest.
    let mut view = 1;
    let mut refused = std::collections::BTreeSet::new();
    while refused.len() < 3 {
        if node.committee.leader(view) != node.own {
            assert_eq!(hear_backdated(&mut node, view), [(VoteKind::Nullify, view)]);
            refused.insert(node.committee.leader(view));
        }
        view += 1;
        node.skip_to(view);
    }
    while node.committee.leader(view) == node.own {
        view += 1;
        node.skip_to(view);
    }
    assert_eq!(hear_backdated(&mut node, view), [(VoteKind::Notarize, view)]);
}

#[test]
fn a_block_dated_an_hour_ahead_ends_the_view_at_once() {
    let mut node = voter();
    let mut header = node.child_of_genesis(1);
    header.time_ms += HOUR_MS;
    assert_eq!(node.hear_block(&header), [(VoteKind::Nullify, 1)]);
}

#[test]
fn clocks_an_hour_apart_do_not_stop_a_network() {
    for (seed, ahead) in [(1, vec![0]), (2, vec![0, 1]), (3, vec![1, 2, 3]), (4, vec![0, 2])] {
        let mut world = World::asleep(&[4], seed);
        world.is_guarded = true;
        ahead.iter().for_each(|node| world.nodes[*node].clock_ahead_ms = HOUR_MS);
        world.start_all();
        world.run_for(IDLE_MS);
        for height in 1..=6 {
            let posted_ms = world.now_ms;
            world.submit(height);
            world.run_to_height(height, 400_000);
            let took_ms = world.now_ms - posted_ms;
            assert!(took_ms < 10_000, "clocks ahead: {ahead:?}, block {height}: {took_ms} ms");
            world.run_for(IDLE_MS);
        }
        world.assert_safe();
    }
}

#[test]
fn a_backdated_block_ends_the_view() {
    for is_backdated in [true, false] {
        let mut node = Subject::new(&[4], |committee, place| committee.leader(1) != place);
        // The network was idle for an hour. Batches that expired during that hour would become valid again in a block
        // dated right after its parent.
        node.now.monotonic_ms += HOUR_MS;
        node.now.wall_ms += HOUR_MS;
        let mut header = node.child_of_genesis(1);
        if is_backdated {
            header = BlockHeader { time_ms: node.tip.time_ms + 1, ..header };
        }
        let vote = if is_backdated { VoteKind::Nullify } else { VoteKind::Notarize };
        assert_eq!(node.hear_block(&header), [(vote, 1)]);
    }
}
