//! Tests of how batches from peers are validated and limited.

use std::sync::Arc;
use std::sync::mpsc::channel;

use bytes::Bytes;
use futures_util::FutureExt as _;
use ledger::BatchSource;
use ledger_types::batch_list;

use super::super::peers::{ARRIVING_FRAMES, PeerIntake, SMALL_FRAME_BYTES};
use super::{Bench, occupy, stops};
use crate::clock::Clock;
use crate::network::Links;
use crate::testing::{batch, commit_at, forged, large_batch, net_key, outbox_frame, rejected_batch};

fn intake(bench: &Bench) -> PeerIntake {
    bench.peers(bench.broadcast(&Links::none()))
}

#[tokio::test]
async fn frames_that_no_honest_peer_sends_are_errors() {
    let bench = Bench::new();
    let intake = intake(&bench);
    let good = batch(1);
    let forgery = batch_list::encode([&*good, &forged(&batch(2))]);
    intake.take_from_outbox(net_key(3), outbox_frame(0, &forgery)).await.unwrap();
    bench.admission.arriving.settle();
    for (frame, reason) in [
        (Bytes::from_static(b"junk"), "invalid batch list"),
        (batch_list::encode(std::iter::repeat_n(&*good, 1_001)), "1001 batches"),
    ] {
        let refused = intake.take_from_outbox(net_key(2), outbox_frame(0, &frame)).await.unwrap_err();
        assert!(refused.contains(reason), "{refused}");
    }
    // A forgery is detected asynchronously: the sender's next frame is refused, and other batches are unaffected.
    let refused = intake.take_from_outbox(net_key(3), outbox_frame(0, &[])).await.unwrap_err();
    assert!(refused.contains("signature") && refused.contains(&batch(2).id.to_string()), "{refused}");
    intake
        .take_from_outbox(net_key(3), outbox_frame(0, &[]))
        .await
        .expect("an offence should be reported only once");
    assert!(bench.pool.contains(&good.id) && bench.pool.size().0 == 1);
}

#[tokio::test]
async fn a_peers_batches_enter_the_pool_once() {
    let bench = Bench::new();
    let intake = intake(&bench);
    let frame = batch_list::encode([&*batch(1), &*batch(2)]);
    intake.take_from_outbox(net_key(2), outbox_frame(0, &frame)).await.unwrap();
    bench.admission.arriving.settle();
    let told = bench.changes.try_iter().count();
    assert!((1..=2).contains(&told), "{told}");
    assert_eq!(bench.pool.size().0, 2);
    intake.take_from_outbox(net_key(3), outbox_frame(0, &frame)).await.unwrap();
    // A batch with a known id is not verified again, so this forgery goes unnoticed.
    intake
        .take_from_outbox(net_key(3), outbox_frame(0, &batch_list::encode([&forged(&batch(1))])))
        .await
        .unwrap();
    bench.admission.arriving.settle();
    assert_eq!((bench.changes.try_iter().count(), bench.pool.size().0), (0, 2));
    assert_eq!(bench.admission.arriving.offence(net_key(3)), None);
    let held = bench.pool.get(&batch(1).id).unwrap();
    assert_eq!(held.transactions[0].header_bytes, batch(1).transactions[0].header_bytes);
}

#[test]
fn the_arriving_batches_of_a_peer_are_bounded() {
    let bench = Bench::new();
    let intake = intake(&bench);
    let release = occupy(&bench.verifiers, BatchSource::Peer);
    let frame = |number| batch_list::encode([&*batch(number)]);
    let most = u32::try_from(ARRIVING_FRAMES).unwrap();
    for number in 0..most {
        let taken = intake.take_from_outbox(net_key(2), outbox_frame(0, &frame(number))).now_or_never();
        assert_eq!(taken, Some(Ok(())), "frame {number}: the link must not wait for verification");
    }
    let mut waiting = Box::pin(intake.take_from_outbox(net_key(2), outbox_frame(0, &frame(most))));
    assert!(waiting.as_mut().now_or_never().is_none());
    let other = intake.take_from_outbox(net_key(3), outbox_frame(0, &frame(most + 1))).now_or_never();
    assert_eq!(other, Some(Ok(())), "another peer must not be blocked");
    assert_eq!(bench.pool.size().0, 0);
    drop(release);
    bench.admission.arriving.settle();
    assert_eq!(waiting.now_or_never(), Some(Ok(())));
    bench.admission.arriving.settle();
    assert_eq!(bench.pool.size().0, ARRIVING_FRAMES + 2, "the frame that waited for quota must not be lost");
}

