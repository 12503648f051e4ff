//! Tests for heartbeats, catch-up help for lagging peers, abandoning a view without waiting for its timeout, and
//! request rate limits (SPEC 3.5 and 3.8).

use consensus::guard::Incarnation;
use consensus::{CommittedHead, Core, Effect, Input, Message, Params, Recipients, Timing, Wanted};
use ledger_types::ValidatorId;
use ledger_types::certificate::{Certified, VoteKind};

use crate::common::{Subject, candidate, signer};

/// A node in a committee with these cluster sizes. It leads none of the first three views.
fn node(shape: &[usize]) -> Subject {
    Subject::new(shape, |committee, place| (1..=3).all(|view| committee.leader(view) != place))
}

fn heartbeats(messages: &[(Recipients, Message)]) -> usize {
    messages
        .iter()
        .filter(|(to, it)| *to == Recipients::Others && matches!(it, Message::Heartbeat(_)))
        .count()
}

/// Advances the time while the given peers send a heartbeat every second. Returns the votes that the node sends.
fn wait_with(node: &mut Subject, seconds: u64, heard: &[ValidatorId]) -> Vec<(VoteKind, u64)> {
    let mut votes = Vec::new();
    for _ in 0..seconds {
        for peer in heard {
            let view = node.core.status().view;
            let heartbeat = node.heartbeat(*peer, view, 0, 0);
            votes.extend(node.hear(heartbeat));
        }
        votes.extend(node.wait(1_000));
    }
    votes
}

#[test]
fn a_node_sends_a_heartbeat_every_second() {
    let mut node = node(&[4]);
    assert_eq!(heartbeats(&node.take_messages()), 1, "the node must send one heartbeat at startup");
    node.wait(5_000);
    assert_eq!(heartbeats(&node.take_messages()), 5);
    let mut lone = Subject::new(&[1], |_, _| true);
    lone.wait(5_000);
    assert_eq!(heartbeats(&lone.take_messages()), 0, "a node without peers must send no heartbeats");
}

#[test]
fn a_heartbeat_contains_the_nodes_view_and_height() {
    let mut node = node(&[4]);
    let header = node.child_of_genesis(1);
    node.hear_block(&header);
    node.hear(node.certificate(Certified::Finalization(candidate(&header))));
    node.skip_to(7);
    node.take_effects();
    node.wait(1_000);
    let told = node.take_messages().into_iter().find_map(|(_, message)| match message {
        Message::Heartbeat(heartbeat) => Some(heartbeat),
        _ => None,
    });
    let heartbeat = told.expect("a heartbeat");
    assert_eq!((heartbeat.view, heartbeat.final_view, heartbeat.final_height), (7, 1, 1));
    assert_eq!((heartbeat.signer, heartbeat.wall_ms), (node.own, node.now.wall_ms));
}

#[test]
fn a_peers_status_includes_its_clock_offset() {
    let mut node = node(&[4]);
    let peer = node.others()[0];
    node.now.wall_ms += 250;
    let heartbeat = node.heartbeat(peer, 9, 2, 5);
    node.now.wall_ms -= 250;
    node.hear(heartbeat);
    let (place, status) = node.core.peers().next().expect("the core should have heard from one peer");
    assert_eq!((place, status.view, status.final_height, status.clock_offset_ms), (peer, 9, 5, 250));
}

#[test]
fn a_heartbeat_only_counts_from_its_signer() {
    let mut node = node(&[4]);
    let peer = node.others()[0];
    let other = node.others()[1];
    let heartbeat = node.heartbeat(peer, 9, 2, 5);
    node.hear_from(other, heartbeat);
    assert!(node.core.peers().all(|(place, status)| place == other && status.view == 0));
}

/// The certificates sent to one peer.
fn help(node: &mut Subject, peer: ValidatorId) -> Vec<Certified> {
    let to_peer = |(to, message)| match message {
        Message::Certificate(certificate) if to == Recipients::One(peer) => Some(certificate.certified()),
        _ => None,
    };
    node.take_messages().into_iter().filter_map(to_peer).collect()
}

/// Returns a node that is in view 5 and has a final block from view 1, along with that block's finalization.
fn ahead() -> (Subject, Certified) {
    let mut node = node(&[4]);
    let header = node.child_of_genesis(1);
    node.hear_block(&header);
    let finalization = Certified::Finalization(candidate(&header));
    node.hear(node.certificate(finalization));
    node.skip_to(5);
    (node, finalization)
}

