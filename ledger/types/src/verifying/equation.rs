//! The equation of an ed25519 signature, sB - kA = R, and the two rules by which it holds.
//!
//! - *Exactly*, as for `VerifyingKey::verify_strict`.
//! - *With the cofactor*: both sides may differ by a point of small order. Only this rule gives the same verdict for a
//!   signature alone and in a sum with others ("Taming the many EdDSAs", Chalkias, Garillot and Nikolaenko).
//!
//! Under both, s is reduced, R is canonical, and neither A nor R has small order.

use std::collections::BTreeMap;

use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::CompressedEdwardsY;
use curve25519_dalek::traits::VartimeMultiscalarMul as _;
use curve25519_dalek::{EdwardsPoint, Scalar};

use super::keys::Ed25519Key;
use crate::hash::sha512;

/// The canonical encodings of the eight points of small order. Looking R up here saves the square root that
/// `verify_strict` computes.
pub(super) const SMALL_ORDER: [[u8; 32]; 8] = {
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

pub(crate) struct Equation {
    key: Ed25519Key,
    pub(super) r: CompressedEdwardsY,
    pub(super) k: Scalar,
    pub(super) s: Scalar,
}

impl Equation {
    /// `None` if the signature fails a check that needs no arithmetic on the curve.
    pub(crate) fn new(key: Ed25519Key, message: &[u8], signature: &[u8; 64]) -> Option<Self> {
        let (r, s) = (*signature.first_chunk()?, *signature.last_chunk()?);
        let s = Scalar::from_canonical_bytes(s).into_option()?;
        if key.has_small_order || !may_be_r(r) {
            return None;
        }
        let k = Scalar::from_bytes_mod_order_wide(&sha512(&[&r, &key.bytes, message]));
        Some(Self { key, r: CompressedEdwardsY(r), k, s })
    }

    pub(crate) fn holds_with_cofactor(&self) -> bool {
        self.r.decompress().is_some_and(|r| (self.left_side() - r).is_small_order())
    }

    fn left_side(&self) -> EdwardsPoint {
        EdwardsPoint::vartime_double_scalar_mul_basepoint(&self.k, &self.key.minus_a, &self.s)
    }
}

/// Whether the bytes, if they are a point, are its canonical encoding, and the point does not have small order.
pub(super) fn may_be_r(mut bytes: [u8; 32]) -> bool {
    // The sign of x matters to neither test: where x is 0 and the sign could be wrong, the order is small.
    bytes[31] &= 0x7f;
    let is_y_reduced = bytes[0] < 0xed || bytes[1..31] != [0xff; 30] || bytes[31] < 0x7f;
    is_y_reduced && !SMALL_ORDER.contains(&bytes)
}

/// The index of the first equation that does not hold exactly. All share the one inversion that encoding a point takes.
pub(crate) fn first_unequal(equations: &[Equation]) -> Option<usize> {
    if equations.is_empty() {
        // `compress_batch_alloc` would compute an inversion even for an empty list.
        return None;
    }
    let left_sides: Vec<EdwardsPoint> = equations.iter().map(Equation::left_side).collect();
    let left_sides = EdwardsPoint::compress_batch_alloc(&left_sides);
    left_sides.iter().zip(equations).position(|(left, equation)| left.0 != equation.r.0)
}

/// Whether all equations hold with the cofactor. It tests one weighted sum, in which each key has a single term.
pub(crate) fn hold_together(equations: &[Equation]) -> bool {
    let mut scalars = Vec::with_capacity(2 * equations.len() + 1);
    let mut points = Vec::with_capacity(scalars.capacity());
    let mut of_base = Scalar::ZERO;
    let mut term_of_key = BTreeMap::new();
    for (Equation { key, r, k, s }, weight) in equations.iter().zip(weights(equations)) {
        let Some(r) = r.decompress() else { return false };
        // Negating the point instead of the weight keeps the scalar short.
        scalars.push(weight);
        points.push(-r);
        of_base += weight * s;
        let term = *term_of_key.entry(&key.bytes).or_insert_with(|| {
            scalars.push(Scalar::ZERO);
            points.push(key.minus_a);
            points.len() - 1
        });
        scalars[term] += weight * k;
    }
    scalars.push(of_base);
    points.push(ED25519_BASEPOINT_POINT);
    EdwardsPoint::vartime_multiscalar_mul(scalars, points).is_small_order()
}

/// Weights of 128 bits. They come from a hash of all equations (k covers R, the key and the message), so nobody can
/// choose signatures whose errors cancel: each attempt changes every weight.
fn weights(equations: &[Equation]) -> impl Iterator<Item = Scalar> {
    let parts: Vec<&[u8]> =
        equations.iter().flat_map(|it| [&it.k.as_bytes()[..], &it.s.as_bytes()[..]]).collect();
    let seed = sha512(&[b"dgt-weights", &parts.concat()]);
    (0u64..).flat_map(move |number| {
        let bytes = sha512(&[&seed, &number.to_be_bytes()]);
        let (quarters, _) = bytes.as_chunks();
        [0, 1, 2, 3].map(|quarter| Scalar::from(u128::from_le_bytes(quarters[quarter])))
    })
}
