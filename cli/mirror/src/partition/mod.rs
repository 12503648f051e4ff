//! Turns a partition configuration in zkDB's format into PostgreSQL range partitions.
//!
//! `sections` parses the file, `limits` checks that the partitions cover every key exactly once, and `storage` reads
//! where each partition is stored. The resulting [`PartitionPlan`] is the input to `replace_table.sql`. That script
//! does the work inside the database, where the table's columns are known.

mod limits;
mod plan;
mod sections;
mod storage;
#[cfg(test)]
mod tests;

pub use plan::PartitionPlan;
pub use sections::PartitionError;
