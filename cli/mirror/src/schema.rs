//! Creates and checks the tables and functions of a mirror.

use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, IsolationLevel, Transaction};

use crate::connect::explain;
use crate::error::{MirrorError, Result};
use crate::migration::migrate;
use crate::{money, references};

/// The SQL that creates the schemas `ledger` and `containers`, and the tables. A change here needs a migration.
const TABLES: [&str; 3] = [
    include_str!("../sql/history.sql"),
    include_str!("../sql/journal.sql"),
    include_str!("../sql/outbox.sql"),
];
/// The functions and views, which a migration replaces as a whole.
const ROUTINES: [&str; 10] = [
    include_str!("../sql/types.sql"),
    include_str!("../sql/views.sql"),
    include_str!("../sql/tables.sql"),
    include_str!("../sql/rows.sql"),
    BACKLOG,
    include_str!("../sql/receive.sql"),
    include_str!("../sql/checks.sql"),
    include_str!("../sql/publish.sql"),
    include_str!("../sql/rollback.sql"),
    include_str!("../sql/protection.sql"),
];
/// An older mirror has slower functions with the same effect, so these need no version of their own.
const BACKLOG: &str = include_str!("../sql/backlog.sql");
/// A feed can use a mirror with or without it, so it needs no version of its own.
const REPLICA_IDENTITY: &str = include_str!("../sql/replica_identity.sql");
/// The same holds for these functions. They come after the routines, which take all rights from the public.
const PAST: &str = include_str!("../sql/past.sql");
const GRANT_PAST: &str = include_str!("../sql/grant_past.sql");
/// A function of [`PAST`] that no earlier version of that file has.
const NEWEST_OF_PAST: &str = "ledger.clock_unit";
/// What `ledger.version()` returns. A feed stops at a version that it does not know.
const VERSION: i32 = 2;
/// Two feeds may start at once.
const LOCK: &str = "SELECT pg_advisory_xact_lock(hashtext('dgt feed'))";
const INSPECT: &str = include_str!("../sql/queries/inspect.sql");

/// What the operator should learn about the schema when a feed opens a mirror.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaRemark {
    Updated(String),
    /// Views or functions could not be added, so queries that use them fail.
    Missing(String),
    /// Functions could not be replaced or a table cannot be filled, so queries that use them can return wrong results.
    Outdated(String),
}

/// The SQL that creates a mirror.
pub fn schema_sql() -> String {
    format!(
        "{}\n{REPLICA_IDENTITY}\n{}\n{}\n{}\n{PAST}\n{GRANT_PAST}",
        TABLES.join("\n"),
        references::table_sql(),
        money::views_sql(),
        routines()
    )
}

fn routines() -> String {
    format!(
        "CREATE OR REPLACE FUNCTION ledger.version() RETURNS integer LANGUAGE sql AS 'SELECT {VERSION}';\n\n{}",
        ROUTINES.join("\n")
    )
}

/// Begins a transaction with READ COMMITTED isolation and the feed's time limits, whatever the database's defaults are.
pub(crate) async fn begin(client: &mut Client) -> Result<Transaction<'_>> {
    let database = client.build_transaction().isolation_level(IsolationLevel::ReadCommitted).start().await?;
    database.batch_execute(include_str!("../sql/queries/begin.sql")).await?;
    Ok(database)
}

/// Creates the schemas if they do not exist. Returns whether they were created.
pub async fn install(client: &mut Client) -> Result<bool> {
    let database = begin(client).await?;
    database.batch_execute(LOCK).await?;
    let found = database.query_one(INSPECT, &[]).await?;
    let encoding: &str = found.try_get("encoding")?;
    if encoding != "UTF8" {
        return Err(MirrorError::Incompatible(format!(
            "the database has the encoding {encoding}, but the ledger's text needs UTF8: create one with \
             `createdb --encoding UTF8 --template template0`"
        )));
    }
    let exists: bool = found.try_get("has_schema")?;
    if !exists {
        database.batch_execute(&schema_sql()).await?;
    }
    database.commit().await?;
    Ok(!exists)
}

