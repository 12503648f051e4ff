//! Generates the manual's reference of commands and routes. `DGT_BLESS=1` updates the pages.
//! The page of SQL functions is not generated, and is only checked.

mod commands;
mod routes;
mod sql_functions;

use tests::workspace;

const NOTE: &str = "<!-- Generated: DGT_BLESS=1 cargo test --workspace reference:: -->";

fn compare(page: &str, expected: &str) {
    let path = workspace::root().join(page);
    if std::env::var_os("DGT_BLESS").is_some() {
        std::fs::write(&path, expected).unwrap();
    }
    let found = std::fs::read_to_string(path).unwrap();
    assert!(found == expected, "{page} is out of date: run with DGT_BLESS=1 to update it");
}
