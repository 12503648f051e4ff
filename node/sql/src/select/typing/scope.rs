//! What names refer to, and which columns a grouped query may use.

use std::collections::HashSet;
use std::fmt;

use super::Translator;
use super::term::Term;
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Expression, Window};

/// Functions that are written without parentheses. A column with such a name comes first.
const BARE_FUNCTIONS: [&str; 5] =
    ["current_date", "current_time", "current_timestamp", "localtime", "localtimestamp"];

/// The names that one `SELECT` defines, and what has to be remembered while it is translated.
#[derive(Default)]
pub(super) struct Scope<'q> {
    pub(super) names: Names,
    /// How many tables it has so far.
    pub(super) tables: usize,
    pub(super) clause: Clause,
    /// As in SQLite, the clauses after the select list can use its aliases for names that mean nothing else.
    pub(super) aliases: Vec<(&'q str, &'q Expression)>,
    pub(super) windows: &'q [(String, Window)],
    /// The SQL of the expressions by which it is grouped, and of the columns that a grouped key determines.
    pub(super) keys: HashSet<String>,
    /// With `GROUP BY RANGE`, the SQL of the column, and the start of the interval for which it stands in a group.
    pub(super) range: Option<(String, Term)>,
    pub(super) has_aggregate: bool,
    /// For each column that `WHERE` equates with a value of an outer query, whether it has an index.
    pub(super) lookups: Vec<bool>,
}

/// The tables of some part of `FROM`.
#[derive(Clone, Default)]
pub(super) struct Names {
    pub(super) tables: Vec<NamedTable>,
    /// What `*` and a name without a table can mean. A column that a join has merged is here only once.
    pub(super) columns: Vec<Column>,
}

#[derive(Clone)]
pub(super) struct NamedTable {
    pub(super) names: Vec<String>,
    pub(super) columns: Vec<Column>,
    /// The SQL of a container's key columns.
    pub(super) key: Vec<String>,
}

/// A column of a table or of a query.
#[derive(Clone, Debug)]
pub(super) struct Column {
    /// Its heading in a result: a name, an alias, or the expression as it was written.
    pub(super) label: String,
    /// PostgreSQL's name for an expression without an alias.
    pub(super) implicit_name: Option<String>,
    pub(super) term: Term,
}

impl Column {
    pub(super) fn new(label: impl Into<String>, term: Term) -> Self {
        Self { label: label.into(), implicit_name: None, term }
    }
}

/// The positions of the columns that have this name.
pub(super) fn positions_named<'c>(columns: impl Iterator<Item = &'c Column>, name: &str) -> Vec<usize> {
    let (mut labelled, mut implicit) = (Vec::new(), Vec::new());
    for (position, column) in columns.enumerate() {
        if column.label.eq_ignore_ascii_case(name) {
            labelled.push(position);
        } else if column.implicit_name.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(name)) {
            implicit.push(position);
        }
    }
    if labelled.is_empty() { implicit } else { labelled }
}

impl Names {
    pub(super) fn table(&self, name: &str) -> Option<&NamedTable> {
        self.tables.iter().find(|table| table.names.iter().any(|own| own.eq_ignore_ascii_case(name)))
    }
}

/// The part of a query that is being translated.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Clause {
    /// `FROM`, `VALUES` or `LIMIT`.
    #[default]
    Other,
    Where,
    GroupBy,
    Aggregate,
    Having,
    /// The arguments of a window function, and its window.
    Window,
    /// The select list and `ORDER BY`.
    Output,
}

impl Clause {
    /// Whether it is computed for each group instead of each row.
    pub(super) fn sees_groups(self) -> bool {
        matches!(self, Self::Having | Self::Window | Self::Output)
    }
}

impl fmt::Display for Clause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Other => "FROM, VALUES or LIMIT",
            Self::Where => "WHERE",
            Self::GroupBy => "GROUP BY",
            Self::Aggregate => "an aggregate",
            Self::Having => "HAVING",
            Self::Window => "a window function",
            Self::Output => "the select list",
        })
    }
}

pub(super) struct ColumnUse {
    /// The index of the scope that has the column.
    pub(super) level: usize,
    pub(super) sql: String,
    pub(super) name: String,
}

