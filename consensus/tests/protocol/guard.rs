//! Tests the conditions under which a node's rollback guard allows it to vote (SPEC 3.10).
//!
//! A node that has lost vote history is *guarded*: it sends guard requests and does not vote or propose. Each peer
//! answers with its *mark*: the highest view in which the peer may have signed something or has seen a finalization.
//! From the marks the node derives its *bound*. It must not sign anything in views up to and including the bound.

use consensus::guard::{Incarnation, Standing};
use consensus::message::{AnswerStanding, GuardAnswer};
use consensus::{Duty, Effect, Input, Message, Record, RecordKey, Wanted};
use ledger_types::ValidatorId;
use ledger_types::certificate::{Certified, Statement, VoteKind};

use crate::common::{Answer, Store, Subject, Votes, candidate};

/// Returns one node of a four-node network. This node is not the leader in any of views 1 to 3.
fn node(standing: Standing) -> Subject {
    let fits = |committee: &consensus::Committee, place| (1..=3).all(|view| committee.leader(view) != place);
    Subject::starting(&[4], fits, standing, Store::new())
}

/// The answer of a peer that has reached `view`.
fn reached(node: &Subject, view: u64) -> Answer {
    let before = Certified::Nullification { view: view - 1 };
    Answer { mark: view, proof: Some(node.certificate_from(before, 1)), ..Answer::NEW }
}

/// Delivers `answer` to the node from each of the first `count` peers.
fn hear_answers(node: &mut Subject, answer: &Answer, count: usize) -> Votes {
    let others = node.others();
    others.iter().take(count).flat_map(|peer| node.hear(node.guard_answer(*peer, answer.clone()))).collect()
}

/// A node with an old vote store. Its peers have reached view 9, so it must not sign in any view up to 10.
fn recovered() -> Subject {
    let mut node = node(Standing::Old);
    let answer = reached(&node, 9);
    hear_answers(&mut node, &answer, 3);
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(10));
    node
}

/// Whether the node votes for a valid proposal of the current view.
fn votes_for_a_block(node: &mut Subject) -> bool {
    let view = node.core.status().view;
    let header = node.child_of_genesis(view);
    node.hear_block(&header).contains(&(VoteKind::Notarize, view))
}

fn bound(node: &Subject) -> Option<Option<u64>> {
    node.stored(&RecordKey::Guard { epoch: 0 }).map(|record| match record {
        Record::Guard { bound, .. } => bound,
        other => unreachable!("{other:?}"),
    })
}

/// The node's answer to a guard request.
fn answer_of(node: &mut Subject, asker: ValidatorId) -> GuardAnswer {
    let current = Incarnation { counter: 5, nonce: [5; 16] };
    let request = node.guard_request(asker, None, current);
    node.take_effects();
    node.hear(Message::GuardRequest(request));
    let answers = node.take_messages().into_iter().filter_map(|(_, message)| match message {
        Message::GuardAnswer(answer) => Some(*answer),
        _ => None,
    });
    answers.last().expect("an answer")
}

#[test]
fn a_current_node_votes_once_it_and_the_answering_peers_are_a_quorum() {
    for standing in [AnswerStanding::Asking, AnswerStanding::Voting] {
        let mut node = node(Standing::Current);
        assert_eq!(node.core.status().duty, Duty::Asks);
        assert!(!votes_for_a_block(&mut node));
        let answer = Answer { standing, ..Answer::NEW };
        assert_eq!(hear_answers(&mut node, &answer, 1), [], "two of four nodes must not count as a quorum");
        assert_eq!(hear_answers(&mut node, &answer, 1), [], "a peer must count only once");
        assert_eq!(hear_answers(&mut node, &answer, 2), [(VoteKind::Notarize, 1)]);
        assert_eq!((node.core.status().duty, bound(&node)), (Duty::Votes, None));
    }
}

#[test]
fn guarded_peers_do_not_count() {
    for standing in [Standing::Current, Standing::Unproven, Standing::Old] {
        let mut node = node(standing);
        let duty = node.core.status().duty;
        let guarded = Answer { standing: AnswerStanding::Guarded, ..Answer::NEW };
        hear_answers(&mut node, &guarded, 3);
        assert_eq!(node.core.status().duty, duty);
    }
}

