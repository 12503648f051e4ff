//! A cache of parsed public keys. Parsing computes a square root, which costs a tenth of a verification.

use std::sync::{LazyLock, Mutex};

use curve25519_dalek::EdwardsPoint;
use ed25519_dalek::VerifyingKey;

/// The number of parsed keys cached for each curve.
const SLOTS: usize = 4_096;

static ED25519: LazyLock<Parsed<32, Ed25519Key>> = LazyLock::new(Parsed::new);
static SECP256K1: LazyLock<Parsed<33, secp256k1::PublicKey>> = LazyLock::new(Parsed::new);

/// A public key whose bytes are known to encode a point on the curve.
#[derive(Clone, Copy)]
pub(crate) struct Ed25519Key {
    pub(super) bytes: [u8; 32],
    /// The key's point A, negated, because the verification equation uses -A.
    pub(super) minus_a: EdwardsPoint,
    pub(crate) has_small_order: bool,
}

impl Ed25519Key {
    fn parse(bytes: &[u8; 32]) -> Option<Self> {
        let key = VerifyingKey::from_bytes(bytes).ok()?;
        Some(Self { bytes: *bytes, minus_a: -key.to_edwards(), has_small_order: key.is_weak() })
    }

    pub(crate) fn has_prime_order(&self) -> bool {
        !self.has_small_order && self.minus_a.is_torsion_free()
    }
}

/// Parses a public key, or takes it from the cache.
pub(crate) fn ed25519_key(bytes: &[u8; 32]) -> Option<Ed25519Key> {
    ED25519.get(bytes, Ed25519Key::parse)
}

/// Parses a compressed public key, or takes it from the cache.
pub(crate) fn secp256k1_key(bytes: &[u8; 33]) -> Option<secp256k1::PublicKey> {
    SECP256K1.get(bytes, |bytes| secp256k1::PublicKey::from_byte_array_compressed(*bytes).ok())
}

/// A cache of parsed keys. Two bytes of a key select its slot, and a new key evicts the one in that slot, so memory is
/// bounded. The worst an attacker can do by targeting a slot is to force the evicted keys to be parsed again.
struct Parsed<const N: usize, K>(Vec<CachedKey<N, K>>);

type CachedKey<const N: usize, K> = Mutex<Option<([u8; N], K)>>;

impl<const N: usize, K: Copy> Parsed<N, K> {
    fn new() -> Self {
        Self((0..SLOTS).map(|_| Mutex::default()).collect())
    }

    fn get(&self, bytes: &[u8; N], parse: impl FnOnce(&[u8; N]) -> Option<K>) -> Option<K> {
        // The slot index uses neither the first byte, which hardly varies in a compressed point, nor the last, which
        // holds a sign bit.
        let slot = &self.0[usize::from(u16::from_be_bytes([bytes[1], bytes[2]])) % SLOTS];
        // If the slot is locked, parse the key instead of waiting.
        if let Ok(held) = slot.try_lock()
            && let Some((of, key)) = &*held
            && of == bytes
        {
            return Some(*key);
        }
        let key = parse(bytes)?;
        if let Ok(mut held) = slot.try_lock() {
            *held = Some((*bytes, key));
        }
        Some(key)
    }
}

#[cfg(test)]
mod tests {
    use super::{Parsed, SLOTS};

    #[test]
    fn a_key_is_parsed_once_until_another_takes_its_slot() {
        let parsed = Parsed::<4, u32>::new();
        let get = |bytes: [u8; 4], is_parsed: bool| {
            let mut parses = 0;
            let key = parsed.get(&bytes, |bytes| {
                parses += 1;
                Some(u32::from_be_bytes(*bytes))
            });
            assert_eq!((key, parses == 1), (Some(u32::from_be_bytes(bytes)), is_parsed));
        };
        get([1, 0, 0, 1], true);
        get([1, 0, 0, 1], false);
        get([1, 0, 1, 1], true);
        get([1, 0, 0, 1], false);
        get([2, 0, 0, 1], true);
        get([1, 0, 0, 1], true);
        assert_eq!(parsed.get(&[9; 4], |_| None), None, "an invalid key must not be cached");
        assert_eq!(parsed.0.len(), SLOTS);
    }
}
