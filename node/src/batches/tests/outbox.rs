//! Tests of the outbox between the admission pipelines of two nodes. The tests carry the frames.

use api::BatchIntake as _;
use ledger::outbox::{Acknowledgement, FrameHead};
use ledger_types::topology::NetKey;

use super::clients::intake;
use super::*;
use crate::network::StreamKind;
use crate::testing::{batch, commit_at, large_batch, rejected_batch, validator};

/// The key that [`Links::to`] gives its first peer, and another one.
const PEER: NetKey = NetKey([0; 32]);
const OTHER: NetKey = NetKey([1; 32]);

fn links() -> Links {
    Links::to([validator(2)])
}

#[tokio::test]
async fn a_large_batch_crosses_in_acknowledged_pieces() {
    let (sender, receiver, [near, far]) = (Bench::new(), Bench::new(), [links(), links()]);
    let broadcast = sender.broadcast(&near);
    let (acknowledgements, peers) =
        (sender.peers(broadcast.clone()), receiver.peers(receiver.broadcast(&far)));
    let large = large_batch(1, 20);
    let unsent = sender.admission.admit(vec![large.clone()]).unwrap();
    broadcast.turn(&sender.hooks(), |outbox, now_ms| outbox.post(unsent, now_ms));

    let mut rounds = 0;
    while let frames @ [_, ..] = &near.drain(&PEER, StreamKind::Outbox)[..] {
        rounds += 1;
        for frame in frames {
            peers.take_from_outbox(PEER, frame.clone()).await.unwrap();
        }
        for frame in far.drain(&PEER, StreamKind::Batches) {
            assert!(Acknowledgement::decode(&frame).is_some());
            acknowledgements.take_acknowledgement(PEER, &frame);
        }
    }
    receiver.admission.arriving.settle();
    assert!(rounds > 2 && receiver.pool.contains(&large.id) && sender.pool.pending_since_ms().is_some());
}

#[tokio::test]
async fn the_height_of_a_frame_tells_a_late_copy_from_a_retry() {
    let (sender, receiver, near) = (Bench::new(), Bench::new(), links());
    let (clients, peers) = (intake(&sender, &near), receiver.peers(receiver.broadcast(&links())));
    let rejected = rejected_batch(1);
    let post = async || {
        clients.submit(vec![rejected.clone().into_inner()]).await.unwrap();
        near.drain(&PEER, StreamKind::Outbox).remove(0)
    };
    let first = post().await;
    // Its time does not matter.
    for node in [&sender, &receiver] {
        commit_at(&node.ledger, &node.network, rejected.clone(), 1);
    }
    sender.pool.remove(&[rejected.id]);
    for (frame, is_retry) in [(first, false), (post().await, true)] {
        peers.take_from_outbox(PEER, frame).await.unwrap();
        receiver.admission.arriving.settle();
        assert_eq!(receiver.pool.contains(&rejected.id), is_retry);
    }
}

#[tokio::test]
async fn no_change_of_a_frame_panics_and_a_cut_one_is_an_error() {
    let (sender, receiver, near) = (Bench::new(), Bench::new(), links());
    let (clients, peers) = (intake(&sender, &near), receiver.peers(receiver.broadcast(&links())));
    clients.submit(vec![batch(1).into_inner(), large_batch(2, 20).into_inner()]).await.unwrap();
    let frames = near.drain(&PEER, StreamKind::Outbox);
    assert!(frames.iter().any(|frame| FrameHead::decode(frame).unwrap().0.piece.is_some()));
    for frame in frames {
        for (at, byte) in (0..41).flat_map(|at| [0, 1, 0x80, 0xff].map(|byte| (at, byte))) {
            let _ =
                peers.take_from_outbox(PEER, [&frame[..at], &[byte], &frame[at + 1..]].concat().into()).await;
        }
        assert!(peers.take_from_outbox(OTHER, frame.slice(..100)).await.is_err());
    }
}
