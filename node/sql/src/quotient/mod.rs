//! What a division makes of decimals, and all that is computed from it. In SQLite it is text, like a decimal.
//!
//! A quotient is a decimal floating-point number with far more digits than anybody sees. Whatever rounds, compares or shows
//! it first *settles* it: that drops its last digits, and with them the error of an endless fraction. So `10 / 3 * 3` is
//! 10, and an exact half is found to be one.

mod powers;
mod sums;

use std::cmp::Ordering;
use std::fmt::{self, Write};
use std::sync::LazyLock;

use num_bigint::{BigInt, Sign};

use crate::decimal::{self, DIGITS, ExactNumber, NumberText, RoundingMode, SHORT_DIGITS};

pub(crate) use sums::{ExactMoments, QuotientSum};

const KEPT_DIGITS: i64 = 72;
/// More than a decimal has. The digits between these and the kept ones take the errors of long sums and of differences.
const SETTLED_DIGITS: i64 = 40;
/// A sum that is smaller than its terms by this many digits is nothing but their error.
const CANCELLED_DIGITS: i64 = 48;
/// The most digits before the point, and zeros after it, a few more than a DOUBLE has. This bounds the time of each
/// operation.
const MAGNITUDE: i64 = 330;

/// Enough to bring the largest and the smallest number to one scale.
static POWERS_OF_TEN: LazyLock<Vec<BigInt>> = LazyLock::new(|| {
    let powers = std::iter::successors(Some(BigInt::from(1)), |power| Some(power * 10));
    powers.take(2 * (MAGNITUDE + KEPT_DIGITS + 1) as usize).collect()
});

fn ten_to(exponent: i64) -> &'static BigInt {
    &POWERS_OF_TEN[exponent.clamp(0, POWERS_OF_TEN.len() as i64 - 1) as usize]
}

fn digits_of(units: &BigInt) -> i64 {
    POWERS_OF_TEN.partition_point(|power| power.magnitude() <= units.magnitude()) as i64
}

/// A number of units of 10^-`scale`. Operations return `None` on overflow.
#[derive(Clone, Debug, Default)]
pub(crate) struct Quotient {
    units: BigInt,
    scale: i64,
}

impl Quotient {
    fn new(units: BigInt, scale: i64) -> Option<Self> {
        let digits = digits_of(&units);
        match (digits - scale, digits - KEPT_DIGITS) {
            // The digits are too many to be counted.
            _ if digits == POWERS_OF_TEN.len() as i64 => None,
            (magnitude, _) if digits == 0 || magnitude < -MAGNITUDE => Some(Self::default()),
            (magnitude, _) if magnitude > MAGNITUDE => None,
            (_, excess @ 1..) => Some(Self { units: units / ten_to(excess), scale: scale - excess }),
            _ => Some(Self { units, scale }),
        }
    }

    /// Parses text such as `-12.50` or `1e300`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        if text.len() > (MAGNITUDE + KEPT_DIGITS) as usize + "-0.".len() {
            return None;
        }
        let text = NumberText::split(text.as_bytes())?;
        let mut units = BigInt::ZERO;
        for (value, shift) in text.groups() {
            units *= shift;
            units += value;
        }
        Self::new(if text.is_negative { -units } else { units }, text.scale())
    }

    pub(crate) fn is_negative(&self) -> bool {
        self.units.sign() == Sign::Minus
    }

    pub(crate) fn is_zero(&self) -> bool {
        self.units.sign() == Sign::NoSign
    }

    /// The number of digits before the point, or minus that of the zeros after it.
    fn magnitude(&self) -> i64 {
        digits_of(&self.units) - self.scale
    }

    pub(crate) fn add(&self, other: &Self) -> Option<Self> {
        let scale = self.scale.max(other.scale);
        let [left, right] = [self, other].map(|it| &it.units * ten_to(scale - it.scale));
        let sum = &left + right;
        let has_cancelled = digits_of(&sum) + CANCELLED_DIGITS < digits_of(&left);
        if has_cancelled { Some(Self::default()) } else { Self::new(sum, scale) }
    }

    pub(crate) fn subtract(&self, other: &Self) -> Option<Self> {
        self.add(&Self { units: -&other.units, scale: other.scale })
    }

    pub(crate) fn multiply(&self, other: &Self) -> Option<Self> {
        Self::new(&self.units * &other.units, self.scale + other.scale)
    }

    pub(crate) fn divide(&self, other: &Self) -> Option<Self> {
        let shift = KEPT_DIGITS + digits_of(&other.units) - digits_of(&self.units);
        Self::new((&self.units * ten_to(shift)).checked_div(&other.units)?, self.scale + shift - other.scale)
    }

    /// It has the sign of `self`.
    pub(crate) fn remainder(&self, other: &Self) -> Option<Self> {
        let times = self.divide(other)?.round(0, RoundingMode::TowardsZero);
        if times.magnitude() > DIGITS.into() {
            return None;
        }
        self.subtract(&times.multiply(other)?)
    }

    /// The number without its error.
    pub(crate) fn settled(&self) -> Self {
        self.cut(SETTLED_DIGITS - self.magnitude(), RoundingMode::HalfAwayFromZero)
    }

    /// Negative places round to tens, hundreds and so on.
    pub(crate) fn round(&self, places: i64, mode: RoundingMode) -> Self {
        self.settled().cut(places.max(-MAGNITUDE), mode)
    }

    fn cut(&self, places: i64, mode: RoundingMode) -> Self {
        if places >= self.scale {
            return self.clone();
        }
        let step = ten_to(self.scale - places);
        let (inwards, rest) = (&self.units / step, &self.units % step);
        let moves_outwards = match mode {
            RoundingMode::HalfAwayFromZero => rest.magnitude() * 2_u8 >= *step.magnitude(),
            RoundingMode::TowardsZero => false,
            RoundingMode::Down => rest.sign() == Sign::Minus,
            RoundingMode::Up => rest.sign() == Sign::Plus,
        };
        let units = match rest.sign() {
            Sign::Plus if moves_outwards => inwards + 1,
            Sign::Minus if moves_outwards => inwards - 1,
            _ => inwards,
        };
        Self { units, scale: places }
    }

    /// All digits, if a decimal can hold them.
    pub(crate) fn to_exact(&self) -> Option<ExactNumber> {
        ExactNumber::parse(&self.to_string())
    }

    /// The nearest floating-point number.
    pub(crate) fn to_f64(&self) -> f64 {
        self.settled().to_string().parse().unwrap_or(f64::NAN)
    }
}

