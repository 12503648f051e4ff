//! Tests how a node obtains the block entries that it lacks.

use bytes::Bytes;
use consensus::{Input, Message, Scrutiny};
use ledger_types::{Batch, BlockHeader, Verified, batch_list};

use super::super::answers::{Answerer, Question};
use super::super::event::EngineEvent;
use super::super::executor::Task;
use super::Bench;
use crate::network::Links;
use crate::testing::{batch, forged, rejected_batch};

#[derive(Debug, PartialEq, Eq)]
enum Checked {
    Valid,
    Failed,
    Missing(Vec<u32>),
}

/// Proposes a block with these batches.
pub(super) fn propose(bench: &Bench, batches: &[Verified<Batch>]) -> (BlockHeader, Bytes) {
    bench.admit(batches);
    let head = bench.ledger.head();
    let task = Task::Build {
        lost_views: 0,
        view: 1,
        final_view: 0,
        parent: head.id,
        time_ms: bench.network.time_ms + 1,
        allow_empty: false,
    };
    let [EngineEvent::Input(built)] = &bench.execute(task)[..] else { panic!("one answer") };
    let Input::ProposalBuilt { header, refs, .. } = &**built else { panic!("{built:?}") };
    (header.clone(), refs.clone())
}

fn entries(bench: &Bench, header: &BlockHeader, indices: &[u32]) -> Option<Bytes> {
    let (_, answerer) = Answerer::new(bench.ledger.clone(), bench.pool.clone(), Links::none());
    let question = Question::Entries { block: header.id(), indices: indices.to_vec() };
    match answerer.answer(question).unwrap() {
        None => None,
        Some(Message::Entries(entries)) => Some(entries.entries),
        Some(other) => panic!("{other:?}"),
    }
}

fn check(bench: &Bench, proposal: &(BlockHeader, Bytes), entries: Bytes) -> Checked {
    execute(bench, proposal, Scrutiny::Check, entries)
}

fn execute(
    bench: &Bench,
    (header, refs): &(BlockHeader, Bytes),
    scrutiny: Scrutiny,
    entries: Bytes,
) -> Checked {
    let events = bench.execute(Task::Check { header: header.clone(), scrutiny, refs: refs.clone(), entries });
    let inputs = events.into_iter().filter_map(|event| match event {
        EngineEvent::Input(input) => Some(*input),
        _ => None,
    });
    match &inputs.collect::<Vec<_>>()[..] {
        [Input::ProposalMissing { missing, .. }] => Checked::Missing(missing.clone()),
        [Input::ProposalExecuted { .. }] => Checked::Valid,
        [Input::ProposalFailed { .. }] => Checked::Failed,
        other => panic!("{other:?}"),
    }
}

#[test]
fn missing_entries_from_a_peer_complete_a_block() {
    let leader = Bench::new(4);
    let voter = Bench::new(4);
    // A rejected batch is not stored in the block, but a voter needs it to check the block.
    let batches = [batch(1), batch(2), rejected_batch(1), batch(3)];
    let proposal = propose(&leader, &batches);
    voter.admit(&batches[..1]);
    assert_eq!(check(&voter, &proposal, Bytes::new()), Checked::Missing(vec![1, 2, 3]));
    let part = entries(&leader, &proposal.0, &[1, 3, 4_000_000_000]).unwrap();
    assert_eq!(check(&voter, &proposal, part), Checked::Missing(vec![2]), "only batch 2 should be missing");
    let rest = entries(&leader, &proposal.0, &[2]).unwrap();
    assert_eq!(check(&voter, &proposal, rest), Checked::Valid);
    assert!(batches.iter().all(|batch| voter.pool.contains(&batch.id)));
    assert_eq!(entries(&voter, &proposal.0, &[0, 1, 2, 3]), entries(&leader, &proposal.0, &[0, 1, 2, 3]));
}

#[test]
fn a_certified_block_needs_no_rejected_batch() {
    let (leader, voter) = (Bench::new(4), Bench::new(4));
    let batches = [batch(1), rejected_batch(1), batch(2)];
    let proposal = propose(&leader, &batches);
    // A restart empties the pool.
    leader.pool.remove(&batches.each_ref().map(|batch| batch.id));
    let served = entries(&leader, &proposal.0, &[0, 1, 2]).unwrap();
    assert_eq!(check(&voter, &proposal, served), Checked::Missing(vec![1]));
    let (_, other_refs) = propose(&Bench::new(4), &[batch(1), rejected_batch(2), batch(2)]);
    let other = (proposal.0.clone(), other_refs);
    assert_eq!(execute(&voter, &other, Scrutiny::Replay, Bytes::new()), Checked::Missing(Vec::new()));
    assert_eq!(execute(&voter, &proposal, Scrutiny::Replay, Bytes::new()), Checked::Valid);
}

#[test]
fn a_check_ends_with_its_view_but_a_replay_does_not() {
    let voter = Bench::new(4);
    let proposal = propose(&Bench::new(4), &[batch(1)]);
    voter.admit(&[batch(1)]);
    voter.failed_view.set(proposal.0.view);
    assert_eq!(check(&voter, &proposal, Bytes::new()), Checked::Failed);
    assert_eq!(execute(&voter, &proposal, Scrutiny::Replay, Bytes::new()), Checked::Valid);
}

#[test]
fn unwanted_and_forged_entries_are_ignored() {
    let leader = Bench::new(4);
    let voter = Bench::new(4);
    let wanted = batch(1);
    let stranger = batch(2);
    let proposal = propose(&leader, std::slice::from_ref(&wanted));
    for junk in [
        batch_list::encode([&forged(&wanted)]),
        batch_list::encode([&*stranger]),
        Bytes::from_static(b"junk"),
        batch_list::encode([&*wanted]).slice(..100),
    ] {
        assert_eq!(check(&voter, &proposal, junk), Checked::Missing(vec![0]));
        assert_eq!(voter.pool.size(), (0, 0));
    }
    let both = batch_list::encode([&*stranger, &*wanted]);
    assert_eq!(check(&voter, &proposal, both), Checked::Valid);
    assert!(!voter.pool.contains(&stranger.id));
}

#[test]
fn refs_of_another_block_name_no_missing_batch() {
    let leader = Bench::new(4);
    let other = Bench::new(4);
    let voter = Bench::new(4);
    let (header, _) = propose(&leader, &[batch(1)]);
    let (_, refs) = propose(&other, &[batch(2)]);
    voter.admit(&[batch(1), batch(2)]);
    assert_eq!(check(&voter, &(header.clone(), refs), Bytes::new()), Checked::Missing(Vec::new()));
    let no_list = Bytes::from_static(b"no list");
    assert_eq!(check(&voter, &(header, no_list), Bytes::new()), Checked::Missing(Vec::new()));
}

#[test]
fn entries_of_committed_blocks_are_served() {
    let leader = Bench::new(4);
    let batches = [batch(1), rejected_batch(1), batch(2)];
    let (header, _) = propose(&leader, &batches);
    let undecided = entries(&leader, &header, &[0, 2]).unwrap();
    let executed = leader.ledger.executed(&header.id()).unwrap();
    leader.ledger.commit(std::slice::from_ref(&executed)).unwrap();
    leader.pool.remove_decided(executed.block());
    assert!(leader.ledger.executed(&header.id()).is_none());
    assert_eq!(
        entries(&leader, &header, &[0, 1, 2]),
        Some(undecided),
        "the rejected batch must not be served"
    );
    assert_eq!(entries(&leader, &header, &[1]), None);
    assert_eq!(entries(&Bench::new(4), &header, &[0]), None);
}
