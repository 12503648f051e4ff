//! Parses what operators apply to: literals, columns, parentheses, `CASE` and casts.

use super::Parser;
use super::tokens::{is_name, unquoted};
use super::tree::{Case, Expression, TypeName};
use crate::select::error::{Checked, invalid};

const INTERVAL_UNITS: [&str; 6] = ["YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND"];

impl Parser<'_> {
    pub(super) fn operand(&mut self) -> Checked<Expression> {
        match self.tokens.eat_any(&["(", "ROW (", "CASE", "CAST (", "EXISTS (", "NULL", "TRUE", "FALSE"]) {
            "(" | "ROW (" => self.closed(Self::parenthesized),
            "CASE" => self.case(),
            "CAST (" => self.closed(Self::cast),
            "EXISTS (" => Ok(Expression::Exists(self.closed(Self::query)?.into())),
            "NULL" => Ok(Expression::Null),
            "" => self.atom(),
            truth => Ok(Expression::Bool(truth == "TRUE")),
        }
    }

    fn atom(&mut self) -> Checked<Expression> {
        let token = self.tokens.peek(0);
        let literal = match (self.tokens.parameter(), token.as_bytes()) {
            (Some(number), _) => Expression::Parameter(number),
            (_, [b'0'..=b'9', ..] | [b'.', _, ..]) => Expression::Number(token.to_owned()),
            (_, [b'x' | b'X', b'\'', ..]) => Expression::Blob(unquoted(&token[1..])),
            (_, [b'\'', ..]) => Expression::Text(unquoted(token)),
            _ => {
                if let Some(literal) = self.typed_literal()? {
                    return Ok(literal);
                }
                return if is_name(token) && self.tokens.peek(1) == "(" {
                    self.call()
                } else {
                    self.column()
                };
            }
        };
        self.tokens.take();
        Ok(literal)
    }

    /// Reads a literal such as `DATE '2024-12-31'` or `INTERVAL '3' MONTH`, if one comes next.
    fn typed_literal(&mut self) -> Checked<Option<Expression>> {
        let start = self.tokens.at;
        let type_name = match self.type_name() {
            Ok(type_name) if self.tokens.is_text() => type_name,
            _ => {
                self.tokens.at = start;
                return Ok(None);
            }
        };
        if matches!(type_name.name.as_str(), "B" | "E" | "N") {
            return Err(invalid(format!(
                "there is no {}'...'; write the text in plain quotes, and a line break as || chr(10) ||",
                type_name.name
            )));
        }
        let mut text = unquoted(self.tokens.take());
        if type_name.name == "INTERVAL" && self.tokens.is_any(&INTERVAL_UNITS) {
            // PostgreSQL would cut any other interval off at the unit.
            if text.parse::<i64>().is_err() {
                return Err(invalid(
                    "put the unit of an interval inside its quotes, as in INTERVAL '1.5 hours'",
                ));
            }
            text = format!("{text} {}", self.tokens.take());
        }
        Ok(Some(Expression::Cast(Expression::Text(text).into(), type_name)))
    }

    pub(super) fn column(&mut self) -> Checked<Expression> {
        let (mut table, mut name) = (None, self.tokens.name()?);
        while self.tokens.eat(".") {
            table = Some(std::mem::replace(&mut name, self.tokens.label()?));
        }
        Ok(Expression::Column { table, name })
    }

    fn parenthesized(&mut self) -> Checked<Expression> {
        if self.tokens.encloses_query() {
            return Ok(Expression::Subquery(self.query()?.into()));
        }
        let mut values = self.expressions()?;
        Ok(if values.len() == 1 { values.remove(0) } else { Expression::Row(values) })
    }

    fn case(&mut self) -> Checked<Expression> {
        let subject = if self.tokens.is("WHEN") { None } else { Some(self.expression()?) };
        let mut branches = Vec::new();
        while branches.is_empty() || self.tokens.is("WHEN") {
            self.tokens.expect("WHEN")?;
            let test = self.expression()?;
            self.tokens.expect("THEN")?;
            branches.push((test, self.expression()?));
        }
        let otherwise = self.clause("ELSE")?;
        self.tokens.expect("END")?;
        Ok(Expression::Case(Box::new(Case { subject, branches, otherwise })))
    }

    fn cast(&mut self) -> Checked<Expression> {
        let value = self.expression()?;
        self.tokens.expect("AS")?;
        Ok(Expression::Cast(value.into(), self.type_name()?))
    }

    pub(super) fn type_name(&mut self) -> Checked<TypeName> {
        let mut name = match self.tokens.eat_any(&["DOUBLE PRECISION", "CHARACTER VARYING"]) {
            "" => self.tokens.name()?.to_ascii_uppercase(),
            words => words.to_owned(),
        };
        let mut sizes = Vec::new();
        if self.tokens.eat("(") {
            sizes = self.closed(|this| this.separated(|this| this.tokens.integer()))?;
        }
        // PostgreSQL would cut the interval off at this unit, which must not be taken for an alias.
        if name == "INTERVAL" && self.tokens.is_any(&INTERVAL_UNITS) {
            return Err(invalid(
                "the type INTERVAL takes no unit; write n * INTERVAL '1 day', or use date_trunc",
            ));
        }
        let zone = self.tokens.eat_any(&["WITH TIME ZONE", "WITHOUT TIME ZONE"]);
        if !zone.is_empty() {
            name = format!("{name} {zone}");
        }
        Ok(TypeName { name, sizes })
    }
}
