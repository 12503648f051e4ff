//! The views `ledger.payments` and `ledger.token_moves`.

use tokio_postgres::Transaction;

use crate::error::Result;
use crate::schema::{SchemaRemark, try_as_owner};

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

const VIEWS: &str = include_str!("../sql/money.sql");

/// The SQL that creates the views and their indexes.
pub(crate) fn views_sql() -> String {
    with_expressions(&[VIEWS, include_str!("../sql/money_indexes.sql")].join("\n"))
}

fn with_expressions(template: &str) -> String {
    EXPRESSIONS.into_iter().fold(template.to_owned(), |sql, (name, expression)| sql.replace(name, expression))
}

/// Adds the views to a mirror that lacks them. Returns a line for the operator unless the mirror had them already.
pub(crate) async fn add_views(database: &Transaction<'_>) -> Result<Option<SchemaRemark>> {
    const NAMES: &str = "the views ledger.payments and ledger.token_moves";
    if database.query_one("SELECT to_regclass('ledger.movements') IS NOT NULL", &[]).await?.try_get(0)? {
        return Ok(None);
    }
    let script = [&views_sql(), include_str!("../sql/migration/grant_money.sql"), "ANALYZE ledger.events;"];
    Ok(Some(match try_as_owner(database, &script.join("\n")).await? {
        Ok(()) => SchemaRemark::Updated(format!("{NAMES} have been added")),
        Err(obstacle) => SchemaRemark::Missing(format!("{NAMES} cannot be added: {obstacle}")),
    }))
}

/// Replaces an older mirror's views, which lack the references. Returns a line for the operator if it had such views.
pub(crate) async fn extend_views(database: &Transaction<'_>) -> Result<Option<SchemaRemark>> {
    const COLUMNS: &str = "the columns hold, invoice and run";
    let is_old = "SELECT bool_or(attname = 'other_party') AND NOT bool_or(attname = 'run') \
                  FROM pg_attribute WHERE attrelid = to_regclass('ledger.movements')";
    if database.query_one(is_old, &[]).await?.try_get::<_, Option<bool>>(0)? != Some(true) {
        return Ok(None);
    }
    let views = with_expressions(VIEWS).replace("CREATE VIEW", "CREATE OR REPLACE VIEW");
    // Waiting for a long report would hold up all other readers of the views.
    let script = format!("SET LOCAL lock_timeout = '1s';\n{views}\nSET LOCAL lock_timeout TO DEFAULT;");
    Ok(Some(match try_as_owner(database, &script).await? {
        Ok(()) => SchemaRemark::Updated(format!("{COLUMNS} have been added to ledger.payments")),
        Err(obstacle) => SchemaRemark::Missing(format!(
            "{COLUMNS} cannot be added to ledger.payments: {obstacle}; the feed tries again when it is restarted"
        )),
    }))
}
