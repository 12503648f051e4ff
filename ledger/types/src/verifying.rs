//! Fast signature verification that does not change which signatures are valid.
//!
//! There are three optimizations:
//! - Parsed public keys are cached. Parsing computes a square root, which costs a tenth of a verification.
//! - To test whether the signature's point R has small order, its bytes are looked up in a table. `verify_strict`
//!   computes another square root to get the same result.
//! - Comparing R with the result of the verification equation requires a field inversion. Signatures that are verified
//!   together share a single inversion.

use std::sync::{LazyLock, Mutex};

use curve25519_dalek::{EdwardsPoint, Scalar};
use ed25519_dalek::VerifyingKey;

use crate::hash::sha512;

/// The number of parsed keys cached for each curve.
const SLOTS: usize = 4_096;

static ED25519: LazyLock<Parsed<32, Ed25519Key>> = LazyLock::new(Parsed::new);
static SECP256K1: LazyLock<Parsed<33, secp256k1::PublicKey>> = LazyLock::new(Parsed::new);

/// The canonical encodings of the eight points of small order. Non-canonical encodings need no entry: they never
/// equal the R that verification computes.
const SMALL_ORDER: [[u8; 32]; 8] = {
    const ONE: [u8; 32] = {
        let mut bytes = [0; 32];
        bytes[0] = 1;
        bytes
    };
    const MINUS_ONE: [u8; 32] = {
        let mut bytes = [0xff; 32];
        (bytes[0], bytes[31]) = (0xec, 0x7f);
        bytes
    };
    const EIGHTH: [u8; 32] = [
        0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4, 0x89, 0xf2, 0xef, 0x98, 0xf0, 0xd5,
        0xdf, 0xac, 0x05, 0xd3, 0xc6, 0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53, 0xfc, 0x05,
    ];
    const OTHER_EIGHTH: [u8; 32] = [
        0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b, 0x76, 0x0d, 0x10, 0x67, 0x0f, 0x2a,
        0x20, 0x53, 0xfa, 0x2c, 0x39, 0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77, 0x92, 0xac, 0x03, 0x7a,
    ];
    const fn negative(mut bytes: [u8; 32]) -> [u8; 32] {
        bytes[31] |= 0x80;
        bytes
    }
    [
        ONE,
        MINUS_ONE,
        [0; 32],
        negative([0; 32]),
        EIGHTH,
        negative(EIGHTH),
        OTHER_EIGHTH,
        negative(OTHER_EIGHTH),
    ]
};

/// A public key whose bytes are known to encode a point on the curve.
#[derive(Clone, Copy)]
pub(crate) struct Ed25519Key {
    bytes: [u8; 32],
    /// The key's point A, negated, because the verification equation uses -A.
    minus_a: EdwardsPoint,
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

/// A group of ed25519 signatures that are verified together. A signature is valid if and only if
/// `VerifyingKey::verify_strict` accepts it: its verification equation holds, neither the key nor R has small order,
/// and s is reduced.
#[derive(Default)]
pub(crate) struct Strict {
    /// For each signature, the point R that the verification equation expects: sB - kA.
    expected: Vec<EdwardsPoint>,
    /// For each signature: the bytes of its R component, and the index that the caller assigned to the signature.
    claimed: Vec<([u8; 32], usize)>,
}

impl Strict {
    /// Adds a signature. Returns `false` if it fails the checks that precede the verification equation.
    #[must_use]
    pub(crate) fn add(
        &mut self,
        whose: usize,
        key: &Ed25519Key,
        message: &[u8],
        signature: &[u8; 64],
    ) -> bool {
        let (r, s) = signature.split_at(32);
        let [r, s]: [[u8; 32]; 2] =
            [r, s].map(|half| half.try_into().expect("invariant: each half has 32 bytes"));
        let Some(s) = Scalar::from_canonical_bytes(s).into_option() else { return false };
        if SMALL_ORDER.contains(&r) || key.has_small_order {
            return false;
        }
        let k = Scalar::from_bytes_mod_order_wide(&sha512(&[&r, &key.bytes, message]));
        self.expected.push(EdwardsPoint::vartime_double_scalar_mul_basepoint(&k, &key.minus_a, &s));
        self.claimed.push((r, whose));
        true
    }

