//! Reads and translates queries: `SELECT`, `VALUES`, and compounds of them.

use super::Translator;
use super::rules::{by_column, merge};
use super::sources::NameScope;
use super::term::{SqlTerm, SqlType, TermForm, TypedColumn, TypedQuery, list};
use super::tokens::{TokenCursor, is_name, unquoted};
use crate::select::error::{ONLY_SELECT, WRITES};
use crate::sqlite::identifier;

/// SQLite's limit.
const COLUMNS: usize = 2000;

/// One `SELECT` or `VALUES` of a compound.
struct QueryArm {
    query: TypedQuery,
    /// The tokens of the columns' expressions with their positions, by which `ORDER BY` can refer to them.
    expressions: Vec<(String, usize)>,
}

impl Translator<'_> {
    /// `defines` is the index of the common table whose query this is.
    pub(super) fn query(&mut self, defines: Option<usize>) -> Result<TypedQuery, String> {
        self.nested(|this| {
            let outer_tables = this.common_tables.len();
            this.queries += 1;
            let with = this.with()?;
            let TypedQuery { sql, columns } = this.compound(defines)?;
            let limit = this.limit()?;
            this.queries -= 1;
            this.common_tables.truncate(outer_tables);
            this.spend(with.len() + sql.len())?;
            Ok(TypedQuery { sql: with + &sql + &limit, columns })
        })
    }

    fn limit(&mut self) -> Result<String, String> {
        let mut sql = self.clause("LIMIT")?;
        if !sql.is_empty() {
            sql += &(self.clause("OFFSET")? + &self.clause(",")?);
        }
        Ok(sql)
    }

    fn clause(&mut self, keyword: &str) -> Result<String, String> {
        Ok(if self.tokens.eat(keyword) {
            format!(" {keyword} {}", self.expression()?.sql)
        } else {
            String::new()
        })
    }

    fn compound(&mut self, defines: Option<usize>) -> Result<TypedQuery, String> {
        let (mut arms, mut operators) = (Vec::new(), vec![""]);
        loop {
            self.scopes.push(NameScope::default());
            let mut arm = if self.tokens.eat("VALUES") { self.values()? } else { self.select()? };
            let operator = self.tokens.eat_any(&["UNION ALL", "UNION", "INTERSECT", "EXCEPT"]);
            let is_alone = operator.is_empty() && arms.is_empty();
            if is_alone {
                arm.query.sql += &self.order_by()?;
            }
            if self.scopes.pop().is_some_and(|scope| scope.has_text_key && scope.has_inherited_range) {
                return Err("a RANGE over times or decimals needs the ORDER BY in the same window".to_owned());
            }
            if is_alone {
                return Ok(arm.query);
            }
            if let Some(index) = defines {
                self.common_tables[index].columns.get_or_insert_with(|| arm.query.columns.clone());
            }
            arms.push(arm);
            if operator.is_empty() {
                let mut query = combine(&arms, &operators)?;
                query.sql += &self.compound_order(&arms)?;
                return Ok(query);
            }
            operators.push(operator);
        }
    }

    /// Refers to the columns by position, since their expressions are no longer as they were written.
    fn compound_order(&mut self, arms: &[QueryArm]) -> Result<String, String> {
        if !self.tokens.eat("ORDER BY") {
            return Ok(String::new());
        }
        let terms = self.separated(|this| {
            let (start, is_position) = (this.tokens.at, this.tokens.peek(0).parse::<u64>().is_ok());
            this.tokens.skip();
            this.tokens.skip_until(|next| next.is_any(&[",", "COLLATE", "ASC", "DESC", "NULLS", "LIMIT"]));
            let (term, rest) = (this.tokens.copy_since(start), this.tokens.at);
            this.tokens.skip_until(|next| next.is_any(&[",", "LIMIT"]));
            let name = unquoted(&term);
            let position = arms.iter().filter(|_| !is_position || rest > start + 1).find_map(|arm| {
                let by_name =
                    arm.query.columns.iter().position(|column| column.name.eq_ignore_ascii_case(&name));
                by_name.or_else(|| Some(arm.expressions.iter().find(|(tokens, _)| *tokens == term)?.1))
            });
            let term = position.map_or(term, |position| (position + 1).to_string());
            Ok(format!("{term} {}", this.tokens.copy_since(rest)))
        })?;
        Ok(format!(" ORDER BY {}", list(terms)))
    }

    fn values(&mut self) -> Result<QueryArm, String> {
        let rows = self.separated(|this| {
            this.tokens.expect("(")?;
            this.closed(Self::expressions)
        })?;
        let (rows, kinds) = merge_rows(rows)?;
        let rows = list(rows.iter().map(|row| format!("({})", list(row.iter().map(SqlTerm::collated)))));
        let columns =
            (1..).zip(kinds).map(|(number, kind)| TypedColumn::new(format!("column{number}"), kind));
        let query = TypedQuery { sql: format!("VALUES {rows}"), columns: columns.collect() };
        Ok(QueryArm { query, expressions: Vec::new() })
    }

    fn select(&mut self) -> Result<QueryArm, String> {
        if self.tokens.is_any(&WRITES) {
            return Err(ONLY_SELECT.to_owned());
        }
        self.tokens.expect("SELECT")?;
        let quantifier = self.tokens.eat_any(&["DISTINCT", "ALL"]);
        // The result columns need the types of the tables, so FROM is read first.
        let start = self.tokens.at;
        self.tokens.skip_until(TokenCursor::begins_clause);
        let (end, mut from) = (self.tokens.at, Vec::new());
        let keyword = self.tokens.eat_any(&["FROM"]);
        if !keyword.is_empty() {
            self.joins(&mut from)?;
        }
        let resume = std::mem::replace(&mut self.tokens.at, start);
        let query = TypedQuery { sql: String::new(), columns: Vec::new() };
        let (mut arm, mut aliases) = (QueryArm { query, expressions: Vec::new() }, Vec::new());
        let results = list(self.separated(|this| this.result(&mut arm, &mut aliases))?);
        if self.tokens.at != end {
            return Err(self.tokens.unexpected());
        }
        self.tokens.at = resume;
        self.scope().aliases = aliases;
        let from = self.write_from(from)?;
        arm.query.sql = format!("SELECT {quantifier} {results} {keyword}{from}{}", self.clauses()?);
        Ok(arm)
    }

    /// Reads one item after `SELECT`.
    fn result(&mut self, arm: &mut QueryArm, aliases: &mut Vec<TypedColumn>) -> Result<String, String> {
        let start = self.tokens.at;
        let is_table =
            is_name(self.tokens.peek(0)) && self.tokens.peek(1) == "." && self.tokens.peek(2) == "*";
        if is_table || self.tokens.is("*") {
            let table = is_table.then(|| self.tokens.name()).transpose()?;
            self.tokens.eat_any(&["*", ". *"]);
            let columns = self.scope().star(table.as_deref());
            arm.query.columns.extend(self.counted(columns)?);
            return match arm.query.columns.len() {
                ..=COLUMNS => Ok(self.tokens.copy_since(start)),
                _ => Err("too many columns in result set".to_owned()),
            };
        }
        let term = self.expression()?;
        arm.expressions.push((self.tokens.copy_since(start), arm.query.columns.len()));
        let written = self.tokens.written_since(start);
        let alias = self.alias()?;
        aliases.extend(alias.iter().map(|alias| TypedColumn::new(alias, term.kind)));
        // SQLite would name the column after the translated expression.
        let (name, needs_alias) = match (alias, &term.form) {
            (Some(alias), _) => (alias, true),
            (None, TermForm::Column(name)) => (name.clone(), false),
            (None, TermForm::Collated(Some(name))) if self.queries > 1 => (name.clone(), false),
            (None, _) => (written.to_owned(), true),
        };
        let sql =
            term.collated() + &if needs_alias { format!(" AS {}", identifier(&name)) } else { String::new() };
        let kind = term.kind;
        arm.query.columns.push(TypedColumn {
            name,
            kind,
            constant: Some(term).filter(|it| it.constant().is_some()),
        });
        Ok(sql)
    }

    /// Reads the clauses between `FROM` and `ORDER BY`.
    fn clauses(&mut self) -> Result<String, String> {
        let mut sql = self.clause("WHERE")? + &self.keys("GROUP BY")? + &self.clause("HAVING")?;
        if self.tokens.eat("WINDOW") {
            let windows = self.separated(|this| {
                let name = this.tokens.take();
                this.tokens.expect("AS")?;
                Ok(format!("{name} AS {}", this.window()?))
            })?;
            sql += &format!(" WINDOW {}", list(windows));
        }
        Ok(sql)
    }

    fn keys(&mut self, keyword: &str) -> Result<String, String> {
        Ok(match self.tokens.eat(keyword) {
            true => format!(" {keyword} {}", list(self.expressions()?.iter().map(SqlTerm::collated))),
            false => String::new(),
        })
    }

    pub(super) fn order_by(&mut self) -> Result<String, String> {
        self.order_keys().map(|keys| write_order(&keys))
    }

    /// The keys of an `ORDER BY` clause, each with its direction.
    fn order_keys(&mut self) -> Result<Vec<(SqlTerm, String)>, String> {
        if !self.tokens.eat("ORDER BY") {
            return Ok(Vec::new());
        }
        self.separated(|this| {
            let key = this.expression()?;
            let direction = this.tokens.eat_any(&["ASC", "DESC"]);
            Ok((key, format!("{direction} {}", this.tokens.eat_any(&["NULLS FIRST", "NULLS LAST"]))))
        })
    }

    /// Reads the definition of a window, with its parentheses.
    pub(super) fn window(&mut self) -> Result<String, String> {
        self.tokens.expect("(")?;
        let has_base = !self.tokens.is_any(&["PARTITION", "ORDER", "ROWS", "RANGE", "GROUPS", ")"]);
        let base = if has_base { self.tokens.take() } else { "" };
        let partition = self.keys("PARTITION BY")?;
        let mut keys = self.order_keys()?;
        let (start, is_range) = (self.tokens.at, self.tokens.is("RANGE"));
        let mut has_distance = false;
        while !self.tokens.is_any(&[")", ""]) {
            let is_unbounded = self.tokens.eat("UNBOUNDED");
            has_distance |= is_range && !is_unbounded && self.tokens.is_any(&["PRECEDING", "FOLLOWING"]);
            self.tokens.skip();
        }
        let frame = self.tokens.copy_since(start);
        self.tokens.expect(")")?;
        // SQLite ignores the distance if the key is text.
        if has_distance
            && let Some((key, _)) = keys.first_mut().filter(|(key, _)| key.kind.collation().is_some())
        {
            *key = key.clone().numeric()?.convert(SqlType::Real)?;
        }
        let scope = self.scope();
        scope.has_text_key |= frame.is_empty() && keys.iter().any(|(key, _)| key.kind.collation().is_some());
        scope.has_inherited_range |= has_distance && keys.is_empty();
        Ok(format!("({base}{partition}{} {frame})", write_order(&keys)))
    }
}

