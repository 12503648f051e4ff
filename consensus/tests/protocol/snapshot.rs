//! A process restored from a machine snapshot resumes without running the startup checks. It detects that it has lost
//! vote history when peers send it messages that it signed but does not remember (SPEC 3.10).

use consensus::guard::{Incarnation, Standing};
use consensus::message::GuardRequest;
use consensus::{Duty, Input, Message, Record, RecordKey};
use ledger_types::certificate::{Certified, Statement, VoteKind};
use ledger_types::hash::sha256;
use ledger_types::{BlockHeader, ValidatorId};

use crate::common::{Answer, Store, Subject, candidate};

/// One of four nodes. It leads view 1 and is ready to vote.
fn leader() -> Subject {
    let mut node = node(Standing::Current);
    answer(&mut node, &Answer::NEW);
    assert_eq!(node.core.status().duty, Duty::Votes);
    node
}

fn node(standing: Standing) -> Subject {
    Subject::starting(&[4], |committee, place| committee.leader(1) == place, standing, Store::new())
}

fn answer(node: &mut Subject, answer: &Answer) {
    for peer in node.others() {
        if node.question.is_some() {
            node.hear(node.guard_answer(peer, answer.clone()));
        }
    }
}

/// A guard request signed with this node's key, but by an incarnation that the node does not know.
fn foreign_request(node: &Subject, counter: u64) -> GuardRequest {
    node.guard_request(node.own, None, Incarnation { counter, nonce: [77; 16] })
}

fn has_lost_votes(node: &Subject) -> bool {
    let recorded = node.stored(&RecordKey::Guard { epoch: 0 });
    let is_recorded = recorded == Some(Record::Guard { epoch: 0, bound: None });
    let is_guarded = node.core.status().duty == Duty::Forgot;
    assert!(is_recorded || !is_guarded, "lost vote history must be recorded at once");
    is_guarded
}

#[test]
fn a_node_is_guarded_when_shown_its_vote_that_the_store_lacks() {
    let block = |node: &Subject| candidate(&node.child_of_genesis(3));
    for kind in [VoteKind::Notarize, VoteKind::Finalize, VoteKind::Nullify] {
        let mut node = leader();
        let statement = match kind {
            VoteKind::Notarize => Statement::Notarize(block(&node)),
            VoteKind::Finalize => Statement::Finalize(block(&node)),
            VoteKind::Nullify => Statement::Nullify { from_view: 2, view: 3 },
        };
        let vote = node.vote(node.own, statement);
        node.hear(vote);
        assert!(has_lost_votes(&node), "{kind:?}");
    }
}

#[test]
fn a_conflicting_own_vote_means_lost_vote_history() {
    let mut node = Subject::starting(
        &[4],
        |committee, place| committee.leader(1) != place,
        Standing::Current,
        Store::new(),
    );
    answer(&mut node, &Answer::NEW);
    let header = node.child_of_genesis(1);
    assert_eq!(node.hear_block(&header), [(VoteKind::Notarize, 1)]);
    let own = node.vote(node.own, Statement::Notarize(candidate(&header)));
    node.hear(own);
    assert!(!has_lost_votes(&node), "an echo of its own vote must not activate the guard");
    let other = with_body(&header, b"other");
    let vote = node.vote(node.own, Statement::Notarize(candidate(&other)));
    node.hear(vote);
    assert!(has_lost_votes(&node));
}

fn with_body(header: &BlockHeader, body: &[u8]) -> BlockHeader {
    BlockHeader { entries_root: sha256(&[body]), ..header.clone() }
}

#[test]
fn a_certificate_with_the_nodes_vote_can_reveal_lost_vote_history() {
    let certified = |node: &Subject| {
        let block = candidate(&node.child_of_genesis(2));
        [Certified::Notarization(block), Certified::Finalization(block), Certified::Nullification { view: 2 }]
    };
    for kind in 0..3 {
        let mut node = leader();
        let signers: Vec<ValidatorId> = node.members.clone();
        let certificate = node.certificate_by(certified(&node)[kind], 2, &signers);
        node.hear(certificate);
        assert!(has_lost_votes(&node), "kind {kind}");
        let mut node = leader();
        let certificate = node.certificate(certified(&node)[kind]);
        node.hear(certificate);
        assert!(!has_lost_votes(&node), "a certificate without this node's vote must not activate the guard");
    }
}

#[test]
fn a_node_is_guarded_when_shown_its_proposal_that_the_store_lacks() {
    let mut node = leader();
    let header = node.child_of_genesis(1);
    assert_eq!(header.proposer, node.own);
    node.hear(node.propose(&header));
    assert!(has_lost_votes(&node));
}

#[test]
fn another_run_with_the_same_key_means_lost_vote_history() {
    let mut node = leader();
    let own = node.start.current;
    let request = foreign_request(&node, own.counter + 1);
    node.hear_from(node.own, Message::GuardRequest(request));
    assert!(has_lost_votes(&node));

    let mut node = leader();
    let echoed = node.guard_request(node.own, None, own);
    node.hear_from(node.own, Message::GuardRequest(echoed));
    assert!(!has_lost_votes(&node), "an echo of the node's own request must not activate the guard");
    node.restart(Standing::Current);
    answer(&mut node, &Answer::NEW);
    node.hear_from(node.own, Message::GuardRequest(echoed));
    assert!(!has_lost_votes(&node), "the node's own pre-restart request must not activate the guard");
    node.restart(Standing::Current);
    answer(&mut node, &Answer::NEW);
    node.hear_from(node.own, Message::GuardRequest(echoed));
    assert!(!has_lost_votes(&node), "a request from an earlier incarnation must not activate the guard");
}

