//! Tests how the core moves from one epoch to the next (SPEC 3.16).

use std::sync::Arc;

use consensus::guard::Standing;
use consensus::{
    Committee, Duty, Ed25519Verifier, Effect, Frame, Input, Message, Record, RecordKey, Route, VerifyError,
    Wanted,
};
use ledger_types::certificate::VoteKind::{Finalize, Notarize, Nullify};
use ledger_types::certificate::{Candidate, Certificate, Certified, Statement};
use ledger_types::topology::QuorumRule;
use ledger_types::{BlockHeader, BlockId, Epoch, NetworkId, Rollback, Topology, ValidatorId, VoteKey};

use crate::common::{Answer, Subject, candidate, topology};

/// How long a node waits for the tip to become final: twice the initial estimate of the message delay.
const TIP_MS: u64 = 100;

/// Returns a node and a boundary block. The node is one of four validators and leads view 4. The boundary is proposed
/// in view 1 and adds a fifth validator.
fn before_boundary() -> (Subject, BlockHeader) {
    let node = Subject::new(&[4], |committee, place| committee.leader(4) == place);
    let boundary = BlockHeader { next_cfg_hash: Some(topology(&[5]).cfg_hash()), ..node.child_of_genesis(1) };
    (node, boundary)
}

/// Returns a node that is in view 2, together with a boundary block that is notarized but not final.
fn at_open_boundary() -> (Subject, BlockHeader) {
    let (mut node, boundary) = before_boundary();
    assert_eq!(node.hear_block(&boundary), [(Notarize, 1)]);
    assert_eq!(node.hear(notarization(&node, &boundary, 1)), [(Finalize, 1)]);
    node.take_effects();
    (node, boundary)
}

fn notarization(node: &Subject, block: &BlockHeader, view: u64) -> Certificate {
    node.certificate(Certified::Notarization(Candidate { view, ..candidate(block) }))
}

fn finalization(node: &Subject, block: &BlockHeader, view: u64) -> Certificate {
    node.certificate(Certified::Finalization(Candidate { view, ..candidate(block) }))
}

fn nullification(node: &Subject, view: u64) -> Certificate {
    node.certificate(Certified::Nullification { view })
}

/// Finalizes the boundary in view 3, and restarts the node in the next epoch with the boundary as its head.
fn cross(node: &mut Subject, boundary: &BlockHeader, standing: Standing) {
    node.hear(finalization(node, boundary, 3));
    let epoch = Epoch::after(boundary, topology(&[5])).expect("the boundary block should name this topology");
    node.committee = Arc::new(Committee::of(node.committee.lineage().clone(), &epoch));
    node.members = epoch.topology.validators().map(|(place, _)| place).collect();
    node.tip = boundary.clone();
    node.restart(standing);
}

fn verdict(node: &Subject, message: Message) -> Result<(), VerifyError> {
    message.verify(&node.committee, &Ed25519Verifier).map(drop)
}

#[test]
fn e2_views_continue_from_the_boundarys_header_and_old_signatures_are_void() {
    let (mut node, boundary) = at_open_boundary();
    let old_vote = node.vote(node.others()[0], Statement::Nullify { from_view: 2, view: 2 });
    let old_child = node.propose(&node.child(&boundary, 2));
    cross(&mut node, &boundary, Standing::Trusted);
    assert_eq!(node.core.status().view, 2);
    assert_eq!(node.stored(&RecordKey::Floor), Some(Record::Floor { epoch: 1, view: 1 }));
    assert_eq!(verdict(&node, Message::Vote(old_vote)), Err(VerifyError::BadSignature(old_vote.signer)));
    assert_eq!(verdict(&node, old_child), Err(VerifyError::ForeignHeader));
    assert_eq!(node.hear_block(&node.child(&boundary, 2)), [(Notarize, 2)]);
}

