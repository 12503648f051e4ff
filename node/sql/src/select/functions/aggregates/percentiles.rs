//! Medians and percentiles, which keep all values. A percentile's arguments are the value and the fraction.

use std::cmp::Ordering;
use std::panic::{RefUnwindSafe, UnwindSafe};

use rusqlite::Connection;
use rusqlite::functions::Context;
use rusqlite::types::{Value, ValueRef};

use super::accumulator::{Accumulator, MemoryShare, define, define_with_arguments};
use crate::decimal::{self, ExactNumber};
use crate::select::functions::numbers::values::{bounded, exact, finite, quotient, real, whole};
use crate::select::functions::signature::aggregate;
use crate::select::functions::{Computed, Signature};
use crate::select::types::SqlType::{
    Date, Decimal, Double, Integer, Long, PlainTime, Quotient, Rounded, Time, Total,
};

pub(super) const SIGNATURES: &[Signature] = &[
    aggregate("median", &[Total], Quotient, "_integer_median($1)").extension(),
    aggregate("median", &[Rounded], Quotient, "_decimal_median($1)").extension(),
    aggregate("median", &[Quotient], Quotient, "_quotient_median($1)").extension(),
    aggregate("median", &[Double], Double, "_double_median($1)").extension(),
    aggregate("percentile_cont", &[Double, Double], Double, "_percentile_cont($1, $2)"),
    aggregate("percentile_disc", &[Integer, Double], Integer, "_integer_percentile($1, $2)"),
    aggregate("percentile_disc", &[Long, Double], Long, "_integer_percentile($1, $2)"),
    aggregate("percentile_disc", &[Total, Double], Total, "_integer_percentile($1, $2)"),
    aggregate("percentile_disc", &[Decimal, Double], Decimal, "_decimal_percentile($1, $2)"),
    aggregate("percentile_disc", &[Rounded, Double], Rounded, "_decimal_percentile($1, $2)"),
    aggregate("percentile_disc", &[Quotient, Double], Quotient, "_quotient_percentile($1, $2)"),
    aggregate("percentile_disc", &[Double, Double], Double, "_double_percentile($1, $2)"),
    aggregate("percentile_disc", &[Date, Double], Date, "_time_percentile($1, $2)"),
    aggregate("percentile_disc", &[PlainTime, Double], PlainTime, "_time_percentile($1, $2)"),
    aggregate("percentile_disc", &[Time, Double], Time, "_time_percentile($1, $2)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    let memory = &MemoryShare::of(db)?;
    define_median(db, "_integer_median", memory, exact_median::<i64>)?;
    define_median(db, "_decimal_median", memory, exact_median::<ExactNumber>)?;
    define_median(db, "_quotient_median", memory, exact_median::<QuotientText>)?;
    define_median(db, "_double_median", memory, |values: &[f64], _| {
        let (low, high) = middle(values);
        Ok(low.midpoint(*high).into())
    })?;
    define_percentile(db, "_percentile_cont", memory, interpolated)?;
    define_percentile(db, "_integer_percentile", memory, discrete::<i64>)?;
    define_percentile(db, "_decimal_percentile", memory, discrete::<ExactNumber>)?;
    define_percentile(db, "_quotient_percentile", memory, discrete::<QuotientText>)?;
    define_percentile(db, "_double_percentile", memory, discrete::<f64>)?;
    define_percentile(db, "_time_percentile", memory, discrete::<TimeText>)
}

/// Gives the result for a fraction, from sorted values, of which there is at least one.
type Pick<T> = fn(&[T], f64) -> Computed<Value>;

fn define_median<T: Ranked>(
    db: &Connection,
    name: &'static str,
    memory: &MemoryShare,
    pick: Pick<T>,
) -> rusqlite::Result<()> {
    let memory = memory.another();
    define(db, name, move || SortedValues::new(pick, Some(0.5), &memory))
}

fn define_percentile<T: Ranked>(
    db: &Connection,
    name: &'static str,
    memory: &MemoryShare,
    pick: Pick<T>,
) -> rusqlite::Result<()> {
    let memory = memory.another();
    define_with_arguments(db, name, 2, move || SortedValues::new(pick, None, &memory))
}

fn middle<T>(values: &[T]) -> (&T, &T) {
    (&values[(values.len() - 1) / 2], &values[values.len() / 2])
}

fn exact_median<T: Ranked>(values: &[T], _: f64) -> Computed<Value> {
    let (low, high) = middle(values);
    let (low, high) = (quotient((&low.value()).into())?, quotient((&high.value()).into())?);
    Ok(bounded(bounded(low.add(&high))?.divide(&2.into()))?.to_string().into())
}

fn interpolated(values: &[f64], fraction: f64) -> Computed<Value> {
    let position = fraction * (values.len() - 1) as f64;
    let (low, high) = (values[position.floor() as usize], values[position.ceil() as usize]);
    Ok(finite(low + position.fract() * (high - low))?.into())
}

fn discrete<T: Ranked>(values: &[T], fraction: f64) -> Computed<Value> {
    let rank = (fraction * values.len() as f64).ceil() as usize;
    Ok(values[rank.max(1) - 1].value())
}

struct SortedValues<T> {
    values: Vec<T>,
    /// A group is sorted once. A window asks for a result in each row, and stays sorted from the first.
    is_sorted: bool,
    pick: Pick<T>,
    /// `None` stands for NULL.
    fraction: Option<f64>,
    memory: MemoryShare,
}

impl<T: Ranked> SortedValues<T> {
    fn new(pick: Pick<T>, fraction: Option<f64>, memory: &MemoryShare) -> Self {
        Self { values: Vec::new(), is_sorted: false, pick, fraction, memory: memory.another() }
    }

    fn sort(&mut self) {
        if !self.is_sorted {
            self.values.sort_unstable_by(T::order);
            self.is_sorted = true;
        }
    }

    fn place_after(&self, item: &T) -> usize {
        self.values.partition_point(|other| other.order(item).is_le())
    }
}

impl<T: Ranked> Accumulator for SortedValues<T> {
    fn start(&mut self, call: &Context<'_>) -> Computed<()> {
        if call.len() < 2 || call.get_raw(1) == ValueRef::Null {
            return Ok(());
        }
        let fraction = real(call.get_raw(1))?;
        if !(0.0..=1.0).contains(&fraction) {
            return Err(format!("the fraction of a percentile must be from 0 to 1, not {fraction}").into());
        }
        self.fraction = Some(fraction);
        Ok(())
    }

    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        let item = T::read(value)?;
        self.memory.take(weight * item.bytes() as i64)?;
        if weight < 0 {
            self.sort();
            if let Some(place) = self.place_after(&item).checked_sub(1) {
                self.values.remove(place);
            }
        } else if self.is_sorted {
            self.values.insert(self.place_after(&item), item);
        } else {
            self.values.push(item);
        }
        Ok(())
    }

    fn result(&mut self, _: i64) -> Computed<Value> {
        self.sort();
        match self.fraction {
            Some(fraction) if !self.values.is_empty() => (self.pick)(&self.values, fraction),
            _ => Ok(Value::Null),
        }
    }
}