    pub(crate) fn len(&self) -> usize {
        self.expected.len()
    }

    /// The index of the first signature that fails the verification equation. R is compared byte by byte, so
    /// non-canonical encodings are rejected.
    pub(crate) fn first_bad(&self) -> Option<usize> {
        if self.expected.is_empty() {
            // `compress_batch_alloc` would compute an inversion even for an empty list.
            return None;
        }
        let expected = EdwardsPoint::compress_batch_alloc(&self.expected);
        let mut pairs = expected.iter().zip(&self.claimed);
        pairs.find(|(expected, (r, _))| expected.as_bytes() != r).map(|(_, (_, whose))| *whose)
    }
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
    use curve25519_dalek::edwards::CompressedEdwardsY;
    use curve25519_dalek::traits::IsIdentity as _;
    use curve25519_dalek::{EdwardsPoint, Scalar};
    use ed25519_dalek::{Signature, Signer as _, SigningKey, Verifier as _, VerifyingKey};
    use proptest::prelude::*;
    use ring::signature::{ED25519, UnparsedPublicKey};

    use super::{Ed25519Key, Parsed, SLOTS, SMALL_ORDER, Strict};
    use crate::hash::sha512;

    /// Verifies the signature with this module and with `verify_strict`, asserts that both agree, and returns the
    /// result. Validity must be the same on all processors, so this also checks the equation against `ring`, whose
    /// arithmetic does not depend on the processor.
    fn agreed(key: &VerifyingKey, message: &[u8], signature: &Signature) -> bool {
        let strict = key.verify_strict(message, signature).is_ok();
        let ours = Ed25519Key::parse(key.as_bytes()).unwrap();
        let mut equations = Strict::default();
        let is_good =
            equations.add(0, &ours, message, &signature.to_bytes()) && equations.first_bad().is_none();
        assert_eq!(is_good, strict, "{key:?} {signature:?}");
        let by_ring = UnparsedPublicKey::new(&ED25519, key.as_bytes()).verify(message, &signature.to_bytes());
        assert_eq!(key.verify(message, signature).is_ok(), by_ring.is_ok(), "{key:?} {signature:?}");
        strict
    }

    /// Non-canonical encodings of small-order points: either y is at or above the field's prime, or the sign bit is set
    /// although x is 0.
    fn not_canonical() -> Vec<[u8; 32]> {
        let mut found = Vec::new();
        for (low, sign) in [(0xed, 0x7f), (0xee, 0x7f), (0xed, 0xff), (0xee, 0xff), (0xec, 0xff)] {
            let mut bytes = [0xff; 32];
            (bytes[0], bytes[31]) = (low, sign);
            found.push(bytes);
        }
        let mut one = [0; 32];
        (one[0], one[31]) = (1, 0x80);
        found.push(one);
        found
    }

    #[test]
    fn the_list_of_small_order_points_is_complete() {
        let distinct: std::collections::BTreeSet<_> = SMALL_ORDER.iter().collect();
        assert_eq!(distinct.len(), 8);
        for bytes in SMALL_ORDER {
            assert!(VerifyingKey::from_bytes(&bytes).unwrap().is_weak(), "{bytes:?}");
        }
    }

    #[test]
    fn points_of_small_order_are_rejected_as_key_and_as_r() {
        let honest = SigningKey::from_bytes(&[7; 32]);
        let odd: Vec<[u8; 32]> = SMALL_ORDER.into_iter().chain(not_canonical()).collect();
        for r in &odd {
            for key in odd.iter().chain([&honest.verifying_key().to_bytes()]) {
                let Ok(key) = VerifyingKey::from_bytes(key) else { continue };
                for number in 0..32u8 {
                    let mut bytes = [0; 64];
                    bytes[..32].copy_from_slice(r);
                    assert!(!agreed(&key, &[number], &Signature::from_bytes(&bytes)));
                }
            }
        }
    }

    /// If R is the identity and s = ka, the equation holds even for an honest key. Only the small-order check on R
    /// rejects the signature.
    #[test]
    fn a_signature_whose_r_is_the_identity_is_rejected() {
        let signing = SigningKey::from_bytes(&[7; 32]);
        let r = SMALL_ORDER[0];
        let message = b"message";
        let key = signing.verifying_key();
        let k = Scalar::from_bytes_mod_order_wide(&sha512(&[&r, key.as_bytes(), message]));
        let signature = Signature::from_components(r, (k * signing.to_scalar()).to_bytes());
        key.verify(message, &signature).unwrap();
        assert!(!agreed(&key, message, &signature));
    }

