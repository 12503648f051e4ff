//! Tests of bulk between the admission pipelines of several nodes. The tests carry the frames.

use api::{BatchIntake as _, Metrics};
use bytes::Bytes;
use consensus::BatchRoute;
use ledger::pool::{BulkRelease, BulkSender, Stamp};
use ledger_types::topology::NetKey;
use ledger_types::{Batch, ValidatorId, Verified, batch_list};

use super::super::hop::{BulkNote, Hop, Parcel, Side};
use super::super::{ClientAdmission, ClientIntake};
use super::*;
use crate::network::StreamKind;
use crate::testing::{batch, forged, large_batch};

/// The keys that [`Links::to`] gives the peers. The last peer is in another cluster.
const PEERS: [NetKey; 3] = [NetKey([0; 32]), NetKey([1; 32]), NetKey([2; 32])];
const PLACES: [ValidatorId; 3] = [
    ValidatorId { cluster: 0, node: 1 },
    ValidatorId { cluster: 0, node: 2 },
    ValidatorId { cluster: 1, node: 0 },
];

struct Node {
    clients: ClientIntake,
    peers: PeerIntake,
    broadcast: Arc<Broadcast>,
    links: Links,
    bench: Bench,
}

impl Node {
    /// The other peers are of version 0.2.0.
    fn linked_to(acknowledging: &[NetKey]) -> Self {
        let (bench, links) = (Bench::new(), Links::to(PLACES));
        acknowledging.iter().for_each(|peer| links.feign(peer, true));
        let broadcast = bench.broadcast(&links);
        let to = ClientAdmission {
            admission: bench.admission.clone(),
            engine: bench.hooks(),
            broadcast: broadcast.clone(),
            pipeline: Metrics::default().pipeline(),
        };
        let clients = ClientIntake::start(bench.verifiers.clone(), to).unwrap();
        Self { clients, peers: bench.peers(broadcast.clone()), broadcast, links, bench }
    }

    async fn post(&self, batch: &Verified<Batch>) {
        self.clients.submit(vec![batch.clone().into_inner()]).await.unwrap();
    }

    fn sent(&self, way: StreamKind) -> [Vec<Bytes>; 3] {
        PEERS.map(|peer| self.links.drain(&peer, way))
    }

    async fn hear(&self, from: NetKey, note: Bytes) {
        self.peers.take(from, None, note).await.unwrap();
        self.broadcast.bulk.end_waits();
    }

    /// Waits for the next frame of small batches or notes to a peer.
    async fn note_to(&self, peer: NetKey) -> Bytes {
        let sent = async {
            while !self.links.is_sending(&peer, StreamKind::Batches) {
                tokio::task::yield_now().await;
            }
        };
        tokio::time::timeout(Duration::from_secs(20), sent).await.unwrap();
        self.links.drain(&peer, StreamKind::Batches).pop().unwrap()
    }

    fn has_candidates(&self) -> bool {
        self.bench.pool.pending_since_ms().is_some()
    }
}

fn counts(frames: &[Vec<Bytes>; 3]) -> [usize; 3] {
    frames.each_ref().map(Vec::len)
}

#[tokio::test]
async fn bulk_is_proposed_and_resent_by_nobody_until_its_sender_has_the_acknowledgements() {
    let (sender, receiver) = (Node::linked_to(&PEERS[..2]), Node::linked_to(&PEERS));
    let large = large_batch(1, 5);
    sender.post(&large).await;
    sender.post(&large).await;
    let parcels = sender.sent(StreamKind::Bulk);
    assert_eq!(counts(&parcels), [1, 1, 0], "posting held bulk again should send nothing");
    assert_eq!(sender.sent(StreamKind::Batches), [vec![], vec![], vec![batch_list::encode([&*large])]]);

    receiver.peers.take_bulk(PEERS[0], None, parcels[0][0].clone()).await.unwrap();
    let acknowledgement = receiver.note_to(PEERS[0]).await;
    assert!(receiver.bench.pool.contains(&large.id) && !receiver.has_candidates());
    sender.broadcast.bulk.end_waits();
    assert!(!sender.has_candidates());
    sender.hear(PEERS[0], acknowledgement.clone()).await;
    sender.hear(PEERS[1], acknowledgement).await;
    let releases = sender.sent(StreamKind::Batches);
    assert!(
        sender.has_candidates() && counts(&releases) == [1, 1, 0],
        "a released node would ban its sender"
    );

    receiver.hear(PEERS[1], releases[0][0].clone()).await;
    assert!(!receiver.has_candidates(), "only the sender can release its bulk");
    receiver.hear(PEERS[0], releases[0][0].clone()).await;
    assert!(receiver.has_candidates());
    sender.post(&large).await;
    assert_eq!(counts(&sender.sent(StreamKind::Bulk)), [0; 3], "nor should posting released bulk");
    for node in [sender, receiver] {
        node.broadcast.repeat(1_000_000);
        assert_eq!(counts(&node.sent(StreamKind::Batches)), [0; 3]);
    }
}

