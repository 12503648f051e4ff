//! The select list, and the keys of `GROUP BY` and `ORDER BY`, which can refer to its items.

use super::Translator;
use super::comparison::{Compared, check_comparable};
use super::scope::{Column, positions_named};
use super::term::Term;
use crate::select::SqlType;
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Expression, SelectItem, SortKey};

/// SQLite's limit.
const COLUMNS: usize = 2000;

/// An item of the select list, with `*` replaced by its columns.
pub(super) struct OutputItem<'q> {
    /// Its term is that of the table's column, if there is no expression.
    pub(super) column: Column,
    expression: Option<&'q Expression>,
}

impl<'q> Translator<'_, 'q> {
    pub(super) fn output_items(&mut self, items: &'q [SelectItem]) -> Checked<Vec<OutputItem<'q>>> {
        let mut outputs = Vec::new();
        for item in items {
            match item {
                SelectItem::All(table) => {
                    let columns = self.all_columns(table.as_deref())?;
                    outputs.extend(columns.into_iter().map(|column| OutputItem { column, expression: None }));
                }
                SelectItem::Value { value, alias, written, .. } => {
                    let mut column = Column::new(written, Term::new("", SqlType::Null));
                    match (alias, value) {
                        (Some(name), _) => column.label.clone_from(name),
                        (None, Expression::Column { table, name }) => {
                            column.label = self.declared_name(table.as_deref(), name);
                            column.implicit_name = Some(name.clone());
                        }
                        (None, _) => column.implicit_name = value.implicit_name().map(str::to_owned),
                    }
                    outputs.push(OutputItem { column, expression: Some(value) });
                }
            }
            if outputs.len() > COLUMNS {
                return Err(invalid("too many columns in result set"));
            }
        }
        Ok(outputs)
    }

    fn all_columns(&mut self, table: Option<&str>) -> Checked<Vec<Column>> {
        let scope = self.scope();
        match table.map(|name| (name, scope.names.table(name))) {
            None if scope.tables == 0 => Err(invalid("SELECT * needs a FROM clause")),
            None => Ok(scope.names.columns.clone()),
            Some((_, Some(table))) => Ok(table.columns.clone()),
            Some((name, None)) => Err(invalid(format!("no such table: {name}"))),
        }
    }

    /// A column's heading has the capitals of its definition.
    fn declared_name(&mut self, table: Option<&str>, name: &str) -> String {
        let names = &self.scope().names;
        let columns = match table.and_then(|table| names.table(table)) {
            Some(table) => &table.columns,
            None => &names.columns,
        };
        let mut labels = columns.iter().map(|column| column.label.as_str());
        labels.find(|label| label.eq_ignore_ascii_case(name)).unwrap_or(name).to_owned()
    }

    pub(super) fn output_term(&mut self, item: &OutputItem<'q>) -> Checked<Term> {
        match item.expression {
            Some(expression) => self.expression(expression),
            None => {
                self.spend(item.column.label.len() + item.column.term.sql.len())?;
                Ok(self.used(self.level(), item.column.term.clone(), item.column.label.clone()))
            }
        }
    }

    /// Names ignore capitals here, but in PostgreSQL `ORDER BY price` does not mean the alias `"Price"`. So the key is
    /// refused if it would mean a table's column there. `output` is the term that the key names.
    pub(super) fn check_capitals(
        &mut self,
        key: &SortKey,
        items: &[SelectItem],
        output: &Term,
    ) -> Checked<()> {
        let Expression::Column { table: None, name } = &key.value else { return Ok(()) };
        let columns = &self.scope().names.columns;
        let named = positions_named(columns.iter(), name);
        if named.iter().all(|position| columns[*position].term.sql == output.sql) {
            return Ok(());
        }
        let folded =
            |name: &str, is_quoted| if is_quoted { name.to_owned() } else { name.to_ascii_lowercase() };
        for item in items {
            if let SelectItem::Value { alias: Some(alias), is_alias_quoted, .. } = item
                && alias.eq_ignore_ascii_case(name)
                && folded(alias, *is_alias_quoted) != folded(name, key.is_quoted)
            {
                return Err(invalid(format!(
                    "ORDER BY {name} is ambiguous; write the alias {alias} as in the select list, with its quotes \
                     and capitals, or name the column's table"
                )));
            }
        }
        Ok(())
    }

    /// Here a name means a table's column before an item, and in `ORDER BY` it is the other way round.
    pub(super) fn group_key(&mut self, key: &'q Expression, items: &[OutputItem<'q>]) -> Checked<Term> {
        let is_table_column = match key {
            Expression::Column { table: None, name } => {
                !positions_named(self.scope().names.columns.iter(), name).is_empty()
            }
            _ => false,
        };
        let positions = output_positions(key, items.iter().map(|item| &item.column), "GROUP BY")?;
        match positions[..] {
            _ if is_table_column => self.expression(key),
            [] => self.expression(key),
            [position] => self.output_term(&items[position]),
            _ => Err(invalid("a name in GROUP BY is ambiguous; use its position")),
        }
    }
}

/// The positions of the output columns to which a key refers, by a number or by a name.
fn output_positions<'c>(
    key: &Expression,
    columns: impl Iterator<Item = &'c Column>,
    clause: &str,
) -> Checked<Vec<usize>> {
    match key {
        Expression::Column { table: None, name } => Ok(positions_named(columns, name)),
        Expression::Number(digits) => match (digits.parse::<usize>(), columns.count()) {
            (Ok(position), count) if (1..=count).contains(&position) => Ok(vec![position - 1]),
            (_, count) => {
                Err(invalid(format!("{clause} {digits} is not the position of a column, from 1 to {count}")))
            }
        },
        Expression::Text(_) | Expression::Parameter(_) | Expression::Null | Expression::Bool(_) => {
            Err(invalid(format!(
                "a constant in {clause} has no effect; write a column's name without quotes, or in double quotes"
            )))
        }
        _ => Ok(Vec::new()),
    }
}

/// The position of the output column that a key of `ORDER BY` names, if it names one.
pub(super) fn sorted_position(key: &Expression, columns: &[Column]) -> Checked<Option<usize>> {
    let positions = output_positions(key, columns.iter(), "ORDER BY")?;
    match positions.split_first() {
        Some((first, others))
            if others.iter().any(|other| columns[*other].term.sql != columns[*first].term.sql) =>
        {
            Err(invalid(format!("ORDER BY {} is ambiguous; name its table", columns[*first].label)))
        }
        _ => Ok(positions.first().copied()),
    }
}

/// One key of an `ORDER BY`, in which `sql` stands for the term.
pub(super) fn sort_term(term: &Term, sql: &str, key: &SortKey) -> Checked<String> {
    check_comparable(term.kind, Compared::ForOrder)?;
    let direction = if key.is_descending { "DESC" } else { "ASC" };
    // SQLite's indexes have NULL first. Any other order can cost a sort, which a column without NULL does not need.
    let nulls = match (term.is_nullable(), key.are_nulls_first) {
        (false, _) => "",
        (true, true) => " NULLS FIRST",
        (true, false) => " NULLS LAST",
    };
    Ok(format!("{sql} {direction}{nulls}"))
}

/// The SQL of a key. SQLite would take an integer for a position, also behind signs and parentheses.
pub(super) fn key_sql(term: &Term) -> String {
    let is_integer =
        term.sql.chars().all(|character| character.is_ascii_digit() || "()+- ".contains(character));
    if term.is_constant() || is_integer { format!("coalesce({}, NULL)", term.sql) } else { term.collated() }
}
