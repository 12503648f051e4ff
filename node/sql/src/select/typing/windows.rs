//! The definitions of windows.

use rusqlite::types::Value;

use super::comparison::{Compared, check_comparable};
use super::outputs::sort_term;
use super::term::Term;
use super::{Translator, list};
use crate::select::SqlType::{self, Decimal, Double, Interval, Long, PlainTime, Rounded};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Expression, Frame, SortKey, Window};

/// A window with what it inherits from named ones.
#[derive(Default)]
struct WindowParts<'q> {
    partition: &'q [Expression],
    order: &'q [SortKey],
    frame: Option<&'q Frame>,
}

impl<'q> Translator<'_, 'q> {
    /// The SQL between the parentheses of `OVER`. `has_filter` is about the function.
    pub(super) fn window(&mut self, window: &'q Window, has_filter: bool) -> Checked<String> {
        let WindowParts { partition, order, frame } = inherited(window, self.scope().windows)?;
        if window.base.is_some() {
            self.spend(self.scopes[self.level()].windows.len())?;
        }
        let mut sql = String::new();
        if !partition.is_empty() {
            let keys = self.expressions(partition)?;
            keys.iter().try_for_each(|key| check_comparable(key.kind, Compared::ForEquality))?;
            sql += &format!("PARTITION BY {} ", list(keys.iter().map(Term::collated)));
        }
        let mut keys = order.iter().map(|key| self.expression(&key.value)).collect::<Checked<Vec<Term>>>()?;
        let frame = match frame {
            Some(frame) => self.frame(frame, &mut keys, has_filter)?,
            None => String::new(),
        };
        if !keys.is_empty() {
            let terms = keys.iter().zip(order).map(|(term, key)| sort_term(term, &term.collated(), key));
            sql += &format!("ORDER BY {} ", list(terms.collect::<Checked<Vec<String>>>()?));
        }
        Ok(sql + &frame)
    }

    fn frame(&mut self, frame: &'q Frame, keys: &mut [Term], has_filter: bool) -> Checked<String> {
        let mut distances = Vec::new();
        for distance in frame.bounds.iter().filter_map(|bound| bound.distance.as_ref()) {
            distances.push(self.expression(distance)?);
        }
        let distances = match keys {
            _ if distances.is_empty() => distances,
            _ if frame.unit != "RANGE" => distances
                .into_iter()
                .map(|term| self.require(term, Long, frame.unit))
                .collect::<Checked<_>>()?,
            [key] => self.range_distances(key, distances)?,
            _ => return Err(invalid("a RANGE with a distance needs a window that is ordered by one value")),
        };
        let mut distances = distances.iter();
        let mut bounds = Vec::new();
        for bound in &frame.bounds {
            let distance = if bound.distance.is_some() { distances.next() } else { None };
            bounds.push(match distance.map(Term::value) {
                None => bound.words.to_owned(),
                Some(Some(Value::Integer(number @ 0..))) => format!("{number} {}", bound.words),
                Some(Some(Value::Real(number @ 0.0..))) => format!("{number:e} {}", bound.words),
                _ => return Err(invalid("a distance in a window must be a constant that is not negative")),
            });
        }
        // SQLite 3.55 skips the rows before the first frame by counting those that pass the filter, and so skips rows in
        // the frame. An exclusion makes it read each frame afresh.
        let skips_rows = has_filter && frame.unit == "ROWS" && frame.bounds[0].words == "FOLLOWING";
        let exclusion =
            if skips_rows && frame.exclusion.is_empty() { "EXCLUDE NO OTHERS" } else { frame.exclusion };
        Ok(format!("{} BETWEEN {} {exclusion}", frame.unit, bounds.join(" AND ")))
    }

    /// SQLite measures distances only between its own numbers, so decimals and times are counted in millionths.
    fn range_distances(&self, key: &mut Term, distances: Vec<Term>) -> Checked<Vec<Term>> {
        let (distance_type, measure): (SqlType, &str) = match key.kind {
            kind if kind.is_whole() => (kind.max(Long), "$1"),
            Double => (Double, "$1"),
            Decimal | Rounded => {
                *key = self.apply("_millionths($1)", key, Long)?;
                (Rounded, "_millionths($1)")
            }
            kind if kind.is_time() => {
                *key = self.apply("_micros($1)", &self.convert(key.clone(), kind.max(PlainTime))?, Long)?;
                (Interval, "_interval_micros($1)")
            }
            kind => {
                return Err(invalid(format!(
                    "a RANGE with a distance cannot be ordered by this {kind}; round or cast it, or use ROWS"
                )));
            }
        };
        let measured = |distance: Term| {
            let distance = self.require(distance, distance_type, "a distance in this RANGE")?;
            self.apply(measure, &distance, Long)
        };
        distances.into_iter().map(measured).collect()
    }
}

/// A window can continue one that is defined before it.
fn inherited<'q>(mut window: &'q Window, mut named: &'q [(String, Window)]) -> Checked<WindowParts<'q>> {
    let mut parts = WindowParts::default();
    loop {
        let is_changed = (!window.order.is_empty() && !parts.order.is_empty())
            || (window.frame.is_some() && (parts.frame.is_some() || !parts.order.is_empty()))
            || (window.base.is_some() && !window.partition.is_empty());
        if is_changed {
            return Err(invalid("a window can only add an order or a frame to the window that it names"));
        }
        parts.partition = &window.partition;
        if parts.order.is_empty() {
            parts.order = &window.order;
        }
        parts.frame = parts.frame.or(window.frame.as_ref());
        let Some(base) = &window.base else { return Ok(parts) };
        let Some(index) = named.iter().rposition(|(name, _)| name.eq_ignore_ascii_case(base)) else {
            return Err(invalid(format!("no such window: {base}")));
        };
        (window, named) = (&named[index].1, &named[..index]);
    }
}
