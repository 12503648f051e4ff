//! Tests of the batches that released nodes send through carriers.

use futures_util::FutureExt as _;
use ledger_types::{ValidatorId, batch_list};

use super::super::carriers::{Hop, Side};
use super::Bench;
use crate::network::{Links, StreamKind};
use crate::testing::{batch, forged, net_key};

const PEERS: [ValidatorId; 3] = [place(0, 1), place(1, 0), place(1, 1)];

const fn place(cluster: u16, node: u16) -> ValidatorId {
    ValidatorId { cluster, node }
}

#[test]
fn a_carrier_passes_new_batches_on_and_only_their_first_sender_is_blamed() {
    let (bench, links) = (Bench::new(), Links::to(PEERS));
    let intake = bench.peers(bench.broadcast(&links));
    let is_blamed = |hop: Hop, side, batch| {
        let frame = hop.mark(&batch_list::encode([&batch]));
        assert_eq!(intake.take(net_key(2), side, frame).now_or_never(), Some(Ok(())));
        bench.admission.arriving.settle();
        bench.admission.arriving.offence(net_key(2)).is_some()
    };
    let (near, far) = (Some(Side::Near), Some(Side::Far { own_cluster: 0 }));
    for (hop, side, number) in [
        (Hop::ToCarrier, None, 1),
        (Hop::ToCarrier, far, 2),
        (Hop::ToCarrier, far, 2),
        (Hop::ToCarrier, near, 3),
        (Hop::FromCarrier, near, 4),
    ] {
        assert!(!is_blamed(hop, side, batch(number).into_inner()));
    }
    assert_eq!(
        (PEERS.map(|peer| links.waiting(peer, StreamKind::Batches)), bench.pool.size().0),
        ([1, 0, 0], 4)
    );
    for hop in [Hop::ToCarrier, Hop::FromCarrier] {
        for side in [None, near, far] {
            assert_eq!(is_blamed(hop, side, forged(&batch(9))), (hop, side) != (Hop::FromCarrier, near));
        }
    }
    assert_eq!(bench.pool.size().0, 4);
    let twice = [5, 5].map(|number| batch(number).into_inner());
    assert_eq!(bench.admission.arriving.first_copies(&twice).len(), 1);
}
