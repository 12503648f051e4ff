//! Keys of tree nodes.

use std::fmt;
use std::ops::Deref;

use ledger_types::Hash;

use super::hashing::{self, NIBBLES};

/// The key of a tree node: the version that wrote it, and its path from the root in nibbles.
///
/// The encoding is `version (8, big-endian) || nibble count (1) || path`, 9 to 41 bytes. The path packs two nibbles
/// into each byte, high nibble first, and is padded with a zero nibble if its length is odd. Encoded keys sort in the
/// same order as [`NodeKey`]s. The version comes first, so a block's nodes are stored after those of all earlier
/// blocks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeKey {
    version: u64,
    depth: u8,
    /// The path, packed two nibbles per byte with the high nibble first, and padded with zeros.
    path: Hash,
}

/// An encoded [`NodeKey`].
#[derive(Clone, Copy)]
pub struct StoredKey {
    bytes: [u8; 9 + Hash::LEN],
    len: usize,
}

impl Deref for StoredKey {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

impl NodeKey {
    pub fn root(version: u64) -> Self {
        Self { version, depth: 0, path: Hash::ZERO }
    }

    /// The key of the tree node that was written in `version`, at `depth` on the path to `key_hash`. `depth` is at most
    /// 64 nibbles.
    pub(crate) fn on_way(version: u64, key_hash: &Hash, depth: usize) -> Self {
        let mut path = Hash::ZERO;
        let bytes = depth.div_ceil(2);
        path.0[..bytes].copy_from_slice(&key_hash.0[..bytes]);
        if !depth.is_multiple_of(2) {
            path.0[bytes - 1] &= 0xf0;
        }
        Self { version, depth: u8::try_from(depth).expect("invariant: at most 64 nibbles"), path }
    }

    /// The key of this node's child at `nibble`, where `version` is the version that wrote the child.
    pub(crate) fn child(&self, version: u64, nibble: u8) -> Self {
        let mut path = self.path;
        path.0[self.depth() / 2] |= if self.depth.is_multiple_of(2) { nibble << 4 } else { nibble };
        Self { version, depth: self.depth + 1, path }
    }

    /// The key of the tree node at the same position in another version.
    pub(crate) fn of_version(&self, version: u64) -> Self {
        Self { version, ..*self }
    }

    /// The height of the block that wrote this tree node.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// The length of the path from the root to this node, in nibbles. At most 64.
    pub(crate) fn depth(&self) -> usize {
        usize::from(self.depth)
    }

    /// Whether this tree node is on the path from the root to `key_hash`.
    pub(crate) fn leads_to(&self, key_hash: &Hash) -> bool {
        *self == Self::on_way(self.version, key_hash, self.depth())
    }

    /// The path from the root, padded with zeros: the lowest key hash under this node.
    pub(crate) fn lowest(&self) -> &Hash {
        &self.path
    }

    /// The path from the root. Each nibble is below 16.
    pub(crate) fn nibbles(&self) -> impl Iterator<Item = u8> {
        (0..self.depth()).map(|at| hashing::nibble(&self.path, at))
    }

    pub fn encode(&self) -> StoredKey {
        let mut bytes = [0; 9 + Hash::LEN];
        bytes[..8].copy_from_slice(&self.version.to_be_bytes());
        bytes[8] = self.depth;
        bytes[9..].copy_from_slice(&self.path.0);
        StoredKey { bytes, len: 9 + self.depth().div_ceil(2) }
    }

    /// Decodes a key; `None` if the encoding is invalid.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (version, rest) = bytes.split_first_chunk::<8>()?;
        let (depth, packed) = rest.split_first()?;
        let nibbles = usize::from(*depth);
        if nibbles > NIBBLES || packed.len() != nibbles.div_ceil(2) {
            return None;
        }
        let mut path = Hash::ZERO;
        path.0[..packed.len()].copy_from_slice(packed);
        let key = Self { version: u64::from_be_bytes(*version), depth: *depth, path };
        key.leads_to(&path).then_some(key)
    }
}

impl fmt::Display for NodeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/", self.version)?;
        self.nibbles().try_for_each(|nibble| write!(f, "{nibble:x}"))
    }
}

impl fmt::Debug for NodeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "NodeKey({self})")
    }
}
