//! Runs queries on the SQL file. The file is opened read-only, and an authorizer permits only reads.

mod bodies;
mod error;
mod functions;
mod limit;
mod listings;
mod private;
mod result;
mod rewrite;
#[cfg(test)]
mod tests;
mod typing;
mod views;
mod yielding;

use std::path::Path;

use rusqlite::config::DbConfig;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use rusqlite::limits::Limit;
use rusqlite::{Connection, OpenFlags, Statement};
use serde_json::Value as Json;
use txfamilies::container::{ColumnType, Identifier, STATUS_COLUMN};

use crate::catalog::FilePosition;
use crate::lexer::split;
use crate::sqlite::{connect, identifier};
pub use bodies::{BodyPage, BodyRequest, BodySource};
pub use error::SelectError;
pub use limit::ContainerLimit;
use limit::ReadableTables;
use private::{Copies, PrivateValues, Then};
pub use result::{AnswerLimits, ResultSet};
pub use rewrite::rewrite;
use typing::SqlType;
use views::NamedContainers;

/// Name prefixes of the SQL functions that queries may not call. These functions load code, expose pointers or write to
/// SQLite's log.
const DENIED_FUNCTIONS: [&str; 4] = ["load_extension", "fts", "rtree", "sqlite_log"];

/// Limits the combined heap usage of all SQLite connections in this process.
pub fn limit_memory(bytes: u64) -> Result<(), SelectError> {
    Ok(Connection::open_in_memory()?.pragma_update(None, "hard_heap_limit", bytes.cast_signed())?)
}

/// Runs a query on one snapshot of the file. There is no time limit, because SQLite cannot interrupt a slow function
/// call. Run untrusted queries in a process that can be killed.
pub fn select(
    file: &Path,
    sql: &str,
    parameters: &[Json],
    limits: AnswerLimits,
) -> Result<ResultSet, SelectError> {
    select_with(file, sql, parameters, limits, None, &ContainerLimit::default())
}

/// Like [`select`]. With a source of bodies, the containers have their private columns, too. Containers
/// that are not `visible` appear not to exist.
pub fn select_with(
    file: &Path,
    sql: &str,
    parameters: &[Json],
    limits: AnswerLimits,
    bodies: Option<BodySource>,
    visible: &ContainerLimit,
) -> Result<ResultSet, SelectError> {
    run_query(file, sql, parameters, limits, bodies, visible).map_err(|error| visible.explain(error))
}

