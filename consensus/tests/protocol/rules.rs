//! Tests the rules of SPEC 3.5 that depend on more than the node's own votes. Each test feeds inputs to a single node
//! and checks the resulting effects.

use bytes::Bytes;
use consensus::{Ed25519Verifier, Effect, Input, Message, Now};
use ledger_types::certificate::{Certified, Statement, VoteKind};
use ledger_types::hash::sha256;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use crate::common::{BODY, Subject, candidate};

/// A node that does not lead `view`. It is outside the leader's cluster if `is_outside` is set, and inside it
/// otherwise.
fn voter(shape: &[usize], view: u64, is_outside: bool) -> Subject {
    Subject::new(shape, |committee, place| {
        let leader = committee.leader(view);
        place != leader && (place.cluster != leader.cluster) == is_outside
    })
}

#[test]
fn v2_every_view_between_parent_and_child_must_be_nullified() {
    let mut node = voter(&[4], 4, false);
    assert_eq!(node.hear(node.certificate_from(Certified::Nullification { view: 3 }, 3)), []);
    let header = node.child_of_genesis(4);
    assert_eq!(node.hear_block(&header), [], "the node must not vote until views 1 and 2 are nullified");
    assert_eq!(node.hear(node.certificate_from(Certified::Nullification { view: 1 }, 1)), []);
    assert_eq!(
        node.hear(node.certificate_from(Certified::Nullification { view: 2 }, 2)),
        [(VoteKind::Notarize, 4)]
    );
}

#[test]
fn v2_a_range_covers_its_views() {
    let mut node = voter(&[4], 4, false);
    node.hear(node.certificate_from(Certified::Nullification { view: 3 }, 1));
    let header = node.child_of_genesis(4);
    assert_eq!(node.hear_block(&header), [(VoteKind::Notarize, 4)]);
}

#[test]
fn v2_the_body_must_be_here_and_the_parent_known() {
    let mut node = voter(&[4], 1, false);
    let header = node.child_of_genesis(1);
    assert_eq!(node.hear(node.propose(&header)), []);
    assert_eq!(node.feed(Input::ProposalChecked { block: header.id(), valid: true }), [], "not assembled");
    let assembled = Input::ProposalExecuted { block: header.id(), body: Bytes::new() };
    assert_eq!(node.feed(assembled), [(VoteKind::Notarize, 1)]);

    let mut node = voter(&[4], 1, false);
    let orphan = BlockHeader { parent: BlockId([7; 64]), ..node.child_of_genesis(1) };
    assert_eq!(node.hear_block(&orphan), []);
}

#[test]
fn v2_another_cluster_waits_for_the_cluster_certificate() {
    let mut node = voter(&[4, 4], 1, true);
    let header = node.child_of_genesis(1);
    assert_eq!(node.hear_block(&header), []);
    let statement = Statement::Notarize(candidate(&header));
    let members = node.members.clone();
    let mut proposing = members.iter().filter(|it| it.cluster == header.proposer.cluster);
    let mut others = members.iter().filter(|it| it.cluster != header.proposer.cluster).skip(1);
    let hear = |node: &mut Subject, place: Option<&ValidatorId>| {
        let vote = node.vote(*place.expect("enough members"), statement);
        node.hear(Message::Vote(vote))
    };
    assert_eq!(hear(&mut node, proposing.next()), []);
    assert_eq!(hear(&mut node, proposing.next()), []);
    assert_eq!(hear(&mut node, others.next()), [], "only votes from the proposer's cluster should count");
    assert_eq!(hear(&mut node, proposing.next()), [(VoteKind::Notarize, 1)]);
}

#[test]
fn v2_time_must_grow_and_may_not_run_far_ahead() {
    let mut node = voter(&[4], 1, false);
    let genesis_ms = node.tip.time_ms;
    let stale = BlockHeader { time_ms: genesis_ms, ..node.child_of_genesis(1) };
    assert_eq!(
        node.hear_block(&stale),
        [(VoteKind::Nullify, 1)],
        "the block is invalid, so the node must give up on the view immediately"
    );

    let mut node = voter(&[4], 1, false);
    let early = BlockHeader { time_ms: node.now.wall_ms + 700, ..node.child_of_genesis(1) };
    assert_eq!(node.hear_block(&early), []);
    assert_eq!(
        node.core.next_deadline(),
        Some(200),
        "a block dated 700 ms ahead must wait until it is only 500 ms ahead"
    );
    node.now = Now { monotonic_ms: 200, wall_ms: node.now.wall_ms + 200 };
    assert_eq!(node.feed(Input::Tick), [(VoteKind::Notarize, 1)]);
}

#[test]
fn v1_a_second_proposal_gets_no_vote() {
    let mut node = voter(&[4], 1, false);
    let first = node.child_of_genesis(1);
    let second = BlockHeader { entries_root: sha256(&[b"other"]), ..first.clone() };
    assert_eq!(node.hear_block(&first), [(VoteKind::Notarize, 1)]);
    assert_eq!(node.hear_block(&second), []);
}

