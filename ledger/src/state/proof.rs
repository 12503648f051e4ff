//! Merkle proofs of an address's value, or of its absence, under a state root.

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{Address, Hash};
use thiserror::Error;

use super::branch::{Child, Leaf};
use super::error::StateError;
use super::hashing::{self, BITS, EMPTY_ROOT};
use super::key::NodeKey;
use super::node::TreeNode;
use super::source::{NodeSource, load_branch, load_root};

/// What is at the end of an address's path through the tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProofEnd {
    /// The leaf for this address: the address has a value.
    Present,
    /// An empty subtree: the address has no value.
    Vacant,
    /// The path ends at the leaf of another address, so this address has no value. That leaf is the only one in the
    /// subtree where this address would be.
    Other {
        /// SHA-256 of the other address.
        key_hash: Hash,
        /// SHA-256 of the other address's value.
        value_hash: Hash,
    },
}

/// A Merkle proof of an address's value, or of its absence, under a state root.
///
/// Encoding: `end || sibling count (2) || bitmap || hashes`. `end` is one byte: 0 for present, 1 for vacant or 2 for
/// other. A 2 is followed by `key hash (32) || value hash (32)`. The bitmap has one bit per sibling, starting with the
/// lowest level in the most significant bit. A bit is set if the sibling is not empty, and padding bits are zero.
/// `hashes` lists the non-empty siblings. The encoding takes at most 8,291 bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateProof {
    end: ProofEnd,
    /// The sibling hashes along the path, lowest level first.
    siblings: Vec<Hash>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum ProofError {
    /// The proof shows that the address has a value but the caller claims that it has none, or vice versa.
    #[error("the proof and the claim disagree on whether the address has a value")]
    OtherKind,
    /// The leaf in an absence proof is not on the address's path, or is the address's own leaf.
    #[error("the proof's leaf is not where the address would be")]
    OffPath,
    /// The hashes in the proof yield a different state root.
    #[error("the proof yields a different state root: {found}")]
    OtherRoot { found: Hash },
}

impl StateProof {
    pub fn end(&self) -> ProofEnd {
        self.end
    }

    /// The sibling hashes along the path, lowest level first, including empty ones; at most 256.
    pub fn siblings(&self) -> &[Hash] {
        &self.siblings
    }

    /// Verifies that the address has `value` under `root`. A `value` of `None` claims that the address is absent.
    pub fn verify(&self, root: &Hash, address: &Address, value: Option<&[u8]>) -> Result<(), ProofError> {
        let key_hash = hashing::key_hash(address);
        let end = match (self.end, value) {
            (ProofEnd::Present, Some(value)) => hashing::leaf(&key_hash, &hashing::value_hash(value)),
            (ProofEnd::Vacant, None) => EMPTY_ROOT,
            (ProofEnd::Other { key_hash: other, value_hash }, None) => {
                if other == key_hash || hashing::common_bits(&other, &key_hash) < self.siblings.len() {
                    return Err(ProofError::OffPath);
                }
                hashing::leaf(&other, &value_hash)
            }
            _ => return Err(ProofError::OtherKind),
        };
        let levels = (0..self.siblings.len()).rev();
        let found = levels.zip(&self.siblings).fold(end, |below, (depth, sibling)| {
            if hashing::bit(&key_hash, depth) {
                hashing::inner(sibling, &below)
            } else {
                hashing::inner(&below, sibling)
            }
        });
        if found == *root { Ok(()) } else { Err(ProofError::OtherRoot { found }) }
    }

    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        match self.end {
            ProofEnd::Present => _ = writer.u8(0),
            ProofEnd::Vacant => _ = writer.u8(1),
            ProofEnd::Other { key_hash, value_hash } => {
                _ = writer.u8(2).raw(&key_hash.0).raw(&value_hash.0);
            }
        }
        writer.u16(u16::try_from(self.siblings.len()).expect("invariant: at most 256 siblings"));
        for eight in self.siblings.chunks(8) {
            let bits = eight.iter().zip(0..).filter(|(sibling, _)| **sibling != EMPTY_ROOT);
            writer.u8(bits.fold(0, |byte, (_, at)| byte | 0x80 >> at));
        }
        for sibling in self.siblings.iter().filter(|sibling| **sibling != EMPTY_ROOT) {
            writer.raw(&sibling.0);
        }
        writer.finish()
    }

    /// Decodes a proof. Only the canonical encoding is valid.
    pub fn decode(bytes: Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(bytes);
        let end = match reader.u8("proof end")? {
            0 => ProofEnd::Present,
            1 => ProofEnd::Vacant,
            2 => ProofEnd::Other {
                key_hash: Hash(reader.array("other key hash")?),
                value_hash: Hash(reader.array("other value hash")?),
            },
            _ => return reader.bad("proof end"),
        };
        let count = usize::from(reader.u16("sibling count")?);
        if count > BITS {
            return reader.bad("sibling count");
        }
        let bitmap =
            (0..count.div_ceil(8)).map(|_| reader.u8("sibling bitmap")).collect::<Result<Vec<_>, _>>()?;
        let is_set = |at: usize| bitmap[at / 8] & (0x80 >> (at % 8)) != 0;
        if (count..8 * bitmap.len()).any(is_set) {
            return reader.bad("sibling bitmap");
        }
        let mut siblings = vec![EMPTY_ROOT; count];
        for (at, sibling) in siblings.iter_mut().enumerate() {
            if is_set(at) {
                *sibling = Hash(reader.array("sibling")?);
                if *sibling == EMPTY_ROOT {
                    return reader.bad("sibling");
                }
            }
        }
        reader.finish()?;
        Ok(Self { end, siblings })
    }
}

/// Proves an address's value, or its absence, at a version. The proof does not contain the value.
pub fn prove(source: &dyn NodeSource, version: u64, address: &Address) -> Result<StateProof, StateError> {
    let target = hashing::key_hash(address);
    let end_at = |leaf: &Leaf| match leaf.key_hash == target {
        true => ProofEnd::Present,
        false => ProofEnd::Other { key_hash: leaf.key_hash, value_hash: leaf.value_hash },
    };
    let mut branch = match load_root(source, version)? {
        TreeNode::Empty => return Ok(StateProof { end: ProofEnd::Vacant, siblings: Vec::new() }),
        TreeNode::Leaf(leaf) => return Ok(StateProof { end: end_at(&leaf), siblings: Vec::new() }),
        TreeNode::Branch(root) => root,
    };
    let mut siblings = Vec::new();
    let mut depth = 0;
    // The loop terminates, because `load_branch` fails on a branch that exceeds the maximum depth.
    let end = loop {
        match branch.descend(hashing::nibble(&target, depth), &mut siblings) {
            None => break ProofEnd::Vacant,
            Some(Child::Leaf(leaf, _)) => break end_at(&leaf),
            Some(Child::Branch(version, hash)) => {
                depth += 1;
                branch = load_branch(source, &NodeKey::on_way(version, &target, depth), &hash)?;
            }
        }
    };
    siblings.reverse();
    Ok(StateProof { end, siblings })
}
