//! Tests of held bulk, and of the wait for its acknowledgements.

use ledger_types::topology::NetKey;

use super::super::{
    Addressees, BulkRelease, BulkSender, LONGEST_HOLD_MS, PARCELS_PER_SENDER, Parcels, Stamp, TRUSTED_MS,
};
use super::*;

const PEER: BulkSender = BulkSender::Peer(peer(1));

const fn peer(number: u8) -> NetKey {
    NetKey([number; 32])
}

fn stamp(sender: BulkSender, number: u64) -> Stamp {
    Stamp { sender, number }
}

fn spread(last: u64) -> BulkRelease {
    BulkRelease { last, is_spread: true }
}

impl Site {
    fn hold(&self, batch: &Verified<Batch>, stamp: Stamp, now_ms: u64) -> Result<(), AdmitError> {
        let source = if stamp.sender == BulkSender::Own { BatchSource::Client } else { BatchSource::Peer };
        self.pool.admit_stamped(vec![(batch.clone(), Some(stamp))], source, self, now_ms)
    }
}

#[test]
fn held_bulk_arms_no_timer_but_a_proposal_finds_it() {
    let (site, bulk) = (Site::new(), put(1, b"x"));
    site.hold(&bulk, stamp(PEER, 5), 0).unwrap();
    assert_eq!(
        (site.pool.pending_since_ms(), site.pool.resend_since_ms(), site.main(0)),
        (None, None, vec![])
    );
    assert!(site.pool.get(&bulk.id).is_some());
    assert!(site.pool.reason(&bulk.id).unwrap().contains("on its way"));
    assert!(
        !site.pool.release(PEER, spread(4), 10)
            && !site.pool.release(BulkSender::Peer(peer(2)), spread(5), 10)
    );
    assert!(site.pool.release(PEER, spread(5), 20));
    assert_eq!((site.pool.pending_since_ms(), site.main(20)), (Some(20), vec![bulk.id]));
    assert!(!site.pool.has_holds());
}

#[test]
fn bulk_lines_up_in_its_senders_order_and_its_dependents_wait() {
    let site = Site::new();
    let first = put(1, b"x");
    let (second, third, late, of_another) =
        (after(2, &first), put(3, b"x"), put(4, b"x"), by(9, after(5, &first)));
    for (batch, number) in [(&third, 3), (&second, 2), (&first, 1)] {
        site.hold(batch, stamp(PEER, number), 0).unwrap();
    }
    site.post(&[&of_another], 0);
    assert_eq!(site.pool.pending_since_ms(), None);
    site.pool.release(PEER, spread(4), 0);
    // The release has overtaken this one.
    site.hold(&late, stamp(PEER, 4), 0).unwrap();
    assert_eq!(site.main(0), [first.id, of_another.id, second.id, third.id, late.id]);
}

#[test]
fn a_list_is_bulk_if_it_is_large_or_follows_its_signers_bulk_but_never_governance() {
    let site = Site::new();
    let is_bulk = |list: &[&Verified<Batch>]| {
        site.pool.is_bulk(&list.iter().copied().cloned().collect::<Vec<_>>(), &site).unwrap()
    };
    let (large, small, other) = (by(1, inflated(put(1, b"x"))), by(1, put(2, b"x")), by(2, put(3, b"x")));
    assert!(is_bulk(&[&large]) && !is_bulk(&[&small]) && !is_bulk(&[&by(ADMIN, large.clone())]));
    let vote = by(ADMIN, put(4, b"x"));
    site.hold(&vote, stamp(PEER, 9), 0).unwrap();
    assert!(is_bulk(&[&large, &vote]) && site.pool.hold_of(&vote.id).is_none());
    site.hold(&large, stamp(BulkSender::Own, 1), 0).unwrap();
    site.hold(&other, stamp(PEER, 1), 0).unwrap();
    assert!(is_bulk(&[&small]));
    assert!(!is_bulk(&[&by(2, put(5, b"x"))]), "a peer must not be able to delay a signer here");
    site.pool.remove(&[large.id]);
    assert!(!is_bulk(&[&small]));
}

