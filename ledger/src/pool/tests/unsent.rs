//! Tests of unsent batches, and of the outbox that sends them. The simulator tests its rates.

use ledger_types::ValidatorId;
use ledger_types::quorum::Quorum;
use ledger_types::topology::NetKey;

use super::*;
use crate::outbox::{Acknowledgement, Frame, Link, Outbox, Outgoing, Peer};

/// A node of two, whose peer acknowledges only when the test says so.
struct Sender {
    site: Site,
    outbox: Outbox,
    link: Link,
    now_ms: u64,
}

const PEER: NetKey = NetKey([1; 32]);

impl Sender {
    fn new() -> Self {
        let mut outbox = Outbox::new(0);
        outbox.set_committee(Quorum::new(vec![2]), Some(ValidatorId { cluster: 0, node: 0 }));
        Self { site: Site::new(), outbox, link: Link::Acknowledging(1), now_ms: 0 }
    }

    fn post(&mut self, list: &[&Verified<Batch>]) {
        let unsent =
            self.site.pool.admit_unsent(list.iter().copied().cloned().collect(), &self.site, self.now_ms);
        self.outbox.post(unsent.unwrap(), self.now_ms);
    }

    fn poll(&mut self) -> Vec<Arc<Frame>> {
        let (peer, mut frames) = (
            Peer { key: PEER, place: Some(ValidatorId { cluster: 0, node: 1 }), link: self.link },
            Vec::new(),
        );
        self.outbox.poll(&self.site.pool, &[peer], self.now_ms, &mut |_, outgoing| {
            let Outgoing::Frame(frame) = outgoing else { panic!("{outgoing:?}") };
            frames.push(frame);
        });
        assert_eq!(self.site.pool.check_invariants(), Ok(()));
        assert_eq!(self.outbox.check_invariants(&self.site.pool), Ok(()));
        frames
    }

    /// Lets the peer take everything. Returns the batches in the order in which they were complete.
    fn drain(&mut self) -> Vec<BatchId> {
        let mut ids = Vec::new();
        while let frames @ [.., last] = &self.poll()[..] {
            let ends = frames
                .iter()
                .filter(|it| it.head.piece.is_none_or(|piece| piece.offset + it.bytes == piece.total));
            ids.extend(ends.flat_map(|frame| &frame.batches).map(|batch| batch.id));
            let acknowledgement = Acknowledgement { number: last.head.number, received_ms: self.now_ms };
            self.outbox.acknowledge(&PEER, acknowledgement, self.now_ms);
        }
        ids
    }
}

fn sized(signer: u8, number: u32, bytes: usize) -> Verified<Batch> {
    let mut batch = inflated(by(signer, put(number, b"x"))).into_inner();
    batch.transactions[0].payload.truncate(bytes);
    Verified::of_final_block(batch)
}

#[test]
fn an_unsent_batch_arms_no_timer_but_a_proposal_finds_it() {
    let (mut sender, large) = (Sender::new(), sized(1, 1, 100_000));
    sender.post(&[&large]);
    assert_eq!(sender.poll().len(), 2, "the first window has room for two pieces");
    let pool = &sender.site.pool;
    assert_eq!((pool.pending_since_ms(), pool.resend_since_ms(), sender.site.main(0)), (None, None, vec![]));
    assert!(pool.get(&large.id).is_some() && pool.reason(&large.id).unwrap().contains("on its way"));
    sender.link = Link::Acknowledging(2);
    assert_eq!(
        sender.poll()[0].head.piece.unwrap().offset,
        0,
        "a new link should repeat what is unacknowledged"
    );
    sender.link = Link::Acknowledging(3);
    assert_eq!((sender.drain(), sender.site.main(0)), (vec![large.id], vec![large.id]));
    sender.post(&[&large]);
    assert_eq!(sender.drain(), [], "posting a pending batch again should send nothing");
}

#[test]
fn smaller_batches_and_governance_overtake_but_not_within_a_signer_or_a_list() {
    let mut sender = Sender::new();
    let [large, behind, medium, small] = [(1, 1, 900_000), (1, 2, 0), (2, 3, 50_000), (3, 4, 0)]
        .map(|(signer, number, bytes)| sized(signer, number, bytes));
    let [listed, last, later, vote] =
        [(1, 5), (4, 6), (4, 7), (ADMIN, 8)].map(|(signer, number)| sized(signer, number, 0));
    for list in [&[&large][..], &[&behind], &[&medium], &[&small], &[&listed, &last], &[&later], &[&vote]] {
        sender.post(list);
    }
    let order = [&small, &vote, &medium, &large, &behind, &listed, &last, &later].map(|batch| batch.id);
    assert_eq!(sender.drain(), order);
    assert_eq!(sender.site.main(0), order);
}

