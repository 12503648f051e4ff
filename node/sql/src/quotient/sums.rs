//! Sums that never round, so that a value which leaves a window leaves no error behind. A value comes with a weight: 1
//! adds it, and -1 removes it.

use num_bigint::BigInt;

use super::{Quotient, ten_to};
use crate::decimal::{ExactNumber, NumberText, POWERS_OF_TEN, SHORT_DIGITS, value_of};

/// The signs are kept apart, so that their difference can tell a small result from the error of the terms.
#[derive(Clone, Default)]
pub(crate) struct QuotientSum {
    positive: DigitColumns,
    negative: DigitColumns,
}

impl QuotientSum {
    /// Takes the text of a quotient or a decimal.
    pub(crate) fn add(&mut self, text: &[u8], weight: i64) -> Option<()> {
        let text = NumberText::split(text).filter(|text| text.exponent == 0)?;
        let columns = if text.is_negative { &mut self.negative } else { &mut self.positive };
        add_groups(&mut columns.whole, text.whole.rchunks(SHORT_DIGITS).map(value_of), weight);
        let padded = |digits: &[u8]| value_of(digits) * POWERS_OF_TEN[SHORT_DIGITS - digits.len()] as i64;
        add_groups(&mut columns.fraction, text.fraction.chunks(SHORT_DIGITS).map(padded), weight);
        Some(())
    }

    pub(crate) fn total(&self) -> Option<Quotient> {
        self.positive.total()?.subtract(&self.negative.total()?)
    }
}

/// Written addition that leaves the carries for the end. Each column has [`SHORT_DIGITS`] digits, and both lists begin
/// at the point.
#[derive(Clone, Default)]
struct DigitColumns {
    whole: Vec<i128>,
    fraction: Vec<i128>,
}

impl DigitColumns {
    fn total(&self) -> Option<Quotient> {
        let mut units = BigInt::ZERO;
        for column in self.whole.iter().rev().chain(&self.fraction) {
            units *= POWERS_OF_TEN[SHORT_DIGITS] as i64;
            units += *column;
        }
        Quotient::new(units, (self.fraction.len() * SHORT_DIGITS) as i64)
    }
}

fn add_groups(columns: &mut Vec<i128>, groups: impl ExactSizeIterator<Item = i64>, weight: i64) {
    if columns.len() < groups.len() {
        columns.resize(groups.len(), 0);
    }
    for (column, group) in columns.iter_mut().zip(groups) {
        *column += i128::from(group * weight);
    }
}

/// The sums of some numbers and of their squares, in units of 10^-`scale` and of its square.
#[derive(Clone, Default)]
pub(crate) struct ExactMoments {
    scale: u32,
    sum: BigInt,
    squares: BigInt,
    /// The parts of both sums that were added in 128 bits, which is several times faster.
    short_sum: i128,
    short_squares: i128,
}

impl ExactMoments {
    pub(crate) fn add_decimal(&mut self, number: ExactNumber, weight: i64) {
        if let Some(units) = number.units_at(self.scale)
            && let Ok(units) = i64::try_from(units)
            && let weighted = i128::from(units) * i128::from(weight)
            && let Some(squares) = self.short_squares.checked_add(weighted * i128::from(units))
        {
            self.short_sum += weighted;
            self.short_squares = squares;
        } else {
            self.add(&number.into(), weight);
        }
    }

    pub(crate) fn add(&mut self, number: &Quotient, weight: i64) {
        if number.scale > self.scale.into() {
            let shift = ten_to(number.scale - i64::from(self.scale));
            let (sum, squares) = self.sums();
            let (sum, squares) = (sum * shift, squares * shift * shift);
            *self = Self { scale: number.scale as u32, sum, squares, short_sum: 0, short_squares: 0 };
        }
        let units = &number.units * ten_to(i64::from(self.scale) - number.scale);
        let weighted = &units * weight;
        self.squares += &weighted * &units;
        self.sum += &weighted;
    }

    fn sums(&self) -> (BigInt, BigInt) {
        (&self.sum + self.short_sum, &self.squares + self.short_squares)
    }

    /// The sum of the squared distances of the `count` numbers from their mean, divided by `divisor`.
    pub(crate) fn variance(&self, count: i64, divisor: i64) -> Option<Quotient> {
        // Twice the digits by which a sum can cancel, since these are squares.
        const CANCELLED_BITS: u64 = 320;
        let (sum, squares) = self.sums();
        let squares = squares * count;
        let spread = &squares - &sum * &sum;
        if spread.bits() + CANCELLED_BITS < squares.bits() {
            return Some(Quotient::default());
        }
        let divisor = Quotient::from(count).multiply(&divisor.into())?;
        Quotient::new(spread, 2 * i64::from(self.scale))?.divide(&divisor)
    }
}