#[test]
fn guard_answers_can_reveal_lost_vote_history_at_a_current_start() {
    for is_vote in [true, false] {
        let mut node = node(Standing::Current);
        let seen_vote = is_vote.then(|| node.vote(node.own, Statement::Nullify { from_view: 1, view: 1 }));
        let seen_request = (!is_vote).then(|| foreign_request(&node, 4));
        let peer = node.others()[0];
        let shown = Answer { seen_vote, seen_request, ..Answer::NEW };
        node.hear(node.guard_answer(peer, shown));
        assert!(has_lost_votes(&node), "the guard must be active (is_vote: {is_vote})");
    }
}

#[test]
fn an_unproven_node_that_is_shown_a_lost_vote_stops_voting() {
    let mut node = node(Standing::Unproven);
    answer(&mut node, &Answer::NEW);
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(1));
    let block = candidate(&node.child_of_genesis(1));
    let vote = node.vote(node.own, Statement::Notarize(block));
    node.hear(vote);
    assert!(has_lost_votes(&node));
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(node.wait(5_000), [], "the node must not vote even after the view times out");
}

#[test]
fn a_trusted_node_keeps_voting_when_shown_lost_votes() {
    let mut node = node(Standing::Trusted);
    let vote = node.vote(node.own, Statement::Nullify { from_view: 1, view: 1 });
    node.hear(vote);
    assert_eq!(node.core.status().duty, Duty::Votes);
}

#[test]
fn a_foreign_run_shown_again_after_recovery_changes_nothing() {
    let mut node = node(Standing::Current);
    let request = foreign_request(&node, 9);
    let shown = Answer { seen_request: Some(request), ..Answer::NEW };
    let first = node.question.expect("the node should have sent a guard request");
    let peer = node.others()[0];
    node.hear(node.guard_answer(peer, shown.clone()));
    assert!(has_lost_votes(&node));
    let second = node.question.expect("the node should have sent a guard request");
    answer(&mut node, &shown);
    assert!(!has_lost_votes(&node), "the guard must be lifted once enough peers have answered");
    for question in [first, second] {
        node.hear(node.guard_answer_to(&question, peer, shown.clone()));
        assert!(!has_lost_votes(&node), "a late answer must not reactivate the guard");
    }
    for from in [peer, node.own] {
        node.hear_from(from, Message::GuardRequest(request));
        assert!(!has_lost_votes(&node), "a replayed request must not reactivate the guard");
    }
    let later = Answer { seen_request: Some(foreign_request(&node, 10)), ..Answer::NEW };
    node.hear(node.guard_answer_to(&second, peer, later));
    assert!(has_lost_votes(&node), "a later incarnation must reactivate the guard");
}

#[test]
fn votes_signed_before_the_discovery_are_not_sent() {
    let mut node = Subject::starting(
        &[4],
        |committee, place| committee.leader(1) != place,
        Standing::Current,
        Store::new(),
    );
    answer(&mut node, &Answer::NEW);
    node.holds_receipts = true;
    let header = node.child_of_genesis(1);
    assert_eq!(node.hear_block(&header), [], "the vote must not be sent before it is durable");
    let other = with_body(&header, b"other");
    let vote = node.vote(node.own, Statement::Notarize(candidate(&other)));
    node.hear(vote);
    assert!(has_lost_votes(&node));
    assert_eq!(
        node.give_receipts(),
        [],
        "unsent votes must be dropped: they may conflict with the lost vote"
    );
}

/// Delivers each process's votes to the other. Returns whether both have detected lost vote history.
fn meet(one: &mut Subject, other: &mut Subject) -> bool {
    let said = |node: &mut Subject| -> Vec<Message> {
        let messages = node.take_messages().into_iter().map(|(_, message)| message);
        messages.filter(|it| matches!(it, Message::Vote(_))).collect()
    };
    let first = said(one);
    let second = said(other);
    second.into_iter().for_each(|message| _ = one.hear(message));
    first.into_iter().for_each(|message| _ = other.hear(message));
    has_lost_votes(one) && has_lost_votes(other)
}

#[test]
fn of_two_processes_with_one_key_neither_votes_for_long() {
    let mut one = leader();
    let mut other = leader();
    other.restart(Standing::Current);
    answer(&mut other, &Answer::NEW);
    for round in 0..5 {
        let view = 2 + round * 10;
        for (node, body) in [(&mut one, b"this"), (&mut other, b"that")] {
            node.take_effects();
            node.skip_to(view);
            let header = with_body(&node.child_of_genesis(view), body);
            let votes = node.hear_block(&header);
            assert_eq!(votes.iter().filter(|(kind, _)| *kind == VoteKind::Notarize).count(), 1);
        }
        assert!(meet(&mut one, &mut other), "round {round}");
        for node in [&mut one, &mut other] {
            node.wait(10_000);
            assert!(has_lost_votes(node));
            let proof = Some(node.certificate_from(Certified::Nullification { view: view - 1 }, 1));
            answer(node, &Answer { mark: view, proof, ..Answer::NEW });
            assert_eq!(node.core.status().duty, Duty::SilentUpTo(view + 1));
        }
    }
}