#[test]
fn an_old_node_needs_a_quorum_of_voting_peers_without_itself() {
    let mut node = node(Standing::Old);
    assert_eq!(node.core.status().duty, Duty::Forgot);
    let answer = reached(&node, 10);
    hear_answers(&mut node, &answer, 2);
    let third = node.others()[2];
    let asking = Answer { standing: AnswerStanding::Asking, ..answer.clone() };
    node.hear(node.guard_answer(third, asking));
    assert_eq!(
        node.core.status().duty,
        Duty::Forgot,
        "an `Asking` peer must not count: it may have lost votes too"
    );
    node.hear(node.guard_answer(third, answer));
    assert_eq!((node.core.status().duty, bound(&node)), (Duty::SilentUpTo(11), Some(Some(11))));
}

#[test]
fn a_guarded_node_asks_until_it_has_a_bound() {
    let mut node = node(Standing::Old);
    node.take_effects();
    node.wait(1_000);
    let asked = |message: &Message| matches!(message, Message::GuardRequest(_));
    let count = |node: &mut Subject| node.take_messages().iter().filter(|(_, it)| asked(it)).count();
    assert_eq!(count(&mut node), 10, "expected one request every 100 ms (2 * delta)");
    let answer = reached(&node, 10);
    hear_answers(&mut node, &answer, 3);
    node.take_effects();
    node.wait(1_000);
    assert_eq!(count(&mut node), 0);
}

#[test]
fn nothing_is_signed_up_to_one_view_above_the_highest_mark() {
    let mut node = recovered();
    for view in 9..=10 {
        node.skip_to(view);
        assert_eq!(node.core.status().view, view);
        assert!(!votes_for_a_block(&mut node), "view {view}");
        let header = node.child_of_genesis(view);
        let notarization = node.certificate(Certified::Notarization(candidate(&header)));
        node.feed(Input::Pending { since_ms: Some(0) });
        assert_eq!(node.wait(10_000), [], "the node must not sign a NULLIFY either");
        if view == 10 {
            let votes = node.hear(notarization);
            assert!(
                votes.iter().all(|(_, view)| *view > 10),
                "the node must not sign a FINALIZE either: {votes:?}"
            );
        }
    }
    let mut node = recovered();
    node.skip_to(11);
    assert!(votes_for_a_block(&mut node));
}

#[test]
fn a_leader_proposes_nothing_up_to_its_bound() {
    let fits = |committee: &consensus::Committee, place| committee.leader(11) == place;
    let mut node = Subject::starting(&[4], fits, Standing::Old, Store::new());
    let answer = reached(&node, 10);
    hear_answers(&mut node, &answer, 3);
    node.feed(Input::Pending { since_ms: Some(0) });
    let builds = |node: &mut Subject| {
        node.take_effects().iter().any(|effect| matches!(effect, Effect::BuildProposal { .. }))
    };
    node.skip_to(11);
    assert!(!builds(&mut node));
    node.skip_to(15);
    assert!(builds(&mut node), "the node must propose in view 15, which is above its bound");
}

#[test]
fn a_mark_needs_a_certificate_from_at_most_two_views_below() {
    let of = |node: &Subject, view: u64, mark| {
        let proof = Some(node.certificate_from(Certified::Nullification { view }, 1));
        Answer { mark, proof, ..Answer::NEW }
    };
    let bare = Answer { mark: 1_000, ..Answer::NEW };
    let mut one = node(Standing::Old);
    hear_answers(&mut one, &bare, 3);
    assert_eq!(one.core.status().duty, Duty::Forgot);
    let far = of(&one, 7, 10);
    hear_answers(&mut one, &far, 3);
    assert_eq!(one.core.status().duty, Duty::Forgot);
    let near = of(&one, 7, 9);
    hear_answers(&mut one, &near, 3);
    assert_eq!(bound(&one), Some(Some(10)));

    let mut other = node(Standing::Old);
    hear_answers(&mut other, &Answer { mark: 3, ..Answer::NEW }, 3);
    assert_eq!(other.core.status().duty, Duty::Forgot);
    hear_answers(&mut other, &Answer { mark: 2, ..Answer::NEW }, 3);
    assert_eq!(bound(&other), Some(Some(3)));
}

#[test]
fn the_highest_mark_counts() {
    let mut node = node(Standing::Old);
    let [first, second, third] = [2, 10, 2].map(|view| reached(&node, view));
    for (peer, answer) in node.others().into_iter().zip([first, second, third]) {
        node.hear(node.guard_answer(peer, answer));
    }
    assert_eq!(bound(&node), Some(Some(11)));
}

#[test]
fn the_bound_survives_a_restart() {
    let mut node = recovered();
    node.restart(Standing::Current);
    hear_answers(&mut node, &Answer::NEW, 3);
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(10));
    assert!(!votes_for_a_block(&mut node));
    node.skip_to(11);
    assert!(votes_for_a_block(&mut node));
}

