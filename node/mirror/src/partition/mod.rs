//! Turns a zkDB configuration into PostgreSQL's range partitions.
//!
//! `sections` reads the file, `limits` checks that the partitions cover all keys once, and `storage` reads where
//! each is kept. The resulting [`PartitionPlan`] is the argument of `replace_table.sql`, which does the work in the
//! database, where the table's columns are known.

mod limits;
mod plan;
mod sections;
mod storage;
#[cfg(test)]
mod tests;

pub use plan::PartitionPlan;
pub use sections::PartitionError;
