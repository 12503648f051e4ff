//! Traits for signing and verifying, so that the simulator can use a fast substitute. Real signatures are always
//! checked with strict ed25519 verification.

use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, PublicKey, Signature, VoteKey};

/// Signs with this node's vote key. Only the `safety` module holds a signer.
pub trait Signer: Send {
    /// Must be deterministic: the same message always gets the same signature.
    fn sign(&self, message: &[u8]) -> Signature;
}

pub trait Verifier: Send + Sync {
    fn verify(&self, key: &VoteKey, message: &[u8], signature: &Signature) -> bool;
}

#[derive(Debug)]
pub struct Ed25519Signer(PrivateKey);

impl Ed25519Signer {
    /// Returns `None` if the key is not an ed25519 key.
    pub fn new(key: PrivateKey) -> Option<Self> {
        (key.public_key().curve() == Curve::Ed25519).then_some(Self(key))
    }
}

impl Signer for Ed25519Signer {
    fn sign(&self, message: &[u8]) -> Signature {
        self.0.sign(message)
    }
}

/// Uses strict ed25519 verification.
#[derive(Clone, Copy, Debug, Default)]
pub struct Ed25519Verifier;

impl Verifier for Ed25519Verifier {
    fn verify(&self, key: &VoteKey, message: &[u8], signature: &Signature) -> bool {
        PublicKey::Ed25519(key.0).verify(message, signature).is_ok()
    }
}
