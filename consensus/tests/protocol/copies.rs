//! Tests nodes whose files are all copies, including `vote-generation` (SPEC 3.10, G6). Such a node cannot tell whether it
//! was moved or restored.

use consensus::guard::Standing;
use consensus::message::AnswerStanding;
use consensus::{Duty, Effect, Input, Message, Wanted};
use ledger_types::certificate::{Certified, Statement, VoteKind};

use crate::common::{Answer, Store, Subject, World, candidate};
use crate::machines::{duties, grown, submit, time_until_all_vote};

fn copy(shape: &[usize]) -> Subject {
    Subject::starting(shape, |_, _| true, Standing::Copied, Store::new())
}

fn answer_of(standing: AnswerStanding) -> Answer {
    Answer { standing, ..Answer::NEW }
}

fn move_node(world: &mut World, node: usize) {
    world.put_back(node, world.copy_of(node));
}

#[test]
fn a_copy_votes_only_after_every_validator_has_answered() {
    let mut node = copy(&[4]);
    let peers = node.others();
    for peer in &peers[..2] {
        node.hear(node.guard_answer(*peer, Answer::NEW));
    }
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!((node.wait(9_000), node.core.status().duty), (vec![], Duty::Forgot));
    node.hear(node.guard_answer(peers[2], answer_of(AnswerStanding::Guarded)));
    assert_eq!(node.core.status().duty, Duty::Votes);
}

#[test]
fn a_copy_that_is_shown_a_later_vote_is_guarded() {
    let mut node = copy(&[4]);
    let seen_vote = Some(node.vote(node.own, Statement::Nullify { from_view: 1, view: 1 }));
    for _ in 0..2 {
        for peer in node.others() {
            node.hear(node.guard_answer(peer, Answer { seen_vote, ..answer_of(AnswerStanding::Guarded) }));
        }
    }
    assert_eq!(node.core.status().duty, Duty::Forgot);
}

#[test]
fn a_copy_never_signs_in_a_view_of_which_a_peer_has_a_certificate() {
    for standing in [AnswerStanding::Voting, AnswerStanding::Guarded] {
        let mut node = copy(&[4]);
        let proof = Some(node.certificate_from(Certified::Nullification { view: 5 }, 5));
        for peer in node.others() {
            node.hear(
                node.guard_answer(peer, Answer { mark: 5, proof: proof.clone(), ..answer_of(standing) }),
            );
        }
        // Voting peers are left to finish view 6 by themselves, but only for a while.
        let waits = standing == AnswerStanding::Voting;
        assert_eq!(node.core.status().duty, if waits { Duty::SilentUpTo(6) } else { Duty::Votes });
        node.feed(Input::Pending { since_ms: Some(0) });
        let mut votes = node.wait(10_000);
        votes.extend(node.hear(node.request(node.others()[0], Wanted::Range { from_view: 1, to_view: 4 })));
        assert!(!votes.is_empty() && votes.iter().all(|vote| *vote == (VoteKind::Nullify, 6)), "{votes:?}");
    }
}

#[test]
fn a_copy_recovers_like_a_restored_node_if_a_quorum_votes_without_it() {
    let mut node = copy(&[7]);
    for peer in node.others().into_iter().take(5) {
        node.hear(node.guard_answer(peer, Answer::NEW));
    }
    assert_eq!(node.core.status().duty, Duty::Forgot);
    node.wait(8_000);
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(1));
}

#[test]
fn three_old_copies_do_not_replace_the_blocks_of_the_fourth_node() {
    for seed in 0..3 {
        let mut world = grown(&[4], seed, 1);
        let copies = [0, 1, 2].map(|node| world.copy_of(node));
        let height = world.heights()[0];
        submit(&mut world, 100, 1);
        world.run_to_height(height + 1, 400_000);
        world.kill(3);
        for (node, files) in copies.into_iter().enumerate() {
            world.put_back(node, files);
        }
        submit(&mut world, 200, 1);
        // A restart must not make them forget that they are copies.
        for _ in 0..2 {
            (0..3).for_each(|node| world.kill(node));
            (0..3).for_each(|node| world.start(node));
            world.run_for(3_000);
            assert_eq!(world.heights()[..3], [height; 3]);
        }
        // The restart has made the fourth node forget which votes it saw. Its certificates remain.
        world.start(3);
        world.run_for(3_000);
        assert!(world.heights().iter().all(|it| *it > height), "{:?}", world.heights());
        world.assert_safe();
    }
}

#[test]
fn nodes_can_move_together_or_in_quick_succession() {
    for (seed, shape, gap_ms) in [(1, &[4][..], 0), (2, &[4], 100), (3, &[2], 100), (4, &[2, 2], 0)] {
        let mut world = grown(shape, seed, 1);
        let height = world.heights()[0];
        // Leave a view unfinished.
        submit(&mut world, 100, 1);
        (0..15 * seed).for_each(|_| _ = world.step());
        for node in 0..world.nodes.len() {
            move_node(&mut world, node);
            world.start(node);
            world.run_for(gap_ms);
        }
        let took_ms = time_until_all_vote(&mut world);
        assert!(took_ms < 5_000, "{shape:?}: {took_ms} ms");
        submit(&mut world, 200, 1);
        world.run_to_height(height + 2, 400_000);
        world.run_for(2_000);
        world.kill(0);
        world.start(0);
        assert_eq!(duties(&world)[0], Some(Duty::Asks), "the next start must be an ordinary one");
        world.assert_safe();
    }
}

#[test]
fn two_branches_with_the_same_floor_are_noticed_without_a_block() {
    let mut nodes = [0, 1].map(|seat| Subject::new(&[4], |_, place| place.node == seat));
    for node in &mut nodes {
        let mut header = node.child_of_genesis(1);
        header.time_ms += u64::from(node.own.node);
        node.hear(node.certificate(Certified::Finalization(candidate(&header))));
        node.wait(6_000);
        node.take_effects();
    }
    let [one, other] = &mut nodes;
    one.wait(1_000);
    for (_, message) in one.take_messages().into_iter().filter(|(_, it)| matches!(it, Message::Heartbeat(_)))
    {
        other.hear_from(one.own, message);
    }
    for (_, message) in other.take_messages() {
        one.hear_from(other.own, message);
    }
    assert!(one.take_effects().iter().any(|effect| matches!(effect, Effect::Halt { .. })));
}