#[test]
fn a_copy_that_came_another_way_ends_only_a_peers_hold() {
    let site = Site::new();
    let [own, posted, sent] = [1, 2, 3].map(|number| put(number, b"x"));
    site.hold(&own, stamp(BulkSender::Own, 1), 0).unwrap();
    site.hold(&posted, stamp(PEER, 1), 0).unwrap();
    site.hold(&sent, stamp(PEER, 2), 0).unwrap();
    assert!(!site.pool.meet(&own.id, None, 0) && !site.pool.meet(&sent.id, Some(stamp(PEER, 2)), 0));
    assert!(site.pool.meet(&sent.id, Some(stamp(BulkSender::Peer(peer(2)), 2)), 0));
    assert_eq!(site.main(0), [posted.id, sent.id], "the signer's order should hold");
    let of_another = by(9, put(4, b"x"));
    site.hold(&of_another, stamp(PEER, 3), 0).unwrap();
    site.post(&[&of_another, &own], 0);
    assert_eq!(site.main(0), [posted.id, sent.id, of_another.id]);
}

#[test]
fn every_hold_ends() {
    let site = Site::new();
    let [first, second, third] = [1, 2, 3].map(|number| put(number, b"x"));
    let ends = |now_ms| site.pool.end_stale_holds(|_, _| true, now_ms);
    site.hold(&second, stamp(PEER, 2), 0).unwrap();
    site.hold(&first, stamp(PEER, 1), 20_000).unwrap();
    assert!(!ends(29_999) && ends(30_000));
    assert_eq!(site.main(30_000), [first.id, second.id]);

    // Progress with earlier bulk puts the end off, but not for ever.
    site.hold(&third, stamp(PEER, 1_000_000), 30_000).unwrap();
    for now_ms in (40_000..30_000 + LONGEST_HOLD_MS).step_by(10_000) {
        assert!(!site.pool.release(PEER, spread(now_ms), now_ms) && !ends(now_ms));
    }
    assert!(ends(30_000 + LONGEST_HOLD_MS));

    site.hold(&put(4, b"x"), stamp(PEER, u64::MAX), 200_000).unwrap();
    assert!(site.pool.end_stale_holds(|_, since_ms| since_ms > 200_000, 200_100), "the link has been down");
}

#[test]
fn a_chain_of_bulk_keeps_its_room_until_its_beginning_is_gone() {
    let site = Site::new();
    let first = put(1, b"x");
    let second = after(2, &first);
    let third = after(3, &second);
    site.hold(&first, stamp(PEER, 1), 0).unwrap();
    site.hold(&second, stamp(PEER, 2), 0).unwrap();
    site.post(&[&third, &after(4, &third)], 0);
    let rooms = || [PoolQueue::Main, PoolQueue::Dependencies].map(|queue| site.pool.held(queue).batches);
    assert_eq!(rooms(), [2, 2], "what is not held should not wait in the main queue");
    site.pool.remove(&[first.id]);
    site.pool.release(PEER, spread(2), 0);
    assert_eq!(rooms(), [0, 3]);
}

#[test]
fn a_peer_cannot_fill_the_pool_with_bulk_that_no_block_takes() {
    let site = Site::new();
    let honest = put(99, b"x");
    site.hold(&honest, stamp(BulkSender::Peer(peer(2)), 1), 0).unwrap();
    for number in 1..40 {
        assert!(!site.pool.end_stale_holds(|_, _| true, 0));
        site.hold(&by(number, put(number.into(), b"x")), stamp(PEER, number.into()), 0).unwrap();
    }
    assert!(site.pool.end_stale_holds(|_, _| true, 0));
    assert_eq!((site.main(0).len(), site.pool.hold_of(&honest.id).is_some()), (39, true));
}

#[test]
fn held_bulk_takes_the_room_of_its_signer() {
    let (held, plain) = (Site::new(), Site::new());
    let taken = (0..).take_while(|it| held.hold(&put(*it, b"x"), stamp(PEER, u64::from(*it) + 1), 0).is_ok());
    assert_eq!(taken.count(), plain.fill(BatchSource::Peer, |number| put(number, b"x")).0 as usize);
}

#[test]
fn spread_bulk_is_resent_only_on_new_links_until_the_network_stands_still() {
    let site = Site::new();
    site.hold(&put(1, b"x"), stamp(PEER, 1), 100).unwrap();
    site.hold(&put(2, b"x"), stamp(PEER, 2), 100).unwrap();
    site.hold(&by(9, put(4, b"x")), stamp(BulkSender::Own, 1), 100).unwrap();
    site.pool.release(BulkSender::Own, spread(1), 200);
    site.pool.release(PEER, spread(1), 200);
    site.pool.release(PEER, BulkRelease { last: 2, is_spread: false }, 200);
    let owed = |linked_ms, now_ms| {
        site.pool.expire(now_ms);
        site.pool.resends(9).iter().map(|resend| resend.is_owed(linked_ms)).collect::<Vec<_>>()
    };
    assert_eq!((owed(100, 5_000), owed(101, 5_000)), (vec![false, false, true], vec![true; 3]));
    site.commit(&[&put(3, b"x")]);
    assert_eq!(owed(0, 4_999 + TRUSTED_MS), [true, false, true]);
    assert_eq!(owed(0, 5_000 + TRUSTED_MS), [true; 3]);
}

