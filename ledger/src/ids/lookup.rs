//! Finds keys in the log, through tables in memory and segments on the disk. Together they always cover all its lists.

mod merging;
mod upkeep;

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{FairMutex, RwLock};

use super::salt::Salt;
use super::segment::{Record, Segment, fingerprint};
use super::{IdKey, IdList, IdLog, IdPlace};
use crate::store::StoreError;

/// The folder of the segments, in the data folder.
pub const FOLDER: &str = "ids";
/// A table with this many keys is full, and becomes a segment. The tests reach that within a few blocks.
const TABLE_KEYS: usize = if cfg!(test) { 64 } else { 1 << 18 };

pub(super) struct Lookup {
    log: IdLog,
    /// Where new segments are written.
    folder: PathBuf,
    salt: Salt,
    layers: RwLock<Layers>,
    /// Held while a full table is written. Segments are merged without it, so a long merge delays no table.
    /// Both locks are fair, because a commit can wait for them.
    flushing: FairMutex<()>,
    /// Held while the log is searched in place of a damaged segment, so that such searches take one core at most.
    searching: FairMutex<()>,
}

/// Oldest first.
#[derive(Default)]
struct Layers {
    segments: Arc<[Arc<Segment>]>,
    full: Vec<Arc<Table>>,
    newest: Table,
}

#[derive(Default)]
struct Table {
    heights: Range<u64>,
    records: BTreeSet<Record>,
}

impl Lookup {
    /// Adds the list that was last appended to the log.
    pub(super) fn add(&self, height: u64, list: &IdList) {
        let records: Vec<Record> = self.records_of(height, list).collect();
        let mut layers = self.layers.write();
        layers.newest.records.extend(records);
        layers.newest.heights.end = height + 1;
        if layers.newest.records.len() >= TABLE_KEYS {
            let next = Table { heights: height + 1..height + 1, records: BTreeSet::new() };
            let full = std::mem::replace(&mut layers.newest, next);
            layers.full.push(Arc::new(full));
        }
    }

    pub(super) fn find(&self, key: &IdKey) -> Result<Option<IdPlace>, StoreError> {
        let short = self.salt.short(key);
        for record in self.records(&(short..=short), usize::MAX)? {
            let keys = self.log.keys_of_part(record.height(), record.part())?;
            if let Some((_, place)) = keys.into_iter().find(|(found, _)| found == key) {
                return Ok(Some(place));
            }
        }
        Ok(None)
    }

    /// The places of the ids that begin with `prefix`. If there are more than `limit`, some are left out.
    pub(super) fn with_prefix(&self, prefix: [u8; 4], limit: usize) -> Result<Vec<IdPlace>, StoreError> {
        let lowest = u64::from(u32::from_be_bytes(prefix)) << 32;
        let records = self.records(&(lowest..=lowest | u64::from(u32::MAX)), limit)?;
        let mut places = Vec::new();
        for record in records.into_iter().take(limit) {
            let keys = self.log.keys_of_part(record.height(), record.part())?.into_iter();
            places.extend(
                keys.filter(|(key, _)| self.salt.short(key) == record.short()).map(|(_, place)| place),
            );
        }
        Ok(places)
    }

    /// The records of a range of keys, oldest layer first, and up to `limit` from each.
    fn records(&self, shorts: &RangeInclusive<u64>, limit: usize) -> Result<Vec<Record>, StoreError> {
        let range = Record::all_of(shorts);
        let layers = self.layers.read();
        let tables = layers.full.iter().map(Arc::as_ref).chain([&layers.newest]);
        let newer: Vec<Record> =
            tables.flat_map(|it| it.records.range(range.clone()).take(limit)).copied().collect();
        let segments = layers.segments.clone();
        drop(layers);
        let mut found = Vec::new();
        for segment in candidates(&segments, shorts) {
            match segment.range(&range, limit) {
                Ok(records) => found.extend(records),
                // Slow, but right. The segment is now known to be damaged, and is soon replaced.
                Err(_) => {
                    let _searching = self.searching.lock();
                    self.log.for_each_list(segment.heights().clone(), |height, list| {
                        found.extend(self.records_of(height, list).filter(|record| range.contains(record)));
                        Ok(())
                    })?;
                }
            }
        }
        found.extend(newer);
        Ok(found)
    }

    fn records_of(&self, height: u64, list: &IdList) -> impl Iterator<Item = Record> {
        list.keys_by_part(height).map(move |(key, part)| Record::new(self.salt.short(&key), height, part))
    }
}

/// The segments that may have one of these keys. Filters can rule out only a single key.
fn candidates<'a>(segments: &'a [Arc<Segment>], shorts: &RangeInclusive<u64>) -> Vec<&'a Arc<Segment>> {
    if shorts.start() != shorts.end() {
        return segments.iter().collect();
    }
    let id = fingerprint(*shorts.start());
    let probes: Vec<_> = segments.iter().map(|segment| segment.filter().probe(id)).collect();
    segments
        .iter()
        .zip(&probes)
        .filter(|(_, probe)| probe.is_positive())
        .map(|(segment, _)| segment)
        .collect()
}
