//! Rules that can be tested only on a `Core` in isolation: what it must keep, and what it must not resend. The
//! `mutants` crate breaks each rule and checks that these tests catch the fault.
#![allow(unreachable_pub, reason = "called by the crate `mutants`")]

use consensus::guard::Standing;
use consensus::{Duty, Effect, Input, Message, RecordKey};
use ledger_types::BlockHeader;
use ledger_types::certificate::{Certified, Statement, VoteKind};

use crate::common::{Answer, Store, Subject, candidate, topology};

#[test]
pub fn the_body_of_a_decided_block_stays_until_the_block_file_has_it() {
    let mut node = Subject::new(&[4], |committee, place| (1..=3).all(|view| committee.leader(view) != place));
    let first = node.child_of_genesis(1);
    let second = node.child(&first, 2);
    for header in [&first, &second] {
        node.hear_block(header);
        node.hear(node.certificate(Certified::Notarization(candidate(header))));
        node.hear(node.certificate(Certified::Finalization(candidate(header))));
    }
    assert_eq!(node.core.status().decided_height, 2);
    node.feed(Input::BlockDurable { height: 1 });
    assert_eq!(node.stored(&RecordKey::Body { block: first.id() }), None);
    assert!(
        node.stored(&RecordKey::Body { block: second.id() }).is_some(),
        "the vote store must keep the only durable copy of the second block"
    );
}

/// A node that voted in view 1 and then lost its vote history. It must not vote in any view up to 10.
fn recovered() -> Subject {
    let fits = |committee: &consensus::Committee, place| committee.leader(1) != place;
    let mut node = Subject::starting(&[4], fits, Standing::Trusted, Store::new());
    let header = node.child_of_genesis(1);
    assert!(!node.hear_block(&header).is_empty());
    node.restart(Standing::Old);
    let proof = Some(node.certificate_from(Certified::Nullification { view: 8 }, 1));
    for peer in node.others() {
        node.hear(node.guard_answer(peer, Answer { mark: 9, proof: proof.clone(), ..Answer::NEW }));
    }
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(10));
    node
}

#[test]
pub fn stored_votes_up_to_the_bound_are_not_resent() {
    let mut node = recovered();
    assert_eq!(
        node.restart(Standing::Current),
        [],
        "old votes must not be resent: they may conflict with lost ones"
    );
}

#[test]
pub fn lost_votes_up_to_the_bound_do_not_guard_the_node_again() {
    let mut node = recovered();
    let lost = node.vote(node.own, Statement::Nullify { from_view: 9, view: 9 });
    node.hear(lost);
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(10));
}

#[test]
pub fn a_repeated_vote_waits_until_the_views_between_are_covered() {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(1) != place);
    let mut boundary = node.child_of_genesis(1);
    boundary.next_cfg_hash = Some(crate::common::topology(&[5]).cfg_hash());
    node.hear_block(&boundary);
    node.hear(node.certificate(Certified::Notarization(candidate(&boundary))));
    node.hear(node.certificate(Certified::Nullification { view: 3 }));
    assert!(
        !node.wait(400).contains(&(VoteKind::Notarize, 4)),
        "must not vote yet: view 2 may have a final block"
    );
    assert_eq!(node.hear(node.certificate(Certified::Nullification { view: 2 })), [(VoteKind::Notarize, 4)]);
}

/// The next committee may have finalized further blocks, of which the old one knows nothing.
#[test]
pub fn no_read_is_confirmed_at_a_boundary() {
    for next_cfg_hash in [None, Some(topology(&[5]).cfg_hash())] {
        let mut node = Subject::new(&[4], |committee, place| committee.leader(1) != place);
        let block = BlockHeader { next_cfg_hash, ..node.child_of_genesis(1) };
        node.hear_block(&block);
        node.feed(Input::Confirm { number: 7 });
        for peer in node.others() {
            node.hear_from(peer, Message::Locked { number: 7, view: 1 });
        }
        node.hear(node.certificate(Certified::Finalization(candidate(&block))));
        let is_confirmed = |effect: &Effect| matches!(effect, Effect::Confirmed { number: 7, height: 1 });
        assert_eq!(node.take_effects().iter().any(is_confirmed), next_cfg_hash.is_none());
    }
}
