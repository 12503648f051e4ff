//! Exact sums of doubles. They do not depend on the order of the rows, and a large value that leaves a window leaves no
//! error behind. Adding a value takes one addition of integers.

use num_bigint::BigInt;

const COLUMN_BITS: usize = 32;
const MANTISSA_BITS: usize = 53;
/// The smallest double is 2 to this power.
const LOWEST_EXPONENT: i32 = -1074;

/// Written addition that leaves the carries for the end. A column has room for the carries of 2^42 values.
pub(super) struct BinarySum<const COLUMNS: usize> {
    columns: [i128; COLUMNS],
    /// The columns outside this range are 0.
    lowest: usize,
    highest: usize,
}

/// Its unit is the smallest double.
pub(super) type DoubleSum = BinarySum<64>;

impl<const COLUMNS: usize> BinarySum<COLUMNS> {
    pub(super) fn new() -> Self {
        Self { columns: [0; COLUMNS], lowest: COLUMNS, highest: 0 }
    }

    /// Adds `mantissa` × 2^`position` units.
    #[inline]
    fn add(&mut self, mantissa: i64, position: usize) {
        if mantissa == 0 {
            return;
        }
        let column = position / COLUMN_BITS;
        self.columns[column] += i128::from(mantissa) << (position % COLUMN_BITS);
        self.lowest = self.lowest.min(column);
        self.highest = self.highest.max(column);
    }

    /// The sum in units of `column`, below which there must be nothing.
    fn in_units_of(&self, column: usize) -> BigInt {
        assert!(column <= self.lowest);
        let mut sum = BigInt::ZERO;
        for index in (column..=self.highest).rev() {
            sum <<= COLUMN_BITS;
            sum += self.columns[index];
        }
        sum
    }
}

/// A finite double as `mantissa` × 2^`position` times the smallest one.
#[inline]
fn mantissa_and_position(number: f64) -> (i64, usize) {
    const LEADING_BIT: u64 = 1 << (MANTISSA_BITS - 1);
    let bits = number.abs().to_bits();
    let (mantissa, position) = match bits / LEADING_BIT {
        0 => (bits, 0),
        exponent => (LEADING_BIT + bits % LEADING_BIT, exponent - 1),
    };
    (if number < 0.0 { -(mantissa as i64) } else { mantissa as i64 }, position as usize)
}

/// `number` × 2^`exponent`, also where that power alone is no double.
fn shifted(number: f64, exponent: i32) -> f64 {
    number * 2_f64.powi(exponent / 2) * 2_f64.powi(exponent - exponent / 2)
}

impl DoubleSum {
    #[inline]
    pub(super) fn add_double(&mut self, number: f64, weight: i64) {
        let (mantissa, position) = mantissa_and_position(number);
        self.add(mantissa * weight, position);
    }

    /// It is infinite if the sum is too large.
    pub(super) fn nearest_double(&mut self) -> f64 {
        for column in self.lowest..self.highest {
            self.columns[column + 1] += self.columns[column] >> COLUMN_BITS;
            self.columns[column] &= (1 << COLUMN_BITS) - 1;
        }
        let mut column = self.highest;
        let mut leading = self.columns[column];
        while column > self.lowest && leading.unsigned_abs() < 1 << 64 {
            column -= 1;
            leading = (leading << COLUMN_BITS) + self.columns[column];
        }
        // The remaining columns can only decide a tie.
        if (self.lowest..column).any(|lower| self.columns[lower] != 0) {
            leading |= 1;
        }
        shifted(leading as f64, (column * COLUMN_BITS) as i32 + LOWEST_EXPONENT)
    }
}

/// The sums of some doubles and of their squares.
pub(super) struct DoubleMoments {
    sum: DoubleSum,
    /// Its unit is the square of the smallest double.
    squares: BinarySum<130>,
}

impl DoubleMoments {
    pub(super) fn new() -> Self {
        Self { sum: BinarySum::new(), squares: BinarySum::new() }
    }

    pub(super) fn add(&mut self, number: f64, weight: i64) {
        let (mantissa, position) = mantissa_and_position(number);
        self.sum.add(mantissa * weight, position);
        let square = i128::from(mantissa) * i128::from(mantissa);
        let (high, low) = (square >> MANTISSA_BITS, square & ((1 << MANTISSA_BITS) - 1));
        self.squares.add(low as i64 * weight, 2 * position);
        self.squares.add(high as i64 * weight, 2 * position + MANTISSA_BITS);
    }

    /// The sum of the squared distances of the `count` numbers from their mean, divided by `divisor`. It is infinite if
    /// it is too large.
    pub(super) fn variance(&self, count: i64, divisor: i64) -> f64 {
        let column = self.sum.lowest;
        let sum = self.sum.in_units_of(column);
        let spread = self.squares.in_units_of(2 * column) * count - &sum * &sum;
        let dropped = spread.bits().saturating_sub(100);
        let leading = i128::try_from(spread >> dropped).expect("100 bits are left");
        if leading == 0 {
            return 0.0;
        }
        let exponent = dropped as i32 + 2 * ((column * COLUMN_BITS) as i32 + LOWEST_EXPONENT);
        shifted(leading as f64 / (count as f64 * divisor as f64), exponent)
    }
}
