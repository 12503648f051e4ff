//! Tests how a lagging node gets only the batches that its pool lacks.

use bytes::Bytes;
use consensus::{Input, Message};
use ledger_types::codec::Encoder;
use ledger_types::{Batch, BlockHeader, Verified};

use super::super::answers::{Answerer, Question};
use super::super::event::EngineEvent;
use super::super::executor::Task;
use super::Bench;
use crate::network::Links;
use crate::testing::{commit, committee, finalize, large_batch};

fn answer(bench: &Bench, question: Question) -> Message {
    let (_, answerer) = Answerer::new(bench.ledger.clone(), bench.pool.clone(), Links::none());
    let message = answerer.answer(question).unwrap().unwrap();
    Message::decode(message.encode().into()).unwrap()
}

/// The first blocks of a peer that has committed each batch in a block of its own.
fn fetch(lagging: &Bench, batches: &[Verified<Batch>], count: usize) -> Vec<(BlockHeader, Bytes)> {
    let peer = Bench::new(1);
    batches.iter().for_each(|batch| _ = commit(&peer.ledger, &peer.network, batch.clone()));
    finalize(
        &peer.ledger,
        &committee(&peer.ledger, &peer.network),
        &Vec::from_iter(1..=batches.len() as u64),
    );
    let Message::Fetch(wanted) = answer(lagging, Question::Fetch { from_height: 1, count }) else { panic!() };
    let Message::Run(run) = answer(&peer, Question::Run(wanted)) else { panic!() };
    run.headers.into_iter().zip(run.bodies).collect()
}

fn execute(bench: &Bench, (header, body): (BlockHeader, Bytes)) -> Input {
    let input = |event| match event {
        EngineEvent::Input(input) => Some(*input),
        _ => None,
    };
    bench.execute(Task::CheckStored { header, body }).into_iter().find_map(input).unwrap()
}

#[test]
fn a_run_has_the_wanted_blocks_and_only_names_the_batches_of_the_pool() {
    let (lagging, batches) = (Bench::new(1), Vec::from_iter((1..=4).map(|it| large_batch(it, 100))));
    lagging.admit(&[batches[0].clone(), batches[2].clone()]);
    let blocks = fetch(&lagging, &batches, 3);
    let carries = Vec::from_iter(blocks.iter().map(|(_, body)| body.len() > batches[0].encoded_len()));
    assert_eq!(carries, [false, true, false]);
    for block in blocks {
        assert!(matches!(execute(&lagging, block), Input::ProposalChecked { valid: true, .. }));
    }
}

#[test]
fn a_body_whose_batch_has_left_the_pool_is_missing_and_not_invalid() {
    let (lagging, batches) = (Bench::new(1), [large_batch(1, 100)]);
    lagging.admit(&batches);
    let block = fetch(&lagging, &batches, 1).remove(0);
    lagging.pool.remove(&[batches[0].id]);
    assert!(matches!(execute(&lagging, block), Input::ProposalMissing { .. }));
}

#[test]
fn a_body_cannot_name_more_than_a_block_holds() {
    let (lagging, batches) = (Bench::new(1), [large_batch(1, 100)]);
    lagging.admit(&batches);
    let (header, _) = fetch(&lagging, &batches, 1).remove(0);
    let naming = |entry_count: u32| {
        let mut body = Encoder::new();
        body.bytes(&BlockHeader { entry_count, ..header.clone() }.encode());
        (0..entry_count).for_each(|_| _ = body.framed(|entry| _ = entry.u8(4).raw(&batches[0].id.0)));
        lagging.pool.fill_in(body.finish().into()).map(|block| block.entries.len())
    };
    assert_eq!((naming(2), naming(100_000)), (Some(2), None));
}
