//! The state manifest: the chunks of a state, from which the branches above them and the root follow.

use bytes::Bytes;
use ledger_types::Hash;
use ledger_types::codec::{CodecError, Decoder, Encoder};

use super::error::MANIFEST_BYTES;
use super::{ChunkPath, SnapshotError, StateChunk};
use crate::state::{EMPTY_ROOT, Leaf, Placed, Subtree};

const VERSION: u8 = 1;
const LEAF: u8 = 1;
const BRANCH: u8 = 2;

/// The chunks of a state, ascending by path. An empty state has none.
///
/// The root proves what each chunk contains, but not how the state was divided. So a manifest can be valid and yet name
/// chunks that no other source has, or that would be too large. Honest sources have the same manifest for a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateManifest(pub(super) Vec<ListedChunk>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ListedChunk {
    pub(super) path: ChunkPath,
    /// Never empty. A lone leaf changes how its parent is hashed, so it is listed with what proves that it is one.
    pub(super) subtree: Subtree,
    pub(super) bytes: u32,
}

impl StateManifest {
    /// Enough for 16^4 chunks, which hold up to 512 GiB.
    pub const MAX_BYTES: usize = MANIFEST_BYTES;

    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        writer.u8(VERSION).u32(self.0.len() as u32);
        for ListedChunk { path, subtree, bytes } in &self.0 {
            path.encode(&mut writer);
            match subtree {
                Subtree::Leaf(leaf) => writer.u8(LEAF).raw(&leaf.key_hash.0).raw(&leaf.value_hash.0),
                other => writer.u8(BRANCH).raw(&other.hash().0),
            };
            writer.u32(*bytes);
        }
        writer.finish()
    }

    pub fn decode(encoded: Bytes) -> Result<Self, SnapshotError> {
        if encoded.len() > Self::MAX_BYTES {
            return Err(SnapshotError::TooLarge);
        }
        Ok(Self::read(Decoder::new(encoded))?)
    }

    fn read(mut reader: Decoder) -> Result<Self, CodecError> {
        if reader.u8("version")? != VERSION {
            return reader.bad("version");
        }
        let mut chunks: Vec<ListedChunk> = Vec::new();
        for _ in 0..reader.count(2 + Hash::LEN + 4, "chunk count")? {
            let chunk = ListedChunk::read(&mut reader)?;
            if chunks.last().is_some_and(|before| !before.path.precedes(&chunk.path)) {
                return reader.bad("order of chunks");
            }
            chunks.push(chunk);
        }
        reader.finish().map(|()| Self(chunks))
    }

    /// The chunks, if together they are the state with this root.
    pub fn chunks(&self, state_root: &Hash) -> Result<Vec<StateChunk>, SnapshotError> {
        let parts: Vec<_> = self.0.iter().map(|it| Placed::at(&it.path.place(0), it.subtree)).collect();
        check_root(&Subtree::of(&ChunkPath::root().place(0), &parts, &mut |_, _| {}), state_root)?;
        Ok(self.0.iter().map(ListedChunk::public).collect())
    }
}

impl ListedChunk {
    fn read(reader: &mut Decoder) -> Result<Self, CodecError> {
        let path = ChunkPath::decode(reader)?;
        let subtree = match (reader.u8("kind of chunk")?, Hash(reader.array("hash")?)) {
            (LEAF, key_hash) if path.contains(&key_hash) => {
                Subtree::Leaf(Leaf { version: 0, key_hash, value_hash: Hash(reader.array("value hash")?) })
            }
            (BRANCH, hash) if hash != EMPTY_ROOT => Subtree::Branch(hash),
            _ => return reader.bad("chunk"),
        };
        match reader.u32("size of a chunk")? {
            bytes if bytes as usize <= StateChunk::MAX_BYTES => Ok(Self { path, subtree, bytes }),
            _ => reader.bad("size of a chunk"),
        }
    }

    fn public(&self) -> StateChunk {
        StateChunk { path: self.path, hash: self.subtree.hash(), bytes: self.bytes.into() }
    }
}

pub(super) fn check_root(tree: &Subtree, expected: &Hash) -> Result<(), SnapshotError> {
    match tree.hash() {
        found if found == *expected => Ok(()),
        found => Err(SnapshotError::OtherRoot { found, expected: *expected }),
    }
}
