//! Tests how a node decides at startup, before asking any peer, whether its vote history is complete. The inputs are
//! the vote store, the `vote-generation` file and what the operator has declared about the store (SPEC 3.10).

use consensus::guard::{Host, Incarnation, Standing, Start};
use consensus::store::{LoadedRecords, Operator, VoteStore, begin};
use consensus::{Change, Record, RecordKey};

use crate::common::{MapStore, Store, records, write};

const HOST: Host =
    Host { file: None, is_file_copy: false, store_id: [1; 8], random: [9; 8], has_peers: true, epoch: 0 };

/// An incarnation whose nonce contains the store id of `HOST`.
fn incarnation(counter: u64, random: u8) -> Incarnation {
    let mut nonce = [1; 16];
    nonce[..8].fill(random);
    Incarnation { counter, nonce }
}

fn on(file: Option<Incarnation>) -> Host {
    Host { file, ..HOST }
}

#[test]
fn store_and_file_determine_the_standing() {
    let copied = Incarnation { counter: 3, nonce: [7; 16] };
    let cases = [
        (None, None, Standing::Unproven, 1),
        (None, Some(incarnation(3, 1)), Standing::Old, 4),
        (Some(incarnation(3, 1)), None, Standing::Unproven, 4),
        (Some(incarnation(3, 1)), Some(incarnation(3, 1)), Standing::Current, 4),
        (Some(incarnation(3, 1)), Some(incarnation(3, 2)), Standing::Old, 4),
        (Some(incarnation(3, 2)), Some(incarnation(3, 1)), Standing::Old, 4),
        (Some(incarnation(3, 1)), Some(incarnation(4, 1)), Standing::Old, 5),
        (Some(incarnation(4, 1)), Some(incarnation(3, 1)), Standing::Unproven, 5),
        (Some(incarnation(u64::MAX, 1)), Some(incarnation(u64::MAX, 1)), Standing::Current, u64::MAX),
        // A copied store is current only if its incarnation matches the one in `vote-generation`.
        (Some(copied), Some(copied), Standing::Current, 4),
        (Some(copied), Some(incarnation(2, 1)), Standing::Old, 4),
        (Some(copied), None, Standing::Old, 4),
    ];
    for (stored, file, standing, counter) in cases {
        let start = Start::new(stored, true, &on(file));
        let expected = Start { previous: stored, current: incarnation(counter, 9), standing };
        assert_eq!(start, expected, "store {stored:?}, file {file:?}");
    }
}

#[test]
fn a_copy_of_the_file_vouches_for_no_store() {
    let copied = Incarnation { counter: 3, nonce: [7; 16] };
    let cases = [
        (Some(copied), copied, true, Standing::Copied),
        // Both files were overwritten in place, so the store has kept its id.
        (Some(incarnation(3, 1)), incarnation(3, 1), true, Standing::Copied),
        (Some(copied), incarnation(2, 1), false, Standing::Copied),
        (Some(copied), incarnation(2, 1), true, Standing::Old),
        (None, copied, false, Standing::Old),
    ];
    for (stored, file, has_votes, standing) in cases {
        let host = Host { is_file_copy: true, ..on(Some(file)) };
        assert_eq!(
            Start::new(stored, has_votes, &host).standing,
            standing,
            "store {stored:?}, file {file:?}"
        );
    }
}

#[test]
fn a_copy_stays_one_after_a_crash_before_or_after_the_file_is_written() {
    let mut store = worn(false, Some(Record::Floor { epoch: 0, view: 4 }));
    let mut host = Host { is_file_copy: true, ..on(Some(incarnation(3, 1))) };
    for is_written in [false, true, false, true, true] {
        let (start, _) = begin(&mut store, &host, Operator::Silent).unwrap();
        assert_eq!(start.standing, Standing::Copied);
        if is_written {
            host = on(Some(start.current));
        }
    }
    assert_eq!(begin(&mut store, &HOST, Operator::Silent).unwrap().0.standing, Standing::Old);
}

