//! Range queries that jump over deleted addresses.

use std::cell::Cell;
use std::collections::BTreeMap;

use bytes::Bytes;
use ledger_types::{Address, AddressPrefix};
use proptest::prelude::*;

use super::History;
use crate::Ledger;
use crate::state::presence::{PresenceCursor, StoredRecord};
use crate::state::{Gaps, RangeScan, StateError, StateQuery};
use crate::testing::{address, commit, options, several};

const ADDRESSES: u32 = 120;

/// A chain whose commits tell the cache, as the ledger's do.
#[derive(Default)]
struct Chain {
    history: History,
}

impl Chain {
    fn commit(&mut self, gaps: &Gaps, numbers: impl IntoIterator<Item = u32>, is_set: bool) {
        let value = is_set.then_some(Bytes::from_static(b"row"));
        self.history.commit(&numbers.into_iter().map(|number| (address(number), value.clone())).collect());
        let presence = &self.history.updates.last().unwrap().presence;
        gaps.commit(presence.iter().filter(|(_, is_present)| *is_present).map(|(address, _)| *address));
    }

    fn expected(&self, query: &StateQuery) -> Vec<Address> {
        let mut all: Vec<Address> = self.history.contents[query.height as usize].keys().copied().collect();
        if query.reverse {
            all.reverse();
        }
        let is_early =
            |it: &Address| query.start.is_some_and(|start| *it != start && (*it < start) != query.reverse);
        all.into_iter().skip_while(is_early).take(query.limit).collect()
    }
}

fn everything(height: u64, reverse: bool) -> StateQuery {
    StateQuery { prefix: AddressPrefix::ALL, height, start: None, reverse, limit: usize::MAX }
}

#[derive(Clone, Debug)]
enum Event {
    Delete(u32, u32),
    Set(Vec<u32>),
    /// Each step of the query opens its snapshot, and then one of these sets is committed.
    Query {
        age: u64,
        reverse: bool,
        start: Option<u32>,
        limit: usize,
        meanwhile: Vec<Vec<u32>>,
    },
}

fn any_event() -> impl Strategy<Value = Event> {
    let numbers = || prop::collection::vec(0..ADDRESSES, 0..7);
    let age = prop_oneof![3 => Just(0), 1 => 0..6u64];
    let start = prop::option::of(0..ADDRESSES);
    let query = (age, any::<bool>(), start, 1..40usize, prop::collection::vec(numbers(), 0..3));
    prop_oneof![
        2 => (0..ADDRESSES, 1..60u32).prop_map(|(first, count)| Event::Delete(first, count)),
        1 => numbers().prop_map(Event::Set),
        5 => query.prop_map(|(age, reverse, start, limit, meanwhile)| {
            Event::Query { age, reverse, start, limit, meanwhile }
        }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]
    #[test]
    fn the_cache_changes_no_answer(events in prop::collection::vec(any_event(), 1..40)) {
        let (mut chain, gaps) = (Chain::default(), Gaps::default());
        chain.commit(&gaps, (0..ADDRESSES).filter(|number| number % 5 != 0), true);
        for event in events {
            match event {
                Event::Delete(first, count) => chain.commit(&gaps, first..first + count, false),
                Event::Set(numbers) => chain.commit(&gaps, numbers, true),
                Event::Query { age, reverse, start, limit, mut meanwhile } => {
                    let height = chain.history.head().saturating_sub(age);
                    let query = StateQuery { start: start.map(address), limit, ..everything(height, reverse) };
                    let mut scan = RangeScan::new(&query, &gaps);
                    let mut found = Vec::new();
                    while !scan.is_done() {
                        let (stamp, snapshot) = (gaps.stamp(), chain.history.presence.clone());
                        if let Some(numbers) = meanwhile.pop() {
                            chain.commit(&gaps, numbers, true);
                        }
                        found.extend(scan.step(&snapshot, stamp).unwrap());
                    }
                    prop_assert_eq!(found, chain.expected(&query));
                }
            }
        }
    }
}

struct Counting<'a>(&'a BTreeMap<Vec<u8>, Bytes>, Cell<u64>);

impl PresenceCursor for Counting<'_> {
    fn at_or_after(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        self.1.set(self.1.get() + 1);
        self.0.at_or_after(key)
    }

    fn before(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        self.1.set(self.1.get() + 1);
        self.0.before(key)
    }
}

/// Reads all addresses at the head, and returns the number of seeks.
fn seeks(chain: &Chain, gaps: &Gaps, reverse: bool) -> u64 {
    let cursor = Counting(&chain.history.presence, Cell::new(0));
    let query = everything(chain.history.head(), reverse);
    let mut scan = RangeScan::new(&query, gaps);
    let mut found = Vec::new();
    while !scan.is_done() {
        found.extend(scan.step(&cursor, gaps.stamp()).unwrap());
    }
    assert_eq!(found, chain.expected(&query));
    cursor.1.get()
}

#[test]
fn a_queue_that_is_read_regularly_stays_cheap() {
    for reverse in [false, true] {
        let (mut chain, gaps) = (Chain::default(), Gaps::default());
        // The rows of a table are spread over its addresses.
        let rows = |round: u32| (0..3).map(move |row| (3 * round + row) * 7_919 % 907);
        chain.commit(&gaps, rows(0), true);
        for round in 1..300 {
            chain.commit(&gaps, rows(round), true);
            chain.commit(&gaps, rows(round - 1), false);
            seeks(&chain, &gaps, reverse);
        }
        let (cached, uncached) = (seeks(&chain, &gaps, reverse), seeks(&chain, &Gaps::default(), reverse));
        assert!(cached < 100 && uncached > 900, "{cached} seeks, and {uncached} without the cache");
    }
}

#[test]
fn a_ledger_finds_a_row_that_is_written_among_deleted_ones() {
    let folder = tempfile::tempdir().unwrap();
    let ledger = Ledger::open(&options(folder.path())).unwrap();
    let write = |numbers: std::ops::Range<u32>, value: &[u8]| {
        commit(&ledger, &[several(&numbers.map(|number| (number, value)).collect::<Vec<_>>())]);
    };
    let rows_at = |height| ledger.reader().state_range(&everything(height, false)).unwrap().len();
    write(1..50, b"row");
    write(1..50, b"");
    assert_eq!([2, 2, 1].map(rows_at), [1, 1, 50]);
    write(20..22, b"again");
    assert_eq!([3, 2, 1].map(rows_at), [3, 1, 50]);
}
