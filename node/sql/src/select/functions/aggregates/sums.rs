//! Sums and averages. Those of integers and doubles get the unchecked results of SQLite's arithmetic, and check them.

use rusqlite::Connection;
use rusqlite::types::{Value, ValueRef};

use super::accumulator::{Accumulator, define};
use super::binary_sum::DoubleSum;
use crate::decimal::{DIGITS, ExactNumber, RoundingMode};
use crate::quotient::QuotientSum;
use crate::select::functions::numbers::values::{
    bounded, divided, exact, finite, fitting, in_64_bits, real, whole,
};
use crate::select::functions::signature::aggregate;
use crate::select::functions::{Computed, Signature, shown};
use crate::select::types::SqlType::{Bool, Decimal, Double, Integer, Long, Quotient, Rounded, Total};

pub(super) const SIGNATURES: &[Signature] = &[
    aggregate("sum", &[Bool], Long, "_integer_sum($1)").extension(),
    aggregate("sum", &[Integer], Long, "_integer_sum($1)"),
    aggregate("sum", &[Long], Total, "_integer_sum($1)"),
    aggregate("sum", &[Total], Total, "_integer_sum($1)"),
    aggregate("sum", &[Decimal], Decimal, "_decimal_sum($1)"),
    aggregate("sum", &[Rounded], Rounded, "_decimal_sum($1)"),
    aggregate("sum", &[Quotient], Quotient, "_quotient_sum($1)"),
    aggregate("sum", &[Double], Double, "_double_sum($1)"),
    aggregate("avg", &[Bool], Quotient, "_integer_avg($1)").extension(),
    aggregate("avg", &[Total], Quotient, "_integer_avg($1)"),
    aggregate("avg", &[Quotient], Quotient, "_quotient_avg($1)"),
    aggregate("avg", &[Double], Double, "_double_avg($1)"),
    aggregate("total", &[Bool], Quotient, "_integer_total($1)").extension(),
    aggregate("total", &[Total], Quotient, "_integer_total($1)").extension(),
    aggregate("total", &[Quotient], Quotient, "_quotient_total($1)").extension(),
    aggregate("total", &[Double], Double, "_double_total($1)").extension(),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    for (of_integers, of_quotients, of_doubles, kind) in [
        ("_integer_sum", "_quotient_sum", "_double_sum", SumKind::Sum),
        ("_integer_total", "_quotient_total", "_double_total", SumKind::Total),
        ("_integer_avg", "_quotient_avg", "_double_avg", SumKind::Average),
    ] {
        define(db, of_integers, move || Integers { kind, sum: 0 })?;
        define(db, of_quotients, move || Quotients { kind, sum: QuotientSum::default() })?;
        define(db, of_doubles, move || Doubles { kind, sum: DoubleSum::new() })?;
    }
    define(db, "_decimal_sum", || Decimals { sum: ExactNumber::default(), scales: [0; _] })
}

#[derive(Clone, Copy, PartialEq)]
enum SumKind {
    Sum,
    /// Like a sum, but that of no values is 0.
    Total,
    Average,
}

impl SumKind {
    fn is_null(self, count: i64) -> bool {
        count == 0 && self != Self::Total
    }
}

struct Integers {
    kind: SumKind,
    sum: i128,
}

impl Accumulator for Integers {
    #[inline]
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        self.sum += i128::from(whole(value)?) * i128::from(weight);
        Ok(())
    }

    fn result(&mut self, count: i64) -> Computed<Value> {
        Ok(match self.kind {
            kind if kind.is_null(count) => Value::Null,
            SumKind::Sum => in_64_bits(self.sum.try_into().ok())?.into(),
            SumKind::Total => self.sum.to_string().into(),
            SumKind::Average => {
                divided(self.sum.to_string().as_str().into(), ValueRef::Integer(count))?.into()
            }
        })
    }
}

struct Decimals {
    sum: ExactNumber,
    /// How many values have each scale. The sum of a window has the largest scale of the values that are still in it.
    scales: [i64; DIGITS as usize + 1],
}

impl Accumulator for Decimals {
    #[inline]
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        let number = exact(value)?;
        self.sum = fitting(if weight > 0 { self.sum.add(number) } else { self.sum.subtract(number) })?;
        self.scales[number.scale() as usize] += weight;
        Ok(())
    }

    fn result(&mut self, _: i64) -> Computed<Value> {
        let scales = &self.scales[..=self.sum.scale() as usize];
        let Some(scale) = scales.iter().rposition(|count| *count > 0) else { return Ok(Value::Null) };
        self.sum = fitting(self.sum.round(scale as i64, RoundingMode::TowardsZero))?;
        Ok(self.sum.to_string().into())
    }
}

struct Quotients {
    kind: SumKind,
    sum: QuotientSum,
}

impl Accumulator for Quotients {
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        Ok(self
            .sum
            .add(value.as_bytes()?, weight)
            .ok_or_else(|| format!("{} is not a number", shown(value)))?)
    }

    fn result(&mut self, count: i64) -> Computed<Value> {
        if self.kind.is_null(count) {
            return Ok(Value::Null);
        }
        let mut result = bounded(self.sum.total())?;
        if self.kind == SumKind::Average {
            result = bounded(result.divide(&count.into()))?;
        }
        Ok(result.to_string().into())
    }
}

struct Doubles {
    kind: SumKind,
    sum: DoubleSum,
}

impl Accumulator for Doubles {
    #[inline]
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        self.sum.add_double(real(value)?, weight);
        Ok(())
    }

    fn result(&mut self, count: i64) -> Computed<Value> {
        if self.kind.is_null(count) {
            return Ok(Value::Null);
        }
        let sum = finite(self.sum.nearest_double())?;
        Ok(Value::Real(if self.kind == SumKind::Average { sum / count as f64 } else { sum }))
    }
}
