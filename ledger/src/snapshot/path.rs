//! The place of a chunk in the state tree.

use std::fmt;
use std::str::FromStr;

use ledger_types::Hash;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use thiserror::Error;

use crate::state::NodeKey;

/// The text of the empty path, which a URL or a file name could not hold.
const ROOT: &str = "root";

/// The nibbles with which all key hashes of a chunk begin. As text, it is 1 to 64 hex digits in lower case, or `root`.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct ChunkPath(NodeKey);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("the path of a state chunk is `root`, or 1 to 64 hex digits in lower case")]
pub struct InvalidChunkPath;

impl ChunkPath {
    pub fn root() -> Self {
        Self(NodeKey::root(0))
    }

    /// `None` if the path is as long as a key hash.
    pub(super) fn child(&self, nibble: u8) -> Option<Self> {
        (self.0.depth() < 2 * Hash::LEN).then(|| Self(self.0.child(0, nibble)))
    }

    /// The nibble that follows this path in a key hash under it.
    pub(super) fn next_nibble(&self, key_hash: &Hash) -> Option<u8> {
        let depth = self.0.depth();
        key_hash.0.get(depth / 2).map(|byte| if depth.is_multiple_of(2) { byte >> 4 } else { byte & 0x0f })
    }

    pub(super) fn contains(&self, key_hash: &Hash) -> bool {
        self.0.leads_to(key_hash)
    }

    /// Whether all key hashes under this path are lower than those under `other`.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        self.0.lowest() < other.0.lowest() && !self.contains(other.0.lowest())
    }

    /// The key of the tree node that the block at `height` would write here.
    pub(super) fn place(&self, height: u64) -> NodeKey {
        self.0.of_version(height)
    }

    pub(super) fn encode(&self, writer: &mut Encoder) {
        writer.u8(self.0.depth() as u8).raw(&self.0.lowest().0[..self.0.depth().div_ceil(2)]);
    }

    pub(super) fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let depth = reader.u8("path")?;
        let mut key = [&[0; 8][..], &[depth]].concat();
        for _ in 0..depth.div_ceil(2) {
            key.push(reader.u8("path")?);
        }
        NodeKey::decode(&key).map_or_else(|| reader.bad("path"), |key| Ok(Self(key)))
    }
}

impl fmt::Display for ChunkPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.depth() {
            0 => f.write_str(ROOT),
            _ => self.0.nibbles().try_for_each(|nibble| write!(f, "{nibble:x}")),
        }
    }
}

impl fmt::Debug for ChunkPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for ChunkPath {
    type Err = InvalidChunkPath;

    fn from_str(text: &str) -> Result<Self, InvalidChunkPath> {
        let descend = |path: Self, digit| match digit {
            b'0'..=b'9' => path.child(digit - b'0'),
            b'a'..=b'f' => path.child(digit - b'a' + 10),
            _ => None,
        };
        match text {
            ROOT => Ok(Self::root()),
            "" => Err(InvalidChunkPath),
            _ => text.bytes().try_fold(Self::root(), descend).ok_or(InvalidChunkPath),
        }
    }
}
