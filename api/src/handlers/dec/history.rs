//! `/dec/accounts/{account}/history`: the changes to an account's balance, or to its holding of a token.

mod references;

use std::iter::successors;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use dgt_api_types::U64;
use ledger::reader::ReadError;
use ledger_types::receipt::Event;
use ledger_types::{Protocol, Rule, TransactionId, setting};
use txfamilies::dec::{
    Account, BalanceChange, Holding, HoldingChange, LastMove, PaymentReferences, RecordName, SideRecord,
    TokenId,
};

use super::records;
use crate::http::call::Call;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::paging::{ListFilter, Listed, Page};
use crate::reading::committed::{StateAtHeight, header_at, missing};
use crate::reading::shared::ApiContext;

/// The approximate size of one entry in an account's history.
const ENTRY_BYTES: usize = 400;
/// How long one request reads entries. The name of a hold or an invoice takes the reading of a whole block, and anybody
/// can add such entries to an account's history.
pub(super) const PAGE_TIME: Duration = Duration::from_secs(5);

/// `GET /dec/accounts/{account}/history`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared.heavy(move |shared| page_of_history(shared, &call)).await
}

/// A page of an account's history. Each balance change links to the transaction that made the previous change, so only
/// the receipts for this page have to be read. The history ends with the first link that leads to the base or below.
fn page_of_history(shared: &ApiContext, call: &Call) -> ApiResult {
    let request = call.query.page(&shared.limits)?;
    if call.query.get("reverse").is_some_and(|value| !value.eq_ignore_ascii_case("false")) {
        return Err(ErrorKind::SortInvalid.into());
    }
    let (pin, state) = shared.state_at(call.query.head()?)?;
    let token = call.query.get("token").map(|name| records::token(state, name)).transpose()?.map(|it| it.id);
    let account = records::account(state, &call.id_before_last::<String>()?)?;
    if let Some(token) = &token
        && request.start().is_none()
    {
        ensure_recorded(state, &account, token)?;
    }
    let mut cut_by = None;
    let entries = entries_of(state, &account, token.as_ref(), request.start())?.filter(|entry| {
        if let Err(ReadError::Pruned { base, .. }) = entry {
            cut_by = Some(*base);
        }
        cut_by.is_none()
    });
    let in_time = ListFilter { accepts: &|_| true, time_limit: PAGE_TIME };
    Page::select(entries, &request, Some(&in_time))?
        .cut_by(cut_by)
        .respond(call, &request, pin.id, |entry| Ok(entry.shape))
}

/// Fails for an account that has held a token since before protocol 6 without moving it. Its empty history would look
/// like that of an account that never had the token.
fn ensure_recorded(state: StateAtHeight<'_>, account: &Account, token: &TokenId) -> ApiResult<()> {
    if latest_change(state, account, Some(token))?.is_none()
        && let Some(holding) =
            records::record::<Holding>(state, &RecordName::Holding(account.id, token.clone()))?
        && holding.units > 0
    {
        let amount = holding.amount();
        let reason =
            format_args!(", and the account has held {amount} {token} since before the vote for it.");
        return Err(ApiError::with_reason(ErrorKind::TokenHistoryUnsupported, reason));
    }
    Ok(())
}

/// An account's changes, newest first, from the position `start` or else from `state` on. An error ends them.
pub(super) fn entries_of<'a>(
    state: StateAtHeight<'a>,
    account: &'a Account,
    token: Option<&'a TokenId>,
    start: Option<&str>,
) -> ApiResult<impl Iterator<Item = Result<BalanceEntry, ReadError>> + use<'a>> {
    let find = move |id| BalanceEntries::find(state, account, token, id);
    let linked = move |id| find(id)?.ok_or_else(|| missing(&id));
    let first = match start {
        None => latest_change(state, account, token)?.map(linked),
        Some(start) => {
            let (id, skipped) = parse_position(start).ok_or(ErrorKind::PagingInvalid)?;
            let found = find(id)?.filter(|found| skipped < found.entries.len());
            let mut found = found.ok_or(ErrorKind::PagingInvalid)?;
            found.entries.drain(..skipped);
            Some(Ok(found))
        }
    };
    let transactions = successors(first, move |found| found.as_ref().ok()?.previous.map(linked));
    Ok(transactions.flat_map(|found| match found {
        Ok(found) => found.entries.into_iter().map(Ok).collect(),
        Err(error) => vec![Err(error)],
    }))
}

