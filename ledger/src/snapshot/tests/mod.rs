mod chunks;
mod install;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use bytes::Bytes;
use ledger_types::{Address, Batch, BlockHeader, Verified};
use tempfile::TempDir;

use super::build::ChunkWriter;
use super::chunk::Values;
use super::scan::SweepLimits;
use super::{StateChunk, StateManifest, StateScan};
use crate::testing::{address, batch_with_nonce, commit, keep_versions, options, protocol_3};
use crate::{Ledger, Reader};

type State = BTreeMap<Address, Bytes>;

const SWEEPING: SweepLimits = SweepLimits { bytes_per_address: u64::MAX, spilled_bytes: u64::MAX };
const LOOKING_UP: SweepLimits = SweepLimits { bytes_per_address: 0, ..SWEEPING };
const SWEEPING_IN_VAIN: SweepLimits = SweepLimits { spilled_bytes: 1_000, ..SWEEPING };

/// A ledger of protocol 3 that keeps 64 versions of its state.
fn ledger_in(folder: &Path) -> Ledger {
    let ledger = Ledger::open(&options(folder)).unwrap();
    commit(&ledger, &[protocol_3(), keep_versions(64)]);
    commit(&ledger, &[]);
    ledger
}

/// The batches of the block at `height`, one for each change. An empty value deletes.
fn changes_at(height: u32, changes: [(u32, &[u8]); 3]) -> Vec<Verified<Batch>> {
    let batch = |(index, (number, value))| {
        batch_with_nonce(&[(address(number), value, &[])], &format!("{height}/{index}"))
    };
    changes.into_iter().enumerate().map(batch).collect()
}

fn state_of(reader: &Reader, height: u64) -> State {
    let prefix = "".parse().unwrap();
    let query = crate::reader::StateQuery { prefix, height, start: None, reverse: false, limit: usize::MAX };
    reader.state_range(&query).unwrap().into_iter().collect()
}

/// Built chunks, and the block whose state they are.
struct Taken {
    folder: TempDir,
    block: BlockHeader,
    manifest: StateManifest,
}

impl Taken {
    fn of(reader: &Reader, chunk_bytes: usize) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let writer = ChunkWriter { folder: folder.path(), go_on: &|| true, chunk_bytes };
        let scan = StateScan::run_with(reader, writer, SWEEPING).unwrap();
        let block = reader.header(scan.end()).unwrap().unwrap();
        let manifest = scan.finish(&block).unwrap();
        Self { folder, block, manifest }
    }

    fn read(&self, chunk: &StateChunk) -> Bytes {
        read(self.folder.path(), chunk)
    }
}

fn read(folder: &Path, chunk: &StateChunk) -> Bytes {
    fs::read(folder.join(chunk.path.to_string())).unwrap().into()
}

/// Verifies all chunks as a client does, and returns their values. The folder must have no other files.
fn download(folder: &Path, manifest: &StateManifest, root: &ledger_types::Hash) -> State {
    let chunks = StateManifest::decode(manifest.encode().into()).unwrap().chunks(root).unwrap();
    assert_eq!(fs::read_dir(folder).unwrap().count(), chunks.len());
    let values = chunks.iter().flat_map(|chunk| {
        let encoded = read(folder, chunk);
        chunk.verify(&encoded).unwrap();
        assert_eq!((chunk.bytes, chunk.path.to_string().parse()), (encoded.len() as u64, Ok(chunk.path)));
        Values::decode(encoded).unwrap().0
    });
    values.collect()
}
