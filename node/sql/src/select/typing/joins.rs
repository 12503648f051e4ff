//! Joins. SQLite gets each condition with `ON`, because `USING` has no place for a conversion.

use super::Translator;
use super::comparison::Compared;
use super::scope::{Column, Names, positions_named};
use super::sources::Source;
use super::term::{Form, Term};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::{Join, JoinCondition, JoinKind, JoinedTables};

impl<'q> Translator<'_, 'q> {
    /// Puts the tables into the innermost scope, and returns the SQL after `FROM`.
    pub(super) fn tables(&mut self, items: &'q [JoinedTables]) -> Checked<String> {
        let mut sql = String::new();
        for item in items {
            let source = self.joined_tables(item)?;
            // In SQLite, a comma binds as tightly as a join. That matters only if rows of the right side are kept.
            sql += &match (sql.is_empty(), source.keeps_right) {
                (true, _) => source.sql,
                (false, true) => format!(", ({})", source.sql),
                (false, false) => format!(", {}", source.sql),
            };
            append(&mut self.scope().names, source.names)?;
        }
        Ok(sql)
    }

    pub(super) fn joined_tables(&mut self, tables: &'q JoinedTables) -> Checked<Source> {
        let mut source = self.table(&tables.first)?;
        for join in &tables.joins {
            source = self.join(source, join)?;
        }
        Ok(source)
    }

    fn join(&mut self, mut left: Source, join: &'q Join) -> Checked<Source> {
        // A table function sees all tables before it.
        let earlier = self.scope().names.clone();
        append(&mut self.scope().names, left.names.clone())?;
        let mut right = self.table(&join.table)?;
        self.spend(
            left.sql.len() + size_of::<Column>() * (earlier.columns.len() + left.names.columns.len()),
        )?;

        if matches!(join.condition, JoinCondition::Using(_) | JoinCondition::Natural) {
            self.spend(left.names.columns.len() * right.names.columns.len())?;
        }

        let (mut names, condition) = match &join.condition {
            JoinCondition::Cross => (Names::default(), None),
            JoinCondition::On(condition) => {
                // A condition sees only the tables that it joins.
                self.scope().names = left.names.clone();
                append(&mut self.scope().names, right.names.clone())?;
                (Names::default(), Some(self.condition(condition, "ON")?.sql))
            }
            JoinCondition::Using(shared) => {
                self.using(&mut left.names, &mut right.names, shared, join.kind)?
            }
            JoinCondition::Natural => {
                let shared = common_names(&left.names, &right.names);
                self.using(&mut left.names, &mut right.names, &shared, join.kind)?
            }
        };
        self.scope().names = earlier;

        let keyword = match join.kind {
            JoinKind::Inner => "JOIN",
            JoinKind::Left => "LEFT JOIN",
            JoinKind::Right => "RIGHT JOIN",
            JoinKind::Full => "FULL JOIN",
        };
        let keeps_right = matches!(join.kind, JoinKind::Right | JoinKind::Full);
        if keeps_right {
            make_nullable(&mut left.names);
        }
        if matches!(join.kind, JoinKind::Left | JoinKind::Full) {
            make_nullable(&mut right.names);
        }
        append(&mut names, left.names)?;
        append(&mut names, right.names)?;
        let table = if right.is_join { format!("({})", right.sql) } else { right.sql };
        let sql = format!("{} {keyword} {table} ON {}", left.sql, condition.as_deref().unwrap_or("1"));
        Ok(Source { sql, names, is_join: true, keeps_right: keeps_right || left.keeps_right })
    }

    /// Takes the shared columns out of both sides. Returns the columns that replace them, and the condition.
    fn using(
        &self,
        left: &mut Names,
        right: &mut Names,
        shared: &[String],
        kind: JoinKind,
    ) -> Checked<(Names, Option<String>)> {
        let mut merged = Names::default();
        let mut conditions = vec!["1".to_owned()];
        for name in shared {
            let (first, second) = (take_column(left, name)?, take_column(right, name)?);
            let pair = vec![first.term, second.term];
            conditions.push(self.comparable(pair.clone(), Compared::ForEquality)?.join(" = "));
            let (mut pair, common) = self.merge(pair, "USING")?;
            let term = match kind {
                JoinKind::Inner | JoinKind::Left => pair.remove(0),
                JoinKind::Right => pair.remove(1),
                JoinKind::Full => {
                    Term::derived(format!("coalesce({}, {})", pair[0].sql, pair[1].sql), common, &pair)
                }
            };
            merged.columns.push(Column::new(first.label, term));
        }
        Ok((merged, Some(conditions.join(" AND "))))
    }
}

fn common_names(left: &Names, right: &Names) -> Vec<String> {
    let names = left.columns.iter().map(|column| column.implicit_name.as_ref().unwrap_or(&column.label));
    names.filter(|name| !positions_named(right.columns.iter(), name).is_empty()).cloned().collect()
}

fn take_column(side: &mut Names, name: &str) -> Checked<Column> {
    match positions_named(side.columns.iter(), name)[..] {
        [position] => Ok(side.columns.remove(position)),
        [] => Err(invalid(format!("cannot join by the column {name}: it is not in both tables"))),
        _ => Err(invalid(format!("ambiguous column name: {name}; write the condition of the join with ON"))),
    }
}

fn make_nullable(names: &mut Names) {
    let in_tables = names.tables.iter_mut().flat_map(|table| &mut table.columns);
    for column in in_tables.chain(&mut names.columns) {
        if let Form::Column { is_nullable, .. } = &mut column.term.form {
            *is_nullable = true;
        }
    }
}

fn append(names: &mut Names, more: Names) -> Checked<()> {
    let mut new_names = more.tables.iter().flat_map(|table| &table.names);
    if let Some(name) = new_names.find(|name| names.table(name).is_some()) {
        return Err(invalid(format!("two tables have the name {name}; give them different aliases")));
    }
    names.tables.extend(more.tables);
    names.columns.extend(more.columns);
    Ok(())
}
