//! Brings the tables of a mirror from version 1 of the schema to version 2.

use tokio_postgres::Transaction;
use txfamilies::{dec, describe};

use crate::columns::{decode_definition, kinds_of};
use crate::copy::without_nul;
use crate::error::Result;

/// `routines` is the SQL that replaces all functions and views.
pub(crate) async fn migrate(database: &Transaction<'_>, routines: &str) -> Result<()> {
    database.batch_execute(include_str!("../sql/migration/become_owner.sql")).await?;
    database.batch_execute(include_str!("../sql/migration/begin.sql")).await?;
    add_kinds(database).await?;
    add_outcomes(database).await?;
    database.batch_execute(routines).await?;
    Ok(database.batch_execute(include_str!("../sql/migration/end.sql")).await?)
}

async fn add_kinds(database: &Transaction<'_>) -> Result<()> {
    let next = "SELECT container, step, encoded FROM ledger.definitions WHERE (container, step) > ($1, $2) \
                ORDER BY container, step LIMIT 1";
    let update = "UPDATE ledger.definitions SET kinds = $3 WHERE (container, step) = ($1, $2)";
    let (mut container, mut step) = (0_i64, 0_i64);
    while let Some(row) = database.query_opt(next, &[&container, &step]).await? {
        (container, step) = (row.try_get("container")?, row.try_get("step")?);
        let kinds = kinds_of(&decode_definition(row.try_get("encoded")?)?.schema);
        database.execute(update, &[&container, &step, &kinds]).await?;
    }
    Ok(())
}

/// Version 1 described an approval like the payment that it approves.
async fn add_outcomes(database: &Transaction<'_>) -> Result<()> {
    let (mut height, mut position) = (-1_i64, 0_i32);
    loop {
        let next = include_str!("../sql/migration/next_commands.sql");
        let rows = database.query(next, &[&height, &position]).await?;
        if rows.is_empty() {
            return Ok(());
        }
        let mut columns: (Vec<_>, Vec<_>, Vec<_>, Vec<_>) = Default::default();
        for row in rows {
            (height, position) = (row.try_get("height")?, row.try_get("position")?);
            let number = |name| row.try_get::<_, Option<i32>>(name).map(|it| it.map(|it| it as usize));
            let tally = number("approvals")?.zip(number("needed")?);
            let tally = tally.map(|(approvals, needed)| dec::Tally { approvals, needed });
            columns.extend(describe::dec_command("dec", "1.0", row.try_get("payload")?).map(|command| {
                (height, position, without_nul(&command.summary(tally)).into_owned(), command.outcome(tally))
            }));
        }
        let update = include_str!("../sql/migration/record_outcomes.sql");
        database.execute(update, &[&columns.0, &columns.1, &columns.2, &columns.3]).await?;
    }
}
