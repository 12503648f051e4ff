//! A failed check proves nothing, and a certified block is replayed (SPEC 3.5).
#![allow(unreachable_pub, reason = "called by the crate `mutants`")]

use consensus::{Effect, Input, RecordKey, Scrutiny};
use ledger_types::BlockHeader;
use ledger_types::certificate::{Candidate, Certified, VoteKind};

use crate::common::{Subject, candidate, topology};

/// A voter that is checking the block of view 1.
fn checking() -> (Subject, BlockHeader) {
    let mut node = Subject::new(&[4], |committee, place| (1..=2).all(|view| committee.leader(view) != place));
    let header = node.child_of_genesis(1);
    node.hear(node.propose(&header));
    assert_eq!(asked(&mut node, &header), [Scrutiny::Check]);
    (node, header)
}

fn asked(node: &mut Subject, header: &BlockHeader) -> Vec<Scrutiny> {
    let scrutiny = |effect| match effect {
        Effect::CheckProposal { header: of, scrutiny, .. } if of == *header => Some(scrutiny),
        Effect::Halt { reason, .. } => panic!("halted: {reason}"),
        _ => None,
    };
    node.take_effects().into_iter().filter_map(scrutiny).collect()
}

fn fail(node: &mut Subject, header: &BlockHeader, scrutiny: Scrutiny) -> Vec<(VoteKind, u64)> {
    node.feed(Input::ProposalFailed { block: header.id(), scrutiny })
}

#[test]
fn after_a_failed_check_the_block_waits_for_a_certificate() {
    let (mut node, header) = checking();
    assert_eq!(fail(&mut node, &header, Scrutiny::Check), [(VoteKind::Nullify, 1)]);
    assert_eq!(node.stored(&RecordKey::Body { block: header.id() }), None);
    node.wait(1_000);
    assert_eq!(asked(&mut node, &header), []);
    node.hear(node.certificate(Certified::Finalization(candidate(&header))));
    assert_eq!(asked(&mut node, &header), [Scrutiny::Replay]);
    node.assemble(&header);
    assert_eq!(node.core.status().decided_height, 1);
}

#[test]
pub fn a_check_that_fails_after_the_certificate_has_come_does_not_halt_the_node() {
    let (mut node, header) = checking();
    node.hear(node.certificate(Certified::Finalization(candidate(&header))));
    assert_eq!(asked(&mut node, &header), []);
    fail(&mut node, &header, Scrutiny::Check);
    assert_eq!(asked(&mut node, &header), [Scrutiny::Replay]);
    fail(&mut node, &header, Scrutiny::Check);
    assert_eq!(asked(&mut node, &header), [], "a late answer to the check says nothing about the replay");
    fail(&mut node, &header, Scrutiny::Replay);
    assert!(node.take_effects().iter().any(|effect| matches!(effect, Effect::Halt { .. })));
}

#[test]
pub fn a_check_that_lacks_entries_becomes_a_replay_with_the_notarization() {
    let (mut node, header) = checking();
    node.feed(Input::ProposalMissing { block: header.id(), missing: vec![1] });
    node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    assert_eq!(asked(&mut node, &header), [Scrutiny::Replay]);
    assert!(node.assemble(&header).contains(&(VoteKind::Finalize, 1)));
}

#[test]
pub fn the_certificate_of_a_descendant_is_enough() {
    let (mut node, header) = checking();
    fail(&mut node, &header, Scrutiny::Check);
    let child = node.child(&header, 2);
    node.hear(node.certificate(Certified::Finalization(candidate(&child))));
    assert_eq!(asked(&mut node, &header), []);
    node.hear(node.propose(&child));
    assert_eq!(asked(&mut node, &header), [Scrutiny::Replay]);
}

#[test]
pub fn the_notarization_of_a_boundary_in_a_later_view_is_enough() {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(4) == place);
    let boundary = BlockHeader { next_cfg_hash: Some(topology(&[5]).cfg_hash()), ..node.child_of_genesis(1) };
    node.hear(node.propose(&boundary));
    fail(&mut node, &boundary, Scrutiny::Check);
    assert_eq!(asked(&mut node, &boundary), [Scrutiny::Check]);
    node.hear(node.certificate(Certified::Notarization(Candidate { view: 2, ..candidate(&boundary) })));
    assert_eq!(asked(&mut node, &boundary), [Scrutiny::Replay]);
    assert!(node.assemble(&boundary).contains(&(VoteKind::Finalize, 2)));
}

#[test]
fn only_a_view_without_a_notarization_fails() {
    for is_notarized in [false, true] {
        let (mut node, header) = checking();
        if is_notarized {
            node.hear(node.certificate(Certified::Notarization(candidate(&header))));
        }
        node.hear(node.certificate(Certified::Nullification { view: 1 }));
        let has_failed =
            node.take_effects().iter().any(|effect| matches!(effect, Effect::ViewFailed { view: 1 }));
        assert_eq!(has_failed, !is_notarized);
    }
}
