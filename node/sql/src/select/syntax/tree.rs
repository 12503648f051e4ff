//! The syntax tree of a query. Names are without their quotes, and operators have one spelling each.

pub(in crate::select) struct ParsedStatement {
    /// `EXPLAIN`, `EXPLAIN QUERY PLAN`, or nothing.
    pub(in crate::select) explain: &'static str,
    pub(in crate::select) query: Query,
    /// The highest number of a parameter.
    pub(in crate::select) parameters: usize,
}

pub(in crate::select) struct Query {
    pub(in crate::select) with: Vec<CommonTable>,
    pub(in crate::select) is_recursive: bool,
    pub(in crate::select) body: QueryBody,
    pub(in crate::select) order: Vec<SortKey>,
    pub(in crate::select) limit: Option<Expression>,
    pub(in crate::select) offset: Option<Expression>,
}

pub(in crate::select) struct CommonTable {
    pub(in crate::select) name: String,
    pub(in crate::select) columns: Vec<String>,
    /// `MATERIALIZED`, `NOT MATERIALIZED`, or nothing.
    pub(in crate::select) materialized: &'static str,
    pub(in crate::select) query: Query,
}

pub(in crate::select) enum QueryBody {
    Select(Box<Select>),
    Values(Vec<Vec<Expression>>),
    /// A query in parentheses.
    Nested(Box<Query>),
    /// Set operations, which apply from left to right.
    Compound(Box<QueryBody>, Vec<(&'static str, QueryBody)>),
}

pub(in crate::select) struct Select {
    pub(in crate::select) is_distinct: bool,
    pub(in crate::select) items: Vec<SelectItem>,
    pub(in crate::select) from: Vec<JoinedTables>,
    pub(in crate::select) filter: Option<Expression>,
    pub(in crate::select) grouping: Grouping,
    pub(in crate::select) having: Option<Expression>,
    pub(in crate::select) windows: Vec<(String, Window)>,
}

pub(in crate::select) enum SelectItem {
    /// `*` or `table.*`.
    All(Option<String>),
    Value {
        value: Expression,
        alias: Option<String>,
        is_alias_quoted: bool,
        written: String,
    },
}

pub(in crate::select) enum Grouping {
    /// There are none without `GROUP BY`.
    Keys(Vec<Expression>),
    /// GridDB's `GROUP BY RANGE(time) EVERY (count, unit, offset, zone)`.
    Range { time: Expression, count: i64, unit: String, offset: i64, zone: Option<String> },
}

pub(in crate::select) struct SortKey {
    pub(in crate::select) value: Expression,
    /// Whether it ends with a name in quotes.
    pub(in crate::select) is_quoted: bool,
    pub(in crate::select) is_descending: bool,
    pub(in crate::select) are_nulls_first: bool,
}

/// One of the items that commas separate in `FROM`.
pub(in crate::select) struct JoinedTables {
    pub(in crate::select) first: Table,
    pub(in crate::select) joins: Vec<Join>,
}

pub(in crate::select) struct Join {
    pub(in crate::select) kind: JoinKind,
    pub(in crate::select) table: Table,
    pub(in crate::select) condition: JoinCondition,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::select) enum JoinKind {
    Inner,
    Left,
    Right,
    Full,
}

pub(in crate::select) enum JoinCondition {
    Cross,
    Natural,
    Using(Vec<String>),
    On(Expression),
}

pub(in crate::select) struct Table {
    pub(in crate::select) source: TableSource,
    pub(in crate::select) alias: Option<String>,
    /// New names for the first columns.
    pub(in crate::select) columns: Vec<String>,
}

pub(in crate::select) enum TableSource {
    Named(String),
    Function(String, Vec<Expression>),
    Query(Box<Query>),
    Joined(Box<JoinedTables>),
}

pub(in crate::select) enum Expression {
    Null,
    Bool(bool),
    /// As it is written, with its sign.
    Number(String),
    Text(String),
    /// In hex.
    Blob(String),
    /// From 1.
    Parameter(usize),
    Column {
        table: Option<String>,
        name: String,
    },
    Row(Vec<Expression>),
    Subquery(Box<Query>),
    Exists(Box<Query>),
    Not(Box<Expression>),
    /// `AND` or `OR`.
    Logical(&'static str, Vec<Expression>),
    /// SQLite's `IS` and `IS NOT` are among the operators.
    Comparison(Box<Expression>, &'static str, Box<Expression>),
    IsNull(Box<Expression>),
    /// `IS TRUE`, `IS FALSE`, or `IS UNKNOWN`.
    IsTruth(Box<Expression>, Option<bool>),
    In(Box<Expression>, Vec<Expression>),
    InQuery(Box<Expression>, Box<Query>),
    Between(Box<[Expression; 3]>),
    /// A prefix, or `like`, `ilike` or `glob` with the text, the pattern and perhaps the escape.
    Operator(&'static str, Vec<Expression>),
    /// Operators that apply from left to right. The list is flat, so that a long sum needs no deep recursion.
    Chain(Box<Expression>, Vec<(&'static str, Expression)>),
    Cast(Box<Expression>, TypeName),
    Collate(Box<Expression>, String),
    Case(Box<Case>),
    Call(Box<Call>),
}

pub(in crate::select) struct TypeName {
    /// In upper case, with single spaces.
    pub(in crate::select) name: String,
    pub(in crate::select) sizes: Vec<i64>,
}

pub(in crate::select) struct Case {
    pub(in crate::select) subject: Option<Expression>,
    pub(in crate::select) branches: Vec<(Expression, Expression)>,
    pub(in crate::select) otherwise: Option<Expression>,
}

#[derive(Default)]
pub(in crate::select) struct Call {
    /// In lower case.
    pub(in crate::select) name: String,
    pub(in crate::select) arguments: Vec<Expression>,
    pub(in crate::select) is_distinct: bool,
    pub(in crate::select) order: Vec<SortKey>,
    pub(in crate::select) filter: Option<Expression>,
    pub(in crate::select) window: Option<Window>,
}

#[derive(Default)]
pub(in crate::select) struct Window {
    /// The named window that it continues.
    pub(in crate::select) base: Option<String>,
    pub(in crate::select) partition: Vec<Expression>,
    pub(in crate::select) order: Vec<SortKey>,
    pub(in crate::select) frame: Option<Frame>,
}

pub(in crate::select) struct Frame {
    /// `ROWS`, `RANGE` or `GROUPS`.
    pub(in crate::select) unit: &'static str,
    pub(in crate::select) bounds: [FrameBound; 2],
    /// A phrase that begins with `EXCLUDE`, or nothing.
    pub(in crate::select) exclusion: &'static str,
}

/// Such as `CURRENT ROW`, or a distance with `PRECEDING`.
pub(in crate::select) struct FrameBound {
    pub(in crate::select) distance: Option<Expression>,
    pub(in crate::select) words: &'static str,
}

impl Expression {
    pub(super) fn call(name: &str, arguments: Vec<Self>) -> Self {
        Self::Call(Box::new(Call { name: name.to_owned(), arguments, ..Call::default() }))
    }

    /// The name that PostgreSQL gives to a column with this value. `ORDER BY` and an outer query can use it.
    pub(in crate::select) fn implicit_name(&self) -> Option<&str> {
        match self {
            Self::Column { name, .. } => Some(name),
            Self::Call(call) => Some(&call.name),
            Self::Cast(value, _) | Self::Collate(value, _) => value.implicit_name(),
            Self::Case(case) => case.otherwise.as_ref()?.implicit_name(),
            Self::Subquery(query) => query.body.first_name(),
            _ => None,
        }
    }
}

impl QueryBody {
    fn first_name(&self) -> Option<&str> {
        match self {
            Self::Select(select) => match select.items.first()? {
                SelectItem::Value { value, alias, .. } => alias.as_deref().or_else(|| value.implicit_name()),
                SelectItem::All(_) => None,
            },
            Self::Values(_) => None,
            Self::Nested(query) => query.body.first_name(),
            Self::Compound(first, _) => first.first_name(),
        }
    }
}