#[test]
fn e2_a_node_whose_floor_is_in_a_later_epoch_only_follows() {
    let (mut node, boundary) = at_open_boundary();
    let before = (Arc::clone(&node.committee), node.members.clone(), node.tip.clone());
    cross(&mut node, &boundary, Standing::Trusted);
    (node.committee, node.members, node.tip) = before;
    node.restart(Standing::Trusted);
    assert_eq!(node.core.status().duty, Duty::Follows);
    assert_eq!(node.hear_block(&node.child_of_genesis(1)), []);
    assert_eq!(node.wait(5_000), []);
    node.hear(finalization(&node, &boundary, 3));
    assert_eq!(node.stored(&RecordKey::Floor), Some(Record::Floor { epoch: 1, view: 1 }));
}

#[test]
fn e3_a_repeated_vote_comes_with_the_notarization_that_peers_may_have_missed() {
    let (mut node, boundary) = before_boundary();
    node.hear_block(&boundary);
    // Let view 1 time out, so that the node sends no FINALIZE. A FINALIZE would also make it resend the notarization,
    // and the test must show that the repeated vote alone does so.
    assert_eq!(node.wait(1_000).first(), Some(&(Nullify, 1)));
    node.hear(notarization(&node, &boundary, 1));
    node.hear(nullification(&node, 2));
    node.take_effects();
    assert_eq!(node.wait(3 * TIP_MS), [(Notarize, 3)]);
    let expected = Message::Certificate(notarization(&node, &boundary, 1));
    assert!(node.take_messages().iter().any(|(_, message)| *message == expected));
}

#[test]
fn e3_nothing_is_built_on_a_boundary() {
    let (mut node, boundary) = at_open_boundary();
    assert_eq!(node.hear_block(&node.child(&boundary, 2)), [(Nullify, 2)]);
    node.hear(notarization(&node, &boundary, 3));
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(node.core.status().leader, node.own);
    let is_work =
        |effect: &Effect| matches!(effect, Effect::BuildProposal { .. } | Effect::CheckProposal { .. });
    assert!(!node.take_effects().iter().any(is_work));
}

#[test]
fn e3_an_overdue_boundary_is_voted_for_again_even_without_a_leader() {
    let (mut node, boundary) = at_open_boundary();
    let leader = node.committee.leader(2);
    node.restart(Standing::Trusted);
    node.feed(Input::ProposalChecked { block: boundary.id(), valid: true });
    node.feed(Input::Reachable(node.others().into_iter().filter(|peer| *peer != leader).collect()));
    assert_eq!(node.wait(TIP_MS - 1), []);
    assert!(node.wait(1).contains(&(Notarize, 2)));
    assert_eq!(node.hear(notarization(&node, &boundary, 2)), [(Finalize, 2)]);
}

#[test]
fn e3_a_repeated_vote_is_never_the_second_of_its_view() {
    let (mut node, _) = at_open_boundary();
    node.hear(nullification(&node, 1));
    assert_eq!(node.hear_block(&node.child_of_genesis(2)), [(Notarize, 2)]);
    assert!(!node.wait(4 * TIP_MS).contains(&(Notarize, 2)));
}

#[test]
fn e4_a_core_ends_with_one_commit_of_the_boundary_however_often_it_is_finalized() {
    for views in [[1, 3], [3, 1]] {
        let (mut node, boundary) = at_open_boundary();
        for view in views {
            node.hear(finalization(&node, &boundary, view));
        }
        let effects = node.take_effects();
        assert_eq!(effects.iter().filter(|it| matches!(it, Effect::Commit { .. })).count(), 1);
        assert!(!effects.iter().any(|it| matches!(it, Effect::Halt { .. })));
        node.feed(Input::Pending { since_ms: Some(0) });
        assert_eq!(node.core.next_deadline(), None);
        assert_eq!(node.wait(5_000), []);
    }
}

#[test]
fn e4_floor_evidence_and_archive_outlast_an_epoch() {
    let (mut node, boundary) = at_open_boundary();
    let offender = node.others()[0];
    node.hear(node.vote(offender, Statement::Finalize(candidate(&boundary))));
    node.hear(node.vote(offender, Statement::Nullify { from_view: 1, view: 1 }));
    cross(&mut node, &boundary, Standing::Current);
    let kept =
        [RecordKey::Floor, RecordKey::Evidence { epoch: 0, offender }, RecordKey::FinalizedAt { height: 1 }];
    assert_eq!(node.store.into_keys().collect::<Vec<_>>(), kept.map(|key| key.encode()));
}