#[test]
fn batches_are_admitted_even_if_their_link_goes_down() {
    let bench = Bench::new();
    let intake = intake(&bench);
    let runtime = tokio::runtime::Builder::new_current_thread().max_blocking_threads(1).build().unwrap();
    let _runtime = runtime.enter();
    let (go_on, wait) = channel::<()>();
    drop(tokio::task::spawn_blocking(move || wait.recv()));
    let large = large_batch(1, 20);
    let frame = batch_list::encode([&*large]);
    assert!(frame.len() > SMALL_FRAME_BYTES, "{} bytes", frame.len());
    let taken = intake.take_from_outbox(net_key(2), outbox_frame(0, &frame)).now_or_never();
    assert_eq!(taken, None, "the call should still be waiting for the decoding thread when it is cancelled");
    drop(go_on);
    bench.changes.recv().expect("the engine should be notified of the new batch");
    assert!(bench.pool.contains(&large.id));
    bench.admission.arriving.settle();
}

#[test]
fn a_batch_that_is_rejected_while_it_waits_is_not_tried_again() {
    let bench = Bench::new();
    let intake = intake(&bench);
    let release = occupy(&bench.verifiers, BatchSource::Peer);
    let frame = batch_list::encode([&*rejected_batch(1), &*rejected_batch(2)]);
    assert_eq!(intake.take_from_outbox(net_key(2), outbox_frame(0, &frame)).now_or_never(), Some(Ok(())));
    commit_at(&bench.ledger, &bench.network, rejected_batch(1), Clock::start().now().wall_ms);
    drop(release);
    bench.admission.arriving.settle();
    assert!(!bench.pool.contains(&rejected_batch(1).id));
    assert!(bench.pool.contains(&rejected_batch(2).id));
}

#[test]
fn a_stopping_node_does_not_wait_for_arriving_batches() {
    let bench = Bench::new();
    let intake = intake(&bench);
    let release = occupy(&bench.verifiers, BatchSource::Peer);
    let frame = batch_list::encode([&*batch(1)]);
    assert_eq!(intake.take_from_outbox(net_key(2), outbox_frame(0, &frame)).now_or_never(), Some(Ok(())));
    stops(intake);
    assert_eq!(Arc::strong_count(&bench.admission), 1, "queued jobs must not keep the pool or files alive");
    drop(release);
}

#[test]
fn a_late_copy_of_a_decided_batch_is_not_tried_again() {
    let bench = Bench::new();
    let now_ms = Clock::start().now().wall_ms;
    commit_at(&bench.ledger, &bench.network, rejected_batch(1), now_ms - 1);
    commit_at(&bench.ledger, &bench.network, rejected_batch(2), now_ms);
    commit_at(&bench.ledger, &bench.network, batch(1), now_ms + 1);
    let frame = batch_list::encode([&*rejected_batch(1), &*rejected_batch(2), &*batch(1), &*batch(2)]);
    let intake = intake(&bench);
    assert_eq!(intake.take_from_outbox(net_key(2), outbox_frame(1, &frame)).now_or_never(), Some(Ok(())));
    bench.admission.arriving.settle();
    assert!(
        bench.pool.contains(&rejected_batch(1).id),
        "a copy that was pending after the rejection should count as a retry"
    );
    assert!(bench.pool.contains(&batch(2).id));
    assert_eq!(bench.pool.size().0, 2);
}
