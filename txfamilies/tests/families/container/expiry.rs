//! Tests how rows expire as the block time advances, and how `sweep` removes expired rows.

use serde_json::json;

use super::tables::{OTHER, Tables, suffixes};

/// A time series that keeps rows for 60 s. It has two rows, with the timestamps 1 s and 2 s.
fn series() -> Tables {
    let mut tables = Tables::with(json!({"Columns": [["k", "TIMESTAMP"]], "Keep": 60_000}));
    tables.accepts("put", json!({"Rows": [[1_000], [2_000]]}));
    tables
}

#[test]
fn a_row_expires_at_the_same_millisecond_for_reads_puts_and_sweeps() {
    let mut tables = series();
    let rows = tables.addresses();
    assert_eq!(
        [60_999, 61_000, 62_000].map(|time| tables.rows_at(time).as_array().unwrap().len()),
        [2, 1, 0]
    );
    tables.at(60_999).accepts("put", json!({"Rows": [[1_000]]}));
    tables.rejects("sweep", suffixes(&rows), "row 1 has not expired");
    tables.at(61_000).rejects(
        "put",
        json!({"Rows": [[1_000]]}),
        "row 1, k: 1970-01-01T00:00:01.000Z has expired",
    );
    tables.rejects("sweep", suffixes(&rows), "row 2 has not expired");
    for _ in 0..2 {
        tables.by(OTHER).accepts("sweep", suffixes(&rows[..1]));
        assert_eq!(tables.addresses(), rows[1..]);
    }
    tables.rejects("sweep", suffixes(&[rows[0], rows[0]]), "row 2: an earlier row has the same key");
    tables.rejects(
        "sweep",
        suffixes(&[tables.definition().name.address()]),
        "row 1: not the address of a row",
    );
}

#[test]
fn expired_rows_do_not_reappear_when_keep_grows() {
    let mut tables = series();
    for keep in [json!(1_000_000), json!(null), json!(2_000_000)] {
        tables.at(61_000).accepts("alter", json!({"Keep": keep}));
        assert_eq!(tables.rows_at(100_000), json!([["1970-01-01T00:00:02.000Z"]]));
        tables.rejects("put", json!({"Rows": [[1_000]]}), "row 1, k: 1970-01-01T00:00:01.000Z has expired");
    }
    tables.accepts("alter", json!({"Keep": 1}));
    assert_eq!(tables.rows_at(61_000), json!([]));
}

#[test]
fn only_a_container_without_keep_takes_rows_more_than_a_day_ahead() {
    let mut tables = series();
    tables.accepts("put", json!({"Rows": [[86_400_000]]}));
    let message = "row 1, k: 1970-01-02T00:00:00.001Z is more than a day ahead of the block time";
    tables.rejects("put", json!({"Rows": [[86_400_001]]}), message);
    tables.accepts("alter", json!({"Keep": null}));
    tables.accepts("put", json!({"Rows": [[86_400_001]]}));
}
