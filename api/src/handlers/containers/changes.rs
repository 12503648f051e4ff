//! `/containers/{name}/changes`: what the transactions have done to a container, oldest first.
//!
//! The changes come from the receipts, as for the mirror. A scan begins with the definition that was in force at the
//! client's position and adopts each later one, so a row has the columns that it had when it was put.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use axum::extract::State;
use axum::http::request::Parts;
use bytes::Bytes;
use dgt_api_types::{ChangePage, ContainerChange, ContainerChangeKind, PrivateStatus, Row, U64};
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::Transaction;
use ledger_types::receipt::Receipt;
use txfamilies::container::{
    ContainerChange as Committed, Definition, DefinitionSlot, Identifier, StoredRow, Value, timestamp,
};

use super::object::with_object;
use super::{limit, records};
use crate::grants::ReadScope;
use crate::handlers::following::{self, PageSource};
use crate::http::call::Call;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::private::{asks_for_private, check_complete};
use crate::reading::access::PrivateAccess;
use crate::reading::bookmark::Subject;
use crate::reading::committed::{StateAtHeight, block_at, header_at, missing};
use crate::reading::item_scan::{ItemScan, Overflow, PageEnd, PageItems, ScannedBlock};
use crate::reading::private::{BodyReader, Reading};
use crate::reading::scan::damaged;
use crate::reading::shared::ApiContext;

/// A change's index is its transaction's number in the block times this, plus its own number in the transaction. So a
/// scan that begins inside a block need not decode the rows of earlier transactions.
const INDEXES_PER_TRANSACTION: u64 = 1_000_000_000;

/// `GET /containers/{name}/changes`.
pub(crate) async fn follow(State(shared): State<Arc<ApiContext>>, request: Parts) -> ApiResult {
    let open = |_: &ApiContext, call: Call| {
        let name = call.segment_before_last().parse();
        let name = name.map_err(|reason| ApiError::with_reason(ErrorKind::ContainerNameInvalid, reason))?;
        Ok(Changes { name, call })
    };
    following::serve(shared, request, open).await
}

struct Changes {
    name: Identifier,
    call: Call,
}

impl PageSource for Changes {
    type Page = ChangePage;

    fn subject(&self) -> Subject {
        Subject::named(&self.name.to_lowercase())
    }

    fn reads_private(&self) -> bool {
        asks_for_private(&self.call.query)
    }

    fn read(&self, scan: ItemScan<'_>, reading: &Reading) -> ApiResult<(ChangePage, PageEnd)> {
        let (shared, name) = (scan.shared, &self.name);
        let reader = &shared.api.reader;
        let head = StateAtHeight { reader, height: scan.head };
        // A dropped container counts as found, because its followers must learn of the drop.
        let current = decode_slot(reader.state(&name.address(), head.height)?)?
            .filter(|slot| slot.name() == name)
            .ok_or_else(|| ApiError::with_reason(ErrorKind::ContainerNotFound, name))?
            .definition_of(name);
        let scope = &self.call.scope;
        if let Some(current) = &current {
            limit::check(scope, current)?;
        }
        let private = self.private_values(shared, reading, current, head)?;
        let definition = match scan.start.height.checked_sub(1) {
            Some(height) => slot_at(head, name, height)?.and_then(|slot| slot.definition_of(name)),
            None => None,
        };

        let mut decoder = ChangeDecoder { reader, name, scope, definition, private };
        let (data, end) = scan.run(|block, page| decoder.visit(block, page))?;

        let statuses = data.iter().filter_map(|change| change.private_status);
        let unreadable =
            statuses.filter(|status| !matches!(status, PrivateStatus::Ok | PrivateStatus::Outdated));
        check_complete(&self.call.query, unreadable.count() as u64)?;
        let expiry_limit = decoder.definition.and_then(|definition| definition.expiry_limit(end.time_ms));
        let page = ChangePage {
            block_num: U64(end.next.seen_height()),
            data,
            expired_until: expiry_limit.map(timestamp::format),
            more: end.has_more,
            partial: end.next.index.is_some(),
            position: end.position.clone(),
        };
        Ok((page, end))
    }
}

