//! The views `ledger.payments` and `ledger.token_moves`.
//!
//! They only read `ledger.events`, so older feeds can go on with a mirror that has them, and the schema keeps its version.

use tokio_postgres::Transaction;
use tokio_postgres::error::SqlState;

use crate::connect::explain;
use crate::error::Result;
use crate::schema::SchemaRemark;

/// The placeholders of sql/money.sql. PostgreSQL uses an index only for exactly the expression that it was made of.
const EXPRESSIONS: [(&str, &str); 4] = [
    (
        "{is_row}",
        "(attributes -> 1 ->> 'value' NOT LIKE '-%' OR attributes -> 4 ->> 'value' IN ('hold', 'token_burn'))",
    ),
    (
        "{payer}",
        r#"(CASE WHEN attributes -> 1 ->> 'value' LIKE '-%' THEN attributes -> 0 ->> 'value'
        WHEN attributes -> 4 ->> 'value' IN ('release', 'refund') THEN 'hold'
        ELSE attributes -> 3 ->> 'value' END COLLATE "C")"#,
    ),
    (
        "{payee}",
        r#"(CASE WHEN attributes -> 1 ->> 'value' NOT LIKE '-%' THEN attributes -> 0 ->> 'value'
        WHEN attributes -> 4 ->> 'value' = 'hold' THEN 'hold'
        ELSE attributes -> 3 ->> 'value' END COLLATE "C")"#,
    ),
    ("{token}", r#"(jsonb_path_query_first(attributes, '$[*] ? (@.key == "token").value') #>> '{}')"#),
];

/// The SQL that creates the views and their indexes.
pub(crate) fn views_sql() -> String {
    let template = include_str!("../sql/money.sql").to_owned();
    EXPRESSIONS.into_iter().fold(template, |sql, (name, expression)| sql.replace(name, expression))
}

/// Adds the views to a mirror that lacks them. Returns a line for the operator unless the mirror had them already.
pub(crate) async fn add_views(database: &Transaction<'_>) -> Result<Option<SchemaRemark>> {
    const VIEWS: &str = "the views ledger.payments and ledger.token_moves";
    if database.query_one("SELECT to_regclass('ledger.movements') IS NOT NULL", &[]).await?.try_get(0)? {
        return Ok(None);
    }
    let script = [
        "SAVEPOINT money;",
        include_str!("../sql/migration/become_owner.sql"),
        &views_sql(),
        include_str!("../sql/migration/grant_money.sql"),
        "ANALYZE ledger.events; RESET ROLE; RELEASE money;",
    ];
    // A mirror that worked without the views must not stop for them.
    let obstacles = [SqlState::DUPLICATE_TABLE, SqlState::INSUFFICIENT_PRIVILEGE];
    match database.batch_execute(&script.join("\n")).await {
        Ok(()) => Ok(Some(SchemaRemark::Updated(format!("{VIEWS} have been added")))),
        Err(error) if error.code().is_some_and(|code| obstacles.contains(code)) => {
            database.batch_execute("ROLLBACK TO money; RELEASE money").await?;
            Ok(Some(SchemaRemark::Missing(format!("{VIEWS} cannot be added: {}", explain(&error)))))
        }
        Err(error) => Err(error.into()),
    }
}
