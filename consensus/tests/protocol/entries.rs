//! Tests how a node fetches missing entries and proposals: which peers it asks, and how it handles an invalid response
//! (SPEC 3.5). A proposal's *refs* are references to the block's entries. A peer uses them to assemble the block.

use std::collections::BTreeSet;

use bytes::Bytes;
use consensus::message::Entries;
use consensus::{Effect, Input, Message, Recipients, RecordKey, Scrutiny, Wanted};
use ledger_types::certificate::{Certified, Statement, VoteKind};
use ledger_types::{BlockHeader, ValidatorId};

use crate::common::{BODY, Subject, candidate};

const MISSING: [u32; 2] = [0, 2];
/// How long a node waits for batches that may be on their way, and for an answer to begin.
const BATCHES_MS: u64 = 250;
const ANSWER_MS: u64 = 400;

/// Returns a node, and a block proposed in view 1. The node is one of seven and leads none of views 1 to 3. It is
/// missing some of the block's entries.
fn lacking() -> (Subject, BlockHeader) {
    let mut node = Subject::new(&[7], |committee, place| (1..=3).all(|view| committee.leader(view) != place));
    let header = node.child_of_genesis(1);
    node.hear(node.propose(&header));
    assert_eq!(checks(&mut node, &header), [Bytes::new()]);
    miss(&mut node, &header);
    (node, header)
}

/// The same, when it has just requested them.
fn waiting() -> (Subject, BlockHeader) {
    let (mut node, header) = lacking();
    node.wait(BATCHES_MS);
    (node, header)
}

fn miss(node: &mut Subject, header: &BlockHeader) {
    node.feed(Input::ProposalMissing { block: header.id(), missing: MISSING.into() });
}

/// The entries that the node passes to the shell in each `CheckProposal` for this block.
fn checks(node: &mut Subject, header: &BlockHeader) -> Vec<Bytes> {
    let entries = |effect| match effect {
        Effect::CheckProposal { header: of, entries, .. } if of == *header => Some(entries),
        _ => None,
    };
    node.take_effects().into_iter().filter_map(entries).collect()
}

/// Returns the peers that the node has asked for the block's missing entries.
fn asked(node: &mut Subject, header: &BlockHeader) -> Vec<ValidatorId> {
    let wanted = Wanted::Entries { block: header.id(), indices: MISSING.into() };
    let whom = |(to, asked)| match to {
        Recipients::One(peer) if asked == wanted => Some(peer),
        _ => None,
    };
    node.take_questions().into_iter().filter_map(whom).collect()
}

fn entries(header: &BlockHeader, entries: &'static [u8]) -> Message {
    Message::Entries(Entries { block: header.id(), entries: Bytes::from_static(entries) })
}

/// Delivers NOTARIZE votes for the block from up to `count` validators. Returns the voters.
fn support(node: &mut Subject, header: &BlockHeader, count: usize) -> Vec<ValidatorId> {
    let mut supporters = node.others();
    supporters.retain(|place| *place != header.proposer);
    supporters.truncate(count);
    for supporter in &supporters {
        let vote = node.vote(*supporter, Statement::Notarize(candidate(header)));
        node.hear(vote);
    }
    supporters
}

#[test]
fn batches_that_are_on_their_way_are_not_requested() {
    let (mut node, header) = lacking();
    node.wait(BATCHES_MS - 1);
    assert_eq!(asked(&mut node, &header), []);
    node.feed(Input::Pending { since_ms: Some(0) });
    assert_eq!(checks(&mut node, &header), [Bytes::new()], "the node should look into its pool again");
    node.wait(1);
    assert_eq!(asked(&mut node, &header), []);
    assert_eq!(node.assemble(&header), [(VoteKind::Notarize, 1)]);
}

#[test]
fn the_proposer_is_asked_first_then_those_who_voted_for_the_block() {
    let (mut node, header) = waiting();
    let supporters = support(&mut node, &header, 2);
    let mut order = Vec::new();
    for _ in 0..4 {
        order.extend(asked(&mut node, &header));
        node.wait(ANSWER_MS);
    }
    let one = supporters[0];
    let other = supporters[1];
    assert_eq!(order, [header.proposer, one, other, header.proposer]);
}

#[test]
fn one_peer_is_asked_at_a_time() {
    let (mut node, header) = waiting();
    support(&mut node, &header, 2);
    assert_eq!(asked(&mut node, &header).len(), 1);
    node.wait(ANSWER_MS - 1);
    // Neither a new vote nor a second `ProposalMissing` triggers an early request.
    let supporter = node.others()[5];
    let vote = node.vote(supporter, Statement::Notarize(candidate(&header)));
    node.hear(vote);
    miss(&mut node, &header);
    assert_eq!(asked(&mut node, &header), []);
    node.wait(1);
    assert_eq!(asked(&mut node, &header).len(), 1);
}

