//! Verification without doublings, for keys that sign again and again.
//!
//! Those are the validators' keys, whose signatures must hold exactly, as for `verify_strict`. A table takes 215 KiB,
//! so only the committee's first 256 keys get one.

use std::sync::LazyLock;

use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::{EdwardsPoint, Scalar};

use super::equation::Equation;
use super::keys::{Ed25519Key, ed25519_key};
use crate::signature::Signature;

/// 640 KiB, shared by all keys.
static BASE: LazyLock<Multiples<8>> = LazyLock::new(|| Multiples::of(ED25519_BASEPOINT_POINT));

/// An ed25519 key with 215 KiB of its multiples. It accepts the same signatures as
/// [`PublicKey::verify`](crate::PublicKey::verify). Building it costs about as much as ten verifications.
pub struct KeyTable {
    key: Ed25519Key,
    of_minus_a: Multiples<6>,
}

impl KeyTable {
    /// `None` if the bytes are not a point on the curve.
    pub fn new(key: &[u8; 32]) -> Option<Self> {
        let key = ed25519_key(key)?;
        Some(Self { key, of_minus_a: Multiples::of(key.minus_a) })
    }

    pub fn verify(&self, message: &[u8], signature: &Signature) -> bool {
        Equation::new(self.key, message, &signature.0).is_some_and(|Equation { r, k, s, .. }| {
            (BASE.times(&s) + self.of_minus_a.times(&k)).compress().0 == r.0
        })
    }
}

/// One row for each digit of `BITS` bits in a scalar: the point times the digit's weight, times 1 to half the radix.
/// Larger digits are subtracted from the next one.
struct Multiples<const BITS: usize>(Vec<EdwardsPoint>);

impl<const BITS: usize> Multiples<BITS> {
    const RADIX: usize = 1 << BITS;
    const HALF: usize = Self::RADIX / 2;
    /// A reduced scalar has 253 bits, and the last carry needs one more.
    const ROWS: usize = 254_usize.div_ceil(BITS);

    fn of(mut point: EdwardsPoint) -> Self {
        let mut multiples = Vec::with_capacity(Self::ROWS * Self::HALF);
        for _ in 0..Self::ROWS {
            let mut multiple = EdwardsPoint::default();
            for _ in 0..Self::HALF {
                multiple += point;
                multiples.push(multiple);
            }
            point = multiple + multiple;
        }
        Self(multiples)
    }

    /// The digits add up to exactly the scalar, so the result is also right for a point with a torsion component.
    fn times(&self, scalar: &Scalar) -> EdwardsPoint {
        let byte = |index: usize| scalar.as_bytes().get(index).copied().map_or(0, usize::from);
        let mut sum = EdwardsPoint::default();
        let mut carry = 0;
        for (row, bit) in self.0.chunks(Self::HALF).zip((0..).step_by(BITS)) {
            let bits = (byte(bit / 8) | byte(bit / 8 + 1) << 8) >> (bit % 8);
            let digit = bits % Self::RADIX + carry;
            carry = usize::from(digit > Self::HALF);
            match digit % Self::RADIX {
                0 => {}
                digit if carry == 0 => sum += &row[digit - 1],
                digit => sum -= &row[Self::RADIX - digit - 1],
            }
        }
        sum
    }
}

#[cfg(test)]
mod tests {
    use curve25519_dalek::Scalar;
    use curve25519_dalek::constants::{ED25519_BASEPOINT_POINT, EIGHT_TORSION};

    use super::Multiples;

    #[test]
    fn every_digit_and_carry_gives_the_right_multiple() {
        let point = ED25519_BASEPOINT_POINT + EIGHT_TORSION[1];
        let (narrow, wide) = (Multiples::<6>::of(point), Multiples::<8>::of(point));
        let repeated = (0..=255).map(|byte| {
            let mut bytes = [byte; 32];
            bytes[31] &= 0x0f;
            Scalar::from_bytes_mod_order(bytes)
        });
        for scalar in repeated.chain([Scalar::ONE, -Scalar::ONE]) {
            assert_eq!([narrow.times(&scalar), wide.times(&scalar)], [point * scalar; 2], "{scalar:?}");
        }
    }
}
