//! Parses the tables and joins of `FROM`.

use super::Parser;
use super::tree::{Join, JoinCondition, JoinKind, JoinedTables, Table, TableSource};
use crate::select::error::{Checked, invalid};

const JOINS: [(&str, JoinKind); 8] = [
    ("JOIN", JoinKind::Inner),
    ("INNER JOIN", JoinKind::Inner),
    ("LEFT JOIN", JoinKind::Left),
    ("LEFT OUTER JOIN", JoinKind::Left),
    ("RIGHT JOIN", JoinKind::Right),
    ("RIGHT OUTER JOIN", JoinKind::Right),
    ("FULL JOIN", JoinKind::Full),
    ("FULL OUTER JOIN", JoinKind::Full),
];

impl Parser<'_> {
    pub(super) fn joined_tables(&mut self) -> Checked<JoinedTables> {
        let first = self.table()?;
        let mut joins = Vec::new();
        while let Some(join) = self.join()? {
            joins.push(join);
        }
        Ok(JoinedTables { first, joins })
    }

    fn join(&mut self) -> Checked<Option<Join>> {
        if self.tokens.eat("CROSS JOIN") {
            return Ok(Some(Join {
                kind: JoinKind::Inner,
                table: self.table()?,
                condition: JoinCondition::Cross,
            }));
        }
        let is_natural = self.tokens.eat("NATURAL");
        let Some((_, kind)) = JOINS.into_iter().find(|(phrase, _)| self.tokens.eat(phrase)) else {
            return if is_natural { Err(self.tokens.unexpected()) } else { Ok(None) };
        };
        let table = self.table()?;
        let condition = if is_natural {
            JoinCondition::Natural
        } else if self.tokens.eat("ON") {
            JoinCondition::On(self.expression()?)
        } else if self.tokens.is("USING (") {
            self.tokens.take();
            JoinCondition::Using(self.names()?)
        } else {
            return Err(invalid("a JOIN needs ON or USING; to combine each row with each, write CROSS JOIN"));
        };
        Ok(Some(Join { kind, table, condition }))
    }

    fn table(&mut self) -> Checked<Table> {
        let source = self.nested(Self::table_source)?;
        let alias = self.alias()?;
        let columns = if alias.is_some() { self.names()? } else { Vec::new() };
        Ok(Table { source, alias, columns })
    }

    fn table_source(&mut self) -> Checked<TableSource> {
        if self.tokens.is("LATERAL (") {
            return Err(invalid("there is no LATERAL subquery; use a subquery for each column, or a window"));
        }
        // A function always sees the tables before it.
        if self.tokens.peek(2) == "(" {
            self.tokens.eat("LATERAL");
        }
        if !self.tokens.eat("(") {
            let name = self.table_name()?;
            if self.tokens.eat("(") {
                return Ok(TableSource::Function(name.to_ascii_lowercase(), self.arguments()?));
            }
            return Ok(TableSource::Named(name));
        }
        if self.tokens.encloses_query() {
            return Ok(TableSource::Query(self.closed(Self::query)?.into()));
        }
        Ok(TableSource::Joined(self.closed(Self::joined_tables)?.into()))
    }

    /// A container's name can have dots and dashes without being quoted, as in GridDB.
    fn table_name(&mut self) -> Checked<String> {
        let is_in_name = |character: char| character.is_ascii_alphanumeric() || "_.-".contains(character);
        let start = self.tokens.at;
        let is_word = self.tokens.peek(0).chars().all(is_in_name);
        if !is_word || !self.tokens.peek(1).starts_with(['.', '-']) {
            return self.tokens.name();
        }
        self.tokens.take();
        while self.tokens.is_attached() && self.tokens.peek(0).chars().all(is_in_name) {
            self.tokens.take();
        }
        Ok(self.tokens.written_since(start).to_owned())
    }
}
