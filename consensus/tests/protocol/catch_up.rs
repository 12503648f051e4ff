//! A lagging node requests the final blocks that it missed. Any peer can supply them in runs (SPEC 3.11).

use bytes::Bytes;
use consensus::guard::Standing;
use consensus::message::BlockRange;
use consensus::{Effect, Input, Message, Recipients, Wanted};
use ledger_types::certificate::Certified;
use ledger_types::hash::sha256;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use crate::common::{BODY, Subject, World, candidate};

#[test]
fn a_node_that_was_away_for_200_blocks_catches_up() {
    for seed in 0..2 {
        let mut world = World::new(&[4], seed);
        world.is_durable_at_once = true;
        world.kill(3);
        (0..404).for_each(|batch| world.submit(batch));
        world.run_to_height(200, 2_000_000);
        world.start(3);
        world.run_to_height(202, 2_000_000);
        let runs = world.sent.iter().filter(|(_, message)| matches!(message, Message::Run(_))).count();
        assert!(runs > 0, "peers must send the missed blocks in runs");
        world.assert_safe();
    }
}

pub(crate) fn node() -> Subject {
    Subject::new(&[4], |committee, place| (1..=3).all(|view| committee.leader(view) != place))
}

/// The id and body of each block that the node asks the shell to check with `CheckStored`.
fn handed_out(effects: &[Effect]) -> Vec<(BlockId, Bytes)> {
    let stored = |effect: &Effect| match effect {
        Effect::CheckStored { header, body } => Some((header.id(), body.clone())),
        _ => None,
    };
    effects.iter().filter_map(stored).collect()
}

/// The heights of the `Commit` effects.
fn committed(effects: &[Effect]) -> Vec<u64> {
    let height = |effect: &Effect| match effect {
        Effect::Commit { header, .. } => Some(header.height),
        _ => None,
    };
    effects.iter().filter_map(height).collect()
}

/// Answers `CheckStored` effects until none is left, treating a block as valid if its body is `BODY`. Returns the
/// committed heights.
pub(crate) fn execute_all(node: &mut Subject) -> Vec<u64> {
    let mut heights = Vec::new();
    loop {
        let effects: Vec<Effect> = node.effects.clone();
        node.effects.retain(|effect| matches!(effect, Effect::Send { .. } | Effect::Fetch { .. }));
        heights.extend(committed(&effects));
        let blocks = handed_out(&effects);
        if blocks.is_empty() {
            return heights;
        }
        for (block, body) in blocks {
            let answer = match body == BODY {
                true => Input::ProposalChecked { block, valid: true },
                false => Input::ProposalMissing { block, missing: Vec::new() },
            };
            node.feed(answer);
        }
    }
}

/// Returns a lagging node and a chain of five blocks. The node has received only the last block's finalization.
fn behind() -> (Subject, Vec<BlockHeader>) {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 5);
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[4]))));
    (node, chain)
}

/// Replaces the block bodies in a run.
pub(crate) fn with_bodies(run: Message, bodies: Vec<Bytes>) -> Message {
    match run {
        Message::Run(run) => Message::Run(Box::new(BlockRange { bodies, ..*run })),
        other => unreachable!("{other:?}"),
    }
}

#[test]
fn a_run_is_requested_and_committed_in_order() {
    let (mut node, chain) = behind();
    let (peer, from_height) = node.asked_for_run();
    assert_eq!(from_height, 1);
    node.hear_from(peer, node.run(&chain));
    assert_eq!(execute_all(&mut node), [1, 2, 3, 4, 5]);
    node.wait(5_000);
    assert_eq!(node.take_questions(), [], "a node that has caught up should send no requests");
}

#[test]
fn if_a_peer_sends_no_run_the_others_are_asked_in_turn() {
    let (mut node, _) = behind();
    let mut peers: Vec<ValidatorId> = (0..3).map(|_| node.asked_for_run().0).collect();
    peers.sort_unstable();
    assert_eq!(peers, node.others());
}

