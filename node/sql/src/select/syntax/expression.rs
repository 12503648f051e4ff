//! Parses operators, with PostgreSQL's precedence.

use super::Parser;
use super::tree::Expression;
use crate::select::error::{Checked, invalid};

/// How many operators of different kinds can be applied to one operand in turn. This bounds the height of the tree.
const LAYERS: usize = 16;

/// From the loosest to the tightest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    Lowest,
    Or,
    And,
    Is,
    Comparison,
    Pattern,
    Other,
    Sum,
    Product,
    Power,
    Zone,
    Collate,
    Cast,
}

/// A phrase comes before those with which it begins.
#[rustfmt::skip]
const OPERATORS: [(Precedence, &[&str]); 12] = [
    (Precedence::Or, &["OR"]),
    (Precedence::And, &["AND"]),
    (Precedence::Is, &["IS NOT", "IS", "ISNULL", "NOTNULL", "NOT NULL"]),
    (Precedence::Comparison, &COMPARISONS),
    (Precedence::Pattern, &[
        "IN", "NOT IN", "BETWEEN", "NOT BETWEEN", "LIKE", "NOT LIKE", "ILIKE", "NOT ILIKE", "GLOB", "NOT GLOB",
    ]),
    (Precedence::Other, &["||", "->", "->>", "#>", "#>>", "&", "|", "#", "<<", ">>"]),
    (Precedence::Sum, &["+", "-"]),
    (Precedence::Product, &["*", "/", "%"]),
    (Precedence::Power, &["^"]),
    (Precedence::Zone, &["AT TIME ZONE"]),
    (Precedence::Collate, &["COLLATE"]),
    (Precedence::Cast, &["::"]),
];
const COMPARISONS: [&str; 8] = ["=", "==", "<>", "!=", "<", "<=", ">", ">="];
const REGULAR_EXPRESSIONS: [&str; 6] = ["~", "! ~", "SIMILAR TO", "NOT SIMILAR TO", "REGEXP", "NOT REGEXP"];

