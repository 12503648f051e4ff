//! `/dec`: the coin, its accounts and their histories, for wallets.

use std::iter::successors;
use std::sync::Arc;

use axum::extract::State;
use ledger::reader::ReadError;
use ledger_types::TransactionId;
use serde_json::Value;

use crate::call::Call;
use crate::coin::{AccountChange, CoinError, CoinSource, StateAtHeight};
use crate::committed::{header_at, missing};
use crate::envelope::Envelope;
use crate::error::{ApiError, ApiResult, ErrorKind};
use crate::paging::{Listed, Page};
use crate::routes::state::page_under;
use crate::shared::ApiContext;

/// The approximate size of one entry in an account's history.
const ENTRY_BYTES: usize = 400;

/// `GET /dec`.
pub(crate) async fn coin(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    document(&shared, &call, CoinSource::coin)
}

/// `GET /dec/accounts/{account}`.
pub(crate) async fn account(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| document(shared, &call, |coin, state| coin.account(state, call.last_segment())))
        .await
}

/// `GET /dec/aliases?account=`.
pub(crate) async fn aliases(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let accounts = Vec::from_iter(call.query.get("account").into_iter().flat_map(|it| it.split(',')));
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let (aliases, is_truncated) = shared.api.coin.aliases(state, &accounts)?;
            let link = call.link(&[("head", &pin.id.to_string())]);
            Ok(Envelope::data(aliases).head(pin.id).link(link).truncated(is_truncated).ok())
        })
        .await
}

/// `GET /dec/accounts`.
pub(crate) async fn accounts(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let (pin, _) = shared.state_at(call.query.head()?)?;
            let coin = &shared.api.coin;
            let page = page_under(shared, &call, coin.accounts_prefix(), None, pin, &request)?;
            let shapes = page.items().iter().map(|(_, value)| coin.account_summary(value));
            Ok(page.respond(shapes.collect::<Result<_, _>>()?, &call, &request, pin.id))
        })
        .await
}

/// `GET /dec/accounts/{account}/history`.
pub(crate) async fn history(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared.heavy(move |shared| page_of_history(shared, &call)).await
}

/// A page of an account's history. Each balance change links to the transaction that made the previous change, so only
/// the receipts for this page have to be read.
fn page_of_history(shared: &ApiContext, call: &Call) -> ApiResult {
    let request = call.query.page(&shared.limits)?;
    if call.query.get("reverse").is_some_and(|value| !value.eq_ignore_ascii_case("false")) {
        return Err(ErrorKind::SortInvalid.into());
    }
    let (pin, state) = shared.state_at(call.query.head()?)?;
    let account: String = call.id_before_last()?;
    let newest = shared.api.coin.last_change(state, &account)?;
    let find = |id| BalanceEntry::find(&*shared.api.coin, state, &account, id);
    let linked = |id| find(id)?.ok_or_else(|| missing(&id));
    let first = match request.start() {
        None => newest.map(linked),
        Some(start) => {
            let id = start.parse().map_err(|_| ErrorKind::PagingInvalid)?;
            Some(Ok(find(id)?.ok_or(ErrorKind::PagingInvalid)?))
        }
    };
    let entries = successors(first, |entry| entry.as_ref().ok()?.change.previous.map(linked));
    let page = Page::collect(entries, &request)?;
    Ok(page.respond(page.items().iter().map(|entry| &entry.change.fields).collect(), call, &request, pin.id))
}

fn document(
    shared: &ApiContext,
    call: &Call,
    read: impl FnOnce(&dyn CoinSource, StateAtHeight<'_>) -> Result<Value, CoinError>,
) -> ApiResult {
    let (pin, state) = shared.state_at(call.query.head()?)?;
    let link = call.link(&[("head", &pin.id.to_string())]);
    Ok(Envelope::data(read(&*shared.api.coin, state)?).head(pin.id).link(link).ok())
}

struct BalanceEntry {
    id: TransactionId,
    change: AccountChange,
}

impl BalanceEntry {
    /// Returns `None` unless the transaction changed the account's balance in a block at or below `state.height`.
    fn find(
        coin: &dyn CoinSource,
        state: StateAtHeight<'_>,
        account: &str,
        id: TransactionId,
    ) -> Result<Option<Self>, ReadError> {
        let height = state.reader.transaction_place(&id)?.map(|place| place.batch.height);
        let Some(height) = height.filter(|height| *height <= state.height) else { return Ok(None) };
        let receipt = state.reader.receipt(&id)?.ok_or_else(|| missing(&id))?;
        let Some(mut change) = coin.change(&receipt, account) else { return Ok(None) };
        change.fields["block_num"] = height.to_string().into();
        change.fields["time_ms"] = header_at(state.reader, height)?.time_ms.to_string().into();
        change.fields["transaction_id"] = id.to_string().into();
        Ok(Some(Self { id, change }))
    }
}

impl Listed for BalanceEntry {
    fn position(&self) -> String {
        self.id.to_string()
    }

    fn content_bytes(&self) -> usize {
        ENTRY_BYTES
    }
}

impl From<CoinError> for ApiError {
    fn from(error: CoinError) -> Self {
        match error {
            CoinError::NoCoin => ErrorKind::CoinNotFound.into(),
            CoinError::InvalidAccount => ErrorKind::AccountInvalid.into(),
            CoinError::NoAccount => ErrorKind::AccountNotFound.into(),
            CoinError::Read(error) => error.into(),
        }
    }
}
