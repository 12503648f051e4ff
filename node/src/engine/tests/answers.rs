//! Tests how a node serves runs of committed blocks to a lagging peer.

use std::sync::Arc;

use bytes::Bytes;
use consensus::message::{BlockRange, RUN_BODIES};
use consensus::{Committee, Ed25519Verifier, Message, RunRequest};
use ledger_types::limits::BLOCK_BYTES;
use ledger_types::{Batch, Block, Verified};

use super::super::answers::{Answerer, Question};
use super::Bench;
use crate::network::{Links, StreamKind};
use crate::runs::range::Bodies;
use crate::testing::{batch, commit, committee, finalize, large_batch, validator};

fn run_from(bench: &Bench, from_height: u64) -> Option<BlockRange> {
    let (_, answerer) = Answerer::new(bench.ledger.clone(), bench.pool.clone(), Links::none());
    match answerer.answer(Question::Run(RunRequest::whole(from_height))).unwrap() {
        None => None,
        Some(Message::Run(run)) => Some(*run),
        Some(other) => panic!("{other:?}"),
    }
}

/// Builds a single-validator chain in which only the blocks at the `finalized` heights have their own finalizations.
fn chain(batches: impl IntoIterator<Item = Verified<Batch>>, finalized: &[u64]) -> (Bench, Arc<Committee>) {
    let bench = Bench::new(1);
    let committee = committee(&bench.ledger, &bench.network);
    batches.into_iter().for_each(|batch| _ = commit(&bench.ledger, &bench.network, batch));
    finalize(&bench.ledger, &committee, finalized);
    (bench, committee)
}

fn heights(run: &BlockRange) -> Vec<u64> {
    run.headers.iter().map(|header| header.height).collect()
}

#[test]
fn a_question_is_not_answered_again_while_the_answer_waits_for_the_link() {
    let (bench, links) = (Bench::new(1), Links::to([validator(2)]));
    let (_, answerer) = Answerer::new(bench.ledger.clone(), bench.pool.clone(), links.clone());
    let mut answered = Vec::new();
    let mut is_repeated = |from_height| {
        answerer.is_repeated(validator(2), &Question::Run(RunRequest::whole(from_height)), &mut answered)
    };
    let peer = links.peers()[0].key;
    assert!(!is_repeated(1));
    links.put_to(&peer, StreamKind::Blocks, &Bytes::from_static(b"run"));
    assert!(!is_repeated(2) && is_repeated(1) && is_repeated(2));
    links.drain(&peer, StreamKind::Blocks);
    assert!(!is_repeated(1));
}

#[test]
fn a_run_ends_at_the_last_block_that_is_proven_final() {
    let (bench, committee) = chain((1..=6).map(batch), &[1, 3, 5]);
    for (from, end) in [(1, 5), (2, 5), (4, 5), (5, 5)] {
        let run = run_from(&bench, from).unwrap();
        assert_eq!(heights(&run), (from..=end).collect::<Vec<_>>());
        for (header, body) in run.headers.iter().zip(&run.bodies) {
            assert_eq!(Block::decode(body.clone()).unwrap().header, *header);
        }
        assert_eq!(run.bodies.len(), run.headers.len());
        let message = Message::Run(Box::new(run));
        let read = Message::decode(message.encode().into()).unwrap();
        assert_eq!(read, message);
        read.verify(&committee, &Ed25519Verifier).unwrap();
    }
    assert_eq!(heights(&run_from(&bench, 0).unwrap())[0], 1, "a run must not include block 0");
    assert_eq!(run_from(&bench, 6), None, "block 6 must not be served before it has a finalization");
    assert_eq!(run_from(&bench, 7), None, "block 7 must not be served, because it is above the head");
    assert_eq!(run_from(&bench, u64::MAX), None);
}

#[test]
fn a_run_is_as_long_as_its_bodies_fit_and_longer_only_for_its_proof() {
    let four = || (1..=4).map(|number| large_batch(number, 100));
    let size = {
        let (bench, _) = chain(four(), &[1, 2, 3, 4]);
        assert_eq!(heights(&run_from(&bench, 1).unwrap()), [1, 2, 3, 4]);
        bench.ledger.reader().block_record(1).unwrap().unwrap().1.len()
    };
    assert!(4 * size < BLOCK_BYTES, "the test's blocks must fit into one message");
    let count = |lens: &[usize]| {
        let mut bodies = Bodies::up_to(RUN_BODIES);
        for len in lens {
            bodies.push(Bytes::from(vec![0; *len]));
            if bodies.is_full {
                break;
            }
        }
        (bodies.list.len(), bodies.is_full)
    };
    assert_eq!(count(&[BLOCK_BYTES + 9]), (1, false), "the first body should always fit");
    assert_eq!(count(&[BLOCK_BYTES / 2, BLOCK_BYTES / 2, 1]), (2, true));
    assert_eq!(count(&[BLOCK_BYTES, 1]), (1, true));
    assert_eq!(count(&[1; RUN_BODIES + 1]), (RUN_BODIES, true));
}

#[test]
fn a_proof_beyond_the_last_body_is_found() {
    let last = RUN_BODIES as u64 + 3;
    let blocks = || (1..=u32::try_from(last).unwrap()).map(batch);
    let (bench, committee) = chain(blocks(), &[last]);
    let run = run_from(&bench, 1).unwrap();
    assert_eq!((heights(&run).last(), run.bodies.len()), (Some(&last), RUN_BODIES));
    Message::Run(Box::new(run)).verify(&committee, &Ed25519Verifier).unwrap();
    // If one of the first `RUN_BODIES` blocks has its own finalization, the run ends at that block.
    let (bench, _) = chain(blocks(), &[10, last]);
    assert_eq!(heights(&run_from(&bench, 1).unwrap()).last(), Some(&10));
}

#[test]
fn one_peer_cannot_delay_the_requests_of_others() {
    let bench = Bench::new(4);
    let (questions, answerer) = Answerer::new(bench.ledger.clone(), bench.pool.clone(), Links::none());
    for _ in 0..100 {
        questions.ask(validator(2), Question::Run(RunRequest::whole(1)));
    }
    questions.ask(validator(3), Question::Run(RunRequest::whole(1)));
    let waiting = questions.waiting.clone();
    assert_eq!(waiting.lock().values().copied().collect::<Vec<_>>(), [8, 1]);
    drop(questions);
    answerer.run();
    assert_eq!(waiting.lock().values().sum::<usize>(), 0);
}