    proptest! {
        #[test]
        fn signatures_are_valid_exactly_if_verify_strict_accepts_them(
            secret in any::<[u8; 32]>(),
            message in proptest::collection::vec(any::<u8>(), 0..80),
            flipped in 0..96usize * 8,
        ) {
            let key = SigningKey::from_bytes(&secret);
            let signature = key.sign(&message);
            prop_assert!(agreed(&key.verifying_key(), &message, &signature));
            let mut bytes = [&key.verifying_key().to_bytes()[..], &signature.to_bytes()].concat();
            bytes[flipped / 8] ^= 1 << (flipped % 8);
            let (key, signature) = bytes.split_at(32);
            if let Ok(key) = VerifyingKey::from_bytes(key.try_into().unwrap()) {
                prop_assert!(!agreed(&key, &message, &Signature::from_slice(signature).unwrap()));
            }
        }
    }

    /// The invalid signature must be identified even though the signatures are verified together, with one shared
    /// inversion.
    #[test]
    fn the_first_invalid_signature_of_many_is_found() {
        let signing: Vec<_> = (0..20u8).map(|number| SigningKey::from_bytes(&[number; 32])).collect();
        let first_bad = |is_bad: &dyn Fn(usize) -> bool| {
            let mut equations = Strict::default();
            for (number, signing) in signing.iter().enumerate() {
                let key = Ed25519Key::parse(signing.verifying_key().as_bytes()).unwrap();
                let mut signature = signing.sign(b"message").to_bytes();
                signature[number] ^= u8::from(is_bad(number));
                assert!(equations.add(7 * number, &key, b"message", &signature));
            }
            equations.first_bad()
        };
        assert_eq!(first_bad(&|_| false), None);
        for bad in 0..signing.len() {
            assert_eq!(first_bad(&|number| number == bad), Some(7 * bad));
            assert_eq!(first_bad(&|number| number >= bad), Some(7 * bad));
        }
    }

    /// If a key has a small-order component, multiplying it by scalars that are equal modulo the group order can give
    /// different points. So the key must be multiplied by exactly the same k as in `verify_strict`.
    #[test]
    fn keys_with_a_small_order_component_are_verified_like_verify_strict() {
        let torsion = CompressedEdwardsY(SMALL_ORDER[4]).decompress().unwrap();
        assert!(!torsion.is_identity() && torsion.is_small_order());
        let mut accepted = 0;
        for number in 0..200u8 {
            let secret = SigningKey::from_bytes(&[number; 32]).to_scalar();
            let a = (EdwardsPoint::mul_base(&secret) + torsion).compress();
            let key = VerifyingKey::from_bytes(a.as_bytes()).unwrap();
            let nonce = Scalar::from(u64::from(number) + 1);
            let r = EdwardsPoint::mul_base(&nonce).compress();
            let k = Scalar::from_bytes_mod_order_wide(&sha512(&[r.as_bytes(), a.as_bytes(), b"message"]));
            let signature = Signature::from_components(r.to_bytes(), (nonce + k * secret).to_bytes());
            accepted += usize::from(agreed(&key, b"message", &signature));
        }
        // A signature verifies only if k is a multiple of 8, which cancels the key's small-order component.
        assert!((5..60).contains(&accepted), "{accepted}");
    }

    #[test]
    fn an_unreduced_s_is_rejected() {
        let signing = SigningKey::from_bytes(&[7; 32]);
        let signature = signing.sign(b"message");
        assert!(agreed(&signing.verifying_key(), b"message", &signature));
        // Add the group order L to s. The sum is congruent to s, but not reduced.
        let mut bytes = signature.to_bytes();
        let order = (-Scalar::ONE).to_bytes();
        let mut carry = 1u16;
        for (byte, add) in bytes[32..].iter_mut().zip(order) {
            carry += u16::from(*byte) + u16::from(add);
            *byte = carry as u8;
            carry >>= 8;
        }
        assert!(!agreed(&signing.verifying_key(), b"message", &Signature::from_bytes(&bytes)));
    }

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
