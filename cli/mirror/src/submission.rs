//! Turns a submission (the rows of one database transaction) into a batch. The same rows always produce the same
//! transactions, so the ledger commits them only once, no matter how often they are signed and posted.

use ledger_types::limits::PAYLOAD_BYTES;
use ledger_types::{Batch, Transaction};
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{Definition, Payload, Row, Verb, encoded_len};
use txfamilies::{BatchSigner, UnsignedTransaction};

use crate::columns::from_sql_text;
use crate::error::{MirrorError, undecodable, unsigned};

/// The size limit for the rows in one payload. It leaves room for the payload's other fields.
const ROWS_BYTES: usize = PAYLOAD_BYTES - 1024;

/// A submission's rows for one container.
pub(crate) struct PublishedRows {
    pub(crate) definition: Definition,
    pub(crate) rows: Vec<Vec<Option<String>>>,
}

impl PublishedRows {
    fn transactions(&self) -> Result<Vec<UnsignedTransaction>, String> {
        let mut transactions = Vec::new();
        let mut rows = Vec::new();
        let mut bytes = 0;
        for (number, fields) in (1..).zip(&self.rows) {
            let row = self.parse(fields).map_err(|reason| format!("row {number}, {reason}"))?;
            let size = encoded_len(&row);
            if rows.len() == ROWS_PER_TRANSACTION || bytes + size > ROWS_BYTES {
                transactions.push(self.put(std::mem::take(&mut rows)));
                bytes = 0;
            }
            bytes += size;
            rows.push(row);
        }
        transactions.push(self.put(rows));
        Ok(transactions)
    }

    fn parse(&self, fields: &[Option<String>]) -> Result<Row, String> {
        let columns = self.definition.schema.columns();
        if fields.iter().skip(columns.len()).any(Option::is_some) {
            return Err("a value belongs to a column that a rollback has undone".to_owned());
        }
        let values = columns.iter().zip(fields).map(|(column, text)| {
            from_sql_text(column.kind, text.as_deref()).map_err(|reason| format!("{}: {reason}", column.name))
        });
        values.collect()
    }

    fn put(&self, rows: Vec<Row>) -> UnsignedTransaction {
        let Definition { name, id, .. } = &self.definition;
        Payload { of: Some(*id), ..Payload::new(name.clone(), Verb::Put(rows)) }.transaction()
    }
}

/// The transactions of a submission. The error says why the rows cannot form any.
pub(crate) fn transactions(
    submission: &str,
    parts: &[PublishedRows],
) -> Result<Vec<UnsignedTransaction>, String> {
    let mut transactions = Vec::new();
    for part in parts {
        for transaction in part.transactions()? {
            transactions.push(transaction.with_nonce(format!("{submission}-{}", transactions.len())));
        }
    }
    Ok(transactions)
}

/// The submission that a transaction's nonce names, and the transaction's index in it.
pub(crate) fn place_of(transaction: &Transaction) -> Option<(&str, usize)> {
    let (submission, index) = transaction.header.nonce.split_once('-')?;
    Some((submission, index.parse().ok()?))
}

/// Puts the transactions of several batches into one. A single batch stays the same.
pub(crate) fn merge(key: &impl BatchSigner, batches: &[Batch]) -> Result<Batch, MirrorError> {
    let merged = key.batch_of(batches.iter().flat_map(|batch| batch.to_proto().transactions).collect());
    Batch::from_proto(merged.map_err(unsigned)?).map_err(|error| undecodable("a batch of the outbox", error))
}
