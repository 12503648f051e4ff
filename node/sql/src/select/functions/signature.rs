//! The rows of the table of functions. A call, an operator or a cast that has no row is refused.
//!
//! Of the rows that the arguments fit, a call takes the one that converts the fewest, and of those the first. So the rows
//! of a name go from the narrowest types to the widest. An argument fits a type to which it
//! [widens](SqlType::widens_to). A quoted literal fits any type. If all arguments are such literals, a row for text is
//! preferred, and then one for `Double`, as in PostgreSQL. JSON can be given as text, and a value that results show as
//! a string, such as a date, can be given for text.
//!
//! In a row's SQL, `$1` to `$9` stand for the arguments, and `$*` for all of them, with commas between. An argument
//! needs no parentheses, and the SQL needs none around it. SQLite computes an argument as often as it is named.

use crate::select::types::SqlType;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignatureKind {
    Function,
    /// It is a prefix if it has one parameter.
    Operator,
    /// Its name is that of the type in lower case, and its further parameters are the type's sizes.
    Cast,
    /// Its SQL is one call that takes the arguments directly. SQLite must also be able to use it in a window.
    Aggregate,
    /// It needs a window. Its SQL is one call.
    Window,
    /// It stands in `FROM`. Its SQL gives a JSON array or object of strings and integers, and each member is a row.
    /// The member's value is the row's last column, and has the type of the result. Before that, the row has the
    /// member's key, if the signature has a type for it.
    Table {
        key: Option<SqlType>,
    },
}

#[derive(Clone, Copy, Debug)]
pub struct Signature {
    pub kind: SignatureKind,
    /// In lower case.
    pub name: &'static str,
    pub parameters: &'static [SqlType],
    pub result: SqlType,
    /// Whether the last parameter can be given any number of times, or not at all.
    pub is_variadic: bool,
    /// Whether PostgreSQL lacks it.
    pub is_extension: bool,
    pub(in crate::select) sql: &'static str,
}

impl Signature {
    pub(super) const fn variadic(self) -> Self {
        Self { is_variadic: true, ..self }
    }

    pub(super) const fn extension(self) -> Self {
        Self { is_extension: true, ..self }
    }

    /// The type of the argument at `index`, if there can be one.
    pub fn parameter(&self, index: usize) -> Option<SqlType> {
        match self.parameters.get(index) {
            None if self.is_variadic => self.parameters.last().copied(),
            parameter => parameter.copied(),
        }
    }

    pub(in crate::select) fn takes(&self, count: usize) -> bool {
        if self.is_variadic { count + 1 >= self.parameters.len() } else { count == self.parameters.len() }
    }
}

type Types = &'static [SqlType];
type Sql = &'static str;

pub(super) const fn function(name: &'static str, parameters: Types, result: SqlType, sql: Sql) -> Signature {
    let kind = SignatureKind::Function;
    Signature { kind, name, parameters, result, is_variadic: false, is_extension: false, sql }
}

pub(super) const fn operator(name: &'static str, parameters: Types, result: SqlType, sql: Sql) -> Signature {
    Signature { kind: SignatureKind::Operator, ..function(name, parameters, result, sql) }
}

pub(super) const fn cast(name: &'static str, parameters: Types, result: SqlType, sql: Sql) -> Signature {
    Signature { kind: SignatureKind::Cast, ..function(name, parameters, result, sql) }
}

pub(super) const fn aggregate(name: &'static str, parameters: Types, result: SqlType, sql: Sql) -> Signature {
    Signature { kind: SignatureKind::Aggregate, ..function(name, parameters, result, sql) }
}

pub(super) const fn window(name: &'static str, parameters: Types, result: SqlType, sql: Sql) -> Signature {
    Signature { kind: SignatureKind::Window, ..function(name, parameters, result, sql) }
}

pub(super) const fn table(
    name: &'static str,
    parameters: Types,
    key: Option<SqlType>,
    value: SqlType,
    sql: Sql,
) -> Signature {
    Signature { kind: SignatureKind::Table { key }, ..function(name, parameters, value, sql) }
}