#[test]
fn e5_a_guard_carries_over_unless_its_bound_is_at_most_the_boundarys_view() {
    for (bound, duty) in [(None, Duty::Forgot), (Some(2), Duty::Forgot), (Some(1), Duty::Asks)] {
        let (mut node, boundary) = at_open_boundary();
        let guard = Record::Guard { epoch: 0, bound };
        node.store.insert(guard.key().encode(), guard.value());
        cross(&mut node, &boundary, Standing::Current);
        assert_eq!((node.core.status().duty, node.stored(&guard.key())), (duty, None));
        node.restart(Standing::Current);
        assert_eq!(node.core.status().duty, duty, "a crash must not change the duty (bound {bound:?})");
    }
}

#[test]
fn e5_an_unproven_start_at_an_open_boundary_does_not_guard_the_node_in_the_next_epoch() {
    let (mut node, boundary) = at_open_boundary();
    node.restart(Standing::Unproven);
    node.feed(Input::ProposalChecked { block: boundary.id(), valid: true });
    for peer in node.others() {
        node.hear(node.guard_answer(peer, Answer { mark: 1, ..Answer::NEW }));
    }
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(2));
    node.hear(notarization(&node, &boundary, 2));
    assert_eq!(node.core.status().duty, Duty::Votes);
    cross(&mut node, &boundary, Standing::Unproven);
    assert_eq!(node.core.status().duty, Duty::Asks);
}

#[test]
fn e6_a_frame_has_one_encoding_and_that_of_epoch_0_is_a_plain_message() {
    let (node, _) = before_boundary();
    let message = node.heartbeat(node.own, 1, 0, 0);
    let plain = message.encode();
    let framed = |version: u8, epoch: u64| [&[version][..], &epoch.to_be_bytes(), &plain[1..]].concat();
    for (epoch, bytes) in [(0, plain.clone()), (1, framed(2, 1)), (u64::MAX, framed(2, u64::MAX))] {
        assert_eq!(message.encode_frame(epoch), bytes);
        assert!((0..bytes.len()).all(|end| Frame::decode(bytes[..end].to_vec().into()).is_err()));
        assert_eq!(Frame::decode(bytes.into()).unwrap(), Frame { epoch, message: message.clone() });
    }
    assert!(Frame::decode(framed(2, 0).into()).is_err());
    assert!(Frame::decode(framed(3, 1).into()).is_err());
}

#[test]
fn e6_frames_are_routed_by_the_epochs_of_sender_and_subject() {
    let (mut node, boundary) = at_open_boundary();
    let stale = Message::Certificate(finalization(&node, &boundary, 1));
    cross(&mut node, &boundary, Standing::Trusted);
    let child = node.child(&boundary, 2);
    let certificate = Message::Certificate(finalization(&node, &child, 2));
    let run = node.run(&[child]);
    let heartbeat = node.heartbeat(node.own, 2, 1, 1);
    let request = node.request(node.own, Wanted::Blocks { from_height: 1 });
    let fetch = Message::Fetch(consensus::RunRequest::whole(1));
    let send_run = Route::SendRun { from_height: 1 };
    let send_boundary = Route::SendBoundary { epoch: 0 };
    // Each case lists the sender's epoch, a message, and two expected routes. The first route applies if both sender
    // and receiver are validators in epoch 1. The second applies otherwise.
    let cases = [
        (0, &heartbeat, [send_boundary; 2]),
        (1, &heartbeat, [Route::Core, Route::Drop]),
        (2, &heartbeat, [Route::Early; 2]),
        (0, &request, [send_run; 2]),
        (1, &request, [Route::Core, send_run]),
        (2, &request, [send_run; 2]),
        (0, &fetch, [send_run; 2]),
        (1, &fetch, [Route::Core, send_run]),
        (3, &certificate, [Route::Core, Route::Drop]),
        (3, &run, [Route::Core, Route::Drop]),
        (1, &stale, [Route::Drop; 2]),
        (2, &stale, [Route::Drop; 2]),
    ];
    for (epoch, message, routes) in cases {
        let frame = Frame { epoch, message: message.clone() };
        assert_eq!([true, false].map(|both| frame.route(&node.committee, both)), routes, "{frame:?}");
    }
}

