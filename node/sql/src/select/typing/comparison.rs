//! Comparisons of values, of rows and with subqueries.

use rusqlite::types::Value;

use super::scope::Clause;
use super::term::{Form, Term};
use super::values::spelled_number;
use super::{Translator, hints, list};
use crate::select::SqlType::{self, Decimal, Double, Extracted, Json, Long, Null, Quotient, Untyped};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Expression, Query};

/// How values are used.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Compared {
    ForEquality,
    ForOrder,
}

/// Fails if values of this type cannot be compared in this way.
pub(super) fn check_comparable(kind: SqlType, how: Compared) -> Checked<()> {
    match (kind, how) {
        (Json, _) => Err(invalid("JSON cannot be compared, sorted or grouped; read a text from it with ->>")),
        (Extracted, Compared::ForOrder) => Err(invalid(hints::ORDER_OF_JSON)),
        _ => Ok(()),
    }
}

/// Fails if it is open whether a value from JSON is to be compared as a number or as a text.
fn check_order_of_json(terms: &[Term]) -> Checked<()> {
    let has_type = |term: &Term| !matches!(term.kind, Null | Untyped | Extracted);
    if terms.iter().any(|term| term.kind == Extracted) && !terms.iter().any(has_type) {
        return Err(invalid(hints::ORDER_OF_JSON));
    }
    // A parameter has no quotes that would show that it is meant as text.
    let may_be_number = |term: &Term| match (&term.form, term.kind) {
        (Form::Parameter(text), Untyped) => spelled_number(text).is_some(),
        _ => false,
    };
    if terms.iter().any(|term| matches!(term.form, Form::JsonText)) && terms.iter().any(may_be_number) {
        return Err(invalid(hints::NUMBER_BESIDE_JSON_TEXT));
    }
    Ok(())
}

/// One side of a comparison.
enum Operand {
    Values(Vec<Term>),
    /// The stand-ins for the columns of a subquery with this SQL.
    Subquery(Vec<Term>, String),
}

impl Operand {
    fn terms(&self) -> &[Term] {
        let (Self::Values(terms) | Self::Subquery(terms, _)) = self;
        terms
    }

    /// The operand with these values in place of its terms.
    fn sql(&self, values: &[String]) -> String {
        match self {
            Self::Values(_) => format!("({})", list(values)),
            Self::Subquery(_, sql) => format!("(SELECT {} FROM ({sql}))", list(values)),
        }
    }
}