/// The text of a quotient, by long division in 64 bits, which is several times faster than [`Quotient::divide`]. It is
/// `None` if the numbers are too long for that, or the divisor is zero.
pub(crate) fn short_division(dividend: ExactNumber, divisor: ExactNumber) -> Option<String> {
    let (dividend, divisor) = dividend.aligned(divisor)?;
    let sign = if dividend.signum() * divisor.signum() < 0 { "-" } else { "" };
    let dividend = u64::try_from(dividend.unsigned_abs()).ok()?;
    let divisor = u64::try_from(divisor.unsigned_abs()).ok()?;
    let (whole, mut rest) = (dividend.checked_div(divisor)?, dividend % divisor);
    // Zeros after the point can fill a group.
    let groups = KEPT_DIGITS as usize / SHORT_DIGITS + usize::from(whole == 0);
    let mut text = String::with_capacity((groups + 2) * SHORT_DIGITS);
    write!(text, "{sign}{whole}.").ok()?;
    for _ in 0..groups {
        if rest == 0 {
            break;
        }
        let shifted = u128::from(rest) * decimal::POWERS_OF_TEN[SHORT_DIGITS].unsigned_abs();
        let group = (shifted / u128::from(divisor)) as u64;
        rest = (shifted - u128::from(group) * u128::from(divisor)) as u64;
        write!(text, "{group:0SHORT_DIGITS$}").ok()?;
    }
    text.truncate(text.trim_end_matches('0').trim_end_matches('.').len());
    Some(text)
}

/// The collation of quotients, which orders them as if they were settled.
pub(crate) fn compare(left: &str, right: &str) -> Ordering {
    // Settling changes no short number, and cannot make two equal unless they are very close.
    let are_close = || match (left.parse::<f64>(), right.parse::<f64>()) {
        (Ok(left), Ok(right)) => (left - right).abs() <= left.abs() * 1e-12 + 1e-300 || left.is_infinite(),
        _ => false,
    };
    if left.len().max(right.len()) <= SETTLED_DIGITS as usize || left == right || !are_close() {
        return decimal::compare(left, right);
    }
    let settled =
        |text: &str| Quotient::parse(text).map_or_else(|| text.to_owned(), |it| it.settled().to_string());
    decimal::compare(&settled(left), &settled(right))
}

impl From<i64> for Quotient {
    fn from(integer: i64) -> Self {
        Self { units: integer.into(), scale: 0 }
    }
}

impl From<ExactNumber> for Quotient {
    fn from(number: ExactNumber) -> Self {
        Self { units: number.units().into(), scale: number.scale().into() }
    }
}

/// Without an exponent, and without zeros at the end of the decimals.
impl fmt::Display for Quotient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.scale <= 0 {
            return write!(f, "{}", &self.units * ten_to(-self.scale));
        }
        let scale = self.scale as usize;
        let digits = format!("{:0>1$}", self.units.magnitude().to_string(), scale + 1);
        let (whole, fraction) = digits.split_at(digits.len() - scale);
        let sign = if self.units.sign() == Sign::Minus { "-" } else { "" };
        match fraction.trim_end_matches('0') {
            "" => write!(f, "{sign}{whole}"),
            fraction => write!(f, "{sign}{whole}.{fraction}"),
        }
    }
}