#[test]
fn if_the_signers_have_pruned_the_next_block_the_remaining_peer_is_asked() {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 5);
    let others = node.others();
    let signers = [node.own, others[0], others[1]];
    node.hear(node.certificate_by(Certified::Finalization(candidate(&chain[4])), 5, &signers));
    let next_asked = |node: &mut Subject| {
        for peer in &others {
            node.hear(node.heartbeat(*peer, 6, 5, 5));
        }
        node.asked_for_run()
    };
    let asked: Vec<_> = (0..4).map(|_| next_asked(&mut node).0).collect();
    assert!(asked[..3].iter().all(|peer| signers.contains(peer)), "{asked:?}");
    assert_eq!(asked[3], others[2]);

    node.hear_from(others[2], node.run(&chain[..2]));
    assert_eq!(execute_all(&mut node), [1, 2]);
    assert_eq!(next_asked(&mut node), (others[2], 3), "the peer that has answered should be asked again");
}

#[test]
fn an_invalid_body_is_dropped_and_the_next_peer_asked_at_once() {
    let (mut node, chain) = behind();
    let (faulty, _) = node.asked_for_run();
    let bodies = vec![Bytes::from_static(BODY), Bytes::from_static(b"invalid"), Bytes::from_static(BODY)];
    node.hear_from(faulty, with_bodies(node.run(&chain), bodies));
    assert_eq!(execute_all(&mut node), [1], "the valid block must be kept");
    let questions = node.take_questions();
    let [(Recipients::One(next), Wanted::Blocks { from_height: 2 })] = questions[..] else {
        unreachable!("expected one immediate request for a run starting at height 2: {questions:?}")
    };
    assert_ne!(next, faulty);
    node.hear_from(next, node.run(&chain[1..]));
    assert_eq!(execute_all(&mut node), [2, 3, 4, 5]);
}

/// A run with all bodies, each invalid. Until the first is executed, no block seems to be missing.
fn forged(node: &Subject, chain: &[BlockHeader]) -> Message {
    with_bodies(node.run(chain), vec![Bytes::from_static(b"invalid"); chain.len()])
}

#[test]
fn after_a_forged_run_up_to_the_goal_the_next_peer_is_asked() {
    let (mut node, chain) = behind();
    let (faulty, _) = node.asked_for_run();
    node.hear_from(faulty, forged(&node, &chain));
    assert_eq!(execute_all(&mut node), [0_u64; 0]);
    let (next, from_height) = node.asked_for_run();
    assert_eq!((next == faulty, from_height), (false, 1));
    node.hear_from(next, node.run(&chain));
    assert_eq!(execute_all(&mut node), [1, 2, 3, 4, 5]);
}

#[test]
fn a_forged_run_does_not_void_the_request_to_another_peer() {
    let (mut node, chain) = behind();
    let (faulty, _) = node.asked_for_run();
    let (honest, _) = node.asked_for_run();
    node.hear_from(faulty, forged(&node, &chain));
    assert_eq!(execute_all(&mut node), [0_u64; 0]);
    node.hear_from(honest, node.run(&chain));
    assert_eq!(execute_all(&mut node), [1, 2, 3, 4, 5]);
}

#[test]
fn a_peer_with_prompt_but_useless_answers_gets_only_its_share_of_the_requests() {
    let useless: [fn(&Subject, &[BlockHeader]) -> Message; 3] = [
        forged,
        |node, chain| node.run(&chain[1..]),
        |node, chain| with_bodies(node.run(chain), vec![Bytes::from_static(b"invalid")]),
    ];
    for answer in useless {
        for faulty in node().others() {
            let (mut node, chain) = behind();
            let mut asked = Vec::new();
            // The requests to the others are lost, so the faulty peer is the only one that has answered.
            for _ in 0..9 {
                for peer in node.others() {
                    node.hear(node.heartbeat(peer, 6, 5, 5));
                }
                let (peer, _) = node.asked_for_run();
                asked.push(peer);
                if peer == faulty {
                    node.hear_from(faulty, answer(&node, &chain));
                    assert_eq!(execute_all(&mut node), [0_u64; 0]);
                }
            }
            assert_eq!(asked.iter().filter(|peer| **peer == faulty).count(), 3, "{asked:?}");
        }
    }
}

