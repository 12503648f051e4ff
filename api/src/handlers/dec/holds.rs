//! `/dec/holds`: the coins that are set aside, by payer, payee or arbiter.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{OpenHold, U64};
use ledger_types::TransactionId;
use txfamilies::dec::{Coin, Hold, RecordGroup, RecordName};

use super::listing::{Listing, account_parameter};
use super::records::{record, text};
use crate::http::call::Call;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::record_index::{Search, Term};
use crate::reading::shared::ApiContext;

/// `GET /dec/holds`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let [payer, payee, arbiter] =
                ["payer", "payee", "arbiter"].map(|name| account_parameter(&call, name));
            let (payer, payee, arbiter) = (payer?, payee?, arbiter?);
            let listing = Listing::of(shared, &call)?;
            let group = RecordGroup::Holds;
            let prefix = payer.map_or_else(|| group.prefix(), |payer| group.prefix_within(&payer));
            let search = Search { group, prefix, term: payee.or(arbiter).map(Term::Party) };
            let is_wanted = |hold: &Hold| {
                payer.is_none_or(|payer| hold.payer == payer)
                    && payee.is_none_or(|payee| hold.payee == payee)
                    && arbiter.is_none_or(|arbiter| hold.arbiter == Some(arbiter))
            };
            let coin: Option<Coin> = record(listing.state, &RecordName::Coin)?;
            listing.respond(search, is_wanted, |hold| {
                Ok(shape(hold, coin.as_ref().ok_or(ErrorKind::CoinNotFound)?))
            })
        })
        .await
}

fn shape(hold: &Hold, coin: &Coin) -> OpenHold {
    OpenHold {
        amount: coin.amount(hold.units).to_string(),
        arbiter: hold.arbiter.map(|arbiter| arbiter.to_string()),
        made_by: TransactionId(hold.made_by),
        name: text(&hold.name),
        payee: hold.payee.to_string(),
        payer: hold.payer.to_string(),
        until_ms: U64(hold.until_ms),
    }
}