#[test]
fn a_single_node_trusts_any_store_that_is_not_behind_the_file() {
    let copied = Incarnation { counter: 3, nonce: [7; 16] };
    let standing = |stored, file| Start::new(stored, true, &Host { has_peers: false, ..on(file) }).standing;
    assert_eq!(
        standing(Some(copied), None),
        Standing::Current,
        "a store copied to a new host should be current"
    );
    assert_eq!(standing(None, None), Standing::Current, "a new network's empty store should be current");
    assert_eq!(
        standing(Some(copied), Some(incarnation(4, 1))),
        Standing::Old,
        "a store older than `vote-generation` must be `Old`: it predates blocks that clients have seen"
    );
}

#[test]
fn an_incarnation_has_exactly_one_encoding_of_24_bytes() {
    let bytes = incarnation(7, 3).to_bytes();
    assert_eq!(bytes.len(), 24);
    assert_eq!(Incarnation::from_bytes(bytes.clone().into()), Ok(incarnation(7, 3)));
    assert!(Incarnation::from_bytes(bytes[..23].to_vec().into()).is_err());
    assert!(Incarnation::from_bytes([&bytes[..], &[0]].concat().into()).is_err());
}

/// A mock vote store that can report damaged records and fail writes.
struct Worn {
    store: Store,
    damaged: Vec<Vec<u8>>,
    is_full: bool,
}

impl VoteStore for Worn {
    type Error = &'static str;

    fn load(&self) -> Result<LoadedRecords, Self::Error> {
        let mut store = self.store.clone();
        store.retain(|key, _| !self.damaged.contains(key));
        let Ok(loaded) = MapStore(&mut store).load();
        Ok(LoadedRecords { damaged: self.damaged.clone(), ..loaded })
    }

    fn write(&mut self, changes: &[Change]) -> Result<(), Self::Error> {
        if self.is_full {
            return Err("full");
        }
        write(&mut self.store, changes);
        Ok(())
    }
}

/// A vote store as it would be after one earlier start, with an optional guard record.
fn worn(is_damaged: bool, guard: Option<Record>) -> Worn {
    let mut store = Store::new();
    let changes: Vec<Change> = [Some(Record::Incarnation(incarnation(3, 1))), guard]
        .into_iter()
        .flatten()
        .map(Change::Put)
        .collect();
    write(&mut store, &changes);
    let damaged = if is_damaged { vec![vec![2, 0, 0]] } else { Vec::new() };
    Worn { store, damaged, is_full: false }
}

fn guard_of(store: &Store) -> Option<Option<u64>> {
    records(store).iter().find_map(|record| match record {
        Record::Guard { epoch: 0, bound } => Some(*bound),
        _ => None,
    })
}

#[test]
fn damage_and_the_operator_override_the_file() {
    let cases = [
        (Operator::Silent, false, Standing::Current, None),
        (Operator::Silent, true, Standing::Observer, Some(None)),
        (Operator::Restored, false, Standing::Old, Some(None)),
        (Operator::Restored, true, Standing::Old, Some(None)),
        (Operator::Trusts, false, Standing::Trusted, None),
        (Operator::Trusts, true, Standing::Trusted, None),
    ];
    for (operator, is_damaged, standing, guard) in cases {
        let mut store = worn(is_damaged, None);
        let (start, loaded) = begin(&mut store, &on(Some(incarnation(3, 1))), operator).unwrap();
        assert_eq!(start.standing, standing, "{operator:?}, damaged: {is_damaged}");
        assert_eq!((start.previous, start.current), (Some(incarnation(3, 1)), incarnation(4, 9)));
        assert_eq!(guard_of(&store.store), guard, "{operator:?}, damaged: {is_damaged}");
        assert_eq!(loaded.damaged, store.damaged);
        let incarnation = Record::Incarnation(start.current);
        assert!(records(&store.store).contains(&incarnation), "`begin` must store the new incarnation");
    }
}

