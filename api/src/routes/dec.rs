//! `/dec`: the coin, its accounts and their histories, for wallets.

mod records;
pub(crate) mod transfer;

use std::iter::successors;
use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Alias, Aliases, U64};
use ledger::reader::ReadError;
use ledger_types::TransactionId;
use txfamilies::dec::{AccountId, BalanceChange, RecordGroup};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Listed, Page};
use crate::reading::committed::{StateAtHeight, header_at, missing};
use crate::reading::shared::ApiContext;
use crate::routes::state::page_under;

/// The approximate size of one entry in an account's history.
const ENTRY_BYTES: usize = 400;

/// `GET /dec`.
pub(crate) async fn coin(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let (pin, state) = shared.state_at(call.query.head()?)?;
    Ok(envelope::pinned(records::coin_shape(state)?, &call, pin.id))
}

/// `GET /dec/accounts/{account}`.
pub(crate) async fn account(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let (pin, state) = shared.state_at(call.query.head()?)?;
            Ok(envelope::pinned(records::account_shape(state, call.last_segment())?, &call, pin.id))
        })
        .await
}

/// `GET /dec/aliases?account=`.
pub(crate) async fn aliases(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let names = call.query.get("account").into_iter().flat_map(|it| it.split(','));
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let accounts = names.map(records::parse_account).collect::<Result<_, _>>()?;
            let found = shared.aliases.of_accounts(state, &accounts)?;
            let shapes = found.aliases.iter().filter_map(|(alias, name)| {
                Some(Alias {
                    account: alias.account?.to_string(),
                    id: alias.id.to_string(),
                    name: name.as_ref().map(records::text),
                })
            });
            let link = call.link(&[("head", &pin.id.to_string())]);
            Ok(envelope::ok(&Aliases {
                data: shapes.collect(),
                head: pin.id,
                link,
                truncated: found.is_truncated,
            }))
        })
        .await
}

/// `GET /dec/accounts`.
pub(crate) async fn accounts(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let (pin, _) = shared.state_at(call.query.head()?)?;
            let page = page_under(shared, &call, RecordGroup::Accounts.prefix(), None, pin, &request)?;
            page.respond(&call, &request, pin.id, |(_, value)| {
                Ok(records::summary(&records::decode(&value)?))
            })
        })
        .await
}

/// `GET /dec/accounts/{account}/history`.
pub(crate) async fn history(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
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
    let account = records::account(state, &call.id_before_last::<String>()?)?;
    let find = |id| BalanceEntries::find(state, account.id, id);
    let linked = |id| find(id)?.ok_or_else(|| missing(&id));
    let first = match request.start() {
        None => account.last_transaction.map(TransactionId).map(linked),
        Some(start) => {
            let (id, skipped) = parse_position(start).ok_or(ErrorKind::PagingInvalid)?;
            let found = find(id)?.filter(|found| skipped < found.entries.len());
            let mut found = found.ok_or(ErrorKind::PagingInvalid)?;
            found.entries.drain(..skipped);
            Some(Ok(found))
        }
    };
    let transactions = successors(first, |found| found.as_ref().ok()?.previous.map(linked));
    let mut cut_by = None;
    let entries = transactions.flat_map(|found| match found {
        Ok(found) => found.entries.into_iter().map(Ok).collect(),
        Err(ReadError::Pruned { base, .. }) => {
            cut_by = Some(base);
            Vec::new()
        }
        Err(error) => vec![Err(error)],
    });
    Page::collect(entries, &request)?.cut_by(cut_by).respond(call, &request, pin.id, |entry| Ok(entry.shape))
}

/// What one transaction adds to an account's history. Only a contract's can add more than one entry.
struct BalanceEntries {
    /// Newest first.
    entries: Vec<BalanceEntry>,
    /// The transaction that changed the balance before this one.
    previous: Option<TransactionId>,
}

struct BalanceEntry {
    shape: dgt_api_types::BalanceChange,
    /// How many newer entries the same transaction has.
    newer: usize,
}

impl BalanceEntries {
    /// Returns `None` unless the transaction changed the account's balance in a block at or below `state.height`.
    fn find(
        state: StateAtHeight<'_>,
        account: AccountId,
        id: TransactionId,
    ) -> Result<Option<Self>, ReadError> {
        let height = state.reader.transaction_place(&id)?.map(|place| place.batch.height);
        let Some(height) = height.filter(|height| *height <= state.height) else { return Ok(None) };
        let receipt = state.reader.receipt(&id)?.ok_or_else(|| missing(&id))?;
        let changes = BalanceChange::find(&receipt, account);
        let Some(&BalanceChange { previous, .. }) = changes.first() else { return Ok(None) };
        let time_ms = U64(header_at(state.reader, height)?.time_ms);
        let entry = |(newer, BalanceChange { change, balance, with, verb, tid, .. })| {
            let shape = dgt_api_types::BalanceChange {
                balance,
                block_num: U64(height),
                change,
                tid,
                time_ms,
                transaction_id: id,
                verb,
                with,
            };
            BalanceEntry { shape, newer }
        };
        Ok(Some(Self { entries: changes.into_iter().rev().enumerate().map(entry).collect(), previous }))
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
