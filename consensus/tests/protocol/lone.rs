//! Tests a single-node network. The node runs the same consensus core as in a larger network, and delivers its messages
//! to itself. The tests crash the node just before and just after each sync.

use consensus::{Change, Message, Record, RecordKey};
use ledger_types::certificate::{Statement, VoteKind};

use crate::common::World;

const SHAPE: &[usize] = &[1];

/// Returns the kinds of the records that `changes` inserts, in order.
fn kinds(changes: &[Change]) -> Vec<&'static str> {
    let kind = |change: &Change| match change {
        Change::Put(Record::Proposed { .. }) => Some("proposed"),
        Change::Put(Record::Body { .. }) => Some("body"),
        Change::Put(Record::Floor { .. }) => Some("floor"),
        Change::Put(Record::FinalizedAt { .. }) => Some("finalized at"),
        Change::Put(Record::Voted { vote, .. }) => Some(match vote.statement.kind() {
            VoteKind::Notarize => "NOTARIZE",
            VoteKind::Finalize => "FINALIZE",
            VoteKind::Nullify => "NULLIFY",
        }),
        Change::Put(Record::Certificate(certificate)) => Some(match certificate.certified().kind() {
            VoteKind::Notarize => "notarization",
            VoteKind::Finalize => "finalization",
            VoteKind::Nullify => "nullification",
        }),
        Change::Put(Record::Incarnation(_)) => Some("incarnation"),
        Change::Put(Record::Guard { .. }) => Some("guard"),
        Change::Put(Record::Evidence { .. }) => Some("evidence"),
        Change::Delete(_) | Change::Discard(_) => None,
    };
    changes.iter().filter_map(kind).collect()
}

#[test]
fn a_block_costs_three_syncs_with_these_records() {
    let mut world = World::new(SHAPE, 1);
    for height in 1..=10 {
        world.submit(height);
        let mut written = Vec::new();
        while world.nodes[0].height() < height {
            while world.nodes[0].unsynced.is_empty() {
                assert!(world.step(), "the node must make progress without a timer");
            }
            let sent = world.sent.len();
            written.push(kinds(&world.nodes[0].unsynced[0].1));
            world.sync(0);
            assert!(
                world.sent.len() > sent || world.nodes[0].height() == height,
                "after each sync, the node must either send a message or commit the block"
            );
        }
        let expected: [&[&str]; 3] = [
            &["proposed", "body", "NOTARIZE"],
            &["notarization", "FINALIZE"],
            &["finalization", "floor", "finalized at"],
        ];
        assert_eq!(written, expected);
        assert_eq!(world.now_ms, 0, "the block must commit without waiting for a timer");
        world.run_to_rest(100);
    }
    world.assert_safe();
}

#[test]
fn an_idle_node_writes_nothing_and_has_no_deadline() {
    let mut world = World::new(SHAPE, 1);
    world.run_to_rest(10);
    assert_eq!((world.nodes[0].syncs, world.sent.len(), world.now_ms), (0, 0, 0));
    world.submit(1);
    world.run_to_rest(100);
    assert_eq!(world.nodes[0].height(), 1);
    assert_eq!(world.nodes[0].core.as_ref().unwrap().next_deadline(), None);
}

#[test]
fn records_of_decided_blocks_are_dropped_once_the_block_file_has_them() {
    let mut world = World::new(SHAPE, 1);
    for batch in 0..20 {
        world.submit(batch);
        world.run_to_rest(100);
    }
    assert_eq!(world.nodes[0].height(), 20);
    let live: Vec<u8> = world.nodes[0].store.keys().map(|key| key[0]).filter(|tag| *tag < 0x20).collect();
    assert_eq!(live, [0x06, 0x07, 0x12], "only the floor, its finalization and the incarnation may remain");
    assert!(
        (1..=20).all(|height| world.nodes[0].store.contains_key(&RecordKey::FinalizedAt { height }.encode()))
    );
}

/// Runs to height 12, and kills and restarts the node at sync number `crash`. If `is_written` is set, the node dies
/// after the write but before its acknowledgement. Otherwise it dies before the write. Returns whether the sync was
/// reached.
fn crash_at(crash: u64, is_written: bool) -> bool {
    let mut world = World::new(SHAPE, crash + 1);
    for batch in 0..24 {
        world.submit(batch);
    }
    let mut has_crashed = false;
    for _ in 0..10_000 {
        if world.nodes[0].height() >= 12 {
            break;
        }
        if !has_crashed && world.nodes[0].syncs == crash && !world.nodes[0].unsynced.is_empty() {
            if is_written {
                world.write(0);
            }
            world.kill(0);
            world.start(0);
            has_crashed = true;
        }
        assert!(world.step_or_wait(), "the node must make progress without new input");
    }
    assert_eq!(world.nodes[0].height(), 12, "crash {crash}, written: {is_written}");
    world.assert_safe();
    let nullified = |message: &Message| matches!(message, Message::Vote(vote) if matches!(vote.statement, Statement::Nullify { .. }));
    assert!(
        !world.sent.iter().any(|(_, message)| nullified(message)),
        "a crash must not lead to a NULLIFY vote"
    );
    has_crashed
}

#[test]
fn a_crash_between_any_two_syncs_causes_no_loss_and_no_conflicting_votes() {
    for is_written in [false, true] {
        let crashes = (0..100).take_while(|crash| crash_at(*crash, is_written)).count();
        assert!(crashes >= 24, "only {crashes} crash points were tested");
    }
}

#[test]
fn repeated_crashes_do_no_harm() {
    let mut world = World::new(SHAPE, 3);
    for batch in 0..20 {
        world.submit(batch);
    }
    for round in 0..2_000 {
        if world.nodes[0].height() >= 10 {
            break;
        }
        if round % 7 == 3 {
            world.kill(0);
            world.start(0);
        }
        world.step_or_wait();
    }
    assert_eq!(world.nodes[0].height(), 10);
    world.assert_safe();
}
