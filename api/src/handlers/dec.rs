//! `/dec`: the coin, its accounts and their histories, for wallets.

pub(crate) mod history;
pub(crate) mod holds;
mod listing;
pub(crate) mod orders;
pub(crate) mod parties;
pub(crate) mod payers;
pub(crate) mod pending;
mod records;
pub(crate) mod run;
pub(crate) mod run_plan;
mod signers;
pub(crate) mod statement;
pub(crate) mod tokens;
pub(crate) mod transfer;
pub(crate) mod verdict;

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Alias, Aliases};
use txfamilies::dec::{AccountId, Coin, RecordGroup, RecordName};

use self::listing::{Listing, account_parameter};
use crate::handlers::state::page_under;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::reading::record_index::{Search, Term};
use crate::reading::shared::ApiContext;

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
            if let Some(owner) = account_parameter(&call, "owner")? {
                return accounts_of_owner(&Listing::of(shared, &call)?, owner);
            }
            let (pin, _) = shared.state_at(call.query.head()?)?;
            let page = page_under(shared, &call, RecordGroup::Accounts.prefix(), None, pin, &request)?;
            page.respond(&call, &request, pin.id, |(_, value)| {
                Ok(records::summary(&records::decode(&value)?))
            })
        })
        .await
}

fn accounts_of_owner(listing: &Listing<'_>, owner: AccountId) -> ApiResult {
    let coin: Option<Coin> = records::record(listing.state, &RecordName::Coin)?;
    listing.respond(
        Search::by(RecordGroup::Accounts, Some(Term::Party(owner))),
        |account| coin.as_ref().is_some_and(|coin| records::is_owner(owner, account, coin)),
        |account| Ok(records::summary(account)),
    )
}