#[tokio::test]
async fn a_small_batch_follows_its_signers_bulk_until_that_is_decided() {
    let sender = Node::linked_to(&PEERS);
    sender.post(&large_batch(1, 5)).await;
    sender.post(&batch(2)).await;
    assert_eq!(
        (counts(&sender.sent(StreamKind::Bulk)), counts(&sender.sent(StreamKind::Batches))),
        ([2; 3], [0; 3])
    );
    PEERS.iter().for_each(|peer| sender.links.feign(peer, false));
    assert!(sender.broadcast.bulk.end_waits() && !sender.bench.pool.has_holds());
    let is_bulk = || sender.bench.pool.is_bulk(&[batch(3)], &*sender.bench.admission).unwrap();
    assert!(is_bulk(), "the slowest peers may still be receiving the large list");
    sender.bench.pool.remove(&[large_batch(1, 5).id]);
    assert!(!is_bulk());
}

#[tokio::test]
async fn a_carrier_acknowledges_once_its_cluster_has() {
    let [sender, carrier, member] = [(); 3].map(|()| Node::linked_to(&PEERS));
    for node in [&sender, &carrier] {
        node.broadcast.set_route(Some(BatchRoute { cluster: 0, carriers: vec![PLACES[2]] }));
    }
    let large = large_batch(1, 5);
    sender.post(&large).await;
    let [.., to_carrier] = sender.sent(StreamKind::Bulk);
    carrier.peers.take_bulk(PEERS[2], Some(Side::Far), to_carrier[0].clone()).await.unwrap();
    let passed = carrier.sent(StreamKind::Bulk);
    assert_eq!(counts(&passed), [1, 1, 0]);
    member.peers.take_bulk(PEERS[0], Some(Side::Near), passed[0][0].clone()).await.unwrap();
    let of_member = member.note_to(PEERS[0]).await;
    assert_eq!(member.bench.pool.hold_of(&large.id).unwrap().sender, BulkSender::Peer(PEERS[2]));

    carrier.bench.admission.arriving.settle();
    carrier.broadcast.bulk.end_waits();
    assert_eq!(counts(&carrier.sent(StreamKind::Batches)), [0; 3]);
    carrier.hear(PEERS[0], of_member.clone()).await;
    carrier.hear(PEERS[1], of_member).await;
    let of_carrier = carrier.note_to(PEERS[2]).await;
    let own = sender.bench.pool.hold_of(&large.id).unwrap();
    assert_eq!(
        BulkNote::decode(&of_carrier),
        Ok(Some(BulkNote::Acknowledgement { last: own, has_all: true }))
    );
}

#[tokio::test]
async fn a_peer_cannot_hold_a_batch_that_another_has_sent() {
    let (node, small) = (Node::linked_to(&PEERS), batch(1));
    let list = batch_list::encode([&*small]);
    let parcel =
        Parcel { hop: None, first: Stamp { sender: BulkSender::Own, number: u64::MAX }, list: list.clone() };
    node.peers.take_bulk(PEERS[0], None, parcel.encode()).await.unwrap();
    node.note_to(PEERS[0]).await;
    assert!(!node.has_candidates());
    node.peers.take(PEERS[1], None, list).await.unwrap();
    assert!(node.has_candidates());
}

#[tokio::test]
async fn a_parcel_of_a_distrusted_carrier_is_acknowledged_as_lacking() {
    let node = Node::linked_to(&PEERS);
    let last = Stamp { sender: BulkSender::Peer(PEERS[2]), number: 1 };
    for (batch, has_all) in [(forged(&batch(1)), true), (batch(2).into_inner(), false)] {
        let parcel = Parcel { hop: Some(Hop::FromCarrier), first: last, list: batch_list::encode([&batch]) };
        node.peers.take_bulk(PEERS[0], Some(Side::Near), parcel.encode()).await.unwrap();
        let note = BulkNote::decode(&node.note_to(PEERS[0]).await);
        assert_eq!(note, Ok(Some(BulkNote::Acknowledgement { last, has_all })));
    }
}

#[test]
fn parcels_and_notes_have_one_encoding() {
    let [own, carried] =
        [BulkSender::Own, BulkSender::Peer(PEERS[1])].map(|sender| Stamp { sender, number: 7 });
    let list = Bytes::from_static(b"list");
    let parcels = [(None, own), (Some(Hop::ToCarrier), own), (Some(Hop::FromCarrier), carried)]
        .map(|(hop, first)| Parcel { hop, first, list: list.clone() });
    let release = BulkNote::Release(BulkRelease { last: 7, is_spread: true });
    let notes =
        [(own, true), (carried, false)].map(|(last, has_all)| BulkNote::Acknowledgement { last, has_all });
    let notes = [notes[0], notes[1], release];
    parcels.iter().for_each(|parcel| assert_eq!(Parcel::decode(&parcel.encode()).as_ref(), Ok(parcel)));
    notes.iter().for_each(|note| assert_eq!(BulkNote::decode(&note.encode()), Ok(Some(*note))));
    assert!(Parcel::decode(&Parcel { hop: None, first: carried, list }.encode()).is_err());
    for frame in parcels.iter().map(Parcel::encode).chain(notes.map(BulkNote::encode)) {
        let cut = (0..frame.len()).map(|length| frame[..length].to_vec());
        let changed = (0..frame.len() * 6)
            .map(|it| [&frame[..it / 6], &[(it % 6) as u8], &frame[it / 6 + 1..]].concat());
        for bytes in cut.chain(changed).chain([[&frame[..], &[0]].concat()]).map(Bytes::from) {
            Parcel::decode(&bytes).iter().for_each(|parcel| assert_eq!(parcel.encode(), bytes));
            BulkNote::decode(&bytes).iter().flatten().for_each(|note| assert_eq!(note.encode(), bytes));
        }
    }
}
