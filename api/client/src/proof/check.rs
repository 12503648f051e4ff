//! Verifies proofs according to the specification below, independently of the ledger's code.
//!
//! **State.** A binary Merkle tree that uses SHA-256. A value's key hash is the SHA-256 of its address. The bits of the
//! key hash, most significant first, give the path to the value's leaf. A leaf is SHA-256(`"JMT::LeafNode"` || key hash
//! || SHA-256 of the value), an inner node is SHA-256(`"JMT::IntrnalNode"` || left || right), and an empty subtree is a
//! constant. A subtree with only one leaf is replaced by that leaf. A proof has four parts:
//!
//! 1. a byte that says where the path ends (0: at the address's own leaf; 1: at an empty subtree; 2: at another leaf,
//!    whose key hash and value hash follow),
//! 2. the number of siblings (2 bytes),
//! 3. a bitmap that marks the non-empty siblings,
//! 4. the hashes of the non-empty siblings, lowest level first.
//!
//! **Lists.** RFC 6962 over SHA-256. A leaf is SHA-256(byte 0 || domain || length (4 bytes) || content). An inner node
//! is SHA-256(byte 1 || left || right).

use sha2::{Digest as _, Sha256};
use thiserror::Error;

/// A SHA-256 hash.
pub type Digest = [u8; 32];

/// The hash of an empty subtree.
const EMPTY: Digest = *b"SPARSE_MERKLE_PLACEHOLDER_HASH__";

/// Why a proof does not prove the claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum PathError {
    /// The bytes are not the canonical encoding of a proof.
    #[error("invalid encoding of the proof: {0}")]
    Layout(&'static str),
    #[error("the proof and the response disagree on whether the address has a value")]
    OtherKind,
    #[error("the leaf in the proof is not on the path of the address")]
    OffPath,
    /// The index is out of range, or the path length is wrong for that index.
    #[error("the path does not match the item's index and the length of the list")]
    OtherShape,
    #[error("the proof leads to another root")]
    OtherRoot,
}

fn hash(parts: &[&[u8]]) -> Digest {
    let mut hasher = Sha256::new();
    parts.iter().for_each(|part| hasher.update(part));
    hasher.finalize().into()
}

/// Checks that `address` holds `value` in the state with root hash `root`. If `value` is `None`, checks that the
/// address has no value.
pub fn check_state(
    proof: &[u8],
    root: &Digest,
    address: &[u8],
    value: Option<&[u8]>,
) -> Result<(), PathError> {
    let (end, siblings) = read_state_proof(proof)?;
    let key = hash(&[address]);
    let leaf = |key: &Digest, value: &Digest| hash(&[b"JMT::LeafNode", key, value]);
    let mut node = match (end, value) {
        (End::Present, Some(value)) => leaf(&key, &hash(&[value])),
        (End::Vacant, None) => EMPTY,
        (End::Other(other_key, other_value), None) => {
            let shares_way = (0..siblings.len()).all(|depth| bit(&other_key, depth) == bit(&key, depth));
            if other_key == key || !shares_way {
                return Err(PathError::OffPath);
            }
            leaf(&other_key, &other_value)
        }
        _ => return Err(PathError::OtherKind),
    };
    for (above, sibling) in siblings.iter().enumerate() {
        let depth = siblings.len() - 1 - above;
        let (left, right) = if bit(&key, depth) { (sibling, &node) } else { (&node, sibling) };
        node = hash(&[b"JMT::IntrnalNode", left, right]);
    }
    if node == *root { Ok(()) } else { Err(PathError::OtherRoot) }
}

enum End {
    Present,
    Vacant,
    Other(Digest, Digest),
}

/// The bit of `key` that selects the left or right subtree at `depth`.
fn bit(key: &Digest, depth: usize) -> bool {
    key[depth / 8] >> (7 - depth % 8) & 1 == 1
}

fn read_state_proof(mut bytes: &[u8]) -> Result<(End, Vec<Digest>), PathError> {
    let end = match take::<1>(&mut bytes)? {
        [0] => End::Present,
        [1] => End::Vacant,
        [2] => End::Other(take(&mut bytes)?, take(&mut bytes)?),
        _ => return Err(PathError::Layout("the first byte must be 0, 1 or 2")),
    };
    let count = usize::from(u16::from_be_bytes(take(&mut bytes)?));
    if count > 256 {
        return Err(PathError::Layout("more siblings than a key has bits"));
    }
    let bitmap: Vec<u8> =
        (0..count.div_ceil(8)).map(|_| take::<1>(&mut bytes).map(|[byte]| byte)).collect::<Result<_, _>>()?;
    let is_set = |at: usize| bitmap[at / 8] >> (7 - at % 8) & 1 == 1;
    if (count..8 * bitmap.len()).any(is_set) {
        return Err(PathError::Layout("the bitmap has bits set past the last sibling"));
    }
    let mut siblings = vec![EMPTY; count];
    for (_, sibling) in siblings.iter_mut().enumerate().filter(|(at, _)| is_set(*at)) {
        *sibling = take(&mut bytes)?;
        if *sibling == EMPTY {
            return Err(PathError::Layout("the hash of an empty sibling is included"));
        }
    }
    match bytes.is_empty() {
        true => Ok((end, siblings)),
        false => Err(PathError::Layout("extra bytes at the end")),
    }
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Result<[u8; N], PathError> {
    let (taken, rest) = bytes.split_first_chunk().ok_or(PathError::Layout("unexpected end"))?;
    *bytes = rest;
    Ok(*taken)
}

/// The position of an item in one of a block's lists.
#[derive(Clone, Copy, Debug)]
pub struct Place<'a> {
    /// The list's domain separator, which is hashed into each leaf.
    pub domain: &'a [u8],
    pub index: u64,
    /// The length of the list, according to the block's header.
    pub count: u64,
}

/// Checks that `content` is at `place` in the list whose Merkle root is `root`.
pub fn check_inclusion(
    content: &[u8],
    place: Place<'_>,
    path: &[Digest],
    root: &Digest,
) -> Result<(), PathError> {
    let len = u32::try_from(content.len()).map_err(|_| PathError::OtherShape)?;
    let mut node = hash(&[&[0], place.domain, &len.to_be_bytes(), content]);
    // This follows RFC 9162, section 2.1.3.2. `last` is the index of the last node on the current level.
    let mut index = place.index;
    let mut last = place.count.checked_sub(1).ok_or(PathError::OtherShape)?;
    if index > last {
        return Err(PathError::OtherShape);
    }
    for sibling in path {
        if last == 0 {
            return Err(PathError::OtherShape);
        }
        // If the last node of a level has no sibling, it moves up unchanged.
        while index == last && index.is_multiple_of(2) {
            (index, last) = (index / 2, last / 2);
        }
        let (left, right) = if index % 2 == 1 { (sibling, &node) } else { (&node, sibling) };
        node = hash(&[&[1], left, right]);
        (index, last) = (index / 2, last / 2);
    }
    match (last, node == *root) {
        (0, true) => Ok(()),
        (0, false) => Err(PathError::OtherRoot),
        _ => Err(PathError::OtherShape),
    }
}
