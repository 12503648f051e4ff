//! Runs queries on the SQL file. The file is opened read-only, and an authorizer permits only reads.

mod bodies;
mod error;
mod functions;
mod limit;
mod listings;
mod private;
mod result;
mod syntax;
#[cfg(test)]
mod tests;
mod types;
mod typing;
mod views;
mod yielding;

use std::collections::BTreeSet;
use std::path::Path;

use rusqlite::config::DbConfig;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use rusqlite::limits::Limit;
use rusqlite::{Connection, OpenFlags};
use serde_json::Value as Json;

use crate::catalog::FilePosition;
use crate::lexer::split;
use crate::sqlite::connect;
pub use bodies::{BodyPage, BodyRequest, BodySource};
pub use error::SelectError;
use error::invalid;
pub use functions::{Signature, SignatureKind, signatures};
pub use limit::ContainerLimit;
use private::{Copies, PrivateValues, Then};
pub use result::{AnswerLimits, ResultSet};
pub(crate) use syntax::is_reserved;
pub use types::SqlType;
use views::NamedContainers;

/// A query as a client sends it.
#[derive(Clone, Copy, Debug)]
pub struct Statement<'a> {
    pub sql: &'a str,
    pub parameters: &'a [Json],
    /// The names of the parameters' types, where the client gives them. The list can be empty.
    pub types: &'a [Option<String>],
}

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
    select_with(file, &Statement { sql, parameters, types: &[] }, limits, None, &ContainerLimit::default())
}

/// Like [`select`]. With a source of bodies, the containers have their private columns, too. Containers
/// that are not `visible` appear not to exist.
pub fn select_with(
    file: &Path,
    statement: &Statement<'_>,
    limits: AnswerLimits,
    bodies: Option<BodySource>,
    visible: &ContainerLimit,
) -> Result<ResultSet, SelectError> {
    run_query(file, statement, limits, bodies, visible).map_err(|error| visible.explain(error))
}

fn run_query(
    file: &Path,
    statement: &Statement<'_>,
    limits: AnswerLimits,
    bodies: Option<BodySource>,
    visible: &ContainerLimit,
) -> Result<ResultSet, SelectError> {
    let lexemes = split(statement.sql).map_err(invalid)?;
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
    let statement = Statement { sql: listing.as_deref().unwrap_or(statement.sql), ..*statement };
    functions::register(&db, position.time_ms, limits.bytes)?;
    restrict(&db, limits)?;
    let mut containers = NamedContainers::new(&db, position.time_ms, bodies.is_some(), visible);
    let typed = typing::translate(&db, &statement, &mut |name| containers.view(name))?;
    let register = |bodies| PrivateValues::register(&db, &containers.private, bodies, position.height);
    let private = bodies.map(register).transpose()?;
    let tables = containers.tables();
    let run = |db: &mut Connection, copies: &Copies| {
        db.authorizer(None::<fn(AuthContext<'_>) -> Authorization>)?;
        let copy = |(table, columns): &(_, _)| views::copy_private(db, table, columns, position.time_ms);
        copies.iter().try_for_each(copy).map_err(SelectError::of_statement)?;
        db.authorizer(Some(authorizer(tables.clone())))?;
        let mut statement = db.prepare(&typed.sql).map_err(SelectError::of_statement)?;
        ResultSet::read(&mut statement, &typed.columns, &position, limits)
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
pub fn translate(sql: &str) -> Result<String, SelectError> {
    let db = Connection::open_in_memory()?;
    functions::register(&db, 0, sql.len().max(1 << 20))?;
    let statement = Statement { sql, parameters: &[], types: &[] };
    Ok(typing::translate(&db, &statement, &mut |_| Ok(None))?.sql)
}

fn restrict(db: &Connection, limits: AnswerLimits) -> rusqlite::Result<()> {
    db.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
    db.set_limit(Limit::SQLITE_LIMIT_LENGTH, limits.bytes.try_into().unwrap_or(i32::MAX))?;
    db.set_limit(Limit::SQLITE_LIMIT_ATTACHED, 0).map(drop)
}

/// Permits only reads, and of the file only those of `tables`. A translated statement names nothing else, so this is a
/// second line of defence.
fn authorizer(tables: BTreeSet<String>) -> impl FnMut(AuthContext<'_>) -> Authorization + Send + 'static {
    move |context: AuthContext<'_>| {
        let is_allowed = match context.action {
            AuthAction::Read { table_name, .. } if context.database_name == Some("main") => {
                table_name == "json_each" || tables.contains(table_name)
            }
            AuthAction::Read { .. }
            | AuthAction::Select
            | AuthAction::Recursive
            | AuthAction::Function { .. } => true,
            _ => false,
        };
        if is_allowed { Authorization::Allow } else { Authorization::Deny }
    }
}
