//! Exact decimal numbers. In SQLite they are text such as `-12.50`, with the collation [`compare`].

use std::cmp::Ordering;
use std::fmt;

/// The most digits that a result of arithmetic can have: enough for the product of two DECIMAL columns.
pub(crate) const DIGITS: u32 = 38;

/// `units` × 10^-`scale`. As in PostgreSQL, each value has its own scale. Operations return `None` on overflow.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ExactNumber {
    units: i128,
    scale: u32,
}

#[derive(Clone, Copy)]
pub(crate) enum RoundingMode {
    HalfAwayFromZero,
    TowardsZero,
    Down,
    Up,
}

impl ExactNumber {
    fn new(units: i128, scale: u32) -> Option<Self> {
        Some(Self { units, scale }).filter(|number| scale <= DIGITS && number.fits(DIGITS))
    }

    /// Parses text such as `-12.50` or `1e3`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (mantissa, exponent) = match text.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, exponent.parse::<i32>().ok()?),
            None => (text, 0),
        };
        let unsigned = mantissa.strip_prefix(['-', '+']).unwrap_or(mantissa);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let append =
            |units: i128, digit: char| units.checked_mul(10)?.checked_add(digit.to_digit(10)?.into());
        let units = whole.chars().chain(fraction.chars()).try_fold(0, append)?;
        if whole.is_empty() && fraction.is_empty() {
            return None;
        }
        let units = if mantissa.starts_with('-') { -units } else { units };
        Self::scaled(units, fraction.len() as i64 - i64::from(exponent))
    }

    fn scaled(units: i128, scale: i64) -> Option<Self> {
        match scale {
            0.. => Self::new(units, scale.try_into().ok()?),
            _ => Self::new(units.checked_mul(power(-scale)?)?, 0),
        }
    }

    /// Whether the number has at most `digits` digits, decimals included.
    pub(crate) fn fits(self, digits: u32) -> bool {
        10u128.checked_pow(digits).is_none_or(|limit| self.units.unsigned_abs() < limit)
    }

    pub(crate) fn whole(self) -> Option<i64> {
        self.round(0, RoundingMode::TowardsZero)?.units.try_into().ok()
    }

    pub(crate) fn add(self, other: Self) -> Option<Self> {
        self.aligned(other, i128::checked_add)
    }

    pub(crate) fn subtract(self, other: Self) -> Option<Self> {
        self.aligned(other, i128::checked_sub)
    }

    pub(crate) fn remainder(self, other: Self) -> Option<Self> {
        self.aligned(other, i128::checked_rem)
    }

    pub(crate) fn multiply(self, other: Self) -> Option<Self> {
        Self::new(self.units.checked_mul(other.units)?, self.scale + other.scale)
    }

    fn aligned(self, other: Self, operation: fn(i128, i128) -> Option<i128>) -> Option<Self> {
        let scale = self.scale.max(other.scale);
        let units = |number: Self| number.units.checked_mul(power((scale - number.scale).into())?);
        Self::new(operation(units(self)?, units(other)?)?, scale)
    }

    /// The number with exactly `places` decimals. Negative places round to tens, hundreds and so on.
    pub(crate) fn round(self, places: i64, mode: RoundingMode) -> Option<Self> {
        let places = places.clamp(-i64::from(DIGITS), DIGITS.into());
        let dropped = i64::from(self.scale) - places;
        if dropped <= 0 {
            return Self::scaled(self.units.checked_mul(power(-dropped)?)?, places);
        }
        let Some(divisor) = power(dropped) else { return Some(Self::default()) };
        let rest = self.units % divisor;
        let moves_outwards = match mode {
            RoundingMode::HalfAwayFromZero => rest.abs() >= divisor / 2,
            RoundingMode::TowardsZero => false,
            RoundingMode::Down => rest < 0,
            RoundingMode::Up => rest > 0,
        };
        Self::scaled(self.units / divisor + i128::from(moves_outwards) * rest.signum(), places)
    }
}

fn power(exponent: i64) -> Option<i128> {
    10i128.checked_pow(exponent.try_into().ok()?)
}

impl From<i64> for ExactNumber {
    fn from(integer: i64) -> Self {
        Self { units: integer.into(), scale: 0 }
    }
}

impl fmt::Display for ExactNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scale = self.scale as usize;
        let digits = format!("{:01$}", self.units.unsigned_abs(), scale + 1);
        let (whole, fraction) = digits.split_at(digits.len() - scale);
        write!(
            f,
            "{}{whole}{}{fraction}",
            if self.units < 0 { "-" } else { "" },
            if scale > 0 { "." } else { "" }
        )
    }
}

/// Orders numbers in the form that [`ExactNumber`] prints, whatever their scales.
pub(crate) fn compare(left: &str, right: &str) -> Ordering {
    fn magnitude(text: &str) -> (usize, &str, &str) {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        (whole.len(), whole, fraction.trim_end_matches('0'))
    }
    match (left.strip_prefix('-'), right.strip_prefix('-')) {
        (None, None) => magnitude(left).cmp(&magnitude(right)),
        (Some(left), Some(right)) => magnitude(right).cmp(&magnitude(left)),
        (Some(_), None) => Ordering::Less,
        (None, Some(_)) => Ordering::Greater,
    }
}