impl Parser<'_> {
    pub(super) fn expression(&mut self) -> Checked<Expression> {
        self.above(Precedence::Lowest)
    }

    pub(super) fn expressions(&mut self) -> Checked<Vec<Expression>> {
        self.separated(Self::expression)
    }

    /// Reads any number of expressions, and the closing parenthesis.
    pub(super) fn arguments(&mut self) -> Checked<Vec<Expression>> {
        if self.tokens.eat(")") { Ok(Vec::new()) } else { self.closed(Self::expressions) }
    }

    /// Reads an expression that ends before `IN`.
    pub(super) fn value(&mut self) -> Checked<Expression> {
        self.above(Precedence::Pattern)
    }

    /// Reads an expression whose operators bind tighter than `level`.
    fn above(&mut self, level: Precedence) -> Checked<Expression> {
        self.nested(|this| {
            let mut left = this.prefixed()?;
            let mut layers = 0;
            while let Some((precedence, operator)) = this.operator(level)? {
                if !extends(&left, operator, precedence) {
                    layers += 1;
                }
                if layers > LAYERS {
                    return Err(invalid("too many operators apply to one value; add parentheses"));
                }
                left = this.operation(left, operator, precedence)?;
            }
            Ok(left)
        })
    }

    fn operator(&mut self, level: Precedence) -> Checked<Option<(Precedence, &'static str)>> {
        if self.tokens.is_any(&[",", ")"]) {
            return Ok(None);
        }
        if self.tokens.is_any(&REGULAR_EXPRESSIONS) {
            return Err(invalid(
                "there are no regular expressions; use LIKE, or GLOB as in code GLOB '[0-9]*'",
            ));
        }
        for (precedence, phrases) in OPERATORS.into_iter().filter(|(precedence, _)| *precedence > level) {
            let operator = self.tokens.eat_any(phrases);
            if !operator.is_empty() {
                return Ok(Some((precedence, operator)));
            }
        }
        Ok(None)
    }

    fn prefixed(&mut self) -> Checked<Expression> {
        Ok(match self.tokens.eat_any(&["NOT", "-", "+", "~"]) {
            "" => self.operand()?,
            "NOT" => Expression::Not(self.above(Precedence::And)?.into()),
            "~" => Expression::Operator("~", vec![self.above(Precedence::Other)?]),
            sign => match self.above(Precedence::Collate)? {
                // The smallest integer has no positive counterpart.
                Expression::Number(digits) if sign == "-" && !digits.starts_with('-') => {
                    Expression::Number(format!("-{digits}"))
                }
                operand => Expression::Operator(sign, vec![operand]),
            },
        })
    }

    fn operation(
        &mut self,
        left: Expression,
        operator: &'static str,
        level: Precedence,
    ) -> Checked<Expression> {
        match level {
            Precedence::Is => self.test(left, operator),
            Precedence::Comparison => self.comparison(left, operator),
            Precedence::Pattern => {
                let condition = self.pattern(left, operator.trim_start_matches("NOT "))?;
                Ok(negated_if(operator.starts_with("NOT "), condition))
            }
            Precedence::Zone => Ok(Expression::call("timezone", vec![self.above(level)?, left])),
            Precedence::Collate => Ok(Expression::Collate(left.into(), self.tokens.name()?)),
            Precedence::Cast => Ok(Expression::Cast(left.into(), self.type_name()?)),
            _ => Ok(appended(left, operator, level, self.above(level)?)),
        }
    }

    fn test(&mut self, left: Expression, operator: &'static str) -> Checked<Expression> {
        let is_negated = operator.contains("NOT");
        let left = Box::new(left);
        if operator.ends_with("NULL") {
            return Ok(negated_if(is_negated, Expression::IsNull(left)));
        }
        let test = match self.tokens.eat_any(&["NULL", "TRUE", "FALSE", "UNKNOWN", "DISTINCT FROM"]) {
            "NULL" => Expression::IsNull(left),
            "TRUE" => Expression::IsTruth(left, Some(true)),
            "FALSE" => Expression::IsTruth(left, Some(false)),
            "UNKNOWN" => Expression::IsTruth(left, None),
            words => {
                let is_same = words.is_empty() != is_negated;
                let right = self.above(Precedence::Is)?;
                return Ok(Expression::Comparison(left, if is_same { "IS" } else { "IS NOT" }, right.into()));
            }
        };
        Ok(negated_if(is_negated, test))
    }

    fn comparison(&mut self, left: Expression, operator: &'static str) -> Checked<Expression> {
        let operator = match operator {
            "==" => "=",
            "!=" => "<>",
            other => other,
        };
        let comparison = match (operator, self.tokens.eat_any(&["ANY (", "SOME (", "ALL ("])) {
            (_, "") => {
                Expression::Comparison(left.into(), operator, self.above(Precedence::Comparison)?.into())
            }
            _ if !self.tokens.encloses_query() => {
                return Err(invalid(
                    "there are no arrays; write IN (1, 2), or IN (SELECT value FROM json_each(?))",
                ));
            }
            ("=", "ANY (" | "SOME (") => self.membership(left)?,
            ("<>", "ALL (") => Expression::Not(self.membership(left)?.into()),
            _ => {
                return Err(invalid(
                    "ANY works only with =, and ALL only with <>; compare with a min or a max, or use EXISTS",
                ));
            }
        };
        if self.tokens.is_any(&COMPARISONS) {
            return Err(invalid("comparisons cannot be chained; write a < b AND b < c, or add parentheses"));
        }
        Ok(comparison)
    }

    fn pattern(&mut self, left: Expression, keyword: &str) -> Checked<Expression> {
        let name = match keyword {
            "IN" => {
                self.tokens.expect("(")?;
                return self.membership(left);
            }
            "BETWEEN" => {
                let low = self.value()?;
                self.tokens.expect("AND")?;
                return Ok(Expression::Between(Box::new([left, low, self.value()?])));
            }
            "LIKE" => "like",
            "ILIKE" => "ilike",
            _ => "glob",
        };
        let mut operands = vec![left, self.value()?];
        if self.tokens.eat("ESCAPE") {
            operands.push(self.value()?);
        }
        Ok(Expression::Operator(name, operands))
    }

    /// Reads what follows `IN (`.
    fn membership(&mut self, left: Expression) -> Checked<Expression> {
        if self.tokens.encloses_query() {
            return Ok(Expression::InQuery(left.into(), self.closed(Self::query)?.into()));
        }
        Ok(Expression::In(left.into(), self.arguments()?))
    }
}

/// Whether the operator continues a flat list, instead of adding a layer to the tree.
fn extends(left: &Expression, operator: &str, level: Precedence) -> bool {
    match left {
        Expression::Logical(previous, _) => *previous == operator,
        Expression::Chain(..) => (Precedence::Other..=Precedence::Power).contains(&level),
        _ => false,
    }
}

fn appended(
    mut left: Expression,
    operator: &'static str,
    level: Precedence,
    right: Expression,
) -> Expression {
    let is_extended = extends(&left, operator, level);
    match &mut left {
        Expression::Logical(_, operands) if is_extended => operands.push(right),
        Expression::Chain(_, rest) if is_extended => rest.push((operator, right)),
        _ if level <= Precedence::And => return Expression::Logical(operator, vec![left, right]),
        _ => return Expression::Chain(left.into(), vec![(operator, right)]),
    }
    left
}

fn negated_if(is_negated: bool, condition: Expression) -> Expression {
    if is_negated { Expression::Not(condition.into()) } else { condition }
}
