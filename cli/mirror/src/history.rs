//! The rows of the tables in sql/history.sql.

use ledger_types::receipt::{Event, Receipt};
use ledger_types::{BatchId, Block, Transaction};
use serde_json::json;
use txfamilies::{container, dec, describe};

use crate::content::content;
use crate::copy::CopyField::{Bigint, Bytea, Hex, Integer, Jsonb, Null, Text, TimeMs};
use crate::copy::{CopyRows, copy, without_nul};
use crate::error::Result;

/// A transaction's position in the chain, in the integer types that the database uses.
#[derive(Clone, Copy)]
pub(crate) struct MirrorPosition {
    pub(crate) height: i64,
    pub(crate) position: i32,
}

#[derive(Default)]
pub(crate) struct HistoryRows {
    blocks: CopyRows,
    transactions: CopyRows,
    rejections: CopyRows,
    events: CopyRows,
    changes: CopyRows,
    /// Whether a payment belongs to a hold or a purchase.
    pub(crate) needs_references: bool,
}

impl HistoryRows {
    pub(crate) fn add_block(&mut self, block: &Block) {
        let header = &block.header;
        let height = Bigint(header.height.cast_signed());
        self.blocks.push(&[
            height,
            Hex(&block.id().0),
            TimeMs(header.time_ms),
            Text(&header.proposer.to_string()),
            Hex(&header.state_root.0),
        ]);
        for rejection in block.rejections() {
            self.rejections.push(&[
                height,
                Hex(&rejection.batch.0),
                Hex(&rejection.transaction.0),
                Integer(rejection.reason as i32),
                Text(&rejection.message),
            ]);
        }
    }

    pub(crate) fn add_transaction(
        &mut self,
        at: MirrorPosition,
        batch: &BatchId,
        transaction: &Transaction,
        receipt: &Receipt,
    ) {
        let Transaction { id, header, payload, signer, .. } = transaction;
        // Omit the content of container transactions, because it is already in the journal.
        let content = (header.family_name != container::FAMILY).then(|| content(payload)).flatten();
        let (family, version) = (&header.family_name, &header.family_version);
        let summary = describe::outcome(family, version, payload, receipt);
        let outcome =
            dec::Ticket::decode(family, version, payload).map(|it| it.outcome(dec::Tally::of(receipt)));
        self.transactions.push(&[
            Bigint(at.height),
            Integer(at.position),
            Hex(&id.0),
            Hex(&batch.0),
            Text(&header.family_name),
            Text(&signer.to_string()),
            Bytea(payload),
            content.as_ref().map_or(Null, Jsonb),
            summary.as_deref().map_or(Null, Text),
            outcome.as_deref().map_or(Null, Text),
        ]);
        self.add_receipt(at, receipt);
    }

    fn add_receipt(&mut self, at: MirrorPosition, receipt: &Receipt) {
        let height = Bigint(at.height);
        let position = Integer(at.position);
        self.needs_references |= receipt.events.iter().any(dec::PaymentReferences::needs_lookup);
        for change in &receipt.state_changes {
            let value = change.value.as_deref().map_or(Null, Bytea);
            self.changes.push(&[height, position, Hex(&change.address.0), value]);
        }
        for (number, Event { event_type, attributes, data }) in (0..).zip(&receipt.events) {
            let pairs = attributes
                .iter()
                .map(|(key, value)| json!({"key": without_nul(key), "value": without_nul(value)}));
            self.events.push(&[
                height,
                position,
                Integer(number),
                Text(event_type),
                Jsonb(&pairs.collect()),
                Bytea(data),
            ]);
        }
    }

    pub(crate) async fn write(database: &tokio_postgres::Transaction<'_>, parts: &[&Self]) -> Result<()> {
        let all = |table: fn(&Self) -> &CopyRows| Vec::from_iter(parts.iter().copied().map(table));
        copy(database, "blocks", &all(|rows| &rows.blocks)).await?;
        copy(database, "transactions", &all(|rows| &rows.transactions)).await?;
        copy(database, "rejections", &all(|rows| &rows.rejections)).await?;
        copy(database, "events", &all(|rows| &rows.events)).await?;
        copy(database, "changes", &all(|rows| &rows.changes)).await
    }
}