#[test]
fn a_batch_that_is_decided_meanwhile_is_not_sent() {
    let mut sender = Sender::new();
    let [begun, waiting, other] = [1, 2, 3].map(|number| sized(1, number, 50_000));
    sender.post(&[&begun, &waiting, &other]);
    sender.poll();
    sender.site.pool.remove(&[begun.id, waiting.id]);
    sender.link = Link::Acknowledging(2);
    assert_eq!(sender.drain(), [other.id]);
    assert!(!sender.site.pool.has_unsent());
}

#[test]
fn an_unsent_chain_keeps_its_room_until_its_beginning_is_gone() {
    let mut sender = Sender::new();
    let first = put(1, b"x");
    let second = after(2, &first);
    let third = after(3, &second);
    sender.post(&[&first]);
    sender.post(&[&second]);
    sender.site.post(&[&third, &after(4, &third)], 0);
    let rooms =
        |site: &Site| [PoolQueue::Main, PoolQueue::Dependencies].map(|queue| site.pool.held(queue).batches);
    assert_eq!(rooms(&sender.site), [2, 2], "what is not unsent should not wait in the main queue");
    sender.site.pool.remove(&[first.id]);
    assert_eq!(rooms(&sender.site), [0, 3]);
}

#[test]
fn unsent_batches_take_the_room_of_clients_but_not_that_of_peers() {
    let (site, empty) = (Site::new(), Site::new());
    let posted = (0..).take_while(|it| site.pool.admit_unsent(vec![put(*it, b"x")], &site, 0).is_ok());
    assert_eq!(posted.count(), 40);
    let of_peers = |site: &Site| site.fill(BatchSource::Peer, |number| by(1, put(100 + number, b"x"))).0;
    assert_eq!(of_peers(&site), of_peers(&empty));
}

#[test]
fn an_inventory_has_the_oldest_batches_that_the_wanted_blocks_may_contain() {
    let (site, batches) = (Site::new(), [1, 2, 3].map(|number| sized(1, number, 0)));
    site.pool.admit_copies(batches.iter().cloned().zip([8, 9, 3]).collect(), &site, 0).unwrap();
    let listed = |end_height, most_bytes| {
        let bytes = site.pool.inventory(end_height, 7, most_bytes);
        assert!(bytes.len() <= most_bytes);
        batches.each_ref().map(|batch| crate::pool::Inventory::read(&bytes).contains(&batch.id))
    };
    assert_eq!(listed(11, 32), [true; 3]);
    assert_eq!(listed(10, 32), [true, false, true], "what is pending at 9 is in block 10 or a later one");
    assert_eq!(listed(11, 24), [true, true, false]);
}

#[test]
fn a_copy_is_admitted_only_if_it_was_pending_after_the_rejection() {
    let (site, rejected) = (Site::new(), sized(1, 1, 0));
    site.commit(&[&rejected]);
    for (pending_at, is_admitted) in [(0, false), (1, true)] {
        site.pool.admit_copies(vec![(rejected.clone(), pending_at)], &site, 0).unwrap();
        assert_eq!(site.pool.contains(&rejected.id), is_admitted);
    }
}

#[test]
fn a_pool_that_stands_still_resends_a_little_and_ever_less_often() {
    let mut sender = Sender::new();
    assert_eq!(sender.drain(), []);
    let batches = [1, 2, 3].map(|number| sized(1, number, 3_000));
    sender.site.offer(&batches.each_ref(), BatchSource::Peer, 0).unwrap();
    let mut resent = Vec::new();
    for now_ms in (0..50_000).step_by(200) {
        sender.now_ms = now_ms;
        resent.extend(Some((now_ms, sender.drain().len())).filter(|(_, count)| *count > 0));
    }
    assert_eq!(resent, [2_000, 6_000, 14_000, 30_000, 46_000].map(|at_ms| (at_ms, 2)));
}

#[test]
fn only_a_signer_with_a_backlog_has_to_wait() {
    let mut sender = Sender::new();
    let [large, next, other] =
        [(1, 1), (1, 2), (2, 3)].map(|(signer, number)| sized(signer, number, 100_000).into_inner());
    sender.post(&[&Verified::of_final_block(large)]);
    sender.poll();
    let wait_ms = |batch: &Batch, now_ms| sender.outbox.wait_ms(std::slice::from_ref(batch), now_ms);
    assert_eq!(wait_ms(&next, 1_999), 0, "the pace is not known yet");
    // 8 KiB have left in 2 s.
    assert!((22_000..23_000).contains(&wait_ms(&next, 2_000)));
    assert_eq!(wait_ms(&other, 2_000), 250);
}

#[test]
fn a_new_validator_gets_the_pending_batches_of_this_nodes_clients() {
    let (mut sender, own) = (Sender::new(), sized(1, 1, 0));
    sender.post(&[&own]);
    sender.site.offer(&[&sized(2, 2, 0)], BatchSource::Peer, 0).unwrap();
    assert_eq!(sender.drain(), [own.id]);
    sender.now_ms = 200;
    sender.outbox.poll(&sender.site.pool, &[], sender.now_ms, &mut |_, _| panic!("there is no peer"));
    assert_eq!(sender.drain(), [own.id]);
}