impl Changes {
    /// Checks the right to private values for each page, since a stream can outlast the node's being a holder.
    fn private_values<'a>(
        &self,
        shared: &'a ApiContext,
        reading: &'a Reading,
        current: Option<Definition>,
        head: StateAtHeight<'a>,
    ) -> ApiResult<PrivateValues<'a>> {
        if !self.reads_private() {
            return Ok(PrivateValues::NotRequested);
        }
        let access = PrivateAccess::of(&shared.api, &self.call)?;
        let Some(definition) = current else { return Ok(PrivateValues::Dropped) };
        let bodies = reading.bodies(access, &definition, head)?;
        Ok(PrivateValues::Held {
            bodies,
            definition: Box::new(definition),
            head,
            time_ms: head.block_time_ms()?,
        })
    }
}

enum PrivateValues<'a> {
    NotRequested,
    Dropped,
    /// The definition and the time are those of `head`.
    Held {
        bodies: BodyReader<'a>,
        definition: Box<Definition>,
        head: StateAtHeight<'a>,
        time_ms: u64,
    },
}

impl PrivateValues<'_> {
    /// The row of a put. It gets private values only if it is still current, because any others are being erased.
    fn row(&self, definition: &Definition, values: Vec<Value>) -> ApiResult<Row> {
        let address = definition.row_address(&definition.schema.key_of(&values));
        let row = StoredRow { drops: definition.drops, values };
        let stored = row.encode();
        let bodies = match self {
            Self::Held { bodies, definition: current, head, time_ms } if current.holds(&row, *time_ms) => {
                records::read(*head, address)?.is_some_and(|value| value == stored).then_some(*bodies)
            }
            _ => None,
        };
        let mut shaped =
            with_object(definition, records::row_shape(definition, bodies, (address, &stored), &row.values)?);
        if bodies.is_none() && definition.options.private.is_some() && !matches!(self, Self::NotRequested) {
            shaped.private_status = Some(PrivateStatus::Outdated);
        }
        Ok(shaped)
    }
}

/// Turns consecutive blocks into the changes of one container.
struct ChangeDecoder<'a> {
    reader: &'a Reader,
    name: &'a Identifier,
    scope: &'a ReadScope,
    /// As of the last change that the client has, or that is on the page.
    definition: Option<Definition>,
    private: PrivateValues<'a>,
}

type Flow = ApiResult<ControlFlow<Overflow>>;

