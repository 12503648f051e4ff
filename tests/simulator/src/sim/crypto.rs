//! Keys and signatures. A few scenarios use real ed25519. The rest use a fast keyed hash of the same size as a
//! signature. The hash key is public, but forgery cannot occur, because simulated validators sign only through the
//! signers they are given.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use consensus::{Ed25519Signer, Ed25519Verifier, Signer, Verifier};
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, PublicKey, Signature, VoteKey};
use serde::{Deserialize, Serialize};

use super::mixing;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Signatures {
    /// A fast keyed hash.
    Simulated,
    /// Strict ed25519.
    Ed25519,
}

impl Signatures {
    /// The vote key with this index; see `Seat::key`.
    pub fn vote_key(self, index: usize) -> VoteKey {
        match self {
            Self::Simulated => VoteKey(mixing::digest(index as u64, b"simulated vote key")),
            Self::Ed25519 => match private_key(index).public_key() {
                PublicKey::Ed25519(key) => VoteKey(key),
                PublicKey::Secp256k1(_) => unreachable!("the key was created as an ed25519 key"),
            },
        }
    }

    pub fn signer(self, index: usize) -> Box<dyn Signer> {
        match self {
            Self::Simulated => Box::new(SimulatedSigner(self.vote_key(index))),
            Self::Ed25519 => Box::new(
                Ed25519Signer::new(private_key(index)).expect("invariant: the key is an ed25519 key"),
            ),
        }
    }

    pub fn verifier(self) -> Arc<dyn Verifier> {
        match self {
            Self::Simulated => Arc::new(SimulatedVerifier),
            Self::Ed25519 => Arc::new(RememberingVerifier::default()),
        }
    }
}

fn private_key(index: usize) -> PrivateKey {
    PrivateKey::from_bytes(Curve::Ed25519, mixing::digest(index as u64, b"ed25519 vote key"))
        .expect("any 32 bytes should be a valid ed25519 private key")
}

#[derive(Clone, Debug)]
struct SimulatedSigner(VoteKey);

impl Signer for SimulatedSigner {
    fn sign(&self, message: &[u8]) -> Signature {
        simulated(&self.0, message)
    }
}

#[derive(Clone, Copy, Debug)]
struct SimulatedVerifier;

impl Verifier for SimulatedVerifier {
    fn verify(&self, key: &VoteKey, message: &[u8], signature: &Signature) -> bool {
        simulated(key, message) == *signature
    }
}

/// Caches valid signatures, so that the simulated nodes do not each verify the same signature again.
#[derive(Debug, Default)]
struct RememberingVerifier(Mutex<BTreeMap<Signature, (VoteKey, Vec<u8>)>>);

impl Verifier for RememberingVerifier {
    fn verify(&self, key: &VoteKey, message: &[u8], signature: &Signature) -> bool {
        let mut known = self.0.lock().expect("the lock should not be poisoned");
        if known.get(signature).is_some_and(|(of, over)| of == key && over == message) {
            return true;
        }
        let is_good = Ed25519Verifier.verify(key, message, signature);
        if is_good {
            known.insert(*signature, (*key, message.to_vec()));
        }
        is_good
    }
}

fn simulated(key: &VoteKey, message: &[u8]) -> Signature {
    Signature(mixing::digest(mixing::hash(0, &key.0), message))
}

/// The messages signed with an honest node's key since the oracle last drained this list, in order.
pub(super) type Signed = Arc<Mutex<Vec<Vec<u8>>>>;

/// A signer that records every message it signs, so that the oracle can check them.
pub(super) struct RecordingSigner {
    pub(super) inner: Box<dyn Signer>,
    pub(super) signed: Signed,
}

impl Signer for RecordingSigner {
    fn sign(&self, message: &[u8]) -> Signature {
        self.signed.lock().expect("the lock should not be poisoned").push(message.to_vec());
        self.inner.sign(message)
    }
}
