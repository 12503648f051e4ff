//! Tests the SQL file's limits, background maintenance and repair.

use query::{SelectError, TableLimits, parse_columns};
use serde_json::json;
use txfamilies::container::{Alteration, TableOptions, Value, Verb};

use super::{SqlChain, create, put_keys};

fn filled(limits: TableLimits) -> SqlChain {
    let mut tables = SqlChain::new(limits);
    tables.commit("t", create("k LONG PRIMARY KEY, v LONG"));
    tables.commit("t", put_keys(0..100));
    tables
}

#[test]
fn a_copy_reports_its_progress_and_does_not_hold_up_other_containers() {
    let mut tables = filled(TableLimits { portion: 10, ..TableLimits::default() });
    (0..6).for_each(|_| assert!(tables.step()));
    tables.commit("new", create("t LONG PRIMARY KEY"));
    tables.commit("new", put_keys(7..8));
    tables.step();
    assert_eq!(tables.select("SELECT t FROM new"), Ok(json!([[7]])));
    let progress = "t is being copied to the SQL file: 40 % done";
    assert_eq!(tables.select("SELECT count(*) FROM t"), Err(SelectError::Unavailable(progress.into())));
    assert_eq!(tables.rows("SELECT count(*) FROM t"), json!([[100]]));
}

#[test]
fn a_container_beyond_the_limits_gets_its_table_when_an_older_one_is_dropped() {
    let default = TableLimits::default();
    for limits in [TableLimits { tables: 1, ..default }, TableLimits { columns: 2, ..default }] {
        let mut tables = filled(limits);
        tables.catch_up();
        tables.commit("later", create("k LONG PRIMARY KEY"));
        tables.commit("later", put_keys(0..3));
        tables.catch_up();
        assert!(
            tables.select("SELECT * FROM later").unwrap_err().to_string().contains("is waiting for a table")
        );
        tables.commit("t", Verb::Drop);
        assert_eq!(tables.rows("SELECT count(*) FROM later"), json!([[3]]));
    }
}

#[test]
fn an_index_on_many_rows_waits_for_the_operator() {
    let uses_index = |tables: &mut SqlChain| {
        tables.rows("EXPLAIN QUERY PLAN SELECT * FROM t WHERE v = 1").to_string().contains("INDEX")
    };
    let index = |columns| Verb::Alter(Alteration { index: Some(columns), ..Alteration::default() });
    for (index_rows, waiting) in [(100, &[][..]), (99, &["t (v)"])] {
        let mut tables = filled(TableLimits { index_rows, ..TableLimits::default() });
        assert!(!uses_index(&mut tables));
        tables.commit("t", index(vec!["v".parse().unwrap()]));
        assert_eq!(uses_index(&mut tables), waiting.is_empty());
        assert_eq!(tables.file().reindex().unwrap(), waiting);
        assert!(uses_index(&mut tables));
        tables.commit("t", index(Vec::new()));
        assert!(!uses_index(&mut tables));
    }
}

#[test]
fn puts_between_two_steps_follow_indexed_values_and_new_columns() {
    let mut tables = SqlChain::new(TableLimits::default());
    let put = |rows: &[&[i64]]| {
        Verb::Put(rows.iter().map(|row| row.iter().copied().map(Value::Integer).collect()).collect())
    };
    let add = tests::tables::columns("w LONG");
    tables.commit("t", create("k LONG PRIMARY KEY, i LONG, v LONG"));
    tables.commit(
        "t",
        Verb::Alter(Alteration { index: Some(vec!["i".parse().unwrap()]), ..Alteration::default() }),
    );
    tables.catch_up();
    tables.commit("t", put(&[&[1, 1, 1], &[2, 1, 1], &[3, 1, 1]]));
    tables.commit("t", put(&[&[1, 1, 2], &[2, 2, 2], &[4, 1, 2]]));
    tables.commit("t", Verb::Alter(Alteration { add, ..Alteration::default() }));
    tables.commit("t", put(&[&[3, 1, 3, 3]]));
    assert_eq!(
        tables.rows("SELECT * FROM t WHERE i = 1 ORDER BY k"),
        json!([[1, 1, 2, null], [3, 1, 3, 3], [4, 1, 2, null]])
    );
    assert_eq!(tables.rows("SELECT * FROM t WHERE i = 2"), json!([[2, 2, 2, null]]));
}

#[test]
fn expired_rows_are_hidden_at_once_and_deleted_later() {
    let mut tables = SqlChain::new(TableLimits { portion: 10, ..TableLimits::default() });
    let options = TableOptions { keep_ms: Some(5000), ..TableOptions::default() };
    tables.commit("t", Verb::Create(parse_columns("ts TIMESTAMP PRIMARY KEY").unwrap(), options));
    let now = tables.chain.header().time_ms.cast_signed();
    tables.commit("t", put_keys(now..now + 25));
    for (blocks, visible, stored) in [(3, 25, 25), (1, 24, 25), (60, 0, 0)] {
        (0..blocks).for_each(|_| tables.chain.commit(&[]));
        assert_eq!(tables.rows("SELECT count(*) FROM t"), json!([[visible]]));
        assert_eq!(tables.internal::<i64>("SELECT count(*) FROM _1"), [stored]);
    }
}

#[test]
fn only_an_intact_file_of_this_layout_is_reused() {
    const USER_VERSION: usize = 63;
    let mut tables = filled(TableLimits::default());
    let changes: [fn(&mut Vec<u8>); 5] = [
        |_| {},
        |bytes| bytes.fill(b'x'),
        |bytes| bytes.truncate(5000),
        Vec::clear,
        |bytes| bytes[USER_VERSION] += 1,
    ];
    tables.catch_up();
    for (index, change) in changes.into_iter().enumerate() {
        tables.file = None;
        let mut bytes = std::fs::read(tables.path()).unwrap();
        change(&mut bytes);
        std::fs::write(tables.path(), bytes).unwrap();
        assert_eq!(tables.step(), index > 0, "the file must be rebuilt if and only if it was altered");
        assert_eq!(tables.rows("SELECT sum(k) FROM t"), json!([[4950]]));
    }
}

#[test]
fn an_older_container_that_grows_displaces_the_youngest() {
    let mut tables = filled(TableLimits { columns: 4, ..TableLimits::default() });
    ["second", "third"].into_iter().for_each(|name| tables.commit(name, create("k LONG PRIMARY KEY")));
    assert_eq!(tables.rows("SELECT * FROM third"), json!([]));
    let add = query::ColumnList::parse("w LONG", str::parse).unwrap().columns;
    tables.commit("t", Verb::Alter(Alteration { add, ..Alteration::default() }));
    assert_eq!(tables.rows("SELECT count(*), max(w) FROM t LEFT JOIN second ON true"), json!([[100, null]]));
    assert!(matches!(tables.select("SELECT * FROM third"), Err(SelectError::Unavailable(_))));
}
