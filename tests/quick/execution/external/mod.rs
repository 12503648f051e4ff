//! Tests the execution of external families, with processors that run inside the test.

mod failures;
mod governance;
mod records;
pub(super) mod site;
mod verdicts;