impl<'q> Translator<'_, 'q> {
    pub(super) fn level(&self) -> usize {
        self.scopes.len() - 1
    }

    pub(super) fn scope(&mut self) -> &mut Scope<'q> {
        let level = self.level();
        &mut self.scopes[level]
    }

    /// Translates something in a new, innermost scope.
    pub(super) fn scoped<T>(&mut self, translate: impl FnOnce(&mut Self) -> Checked<T>) -> Checked<T> {
        let first_use = self.uses.len();
        self.scopes.push(Scope::default());
        let result = translate(self);
        self.forget_uses(first_use);
        self.scopes.pop();
        result
    }

    pub(super) fn within<T>(
        &mut self,
        clause: Clause,
        translate: impl FnOnce(&mut Self) -> Checked<T>,
    ) -> Checked<T> {
        let outer = std::mem::replace(&mut self.scope().clause, clause);
        let result = translate(self);
        self.scope().clause = outer;
        result
    }

    /// Forgets the uses of the innermost scope's columns, from this one on.
    pub(super) fn forget_uses(&mut self, first_use: usize) {
        let level = self.level();
        self.uses.extract_if(first_use.., |used| used.level == level).for_each(drop);
    }

    pub(super) fn column(&mut self, table: Option<&str>, name: &str) -> Checked<Term> {
        let written = match table {
            Some(table) => format!("{table}.{name}"),
            None => name.to_owned(),
        };
        for level in (0..self.scopes.len()).rev() {
            let names = &self.scopes[level].names;
            let columns = match table.map(|table| names.table(table)) {
                None => &names.columns,
                Some(Some(table)) => &table.columns,
                Some(None) => continue,
            };
            let searched = columns.len();
            let found = match positions_named(columns.iter(), name)[..] {
                [] if table.is_some() => break,
                [] => None,
                [position] => Some(columns[position].term.clone()),
                _ => {
                    return Err(invalid(format!(
                        "ambiguous column name: {written}; name its table, or use aliases"
                    )));
                }
            };
            self.spend(searched)?;
            if let Some(term) = found {
                return Ok(self.used(level, term, written));
            }
        }
        if table.is_none()
            && let Some(term) = self.alias_or_function(name)?
        {
            return Ok(term);
        }
        if table.is_none() && self.query_text.contains(&format!("\"{name}\"")) {
            return Err(invalid(format!(
                "no such column: {name}; if this is a text, put it in single quotes"
            )));
        }
        Err(invalid(format!("no such column: {written}")))
    }

    /// Records the use of a column of the scope at `level`, and returns what it stands for there.
    pub(super) fn used(&mut self, level: usize, column: Term, name: String) -> Term {
        let scope = &self.scopes[level];
        let term = match &scope.range {
            Some((sql, start)) if *sql == column.sql && scope.clause.sees_groups() => start.clone(),
            _ => column,
        };
        self.uses.push(ColumnUse { level, sql: term.sql.clone(), name });
        term
    }

    fn alias_or_function(&mut self, name: &str) -> Checked<Option<Term>> {
        let function = name.to_ascii_lowercase();
        if BARE_FUNCTIONS.contains(&function.as_str()) {
            return self.function(&function, Vec::new()).map(Some);
        }
        // An alias cannot use an alias.
        let aliases = std::mem::take(&mut self.scope().aliases);
        self.spend(aliases.len())?;
        let mut found = aliases.iter().filter(|(alias, _)| alias.eq_ignore_ascii_case(name));
        let term = match (found.next(), found.next()) {
            (Some((_, value)), None) => Some(self.expression(value)?),
            (Some(_), Some(_)) => return Err(invalid(format!("ambiguous column name: {name}"))),
            _ => None,
        };
        self.scope().aliases = aliases;
        Ok(term)
    }

    /// Fails if the innermost query has used a column since `first_use` that does not have one value in each group.
    pub(super) fn check_grouping(&self, first_use: usize) -> Checked<()> {
        let level = self.level();
        let keys = &self.scopes[level].keys;
        match self.uses[first_use..].iter().find(|used| used.level == level && !keys.contains(&used.sql)) {
            None => Ok(()),
            Some(ColumnUse { name, .. }) => Err(invalid(format!(
                "the column {name} can have several values in a group; add it to GROUP BY, or use an aggregate such \
                 as min({name}). For the row with the largest value, use ORDER BY with LIMIT 1, or row_number()"
            ))),
        }
    }
}
