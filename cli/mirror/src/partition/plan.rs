//! A validated partition configuration, and the script that applies it.

use serde_json::Value;

use super::limits::KeySlice;
use super::sections::{PartitionFile, PartitionResult};
use super::storage;

pub struct PartitionPlan {
    slice: KeySlice,
    /// Sorted by key range, and never empty.
    partitions: Vec<PlannedPartition>,
}

struct PlannedPartition {
    name: String,
    lowest: u128,
    storage: Value,
}

impl PartitionPlan {
    pub fn parse(configuration: &str) -> PartitionResult<Self> {
        let PartitionFile { sections, .. } = PartitionFile::parse(configuration)?;
        let slice = KeySlice::of(&sections)?;
        let partitions = slice.arrange(&sections)?.into_iter().map(|(lowest, section)| {
            Ok(PlannedPartition { name: section.name.to_owned(), lowest, storage: storage::read(section)? })
        });
        Ok(Self { slice, partitions: partitions.collect::<PartitionResult<_>>()? })
    }

    /// The name of the partition into which PostgreSQL puts a key.
    pub fn partition_of(&self, key: &str) -> &str {
        let index = self.partitions[1..].partition_point(|next| self.slice.reaches(key, next.lowest));
        &self.partitions[index].name
    }

    /// Returns a psql script that replaces a container's table with a table partitioned by `column`.
    pub fn script(&self, container: &str, column: &str) -> String {
        let partitions: Vec<String> =
            (0..self.partitions.len()).map(|index| self.row(index).to_string()).collect();
        format!(
            include_str!("script.sql"),
            partitions = literal(&format!("[\n{}\n]", partitions.join(",\n"))),
            functions = concat!(include_str!("remote.sql"), "\n", include_str!("replace_table.sql")),
            container = literal(&container.to_ascii_lowercase()),
            column = literal(&column.to_ascii_lowercase()),
            expression = literal(&self.slice.expression()),
        )
    }

    /// A row for the script's `planned` table. The first partition has no lower bound and the last has no upper bound,
    /// so every key belongs to a partition.
    fn row(&self, index: usize) -> Value {
        let bound = |index| {
            self.partitions
                .get(index)
                .filter(|_| index > 0)
                .map(|next: &PlannedPartition| self.slice.spell(next.lowest))
        };
        let mut row = self.partitions[index].storage.clone();
        row["name"] = self.partitions[index].name.to_ascii_lowercase().into();
        row["low"] = bound(index).into();
        row["high"] = bound(index + 1).into();
        row
    }
}

/// Quotes `text` as an SQL string literal whose meaning does not depend on `standard_conforming_strings`.
fn literal(text: &str) -> String {
    format!("E'{}'", text.replace('\\', r"\\").replace('\'', "''"))
}