/// Lets an answer trickle in from `peer`. Returns after how long the node asks for the block's entries.
fn trickle(node: &mut Subject, peer: ValidatorId, header: &BlockHeader) -> u64 {
    let asks = |_: &u64| {
        node.feed(Input::Answering(vec![peer]));
        node.wait(100);
        !asked(node, header).is_empty()
    };
    (100..10_000).step_by(100).find(asks).unwrap()
}

#[test]
fn an_answer_that_arrives_is_awaited_but_not_for_ever() {
    let (mut node, header) = waiting();
    support(&mut node, &header, 1);
    node.take_effects();
    assert_eq!(trickle(&mut node, header.proposer, &header), 5_100);
}

#[test]
fn a_leader_keeps_the_entries_of_later_views_waiting_only_once() {
    let mut node = Subject::new(&[7], |committee, place| (1..=3).all(|view| committee.leader(view) != place));
    let faulty = node.committee.leader(2);
    let again = (3..).find(|view| node.committee.leader(*view) == faulty).unwrap();
    let lack = |node: &mut Subject, view| {
        node.skip_to(view);
        let header = node.child_of_genesis(view);
        node.hear(node.propose(&header));
        miss(node, &header);
        header
    };
    let waits_ms = [2, again].map(|view| {
        let first = lack(&mut node, view);
        node.wait(node.core.status().delta_ms + 200);
        assert_eq!(asked(&mut node, &first), [faulty]);
        let next = lack(&mut node, view + 1);
        let waited_ms = trickle(&mut node, faulty, &next);
        node.hear_from(next.proposer, entries(&next, b"entries"));
        node.assemble(&next);
        waited_ms
    });
    assert!(waits_ms[0] > 4_000 && waits_ms[1] < 1_500, "{waits_ms:?}");
}

#[test]
fn entries_are_requested_again_after_a_failed_check_has_crossed_a_replay() {
    let (mut node, header) = waiting();
    node.hear_from(header.proposer, entries(&header, b"entries"));
    node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    node.feed(Input::ProposalFailed { block: header.id(), scrutiny: Scrutiny::Check });
    node.take_effects();
    node.wait(ANSWER_MS);
    assert_eq!(asked(&mut node, &header), [], "the replay may yet succeed");
    miss(&mut node, &header);
    assert_eq!(asked(&mut node, &header).len(), 1);
}

#[test]
fn requested_entries_complete_the_block() {
    let (mut node, header) = waiting();
    assert_eq!(asked(&mut node, &header), [header.proposer]);
    node.hear_from(header.proposer, entries(&header, b"entries"));
    assert_eq!(checks(&mut node, &header), [Bytes::from_static(b"entries")]);
    assert_eq!(node.assemble(&header), [(VoteKind::Notarize, 1)]);
    node.wait(1_000);
    assert_eq!(asked(&mut node, &header), []);
}

#[test]
fn unrequested_entries_are_ignored() {
    let (mut node, header) = waiting();
    let asked = asked(&mut node, &header);
    for peer in node.others().into_iter().filter(|peer| !asked.contains(peer)) {
        node.hear_from(peer, entries(&header, b"entries"));
    }
    assert_eq!(checks(&mut node, &header), Vec::<Bytes>::new());
    for _ in 0..3 {
        node.hear_from(asked[0], entries(&header, b"entries"));
    }
    assert_eq!(checks(&mut node, &header).len(), 1, "only one response per request should be accepted");
}

#[test]
fn after_invalid_entries_the_next_peer_is_asked() {
    let (mut node, header) = waiting();
    let supporters = support(&mut node, &header, 1);
    assert_eq!(asked(&mut node, &header), [header.proposer]);
    node.hear_from(header.proposer, entries(&header, b"garbage"));
    assert_eq!(checks(&mut node, &header).len(), 1);
    miss(&mut node, &header);
    node.wait(100);
    assert_eq!(asked(&mut node, &header), supporters);
    node.hear_from(supporters[0], entries(&header, b"entries"));
    assert_eq!(node.assemble(&header), [(VoteKind::Notarize, 1)]);
}

#[test]
fn entries_beyond_the_block_are_never_requested() {
    let (mut node, header) = waiting();
    node.take_effects();
    let block = header.id();
    let votes = node.feed(Input::ProposalMissing { block, missing: vec![header.entry_count] });
    assert_eq!(votes, [(VoteKind::Nullify, 1)], "refs that do not match the block must cause a NULLIFY vote");
    assert_eq!(asked(&mut node, &header), []);
}

