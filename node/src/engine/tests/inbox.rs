//! Tests which messages the inbox accepts from peers, and how it enforces its limits.

use std::sync::Arc;

use bytes::Bytes;
use consensus::Message;
use consensus::message::{Entries, Heartbeat};
use futures_util::FutureExt as _;
use ledger_types::certificate::{Certificate, CertificateVote, Certified};
use ledger_types::limits::BLOCK_BYTES;
use ledger_types::{BlockId, Signature, batch_list};
use tokio::sync::watch;

use super::{Bench, EngineEvent, EngineHandle};
use crate::batches::{PeerIntake, Verifiers};
use crate::network::{Handover, Inbox as _, Links, PeerConfig, Roster, StreamKind};
use crate::role::RoleContext;
use crate::testing::{batch, net_key, validator};
use crate::validator::inbox::{PeerInbox, WAITING_BYTES, WAITING_MESSAGES};
use crate::validator::term::{Activity, CurrentTerm, Term};

fn inbox(bench: &Bench) -> PeerInbox {
    inbox_of(bench, bench.handle(4, true))
}

fn inbox_of(bench: &Bench, handle: EngineHandle) -> PeerInbox {
    inbox_with(bench, handle, Links::none())
}

fn inbox_with(bench: &Bench, handle: EngineHandle, links: Links) -> PeerInbox {
    let verifiers = Arc::new(Verifiers::start(|reason| panic!("{reason}")).unwrap());
    let (usage, budgets) = crate::testing::accounts_and_budgets(bench._directory.path(), &bench.ledger);
    let role = RoleContext {
        credentials: Default::default(),
        ledger: bench.ledger.clone(),
        epochs: bench.ledger.reader().epochs(bench.network.topology.clone()).unwrap(),
        lineage: bench.network.lineage.clone(),
        head: watch::Sender::new(0),
        pipeline: api::Metrics::default().pipeline(),
        fault: handle.fault.clone(),
        usage,
        budgets,
        checkpoint: None,
        processors: Arc::default(),
    };
    let term = Term::new(
        handle.committee.clone(),
        Activity::Votes { engine: handle, earlier_offenders: Vec::new() },
    );
    let term = CurrentTerm::new(watch::channel(term).1, role.fault.clone());
    let batches = PeerIntake::start(
        verifiers,
        bench.admission.clone(),
        Arc::new(crate::batches::Broadcast::new(
            Links::none(),
            bench.pool.clone(),
            crate::clock::Clock::start(),
        )),
        term.hooks(),
    )
    .unwrap();
    PeerInbox::new(term, batches, role, links, Arc::default())
}

fn entries(bytes: usize) -> Bytes {
    let entries = Entries { block: BlockId::ZERO, entries: vec![0; bytes].into() };
    Message::Entries(entries).encode().into()
}

#[tokio::test]
async fn frames_that_no_honest_peer_sends_are_errors() {
    let bench = Bench::new(4);
    let inbox = inbox(&bench);
    let heartbeat = Heartbeat {
        signer: validator(2),
        view: 1,
        final_view: 0,
        final_height: 0,
        wall_ms: 1,
        signature: Signature::ZERO,
    };
    for (way, frame, reason) in [
        (StreamKind::Consensus, Bytes::from_static(b"junk"), "invalid message"),
        (StreamKind::Blocks, Bytes::new(), "invalid message"),
        (StreamKind::Consensus, entries(1), "on the wrong stream"),
        (StreamKind::Blocks, Message::Heartbeat(heartbeat).encode().into(), "on the wrong stream"),
        (StreamKind::Consensus, Message::Heartbeat(heartbeat).encode().into(), "does not verify"),
        (StreamKind::Outbox, crate::testing::outbox_frame(0, b"junk"), "invalid batch list"),
    ] {
        let refused = inbox.take(net_key(2), way, frame).await.unwrap_err();
        assert!(refused.contains(reason), "{refused}");
    }
    inbox
        .take(net_key(5), StreamKind::Blocks, entries(1))
        .await
        .expect("a frame from outside the committee should be ignored");
    let later = Message::Heartbeat(heartbeat).encode_frame(1).into();
    inbox
        .take(net_key(2), StreamKind::Consensus, later)
        .await
        .expect("a later-epoch frame should be allowed");
    assert_eq!(bench.events.try_iter().count(), 0);
}

/// A nullification with invalid signatures.
fn unsigned(view: u64) -> Bytes {
    let vote = CertificateVote { from_view: view, signature: Signature::ZERO };
    let votes = [1, 2, 3].map(|number| (validator(number), vote));
    Message::Certificate(Certificate::new(0, Certified::Nullification { view }, votes).unwrap())
        .encode()
        .into()
}