#[test]
fn a_peer_that_lags_behind_a_quiet_network_gets_help() {
    let (mut node, finalization) = ahead();
    let peer = node.others()[0];
    node.hear(node.heartbeat(peer, 1, 0, 0));
    assert_eq!(help(&mut node, peer), [], "the peer must first be given time to catch up by itself");
    node.wait(1_001);
    node.take_effects();
    node.hear(node.heartbeat(peer, 1, 0, 0));
    let helped = help(&mut node, peer);
    assert!(helped.contains(&finalization) && helped.contains(&Certified::Nullification { view: 4 }));
    node.wait(10);
    node.hear(node.heartbeat(peer, 1, 0, 0));
    assert_eq!(help(&mut node, peer), [], "a peer must be helped at most once per delta interval");
    node.wait(2_000);
    node.take_effects();
    node.hear(node.heartbeat(peer, 5, 1, 1));
    assert_eq!(help(&mut node, peer), [], "a peer that is up to date must get no help");
    node.wait(2_000);
    node.take_effects();
    node.hear(node.heartbeat(peer, 5, 0, 0));
    assert!(
        help(&mut node, peer).contains(&finalization),
        "a peer that lacks only the final block must get help"
    );
}

#[test]
fn a_peer_whose_clock_was_set_back_gets_help() {
    let (mut node, finalization) = ahead();
    let peer = node.others()[0];
    let hear_late = |node: &mut Subject, view, late_ms| {
        let wall_ms = node.now.wall_ms;
        node.now.wall_ms -= late_ms;
        let heartbeat = node.heartbeat(peer, view, 0, 0);
        node.now.wall_ms = wall_ms;
        node.take_effects();
        node.hear(heartbeat);
        help(node, peer)
    };
    hear_late(&mut node, 5, 0);
    // The peer restarts in view 1, with a clock that is an hour behind.
    node.wait(10_000);
    let helped: Vec<Certified> = (0..5)
        .flat_map(|_| {
            node.wait(1_000);
            hear_late(&mut node, 1, 3_600_000)
        })
        .collect();
    assert!(helped.contains(&finalization));
}

#[test]
fn a_peer_far_behind_gets_help_at_once() {
    let (mut node, finalization) = ahead();
    node.skip_to(20);
    let peer = node.others()[0];
    node.take_effects();
    node.hear(node.heartbeat(peer, 12, 1, 1));
    assert_eq!(help(&mut node, peer), [], "a lag of eight views must not trigger immediate help");
    node.wait(10);
    node.hear(node.heartbeat(peer, 11, 1, 1));
    assert!(help(&mut node, peer).contains(&finalization));
}

#[test]
fn the_view_of_an_unreachable_leader_is_given_up_at_once() {
    for (seconds, is_early) in [(4, true), (6, false)] {
        let mut node = node(&[4]);
        let silent = node.committee.leader(2);
        let heard: Vec<ValidatorId> = node.others().into_iter().filter(|it| *it != silent).collect();
        assert_eq!(wait_with(&mut node, seconds, &heard), []);
        let mut votes = node.skip_to(2);
        votes.extend(node.feed(Input::Pending { since_ms: Some(0) }));
        let expected: &[_] = if is_early { &[] } else { &[(VoteKind::Nullify, 2)] };
        assert_eq!(votes, expected, "after {seconds} s");
    }
}

#[test]
fn a_reachable_leader_gets_its_full_time() {
    let mut node = node(&[4]);
    let heard = node.others();
    wait_with(&mut node, 8, &heard);
    node.skip_to(2);
    assert_eq!(node.feed(Input::Pending { since_ms: Some(0) }), []);
}

#[test]
fn without_a_quorum_no_leader_counts_as_unreachable() {
    let mut node = node(&[4]);
    let silent = node.committee.leader(2);
    let heard: Vec<ValidatorId> = node.others().into_iter().filter(|it| *it != silent).take(1).collect();
    wait_with(&mut node, 8, &heard);
    node.skip_to(2);
    assert_eq!(node.feed(Input::Pending { since_ms: Some(0) }), []);
    assert!(!node.core.status().is_quorum_heard);
}

#[test]
fn an_idle_view_of_an_unreachable_leader_does_not_end() {
    let mut node = node(&[4]);
    let silent = node.committee.leader(2);
    let heard: Vec<ValidatorId> = node.others().into_iter().filter(|it| *it != silent).collect();
    wait_with(&mut node, 8, &heard);
    let mut votes = node.skip_to(2);
    votes.extend(wait_with(&mut node, 8, &heard));
    assert_eq!(votes, [], "the view must not end while no batch is pending");
}

