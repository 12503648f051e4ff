//! What an arbitrator passes on, and when a node stops relying on it (SPEC 3.17).

use consensus::guard::Standing;
use consensus::{Ed25519Verifier, Input, Message, Recipients, Timing, VerifyError};
use ledger_types::certificate::{Candidate, Certified, Statement, VoteKind};
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use crate::common::{Answer, Store, Subject, candidate};

/// The arbitrator of view 1 in a cluster that does not lead it, and that view's block.
fn arbitrator() -> (Subject, BlockHeader) {
    let fits = |committee: &consensus::Committee, place: ValidatorId| {
        place.node == 1 && place.cluster != committee.leader(1).cluster
    };
    let mut node = Subject::starting(&[4; 4], fits, Standing::Current, Store::new());
    for peer in node.others() {
        node.hear(node.guard_answer(peer, Answer::NEW));
    }
    node.feed(Input::Reachable(node.others()));
    node.feed(Input::Timing(Timing { relays: true, ..Timing::LAN }));
    node.take_effects();
    let header = node.child_of_genesis(1);
    (node, header)
}

fn section(node: &Subject, certified: Certified, cluster: u16) -> Message {
    let signers: Vec<_> = node.others().into_iter().filter(|it| it.cluster == cluster).collect();
    Message::Section(node.certificate_by(certified, certified.view(), &signers))
}

fn passed_on(node: &mut Subject) -> usize {
    let own = Recipients::Cluster(node.own.cluster);
    let is_relayed = |message: &Message| matches!(message, Message::Section(_) | Message::Propose(_));
    node.take_messages().iter().filter(|(to, message)| *to == own && is_relayed(message)).count()
}

/// Makes the node vote NOTARIZE.
fn vote(node: &mut Subject, header: &BlockHeader) {
    node.hear_block(header);
    let certificate = section(node, Certified::Notarization(candidate(header)), header.proposer.cluster);
    assert_eq!(node.hear_from(header.proposer, certificate), [(VoteKind::Notarize, 1)]);
    node.take_effects();
}

#[test]
fn a_proposal_is_passed_on_once_even_if_its_refs_are_invalid() {
    let (mut node, header) = arbitrator();
    let Message::Propose(propose) = node.propose(&header) else { panic!("a proposal") };
    for expected in [1, 0, 0] {
        node.hear(Message::Relay(propose.clone()));
        assert_eq!(passed_on(&mut node), expected);
        node.feed(Input::ProposalMissing { block: header.id(), missing: Vec::new() });
    }
}

#[test]
fn a_section_is_passed_on_once_even_if_its_votes_came_directly() {
    let (mut node, header) = arbitrator();
    let (leader, block) = (header.proposer, candidate(&header));
    for signer in node.others().into_iter().filter(|it| it.cluster == leader.cluster) {
        node.hear(node.vote(signer, Statement::Notarize(block)));
    }
    for expected in [1, 0] {
        node.hear_from(leader, section(&node, Certified::Notarization(block), leader.cluster));
        assert_eq!(passed_on(&mut node), expected);
    }
    node.feed(Input::Timing(Timing::LAN));
    node.hear_from(leader, section(&node, Certified::Finalization(block), leader.cluster));
    assert_eq!(passed_on(&mut node), 0);
}

#[test]
fn a_section_has_votes_of_one_cluster_for_a_block() {
    let (node, header) = arbitrator();
    let notarization = Certified::Notarization(candidate(&header));
    for message in [
        Message::Section(node.certificate(notarization)),
        section(&node, notarization, 9),
        section(&node, Certified::Nullification { view: 1 }, 0),
    ] {
        let verdict = message.verify(&node.committee, &Ed25519Verifier).map(drop);
        assert_eq!(verdict, Err(VerifyError::BrokenSection));
    }
}

#[test]
fn a_vote_without_a_certificate_goes_to_the_other_clusters_unless_the_node_has_lost_votes() {
    for has_lost_votes in [false, true] {
        let (mut node, header) = arbitrator();
        vote(&mut node, &header);
        if has_lost_votes {
            let lost = Candidate { view: 2, height: 2, block: BlockId([7; 64]) };
            node.hear(node.vote(node.own, Statement::Notarize(lost)));
        }
        assert_eq!(node.wait(249), []);
        assert_eq!(node.wait(1), vec![(VoteKind::Notarize, 1); if has_lost_votes { 0 } else { 3 }]);
    }
}

#[test]
fn a_slow_arbitrator_raises_delta_by_an_eighth_at_most() {
    let (mut node, header) = arbitrator();
    vote(&mut node, &header);
    let votes = node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    assert_eq!(votes, [(VoteKind::Finalize, 1)]);
    node.wait(95);
    node.hear(node.certificate(Certified::Finalization(candidate(&header))));
    assert_eq!(node.core.status().delta_ms, 56);
}