#[test]
fn a_proposer_that_repeats_invalid_refs_does_not_keep_its_final_block_from_being_requested() {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 1);
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[0]))));
    let asked = (0..50).find_map(|_| {
        node.hear_from(chain[0].proposer, node.propose_with(&chain[0], Bytes::from_static(b"bad"), None));
        node.feed(Input::ProposalMissing { block: chain[0].id(), missing: Vec::new() });
        node.wait(100);
        node.take_questions().pop()
    });
    let Some((Recipients::One(peer), Wanted::Blocks { from_height: 1 })) = asked else {
        unreachable!("expected a request for a run: {asked:?}")
    };
    node.take_effects();
    node.hear_from(peer, node.run(&chain));
    assert_eq!(execute_all(&mut node), [1]);
}

#[test]
fn a_run_with_few_bodies_is_committed_as_far_as_they_go() {
    let (mut node, chain) = behind();
    let (peer, _) = node.asked_for_run();
    node.hear_from(peer, with_bodies(node.run(&chain), vec![Bytes::from_static(BODY); 2]));
    assert_eq!(execute_all(&mut node), [1, 2]);
    assert_eq!(node.asked_for_run().1, 3);
}

#[test]
fn a_run_that_ends_early_is_committed_and_the_rest_requested() {
    let (mut node, chain) = behind();
    let (peer, _) = node.asked_for_run();
    node.hear_from(peer, node.run(&chain[..2]));
    assert_eq!(execute_all(&mut node), [1, 2]);
    let (peer, from_height) = node.asked_for_run();
    assert_eq!(from_height, 3);
    node.hear_from(peer, node.run(&chain[2..]));
    assert_eq!(execute_all(&mut node), [3, 4, 5]);
}

#[test]
fn a_run_from_another_height_is_ignored() {
    let (mut node, chain) = behind();
    let (faulty, _) = node.asked_for_run();
    node.hear_from(faulty, node.run(&chain[1..]));
    assert_eq!(execute_all(&mut node), [0_u64; 0]);
    let (next, from_height) = node.asked_for_run();
    assert_eq!((next == faulty, from_height), (false, 1));
}

#[test]
fn an_unrequested_run_is_ignored() {
    let (mut node, chain) = behind();
    let (peer, _) = node.asked_for_run();
    for other in node.others().into_iter().filter(|other| *other != peer) {
        node.hear_from(other, node.run(&chain));
    }
    assert_eq!(execute_all(&mut node), [0_u64; 0]);
    node.hear_from(peer, node.run(&chain));
    assert_eq!(execute_all(&mut node), [1, 2, 3, 4, 5]);
    node.hear_from(peer, node.run(&chain));
    assert_eq!(execute_all(&mut node), [0_u64; 0]);
}

#[test]
fn nothing_is_committed_without_a_finalization() {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 3);
    for header in &chain {
        node.hear_block(header);
        node.hear(node.certificate(Certified::Notarization(candidate(header))));
    }
    assert_eq!(committed(&node.take_effects()), [0_u64; 0]);
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[1]))));
    assert_eq!(
        committed(&node.take_effects()),
        [1, 2],
        "block 3 must not be committed, because it is only notarized"
    );
}

#[test]
fn a_run_that_does_not_extend_the_head_halts_the_node() {
    let mut node = node();
    let header = node.child_of_genesis(1);
    node.hear_block(&header);
    node.hear(node.certificate(Certified::Finalization(candidate(&header))));
    assert_eq!(committed(&node.take_effects()), [1]);
    let beside = BlockHeader { entries_root: sha256(&[b"other"]), ..header };
    let fork = node.chain(&beside, 2, 2);
    node.hear(node.certificate(Certified::Finalization(candidate(&fork[1]))));
    let (peer, from_height) = node.asked_for_run();
    assert_eq!(from_height, 2);
    node.hear_from(peer, node.run(&fork));
    let effects = node.take_effects();
    let [Effect::Halt { certificates, .. }] = &effects[..] else {
        unreachable!("expected a single Halt effect: {effects:?}")
    };
    let proves = |header| certificates.iter().any(|it| it.certified().candidate() == Some(candidate(header)));
    assert!(proves(&fork[1]), "Halt should include the fork's finalization");
}

