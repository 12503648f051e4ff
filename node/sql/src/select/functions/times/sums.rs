//! `sum` and `avg` of intervals, also in windows.

use rusqlite::Connection;
use rusqlite::functions::{Aggregate, Context, WindowAggregate};
use rusqlite::types::ValueRef;

use super::operators::divide;
use super::{INTERVAL_OVERFLOW, interval};
use crate::interval::SqlInterval;
use crate::select::functions::signature::{Signature, aggregate};
use crate::select::functions::{Computed, FLAGS, attributed};
use crate::select::types::SqlType::{Clock, Interval};

pub(super) const SIGNATURES: &[Signature] = &[
    aggregate("sum", &[Interval], Interval, "_interval_sum($1)"),
    aggregate("sum", &[Clock], Interval, "_interval_sum($1)"),
    aggregate("avg", &[Interval], Interval, "_interval_avg($1)"),
    aggregate("avg", &[Clock], Interval, "_interval_avg($1)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    db.create_window_function("_interval_sum", 1, FLAGS, IntervalAggregate::Sum)?;
    db.create_window_function("_interval_avg", 1, FLAGS, IntervalAggregate::Average)
}

enum IntervalAggregate {
    Sum,
    Average,
}

#[derive(Default)]
struct IntervalSum {
    sum: SqlInterval,
    count: i64,
}

impl IntervalSum {
    /// Adds the argument if `sign` is 1, and takes it away if that is -1.
    fn change(&mut self, call: &Context<'_>, sign: i64) -> Computed<()> {
        if call.get_raw(0) == ValueRef::Null {
            return Ok(());
        }
        let value = interval(call, 0)?;
        let term = if sign > 0 { value } else { value.checked_neg().ok_or(INTERVAL_OVERFLOW)? };
        self.sum = self.sum.checked_add(term).ok_or(INTERVAL_OVERFLOW)?;
        self.count += sign;
        Ok(())
    }
}

impl IntervalAggregate {
    fn name(&self) -> &'static str {
        match self {
            Self::Sum => "sum",
            Self::Average => "avg",
        }
    }
}

impl Aggregate<IntervalSum, Option<String>> for IntervalAggregate {
    fn init(&self, _: &mut Context<'_>) -> rusqlite::Result<IntervalSum> {
        Ok(IntervalSum::default())
    }

    fn step(&self, call: &mut Context<'_>, state: &mut IntervalSum) -> rusqlite::Result<()> {
        attributed(self.name(), state.change(call, 1))
    }

    fn finalize(
        &self,
        _: &mut Context<'_>,
        mut state: Option<IntervalSum>,
    ) -> rusqlite::Result<Option<String>> {
        self.value(state.as_mut())
    }
}

impl WindowAggregate<IntervalSum, Option<String>> for IntervalAggregate {
    fn value(&self, state: Option<&mut IntervalSum>) -> rusqlite::Result<Option<String>> {
        let Some(&mut IntervalSum { sum, count: count @ 1.. }) = state else { return Ok(None) };
        match self {
            Self::Sum => Ok(Some(sum.to_string())),
            Self::Average => attributed(self.name(), divide(sum, count as f64).map(Some)),
        }
    }

    fn inverse(&self, call: &mut Context<'_>, state: &mut IntervalSum) -> rusqlite::Result<()> {
        attributed(self.name(), state.change(call, -1))
    }
}
