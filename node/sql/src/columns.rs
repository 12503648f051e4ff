//! Parses column lists in `CREATE TABLE` syntax. A name is known by its position, so any word can be one.

use txfamilies::container::limits::COLUMNS;
use txfamilies::container::{Column, ColumnType, Identifier, TableSchema};

use crate::lexer::{Lexeme, split};
use crate::select::is_reserved;
use crate::type_names::{column_type, written};

/// The words that begin a constraint, and thus end a type.
const CONSTRAINTS: [&str; 15] = [
    "AS",
    "AUTOINCREMENT",
    "AUTO_INCREMENT",
    "CHECK",
    "COLLATE",
    "CONSTRAINT",
    "DEFAULT",
    "GENERATED",
    "IDENTITY",
    "NOT",
    "NULL",
    "PRIMARY",
    "PRIVATE",
    "REFERENCES",
    "UNIQUE",
];

/// Checks a name, and explains what is wrong with it.
type NameParser = fn(&str) -> Result<Identifier, String>;

/// Parses text such as `ts TIMESTAMP, value DOUBLE NOT NULL, PRIMARY KEY (ts)`.
pub fn parse_columns(text: &str) -> Result<TableSchema, String> {
    match ColumnList::parse(text, str::parse)? {
        list if list.private.is_empty() => list.schema(),
        _ => Err("PRIVATE is not supported here".to_owned()),
    }
}

#[derive(Debug, Default)]
pub struct ColumnList {
    pub columns: Vec<Column>,
    /// Those with PRIVATE. They are not among `columns`.
    pub private: Vec<Column>,
    /// Empty if the list has no PRIMARY KEY.
    pub key: Vec<Identifier>,
    /// What the user may not expect of these columns.
    pub notes: Vec<String>,
}

impl ColumnList {
    pub fn parse(text: &str, parse_name: NameParser) -> Result<Self, String> {
        let mut list = Self::default();
        for item in items(&split(text)?, 0) {
            match item {
                [constraint, _, rest @ ..] if constraint.is("CONSTRAINT") && is_table_constraint(rest) => {
                    list.add_table_constraint(rest, parse_name)?;
                }
                _ if is_table_constraint(item) => list.add_table_constraint(item, parse_name)?,
                _ => list.add_column(item, parse_name)?,
            }
        }
        let all = [&list.columns[..], &list.private].concat();
        match all.len() {
            1..=COLUMNS => list.notes.extend(keyword_notes(&all)),
            _ => return Err(format!("expected 1 to {COLUMNS} columns, each with a name and a type")),
        }
        Ok(list)
    }

    pub fn schema(&self) -> Result<TableSchema, String> {
        if self.key.is_empty() {
            return Err("a container needs a PRIMARY KEY".to_owned());
        }
        if let Some(Column { name, .. }) = self.private.iter().find(|column| self.key.contains(&column.name))
        {
            return Err(format!(
                "column {name}: a key cannot be PRIVATE; use a case number or a random id as the key"
            ));
        }
        let is_decimal = |column: &&Column| matches!(column.kind, ColumnType::Decimal(_));
        match self.columns.iter().filter(is_decimal).find(|column| self.key.contains(&column.name)) {
            Some(Column { name, .. }) => Err(format!(
                "column {name}: a DECIMAL cannot be part of a key; use LONG for whole numbers, or STRING"
            )),
            None => TableSchema::new(self.columns.clone(), &self.key),
        }
    }