impl ChangeDecoder<'_> {
    fn visit(&mut self, block: &ScannedBlock, page: &mut PageItems<ContainerChange>) -> Flow {
        let prefix = self.name.prefix();
        if !block.delta.changes.iter().any(|(address, _)| prefix.covers(address)) {
            return Ok(ControlFlow::Continue(()));
        }
        let stored = block_at(self.reader, block.height)?;
        let transactions = stored.batches().flat_map(|batch| &batch.transactions);
        for (number, transaction) in (0..).zip(transactions) {
            let receipt = self.reader.receipt(&transaction.id)?;
            let receipt =
                receipt.ok_or_else(|| missing(&format_args!("a receipt of block {}", block.height)))?;
            if !receipt.state_changes.iter().any(|change| prefix.covers(&change.address)) {
                continue;
            }
            if number < page.first_index() / INDEXES_PER_TRANSACTION {
                self.skip(&receipt)?;
                continue;
            }
            let origin = Origin { block, transaction };
            let flow = self.offer_changes(origin, &receipt, number * INDEXES_PER_TRANSACTION, page)?;
            if flow.is_break() {
                return Ok(flow);
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Passes a transaction whose changes the client has.
    fn skip(&mut self, receipt: &Receipt) -> ApiResult<()> {
        let address = self.name.address();
        if let Some(change) = receipt.state_changes.iter().find(|change| change.address == address) {
            self.definition =
                decode_slot(change.value.clone())?.and_then(|slot| slot.definition_of(self.name));
        }
        Ok(())
    }

    fn offer_changes(
        &mut self,
        origin: Origin<'_>,
        receipt: &Receipt,
        first_index: u64,
        page: &mut PageItems<ContainerChange>,
    ) -> Flow {
        let committed = Committed::of(origin.transaction, receipt).map_err(damaged)?;
        let name = self.name;
        let steps = committed.into_iter().filter(|change| change.name() == name).flat_map(Step::split);
        for (index, step) in (first_index..).zip(steps) {
            if self.is_within_limit(&step) {
                let flow = page.offer(index, || self.describe(origin, &step))?;
                if flow.is_break() {
                    return Ok(flow);
                }
            }
            match step {
                Step::Define(definition) => self.definition = Some(*definition),
                Step::Drop => self.definition = None,
                Step::Put(_) | Step::Delete(_) => {}
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// A limited token gets no change of another container that has had the name.
    fn is_within_limit(&self, step: &Step) -> bool {
        match step {
            Step::Define(new) => self.scope.permits(new),
            _ => self.definition.as_ref().is_none_or(|definition| self.scope.permits(definition)),
        }
    }

    fn describe(&self, origin: Origin<'_>, step: &Step) -> ApiResult<ContainerChange> {
        let definition = || {
            let lacking = || missing(&format_args!("the definition of {}", self.name));
            self.definition.as_ref().ok_or_else(lacking)
        };
        Ok(match step {
            Step::Define(new) => {
                let exists = self.definition.is_some();
                let kind = if exists { ContainerChangeKind::Alter } else { ContainerChangeKind::Create };
                ContainerChange { container: Some(records::shape(new)), ..origin.change(kind) }
            }
            Step::Put(values) => {
                let definition = definition()?;
                let key = Some(key_object(definition, &definition.schema.key_of(values)));
                let Row { private_status, row, version, .. } =
                    self.private.row(definition, values.clone())?;
                ContainerChange {
                    key,
                    private_status,
                    row,
                    version,
                    ..origin.change(ContainerChangeKind::Put)
                }
            }
            Step::Delete(key) => {
                let key = Some(key_object(definition()?, key));
                ContainerChange { key, ..origin.change(ContainerChangeKind::Delete) }
            }
            Step::Drop => origin.change(ContainerChangeKind::Drop),
        })
    }
}

/// What becomes one item of a page.
enum Step {
    Define(Box<Definition>),
    Put(Vec<Value>),
    Delete(Vec<Value>),
    Drop,
}

impl Step {
    fn split(change: Committed) -> Vec<Self> {
        match change {
            Committed::Defined(definition) => vec![Self::Define(definition)],
            Committed::Put(_, rows) => rows.into_iter().map(Self::Put).collect(),
            Committed::Deleted(_, keys) => keys.into_iter().map(Self::Delete).collect(),
            Committed::Dropped(_) => vec![Self::Drop],
        }
    }
}

#[derive(Clone, Copy)]
struct Origin<'a> {
    block: &'a ScannedBlock,
    transaction: &'a Transaction,
}

impl Origin<'_> {
    /// A change with the fields that all kinds share.
    fn change(self, kind: ContainerChangeKind) -> ContainerChange {
        ContainerChange {
            block_id: self.block.id,
            block_num: U64(self.block.height),
            container: None,
            key: None,
            kind,
            private_status: None,
            row: None,
            signer: self.transaction.signer.to_string(),
            time_ms: U64(self.block.time_ms),
            transaction_id: self.transaction.id,
            version: None,
        }
    }
}

fn key_object(definition: &Definition, key: &[Value]) -> BTreeMap<String, serde_json::Value> {
    let columns = definition.schema.key_columns().zip(key);
    columns.map(|(column, value)| (column.name.as_str().to_owned(), column.kind.to_json(value))).collect()
}

fn decode_slot(value: Option<Bytes>) -> Result<Option<DefinitionSlot>, ReadError> {
    value.map(|value| DefinitionSlot::decode(&value).map_err(damaged)).transpose()
}

/// The value at the definition's address after the block at `height`. Blocks can be kept for longer than states, and a
/// definition rarely changes, so a later state often shows what a deleted one contained.
fn slot_at(
    head: StateAtHeight<'_>,
    name: &Identifier,
    height: u64,
) -> Result<Option<DefinitionSlot>, ReadError> {
    let (reader, address) = (head.reader, name.address());
    let state_deleted = match reader.state(&address, height) {
        Err(error @ ReadError::NoState { .. }) => error,
        value => return decode_slot(value?),
    };
    if let Some(revision) = reader.revision(&address, height)? {
        return decode_slot(revision.value);
    }
    let current = decode_slot(reader.state(&address, head.height)?)?;
    // It was last written at or below the node's base.
    if reader.revision(&address, head.height)?.is_none() {
        return Ok(current);
    }
    let time_ms = header_at(reader, height)?.time_ms;
    match current {
        Some(DefinitionSlot::Live(first)) if first.drops == 0 && first.created_ms > time_ms => Ok(None),
        _ => Err(state_deleted),
    }
}
