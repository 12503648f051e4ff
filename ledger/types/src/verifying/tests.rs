use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::edwards::CompressedEdwardsY;
use curve25519_dalek::{EdwardsPoint, Scalar};
use ed25519_dalek::{Signature, Signer as _, SigningKey, Verifier as _, VerifyingKey};
use proptest::prelude::*;
use ring::signature::{ED25519, UnparsedPublicKey};

use super::equation::{SMALL_ORDER, may_be_r};
use super::{Equation, KeyTable, ed25519_key, first_unequal, hold_together};
use crate::hash::sha512;

fn equation(key: &VerifyingKey, message: &[u8], signature: &Signature) -> Option<Equation> {
    Equation::new(ed25519_key(key.as_bytes()).unwrap(), message, &signature.to_bytes())
}

fn honest(number: u8) -> Equation {
    let key = SigningKey::from_bytes(&[number % 3; 32]);
    equation(&key.verifying_key(), &[number], &key.sign(&[number])).unwrap()
}

/// The verdicts by the exact rule and by that with the cofactor. All ways to reach one of them must agree. Validity must
/// be the same on all processors, so this also asks `ring`, whose arithmetic does not depend on the processor.
fn verdicts(key: &VerifyingKey, message: &[u8], signature: &Signature) -> [bool; 2] {
    let ours = || equation(key, message, signature);
    let strict = key.verify_strict(message, signature).is_ok();
    assert_eq!(ours().is_some_and(|it| first_unequal(&[it]).is_none()), strict, "{key:?} {signature:?}");
    let table = KeyTable::new(key.as_bytes()).unwrap();
    assert_eq!(
        table.verify(message, &crate::Signature(signature.to_bytes())),
        strict,
        "{key:?} {signature:?}"
    );
    let by_ring = UnparsedPublicKey::new(&ED25519, key.as_bytes()).verify(message, &signature.to_bytes());
    assert_eq!(key.verify(message, signature).is_ok(), by_ring.is_ok(), "{key:?} {signature:?}");

    let alone = ours().is_some_and(|it| it.holds_with_cofactor());
    for (before, after) in [(0, 0), (0, 1), (4, 2)] {
        let group =
            |it| (0..before).map(honest).chain([it]).chain((9..9 + after).map(honest)).collect::<Vec<_>>();
        assert_eq!(ours().is_some_and(|it| hold_together(&group(it))), alone, "{key:?} {signature:?}");
    }
    [strict, alone]
}

/// Signs like RFC 8032, but adds the given points to A and R.
fn with_torsion(number: u8, of_a: EdwardsPoint, of_r: EdwardsPoint) -> (VerifyingKey, Signature) {
    let secret = SigningKey::from_bytes(&[number; 32]).to_scalar();
    let nonce = Scalar::from(u64::from(number) + 1);
    let a = (EdwardsPoint::mul_base(&secret) + of_a).compress();
    let r = (EdwardsPoint::mul_base(&nonce) + of_r).compress();
    let k = Scalar::from_bytes_mod_order_wide(&sha512(&[&r.0, &a.0, b"message"]));
    (
        VerifyingKey::from_bytes(&a.0).unwrap(),
        Signature::from_components(r.0, (nonce + k * secret).to_bytes()),
    )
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
            for number in 0..4u8 {
                let mut bytes = [0; 64];
                bytes[..32].copy_from_slice(r);
                assert_eq!(verdicts(&key, &[number], &Signature::from_bytes(&bytes)), [false; 2]);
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
    assert_eq!(verdicts(&key, message, &signature), [false; 2]);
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
        prop_assert_eq!(verdicts(&key.verifying_key(), &message, &signature), [true; 2]);
        let mut bytes = [&key.verifying_key().to_bytes()[..], &signature.to_bytes()].concat();
        bytes[flipped / 8] ^= 1 << (flipped % 8);
        let (key, signature) = bytes.split_at(32);
        if let Ok(key) = VerifyingKey::from_bytes(key.try_into().unwrap()) {
            prop_assert_eq!(verdicts(&key, &message, &Signature::from_slice(signature).unwrap()), [false; 2]);
        }
    }
}

#[test]
fn r_must_be_canonical() {
    assert!(SMALL_ORDER.into_iter().chain(not_canonical()).all(|r| !may_be_r(r)));
    for (low, high) in (0xe0..=0xff).flat_map(|low| [(low, 0x7f), (low, 0xff), (low, 0x7e)]) {
        let mut r = [0xff; 32];
        (r[0], r[31]) = (low, high);
        if let Some(point) = CompressedEdwardsY(r).decompress() {
            assert_eq!(may_be_r(r), point.compress().0 == r && !point.is_small_order(), "{r:?}");
        }
    }
}

/// If a key has a torsion component, scalars that are equal modulo the group order give different multiples. So the
/// exact rule holds for about one in eight of these signatures, and only with the very k of `verify_strict`.
#[test]
fn with_the_cofactor_every_torsion_component_is_accepted_alone_and_in_groups() {
    let mut exact = 0;
    let mut all = Vec::new();
    for (of_a, of_r) in EIGHT_TORSION.into_iter().flat_map(|a| EIGHT_TORSION.map(|r| (a, r))) {
        for number in 0..4 {
            let (key, signature) = with_torsion(number, of_a, of_r);
            let [strict, cofactored] = verdicts(&key, b"message", &signature);
            assert!(cofactored);
            assert_eq!(verdicts(&key, b"another", &signature), [false; 2]);
            exact += usize::from(strict);
            all.extend(equation(&key, b"message", &signature));
        }
    }
    assert!((16..=56).contains(&exact), "{exact}");
    // From 190 terms on, the sum is computed by another algorithm.
    assert!(all.len() > 190 && hold_together(&all));
    all[200].s += Scalar::ONE;
    assert!(!hold_together(&all));
}

#[test]
fn errors_that_cancel_in_a_plain_sum_are_found() {
    for other in 1..9 {
        let mut group: Vec<Equation> = (0..9).map(honest).collect();
        group[0].s += Scalar::ONE;
        group[other].s -= Scalar::ONE;
        assert!(!hold_together(&group), "{other}");
    }
}

#[test]
fn an_unreduced_s_is_rejected() {
    let signing = SigningKey::from_bytes(&[7; 32]);
    let signature = signing.sign(b"message");
    assert_eq!(verdicts(&signing.verifying_key(), b"message", &signature), [true; 2]);
    // Add the group order L to s. The sum is congruent to s, but not reduced.
    let mut bytes = signature.to_bytes();
    let order = (-Scalar::ONE).to_bytes();
    let mut carry = 1u16;
    for (byte, add) in bytes[32..].iter_mut().zip(order) {
        carry += u16::from(*byte) + u16::from(add);
        *byte = carry as u8;
        carry >>= 8;
    }
    assert_eq!(verdicts(&signing.verifying_key(), b"message", &Signature::from_bytes(&bytes)), [false; 2]);
}
