//! Tests the limits on how much work one validator can create for another validator's consensus thread.

use bytes::Bytes;
use consensus::{Message, Wanted};
use ledger_types::ValidatorId;
use ledger_types::codec::CodecError;
use ledger_types::limits::{BLOCK_BYTES, RECORD_BYTES};

use crate::common::Subject;

/// Returns a node that is not the leader of view 1, 2 or 3. Also returns the id of the leader of view 2.
fn follower() -> (Subject, ValidatorId) {
    let node = Subject::new(&[4], |committee, place| (1..=3).all(|view| committee.leader(view) != place));
    let leader = node.committee.leader(2);
    (node, leader)
}

fn propose(node: &Subject, entry_count: u32, refs: usize) -> Message {
    let mut header = node.child_of_genesis(2);
    header.entry_count = entry_count;
    node.propose_with(&header, Bytes::from(vec![7; refs]), None)
}

/// Sends 16 requests for the same proposal within one rate-limit window (delta). Returns how many are answered.
fn answers(entry_count: u32, refs: usize) -> usize {
    let (mut node, leader) = follower();
    let propose = propose(&node, entry_count, refs);
    let Message::Propose(proposed) = &propose else { unreachable!("a proposal") };
    let question = node.request(leader, Wanted::Proposal { block: proposed.header.id() });
    node.hear(propose);
    node.take_effects();
    for _ in 0..16 {
        node.hear(question.clone());
    }
    node.take_messages().iter().filter(|(_, message)| matches!(message, Message::Propose(_))).count()
}

#[test]
fn fewer_requests_are_answered_for_larger_proposals() {
    assert_eq!(answers(3, 40), 16);
    assert_eq!(answers(100_000, 1 << 20), 3, "a request for 1 MiB of refs must count as five requests");
    assert_eq!(answers(100_000, BLOCK_BYTES), 1, "the largest proposal must still be served");
}

#[test]
fn refs_longer_than_the_block_needs_are_rejected() {
    let (node, _) = follower();
    let reads = |entry_count, refs| Message::decode(propose(&node, entry_count, refs).encode().into());
    let longest = 3 * 1_168 + RECORD_BYTES;
    assert!(reads(3, longest).is_ok());
    assert!(matches!(reads(3, longest + 1), Err(CodecError::BadValue { .. })));
    assert!(matches!(reads(0, 1), Err(CodecError::BadValue { .. })));
    assert!(matches!(reads(u32::MAX, BLOCK_BYTES + 1), Err(CodecError::BadValue { .. })));
}
