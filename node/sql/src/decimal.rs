//! Exact decimal numbers. In SQLite they are text such as `-12.50`, with the collation [`compare`].

use std::cmp::Ordering;
use std::fmt;

use rusqlite::ToSql;
use rusqlite::types::{Assign, ValueRef};

/// The most digits that a result of arithmetic can have: enough for the product of two DECIMAL columns.
pub(crate) const DIGITS: u32 = 38;
/// Any number with this many digits fits in 64 bits, where arithmetic is several times faster than in 128.
pub(crate) const SHORT_DIGITS: usize = 18;
const LONGEST_TEXT: usize = DIGITS as usize + "-0.".len();

pub(crate) const POWERS_OF_TEN: &[i128] = &{
    let mut powers = [1; DIGITS as usize + 1];
    let mut exponent = 1;
    while exponent < powers.len() {
        powers[exponent] = powers[exponent - 1] * 10;
        exponent += 1;
    }
    powers
};

/// The parts of text such as `-12.50` or `1e3`.
pub(crate) struct NumberText<'a> {
    pub(crate) is_negative: bool,
    pub(crate) whole: &'a [u8],
    pub(crate) fraction: &'a [u8],
    pub(crate) exponent: i32,
}

impl<'a> NumberText<'a> {
    pub(crate) fn split(text: &'a [u8]) -> Option<Self> {
        let leading_digits =
            |text: &'a [u8]| text.split_at(text.iter().take_while(|byte| byte.is_ascii_digit()).count());
        let ([b'-' | b'+', unsigned @ ..] | unsigned) = text;
        let (whole, rest) = leading_digits(unsigned);
        let (fraction, rest) = leading_digits(rest.strip_prefix(b".").unwrap_or(rest));
        if whole.is_empty() && fraction.is_empty() {
            return None;
        }
        let exponent = match rest {
            [] => 0,
            [b'e' | b'E', exponent @ ..] => str::from_utf8(exponent).ok()?.parse().ok()?,
            _ => return None,
        };
        Some(Self { is_negative: text.starts_with(b"-"), whole, fraction, exponent })
    }

    pub(crate) fn scale(&self) -> i64 {
        self.fraction.len() as i64 - i64::from(self.exponent)
    }

    /// All digits in groups from left to right, each as its value and as ten to the power of its length.
    pub(crate) fn groups(&self) -> impl Iterator<Item = (i64, i64)> {
        let groups = self.whole.chunks(SHORT_DIGITS).chain(self.fraction.chunks(SHORT_DIGITS));
        groups.map(|digits| (value_of(digits), POWERS_OF_TEN[digits.len()] as i64))
    }
}