fn run_query(
    file: &Path,
    sql: &str,
    parameters: &[Json],
    limits: AnswerLimits,
    bodies: Option<BodySource>,
    visible: &ContainerLimit,
) -> Result<ResultSet, SelectError> {
    let sql = rewrite(sql).map_err(SelectError::Invalid)?;
    let lexemes = split(&sql).map_err(SelectError::Invalid)?;
    let mut db = connect(file, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
    yielding::register(&mut db)?;
    // Sorting in memory keeps queries from filling the disk.
    db.execute_batch("PRAGMA temp_store = MEMORY; BEGIN")?;
    // This takes the snapshot before the schema is parsed. Otherwise a table that is created meanwhile would make SQLite
    // parse the schema again, which is most of a short query's time in a file with thousands of tables.
    db.pragma_query_value(None, "user_version", |_| Ok(()))?;
    db.execute_batch("PRAGMA cache_size = -16384")?;
    let position = FilePosition::read(&db)?;
    if position.scan_from.is_some() {
        return Err(SelectError::Unavailable("the SQL file is being built: 0 % done".to_owned()));
    }
    let listing = listings::query(&db, &lexemes, visible)?;
    let containers = views::create(&db, &lexemes, position.time_ms, bodies.is_some(), visible)?;
    let register = |bodies| PrivateValues::register(&db, &containers.private, bodies, position.height);
    let private = bodies.map(register).transpose()?;
    functions::register(&db, position.time_ms)?;
    restrict(&db, limits)?;
    let readable = visible.public.is_some().then(|| ReadableTables(containers.tables.clone()));
    db.authorizer(Some(authorizer(readable.clone())))?;
    let tables = |name: &str| columns(&db, &containers, name);
    let typed = typing::translate(listing.as_ref().unwrap_or(&sql), parameters, &tables)
        .map_err(|reason| SelectError::Invalid(reason.chars().take(1000).collect()))?;
    if readable.is_some() {
        limit::check_names(&db, &typed.sql)?;
    }
    let run = |db: &mut Connection, copies: &Copies| {
        db.authorizer(None::<fn(AuthContext<'_>) -> Authorization>)?;
        let copy = |(table, columns): &(_, _)| views::copy_private(db, table, columns, position.time_ms);
        copies.iter().try_for_each(copy).map_err(SelectError::of_statement)?;
        db.authorizer(Some(authorizer(readable.clone())))?;
        let mut statement = db.prepare(&typed.sql).map_err(SelectError::of_statement).map_err(|error| {
            let missing =
                error.to_string().strip_prefix("no such table: ").and_then(|name| name.parse().ok());
            let reason = missing.and_then(|name: Identifier| containers.unavailable.get(&name));
            reason.cloned().map_or(error, SelectError::Unavailable)
        })?;
        bind(&mut statement, parameters)?;
        ResultSet::read(&mut statement, &typed.kinds, &position, limits)
    };
    let mut copies = Copies::new();
    loop {
        let result = run(&mut db, &copies);
        // After some errors, SQLite ends the transaction, and with it the snapshot.
        let Some(private) = private.as_ref().filter(|_| result.is_ok() || !db.is_autocommit()) else {
            return result;
        };
        match private.after_run(&db)? {
            Then::Again(next) => copies = next,
            Then::Answer { unreadable_rows, first_unreadable } => {
                let mut result = result?;
                result.unreadable_rows = Some(unreadable_rows);
                result.first_unreadable = first_unreadable;
                return Ok(result);
            }
        }
    }
}

/// The statement that SQLite would get for a query if there were no containers.
pub fn translate(sql: &str) -> Result<String, String> {
    Ok(typing::translate(&rewrite(sql)?, &[], &|_| Vec::new())?.sql)
}

fn columns(db: &Connection, containers: &NamedContainers, table: &str) -> Vec<(String, SqlType)> {
    if let Some(schema) = table.parse().ok().and_then(|name: Identifier| containers.schemas.get(&name)) {
        let private = containers.private.iter().find(|it| it.definition.name.matches(table));
        let private = private.and_then(|it| it.definition.options.private.as_ref());
        let columns = schema.columns().iter().chain(private.into_iter().flat_map(|it| &it.columns));
        let status = private.map(|_| (STATUS_COLUMN, ColumnType::String));
        let columns = columns.map(|it| (it.name.as_str(), it.kind)).chain(status);
        return columns.map(|(name, kind)| (name.to_owned(), SqlType::of(kind))).collect();
    }
    // Other tables, such as json_each, have names but no types.
    let Ok(statement) = db.prepare(&format!("SELECT * FROM {}", identifier(table))) else {
        return Vec::new();
    };
    statement.column_names().map(|name| (name.to_owned(), SqlType::Unknown)).collect()
}

fn restrict(db: &Connection, limits: AnswerLimits) -> rusqlite::Result<()> {
    // Without this setting, SQLite would treat a misspelled column name in double quotes as a string literal.
    db.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DML, false)?;
    db.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
    db.set_limit(Limit::SQLITE_LIMIT_LENGTH, limits.bytes.try_into().unwrap_or(i32::MAX))?;
    db.set_limit(Limit::SQLITE_LIMIT_ATTACHED, 0).map(drop)
}

/// Permits only reads, and with `readable` only of those tables.
fn authorizer(
    readable: Option<ReadableTables>,
) -> impl FnMut(AuthContext<'_>) -> Authorization + Send + 'static {
    move |context: AuthContext<'_>| {
        if readable.as_ref().is_none_or(|tables| tables.permits(&context)) {
            authorize(context)
        } else {
            Authorization::Deny
        }
    }
}

fn authorize(context: AuthContext<'_>) -> Authorization {
    let is_allowed = match context.action {
        AuthAction::Select | AuthAction::Read { .. } | AuthAction::Recursive => true,
        AuthAction::Function { function_name } => {
            !DENIED_FUNCTIONS.iter().any(|denied| function_name.starts_with(denied))
        }
        _ => false,
    };
    if is_allowed { Authorization::Allow } else { Authorization::Deny }
}

fn bind(statement: &mut Statement<'_>, parameters: &[Json]) -> Result<(), SelectError> {
    // The translation may have replaced the last parameters with their values.
    for (number, parameter) in (1..=statement.parameter_count()).zip(parameters) {
        let bound = match parameter {
            Json::Null => Ok(()),
            Json::Bool(value) => statement.raw_bind_parameter(number, value),
            Json::Number(value) if value.is_i64() => statement.raw_bind_parameter(number, value.as_i64()),
            Json::Number(value) => statement.raw_bind_parameter(number, value.as_f64()),
            Json::String(text) => statement.raw_bind_parameter(number, text),
            Json::Array(_) | Json::Object(_) => statement.raw_bind_parameter(number, parameter.to_string()),
        };
        bound.map_err(SelectError::of_statement)?;
    }
    Ok(())
}
