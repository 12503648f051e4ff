//! Variance and standard deviation, from exact sums of the values and of their squares.

use rusqlite::Connection;
use rusqlite::types::{Value, ValueRef};

use super::accumulator::{Accumulator, define};
use super::binary_sum::DoubleMoments;
use crate::quotient::ExactMoments;
use crate::select::functions::numbers::values::{as_exact, bounded, finite, quotient, real};
use crate::select::functions::signature::aggregate;
use crate::select::functions::{Computed, Signature};
use crate::select::types::SqlType::{Double, Quotient, Total};

pub(super) const SIGNATURES: &[Signature] = &[
    aggregate("variance", &[Total], Quotient, "_exact_var_samp($1)"),
    aggregate("variance", &[Quotient], Quotient, "_exact_var_samp($1)"),
    aggregate("variance", &[Double], Double, "_double_var_samp($1)"),
    aggregate("var_samp", &[Total], Quotient, "_exact_var_samp($1)"),
    aggregate("var_samp", &[Quotient], Quotient, "_exact_var_samp($1)"),
    aggregate("var_samp", &[Double], Double, "_double_var_samp($1)"),
    aggregate("var_pop", &[Total], Quotient, "_exact_var_pop($1)"),
    aggregate("var_pop", &[Quotient], Quotient, "_exact_var_pop($1)"),
    aggregate("var_pop", &[Double], Double, "_double_var_pop($1)"),
    aggregate("stddev", &[Total], Quotient, "_exact_stddev_samp($1)"),
    aggregate("stddev", &[Quotient], Quotient, "_exact_stddev_samp($1)"),
    aggregate("stddev", &[Double], Double, "_double_stddev_samp($1)"),
    aggregate("stddev_samp", &[Total], Quotient, "_exact_stddev_samp($1)"),
    aggregate("stddev_samp", &[Quotient], Quotient, "_exact_stddev_samp($1)"),
    aggregate("stddev_samp", &[Double], Double, "_double_stddev_samp($1)"),
    aggregate("stddev_pop", &[Total], Quotient, "_exact_stddev_pop($1)"),
    aggregate("stddev_pop", &[Quotient], Quotient, "_exact_stddev_pop($1)"),
    aggregate("stddev_pop", &[Double], Double, "_double_stddev_pop($1)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    for (of_exact_numbers, of_doubles, is_sample, is_root) in [
        ("_exact_var_samp", "_double_var_samp", true, false),
        ("_exact_var_pop", "_double_var_pop", false, false),
        ("_exact_stddev_samp", "_double_stddev_samp", true, true),
        ("_exact_stddev_pop", "_double_stddev_pop", false, true),
    ] {
        define(db, of_exact_numbers, move || Dispersion {
            is_sample,
            is_root,
            moments: ExactMoments::default(),
        })?;
        define(db, of_doubles, move || Dispersion { is_sample, is_root, moments: DoubleMoments::new() })?;
    }
    Ok(())
}

struct Dispersion<M> {
    is_sample: bool,
    is_root: bool,
    moments: M,
}

impl<M> Dispersion<M> {
    /// `None` if the values are too few for a result.
    fn divisor(&self, count: i64) -> Option<i64> {
        let divisor = count - i64::from(self.is_sample);
        if divisor > 0 { Some(divisor) } else { None }
    }
}

impl Accumulator for Dispersion<ExactMoments> {
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        match as_exact(value) {
            Some(number) => self.moments.add_decimal(number, weight),
            None => self.moments.add(&quotient(value)?, weight),
        }
        Ok(())
    }

    fn result(&mut self, count: i64) -> Computed<Value> {
        let Some(divisor) = self.divisor(count) else { return Ok(Value::Null) };
        let variance = bounded(self.moments.variance(count, divisor))?;
        let result = if self.is_root { bounded(variance.sqrt())? } else { variance };
        Ok(result.to_string().into())
    }
}

impl Accumulator for Dispersion<DoubleMoments> {
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        self.moments.add(real(value)?, weight);
        Ok(())
    }

    fn result(&mut self, count: i64) -> Computed<Value> {
        let Some(divisor) = self.divisor(count) else { return Ok(Value::Null) };
        let variance = finite(self.moments.variance(count, divisor))?;
        Ok(Value::Real(if self.is_root { variance.sqrt() } else { variance }))
    }
}