#[test]
fn e6_a_boundarys_finalization_from_before_a_rollback_is_dropped_unverified() {
    let (node, boundary) = before_boundary();
    let frame = Frame { epoch: 1, message: Message::Certificate(finalization(&node, &boundary, 1)) };
    for (origin, route) in [(&boundary, Route::Drop), (&node.tip, Route::Core)] {
        let lineage =
            node.committee.lineage().clone().then(Rollback { height: origin.height, block: origin.id() });
        assert_eq!(frame.route(&Committee::new(lineage, 0, topology(&[4]), &node.tip.id()), true), route);
    }
}

#[test]
fn e6_any_finalization_of_the_boundary_replaces_a_damaged_one() {
    for view in [1, 3] {
        let (mut node, boundary) = before_boundary();
        let damaged = finalization(&node, &boundary, 3);
        node.hear(damaged.clone());
        node.store.remove(&Record::Certificate(damaged).key().encode()).unwrap();
        node.restart(Standing::Old);
        let answer = Message::Certificate(finalization(&node, &boundary, view));
        assert!(!node.core.status().has_passed(&answer));
        node.hear(answer);
        assert_eq!(node.asked_for_run().1, 1);
    }
}

#[test]
fn e7_a_run_ends_at_a_boundary_and_only_there_may_its_finalization_be_of_a_later_view() {
    let (node, boundary) = before_boundary();
    let beyond = node.run(&[boundary.clone(), node.child(&boundary, 2)]);
    assert_eq!(verdict(&node, beyond), Err(VerifyError::BrokenRun));
    for (block, expected) in [(boundary, Ok(())), (node.child_of_genesis(1), Err(VerifyError::BrokenRun))] {
        let later = finalization(&node, &block, 3);
        let Message::Run(mut run) = node.run(&[block]) else { unreachable!("a run") };
        run.certificate = Some(later);
        assert_eq!(verdict(&node, Message::Run(run)), expected);
    }
}

#[test]
fn e12_by_nodes_neither_votes_nor_certificates_need_a_cluster_certificate() {
    for (rule, is_enough) in [(QuorumRule::Clusters, false), (QuorumRule::Nodes, true)] {
        let mut node = Subject::new(&[2, 2], |committee, place| committee.leader(1).cluster != place.cluster);
        let topology = topology(&[2, 2]).with_rule(rule);
        node.committee = Arc::new(Committee::new(node.committee.network_id(), 0, topology, &node.tip.id()));
        node.restart(Standing::Trusted);
        let block = node.child_of_genesis(1);
        let is_up = |peer: &ValidatorId| *peer == block.proposer || peer.cluster == node.own.cluster;
        node.feed(Input::Reachable(node.others().into_iter().filter(is_up).collect()));
        assert_eq!(node.hear_block(&block), Vec::from_iter(is_enough.then_some((Notarize, 1))));
        assert_eq!(verdict(&node, Message::Certificate(notarization(&node, &block, 1))).is_ok(), is_enough);
    }
}

#[test]
fn a_topology_without_vacant_places_has_the_hash_and_the_leaders_of_released_nodes() {
    let mut clusters = topology(&[4, 3, 5]).clusters().to_vec();
    for validator in clusters.iter_mut().flat_map(|cluster| &mut cluster.validators) {
        validator.vote_key = VoteKey(validator.net_key.0.map(|byte| !byte));
    }
    let committee = Committee::new(NetworkId::ZERO, 0, Topology::new(clusters).unwrap(), &BlockId([9; 64]));
    assert_eq!(
        committee.cfg_hash().to_string(),
        "3f8bbe3c8a4bed63ba6f277cb19c1cf30691825d300d51e6b568f322bb221340"
    );
    let leaders = (1..=15).map(|view| committee.leader(view));
    let (clusters, nodes): (Vec<_>, Vec<_>) = leaders.map(|it| (it.cluster, it.node)).unzip();
    assert_eq!(clusters, [0, 1, 2, 0, 1, 2, 0, 1, 2, 0, 1, 2, 0, 1, 2]);
    assert_eq!(nodes, [2, 1, 2, 0, 2, 1, 3, 0, 4, 1, 1, 0, 2, 2, 3]);
}