#[test]
fn the_view_of_a_cluster_that_cannot_certify_is_given_up_at_once() {
    let mut node = node(&[4, 4, 4, 4]);
    let leader = node.committee.leader(2);
    let cluster = |place: &ValidatorId| place.cluster == leader.cluster;
    let silent: Vec<ValidatorId> =
        node.others().into_iter().filter(|it| cluster(it) && *it != leader).take(2).collect();
    assert_ne!(node.own.cluster, leader.cluster);
    let heard: Vec<ValidatorId> = node.others().into_iter().filter(|it| !silent.contains(it)).collect();
    assert!(heard.contains(&leader));
    wait_with(&mut node, 6, &heard);
    assert!(node.core.status().is_quorum_heard);
    assert_eq!(node.core.status().heard, 14);
    node.skip_to(2);
    assert_eq!(node.feed(Input::Pending { since_ms: Some(0) }), [(VoteKind::Nullify, 2)]);
}

#[test]
fn a_returning_quorum_resets_the_delay_estimate() {
    let mut node = node(&[4]);
    let heard: Vec<ValidatorId> = node.others();
    wait_with(&mut node, 1, &heard);
    node.skip_to(20);
    let slow_ms = node.core.status().delta_ms;
    assert_eq!(slow_ms, 1_000, "many views without a finalization must raise the delay estimate");
    node.wait(7_000);
    assert!(!node.core.status().is_quorum_heard);
    node.hear(node.heartbeat(heard[0], 20, 0, 0));
    assert_eq!(node.core.status().delta_ms, slow_ms, "two of four nodes must not count as a quorum");
    node.hear(node.heartbeat(heard[1], 20, 0, 0));
    assert_eq!((node.core.status().is_quorum_heard, node.core.status().delta_ms), (true, 50));
}

/// Sends the node `questions` block requests from `asker`. Returns how many of them it answers.
fn answered(node: &mut Subject, asker: ValidatorId, questions: usize) -> usize {
    node.take_effects();
    for _ in 0..questions {
        let request = node.request(asker, Wanted::Blocks { from_height: 0 });
        node.hear(request);
    }
    let is_answer = |effect: &Effect| matches!(effect, Effect::SendRun { to, .. } if *to == asker);
    node.take_effects().iter().filter(|effect| is_answer(effect)).count()
}

#[test]
fn a_peer_gets_four_answers_with_blocks_per_delta() {
    let mut node = node(&[4]);
    let one = node.others()[0];
    let other = node.others()[1];
    assert_eq!(answered(&mut node, one, 40), 4, "a request for blocks should count as four requests");
    assert_eq!(answered(&mut node, other, 3), 3, "each peer should have its own limit");
    node.wait(49);
    assert_eq!(answered(&mut node, one, 1), 0);
    node.wait(1);
    assert_eq!(answered(&mut node, one, 40), 4);
}

#[test]
fn a_request_is_only_accepted_from_its_signer() {
    let mut node = node(&[4]);
    let asker = node.others()[0];
    let thief = node.others()[1];
    node.take_effects();
    for signer in [asker, node.own] {
        let request = node.request(signer, Wanted::Blocks { from_height: 0 });
        node.hear_from(thief, request);
    }
    assert!(node.take_effects().is_empty());
}

#[test]
fn a_peers_request_cannot_cut_short_a_slow_leader() {
    let mut node = Subject::new(&[4], |committee, place| committee.leader(20) != place);
    node.feed(Input::Pending { since_ms: Some(0) });
    node.skip_to(20);
    assert_eq!(node.core.status().delta_ms, 1_000, "the leader must have more than 4 s to propose");
    let mut votes = node.wait(1_000);
    let question = node.request(node.others()[0], Wanted::Range { from_view: 20, to_view: 20 });
    votes.extend(node.hear(question));
    assert_eq!(votes, []);
}

#[test]
fn nodes_with_lost_vote_history_are_noticed_over_slow_links() {
    let mut node = node(&[4]);
    let place = node.members.iter().position(|member| *member == node.own).unwrap();
    let params =
        Params { committee: node.committee.clone(), own: node.own, timing: Timing::WAN, start: node.start };
    let tip = CommittedHead { height: 0, block: node.tip.id(), header: node.tip.clone() };
    node.core = Core::restore(params, signer(place), Vec::new(), tip, node.now).0;
    let others = node.others();
    for second in 0..60 {
        for peer in &others {
            node.hear(node.heartbeat(*peer, 1, 0, 0));
        }
        // Two peers repeat their guard requests every 4 s, which is twice the delay estimate of 2 s.
        for peer in others.iter().take(2).filter(|_| second % 4 == 0) {
            let incarnation = Incarnation { counter: 5, nonce: [5; 16] };
            node.hear(Message::GuardRequest(node.guard_request(*peer, None, incarnation)));
        }
        node.wait(1_000);
    }
    let status = node.core.status();
    assert!(status.is_quorum_heard && !status.is_quorum_voting);
}
