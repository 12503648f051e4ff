//! Powers, roots and logarithms of quotients. They have as many right digits as a division, so settling finds that
//! `log(2, 8)` is 3. An operation returns `None` if it has no result, or on overflow.

use std::sync::LazyLock;

use num_bigint::{BigInt, Sign};

use super::{KEPT_DIGITS, Quotient, digits_of, ten_to};
use crate::decimal::RoundingMode;

/// The series are summed in fixed point, with this many bits after the point.
const BITS: u32 = 320;
/// As many decimals as those bits hold.
const DECIMALS: i64 = 96;

static ONE: LazyLock<BigInt> = LazyLock::new(|| BigInt::ONE << BITS);
static LN_10: LazyLock<BigInt> = LazyLock::new(|| fixed_ln(&(BigInt::from(10) << BITS)));

impl Quotient {
    pub(crate) fn sqrt(&self) -> Option<Self> {
        if self.is_negative() {
            return None;
        }
        let mut shift = 2 * KEPT_DIGITS - digits_of(&self.units);
        shift += (self.scale + shift).rem_euclid(2);
        Self::new((&self.units * ten_to(shift)).sqrt(), (self.scale + shift) / 2)
    }

    pub(crate) fn exp(&self) -> Option<Self> {
        // e^1000 is out of range, and so is its inverse.
        if self.magnitude() > 3 {
            return if self.is_negative() { Some(Self::default()) } else { None };
        }
        let exponent = to_fixed(&self.units, self.scale);
        let tens = i64::try_from(&exponent / &*LN_10).ok()?;
        from_fixed(&fixed_exp(&(&exponent % &*LN_10)), tens)
    }

    pub(crate) fn ln(&self) -> Option<Self> {
        if self.is_negative() || self.is_zero() {
            return None;
        }
        // Settling the result would not remove an error from 0.
        if self.subtract(&Self::from(1))?.is_zero() {
            return Some(Self::default());
        }
        let mantissa = to_fixed(&self.units, digits_of(&self.units));
        from_fixed(&(fixed_ln(&mantissa) + &*LN_10 * self.magnitude()), 0)
    }

    pub(crate) fn log10(&self) -> Option<Self> {
        self.ln()?.divide(&from_fixed(&LN_10, 0)?)
    }

    pub(crate) fn power(&self, exponent: &Self) -> Option<Self> {
        let whole = exponent.round(0, RoundingMode::TowardsZero);
        if exponent.settled().subtract(&whole)?.is_zero()
            && let Some(whole) = whole.to_exact()
            && let Some(whole) = whole.whole()
        {
            return self.whole_power(whole);
        }
        if self.is_zero() && !exponent.is_negative() {
            return Some(Self::default());
        }
        self.ln()?.multiply(exponent)?.exp()
    }

    fn whole_power(&self, exponent: i64) -> Option<Self> {
        let mut result = Self::from(1);
        let mut factor = if exponent < 0 { result.divide(self)? } else { self.clone() };
        let mut left = exponent.unsigned_abs();
        while left > 0 {
            if left % 2 == 1 {
                result = result.multiply(&factor)?;
            }
            left /= 2;
            if left > 0 {
                factor = factor.multiply(&factor)?;
            }
        }
        Some(result)
    }
}

fn to_fixed(units: &BigInt, scale: i64) -> BigInt {
    if scale < 0 { (units * ten_to(-scale)) << BITS } else { (units << BITS) / ten_to(scale) }
}

/// `number` × 10^`tens`.
fn from_fixed(number: &BigInt, tens: i64) -> Option<Quotient> {
    Quotient::new((number * ten_to(DECIMALS)) >> BITS, DECIMALS - tens)
}

/// For exponents from -3 to 3. Halving the exponent shortens Taylor's series, and squaring undoes that.
fn fixed_exp(exponent: &BigInt) -> BigInt {
    const HALVINGS: u32 = 10;
    let (mut sum, mut term) = (ONE.clone(), ONE.clone());
    let mut index = 0_u32;
    while term.sign() != Sign::NoSign {
        index += 1;
        term = ((&term * exponent) >> (BITS + HALVINGS)) / index;
        sum += &term;
    }
    for _ in 0..HALVINGS {
        sum = (&sum * &sum) >> BITS;
    }
    sum
}

/// For numbers from 0.1 to 10. Floating point gives 47 bits, and each term of the series of ln(1 + x) as many more.
fn fixed_ln(number: &BigInt) -> BigInt {
    const GUESSED_BITS: u32 = 52;
    let unit = (1_u64 << GUESSED_BITS) as f64;
    let leading = i64::try_from(number >> (BITS - GUESSED_BITS)).expect("the number is at most 10");
    let guess = BigInt::from(((leading as f64 / unit).ln() * unit) as i64) << (BITS - GUESSED_BITS);
    let excess = ((number * fixed_exp(&-&guess)) >> BITS) - &*ONE;
    let (mut sum, mut power) = (guess, excess.clone());
    for index in 1..=7_u32 {
        sum += &power / index;
        power = -((&power * &excess) >> BITS);
    }
    sum
}