#[test]
fn a_finalization_below_the_head_halts_the_node() {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 3);
    for header in &chain {
        node.hear_block(header);
        node.hear(node.certificate(Certified::Notarization(candidate(header))));
    }
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[2]))));
    assert_eq!(committed(&node.take_effects()), [1, 2, 3]);
    let beside = node.child(&chain[0], 7);
    node.hear(node.certificate(Certified::Finalization(candidate(&beside))));
    assert!(
        matches!(&node.take_effects()[..], [Effect::Halt { certificates, .. }] if !certificates.is_empty())
    );
}

#[test]
fn a_run_brings_the_body_of_a_block_whose_entries_are_missing() {
    let (mut node, chain) = behind();
    node.hear(node.propose(&chain[0]));
    // The node has executed the proposal's parent. But the finalization is for a later block, and the node does not
    // know the blocks in between.
    let (peer, _) = node.asked_for_run();
    node.hear_from(peer, node.run(&chain));
    assert_eq!(execute_all(&mut node), [1, 2, 3, 4, 5]);

    let mut node = self::node();
    let chain = node.chain(&node.tip, 1, 5);
    node.hear(node.propose(&chain[0]));
    node.feed(Input::ProposalMissing { block: chain[0].id(), missing: vec![0, 2] });
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[4]))));
    let (peer, _) = node.asked_for_run();
    node.hear_from(peer, node.run(&chain));
    assert_eq!(execute_all(&mut node), [1, 2, 3, 4, 5]);
}

#[test]
fn the_memory_of_a_lagging_node_does_not_grow_with_its_lag() {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 500);
    // The first proposal is lost. The others arrive, each with its finalization.
    for header in &chain[1..] {
        node.hear(node.propose(header));
        node.hear(node.certificate(Certified::Finalization(candidate(header))));
        assert!(node.core.status().undecided <= 66, "{:?}", node.core.status());
    }
    assert_eq!(node.core.status().final_height, 500);
    // The node dropped most of these proposals, but it receives all the blocks in runs.
    while node.core.status().decided_height < 500 {
        let (peer, from) = node.asked_for_run();
        node.hear_from(peer, node.run(&chain[usize::try_from(from).unwrap() - 1..]));
        execute_all(&mut node);
    }
    assert_eq!(node.core.status().undecided, 0);
}

/// After a crash and restart, a node must commit every block that is final according to its own files. It must not wait
/// for a connection to a peer that has the later blocks.
#[test]
fn a_restarted_node_commits_its_own_blocks_without_waiting_for_higher_ones() {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 2);
    node.hear_block(&chain[0]);
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[0]))));
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[1]))));
    node.restart(Standing::Current);
    assert_eq!(execute_all(&mut node), [1]);
}

#[test]
fn an_invalid_run_does_not_replace_a_recorded_body() {
    let mut node = node();
    let chain = node.chain(&node.tip, 1, 4);
    for header in &chain[..2] {
        node.hear_block(header);
        node.hear(node.certificate(Certified::Notarization(candidate(header))));
    }
    node.restart(Standing::Trusted);
    node.hear(node.certificate(Certified::Finalization(candidate(&chain[3]))));
    // The first block is being executed. The second block is waiting for the first, and its body is in the vote store.
    assert_eq!(handed_out(&node.effects).len(), 1);
    let checks = node.effects.clone();
    let (faulty, _) = node.asked_for_run();
    node.effects = checks;
    node.effects.retain(|effect| matches!(effect, Effect::CheckStored { .. }));
    node.hear_from(faulty, with_bodies(node.run(&chain), vec![Bytes::from_static(b"invalid"); 2]));
    assert_eq!(execute_all(&mut node), [1, 2]);
    let (peer, from_height) = node.asked_for_run();
    assert_eq!(from_height, 3);
    node.hear_from(peer, node.run(&chain[2..]));
    assert_eq!(execute_all(&mut node), [3, 4]);
}
