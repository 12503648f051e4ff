//! Creates a state store from chunks, as if one block had written every value and all older states were pruned.
//!
//! Chunks come in the order of key hashes, which is random for the store. So all records are sorted first, and then
//! appended.

use std::io;
use std::path::Path;

use bytes::Bytes;
use ledger_types::{BlockHeader, NetworkId};

use super::manifest::check_root;
use super::sorter::Sorter;
use super::{ChunkPath, InstallProgress, InstallStep, SnapshotError, StateChunk, StateManifest};
use crate::place::Head;
use crate::state::{Branch, NodeKey, Placed, Subtree, presence};
use crate::store::{Durability, File, FileKind, FileName, schema};

/// The memory in which records are sorted.
pub(super) const SORTED_BYTES: usize = 64 << 20;
/// The size of the records in one transaction.
const WRITTEN_BYTES: usize = 8 << 20;

pub(super) struct StateStore<'a> {
    pub(super) folder: &'a Path,
    pub(super) network_id: NetworkId,
    pub(super) block: &'a BlockHeader,
    pub(super) sorted_bytes: usize,
}

impl StateStore<'_> {
    /// Creates, syncs and closes the file. Every chunk is verified again as it is read.
    pub(super) fn create(
        &self,
        manifest: &StateManifest,
        read: &mut dyn FnMut(&StateChunk) -> io::Result<Bytes>,
        progress: &mut dyn FnMut(InstallProgress),
    ) -> Result<(), SnapshotError> {
        let BlockHeader { height, state_root, .. } = *self.block;
        let chunks = manifest.chunks(&state_root)?;
        let mut records = Sorter::new(self.folder, self.sorted_bytes);
        let mut parts = Vec::new();
        for (done, chunk) in (1..).zip(&chunks) {
            let unreadable = |error: io::Error| SnapshotError::Chunk {
                path: chunk.path,
                reason: format!("it cannot be read: {error}"),
            };
            let subtree = self.add_chunk(chunk, &read(chunk).map_err(unreadable)?, &mut records)?;
            parts.push(Placed::at(&chunk.path.place(height), subtree));
            progress(InstallProgress { step: InstallStep::SortingState, done, total: chunks.len() as u64 });
        }
        let root = ChunkPath::root().place(height);
        let mut nodes = Nodes::default();
        let tree = Subtree::of(&root, &parts, &mut |key, branch| nodes.add(key, branch));
        check_root(&tree, &state_root)?;
        nodes.0.extend(tree.root_record(&root).map(|record| (root, record)));
        nodes.move_to(&mut records)?;
        records.push(schema::META, schema::meta(FileKind::Merkle, self.network_id))?;
        records.push(schema::HEAD, Head::of_header(self.block).encode().to_vec())?;
        records.push(schema::STATE_OLDEST, height.to_be_bytes().to_vec())?;
        records.push(&schema::state_root(height), state_root.0.to_vec())?;
        self.write(records, progress)
    }

    fn add_chunk(
        &self,
        chunk: &StateChunk,
        encoded: &Bytes,
        records: &mut Sorter<'_>,
    ) -> Result<Subtree, SnapshotError> {
        let height = self.block.height;
        let mut nodes = Nodes::default();
        let (values, subtree) = chunk.open(encoded, height, &mut |key, branch| nodes.add(key, branch))?;
        nodes.move_to(records)?;
        let present = Bytes::copy_from_slice(&presence::encode(true));
        for (address, value) in values.0 {
            records.push(&schema::state_presence(&presence::key(&address, height)), present.clone())?;
            records.push(&schema::state_value(height, &address), value)?;
        }
        Ok(subtree)
    }

    fn write(
        &self,
        records: Sorter<'_>,
        progress: &mut dyn FnMut(InstallProgress),
    ) -> Result<(), SnapshotError> {
        let path = FileName::first(FileKind::Merkle).path_in(self.folder);
        let file = File::open_growing(&path, Durability::OnlySync, 0)?;
        let total = records.records();
        let mut batch = Vec::new();
        let (mut done, mut bytes) = (0, 0);
        records.finish(&mut |key, value| {
            done += 1;
            bytes += key.len() + value.len();
            batch.push((key, value));
            if bytes >= WRITTEN_BYTES || done == total {
                file.change(|writer| batch.iter().try_for_each(|(key, value)| writer.append(key, value)))?;
                batch.clear();
                bytes = 0;
                progress(InstallProgress { step: InstallStep::WritingState, done, total });
            }
            Ok(())
        })?;
        Ok(file.sync()?)
    }
}

/// Encoded tree nodes.
#[derive(Default)]
struct Nodes(Vec<(NodeKey, Vec<u8>)>);

impl Nodes {
    fn add(&mut self, key: &NodeKey, branch: &Branch) {
        self.0.push((*key, branch.record(key)));
    }

    fn move_to(self, records: &mut Sorter<'_>) -> Result<(), SnapshotError> {
        self.0.into_iter().try_for_each(|(key, record)| records.push(&schema::state_node(&key), record))
    }
}
