//! `SHOW TABLES` and `DESCRIBE name`.

use rusqlite::Connection;
use txfamilies::container::Identifier;

use super::error::SelectError;
use super::limit::ContainerLimit;
use crate::catalog::CatalogEntry;
use crate::lexer::Lexeme;
use crate::sqlite::{excerpt, literal};

/// The query that answers the statement, if it is one of the two.
pub(super) fn query(
    db: &Connection,
    statement: &[Lexeme<'_>],
    visible: &ContainerLimit,
) -> Result<Option<String>, SelectError> {
    let name: String = match statement {
        [show, tables] if show.is("SHOW") && tables.is_any(&["TABLES", "CONTAINERS"]) => {
            return Ok(Some(match &visible.public {
                None => "SELECT name FROM _containers ORDER BY name".to_owned(),
                Some(names) => existing(db, names)?,
            }));
        }
        [describe, name @ ..] if describe.is_any(&["DESCRIBE", "DESC"]) && !name.is_empty() => {
            name.iter().map(|part| part.name().unwrap_or(part.text)).collect()
        }
        _ => return Ok(None),
    };
    let entry = CatalogEntry::named(db, &name)?.filter(|entry| visible.shows(&entry.definition));
    let Some(CatalogEntry { definition, .. }) = entry else {
        return Err(SelectError::Invalid(format!(
            "no such table: {}; SHOW TABLES lists them",
            excerpt(&name)
        )));
    };
    let rows = definition.schema.columns().iter().enumerate().map(|(position, column)| {
        let (name, kind) = (literal(column.name.as_str()), literal(&column.kind.to_string()));
        format!("({name}, {kind}, {}, {})", definition.schema.key().contains(&position), column.not_null)
    });
    Ok(Some(format!(
        "SELECT column1 AS name, column2 AS type, CAST(column3 AS BOOL) AS key, CAST(column4 AS BOOL) AS not_null \
         FROM (VALUES {})",
        rows.collect::<Vec<_>>().join(", ")
    )))
}

/// A query for those of the names that exist. A limited query cannot read the catalog itself.
fn existing(db: &Connection, names: &[(String, u64)]) -> Result<String, SelectError> {
    let mut found = Vec::new();
    for (name, drops) in names {
        let entry = CatalogEntry::named(db, name)?.filter(|entry| entry.definition.drops == *drops);
        found.extend(entry.map(|entry| entry.definition.name));
    }
    found.sort();
    let list = serde_json::Value::from_iter(found.iter().map(Identifier::as_str));
    Ok(format!("SELECT value AS name FROM json_each({})", literal(&list.to_string())))
}
