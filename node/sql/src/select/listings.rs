//! `SHOW TABLES` and `DESCRIBE name`.

use rusqlite::Connection;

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
            return names(db, visible).map(Some);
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
        "SELECT * FROM (VALUES {}) AS columns(name, type, key, not_null)",
        rows.collect::<Vec<_>>().join(", ")
    )))
}

/// A query for the names of the visible containers.
fn names(db: &Connection, visible: &ContainerLimit) -> Result<String, SelectError> {
    let mut found: Vec<String> = Vec::new();
    if let Some(names) = &visible.public {
        for (name, drops) in names {
            let entry = CatalogEntry::named(db, name)?.filter(|entry| entry.definition.drops == *drops);
            found.extend(entry.map(|entry| entry.definition.name.to_string()));
        }
    } else {
        let mut all = db.prepare("SELECT name FROM _containers")?;
        found = all.query_map([], |row| row.get(0))?.collect::<Result<_, _>>()?;
    }
    let list = literal(&serde_json::Value::from(found).to_string());
    Ok(format!("SELECT value AS name FROM json_array_elements_text({list}) ORDER BY value COLLATE NOCASE"))
}
