//! Tests of proposals that refer to batches not yet in the pool.

use std::sync::Arc;

use bytes::Bytes;
use ledger::Pool;
use ledger::pool::PoolSize;
use ledger_types::{Batch, BatchId, Protocol, batch_list};

use super::super::arriving::Delivery;
use super::super::{Admission, Collector};
use super::Bench;
use crate::clock::Clock;
use crate::quota::Permit;
use crate::testing::{batch, forged, net_key};

/// Runs the collector, and returns the ids of the batches that it found, in the order of `wanted`.
fn collect(bench: &Bench, wanted: &[BatchId], sent: Bytes) -> Vec<BatchId> {
    let changed = bench.changed.clone();
    let collector = Collector::new(bench.admission.clone(), move || _ = changed.send(()));
    let found = collector.collect(wanted.to_vec(), sent, (Protocol::NEWEST, 1)).unwrap();
    wanted.iter().filter(|id| found.contains_key(id)).copied().collect()
}

#[test]
fn an_arriving_batch_is_verified_at_once() {
    let bench = Bench::new();
    let one = batch(1);
    let other = batch(2);
    let wanted = [one.id, other.id];
    let hold = |from, batch: Batch| {
        let held = bench.admission.arriving.hold(
            net_key(from),
            vec![batch],
            &Arc::new(Delivery { _permit: Permit::unlimited(), height: 0 }),
        );
        assert_eq!(held.len(), 1);
    };
    // A faulty peer sends a forged batch that has the id of a wanted batch.
    hold(2, forged(&one));
    assert_eq!(collect(&bench, &wanted, Bytes::new()), []);
    assert!(bench.admission.arriving.offence(net_key(2)).unwrap().contains("signature"));
    hold(2, forged(&one));
    hold(3, one.into_inner());
    hold(3, other.into_inner());
    assert_eq!(collect(&bench, &wanted, Bytes::new()), wanted);
    assert_eq!(bench.pool.size().0, 2);
    assert_eq!(bench.changes.try_iter().count(), 1, "the engine should be woken once for both");
    bench.admission.arriving.settle();
}

#[test]
fn a_pool_without_room_for_all_takes_those_that_fit() {
    let bench = Bench::new();
    let pool = Arc::new(Pool::with_budget(PoolSize { batches: 8, ..PoolSize::BUDGET }));
    let admission = Admission::new(pool.clone(), bench.ledger.reader(), Clock::start());
    let batches = Vec::from_iter((0..12).map(|number| (batch(number), 0)));
    assert!(admission.admit_fitting(&batches).unwrap());
    let (held, _) = pool.size();
    assert!((1..=8).contains(&held) && pool.contains(&batches[0].0.id), "{held}");
    assert!(!admission.admit_fitting(&batches[held..]).unwrap());
}

#[test]
fn only_the_wanted_batches_of_a_peer_are_taken() {
    let bench = Bench::new();
    let wanted = batch(1);
    let stranger = batch(2);
    let sent = batch_list::encode([&*stranger, &*wanted, &forged(&wanted)]);
    assert_eq!(collect(&bench, &[wanted.id], sent), [wanted.id], "the forged duplicate must be ignored");
    assert!(bench.pool.contains(&wanted.id) && !bench.pool.contains(&stranger.id));
    assert_eq!(
        collect(&bench, &[wanted.id], Bytes::new()),
        [wanted.id],
        "the batch should now be found in the pool"
    );
}
