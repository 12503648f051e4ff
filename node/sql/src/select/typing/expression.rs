//! Translates expressions.

use rusqlite::types::Value;

use super::comparison::Compared;
use super::term::{Form, Term};
use super::{Translator, values};
use crate::select::SqlType::{Bool, Null, Text, Untyped};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Case, Expression, Query};

impl<'q> Translator<'_, 'q> {
    pub(super) fn expression(&mut self, expression: &'q Expression) -> Checked<Term> {
        let first_use = self.uses.len();
        let term = self.nested(|this| this.translate(expression))?;
        self.finish(&term, first_use)?;
        Ok(term)
    }

    pub(super) fn expressions(&mut self, expressions: &'q [Expression]) -> Checked<Vec<Term>> {
        expressions.iter().map(|expression| self.expression(expression)).collect()
    }

    /// `place` is for errors.
    pub(super) fn condition(&mut self, expression: &'q Expression, place: &str) -> Checked<Term> {
        let term = self.expression(expression)?;
        self.require(term, Bool, place)
    }

    /// If the query is grouped by this term, it may use the columns from `first_use` on.
    fn finish(&mut self, term: &Term, first_use: usize) -> Checked<()> {
        if self.scope().keys.contains(&term.sql) {
            self.forget_uses(first_use);
        }
        self.spend(term.sql.len())
    }

    fn translate(&mut self, expression: &'q Expression) -> Checked<Term> {
        match expression {
            Expression::Null => Ok(Term::constant(Value::Null, Null)),
            Expression::Bool(truth) => Ok(Term::constant((*truth).into(), Bool)),
            Expression::Number(digits) => values::number(digits),
            Expression::Text(text) => Ok(Term::text(text, Untyped)),
            Expression::Blob(hex) => values::blob(hex),
            Expression::Parameter(number) => Ok(self.parameters[number - 1].clone()),
            Expression::Column { table, name } => self.column(table.as_deref(), name),
            Expression::Row(_) => Err(invalid(
                "a row such as (a, b) can only be compared with = < > or IN; remove the parentheses, or to \
                 count pairs, write SELECT count(*) FROM (SELECT DISTINCT a, b FROM ...)",
            )),
            Expression::Subquery(query) => self.scalar_subquery(query),
            Expression::Exists(query) => self.exists(query),
            Expression::Not(operand) => self.tested("NOT $1", operand, "NOT"),
            Expression::Logical(operator, operands) => self.logical(operator, operands),
            Expression::Comparison(left, operator, right) => self.comparison(left, operator, right),
            Expression::IsNull(operand) => self.is_null(operand),
            Expression::IsTruth(operand, Some(true)) => self.tested("$1 IS 1", operand, "IS TRUE"),
            Expression::IsTruth(operand, Some(false)) => self.tested("$1 IS 0", operand, "IS FALSE"),
            Expression::IsTruth(operand, None) => self.tested("$1 IS NULL", operand, "IS UNKNOWN"),
            Expression::In(value, items) => self.in_list(value, items),
            Expression::InQuery(value, query) => self.in_query(value, query),
            Expression::Between(operands) => self.between(operands),
            Expression::Operator(name, operands) => {
                self.expressions(operands).and_then(|operands| self.operator(name, operands))
            }
            Expression::Chain(first, rest) => self.chain(first, rest),
            Expression::Cast(value, name) => self.expression(value).and_then(|value| self.cast(value, name)),
            Expression::Collate(value, collation) => self.collate(value, collation),
            Expression::Case(case) => self.case(case),
            Expression::Call(call) => self.call(call),
        }
    }

    fn scalar_subquery(&mut self, query: &'q Query) -> Checked<Term> {
        let rows = self.query(query, None)?;
        match rows.columns.len() {
            1 => Ok(rows.at_most_one().as_value()),
            count => {
                Err(invalid(format!("a subquery that is used as a value has {count} columns instead of 1")))
            }
        }
    }

    fn exists(&mut self, query: &'q Query) -> Checked<Term> {
        Ok(Term::condition(format!("EXISTS ({})", self.query(query, None)?.sql())))
    }

    fn tested(&mut self, sql: &str, operand: &'q Expression, place: &str) -> Checked<Term> {
        Ok(Term::condition(sql.replace("$1", &self.condition(operand, place)?.sql)))
    }

    fn is_null(&mut self, operand: &'q Expression) -> Checked<Term> {
        Ok(Term::condition(format!("{} IS NULL", self.expression(operand)?.sql)))
    }

    fn logical(&mut self, operator: &str, operands: &'q [Expression]) -> Checked<Term> {
        let conditions = operands.iter().map(|operand| Ok(self.condition(operand, operator)?.sql));
        Ok(Term::condition(conditions.collect::<Checked<Vec<String>>>()?.join(&format!(" {operator} "))))
    }

    fn chain(&mut self, first: &'q Expression, rest: &'q [(&str, Expression)]) -> Checked<Term> {
        let first_use = self.uses.len();
        let mut term = self.expression(first)?;
        for (operator, operand) in rest {
            let right = self.expression(operand)?;
            term = self.operator(operator, vec![term, right])?;
            self.finish(&term, first_use)?;
        }
        Ok(term)
    }

    fn collate(&mut self, value: &'q Expression, collation: &str) -> Checked<Term> {
        let term = self.expression(value)?;
        let term = self.require(term, Text, "COLLATE")?;
        match collation.to_ascii_uppercase().as_str() {
            "C" | "POSIX" | "BINARY" => Ok(term),
            "NOCASE" => Ok(Term { form: Form::Caseless, ..term }),
            _ => Err(invalid(format!("there is no collation {collation}; text is ordered by code point"))),
        }
    }

    fn case(&mut self, case: &'q Case) -> Checked<Term> {
        let mut tests = Vec::new();
        let mut results = Vec::new();
        if let Some(subject) = &case.subject {
            // As in PostgreSQL, a literal here is text.
            let subject = self.expression(subject)?;
            tests.push(if subject.kind == Untyped && matches!(subject.form, Form::Constant(_)) {
                self.convert(subject, Text)?
            } else {
                subject
            });
        }
        for (test, result) in &case.branches {
            tests.push(if case.subject.is_some() {
                self.expression(test)?
            } else {
                self.condition(test, "WHEN")?
            });
            results.push(self.expression(result)?);
        }
        if let Some(otherwise) = &case.otherwise {
            results.push(self.expression(otherwise)?);
        }
        if case.subject.is_none() {
            return self.alternatives("", tests.into_iter().map(|test| test.sql).collect(), results);
        }
        let mut tests = self.comparable(tests, Compared::ForEquality)?;
        self.alternatives(&tests.remove(0), tests, results)
    }

    /// A `CASE`. A result without a test is its `ELSE`.
    pub(super) fn alternatives(
        &self,
        subject: &str,
        tests: Vec<String>,
        results: Vec<Term>,
    ) -> Checked<Term> {
        let (results, kind) = self.merge(results, "CASE")?;
        let mut tests = tests.into_iter();
        let mut sql = format!("(CASE {subject}");
        for result in &results {
            sql += &match tests.next() {
                Some(test) => format!(" WHEN {test} THEN {}", result.sql),
                None => format!(" ELSE {}", result.sql),
            };
        }
        Ok(Term::derived(sql + " END)", kind, &results))
    }
}