pub(crate) fn value_of(digits: &[u8]) -> i64 {
    assert!(digits.len() <= SHORT_DIGITS);
    digits.iter().fold(0, |value, digit| value * 10 + i64::from(digit - b'0'))
}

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
    #[inline]
    pub(crate) fn new(units: i128, scale: u32) -> Option<Self> {
        let number = Self { units, scale };
        if scale <= DIGITS && number.fits(DIGITS) { Some(number) } else { None }
    }

    /// Parses text such as `-12.50` or `1e3`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        Self::from_bytes(text.as_bytes())
    }

    #[inline]
    pub(crate) fn from_bytes(text: &[u8]) -> Option<Self> {
        Self::from_short_text(text).or_else(|| Self::from_any_text(text))
    }

    /// Reads the usual number in one pass: it has few digits, and no exponent.
    #[inline]
    fn from_short_text(text: &[u8]) -> Option<Self> {
        let unsigned = text.strip_prefix(b"-").unwrap_or(text);
        if unsigned.len() > SHORT_DIGITS || !unsigned.last()?.is_ascii_digit() {
            return None;
        }
        let (mut units, mut scale) = (0_i64, 0);
        for (index, byte) in unsigned.iter().enumerate() {
            match byte {
                b'0'..=b'9' => units = units * 10 + i64::from(byte - b'0'),
                b'.' if scale == 0 => scale = unsigned.len() - index - 1,
                _ => return None,
            }
        }
        let units = if unsigned.len() < text.len() { -units } else { units };
        Some(Self { units: units.into(), scale: scale as u32 })
    }

    fn from_any_text(text: &[u8]) -> Option<Self> {
        let text = NumberText::split(text)?;
        if text.scale() > DIGITS.into() {
            return None;
        }
        let mut units = 0_i128;
        for (value, shift) in text.groups() {
            units = units.checked_mul(shift.into())?.checked_add(value.into())?;
        }
        Self::scaled(if text.is_negative { -units } else { units }, text.scale())
    }

    fn scaled(units: i128, scale: i64) -> Option<Self> {
        match scale {
            0.. => Self::new(units, scale.try_into().ok()?),
            _ => Self::new(units.checked_mul(power(-scale)?)?, 0),
        }
    }

    pub(crate) fn units(self) -> i128 {
        self.units
    }

    pub(crate) fn scale(self) -> u32 {
        self.scale
    }

    /// Whether the number has at most `digits` digits, decimals included.
    #[inline]
    pub(crate) fn fits(self, digits: u32) -> bool {
        self.units.unsigned_abs() < POWERS_OF_TEN[digits.min(DIGITS) as usize].unsigned_abs()
    }

    /// The number without its decimals.
    pub(crate) fn whole(self) -> Option<i64> {
        self.round(0, RoundingMode::TowardsZero)?.units.try_into().ok()
    }

    #[inline]
    pub(crate) fn add(self, other: Self) -> Option<Self> {
        self.combine(other, i128::checked_add)
    }

    #[inline]
    pub(crate) fn subtract(self, other: Self) -> Option<Self> {
        self.combine(other, i128::checked_sub)
    }

    #[inline]
    pub(crate) fn multiply(self, other: Self) -> Option<Self> {
        Self::new(product(self.units, other.units)?, self.scale + other.scale)
    }

    /// Applies an operation on integers to the units of both numbers, at the larger scale.
    #[inline]
    pub(crate) fn combine(self, other: Self, operation: impl Fn(i128, i128) -> Option<i128>) -> Option<Self> {
        let (left, right) = self.aligned(other)?;
        Self::new(operation(left, right)?, self.scale.max(other.scale))
    }

    /// The units of both numbers at the larger scale.
    #[inline]
    pub(crate) fn aligned(self, other: Self) -> Option<(i128, i128)> {
        let scale = self.scale.max(other.scale);
        Some((self.units_at(scale)?, other.units_at(scale)?))
    }

    /// `None` also if `scale` is smaller than the number's.
    #[inline]
    pub(crate) fn units_at(self, scale: u32) -> Option<i128> {
        if scale == self.scale {
            return Some(self.units);
        }
        product(self.units, power(i64::from(scale) - i64::from(self.scale))?)
    }

    /// Compares the values, whatever their scales.
    #[inline]
    pub(crate) fn compare(self, other: Self) -> Ordering {
        match self.aligned(other) {
            Some((left, right)) => left.cmp(&right),
            // The number that overflowed is the farther from zero.
            None if self.scale < other.scale => self.units.cmp(&0),
            None => 0.cmp(&other.units),
        }
    }

    /// The number with exactly `places` decimals. Negative places round to tens, hundreds and so on.
    pub(crate) fn round(self, places: i64, mode: RoundingMode) -> Option<Self> {
        let dropped = i64::from(self.scale).saturating_sub(places);
        if dropped <= 0 {
            let scale = places.try_into().ok()?;
            return Self::new(self.units_at(scale)?, scale);
        }
        let Some(divisor) = power(dropped) else { return Some(Self::default()) };
        let inwards = self.units / divisor;
        let rest = self.units - inwards * divisor;
        let moves_outwards = match mode {
            RoundingMode::HalfAwayFromZero => rest.abs() >= divisor / 2,
            RoundingMode::TowardsZero => false,
            RoundingMode::Down => rest < 0,
            RoundingMode::Up => rest > 0,
        };
        Self::scaled(inwards + i128::from(moves_outwards) * rest.signum(), places)
    }

    /// Writes the text at the end of `buffer`, and returns it.
    #[inline]
    fn print(self, buffer: &mut [u8; LONGEST_TEXT]) -> &[u8] {
        let mut start = buffer.len();
        let mut prepend = |byte| {
            start -= 1;
            buffer[start] = byte;
        };
        let mut rest = self.units.unsigned_abs();
        for _ in 0..self.scale {
            prepend(take_last_digit(&mut rest));
        }
        if self.scale > 0 {
            prepend(b'.');
        }
        prepend(take_last_digit(&mut rest));
        while rest > 0 {
            prepend(take_last_digit(&mut rest));
        }
        if self.units < 0 {
            prepend(b'-');
        }
        &buffer[start..]
    }
}

#[inline]
fn take_last_digit(number: &mut u128) -> u8 {
    let (rest, digit) = match u64::try_from(*number) {
        Ok(short) => (u128::from(short / 10), (short % 10) as u8),
        Err(_) => (*number / 10, (*number % 10) as u8),
    };
    *number = rest;
    b'0' + digit
}

#[inline]
fn product(left: i128, right: i128) -> Option<i128> {
    match (i64::try_from(left), i64::try_from(right)) {
        (Ok(left), Ok(right)) => Some(i128::from(left) * i128::from(right)),
        _ => left.checked_mul(right),
    }
}

#[inline]
fn power(exponent: i64) -> Option<i128> {
    POWERS_OF_TEN.get(usize::try_from(exponent).ok()?).copied()
}

impl From<i64> for ExactNumber {
    fn from(integer: i64) -> Self {
        Self { units: integer.into(), scale: 0 }
    }
}

impl fmt::Display for ExactNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&String::from_utf8_lossy(self.print(&mut [0; LONGEST_TEXT])))
    }
}

/// A function that returns the number itself saves the allocation of its text.
impl ToSql for ExactNumber {
    #[inline]
    fn to_sql(&self, target: Assign<'_>) -> rusqlite::Result<()> {
        ValueRef::Text(self.print(&mut [0; LONGEST_TEXT])).to_sql(target)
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