/// Checks the schema, and updates it if it is older than this program.
pub(crate) async fn update(database: &Transaction<'_>) -> Result<Vec<SchemaRemark>> {
    database.batch_execute(LOCK).await?;
    if !database.query_one(INSPECT, &[]).await?.try_get("is_complete")? {
        return Err(MirrorError::Incomplete);
    }
    let version: i32 = database.query_one("SELECT ledger.version()", &[]).await?.try_get(0)?;
    if !(1..=VERSION).contains(&version) {
        return Err(MirrorError::Incompatible(format!(
            "the schema `ledger` has version {version}, but this program requires version {VERSION}"
        )));
    }
    // Indexing the events takes long, so it comes before the steps that lock readers out.
    let mut remarks = Vec::from_iter(references::add_table(database).await?);
    if references::has_table(database).await? {
        remarks.extend(money::add_views(database).await?);
        remarks.extend(money::extend_views(database).await?);
    }
    database.batch_execute(REPLICA_IDENTITY).await?;
    if version == 1 {
        migrate(database, &routines()).await?;
        let text = "the schema ledger has been updated";
        remarks.push(SchemaRemark::Updated(text.to_owned()));
    }
    // If the old functions stay, they fill the tables with the same rows.
    let backlog = [BACKLOG, include_str!("../sql/migration/grant_backlog.sql")];
    add_functions(database, "ledger.apply_stretch", &backlog.join("\n")).await?;
    if !add_functions(database, "ledger.balances_at", &[PAST, GRANT_PAST].join("\n")).await? {
        let text = "the feed's role may not add ledger.rows_at and the related functions";
        remarks.push(SchemaRemark::Missing(text.to_owned()));
    } else if !add_functions(database, NEWEST_OF_PAST, PAST).await? {
        let text = "the feed's role may not replace ledger.balances_at and the related functions, whose old versions \
                    can leave out holders and misread times; run the feed once as the schema's owner";
        remarks.push(SchemaRemark::Outdated(text.to_owned()));
    }
    Ok(remarks)
}

/// Runs a script that adds to an older mirror. A mirror that worked without the addition must not stop for it, so if the
/// feed's role lacks a right, a name is taken or a view is in use, the script is undone and the inner result has the reason.
pub(crate) async fn try_as_owner(
    database: &Transaction<'_>,
    script: &str,
) -> Result<std::result::Result<(), Obstacle>> {
    let become_owner = include_str!("../sql/migration/become_owner.sql");
    let obstacles = [
        SqlState::DUPLICATE_TABLE,
        SqlState::INSUFFICIENT_PRIVILEGE,
        SqlState::INVALID_TABLE_DEFINITION,
        SqlState::LOCK_NOT_AVAILABLE,
    ];
    let script = format!("SAVEPOINT addition;\n{become_owner}\n{script}\nRESET ROLE; RELEASE addition;");
    match database.batch_execute(&script).await {
        Err(error) if error.code().is_some_and(|code| obstacles.contains(code)) => {
            database.batch_execute("ROLLBACK TO addition; RELEASE addition").await?;
            Ok(Err(Obstacle(error)))
        }
        outcome => Ok(Ok(outcome?)),
    }
}

/// Why [`try_as_owner`] has changed nothing.
#[derive(Debug, thiserror::Error)]
#[error("{}", explain(.0))]
pub(crate) struct Obstacle(tokio_postgres::Error);

/// Gives an older mirror the functions of a script, unless it has the one named `sign`. Returns `false` if the feed's role
/// may not do that.
async fn add_functions(database: &Transaction<'_>, sign: &str, functions: &str) -> Result<bool> {
    if database.query_one("SELECT to_regproc($1) IS NOT NULL", &[&sign]).await?.try_get(0)? {
        return Ok(true);
    }
    let script = [
        "SAVEPOINT functions;",
        include_str!("../sql/migration/become_owner.sql"),
        functions,
        "RESET ROLE; RELEASE functions;",
    ];
    match database.batch_execute(&script.join("\n")).await {
        Err(error) if error.code() == Some(&SqlState::INSUFFICIENT_PRIVILEGE) => {
            database.batch_execute("ROLLBACK TO functions; RELEASE functions").await?;
            Ok(false)
        }
        added => Ok(added.map(|()| true)?),
    }
}