#[test]
fn after_invalid_refs_every_signer_is_asked_in_turn() {
    let (mut node, header) = waiting();
    let block = header.id();
    node.feed(Input::ProposalMissing { block, missing: Vec::new() });
    node.take_effects();
    node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    let mut peers = Vec::new();
    for _ in 0..40 {
        for (to, wanted) in node.take_questions() {
            let Recipients::One(peer) = to else { continue };
            assert_eq!(wanted, Wanted::Proposal { block });
            peers.push(peer);
            // The proposer itself signed the invalid refs, so every peer answers with the same ones.
            node.hear_from(peer, node.propose_with(&header, Bytes::from_static(b"bad"), None));
            node.feed(Input::ProposalMissing { block, missing: Vec::new() });
        }
        node.wait(50);
    }
    let distinct: BTreeSet<ValidatorId> = peers.iter().copied().collect();
    assert_eq!(distinct.into_iter().collect::<Vec<_>>(), node.others(), "every signer must be asked");
    // The proposer could keep sending invalid refs forever, so the node now accepts only proposals that it requested.
    node.wait(1_000);
    let questions = node.take_questions();
    let Some((Recipients::One(peer), _)) = questions.last() else { panic!("no request was sent to a peer") };
    let others: Vec<ValidatorId> = node.others().into_iter().filter(|other| other != peer).collect();
    let bad = node.propose_with(&header, Bytes::from_static(b"worse"), None);
    node.hear_from(others[0], bad);
    assert_eq!(
        node.feed(Input::ProposalMissing { block, missing: Vec::new() }),
        [],
        "the unrequested proposal must be ignored"
    );
    node.hear_from(*peer, node.propose(&header));
    let votes = node.assemble(&header);
    assert_eq!(votes, [], "the node must not vote, because it has already given up on view 1");
    assert_eq!(node.core.status().view, 2, "the notarized block is valid, so the node should enter view 2");
}

#[test]
fn entries_of_a_final_block_are_requested_from_its_finalizers() {
    let (mut node, header) = waiting();
    let next = node.child(&header, 2);
    node.hear(node.propose(&next));
    for final_block in [&header, &next] {
        node.hear(node.certificate(Certified::Finalization(candidate(final_block))));
    }
    miss(&mut node, &header);
    let mut peers = BTreeSet::new();
    for _ in 0..20 {
        for (to, wanted) in node.take_questions() {
            let Recipients::One(peer) = to else { continue };
            if matches!(wanted, Wanted::Entries { .. } | Wanted::Blocks { .. }) {
                peers.insert(peer);
            }
        }
        node.wait(100);
    }
    peers.remove(&header.proposer);
    assert!(!peers.is_empty(), "other peers must be asked, as the proposer may be unreachable");
}

#[test]
fn if_no_peer_has_the_entries_the_proposal_is_requested_again() {
    let (mut node, header) = waiting();
    let block = header.id();
    node.hear(node.certificate(Certified::Notarization(candidate(&header))));
    miss(&mut node, &header);
    // The peers send the block's real entries. But the proposal's refs point to other entries, and those remain
    // missing.
    let mut asked_for_proposal = BTreeSet::new();
    for _ in 0..100 {
        for (to, wanted) in node.take_questions() {
            let Recipients::One(peer) = to else { continue };
            match wanted {
                Wanted::Entries { .. } => {
                    node.hear_from(peer, entries(&header, b"entries"));
                    miss(&mut node, &header);
                }
                Wanted::Proposal { .. } => {
                    asked_for_proposal.insert(peer);
                    node.hear_from(peer, node.propose(&header));
                    miss(&mut node, &header);
                }
                other => unreachable!("{other:?} of {block}"),
            }
        }
        node.wait(100);
    }
    assert!(
        asked_for_proposal.len() > 1,
        "several signers must be asked for the refs: {asked_for_proposal:?}"
    );
}

#[test]
fn invalid_entries_that_come_second_change_nothing() {
    let (mut node, header) = waiting();
    let supporters = support(&mut node, &header, 1);
    node.wait(ANSWER_MS);
    node.hear_from(header.proposer, entries(&header, b"entries"));
    node.hear_from(supporters[0], entries(&header, b"garbage"));
    assert_eq!(checks(&mut node, &header).len(), 2);
    let block = header.id();
    let assembled = Input::ProposalExecuted { block, body: Bytes::from_static(BODY) };
    assert_eq!(node.feed(assembled), [(VoteKind::Notarize, 1)]);
    miss(&mut node, &header);
    assert_eq!(
        node.hear(node.certificate(Certified::Notarization(candidate(&header)))),
        [(VoteKind::Finalize, 1)]
    );
    assert!(node.stored(&RecordKey::Body { block }).is_some());
}