#[test]
fn a_guarded_node_stays_guarded_after_a_crash() {
    let mut node = node(Standing::Current);
    hear_answers(&mut node, &Answer::NEW, 3);
    let lost = node.vote(node.own, Statement::Nullify { from_view: 1, view: 1 });
    node.hear(lost);
    assert_eq!(bound(&node), Some(None));
    node.restart(Standing::Current);
    assert_eq!(node.core.status().duty, Duty::Forgot);
}

#[test]
fn a_second_guard_keeps_the_higher_bound() {
    let mut node = recovered();
    node.restart(Standing::Old);
    let peers = reached(&node, 3);
    hear_answers(&mut node, &peers, 3);
    assert_eq!(bound(&node), Some(Some(10)));
}

#[test]
fn after_recovery_a_node_answers_with_its_bound() {
    let mut node = recovered();
    let asker = node.others()[0];
    let answer = answer_of(&mut node, asker);
    assert_eq!((answer.mark, answer.standing), (10, AnswerStanding::Voting));
    node.restart(Standing::Current);
    let answer = answer_of(&mut node, asker);
    assert_eq!((answer.mark, answer.standing), (10, AnswerStanding::Asking));
}

#[test]
fn an_answer_contains_the_nodes_mark_and_a_certificate_for_it() {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(9) != place);
    node.skip_to(9);
    assert!(votes_for_a_block(&mut node));
    let asker = node.others()[1];
    let answer = answer_of(&mut node, asker);
    assert_eq!((answer.mark, answer.asker, answer.standing), (9, asker, AnswerStanding::Voting));
    assert_eq!(answer.proof.map(|proof| proof.view()), Some(8));
}

#[test]
fn guarded_nodes_answer_that_they_are_guarded() {
    for standing in [Standing::Old, Standing::Observer] {
        let mut node = node(standing);
        let asker = node.others()[0];
        assert_eq!(answer_of(&mut node, asker).standing, AnswerStanding::Guarded);
    }
}

#[test]
fn an_answer_shows_the_askers_newest_vote_and_request() {
    let mut node = node(Standing::Trusted);
    let asker = node.others()[0];
    let votes = [2, 5, 4].map(|view| node.vote(asker, Statement::Nullify { from_view: view, view }));
    votes.into_iter().for_each(|vote| _ = node.hear(vote));
    let incarnation = |counter| Incarnation { counter, nonce: [8; 16] };
    for counter in [3, 9, 7] {
        let request = node.guard_request(asker, None, incarnation(counter));
        node.hear(Message::GuardRequest(request));
    }
    let answer = answer_of(&mut node, asker);
    assert_eq!(answer.seen_vote, Some(votes[1]), "expected the vote with the highest view");
    assert_eq!(
        answer.seen_request.map(|it| it.current),
        Some(incarnation(9)),
        "expected the request with the highest incarnation"
    );
}

#[test]
fn an_answer_shows_the_last_vote_of_the_highest_view() {
    for is_late in [false, true] {
        let mut node = node(Standing::Trusted);
        let asker = node.others()[0];
        let block = candidate(&node.child_of_genesis(1));
        let mut votes =
            [Statement::Notarize(block), Statement::Finalize(block)].map(|it| node.vote(asker, it));
        let finalize = votes[1];
        if is_late {
            votes.reverse();
        }
        votes.into_iter().for_each(|vote| _ = node.hear(vote));
        assert_eq!(answer_of(&mut node, asker).seen_vote, Some(finalize), "NOTARIZE came late: {is_late}");
    }
}

#[test]
fn v0_a_request_cannot_nullify_a_view_ahead() {
    let mut node = node(Standing::Trusted);
    node.skip_to(4);
    let asker = node.others()[0];
    let request = node.request(asker, Wanted::Range { from_view: 1, to_view: 50 });
    let votes = node.hear(request);
    assert!(votes.iter().all(|(_, view)| *view <= 4), "{votes:?}");
}

/// The `from_view` of each NULLIFY among the effects.
fn nullified_from(node: &mut Subject) -> Vec<u64> {
    let from = |(_, message)| match message {
        Message::Vote(vote) if vote.statement.kind() == VoteKind::Nullify => Some(vote.statement.from_view()),
        _ => None,
    };
    node.take_messages().into_iter().filter_map(from).collect()
}

