//! Tests of batches that travel between clusters through carriers.

use consensus::BatchRoute;
use futures_util::FutureExt as _;
use ledger_types::{ValidatorId, batch_list};

use super::super::hop::{Hop, Side};
use super::Bench;
use crate::network::{Links, StreamKind};
use crate::testing::{batch, forged, net_key};

const PEERS: [ValidatorId; 5] = [place(0, 1), place(1, 0), place(1, 1), place(2, 0), place(2, 1)];

const fn place(cluster: u16, node: u16) -> ValidatorId {
    ValidatorId { cluster, node }
}

/// The second carrier has no link.
fn route() -> BatchRoute {
    BatchRoute { cluster: 0, carriers: vec![place(1, 1), place(2, 2)] }
}

fn frames(links: &Links) -> [usize; 5] {
    PEERS.map(|peer| links.waiting(peer, StreamKind::Batches))
}

#[test]
fn a_batch_enters_another_cluster_once_unless_its_carrier_is_unreachable() {
    let (bench, links) = (Bench::new(), Links::to(PEERS));
    let broadcast = bench.broadcast(&links);
    broadcast.set_route(Some(route()));
    broadcast.send(&[batch(1)]);
    assert_eq!(frames(&links), [1, 0, 1, 1, 1]);
}

#[test]
fn the_cluster_of_a_carrier_that_does_not_lead_its_view_gets_one_batch() {
    let (bench, links) = (Bench::new(), Links::to(PEERS));
    let broadcast = bench.broadcast(&links);
    assert!(bench.admission.admit_fitting(&[batch(1), batch(2)]).unwrap());
    broadcast.bypass(place(1, 1));
    broadcast.set_route(Some(route()));
    [place(0, 1), place(1, 0), place(2, 2)].into_iter().for_each(|leader| broadcast.bypass(leader));
    assert_eq!(frames(&links), [0; 5], "none of these was given batches to carry");
    broadcast.bypass(place(1, 1));
    assert_eq!(frames(&links), [0, 1, 1, 0, 0]);
}

#[test]
fn a_carrier_passes_new_batches_on_and_only_their_first_sender_is_blamed() {
    let (bench, links) = (Bench::new(), Links::to(PEERS));
    let broadcast = bench.broadcast(&links);
    let intake = bench.peers(broadcast.clone());
    let is_blamed = |hop: Hop, side, batch| {
        let frame = hop.mark(&batch_list::encode([&batch]));
        assert_eq!(intake.take(net_key(2), side, frame).now_or_never(), Some(Ok(())));
        bench.admission.arriving.settle();
        bench.admission.arriving.offence(net_key(2)).is_some()
    };
    let (near, far) = (Some(Side::Near), Some(Side::Far));
    // Released nodes may be among the peers as long as the network does not relay.
    assert!(!is_blamed(Hop::ToCarrier, far, batch(1).into_inner()));
    assert_eq!(frames(&links), [0; 5]);

    broadcast.set_route(Some(route()));
    for (hop, side, number) in [
        (Hop::ToCarrier, far, 2),
        (Hop::ToCarrier, far, 2),
        (Hop::ToCarrier, near, 3),
        (Hop::FromCarrier, near, 4),
    ] {
        assert!(!is_blamed(hop, side, batch(number).into_inner()));
    }
    assert_eq!((frames(&links), bench.pool.size().0), ([1, 0, 0, 0, 0], 4));
    broadcast.set_route(None);
    for hop in [Hop::ToCarrier, Hop::FromCarrier] {
        for side in [None, near, far] {
            assert_eq!(is_blamed(hop, side, forged(&batch(9))), (hop, side) != (Hop::FromCarrier, near));
        }
    }
    assert_eq!(bench.pool.size().0, 4);
    let twice = [5, 5].map(|number| batch(number).into_inner());
    assert_eq!(bench.admission.arriving.first_copies(&twice).len(), 1);
}