    fn add_column(&mut self, item: &[Lexeme<'_>], parse_name: NameParser) -> Result<(), String> {
        let (text, rest) = leading_name(item);
        let name = parse_name(&text)?;
        let length = rest.iter().position(|word| word.is_any(&CONSTRAINTS)).unwrap_or(rest.len());
        let (words, mut constraints) = rest.split_at(length);
        let (kind, caveat) = column_type(words).map_err(|reason| match words {
            [second, rest @ ..] if column_type(rest).is_ok() => {
                format!("column {name}: {reason}. A name has no spaces: did you mean {name}_{}?", second.text)
            }
            _ => format!("column {name}: {reason}"),
        })?;
        self.notes.extend(caveat.map(|caveat| format!("{name} {} becomes {kind}: {caveat}", written(words))));
        let mut column = Column::new(name, kind);
        let mut is_private = false;
        while !constraints.is_empty() {
            constraints = match constraints {
                [constraint, _, rest @ ..] if constraint.is("CONSTRAINT") => rest,
                [null, rest @ ..] if null.is("NULL") => rest,
                [private, rest @ ..] if private.is("PRIVATE") => {
                    is_private = true;
                    rest
                }
                [not, null, rest @ ..] if not.is("NOT") && null.is("NULL") => {
                    column.not_null = true;
                    rest
                }
                [primary, key, rest @ ..] if primary.is("PRIMARY") && key.is("KEY") => {
                    self.set_key(vec![column.name.clone()])?;
                    without_direction(rest)
                }
                _ => return Err(unsupported(constraints)),
            };
        }
        if is_private { &mut self.private } else { &mut self.columns }.push(column);
        Ok(())
    }

    fn add_table_constraint(&mut self, item: &[Lexeme<'_>], parse_name: NameParser) -> Result<(), String> {
        let names = match item {
            [primary, _key, _open, names @ .., close] if primary.is("PRIMARY") && close.is(")") => names,
            _ => return Err(unsupported(item)),
        };
        let key = items(names, 1).map(|item| {
            let (text, rest) = leading_name(item);
            match without_direction(rest) {
                [] => parse_name(&text),
                rest => Err(unsupported(rest)),
            }
        });
        self.set_key(key.collect::<Result<_, _>>()?)
    }

    fn set_key(&mut self, key: Vec<Identifier>) -> Result<(), String> {
        match std::mem::replace(&mut self.key, key).is_empty() {
            true => Ok(()),
            false => {
                Err("there is more than one PRIMARY KEY; for several columns, end with PRIMARY KEY (a, b)"
                    .into())
            }
        }
    }
}

/// Splits a list at the commas that `depth` pairs of parentheses enclose. No item is empty.
fn items<'l, 'a>(list: &'l [Lexeme<'a>], depth: usize) -> impl Iterator<Item = &'l [Lexeme<'a>]> {
    list.split(move |word| word.depth == depth && word.is(",")).filter(|item| !item.is_empty())
}

fn is_table_constraint(item: &[Lexeme<'_>]) -> bool {
    match item {
        [first, key, open, ..] if first.is_any(&["PRIMARY", "FOREIGN"]) => key.is("KEY") && open.is("("),
        [first, open, ..] => first.is_any(&["CHECK", "UNIQUE"]) && open.is("("),
        _ => false,
    }
}

/// Splits off the name, which is quoted or reaches to the first space, as in `b-c`.
fn leading_name<'l, 'a>(item: &'l [Lexeme<'a>]) -> (String, &'l [Lexeme<'a>]) {
    if let [first, rest @ ..] = item
        && let Some(quoted) = first.name().filter(|name| *name != first.text)
    {
        return (quoted.to_owned(), rest);
    }
    let length = item.iter().skip(1).position(|word| !word.gap.is_empty()).map_or(item.len(), |at| at + 1);
    (written(&item[..length]), &item[length..])
}

/// Skips ASC or DESC, which make no difference to a key.
fn without_direction<'l, 'a>(words: &'l [Lexeme<'a>]) -> &'l [Lexeme<'a>] {
    match words {
        [direction, rest @ ..] if direction.is_any(&["ASC", "DESC"]) => rest,
        _ => words,
    }
}

fn unsupported(words: &[Lexeme<'_>]) -> String {
    let word = words.first().map_or("", |word| word.text).escape_debug();
    format!("{word} is not supported: a column has a name, a type, and optionally NOT NULL")
}

/// A note for each name that a query would not take for the column unless it is quoted.
fn keyword_notes(columns: &[Column]) -> impl Iterator<Item = String> {
    let names = columns.iter().map(|column| column.name.as_str()).filter(|name| is_reserved(name));
    names.map(|name| format!("in a query, write the column {name} in double quotes: \"{name}\""))
}