#[test]
fn v3_finalize_waits_until_this_node_has_executed_the_block() {
    let mut node = voter(&[4], 1, false);
    let header = node.child_of_genesis(1);
    node.hear(node.propose(&header));
    let notarization = node.certificate(Certified::Notarization(candidate(&header)));
    assert_eq!(node.hear(notarization), []);
    assert_eq!(node.core.status().view, 1, "view 2 must not begin until the block is executed");
    assert!(node.assemble(&header).contains(&(VoteKind::Finalize, 1)));
    assert_eq!(node.core.status().view, 2);
}

#[test]
fn a_block_that_executes_differently_ends_the_view() {
    let mut node = voter(&[4], 1, false);
    let header = node.child_of_genesis(1);
    node.hear(node.propose(&header));
    let checked = Input::ProposalFailed { block: header.id(), scrutiny: consensus::Scrutiny::Check };
    assert_eq!(node.feed(checked), [(VoteKind::Nullify, 1)]);
}

#[test]
fn two_final_blocks_in_one_view_halt_the_node() {
    let mut node = voter(&[4], 1, false);
    let first = node.child_of_genesis(1);
    let second = BlockHeader { entries_root: sha256(&[b"other"]), ..first.clone() };
    node.hear(node.certificate(Certified::Finalization(candidate(&first))));
    let message = node.certificate(Certified::Finalization(candidate(&second)));
    let verified = Message::Certificate(message).verify(&node.committee, &Ed25519Verifier).unwrap();
    let from = node.others()[0];
    let effects = node.core.handle(node.now, Input::Message { from, message: verified });
    assert!(matches!(&effects[..], [Effect::Halt { certificates, .. }] if certificates.len() == 2));
    assert!(node.core.handle(node.now, Input::Tick).is_empty());
}

#[test]
fn a_faulty_node_that_shortens_every_range_does_not_stop_the_leaders() {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(12) == place);
    let others = node.others();
    for view in 1..12 {
        for (index, signer) in others.iter().enumerate() {
            // The faulty node votes first, and its NULLIFY covers only one view.
            let from_view = if index == 0 { view } else { 1 };
            let vote = node.vote(*signer, Statement::Nullify { from_view, view });
            node.hear(vote);
        }
        // Let this node time out, so that it casts the third honest NULLIFY.
        node.feed(Input::Pending { since_ms: Some(0) });
        node.wait(10_000);
    }
    assert_eq!(node.core.status().view, 12);
    let asked = node.take_effects().into_iter().rev().find_map(|effect| match effect {
        Effect::BuildProposal { view: 12, parent, time_ms, .. } => Some((parent, time_ms)),
        _ => None,
    });
    let (parent, time_ms) = asked.expect("the node should build a proposal for view 12");
    assert_eq!(parent, node.tip.id());
    let header = BlockHeader { time_ms, ..node.child_of_genesis(12) };
    let refs = Bytes::from_static(b"refs");
    let body = Bytes::from_static(BODY);
    node.feed(Input::ProposalBuilt { view: 12, header, refs, body });
    let proposed = node.take_messages().into_iter().find_map(|(_, message)| match message {
        Message::Propose(propose) => Some(propose.nullifications.len()),
        _ => None,
    });
    assert_eq!(proposed, Some(1), "the proposal must carry one nullification for all skipped views");
}

/// In this scenario, view 1 is both notarized and nullified, and so is view 2. Late votes are enough to cause this.
#[test]
fn a_leader_keeps_voting_if_the_parent_is_abandoned_before_its_block_is_built() {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(3) == place);
    let first = node.child_of_genesis(1);
    let second = node.child_of_genesis(2);
    node.hear_block(&first);
    node.hear(node.certificate(Certified::Notarization(candidate(&first))));
    node.hear(node.certificate(Certified::Nullification { view: 1 }));
    node.hear_block(&second);
    node.hear(node.certificate(Certified::Nullification { view: 2 }));
    node.take_effects();
    node.feed(Input::Pending { since_ms: Some(0) });
    let builds_on_first =
        |effect: &Effect| matches!(effect, Effect::BuildProposal { parent, .. } if *parent == first.id());
    assert!(node.take_effects().iter().any(builds_on_first));

    // While the executor is busy, the other nodes nullify view 3 and finalize a child of `second`.
    node.hear(node.certificate(Certified::Nullification { view: 3 }));
    let third = node.child(&second, 4);
    let parent = node.certificate(Certified::Notarization(candidate(&second)));
    node.hear(node.propose_with(&third, Bytes::from_static(b"refs"), Some(parent)));
    node.hear(node.certificate(Certified::Finalization(candidate(&third))));
    let abandons_first =
        |effect: &Effect| matches!(effect, Effect::Abandon { block } if *block == first.id());
    assert!(node.take_effects().iter().any(abandons_first));

    // The executor can no longer find the parent, so it builds no block.
    assert_eq!(node.feed(Input::NothingToPropose { view: 3 }), []);
    node.assemble(&third);
    assert_eq!(node.core.status().decided_height, 2);
    let fourth = node.child(&third, 5);
    assert_eq!(node.hear_block(&fourth), [(VoteKind::Notarize, 5)]);
}
