//! Tests how a container is copied from the state to the SQL file: indexes last, and unordered keys sorted first.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use query::{SelectError, TableLimits};
use serde_json::json;
use tests::random::Random;
use txfamilies::container::{Alteration, Row, Value, Verb};

use super::{SqlChain, create};

/// The state has these keys in random order, because they begin alike.
fn invoice(number: u64) -> Value {
    Value::Text(format!("invoice-{number:06}"))
}

fn indexed_table(limits: TableLimits, columns: &str, rows: &[Row]) -> SqlChain {
    let mut tables = SqlChain::new(limits);
    tables.commit("t", create(columns));
    let index = Some(vec!["v".parse().unwrap()]);
    tables.commit("t", Verb::Alter(Alteration { index, ..Alteration::default() }));
    rows.chunks(1000).for_each(|rows| tables.commit("t", Verb::Put(rows.to_vec())));
    tables
}

#[cfg(target_os = "linux")]
#[test]
fn a_copy_writes_only_a_few_times_the_size_of_the_file() {
    let written = || {
        let counters = std::fs::read_to_string("/proc/thread-self/io").unwrap();
        counters.lines().find_map(|line| line.strip_prefix("wchar: ")).unwrap().parse::<u64>().unwrap()
    };
    let integer = |number: u64| Value::Integer(number.cast_signed());
    for (kind, key) in [("LONG", &integer as &dyn Fn(u64) -> Value), ("STRING", &invoice)] {
        let mut random = Random::new(1);
        let rows = (0..8_000).map(|number| vec![key(number), Value::Text(format!("{:0100}", random.draw()))]);
        let limits = TableLimits { portion: 100, ..TableLimits::default() };
        let mut tables =
            indexed_table(limits, &format!("k {kind} PRIMARY KEY, v STRING"), &Vec::from_iter(rows));
        let before = written();
        assert_eq!(tables.rows("SELECT count(*) FROM t"), json!([[8_000]]));
        tables.file = None;
        let (bytes, size) = (written() - before, tables.path().metadata().unwrap().len());
        assert!(bytes < 5 * size, "{kind}: {bytes} bytes were written for a file of {size}");
    }
}

#[test]
fn a_copied_table_has_its_indexes_before_the_first_query_whatever_its_size() {
    let rows = Vec::from_iter((0..100).map(|key| vec![Value::Integer(key), Value::Integer(-key)]));
    let limits = TableLimits { portion: 10, index_rows: 5, ..TableLimits::default() };
    let mut tables = indexed_table(limits, "k LONG PRIMARY KEY, v LONG", &rows);
    let plan = (0..100).find_map(|_| {
        tables.file = None;
        tables.step();
        tables.select("EXPLAIN QUERY PLAN SELECT * FROM t WHERE v = -1").ok()
    });
    assert!(plan.unwrap().to_string().contains("INDEX"));
    assert_eq!(tables.rows("SELECT k FROM t WHERE v = -7"), json!([[7]]));
}

#[test]
fn a_bulk_load_goes_on_only_when_the_blocks_that_waited_for_it_are_applied() {
    let row = |key| vec![Value::Integer(key), Value::Integer(key)];
    let limits = TableLimits { portion: 10, ..TableLimits::default() };
    let mut tables = indexed_table(limits, "k LONG PRIMARY KEY, v LONG", &Vec::from_iter((0..100).map(row)));
    (0..6).for_each(|_| assert!(tables.step()));
    (0..30).for_each(|key| tables.commit("t", Verb::Put(vec![row(key)])));
    tables.step();
    let progress = tables.select("SELECT 1 FROM t").unwrap_err();
    while tables.file().is_held_up() {
        assert!(tables.step());
    }
    assert_eq!(tables.file().height(), tables.chain.head().height);
    assert_eq!(tables.select("SELECT 1 FROM t"), Err(progress));
    assert_eq!(tables.rows("SELECT count(*) FROM t"), json!([[100]]));
}

/// Catches up, but interrupts each step that is long enough for a sort, as a full disk does. Returns their number.
fn long_steps(tables: &mut SqlChain) -> usize {
    // The file asks once in 20,000 of SQLite's instructions.
    let asked = Arc::new(AtomicUsize::new(0));
    let counter = asked.clone();
    tables.file().interrupt_when(move || counter.fetch_add(1, Ordering::Relaxed) >= 2).unwrap();
    let mut interrupted = 0;
    while interrupted < 5 {
        asked.store(0, Ordering::Relaxed);
        match tables.file().step() {
            Ok(true) => {}
            Ok(false) => break,
            Err(_) => interrupted += 1,
        }
    }
    interrupted
}

