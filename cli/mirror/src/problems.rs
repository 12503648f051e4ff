//! Finds the rows that did not arrive, in either direction.

use tokio_postgres::Client;

use crate::columns::decode_definition;
use crate::error::Result;
use crate::schema::begin;

/// A table that may differ from its container: a row of `ledger.problems`.
pub struct TableProblem {
    pub container: String,
    /// Whether this is the member's table, and not the default one.
    pub is_received: bool,
    pub refused_rows: i64,
    pub problem: String,
    pub advice: String,
}

/// Rows of the outbox that will not reach a container.
pub struct Unpublished {
    pub container: String,
    pub rows: i64,
    /// One of the reasons.
    pub reason: String,
}

pub struct MirrorProblems {
    pub tables: Vec<TableProblem>,
    /// Only the rows that no earlier inspection has returned.
    pub unpublished: Vec<Unpublished>,
    /// Whether the outbox has any refused rows, new or not.
    pub has_unpublished: bool,
    /// The containers with private columns to which a table is published.
    pub private: Vec<String>,
}

pub(crate) async fn inspect(client: &mut Client) -> Result<MirrorProblems> {
    let database = begin(client).await?;
    database.batch_execute("SET LOCAL jit = off; SELECT ledger.survey_all()").await?;
    let any = "SELECT EXISTS (SELECT FROM ledger.outbox WHERE height IS NULL AND refusal IS NOT NULL)";
    let has_unpublished = database.query_one(any, &[]).await?.try_get(0)?;
    let mut found =
        MirrorProblems { tables: Vec::new(), unpublished: Vec::new(), has_unpublished, private: Vec::new() };
    for row in database.query("SELECT * FROM ledger.problems ORDER BY name, received", &[]).await? {
        found.tables.push(TableProblem {
            container: row.try_get("name")?,
            is_received: row.try_get("received")?,
            refused_rows: row.try_get("refused")?,
            problem: row.try_get("problem")?,
            advice: row.try_get("advice")?,
        });
    }
    for row in database.query(include_str!("../sql/queries/report_refusals.sql"), &[]).await? {
        found.unpublished.push(Unpublished {
            container: row.try_get("container")?,
            rows: row.try_get("count")?,
            reason: row.try_get("reason")?,
        });
    }
    let published = "SELECT DISTINCT ON (name) name, encoded FROM ledger.definitions JOIN ledger.published p \
                     ON (name, id) = (p.container, container_id) ORDER BY name, step";
    for row in database.query(published, &[]).await? {
        if decode_definition(row.try_get("encoded")?)?.options.private.is_some() {
            found.private.push(row.try_get("name")?);
        }
    }
    database.commit().await?;
    Ok(found)
}
