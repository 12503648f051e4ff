//! Copies the state of a running ledger.
//!
//! The tree cannot be exported, because its leaves have no addresses, and no version can be pinned, because pruning
//! follows from the chain. So each page of addresses is read at the head of its moment. The receipts from the beginning
//! of the scan on then bring all pages to one block.
//!
//! That costs random reads for each address. Unless the file has far more history than state, it is faster to
//! [sweep](super::sweep) all of it.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use ledger_types::receipt::Receipt;
use ledger_types::{Address, BlockHeader, block_info};

use super::build::{ChunkWriter, Fan};
use super::spill::{MARGIN_BYTES, require_room};
use super::sweep::Census;
use super::{ChunkPath, SnapshotError, StateChunk, StateManifest};
use crate::progress::ProgressLog;
use crate::reader::Reader;
use crate::state::{PresenceCursor as _, StateError, presence, tree};
use crate::state_file::StateView;
use crate::store::{File, StoreError, free_bytes};

/// A page ends after so many addresses or bytes, which keeps its LMDB snapshot short.
const PAGE_ADDRESSES: usize = 512;
const PAGE_BYTES: usize = 1 << 20;
/// A cloud disk transfers about twice as much in the time of one address's random reads.
const SWEPT_BYTES_PER_ADDRESS: u64 = 64 << 10;
/// A sweep also spills replaced values. It may fill this part of the free space, or else the addresses are looked up.
const FREE_SPACE_PARTS: u64 = 4;

/// When the state store is swept.
#[derive(Clone, Copy)]
pub(super) struct SweepLimits {
    /// The most bytes in the file for each address that has a value.
    pub(super) bytes_per_address: u64,
    pub(super) spilled_bytes: u64,
}

/// A copy of the state whose parts are of different heights. [`StateScan::finish`] makes chunks of it.
pub struct StateScan<'a> {
    reader: &'a Reader,
    writer: ChunkWriter<'a>,
    fan: Fan,
    /// The head before the first page was read.
    begin: u64,
    end: u64,
}

impl<'a> StateScan<'a> {
    /// Reads the whole state into temporary files in `folder`, which must exist. Blocks may be committed meanwhile.
    /// `go_on` is called often, also by [`Self::finish`]; `false` cancels.
    pub fn run(
        reader: &'a Reader,
        folder: &'a Path,
        go_on: &'a dyn Fn() -> bool,
    ) -> Result<Self, SnapshotError> {
        let free_bytes = free_bytes(folder).map_err(SnapshotError::io(folder))?;
        let spilled_bytes = free_bytes.saturating_sub(MARGIN_BYTES) / FREE_SPACE_PARTS;
        let limits = SweepLimits { bytes_per_address: SWEPT_BYTES_PER_ADDRESS, spilled_bytes };
        Self::run_with(reader, ChunkWriter { folder, go_on, chunk_bytes: StateChunk::MAX_BYTES }, limits)
    }

    pub(super) fn run_with(
        reader: &'a Reader,
        writer: ChunkWriter<'a>,
        limits: SweepLimits,
    ) -> Result<Self, SnapshotError> {
        require_room(writer.folder, 0)?;
        let begin = reader.head().height;
        let mut addresses = None;
        let swept = Census::take(&reader.committed().merkle, begin, &writer).and_then(|census| {
            addresses = Some(census.present);
            sweep_within(limits, &census, &reader.committed().merkle, &writer)
        });
        let fan = match swept {
            Err(SnapshotError::TooLarge | SnapshotError::NoRoom { .. }) => {
                look_up_all(reader, &writer, addresses)?
            }
            swept => swept?,
        };
        Ok(Self { reader, writer, fan, begin, end: reader.head().height })
    }

    /// The lowest height at which the scan can be finished.
    pub fn end(&self) -> u64 {
        self.end
    }

    /// Writes the chunks of the state after a committed block into the folder, each in a file named by its path. The
    /// files are not synced.
    pub fn finish(mut self, block: &BlockHeader) -> Result<StateManifest, SnapshotError> {
        let height = block.height;
        if block.ids_hash.is_none() {
            return Err(SnapshotError::BeforeProtocol3 { height });
        }
        if !(self.end..=self.reader.head().height).contains(&height) {
            return Err(SnapshotError::OutOfReach { height });
        }
        let records = match block_records(self.reader, height) {
            // The rest of the copy needs no kept state. If there were records, the root tells.
            Err(StoreError::NoState { .. }) => None,
            records => Some(records?),
        };
        for (address, value) in records.iter().flatten() {
            self.fan.push(address, Some(value))?;
        }
        for height in self.begin + 1..=height {
            self.writer.check()?;
            for (address, value) in changes_of(self.reader, height)? {
                self.fan.push(&address, value.as_deref())?;
            }
        }
        let manifest = StateManifest(self.writer.chunks_of(self.fan)?);
        manifest.chunks(&block.state_root).map_err(|error| match error {
            SnapshotError::OtherRoot { .. } if records.is_none() => SnapshotError::Pruned { height },
            error => error,
        })?;
        match manifest.encode().len() <= StateManifest::MAX_BYTES {
            true => Ok(manifest),
            false => Err(SnapshotError::TooLarge),
        }
    }
}