fn write_order(keys: &[(SqlTerm, String)]) -> String {
    let terms = list(keys.iter().map(|(key, direction)| format!("{} {direction}", key.collated())));
    if keys.is_empty() { terms } else { format!(" ORDER BY {terms}") }
}

/// Converts each column of `rows` to its common type. Also returns these types.
fn merge_rows(rows: Vec<Vec<SqlTerm>>) -> Result<(Vec<Vec<SqlTerm>>, Vec<SqlType>), String> {
    let mut kinds = Vec::new();
    let rows = by_column(rows, |column| {
        let (mut terms, kind) = merge(column)?;
        // The first row gives the column its collation.
        if let Some(first) = terms.first_mut().filter(|first| first.kind == SqlType::Null) {
            *first = SqlTerm::new(first.sql.clone(), kind);
        }
        kinds.push(kind);
        Ok(terms)
    })?;
    Ok((rows, kinds))
}

fn combine(arms: &[QueryArm], operators: &[&str]) -> Result<TypedQuery, String> {
    let (rows, kinds) = merge_rows(arms.iter().map(|arm| arm.query.terms()).collect())?;
    let parts = arms.iter().zip(rows).zip(operators);
    let sql =
        parts.map(|((arm, row), operator)| format!(" {operator} {}", arm.query.projected(&row))).collect();
    let columns = arms[0].query.columns.iter().zip(kinds);
    Ok(TypedQuery {
        sql,
        columns: columns.map(|(column, kind)| TypedColumn::new(&column.name, kind)).collect(),
    })
}