/// A value in a form that is quick to sort.
trait Ranked: Sized + Send + UnwindSafe + RefUnwindSafe + 'static {
    fn read(value: ValueRef<'_>) -> Computed<Self>;
    fn value(&self) -> Value;
    fn order(&self, other: &Self) -> Ordering;

    fn bytes(&self) -> usize {
        size_of::<Self>()
    }
}

impl Ranked for i64 {
    fn read(value: ValueRef<'_>) -> Computed<Self> {
        whole(value)
    }

    fn value(&self) -> Value {
        Value::Integer(*self)
    }

    fn order(&self, other: &Self) -> Ordering {
        self.cmp(other)
    }
}

impl Ranked for f64 {
    fn read(value: ValueRef<'_>) -> Computed<Self> {
        real(value)
    }

    fn value(&self) -> Value {
        Value::Real(*self)
    }

    fn order(&self, other: &Self) -> Ordering {
        self.total_cmp(other)
    }
}

impl Ranked for ExactNumber {
    fn read(value: ValueRef<'_>) -> Computed<Self> {
        exact(value)
    }

    fn value(&self) -> Value {
        Value::Text(self.to_string())
    }

    fn order(&self, other: &Self) -> Ordering {
        self.compare(*other)
    }
}

struct QuotientText {
    /// It decides most comparisons.
    nearest: f64,
    text: Box<str>,
}

impl Ranked for QuotientText {
    fn read(value: ValueRef<'_>) -> Computed<Self> {
        let text = value.as_str()?;
        Ok(Self { nearest: text.parse()?, text: text.into() })
    }

    fn value(&self) -> Value {
        Value::Text(self.text.to_string())
    }

    fn order(&self, other: &Self) -> Ordering {
        self.nearest.total_cmp(&other.nearest).then_with(|| decimal::compare(&self.text, &other.text))
    }

    fn bytes(&self) -> usize {
        size_of::<Self>() + self.text.len()
    }
}

/// A date or a time.
struct TimeText(Box<str>);

impl Ranked for TimeText {
    fn read(value: ValueRef<'_>) -> Computed<Self> {
        Ok(Self(value.as_str()?.into()))
    }

    fn value(&self) -> Value {
        Value::Text(self.0.to_string())
    }

    /// Without the zone, a time with three decimals is a prefix of the later ones with six.
    fn order(&self, other: &Self) -> Ordering {
        self.0.trim_end_matches('Z').cmp(other.0.trim_end_matches('Z'))
    }

    fn bytes(&self) -> usize {
        size_of::<Self>() + self.0.len()
    }
}