/// Fails with [`SnapshotError::TooLarge`] if the state store exceeds a limit.
fn sweep_within(
    limits: SweepLimits,
    census: &Census,
    state: &File,
    writer: &ChunkWriter<'_>,
) -> Result<Fan, SnapshotError> {
    if state.bytes() > census.present.saturating_mul(limits.bytes_per_address) {
        return Err(SnapshotError::TooLarge);
    }
    let mut fan = Fan::create(writer.folder, ChunkPath::root())?;
    census.sweep(state, writer, &mut fan, limits.spilled_bytes).map(|()| fan)
}

/// Reads the value of each address. Their `count` is only for the log.
fn look_up_all(reader: &Reader, writer: &ChunkWriter<'_>, count: Option<u64>) -> Result<Fan, SnapshotError> {
    let mut fan = Fan::create(writer.folder, ChunkPath::root())?;
    let mut progress = count.map(|count| ProgressLog::begin("reading the state for a snapshot", count));
    let mut done = 0;
    let mut next = Some(Vec::new());
    while let Some(from) = &next {
        writer.check()?;
        let height = reader.head().height;
        let page = match Page::read(reader, from, height) {
            // Concurrent commits have pruned the state at `height`.
            Err(StoreError::NoState { .. }) if reader.head().height > height => continue,
            page => page?,
        };
        let mut values = page.values.iter().filter(|(address, _)| !block_info::covers(address));
        values.try_for_each(|(address, value)| fan.push(address, Some(value)))?;
        done += page.values.len() as u64;
        if let Some(progress) = &mut progress {
            progress.reach(done);
        }
        next = page.next;
    }
    Ok(fan)
}

/// The values of consecutive addresses at one height.
struct Page {
    values: Vec<(Address, Bytes)>,
    /// The key among the presence records at which the next page begins.
    next: Option<Vec<u8>>,
}

impl Page {
    fn read(reader: &Reader, from: &[u8], height: u64) -> Result<Self, StoreError> {
        let stores = reader.committed();
        let view = stores.merkle.read()?;
        let state = StateView::with_top(&view, &stores.top);
        Self::of(&state, from.to_vec(), height).map_err(|error| state.fault(error))
    }

    /// Unlike a range query, this also counts deleted addresses, of which there may be millions in a row.
    fn of(state: &StateView<'_>, mut from: Vec<u8>, height: u64) -> Result<Self, StateError> {
        // The presence records alone do not reveal that the height is pruned.
        tree::root(state, height)?;
        let mut values = Vec::new();
        let mut bytes = 0;
        for _ in 0..PAGE_ADDRESSES {
            let Some((key, _)) = state.at_or_after(&from)? else { return Ok(Self { values, next: None }) };
            let (address, _) = presence::parse_key(key)?;
            if presence::is_present(state, &address, height)?
                && let Some(value) = state.value(&address, height)?
            {
                bytes += value.len();
                values.push((address, value));
            }
            from = [&presence::key(&address, 0)[..], &[0]].concat();
            if bytes >= PAGE_BYTES {
                break;
            }
        }
        Ok(Self { values, next: Some(from) })
    }
}

/// The values of `block_info` at a height. No receipt has them, so they are read last, and all at once.
fn block_records(reader: &Reader, height: u64) -> Result<Vec<(Address, Bytes)>, StoreError> {
    let config = reader.state(&block_info::CONFIG, height)?;
    let heights = config.as_deref().and_then(block_info::recorded).into_iter().flatten();
    let mut values = Vec::from_iter(config.clone().map(|config| (block_info::CONFIG, config)));
    for address in heights.map(block_info::address) {
        values.extend(reader.state(&address, height)?.map(|value| (address, value)));
    }
    Ok(values)
}

/// What a block has left at each address that it changed.
fn changes_of(reader: &Reader, height: u64) -> Result<BTreeMap<Address, Option<Bytes>>, StoreError> {
    let mut changes = BTreeMap::new();
    reader.for_each_receipt(height, |receipt| {
        let receipt = Receipt::decode(Bytes::copy_from_slice(receipt)).map_err(|error| {
            let file = reader.committed().receipts.at(height).name();
            StoreError::damaged(file, format!("receipt of block {height}"), error)
        })?;
        // A slice would keep its whole receipt in memory.
        let copy = |value: Bytes| Bytes::copy_from_slice(&value);
        changes.extend(receipt.state_changes.into_iter().map(|it| (it.address, it.value.map(copy))));
        Ok::<_, StoreError>(())
    })?;
    Ok(changes)
}