#[test]
fn only_a_new_file_sorts_and_it_does_without_if_there_is_no_room() {
    let integer = |number: u64| Value::Integer(number.cast_signed());
    for (kind, key) in [("LONG", &integer as &dyn Fn(u64) -> Value), ("STRING", &invoice)] {
        let rows = Vec::from_iter((0..9_000).map(|number| vec![key(number), integer(number)]));
        let limits = TableLimits { portion: 100, index_rows: 5, ..TableLimits::default() };
        let mut tables = indexed_table(limits, &format!("k {kind} PRIMARY KEY, v LONG"), &rows);
        let assert_complete = |tables: &mut SqlChain| {
            assert_eq!(tables.rows("SELECT count(*) FROM t"), json!([[9_000]]));
            let plan = tables.rows("EXPLAIN QUERY PLAN SELECT * FROM t WHERE v = 1");
            assert!(plan.to_string().contains("INDEX"), "{kind}: {plan}");
        };
        assert_eq!(long_steps(&mut tables), 1, "{kind}: a new file");
        assert_complete(&mut tables);

        let added = Vec::from_iter((0..9).map(|number| format!("w{number} LONG")));
        let add = tests::tables::columns(&added.join(", "));
        tables.commit("t", Verb::Alter(Alteration { add, ..Alteration::default() }));
        assert_eq!(long_steps(&mut tables), 0, "{kind}: nine more columns");
        assert_complete(&mut tables);
    }
}

#[test]
fn rows_that_wait_to_be_sorted_follow_blocks_and_restarts() {
    const ROWS: u64 = 300;
    let row = |key, value| vec![invoice(key), Value::Integer(value)];
    let add = || Verb::Alter(Alteration { add: tests::tables::columns("w LONG"), ..Alteration::default() });
    // With a portion of 2, the staged rows also reach their limit.
    for (portion, restart_at, alter_at) in [(2, 130, 140), (10, 8, 20), (10, 99, 99)] {
        let mut random = Random::new(restart_at);
        let mut model = BTreeMap::from_iter((0..ROWS).map(|key| (key, 0)));
        let rows = Vec::from_iter((0..ROWS).map(|key| row(key, 0)));
        let limits = TableLimits { portion, ..TableLimits::default() };
        let mut tables = indexed_table(limits, "k STRING PRIMARY KEY, v LONG", &rows);
        for step in 0.. {
            tables.step();
            if !matches!(tables.select("SELECT 1 FROM t"), Err(SelectError::Unavailable(_))) {
                break;
            }
            assert!(step < 400, "the copy should end");
            let key = random.below(0..ROWS);
            if step == restart_at {
                tables.file = None;
            } else if step == alter_at {
                tables.commit("t", add());
            } else if random.once_in(2) {
                model.insert(key, step.cast_signed());
                tables.commit("t", Verb::Put(vec![row(key, step.cast_signed())]));
            } else if model.remove(&key).is_some() {
                tables.commit("t", Verb::Delete(vec![vec![invoice(key)]]));
            }
        }
        let expected = model.iter().map(|(key, value)| json!([format!("invoice-{key:06}"), value]));
        assert_eq!(tables.rows("SELECT k, v FROM t ORDER BY k"), json!(Vec::from_iter(expected)));
    }
}

#[test]
fn a_container_that_is_dropped_while_its_rows_wait_leaves_none_to_its_successor() {
    let rows = Vec::from_iter((0..100).map(|key| vec![invoice(key), Value::Integer(1)]));
    let limits = TableLimits { portion: 10, ..TableLimits::default() };
    let mut tables = indexed_table(limits, "k STRING PRIMARY KEY, v LONG", &rows);
    (0..8).for_each(|_| assert!(tables.step()));
    tables.commit("t", Verb::Drop);
    tables.commit("t", create("k STRING PRIMARY KEY"));
    tables.commit("t", Verb::Put(vec![vec![invoice(7)]]));
    assert_eq!(tables.rows("SELECT * FROM t"), json!([["invoice-000007"]]));
}
