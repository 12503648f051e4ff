//! The table `ledger.payment_references`, from which `ledger.payments` takes the hold and the invoice of a row.
//!
//! The rows are derived from what the mirror already contains. So the same code serves new blocks, the blocks of an older
//! mirror, and those that were stored while the feed's role could not write to the table.

use bytes::Bytes;
use ledger_types::receipt::Event;
use tokio_postgres::{Row, Transaction};
use txfamilies::dec::{Coin, DecRecord, PaymentReferences, RecordChange, RecordGroup, RecordName};

use crate::copy::without_nul;
use crate::error::{Result, undecodable};
use crate::schema::{SchemaRemark, try_as_owner};

const TABLE: &str = "the table ledger.payment_references";

/// The columns of the rows to be inserted.
type Columns = (Vec<i64>, Vec<i32>, Vec<i32>, Vec<Option<String>>, Vec<Option<String>>);

/// The SQL that creates the table.
pub(crate) fn table_sql() -> String {
    with_condition(include_str!("../sql/references.sql"))
}

fn with_condition(sql: &str) -> String {
    let [holds, targets] = [RecordGroup::Holds, RecordGroup::Targets].map(RecordGroup::prefix);
    sql.replace("{is_hold_or_target}", &format!("left(address, 8) IN ('{holds}', '{targets}')"))
}

/// Whether the mirror has the table. A table of that name that the member has made does not count.
pub(crate) async fn has_table(database: &Transaction<'_>) -> Result<bool> {
    let query = "SELECT FROM pg_constraint \
                 WHERE conrelid = to_regclass('ledger.payment_references') AND conname = 'reference_of_event'";
    Ok(database.query_opt(query, &[]).await?.is_some())
}

async fn may_write(database: &Transaction<'_>) -> Result<bool> {
    let query = "SELECT has_table_privilege('ledger.payment_references', 'INSERT') \
                 AND has_table_privilege('ledger.payment_references', 'SELECT')";
    Ok(database.query_one(query, &[]).await?.try_get(0)?)
}

/// Adds the table to an older mirror, and fills it. Returns a line for the operator unless there was nothing to do.
pub(crate) async fn add_table(database: &Transaction<'_>) -> Result<Option<SchemaRemark>> {
    if has_table(database).await? {
        let text = format!(
            "new payments get no hold or invoice; grant the feed's role SELECT and INSERT on {TABLE}"
        );
        return Ok((!may_write(database).await?).then_some(SchemaRemark::Outdated(text)));
    }
    let script =
        [&table_sql(), include_str!("../sql/migration/grant_references.sql"), "ANALYZE ledger.changes;"];
    if let Err(obstacle) = try_as_owner(database, &script.join("\n")).await? {
        let text = format!("{TABLE}, which the view ledger.payments needs, cannot be added: {obstacle}");
        return Ok(Some(SchemaRemark::Missing(text)));
    }
    catch_up(database).await?;
    let text =
        format!("{TABLE} has been added; if you replicate all tables, create it at the subscriber, too");
    Ok(Some(SchemaRemark::Updated(text)))
}

/// Adds the rows for the blocks that were stored without them. Returns `false` if this feed cannot maintain the table.
pub(crate) async fn catch_up(database: &Transaction<'_>) -> Result<bool> {
    if !has_table(database).await? || !may_write(database).await? {
        return Ok(false);
    }
    // A feed catches up before it stores a block, so nothing is missing up to the newest row.
    let newest = "SELECT coalesce(max(height), -1) FROM ledger.payment_references";
    add_rows_above(database, database.query_one(newest, &[]).await?.try_get(0)?).await?;
    Ok(true)
}

/// Adds the rows for all stored blocks above `height`.
pub(crate) async fn add_rows_above(database: &Transaction<'_>, mut height: i64) -> Result<()> {
    let Some(decimals) = coin_decimals(database).await? else { return Ok(()) };
    let next =
        database.prepare(&with_condition(include_str!("../sql/queries/next_record_changes.sql"))).await?;
    let mut position = i32::MAX;
    loop {
        let transactions = database.query(&next, &[&height, &position]).await?;
        if transactions.is_empty() {
            return Ok(());
        }
        let mut columns = Columns::default();
        for transaction in transactions {
            (height, position) = (transaction.try_get("height")?, transaction.try_get("position")?);
            let numbers: Vec<i32> = transaction.try_get("numbers")?;
            let events = events_of(&transaction)?;
            let references = PaymentReferences::of_records(&events, &records_of(&transaction)?, decimals);
            for (number, PaymentReferences { hold, invoice, .. }) in numbers.into_iter().zip(references) {
                if hold.is_some() || invoice.is_some() {
                    let [hold, invoice] = [hold, invoice].map(|text| Some(without_nul(&text?).into_owned()));
                    columns.extend([(height, position, number, hold, invoice)]);
                }
            }
        }
        let insert = include_str!("../sql/queries/record_references.sql");
        database.execute(insert, &[&columns.0, &columns.1, &columns.2, &columns.3, &columns.4]).await?;
    }
}

/// `None` until the coin is issued.
async fn coin_decimals(database: &Transaction<'_>) -> Result<Option<u8>> {
    let query =
        "SELECT value FROM ledger.changes WHERE address = $1 ORDER BY height DESC, position DESC LIMIT 1";
    let Some(row) = database.query_opt(query, &[&RecordName::Coin.address().to_string()]).await? else {
        return Ok(None);
    };
    let value: Option<&[u8]> = row.try_get("value")?;
    // Before protocol 2, an external family could write anything to this address.
    Ok(value.and_then(|value| DecRecord::decode_as::<Coin>(value).ok()).map(|coin| coin.charter.decimals))
}

fn records_of(transaction: &Row) -> Result<Vec<RecordChange>> {
    let values = |column| transaction.try_get::<_, Vec<Option<Vec<u8>>>>(column);
    let changes = values("before")?.into_iter().zip(values("after")?);
    Ok(changes
        .map(|(before, after)| RecordChange {
            before: before.map(Bytes::from),
            after: after.map(Bytes::from),
        })
        .collect())
}

fn events_of(transaction: &Row) -> Result<Vec<Event>> {
    let event = |json: &str| {
        let pairs: Vec<serde_json::Value> =
            serde_json::from_str(json).map_err(|error| undecodable("ledger.events", error))?;
        let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_owned();
        let attributes = pairs.iter().map(|pair| (text(&pair["key"]), text(&pair["value"]))).collect();
        Ok(Event { event_type: "dec/balance".to_owned(), attributes, data: Bytes::new() })
    };
    transaction.try_get::<_, Vec<&str>>("attributes")?.into_iter().map(event).collect()
}
