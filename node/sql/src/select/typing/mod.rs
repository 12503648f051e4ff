//! Translates a query into SQLite's SQL, so that it has the result that PostgreSQL would give, or fails.
//!
//! SQLite guesses where PostgreSQL refuses, and has no times or decimals. So nothing reaches it as it was written. Each
//! name is resolved here, each expression gets a [type](super::types), and each function, operator and cast needs a row
//! in the [table of functions](super::functions). The statement that results names only the views of containers, the
//! table function `json_each`, and tables and columns whose names are made here.

mod aggregates;
mod arithmetic;
mod calls;
mod casts;
mod comparison;
mod conversion;
mod expression;
mod hints;
mod joins;
mod outputs;
mod overloads;
mod query;
mod rows;
mod scope;
mod select;
mod sources;
mod term;
mod values;
mod windows;

use rusqlite::Connection;
use txfamilies::container::ColumnType;

use super::error::{Checked, invalid};
use super::syntax::{DEPTH, parse, too_deep};
use super::{SqlType, Statement};
use query::CommonTableEntry;
use scope::{ColumnUse, Scope};
use term::{Clocks, Term};

/// How many bytes of SQL can be written, intermediate results included. This bounds time and memory, since some
/// translations repeat an operand.
const WORK: usize = 128 << 20;

/// A container as a query sees it.
#[derive(Clone)]
pub(super) struct ContainerView {
    /// The view's name, as SQL.
    pub(super) sql: String,
    pub(super) columns: Vec<ViewColumn>,
}

#[derive(Clone)]
pub(super) struct ViewColumn {
    pub(super) name: String,
    pub(super) kind: ColumnType,
    pub(super) is_key: bool,
    pub(super) is_nullable: bool,
    /// Whether an index, or the key, begins with it.
    pub(super) is_indexed: bool,
}

/// Finds a container by its name.
pub(super) type ContainerLookup<'a> = &'a mut dyn FnMut(&str) -> Checked<Option<ContainerView>>;

pub(super) struct TypedStatement {
    pub(super) sql: String,
    /// There are none for `EXPLAIN`.
    pub(super) columns: Vec<ResultColumn>,
}

pub(super) struct ResultColumn {
    pub(super) name: String,
    pub(super) kind: SqlType,
    /// Whether it is what some clocks show, which must not be mistaken for a time in UTC.
    pub(super) is_reading: bool,
}

/// `db` must have the functions. It converts the constants.
pub(super) fn translate(
    db: &Connection,
    statement: &Statement<'_>,
    containers: ContainerLookup<'_>,
) -> Checked<TypedStatement> {
    let parsed = parse(statement.sql)?;
    let (expected, given) = (parsed.parameters, statement.parameters.len());
    if expected != given {
        return Err(invalid(format!("wrong number of parameters: expected {expected}, got {given}")));
    }
    let mut translator = Translator {
        db,
        query_text: statement.sql,
        containers,
        parameters: Vec::new(),
        scopes: vec![Scope::default()],
        common_tables: Vec::new(),
        uses: Vec::new(),
        random_calls: 0,
        depth: 0,
        work: 0,
    };
    translator.parameters = translator.typed_parameters(statement)?;
    let rows = translator.query(&parsed.query, None)?;
    let sql = format!("{} {}", parsed.explain, rows.sql());
    if !parsed.explain.is_empty() {
        return Ok(TypedStatement { sql, columns: Vec::new() });
    }
    let columns = rows.columns.into_iter().map(|column| ResultColumn {
        name: column.label,
        kind: column.term.kind,
        is_reading: column.term.kind == SqlType::PlainTime && column.term.clocks != Clocks::Unknown,
    });
    Ok(TypedStatement { sql, columns: columns.collect() })
}

/// `'q` is the lifetime of the syntax tree.
struct Translator<'a, 'q> {
    db: &'a Connection,
    /// Only for the advice in errors.
    query_text: &'q str,
    containers: ContainerLookup<'a>,
    parameters: Vec<Term>,
    /// From the outermost to the innermost. The first is empty, and always there.
    scopes: Vec<Scope<'q>>,
    common_tables: Vec<CommonTableEntry>,
    /// The columns that the unfinished queries have used so far, outside aggregates and grouped expressions.
    uses: Vec<ColumnUse>,
    /// How many calls of `random()` have been translated so far.
    random_calls: usize,
    depth: usize,
    work: usize,
}

impl Translator<'_, '_> {
    fn nested<T>(&mut self, translate: impl FnOnce(&mut Self) -> Checked<T>) -> Checked<T> {
        if self.depth == DEPTH {
            return too_deep();
        }
        self.depth += 1;
        let result = translate(self);
        self.depth -= 1;
        result
    }

    fn spend(&mut self, bytes: usize) -> Checked<()> {
        self.work += bytes + size_of::<Term>();
        if self.work > WORK { Err(invalid("the query is too complex")) } else { Ok(()) }
    }
}

fn list<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> String {
    let mut text = String::new();
    for item in items {
        if !text.is_empty() {
            text += ", ";
        }
        text += item.as_ref();
    }
    text
}