/// This node has sent parcels 1 and 2 to three peers, at the time 0.
fn two_parcels() -> Parcels<()> {
    let mut parcels = Parcels::default();
    for number in [1, 2] {
        let awaited = (1..=3).map(|it| (peer(it), 1)).collect();
        parcels.send(stamp(BulkSender::Own, number), Addressees { awaited, others: 1 }, (), 0);
    }
    parcels
}

fn acknowledge(parcels: &mut Parcels<()>, peers: &[u8], number: u64, now_ms: u64) {
    peers.iter().for_each(|it| parcels.answer(peer(*it), stamp(BulkSender::Own, number), true, now_ms));
}

fn done(parcels: &mut Parcels<()>, now_ms: u64) -> Vec<BulkRelease> {
    parcels.take_done(|_, _| true, now_ms).into_iter().map(|(_, release, ())| release).collect()
}

#[test]
fn parcels_end_in_order_once_all_have_them() {
    let mut parcels = two_parcels();
    acknowledge(&mut parcels, &[1, 2, 3], 2, 50);
    acknowledge(&mut parcels, &[1, 1, 4], 1, 50);
    assert_eq!((done(&mut parcels, 29_999), parcels.due_ms()), (vec![], Some(30_000)));
    assert_eq!(parcels.lag_ms(70), 70);
    acknowledge(&mut parcels, &[2, 3], 1, 29_999);
    assert_eq!(parcels.lag_ms(29_999), 0, "a parcel that only waits for its release does not lag");
    assert_eq!((done(&mut parcels, 29_999), parcels.due_ms()), (vec![spread(1), spread(2)], None));
}

#[test]
fn peers_without_room_end_the_wait_but_leave_the_parcel_to_be_resent() {
    let mut parcels = two_parcels();
    (1..=3).for_each(|it| parcels.answer(peer(it), stamp(BulkSender::Own, 1), it == 1, 50));
    assert_eq!(done(&mut parcels, 50), [BulkRelease { last: 1, is_spread: false }]);
}

#[test]
fn the_last_third_gets_as_long_again_and_less_if_it_is_silent() {
    for (took_ms, is_silent, due_ms) in
        [(300, true, 600), (4_000, true, 5_000), (4_000, false, 8_000), (20_000, false, 30_000)]
    {
        let mut parcels = two_parcels();
        acknowledge(&mut parcels, &[1, 2], 1, took_ms);
        acknowledge(&mut parcels, if is_silent { &[] } else { &[3] }, 0, took_ms);
        assert_eq!((done(&mut parcels, due_ms - 1), done(&mut parcels, due_ms)), (vec![], vec![spread(1)]));
    }
}

#[test]
fn a_carrier_stands_for_its_cluster_and_is_not_awaited_once_its_link_has_failed() {
    let mut parcels = Parcels::default();
    let awaited = [(peer(1), 1), (peer(2), 1), (peer(3), 1), (peer(4), 4)].into();
    parcels.send(stamp(BulkSender::Own, 1), Addressees { awaited, others: 1 }, (), 0);
    acknowledge(&mut parcels, &[1, 2, 3], 1, 1);
    assert_eq!(done(&mut parcels, 20_000), []);
    let lost = (BulkSender::Own, BulkRelease { last: 1, is_spread: false }, ());
    assert_eq!(parcels.take_done(|it, _| *it != peer(4), 20_000), [lost]);
}

#[test]
fn neither_invented_nor_missing_acknowledgements_take_memory_without_bound() {
    let mut parcels = two_parcels();
    let before = format!("{parcels:?}").len();
    for number in 3..10_000 {
        parcels.answer(peer(3), stamp(BulkSender::Own, number), true, 0);
        parcels.answer(peer(3), stamp(BulkSender::Peer(peer(number as u8)), number), true, 0);
    }
    assert!(format!("{parcels:?}").len() < before + 200);
    for number in 3..10_000 {
        let awaited = [(peer(3), 1)].into();
        parcels.send(stamp(BulkSender::Own, number), Addressees { awaited, others: 1 }, (), 0);
    }
    assert_eq!(
        (done(&mut parcels, 0).len(), parcels.count()),
        (9_999 - PARCELS_PER_SENDER, PARCELS_PER_SENDER)
    );
}