#[test]
fn a_store_behind_the_file_is_recorded_as_old() {
    for operator in [Operator::Silent, Operator::Restored] {
        let mut store = worn(false, None);
        let (start, _) = begin(&mut store, &on(Some(incarnation(5, 1))), operator).unwrap();
        assert_eq!((start.standing, start.current.counter), (Standing::Old, 6));
        assert_eq!(guard_of(&store.store), Some(None));
        // Simulate a crash and restart. The store now matches `vote-generation`, but the guard record must remain.
        let (start, loaded) = begin(&mut store, &on(Some(start.current)), Operator::Silent).unwrap();
        assert_eq!(start.standing, Standing::Current);
        assert!(loaded.records.contains(&Record::Guard { epoch: 0, bound: None }));
    }
}

#[test]
fn a_current_or_unproven_start_keeps_the_guard_record() {
    for bound in [None, Some(7)] {
        let guard = Record::Guard { epoch: 0, bound };
        for file in [Some(incarnation(3, 1)), None] {
            let mut store = worn(false, Some(guard.clone()));
            let (_, loaded) = begin(&mut store, &on(file), Operator::Silent).unwrap();
            assert!(loaded.records.contains(&guard));
            assert_eq!(guard_of(&store.store), Some(bound));
        }
    }
}

#[test]
fn trusting_the_store_removes_the_guard_record() {
    for bound in [None, Some(7)] {
        let mut store = worn(true, Some(Record::Guard { epoch: 0, bound }));
        let (start, loaded) = begin(&mut store, &HOST, Operator::Trusts).unwrap();
        assert_eq!(start.standing, Standing::Trusted);
        assert_eq!(guard_of(&store.store), None);
        assert!(!loaded.records.iter().any(|record| record.key() == RecordKey::Guard { epoch: 0 }));
    }
}

#[test]
fn a_start_fails_if_its_record_cannot_be_written() {
    let mut store = Worn { is_full: true, ..worn(false, None) };
    assert_eq!(begin(&mut store, &HOST, Operator::Trusts).unwrap_err(), "full");
}

#[test]
fn an_unproven_start_leaves_the_next_one_unproven() {
    let mut store = worn(false, None);
    let mut file = None;
    for _ in 0..3 {
        let (start, _) = begin(&mut store, &on(file), Operator::Silent).unwrap();
        assert_eq!(start.standing, Standing::Unproven);
        // The shell writes `vote-generation`, but the process exits before any peer has answered.
        file = Some(start.current);
    }
}

#[test]
fn a_copy_without_votes_counts_as_a_missing_store() {
    let mut store = Store::new();
    let mut host = on(None);
    for machine in 1..4 {
        host.store_id = [machine; 8];
        let (start, _) = begin(&mut MapStore(&mut store), &host, Operator::Silent).unwrap();
        assert_eq!(start.standing, Standing::Unproven, "machine {machine}");
        host.file = Some(start.current);
    }
    write(&mut store, &[Change::Put(Record::Guard { epoch: 0, bound: Some(1) })]);
    host.store_id = [9; 8];
    let (start, _) = begin(&mut MapStore(&mut store), &host, Operator::Silent).unwrap();
    assert_eq!(start.standing, Standing::Old);
}

#[test]
fn a_damaged_incarnation_is_replaced_rather_than_removed() {
    let mut store = worn(true, None);
    store.damaged = vec![RecordKey::Incarnation.encode()];
    let (start, _) = begin(&mut store, &on(Some(incarnation(3, 1))), Operator::Trusts).unwrap();
    assert!(records(&store.store).contains(&Record::Incarnation(start.current)));
}

#[test]
fn the_operators_statement_about_damage_holds_at_later_starts() {
    for operator in [Operator::Restored, Operator::Trusts] {
        let mut store = worn(true, None);
        let damaged = store.damaged[0].clone();
        store.store.insert(damaged.clone(), Vec::new());
        begin(&mut store, &on(Some(incarnation(3, 1))), operator).unwrap();
        assert!(!store.store.contains_key(&damaged), "{operator:?}");
    }
}