fn latest_change(
    state: StateAtHeight<'_>,
    account: &Account,
    token: Option<&TokenId>,
) -> ApiResult<Option<TransactionId>> {
    let Some(token) = token else { return Ok(account.last_transaction.map(TransactionId)) };
    // An empty list would say that the account has never had the token.
    let protocol = state.reader.state(&setting::address(setting::PROTOCOL), state.height)?;
    if Protocol::read(protocol.as_deref()).is_ok_and(|protocol| !protocol.has(Rule::TokenHistory)) {
        let reason = ", for which the members have not voted yet.";
        return Err(ApiError::with_reason(ErrorKind::TokenHistoryUnsupported, reason));
    }
    Ok(match records::side_record(state, &LastMove::address(account.id, token))? {
        Some(SideRecord::LastMove(last)) => Some(TransactionId(last.transaction)),
        _ => None,
    })
}

/// The change to the balance or to the holding of `token` that an event records, with the item that moved.
fn change_in(event: &Event, token: Option<&TokenId>) -> Option<(BalanceChange, Option<String>)> {
    match token {
        None => Some((BalanceChange::of(event)?, None)),
        Some(token) => HoldingChange::of(event)
            .filter(|moved| moved.token == *token)
            .map(|moved| (moved.change, moved.item)),
    }
}

/// What one transaction adds to an account's history. Only a contract's and a run's can add more than one entry.
struct BalanceEntries {
    /// Newest first.
    entries: Vec<BalanceEntry>,
    /// The transaction that changed the balance before this one.
    previous: Option<TransactionId>,
}

pub(super) struct BalanceEntry {
    pub(super) shape: dgt_api_types::BalanceChange,
    /// How many newer entries the same transaction has.
    pub(super) newer: usize,
}

impl BalanceEntries {
    /// Returns `None` unless the transaction changed the account's balance in a block at or below `state.height`.
    fn find(
        state: StateAtHeight<'_>,
        account: &Account,
        token: Option<&TokenId>,
        id: TransactionId,
    ) -> Result<Option<Self>, ReadError> {
        let place = state.reader.transaction_place(&id)?;
        let Some(place) = place.filter(|place| place.batch.height <= state.height) else { return Ok(None) };
        let height = place.batch.height;
        let events = state.reader.events_about(&id, place, &account.id.to_string())?;
        let (changes, events): (Vec<_>, Vec<_>) =
            events.into_iter().filter_map(|event| Some((change_in(&event, token)?, event))).unzip();
        let Some(&(BalanceChange { previous, .. }, _)) = changes.first() else { return Ok(None) };
        let references = references::of_events(state.reader, &id, &events, account.decimals)?;
        let time_ms = U64(header_at(state.reader, height)?.time_ms);
        let entry = |(newer, ((change, item), PaymentReferences { hold, invoice, run }))| {
            let BalanceChange { change, balance, with, verb, tid, .. } = change;
            let shape = dgt_api_types::BalanceChange {
                balance,
                block_num: U64(height),
                change,
                hold,
                invoice,
                item,
                run,
                tid,
                time_ms,
                token: token.map(TokenId::to_string),
                transaction_id: id,
                verb,
                with,
            };
            BalanceEntry { shape, newer }
        };
        let entries = changes.into_iter().zip(references).rev().enumerate().map(entry).collect();
        Ok(Some(Self { entries, previous }))
    }
}

/// Reads what [`BalanceEntry::position`] writes.
fn parse_position(text: &str) -> Option<(TransactionId, usize)> {
    let (id, newer) = text.split_once('-').unwrap_or((text, "0"));
    Some((id.parse().ok()?, newer.parse().ok()?))
}

impl Listed for BalanceEntry {
    fn position(&self) -> String {
        match self.newer {
            0 => self.shape.transaction_id.to_string(),
            newer => format!("{}-{newer}", self.shape.transaction_id),
        }
    }

    fn content_bytes(&self) -> usize {
        ENTRY_BYTES
    }
}