#[test]
fn a_nullify_never_reaches_down_to_the_bound() {
    let mut node = recovered();
    node.skip_to(13);
    node.feed(Input::Pending { since_ms: Some(0) });
    node.take_effects();
    assert!(!node.wait(10_000).is_empty(), "the node must give up on view 13");
    let asker = node.others()[0];
    for to_view in [3, 10, 11, 12] {
        node.wait(100);
        node.hear(node.request(asker, Wanted::Range { from_view: 1, to_view }));
    }
    let from = nullified_from(&mut node);
    assert!(!from.is_empty() && from.iter().all(|view| *view >= 11), "{from:?}");
}

#[test]
fn an_answer_to_an_earlier_question_does_not_count() {
    let mut node = node(Standing::Current);
    let first = node.question.expect("the node should have sent a guard request");
    hear_answers(&mut node, &Answer::NEW, 3);
    node.wait(10);
    let lost = node.vote(node.own, Statement::Nullify { from_view: 1, view: 1 });
    node.hear(lost);
    assert_eq!(node.core.status().duty, Duty::Forgot);
    for peer in node.others() {
        node.hear(node.guard_answer_to(&first, peer, Answer::NEW));
    }
    assert_eq!(node.core.status().duty, Duty::Forgot);
    hear_answers(&mut node, &Answer::NEW, 3);
    assert_eq!(bound(&node), Some(Some(1)));
}

#[test]
fn an_unproven_node_waits_two_seconds_in_a_view_that_peers_reached() {
    let mut node = node(Standing::Unproven);
    let answer = reached(&node, 2);
    assert_eq!(hear_answers(&mut node, &answer, 2), []);
    assert_eq!((node.core.status().duty, bound(&node)), (Duty::SilentUpTo(3), None));
    assert!(!votes_for_a_block(&mut node));
    assert_eq!(node.wait(1_999), []);
    assert!(node.wait(1).contains(&(VoteKind::Notarize, 2)));
}

#[test]
fn in_a_new_network_an_unproven_node_waits_only_two_delta() {
    let mut node = node(Standing::Unproven);
    hear_answers(&mut node, &Answer::NEW, 2);
    assert!(!votes_for_a_block(&mut node));
    assert_eq!(node.wait(99), []);
    assert!(node.wait(1).contains(&(VoteKind::Notarize, 1)));
}

#[test]
fn the_bound_covers_a_vote_shown_in_an_answer() {
    let fits = |committee: &consensus::Committee, place| committee.leader(50) != place;
    let mut node = Subject::starting(&[4], fits, Standing::Old, Store::new());
    let peers = node.others();
    for peer in &peers[..2] {
        node.hear(node.guard_answer(*peer, Answer { mark: 2, ..Answer::NEW }));
    }
    let first = node.child_of_genesis(50);
    let seen_vote = Some(node.vote(node.own, Statement::Notarize(candidate(&first))));
    node.hear(node.guard_answer(peers[2], Answer { mark: 2, seen_vote, ..Answer::NEW }));
    assert_eq!(bound(&node), Some(Some(50)));
    node.skip_to(50);
    node.now.wall_ms += 5;
    assert!(!votes_for_a_block(&mut node), "the node voted for a second block in view 50");
}

#[test]
fn answers_from_before_a_snapshot_of_the_running_machine_do_not_count() {
    let mut node = node(Standing::Old);
    let first = node.question.expect("the node should have sent a guard request");
    let answer = reached(&node, 3);
    hear_answers(&mut node, &answer, 2);
    // A snapshot of the running machine is restored an hour later. Only the wall clock has advanced.
    node.now.wall_ms += 3_600_000;
    let third = node.others()[2];
    node.hear(node.guard_answer_to(&first, third, answer.clone()));
    assert_eq!(node.core.status().duty, Duty::Forgot);
    hear_answers(&mut node, &answer, 3);
    assert_eq!(node.core.status().duty, Duty::SilentUpTo(4));
}

#[test]
fn a_foreign_run_covered_by_the_bound_changes_nothing_at_later_starts() {
    let mut node = Subject::starting(&[4], |_, _| true, Standing::Current, Store::new());
    let other_run = node.guard_request(node.own, None, Incarnation { counter: 9, nonce: [77; 16] });
    let shown = Answer { seen_request: Some(other_run), ..Answer::NEW };
    let first = node.others()[0];
    node.hear(node.guard_answer(first, shown.clone()));
    assert_eq!(node.core.status().duty, Duty::Forgot);
    hear_answers(&mut node, &Answer::NEW, 3);
    assert_ne!(node.core.status().duty, Duty::Forgot);
    let Some(Record::Incarnation(recorded)) = node.stored(&RecordKey::Incarnation) else { unreachable!() };
    assert_eq!(recorded.counter, 10, "the counter must exceed the other incarnation's counter");
    node.start.current = recorded;
    for _ in 0..3 {
        node.restart(Standing::Unproven);
        node.hear(node.guard_answer(first, shown.clone()));
        assert_ne!(node.core.status().duty, Duty::Forgot);
    }
}

