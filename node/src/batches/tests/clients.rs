//! Tests of concurrent client submissions.

use std::sync::Arc;

use api::{BatchIntake as _, IntakeError, Metrics};
use futures_util::FutureExt as _;
use futures_util::future::join_all;
use ledger::BatchSource;
use ledger_types::{Batch, PublicKey, Verified};

use super::super::EngineHooks;
use super::super::backpressure::{SIGNER_BYTES, TAKEN_BYTES};
use super::super::clients::{ClientAdmission, ClientIntake};
use super::{Bench, occupy, stops};
use crate::network::{Links, StreamKind};
use crate::testing::{batch, forged, large_batch, validator};

pub(super) fn intake(bench: &Bench, links: &Links) -> ClientIntake {
    intake_with(bench, links, bench.hooks())
}

fn intake_with(bench: &Bench, links: &Links, engine: EngineHooks) -> ClientIntake {
    let to = ClientAdmission {
        admission: bench.admission.clone(),
        engine,
        broadcast: bench.broadcast(links),
        pipeline: Metrics::default().pipeline(),
        backlog: std::time::Duration::MAX,
    };
    ClientIntake::start(bench.verifiers.clone(), to).unwrap()
}

fn unverified(batch: &Verified<Batch>) -> Batch {
    batch.clone().into_inner()
}

#[tokio::test]
async fn small_queued_batches_are_processed_together() {
    let bench = Bench::new();
    let links = Links::to([validator(2)]);
    let intake = intake(&bench, &links);
    let release = occupy(&bench.verifiers, BatchSource::Client);
    let mut submitted =
        Box::pin(join_all((0..40).map(|number| intake.submit(vec![unverified(&batch(number))]))));
    assert!(submitted.as_mut().now_or_never().is_none());
    assert_eq!((bench.pool.size().0, links.waiting(validator(2), StreamKind::Outbox)), (0, 0));
    drop(release);
    assert!(submitted.await.into_iter().all(|answer| answer.is_ok()));
    assert_eq!(bench.pool.size().0, 40, "each batch should be admitted once");
    assert!(links.waiting(validator(2), StreamKind::Outbox) > 0);
    let groups = bench.changes.try_iter().count();
    assert!((1..=3).contains(&groups), "{groups} groups of 40 batches");
}

#[tokio::test]
async fn a_submission_is_admitted_as_a_whole_or_not_at_all() {
    let bench = Bench::new();
    let links = Links::to([validator(2)]);
    let intake = intake(&bench, &links);
    let release = occupy(&bench.verifiers, BatchSource::Client);
    let submissions = [
        vec![unverified(&batch(1)), unverified(&large_batch(2, 20)), unverified(&batch(3))],
        vec![unverified(&batch(4)), forged(&batch(5)), unverified(&batch(6)), forged(&batch(7))],
        vec![unverified(&batch(8))],
    ];
    let mut submitted = Box::pin(join_all(submissions.map(|batches| intake.submit(batches))));
    assert!(submitted.as_mut().now_or_never().is_none());
    drop(release);
    let answers = submitted.await;
    let Err(IntakeError::Invalid { batch: named, reason }) = &answers[1] else { panic!("{answers:?}") };
    assert!([batch(5).id, batch(7).id].contains(named) && reason.contains("signature"), "{named}: {reason}");
    assert_eq!([&answers[0], &answers[2]], [&Ok(()), &Ok(())]);
    let here: Vec<u32> = (1..=8).filter(|number| bench.pool.contains(&batch(*number).id)).collect();
    assert_eq!((here, bench.pool.size().0), (vec![1, 3, 8], 4));
}

#[tokio::test]
async fn batches_of_a_client_that_disconnects_are_dropped() {
    let bench = Bench::new();
    let links = Links::to([validator(2)]);
    let intake = intake(&bench, &links);
    let release = occupy(&bench.verifiers, BatchSource::Client);
    let mut gone = intake.submit(vec![unverified(&batch(1))]);
    assert!(gone.as_mut().now_or_never().is_none());
    drop(gone);
    let mut stays = intake.submit(vec![unverified(&batch(2))]);
    assert!(stays.as_mut().now_or_never().is_none());
    drop(release);
    assert_eq!(stays.await, Ok(()));
    assert!(!bench.pool.contains(&batch(1).id) && bench.pool.contains(&batch(2).id));
}

#[test]
fn a_stopping_node_does_not_wait_for_submissions() {
    let bench = Bench::new();
    let links = Links::none();
    let intake = intake(&bench, &links);
    let release = occupy(&bench.verifiers, BatchSource::Client);
    let mut submitted = intake.submit(vec![unverified(&batch(1))]);
    assert!(submitted.as_mut().now_or_never().is_none());
    drop(submitted);
    stops(intake);
    assert_eq!(Arc::strong_count(&bench.admission), 1, "queued jobs must not keep the pool or files alive");
    drop(release);
}

#[tokio::test]
async fn unverified_submissions_are_bounded_even_if_clients_disconnect() {
    let bench = Bench::new();
    let links = Links::none();
    let intake = intake(&bench, &links);
    let release = occupy(&bench.verifiers, BatchSource::Client);
    let large = unverified(&large_batch(1, 600));
    let each = large.encoded_len();
    let mut taken = 0;
    for number in 0..100 {
        let signer = PublicKey::Ed25519([number as u8; 32]);
        let mut gone = intake.submit(vec![Batch { signer, ..large.clone() }]);
        assert!(gone.as_mut().now_or_never().is_none());
        drop(gone);
        taken = number * each;
    }
    assert!(taken > 4 * TAKEN_BYTES, "{each} bytes each");
    assert!(intake.waiting_bytes() <= TAKEN_BYTES, "{}", intake.waiting_bytes());
    drop(release);
    assert_eq!(intake.submit(vec![unverified(&batch(2))]).await, Ok(()), "the queue should have drained");
}

#[tokio::test]
async fn one_signer_does_not_fill_the_queue_for_verification() {
    let bench = Bench::new();
    let links = Links::none();
    let intake = intake(&bench, &links);
    let _release = occupy(&bench.verifiers, BatchSource::Client);
    let large = unverified(&large_batch(1, 200));
    let other = Batch { signer: PublicKey::Ed25519([1; 32]), ..unverified(&batch(2)) };
    let mut flood: Vec<_> = (0..40).map(|_| intake.submit(vec![large.clone()])).collect();
    assert!(flood.iter_mut().all(|submitted| submitted.now_or_never().is_none()));
    let before = intake.waiting_bytes();
    assert!(before > 0 && before <= SIGNER_BYTES, "{before}");
    assert!(intake.submit(vec![other.clone()]).now_or_never().is_none());
    assert_eq!(intake.waiting_bytes(), before + other.encoded_len());
}