#[tokio::test]
async fn certificates_of_old_views_are_dropped_without_verifying_signatures() {
    let bench = Bench::new(4);
    let handle = bench.handle(4, true);
    handle.shown.lock().status.final_view = 10;
    let inbox = inbox_of(&bench, handle);
    inbox
        .take(net_key(2), StreamKind::Consensus, unsigned(9))
        .await
        .expect("an old certificate should be dropped without verification");
    let refused = inbox.take(net_key(2), StreamKind::Consensus, unsigned(10)).await.unwrap_err();
    assert!(refused.contains("does not verify"), "{refused}");
    assert_eq!(bench.events.try_iter().count(), 0, "neither certificate should reach the core");
}

/// Passes one message to the inbox. Returns whether there was room for it.
fn take(inbox: &PeerInbox, from: u8, frame: &Bytes) -> bool {
    // Verifying an `Entries` message never waits, so the future is pending only if it is waiting for a permit.
    inbox
        .take(net_key(from), StreamKind::Blocks, frame.clone())
        .now_or_never()
        .inspect(|it| it.clone().unwrap())
        .is_some()
}

#[test]
fn a_peer_waits_while_too_many_of_its_messages_are_unhandled() {
    let bench = Bench::new(4);
    let inbox = inbox(&bench);
    for (frame, most) in
        [(entries(1), WAITING_MESSAGES), (entries(BLOCK_BYTES), WAITING_BYTES / (BLOCK_BYTES + 1))]
    {
        assert_eq!((0..most + 3).filter(|_| take(&inbox, 2, &frame)).count(), most);
        assert!(take(&inbox, 3, &frame), "another peer must not be blocked");
        drop(bench.events.try_recv().unwrap());
        assert!(take(&inbox, 2, &frame), "handling a message should make room for another");
        assert!(!take(&inbox, 2, &frame));
        assert_eq!(bench.events.try_iter().count(), most + 1);
    }
    // A message that has to wait for space in the inbox must not be lost.
    let frame = entries(1);
    (0..WAITING_MESSAGES).for_each(|_| assert!(take(&inbox, 2, &frame)));
    let mut waiting = Box::pin(inbox.take(net_key(2), StreamKind::Blocks, frame));
    assert!(waiting.as_mut().now_or_never().is_none());
    drop(bench.events.try_recv().unwrap());
    assert_eq!(waiting.now_or_never(), Some(Ok(())));
}

#[test]
fn a_displaced_node_stops() {
    let bench = Bench::new(4);
    let handle = bench.handle(4, true);
    let inbox = inbox_of(&bench, handle.clone());
    inbox.displaced(&[validator(2), validator(4)]);
    assert!(handle.fault().unwrap().contains("c1-2, c1-4"));
    assert!(matches!(bench.events.try_recv(), Ok(EngineEvent::PoolChanged)), "the driver must be woken");
}

#[test]
fn batches_go_to_the_pool_only_from_the_outbox() {
    let bench = Bench::new(4);
    let inbox = inbox(&bench);
    let stray = batch_list::encode([&*batch(2)]);
    assert_eq!(inbox.take(net_key(2), StreamKind::Batches, stray).now_or_never(), Some(Ok(())));
    let frame = crate::testing::outbox_frame(0, &batch_list::encode([&*batch(1)]));
    assert_eq!(inbox.take(net_key(2), StreamKind::Outbox, frame).now_or_never(), Some(Ok(())));
    assert!(matches!(bench.events.recv(), Ok(EngineEvent::PoolChanged)));
    assert!(bench.pool.contains(&batch(1).id) && !bench.pool.contains(&batch(2).id));
}

#[tokio::test]
async fn batches_of_a_removed_validator_are_read_only_during_its_handover() {
    let bench = Bench::new(4);
    for (ends_ms, is_read) in [(u64::MAX, true), (0, false)] {
        let handover = Some(Handover { height: 0, ends_ms });
        let former = PeerConfig { name: String::new(), place: None, addresses: Vec::new(), handover };
        let links = Links::none();
        links.set_roster(Roster { peers: [(net_key(5), former)].into(), ..Roster::default() });
        let inbox = inbox_with(&bench, bench.handle(4, true), links);
        assert_eq!(inbox.take(net_key(5), StreamKind::Outbox, "junk".into()).await.is_err(), is_read);
    }
}

#[tokio::test]
async fn a_run_that_waits_for_a_slow_link_is_not_queued_again() {
    let bench = Bench::new(4);
    for number in [1, 2] {
        crate::testing::commit(&bench.ledger, &bench.network, batch(number));
    }
    let committee = crate::testing::committee(&bench.ledger, &bench.network);
    crate::testing::finalize(&bench.ledger, &committee, &[2]);
    let links = Links::to([validator(2)]);
    let peer = links.reachable()[&validator(2)];
    let inbox = inbox_with(&bench, bench.handle(4, true), links.clone());
    for (heights, runs) in [([1_u64, 1, 2], 2), ([2, 2, 2], 1)] {
        for height in heights {
            let fetch = [&[3][..], &height.to_be_bytes()].concat();
            inbox.take(peer, StreamKind::Consensus, fetch.into()).await.unwrap();
        }
        assert_eq!(links.drain(&peer, StreamKind::Blocks).len(), runs);
    }
}
