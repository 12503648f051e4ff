//! A translated query. Its columns stay apart from the rest of its SQL, so that they can still be converted.

use super::list;
use super::scope::Column;
use super::term::{Form, Term};
use crate::select::SqlType;

pub(super) struct Rows {
    /// A `WITH` clause, or nothing.
    pub(super) with: String,
    pub(super) body: RowsBody,
    /// In SQL, they are named `c0`, `c1` and so on.
    pub(super) columns: Vec<Column>,
    /// `ORDER BY` and `LIMIT`, or nothing.
    pub(super) ending: String,
    pub(super) has_limit: bool,
    pub(super) has_at_most_one: bool,
}

pub(super) enum RowsBody {
    /// `rest` is what follows the select list.
    Select { is_distinct: bool, rest: String },
    /// Set operations. The terms of the columns are stand-ins.
    Compound(String),
}

impl Rows {
    pub(super) fn new(body: RowsBody, columns: Vec<Column>) -> Self {
        Self {
            with: String::new(),
            body,
            columns,
            ending: String::new(),
            has_limit: false,
            has_at_most_one: false,
        }
    }

    pub(super) fn sql(&self) -> String {
        let Self { with, body, columns, ending, .. } = self;
        match body {
            RowsBody::Compound(sql) => format!("{with}{sql}{ending}"),
            RowsBody::Select { is_distinct, rest } => {
                let quantifier = if *is_distinct { "DISTINCT " } else { "" };
                let named =
                    |(index, column): (usize, &Column)| format!("{} AS c{index}", column.term.collated());
                format!(
                    "{with}SELECT {quantifier}{}{rest}{ending}",
                    list(columns.iter().enumerate().map(named))
                )
            }
        }
    }

    /// Whether SQLite takes it as it is before a set operation or an `ORDER BY`.
    pub(super) fn is_bare(&self) -> bool {
        self.with.is_empty() && self.ending.is_empty()
    }

    /// Whether its terms can be replaced, and it can follow a set operation.
    pub(super) fn is_simple(&self) -> bool {
        self.is_bare() && matches!(self.body, RowsBody::Select { is_distinct: false, .. })
    }

    /// The terms for its columns in a query that selects from it.
    pub(super) fn stand_ins(&self) -> Vec<Term> {
        let stand_in = |(index, column): (usize, &Column)| column.term.as_column(format!("c{index}"));
        self.columns.iter().enumerate().map(stand_in).collect()
    }

    /// A simple query with the same rows.
    pub(super) fn wrapped(self) -> Self {
        let body = RowsBody::Select { is_distinct: false, rest: format!(" FROM ({})", self.sql()) };
        let terms = self.stand_ins();
        let columns = self.columns.into_iter().zip(terms).map(|(column, term)| match column.term.kind {
            // The literal can still take a type.
            SqlType::Untyped if column.term.is_constant() => column,
            _ => Column { term, ..column },
        });
        Self { has_at_most_one: self.has_at_most_one, ..Self::new(body, columns.collect()) }
    }

    /// The query, made to fail on a second row. SQLite would ignore that row.
    pub(super) fn at_most_one(self) -> Self {
        if self.has_at_most_one {
            return self;
        }
        let mut rows = self.wrapped();
        for (index, column) in rows.columns.iter_mut().enumerate() {
            column.term.sql = format!("_only(c{index})");
            column.term.form = Form::Other;
        }
        rows
    }

    /// The value of a query with one column and at most one row.
    pub(super) fn as_value(&self) -> Term {
        Term { form: Form::Other, ..self.columns[0].term.as_column(format!("({})", self.sql())) }
    }
}
