//! Turns an accumulator into an aggregate of SQLite, which also works in windows and ignores NULL.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use rusqlite::Connection;
use rusqlite::functions::{Aggregate, Context, WindowAggregate};
use rusqlite::types::{Value, ValueRef};

use crate::select::functions::{Computed, FLAGS, attributed};

pub(super) trait Accumulator: Send + UnwindSafe + RefUnwindSafe + 'static {
    /// Reads the further arguments of the first row.
    fn start(&mut self, _: &Context<'_>) -> Computed<()> {
        Ok(())
    }

    /// A weight of 1 adds the value, and -1 removes it, because it leaves the window.
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()>;

    /// `count` is the number of values.
    fn result(&mut self, count: i64) -> Computed<Value>;
}

pub(super) fn define<A: Accumulator>(
    db: &Connection,
    name: &'static str,
    empty: impl Fn() -> A + Send + 'static,
) -> rusqlite::Result<()> {
    define_with_arguments(db, name, 1, empty)
}

pub(super) fn define_with_arguments<A: Accumulator>(
    db: &Connection,
    name: &'static str,
    arguments: i32,
    empty: impl Fn() -> A + Send + 'static,
) -> rusqlite::Result<()> {
    db.create_window_function(name, arguments, FLAGS, Accumulating { name, empty })
}

struct Accumulating<F> {
    name: &'static str,
    empty: F,
}

struct Counted<A> {
    count: i64,
    accumulator: A,
}

impl<A: Accumulator> Counted<A> {
    #[inline]
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        if matches!(value, ValueRef::Null) {
            return Ok(());
        }
        self.count += weight;
        self.accumulator.add(value, weight)
    }
}

impl<A: Accumulator, F: Fn() -> A> Aggregate<Counted<A>, Value> for Accumulating<F> {
    fn init(&self, call: &mut Context<'_>) -> rusqlite::Result<Counted<A>> {
        let mut accumulator = (self.empty)();
        attributed(self.name, accumulator.start(call))?;
        Ok(Counted { count: 0, accumulator })
    }

    #[inline]
    fn step(&self, call: &mut Context<'_>, state: &mut Counted<A>) -> rusqlite::Result<()> {
        attributed(self.name, state.add(call.get_raw(0), 1))
    }

    fn finalize(&self, _: &mut Context<'_>, mut state: Option<Counted<A>>) -> rusqlite::Result<Value> {
        self.value(state.as_mut())
    }
}

impl<A: Accumulator, F: Fn() -> A> WindowAggregate<Counted<A>, Value> for Accumulating<F> {
    fn value(&self, state: Option<&mut Counted<A>>) -> rusqlite::Result<Value> {
        let result = match state {
            Some(state) => state.accumulator.result(state.count),
            None => (self.empty)().result(0),
        };
        attributed(self.name, result)
    }

    fn inverse(&self, call: &mut Context<'_>, state: &mut Counted<A>) -> rusqlite::Result<()> {
        attributed(self.name, state.add(call.get_raw(0), -1))
    }
}

/// SQLite's limit on memory does not cover the values that accumulators keep, so they count against a second allowance
/// of the same size.
pub(super) struct MemoryShare {
    left: Arc<AtomicI64>,
    taken: i64,
}

impl MemoryShare {
    /// An empty share of a new allowance.
    pub(super) fn of(db: &Connection) -> rusqlite::Result<Self> {
        let limit: i64 = db.pragma_query_value(None, "hard_heap_limit", |row| row.get(0))?;
        Ok(Self { left: Arc::new(AtomicI64::new(if limit > 0 { limit } else { i64::MAX })), taken: 0 })
    }

    /// An empty share of the same allowance.
    pub(super) fn another(&self) -> Self {
        Self { left: Arc::clone(&self.left), taken: 0 }
    }

    /// A negative amount gives memory back.
    pub(super) fn take(&mut self, bytes: i64) -> Computed<()> {
        self.taken += bytes;
        if self.left.fetch_sub(bytes, Ordering::Relaxed) < bytes {
            return Err("the query needs more memory than query.memory_mib allows".into());
        }
        Ok(())
    }
}

impl Drop for MemoryShare {
    fn drop(&mut self) {
        self.left.fetch_add(self.taken, Ordering::Relaxed);
    }
}
