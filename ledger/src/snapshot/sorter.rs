//! Sorts more records than fit into memory: sorted spills are merged, a bounded number at a time.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::path::Path;

use bytes::Bytes;

use super::SnapshotError;
use super::spill::{Spill, SpillWriter};

/// What a record in memory takes besides its key and value.
const OVERHEAD_BYTES: usize = 96;
/// The most spills that are open at once. One record of each is in memory.
const MERGED: usize = 32;

type Visit<'a> = dyn FnMut(Vec<u8>, Bytes) -> Result<(), SnapshotError> + 'a;

pub(super) struct Sorter<'a> {
    folder: &'a Path,
    memory_bytes: usize,
    held: Vec<(Vec<u8>, Bytes)>,
    held_bytes: usize,
    spills: Vec<Spill>,
    /// The number of spills so far, which names the next.
    created: u64,
    records: u64,
}

impl<'a> Sorter<'a> {
    pub(super) fn new(folder: &'a Path, memory_bytes: usize) -> Self {
        Self {
            folder,
            memory_bytes,
            held: Vec::new(),
            held_bytes: 0,
            spills: Vec::new(),
            created: 0,
            records: 0,
        }
    }

    pub(super) fn records(&self) -> u64 {
        self.records
    }

    pub(super) fn push(&mut self, key: &[u8], value: impl Into<Bytes>) -> Result<(), SnapshotError> {
        let value = value.into();
        self.records += 1;
        self.held_bytes += key.len() + value.len() + OVERHEAD_BYTES;
        self.held.push((key.to_vec(), value));
        if self.held_bytes >= self.memory_bytes { self.spill() } else { Ok(()) }
    }

    /// Calls `visit` with all records, in the order of their keys.
    pub(super) fn finish(mut self, visit: &mut Visit<'_>) -> Result<(), SnapshotError> {
        self.spill()?;
        while self.spills.len() > MERGED {
            let mut merged = self.create()?;
            let oldest: Vec<Spill> = self.spills.drain(..MERGED).collect();
            merge(&oldest, &mut |key, value| merged.push(&key, Some(&value)))?;
            self.spills.push(merged.finish()?);
        }
        merge(&self.spills, visit)
    }

    fn spill(&mut self) -> Result<(), SnapshotError> {
        let mut spill = self.create()?;
        self.held.sort_unstable_by(|a, b| a.0.cmp(&b.0));
        self.held.drain(..).try_for_each(|(key, value)| spill.push(&key, Some(&value)))?;
        self.held_bytes = 0;
        self.spills.push(spill.finish()?);
        Ok(())
    }

    fn create(&mut self) -> Result<SpillWriter, SnapshotError> {
        self.created += 1;
        SpillWriter::create(self.folder.join(format!("{}.spill", self.created)))
    }
}

fn merge(spills: &[Spill], visit: &mut Visit<'_>) -> Result<(), SnapshotError> {
    let mut readers = spills.iter().map(Spill::read).collect::<Result<Vec<_>, _>>()?;
    let mut next_of = |index: usize| {
        let record = readers[index].next().transpose()?;
        Ok::<_, SnapshotError>(record.map(|(key, value)| Reverse((key, index, value.unwrap_or_default()))))
    };
    let mut lowest = BinaryHeap::new();
    for index in 0..spills.len() {
        lowest.extend(next_of(index)?);
    }
    while let Some(Reverse((key, index, value))) = lowest.pop() {
        visit(key, value)?;
        lowest.extend(next_of(index)?);
    }
    Ok(())
}
