//! Calls of aggregates and of window functions.

use super::comparison::{Compared, check_comparable};
use super::outputs::sort_term;
use super::overloads::{filled, result_type};
use super::scope::Clause;
use super::term::{Form, Term};
use super::{Translator, list};
use crate::select::SqlType::{Json, Long, Text};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::Call;
use crate::select::{Signature, SignatureKind};

/// These check for overflow as they add.
const SUMS: [&str; 3] = ["sum", "avg", "total"];

impl<'q> Translator<'_, 'q> {
    /// `rows` are the function's rows in the table. `lag` and `lead` have none.
    pub(super) fn aggregate_call(&mut self, call: &'q Call, rows: &[&'static Signature]) -> Checked<Term> {
        let name = &call.name;
        let is_aggregate = rows.iter().any(|row| row.kind == SignatureKind::Aggregate);
        let clause = self.scope().clause;
        let Some(window) = &call.window else {
            if !is_aggregate {
                return Err(invalid(format!("{name} needs a window, as in {name}(...) OVER (ORDER BY ...)")));
            }
            return self.over_group(call, rows);
        };
        if clause != Clause::Output {
            return Err(invalid(format!(
                "the window function {name} cannot be used in {clause}; compute it in a subquery"
            )));
        }
        if call.is_distinct || !call.order.is_empty() {
            return Err(invalid(format!(
                "{name} cannot have DISTINCT or ORDER BY inside when it has a window"
            )));
        }
        self.within(Clause::Window, |this| {
            let over = format!(" OVER ({})", this.window(window, call.filter.is_some())?);
            if rows.is_empty() { this.neighbour(call, &over) } else { this.accumulated(call, rows, &over) }
        })
    }

    fn over_group(&mut self, call: &'q Call, rows: &[&'static Signature]) -> Checked<Term> {
        let (name, clause) = (&call.name, self.scope().clause);
        if !clause.sees_groups() {
            let hint = if clause == Clause::Where { "use HAVING" } else { "compute it in a subquery" };
            return Err(invalid(format!("the aggregate {name} cannot be used in {clause}; {hint}")));
        }
        let first_use = self.uses.len();
        let term = self.within(Clause::Aggregate, |this| this.accumulated(call, rows, ""))?;
        let (uses, level) = (&self.uses[first_use..], self.level());
        // It would be an aggregate of the outer query.
        if !uses.is_empty() && uses.iter().all(|used| used.level < level) {
            return Err(invalid(format!(
                "the aggregate {name} has only columns of an outer query; move it there"
            )));
        }
        self.forget_uses(first_use);
        self.scope().has_aggregate = true;
        Ok(term)
    }

    /// `over` is the SQL of the window, or nothing.
    fn accumulated(&mut self, call: &'q Call, rows: &[&'static Signature], over: &str) -> Checked<Term> {
        let arguments = self.expressions(&call.arguments)?;
        if let [Term { form: Form::Scaled(product), .. }] = &arguments[..]
            && SUMS.contains(&call.name.as_str())
            && !call.is_distinct
        {
            let [whole, factor] = product.as_ref().clone();
            let sum = self.aggregate(call, rows, &[whole], over)?;
            return self.operator("*", vec![sum, factor]);
        }
        self.aggregate(call, rows, &arguments, over)
    }

    fn aggregate(
        &mut self,
        call: &'q Call,
        rows: &[&'static Signature],
        given: &[Term],
        over: &str,
    ) -> Checked<Term> {
        let name = call.name.as_str();
        let mut order = Vec::new();
        for key in &call.order {
            let term = self.expression(&key.value)?;
            if call.is_distinct && given.iter().all(|argument| argument.sql != term.sql) {
                return Err(invalid(format!("with DISTINCT, {name} can be ordered only by its argument")));
            }
            order.push(sort_term(&term, &term.collated(), key)?);
        }
        let filter = match &call.filter {
            Some(condition) => format!(" FILTER (WHERE {})", self.condition(condition, "FILTER")?.sql),
            None => String::new(),
        };
        let (row, arguments) = self.choose(rows, given.to_vec())?;
        // When a row leaves a window, SQLite removes the wrong part of a text that has different separators.
        if let [_, separator] = &arguments[..]
            && row.result == Text
            && !over.is_empty()
            && !separator.is_constant()
        {
            return Err(invalid(format!(
                "with a window, the separator of {name} must be a literal or a parameter"
            )));
        }
        let mut values: Vec<String> = arguments.iter().map(|argument| argument.sql.clone()).collect();
        if SUMS.contains(&name) {
            values[0] = arguments[0].unchecked().to_owned();
        }
        if matches!(name, "min" | "max") {
            check_comparable(arguments[0].kind, Compared::ForOrder)?;
            values[0] = arguments[0].collated();
        }
        if call.is_distinct {
            check_comparable(given[0].kind, Compared::ForEquality)?;
            values[0] = format!("DISTINCT {}", arguments[0].collated());
            // PostgreSQL finds the distinct values by sorting them, and lists show that order.
            if order.is_empty() && matches!(row.result, Text | Json) {
                order.push(format!("{} NULLS LAST", given[0].collated()));
            }
        }
        let order = if order.is_empty() { String::new() } else { format!(" ORDER BY {}", list(order)) };
        let sql = match &arguments[..] {
            // SQLite allows DISTINCT only with one argument.
            [_, separator] if call.is_distinct && row.result == Text && separator.is_constant() => {
                format!("_join(json_group_array({}{order}){filter}, {})", values[0], separator.sql)
            }
            _ => {
                let sql = filled(row, &values.iter().map(String::as_str).collect::<Vec<&str>>());
                format!("({}{order}){filter}{over})", sql.strip_suffix(')').unwrap_or(&sql))
            }
        };
        Ok(Term::derived(sql, result_type(row, &arguments), &arguments))
    }

    /// `lag` or `lead`, whose default is an alternative to its value.
    fn neighbour(&mut self, call: &'q Call, over: &str) -> Checked<Term> {
        let name = call.name.as_str();
        let mut arguments = self.expressions(&call.arguments)?;
        if !(1..=3).contains(&arguments.len()) || call.filter.is_some() {
            return Err(invalid(format!("write {name}(value[, offset[, default]]), without FILTER")));
        }
        let offset = if arguments.len() > 1 { arguments.remove(1) } else { Term::integer(1) };
        let offset = self.require(offset, Long, name)?.constant_integer();
        let Some(Ok(offset)) = offset.map(i32::try_from) else {
            return Err(invalid(format!("the offset of {name} must be a constant integer")));
        };
        let (arguments, kind) = self.merge(arguments, name)?;
        // SQLite finds nothing at a negative offset.
        let function = if (name == "lag") == (offset >= 0) { "lag" } else { "lead" };
        let default = match arguments.get(1) {
            Some(default) => &default.sql,
            None => "NULL",
        };
        let sql = format!("({function}({}, {}, {default}){over})", arguments[0].sql, offset.unsigned_abs());
        Ok(Term::derived(sql, kind, &arguments))
    }
}
