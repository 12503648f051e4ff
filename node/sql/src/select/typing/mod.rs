//! Gives a query the types that SQLite lacks. Times and decimals are text in SQLite, and it compares any text with any
//! number without complaint. So the statement is read once, the type of each expression is inferred, and it is written
//! again with conversions, collations and exact arithmetic where the types call for them.
//!
//! Whatever is wrong apart from syntax and types is left for SQLite to report. This module plays no part in restricting
//! what a query may do.
//!
//! It has its own parser, because columns are named after their text in the statement, which the syntax trees of
//! libraries do not keep.

mod expression;
mod functions;
mod query;
mod rules;
mod sources;
mod term;
mod tokens;

use serde_json::Value as Json;

use super::error::{ONLY_SELECT, WRITES};
use sources::{CommonTable, NameScope};
pub(super) use term::SqlType;
use term::{SqlTerm, TypedColumn};
use tokens::TokenCursor;

/// How deeply expressions and subqueries can be nested. This bounds the stack.
const DEPTH: usize = 200;
/// How many bytes of SQL can be written, intermediate results included. This bounds time and memory, since some
/// translations repeat an operand.
const WORK: usize = 128 << 20;

/// The names and types of a table's columns. There are none if it does not exist.
pub(super) type TableLookup<'a> = &'a dyn Fn(&str) -> Vec<(String, SqlType)>;

pub(super) struct TypedStatement {
    pub(super) sql: String,
    /// The types of the result's columns. There are none for `EXPLAIN`.
    pub(super) kinds: Vec<SqlType>,
}

pub(super) fn translate(
    sql: &str,
    parameters: &[Json],
    tables: TableLookup<'_>,
) -> Result<TypedStatement, String> {
    let mut tokens = TokenCursor::new(sql)?;
    let explain = tokens.eat_any(&["EXPLAIN QUERY PLAN", "EXPLAIN"]);
    if !tokens.begins_query() {
        return Err(match tokens.peek(0) {
            "" => "the query is empty".to_owned(),
            _ if tokens.is_any(&WRITES) => ONLY_SELECT.to_owned(),
            other => format!("near \"{other}\": only SELECT, SHOW TABLES and DESCRIBE name are allowed"),
        });
    }
    if tokens.parameters != parameters.len() {
        let (expected, given) = (tokens.parameters, parameters.len());
        return Err(format!("wrong number of parameters: expected {expected}, got {given}"));
    }
    let scopes = vec![NameScope::default()];
    let mut translator = Translator {
        tokens,
        parameters,
        tables,
        scopes,
        common_tables: Vec::new(),
        depth: 0,
        queries: 0,
        work: 0,
    };
    let query = translator.query(None)?;
    translator.tokens.expect("")?;
    let kinds = query.columns.iter().map(|column| column.kind).filter(|_| explain.is_empty()).collect();
    Ok(TypedStatement { sql: format!("{explain} {}", query.sql), kinds })
}

struct Translator<'a> {
    tokens: TokenCursor<'a>,
    parameters: &'a [Json],
    tables: TableLookup<'a>,
    /// From the outermost to the innermost. The first is empty, and always there.
    scopes: Vec<NameScope>,
    common_tables: Vec<CommonTable>,
    depth: usize,
    /// How many queries enclose the next token.
    queries: usize,
    work: usize,
}

impl Translator<'_> {
    fn scope(&mut self) -> &mut NameScope {
        let innermost = self.scopes.len() - 1;
        &mut self.scopes[innermost]
    }

    fn nested<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T, String>) -> Result<T, String> {
        if self.depth == DEPTH {
            return Err(format!("the query is nested more than {DEPTH} levels deep"));
        }
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }

    /// Reads something that a parenthesis closes.
    fn closed<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T, String>) -> Result<T, String> {
        let inside = read(self)?;
        self.tokens.expect(")").map(|()| inside)
    }

    /// Reads one or more items with commas between them.
    fn separated<T>(
        &mut self,
        mut read: impl FnMut(&mut Self) -> Result<T, String>,
    ) -> Result<Vec<T>, String> {
        let mut items = vec![read(self)?];
        while self.tokens.eat(",") {
            items.push(read(self)?);
        }
        Ok(items)
    }

    fn spend(&mut self, bytes: usize) -> Result<(), String> {
        self.work += bytes + size_of::<TypedColumn>();
        if self.work > WORK { Err("the query is too complex".to_owned()) } else { Ok(()) }
    }

    /// Counts a copy of a table's columns as work.
    fn counted(&mut self, columns: Vec<TypedColumn>) -> Result<Vec<TypedColumn>, String> {
        let size =
            |column: &TypedColumn| column.name.len() + column.constant.as_ref().map_or(0, SqlTerm::size);
        columns.iter().try_for_each(|column| self.spend(size(column))).map(|()| columns)
    }
}
