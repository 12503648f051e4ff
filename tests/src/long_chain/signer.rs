//! Creates valid Ed25519 signatures at the cost of one hash each. The nonces are known and reused, which reveals the
//! private key, so use this only for generated test data.

use curve25519_dalek::constants::ED25519_BASEPOINT_POINT as BASE;
use curve25519_dalek::{EdwardsPoint, Scalar};
use ledger_types::hash::sha512;

const TEST_KEY: u64 = 0x7e57;

pub(super) struct CheapSigner {
    pub(super) public_key: [u8; 32],
    /// The first half (R) of a signature, for each of the nonces 1, 2, and so on. Signatures also serve as ids, so
    /// varying the nonce spreads the ids across the store's index.
    commitments: Vec<[u8; 32]>,
}

impl CheapSigner {
    pub(super) fn new(nonces: usize) -> Self {
        let points = std::iter::successors(Some(BASE), |point| Some(point + BASE));
        Self {
            public_key: EdwardsPoint::mul_base(&TEST_KEY.into()).compress().0,
            commitments: points.take(nonces).map(|point| point.compress().0).collect(),
        }
    }

    /// Signs a message. `number` selects the nonce.
    pub(super) fn sign(&self, number: u64, message: &[u8]) -> [u8; 64] {
        let index = number % self.commitments.len() as u64;
        let commitment = &self.commitments[index as usize];
        let challenge = Scalar::from_bytes_mod_order_wide(&sha512(&[commitment, &self.public_key, message]));
        let response = Scalar::from(index + 1) + challenge * Scalar::from(TEST_KEY);
        let mut signature = [0; 64];
        signature[..32].copy_from_slice(commitment);
        signature[32..].copy_from_slice(response.as_bytes());
        signature
    }
}
