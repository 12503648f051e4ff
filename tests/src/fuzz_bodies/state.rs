//! Fuzz bodies for records of the authenticated state and for its proofs.

use std::collections::BTreeMap;

use bytes::Bytes;
use ledger::snapshot::{ChunkPath, StateChunk, StateManifest};
use ledger::state::{EMPTY_ROOT, NodeKey, NodeSource, StateError, StateProof, presence, tree};
use ledger_types::{Address, Hash};

use super::has_one_encoding;

/// The state version at which the fuzzed tree node is read.
const VERSION: u64 = 7;

/// Decodes the input as a state proof. Verifying the proof against an unrelated root must fail.
pub fn state_proof(input: &[u8]) -> bool {
    let proof = StateProof::decode(Bytes::copy_from_slice(input)).ok();
    has_one_encoding(input, proof, |proof| {
        for value in [None, Some(&b"value"[..])] {
            assert!(proof.verify(&Hash([0xee; 32]), &Address::ZERO, value).is_err());
        }
        proof.encode()
    })
}

/// Decodes the input as the state manifest of a snapshot. It must not pass for an unrelated root.
pub fn state_manifest(input: &[u8]) -> bool {
    has_one_encoding(input, StateManifest::decode(Bytes::copy_from_slice(input)).ok(), |manifest| {
        assert!(manifest.chunks(&Hash([0xee; 32])).is_err());
        manifest.encode()
    })
}

/// The input is a hash, and then the state chunk at the root that should have this hash.
pub fn state_chunk(input: &[u8]) -> bool {
    let Some((hash, encoded)) = input.split_first_chunk() else { return false };
    let chunk = StateChunk { path: ChunkPath::root(), hash: Hash(*hash), bytes: 0 };
    chunk.verify(&Bytes::copy_from_slice(encoded)).is_ok()
}

pub fn state_node_key(input: &[u8]) -> bool {
    has_one_encoding(input, NodeKey::decode(input), |key| key.encode().to_vec())
}

/// The input is a tree node. The mock store returns it for every key, including the root's key.
pub fn state_node(input: &[u8]) -> bool {
    let source = Everywhere(input);
    let changes =
        BTreeMap::from([(Address([1; 35]), Some(Bytes::from_static(b"value"))), (Address::ZERO, None)]);
    // A child node never matches the hash stored in its parent, so these calls fail early instead of descending
    // forever.
    let _ = tree::prove(&source, VERSION, &Address::ZERO);
    let _ = tree::update(&source, VERSION + 1, &changes);
    match tree::root(&source, VERSION) {
        Ok(root) => {
            assert_eq!(root == EMPTY_ROOT, input == [0], "only the empty tree may have the empty root");
            true
        }
        Err(error) => {
            assert!(matches!(error, StateError::DamagedNode { .. }), "{error}");
            false
        }
    }
}

/// A node source that returns the same tree node for every key.
struct Everywhere<'a>(&'a [u8]);

impl NodeSource for Everywhere<'_> {
    fn record(&self, _: &NodeKey) -> Result<Option<&[u8]>, StateError> {
        Ok(Some(self.0))
    }
}

/// The input is a 43-byte key followed by a presence record.
pub fn presence_record(input: &[u8]) -> bool {
    let (key, record) = input.split_at(input.len().min(presence::KEY_BYTES));
    let parsed = presence::parse_key(key).ok().zip(presence::decode(key, record).ok());
    has_one_encoding(input, parsed, |((address, version), is_present)| {
        [&presence::key(address, *version)[..], &presence::encode(*is_present)].concat()
    })
}
