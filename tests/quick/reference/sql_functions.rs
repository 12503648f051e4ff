//! The error for an unknown function sends its reader to the page of SQL functions, so that page must be complete.

use std::collections::BTreeSet;

use tests::page::Page;

#[test]
fn the_page_of_sql_functions_names_every_function_operator_and_cast() {
    let page = Page::read("docs/reference/sql-functions.md").text.to_ascii_lowercase();
    let is_listed = |name: &str| page.contains(&format!("`{name}`")) || page.contains(&format!("`{name}("));
    let names = query::signatures().map(|signature| signature.name);
    let missing: BTreeSet<&str> = names.filter(|name| !is_listed(name)).collect();
    assert!(missing.is_empty(), "docs/reference/sql-functions.md must list {missing:?}");
}
