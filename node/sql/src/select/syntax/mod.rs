//! Parses a query, with PostgreSQL's grammar and precedence, and with those extensions of SQLite and GridDB that have no
//! other meaning there.
//!
//! The parser is our own, because columns are named after their text in the statement, which the syntax trees of
//! libraries do not keep.

mod calls;
mod dialects;
mod expression;
mod operands;
mod query;
mod tables;
mod tokens;
pub(super) mod tree;

use super::error::{Checked, ONLY_SELECT, WRITES, invalid};
use tokens::TokenCursor;
pub(crate) use tokens::is_reserved;
use tree::ParsedStatement;

/// How deeply expressions and subqueries can be nested. This bounds the stack.
pub(super) const DEPTH: usize = 200;

pub(super) fn parse(sql: &str) -> Checked<ParsedStatement> {
    let mut tokens = TokenCursor::new(sql)?;
    let explain = tokens.eat_any(&["EXPLAIN QUERY PLAN", "EXPLAIN"]);
    if !tokens.begins_query() && !tokens.is("(") {
        return Err(invalid(match tokens.peek(0) {
            "" => "the query is empty".to_owned(),
            _ if tokens.is_any(&WRITES) => ONLY_SELECT.to_owned(),
            other => format!("near \"{other}\": only SELECT, SHOW TABLES and DESCRIBE name are allowed"),
        }));
    }
    let mut parser = Parser { tokens, depth: 0 };
    let query = parser.query()?;
    parser.tokens.expect("")?;
    Ok(ParsedStatement { explain, query, parameters: parser.tokens.parameters })
}

pub(super) fn too_deep<T>() -> Checked<T> {
    Err(invalid(format!("the query is nested more than {DEPTH} levels deep")))
}

struct Parser<'a> {
    tokens: TokenCursor<'a>,
    depth: usize,
}

impl Parser<'_> {
    fn nested<T>(&mut self, read: impl FnOnce(&mut Self) -> Checked<T>) -> Checked<T> {
        if self.depth == DEPTH {
            return too_deep();
        }
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }

    /// Reads something that a parenthesis closes.
    fn closed<T>(&mut self, read: impl FnOnce(&mut Self) -> Checked<T>) -> Checked<T> {
        let inside = read(self)?;
        self.tokens.expect(")")?;
        Ok(inside)
    }

    /// Reads one or more items with commas between them.
    fn separated<T>(&mut self, mut read: impl FnMut(&mut Self) -> Checked<T>) -> Checked<Vec<T>> {
        let mut items = vec![read(self)?];
        while self.tokens.eat(",") {
            items.push(read(self)?);
        }
        Ok(items)
    }

    /// Reads `(name, ...)`, if it comes next.
    fn names(&mut self) -> Checked<Vec<String>> {
        if !self.tokens.eat("(") {
            return Ok(Vec::new());
        }
        self.closed(|this| this.separated(|this| this.tokens.name()))
    }
}
