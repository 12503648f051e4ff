//! Restarts nodes and whole networks with the vote store checks enabled. Tests which nodes vote again, and how soon
//! (SPEC 3.10).

use consensus::guard::Incarnation;
use consensus::store::Operator;
use consensus::{Duty, Message};

use crate::common::{Committed, Store, World};

/// A network that has reached `height`. Every node has its complete vote history.
fn grown(shape: &[usize], seed: u64, height: u64) -> World {
    let mut world = World::asleep(shape, seed);
    world.is_guarded = true;
    world.start_all();
    for batch in 0..2 * height {
        world.submit(batch);
    }
    world.run_to_height(height, 400_000);
    world
}

/// Submits enough batches to fill `blocks` blocks.
fn submit(world: &mut World, first: u64, blocks: u64) {
    (first..first + 2 * blocks).for_each(|batch| world.submit(batch));
}

fn duties(world: &World) -> Vec<Duty> {
    world.statuses().into_iter().map(|status| status.expect("every node should be up").duty).collect()
}

/// Kills all nodes, then starts each with `start`.
fn restart_all(world: &mut World, start: impl Fn(&mut World, usize)) {
    let nodes = 0..world.nodes.len();
    nodes.clone().for_each(|node| world.kill(node));
    nodes.for_each(|node| start(world, node));
}

#[test]
fn a_network_continues_at_once_after_a_full_restart() {
    for (seed, shape) in [&[4][..], &[2, 2], &[4, 4]].into_iter().enumerate() {
        let mut world = grown(shape, seed as u64, 5);
        restart_all(&mut world, World::start);
        let started_ms = world.now_ms;
        submit(&mut world, 1_000, 3);
        world.run_to_height(8, 400_000);
        assert!(world.now_ms - started_ms < 1_000, "took {} ms", world.now_ms - started_ms);
        assert!(duties(&world).iter().all(|duty| *duty == Duty::Votes));
        world.assert_safe();
    }
}

#[test]
fn a_single_restarted_node_continues_at_once() {
    for node in 0..4 {
        let mut world = grown(&[4], 7, 5);
        world.kill(node);
        world.start(node);
        let started_ms = world.now_ms;
        submit(&mut world, 1_000, 3);
        world.run_to_height(8, 400_000);
        assert!(world.now_ms - started_ms < 1_000, "took {} ms", world.now_ms - started_ms);
        world.assert_safe();
    }
}

#[test]
fn a_node_with_an_old_store_votes_again_after_a_full_restart() {
    for seed in 0..4 {
        let mut world = grown(&[4], seed, 3);
        let old = seed as usize % 4;
        let store = world.nodes[old].store.clone();
        let chain = world.nodes[old].chain.clone();
        submit(&mut world, 1_000, 4);
        world.run_to_height(7, 400_000);
        restart_all(&mut world, |world, node| {
            if node == old {
                (world.nodes[node].store, world.nodes[node].chain) = (store.clone(), chain.clone());
            }
            // `vote-generation` is not part of a backup, so on the restored node it is newer than the vote store.
            world.nodes[node].file = world.nodes[node].file.map(|file| match node == old {
                true => Incarnation { counter: file.counter + 1, ..file },
                false => file,
            });
            world.start(node);
        });
        assert_eq!(duties(&world)[old], Duty::Forgot);
        submit(&mut world, 2_000, 10);
        world.run_to_height(15, 400_000);
        assert_eq!(duties(&world)[old], Duty::Votes);
        let voted = |(sender, message): &(_, Message)| {
            *sender == world.nodes[old].place
                && matches!(message, Message::Vote(vote) if vote.statement.view() > 10)
        };
        assert!(world.sent.iter().any(voted));
        world.assert_safe();
    }
}

#[test]
fn the_operators_statement_alone_makes_a_node_guarded() {
    let mut world = grown(&[4], 1, 4);
    world.kill(2);
    world.start_as(2, Operator::Restored);
    submit(&mut world, 1_000, 10);
    world.run_to_height(12, 400_000);
    assert_eq!(duties(&world), [Duty::Votes; 4]);
    world.assert_safe();
}

#[test]
fn one_restored_node_of_seven_votes_again_permanently() {
    for seed in 0..3 {
        let mut world = grown(&[7], seed, 3);
        let files = |world: &World| {
            let node = &world.nodes[5];
            (node.store.clone(), node.chain.clone(), node.file)
        };
        let (store, chain, file) = files(&world);
        // Restart the node three times, to create incarnations that the backup does not know about.
        for run in 0..3 {
            world.kill(5);
            world.start(5);
            submit(&mut world, 1_000 + 100 * run, 2);
            world.run_to_height(5 + 2 * run, 400_000);
        }
        world.kill(5);
        (world.nodes[5].store, world.nodes[5].chain, world.nodes[5].file) = (store, chain, file);
        world.start(5);
        submit(&mut world, 2_000, 10);
        world.run_to_height(18, 400_000);
        world.run_for(3_000);
        assert_eq!(duties(&world)[5], Duty::Votes, "seed {seed}");
        world.assert_safe();
    }
}

/// The node's files that go into a backup: its vote store and its chain.
fn files(world: &World, node: usize) -> (Store, Vec<Committed>) {
    (world.nodes[node].store.clone(), world.nodes[node].chain.clone())
}

#[test]
fn backups_restored_at_any_time_cause_no_conflicting_votes() {
    for seed in 0..12u64 {
        let mut world = grown(&[4], seed, 2);
        submit(&mut world, 1_000, 60);
        for round in 1..4 {
            let steps = world.draw(100);
            (0..steps).for_each(|_| _ = world.step_or_wait());
            let node = world.draw(4);
            let (store, chain) = files(&world, node);
            let steps = 50 + world.draw(400);
            (0..steps).for_each(|_| _ = world.step_or_wait());
            world.kill(node);
            (world.nodes[node].store, world.nodes[node].chain) = (store, chain);
            world.start_as(node, Operator::Restored);
            // Only one of the four nodes may be down at a time, so wait until the restored node votes again.
            while duties(&world)[node] != Duty::Votes {
                assert!(world.step_or_wait() && world.now_ms < round * 60_000, "seed {seed}");
            }
        }
        world.run_to_height(20, 400_000);
        world.assert_safe();
    }
}

#[test]
fn a_node_restored_with_all_its_files_learns_of_lost_votes_from_its_peers() {
    for seed in 0..8u64 {
        let mut world = grown(&[4], seed, 2);
        submit(&mut world, 1_000, 4);
        let steps = 50 + world.draw(150);
        (0..steps).for_each(|_| _ = world.step_or_wait());
        let node = world.draw(4);
        let ((store, chain), file) = (files(&world, node), world.nodes[node].file);
        world.run_to_height(6, 400_000);
        // Wait until every message has arrived.
        world.run_for(10_000);
        world.kill(node);
        (world.nodes[node].store, world.nodes[node].chain, world.nodes[node].file) = (store, chain, file);
        world.start(node);
        submit(&mut world, 2_000, 10);
        world.run_to_height(12, 400_000);
        world.assert_safe();
    }
}