#[test]
fn an_unproven_node_votes_at_once_above_the_views_that_peers_reached() {
    let mut node = node(Standing::Unproven);
    let answer = reached(&node, 5);
    hear_answers(&mut node, &answer, 2);
    node.skip_to(6);
    assert!(!votes_for_a_block(&mut node), "the node must not vote in view 6, which is its bound");
    node.skip_to(7);
    assert!(votes_for_a_block(&mut node));
}

#[test]
fn an_unproven_node_keeps_its_bound_after_passing_it() {
    let mut node = node(Standing::Unproven);
    let answer = reached(&node, 5);
    hear_answers(&mut node, &answer, 2);
    node.skip_to(9);
    node.feed(Input::Pending { since_ms: Some(0) });
    node.take_effects();
    assert!(!node.wait(10_000).is_empty(), "the node must give up on view 9");
    let asker = node.others()[0];
    for to_view in [2, 5, 6] {
        node.wait(100);
        node.hear(node.request(asker, Wanted::Range { from_view: 1, to_view }));
    }
    let from = nullified_from(&mut node);
    assert!(!from.is_empty() && from.iter().all(|view| *view >= 7), "{from:?}");
}

#[test]
fn a_node_that_may_not_vote_does_not_busy_loop() {
    for standing in [Standing::Observer, Standing::Old] {
        let mut node = node(standing);
        node.feed(Input::Pending { since_ms: Some(0) });
        node.wait(10_000);
        assert!(node.ticks < 300, "{standing:?}: woken {} times in ten seconds", node.ticks);
    }
    let mut node = recovered();
    node.feed(Input::Pending { since_ms: Some(0) });
    node.wait(10_000);
    assert!(node.ticks < 300, "the node woke too often: {} times in ten seconds", node.ticks);
}

#[test]
fn an_observer_commits_blocks_but_signs_nothing() {
    let mut node = node(Standing::Observer);
    assert_eq!(node.question, None, "an observer must not send a guard request");
    let header = node.child_of_genesis(1);
    let mut votes = node.hear_block(&header);
    votes.extend(node.hear(node.certificate(Certified::Notarization(candidate(&header)))));
    votes.extend(node.hear(node.certificate(Certified::Finalization(candidate(&header)))));
    let commits = |effect: &Effect| matches!(effect, Effect::Commit { block, .. } if *block == header.id());
    assert!(node.take_effects().iter().any(commits));
    node.feed(Input::Pending { since_ms: Some(0) });
    votes.extend(node.wait(5_000));
    assert_eq!((votes, node.core.status().duty), (vec![], Duty::Observes));
}

#[test]
fn a_lone_node_has_nobody_to_ask() {
    for standing in [Standing::Current, Standing::Unproven, Standing::Trusted] {
        let node = Subject::starting(&[1], |_, _| true, standing, Store::new());
        assert_eq!((node.core.status().duty, node.question), (Duty::Votes, None));
    }
    let node = Subject::starting(&[1], |_, _| true, Standing::Old, Store::new());
    assert_eq!(
        node.core.status().duty,
        Duty::Forgot,
        "a lone node must keep abstaining: no peer can give it an upper bound on its lost votes"
    );
}

#[test]
fn votes_dropped_at_a_start_leave_a_floor() {
    let mut node = node(Standing::Trusted);
    assert!(votes_for_a_block(&mut node));
    node.tip = node.child_of_genesis(5);
    node.restart(Standing::Trusted);
    assert_eq!(node.stored(&RecordKey::Voted { kind: VoteKind::Notarize, epoch: 0, view: 1 }), None);
    assert_eq!(node.stored(&RecordKey::Floor), Some(Record::Floor { epoch: 0, view: 5 }));
}

#[test]
fn records_older_than_the_block_file_mean_lost_vote_history() {
    for standing in [Standing::Current, Standing::Unproven] {
        let mut node = node(Standing::Trusted);
        assert!(votes_for_a_block(&mut node));
        // A node always records the floor before it writes the block. So if the head's view is above the recorded
        // floor, the vote store is older than the block store.
        node.tip = node.child_of_genesis(5);
        node.restart(standing);
        assert_eq!(node.core.status().duty, Duty::Forgot);
        assert_eq!(
            node.stored(&RecordKey::Guard { epoch: 0 }),
            Some(Record::Guard { epoch: 0, bound: None })
        );
    }
}
