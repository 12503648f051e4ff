//! Generates queries from the table of functions, [`query::signatures`], and from the forms that have no row in it.
//!
//! A query must have only one right result, so:
//!
//! - Whatever depends on the order of rows, such as `LIMIT`, `lag` or `string_agg`, gets a total order.
//! - Some values are *inexact*: a quotient has more digits in dgt than in PostgreSQL, a sum of doubles depends on the
//!   order, and libraries round a sine differently. These never reach anything that would turn a difference in the last
//!   digit into a larger one, such as a comparison, a key, `floor`, a subtraction or text. There, a quotient is one whose
//!   digits end, such as `price / 4`.
//! - Equal values can have different texts, such as `1.0` and `1.00`, or `1 day` and `24:00:00`. Where an engine may
//!   keep either, as in `GROUP BY` and `min`, a [key](Generator::key) has only one text for each value.

mod arguments;
mod calls;
mod forms;
mod groups;
mod mistakes;
mod pools;
mod properties;
mod queries;
mod sources;
mod spelling;
mod values;

use std::collections::BTreeSet;

use query::{Signature, SqlType};

use super::answers::Case;
use super::{Random, pick};
use spelling::{ATOM, Term};
use values::COMPARABLE;

pub(crate) use values::tables;

/// Defines each of dgt's extensions in PostgreSQL.
pub(super) const EXTENSIONS: &str = include_str!("extensions.sql");

pub(super) struct Generated {
    pub(super) case: Case,
    /// The positions in `signatures()` of the rows that it uses.
    pub(super) rows: BTreeSet<usize>,
    /// Whether no engine can skip a part of it, so that an error in PostgreSQL must be one in dgt.
    pub(super) evaluates_everything: bool,
    /// Whether it is meant to be refused.
    pub(super) is_mistake: bool,
}

pub(super) struct Generator {
    random: Random,
    signatures: Vec<&'static Signature>,
    /// How many aliases the current query has.
    aliases: usize,
}

/// What an expression can refer to.
#[derive(Clone, Default)]
struct Scope {
    /// The aliases of tables, which all have the same columns.
    tables: Vec<String>,
    /// Keys of groups, aggregates, window functions, and the columns of subqueries.
    terms: Vec<Term>,
}

impl Scope {
    fn of(alias: &str) -> Self {
        Self { tables: vec![alias.to_owned()], terms: Vec::new() }
    }
}

/// What an expression must be like.
#[derive(Clone, Copy)]
struct Wanted {
    kind: SqlType,
    /// How many levels of calls and forms it may have.
    depth: usize,
    is_exact: bool,
}

impl Generator {
    pub(super) fn new(random: Random) -> Self {
        Self { random, signatures: query::signatures().collect(), aliases: 0 }
    }

    fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        pick(&mut self.random, items)
    }

    fn once_in(&mut self, times: u64) -> bool {
        self.random.once_in(times)
    }

    /// A number from `low` to `high`.
    fn between(&mut self, low: usize, high: usize) -> usize {
        low + self.random.index(high - low + 1)
    }

    fn alias(&mut self) -> String {
        self.aliases += 1;
        format!("t{}", self.aliases)
    }

    fn expression(&mut self, scope: &Scope, wanted: Wanted) -> Term {
        if wanted.depth == 0 || self.once_in(5) {
            return self.leaf(scope, wanted.kind, wanted.is_exact);
        }
        let wanted = Wanted { depth: wanted.depth - 1, ..wanted };
        if wanted.kind == SqlType::Bool && !self.once_in(5) {
            return self.condition(scope, wanted.depth);
        }
        if !self.once_in(4)
            && let Some(call) = self.any_call(scope, wanted)
        {
            return call;
        }
        self.alternatives(scope, wanted)
    }

    fn exact(&mut self, scope: &Scope, kind: SqlType, depth: usize) -> Term {
        self.expression(scope, Wanted { kind, depth, is_exact: true })
    }

    /// An exact value that has the same text wherever it is equal.
    fn key(&mut self, scope: &Scope, kind: SqlType, depth: usize) -> Term {
        let has_several_texts = matches!(kind, SqlType::Decimal | SqlType::Rounded | SqlType::Interval);
        self.exact(scope, kind, if has_several_texts { 0 } else { depth })
    }

    /// A key of any type to group or sort by. A literal would be a position there, or an error.
    fn any_key(&mut self, scope: &Scope) -> Term {
        loop {
            let (kind, depth) = (self.pick(COMPARABLE), self.between(0, 1));
            let key = self.key(scope, kind, depth);
            // PostgreSQL flattens nested ANDs and ORs, and then does not find such a key in an expression.
            if !key.is_literal && key.level > spelling::AND {
                return key;
            }
        }
    }

    /// The term's text in a place that needs at least this precedence. Most parentheses that it does not need are left
    /// out, so that both engines must agree on precedence.
    fn operand(&mut self, term: &Term, level: u8) -> String {
        if term.level < level || (term.level < ATOM && self.once_in(6)) {
            format!("({})", term.sql)
        } else {
            term.sql.clone()
        }
    }

    /// An operand of `POSITION`, or the lower bound of `BETWEEN`. There, PostgreSQL's grammar has no `AT TIME ZONE`.
    fn restricted_operand(&mut self, term: &Term) -> String {
        self.operand(term, if term.sql.contains(" AT TIME ZONE ") { ATOM } else { spelling::OTHER })
    }
}