impl<'q> Translator<'_, 'q> {
    pub(super) fn comparison(
        &mut self,
        left: &'q Expression,
        operator: &str,
        right: &'q Expression,
    ) -> Checked<Term> {
        let first_use = self.uses.len();
        let operands = [self.operand(left)?, self.operand(right)?];
        if operator == "=" {
            self.note_lookup(&operands, first_use);
        }
        let how = if matches!(operator, "<" | "<=" | ">" | ">=") {
            Compared::ForOrder
        } else {
            Compared::ForEquality
        };
        Ok(Term::condition(self.compare_rows(&operands, how)?.join(&format!(" {operator} "))))
    }

    /// Notes a condition that finds this query's rows by a value of an outer query.
    fn note_lookup(&mut self, operands: &[Operand; 2], first_use: usize) {
        let level = self.level();
        let (own, outer): (Vec<_>, Vec<_>) =
            self.uses[first_use..].iter().partition(|used| used.level == level);
        let ([own], false) = (&own[..], outer.is_empty()) else { return };
        let mut terms = operands.iter().flat_map(Operand::terms);
        if let Some(Term { form: Form::Column { is_indexed, .. }, .. }) =
            terms.find(|term| term.sql == own.sql)
            && self.scopes[level].clause == Clause::Where
        {
            self.scopes[level].lookups.push(*is_indexed);
        }
    }

    pub(super) fn between(&mut self, [value, low, high]: &'q [Expression; 3]) -> Checked<Term> {
        let (value, low, high) = (self.expression(value)?, self.expression(low)?, self.expression(high)?);
        let lower = self.comparable(vec![value.clone(), low], Compared::ForOrder)?;
        let upper = self.comparable(vec![value, high], Compared::ForOrder)?;
        if lower[0] == upper[0] {
            return Ok(Term::condition(format!("{} BETWEEN {} AND {}", lower[0], lower[1], upper[1])));
        }
        Ok(Term::condition(format!("{} AND {}", lower.join(" >= "), upper.join(" <= "))))
    }

    pub(super) fn in_list(&mut self, value: &'q Expression, items: &'q [Expression]) -> Checked<Term> {
        let operands = std::iter::once(value).chain(items).map(|item| self.operand(item));
        let operands = operands.collect::<Checked<Vec<Operand>>>()?;
        let sql = self.compare_rows(&operands, Compared::ForEquality)?;
        // SQLite would take a list of one subquery for all its rows.
        if let [value, only] = &sql[..] {
            return Ok(Term::condition(format!("{value} = {only}")));
        }
        Ok(Term::condition(format!("{} IN ({})", sql[0], list(&sql[1..]))))
    }

    pub(super) fn in_query(&mut self, value: &'q Expression, query: &'q Query) -> Checked<Term> {
        let value = self.operand(value)?;
        let rows = self.query(query, None)?;
        let operands = [value, Operand::Subquery(rows.stand_ins(), rows.sql())];
        Ok(Term::condition(self.compare_rows(&operands, Compared::ForEquality)?.join(" IN ")))
    }

    fn operand(&mut self, expression: &'q Expression) -> Checked<Operand> {
        match expression {
            Expression::Row(values) => self.expressions(values).map(Operand::Values),
            Expression::Subquery(query) => {
                let rows = self.query(query, None)?.at_most_one();
                if rows.columns.len() == 1 {
                    return Ok(Operand::Values(vec![rows.as_value()]));
                }
                Ok(Operand::Subquery(rows.stand_ins(), rows.sql()))
            }
            _ => Ok(Operand::Values(vec![self.expression(expression)?])),
        }
    }

    /// The SQL of operands that are compared column by column.
    fn compare_rows(&self, operands: &[Operand], how: Compared) -> Checked<Vec<String>> {
        // SQLite would compare decimals and times as plain text. PostgreSQL refuses this, too.
        if let [Operand::Subquery(..), Operand::Subquery(..), ..] = operands {
            return Err(invalid("two subqueries with several columns cannot be compared; join them instead"));
        }
        let width = operands[0].terms().len();
        if let Some(other) = operands.iter().find(|operand| operand.terms().len() != width) {
            let other = other.terms().len();
            return Err(invalid(format!("the two sides of a comparison have {width} and {other} columns")));
        }
        let mut rows = vec![Vec::new(); operands.len()];
        for index in 0..width {
            let column = operands.iter().map(|operand| operand.terms()[index].clone()).collect();
            for (row, sql) in rows.iter_mut().zip(self.comparable(column, how)?) {
                row.push(sql);
            }
        }
        Ok(operands.iter().zip(rows).map(|(operand, row)| operand.sql(&row)).collect())
    }

    /// The SQL with which SQLite compares the first term correctly with the others.
    pub(super) fn comparable(&self, terms: Vec<Term>, how: Compared) -> Checked<Vec<String>> {
        if how == Compared::ForOrder {
            check_order_of_json(&terms)?;
        }
        let (terms, kind) = self.common_type(terms, "a comparison")?;
        check_comparable(kind, Compared::ForEquality)?;
        if terms.iter().any(|term| matches!(term.form, Form::Caseless)) {
            let caseless = |term| Ok(Term { form: Form::Caseless, ..self.convert(term, kind)? }.collated());
            return terms.into_iter().map(caseless).collect();
        }
        // PostgreSQL compares the first with each of the others in the type of that pair.
        let loses_digits = |term: &Term| (Long..Double).contains(&term.kind);
        if kind == Double && loses_digits(&terms[0]) && terms[1..].iter().any(loses_digits) {
            return Err(invalid("a list mixes a DOUBLE with exact numbers; cast them to one type"));
        }
        // A column stays as it is where it can, so that its index serves.
        let is_whole_column = |term: &Term| term.kind.is_whole() && term.is_column();
        let stays_whole = match &terms[..] {
            _ if !(Decimal..Double).contains(&kind) => false,
            [left, right] => is_whole_column(left) || is_whole_column(right),
            _ => is_whole_column(&terms[0]),
        };
        // Below 2^53, it makes no difference whether an integer is rounded to a double before it is compared.
        let is_small = |term: &Term| match term.value() {
            Some(Value::Real(number)) => number.abs() < 2f64.powi(53),
            _ => false,
        };
        let has_small_doubles = terms.iter().all(|term| term.kind != Double || is_small(term));
        let is_exact_as_double = |term: &Term| term.bits <= f64::MANTISSA_DIGITS || has_small_doubles;
        let converted = |term: Term| match term.kind {
            _ if kind == Double && is_whole_column(&term) && is_exact_as_double(&term) => Ok(term),
            source if stays_whole && source.is_whole() => Ok(term),
            _ if stays_whole => self.apply("_beside_integers($1)", &self.convert(term, kind)?, Double),
            Quotient if kind == Quotient => self.apply("_quotient_settled($1)", &term, Decimal),
            _ if kind == Quotient => self.convert(term, Decimal),
            _ => self.convert(term, kind),
        };
        terms.into_iter().map(|term| Ok(converted(term)?.collated())).collect()
    }
}
