//! `/dec`: the coin, its accounts and their histories, for wallets.

pub(crate) mod history;
pub(crate) mod orders;
pub(crate) mod pending;
mod records;
pub(crate) mod statement;
pub(crate) mod tokens;
pub(crate) mod transfer;

use std::sync::Arc;

use axum::extract::State;
use bytes::Bytes;
use dgt_api_types::{Alias, Aliases};
use ledger_types::Address;
use txfamilies::dec::{Account, AccountId, RecordGroup};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::http::paging::{ListFilter, Page, SEARCH_TIME};
use crate::http::query::PageRequest;
use crate::reading::committed::StateAtHeight;
use crate::reading::shared::ApiContext;
use crate::routes::state::page_under;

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
            let owner = call.query.get("owner").map(records::parse_account).transpose()?;
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let page = match owner {
                Some(owner) => page_of_owner(state, owner, &request)?,
                None => page_under(shared, &call, RecordGroup::Accounts.prefix(), None, pin, &request)?,
            };
            page.respond(&call, &request, pin.id, |(_, value)| {
                Ok(records::summary(&records::decode(&value)?))
            })
        })
        .await
}

/// No index leads from an owner to its accounts, so this searches all.
fn page_of_owner(
    state: StateAtHeight<'_>,
    owner: AccountId,
    request: &PageRequest,
) -> ApiResult<Page<(Address, Bytes)>> {
    let accounts = tokens::values(state, (RecordGroup::Accounts.prefix(), Address::ZERO), request)?;
    // A damaged record is kept, so that the response names it.
    let accepts = |(_, value): &(Address, Bytes)| {
        let Ok(account) = records::decode::<Account>(value) else { return true };
        account.signers(|| records::coin(state)).map_or(true, |owners| owners.terms.contains_key(&owner))
    };
    Ok(Page::select(accounts, request, Some(&ListFilter { accepts: &accepts, time_limit: SEARCH_TIME }))?)
}
