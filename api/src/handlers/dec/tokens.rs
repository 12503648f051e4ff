//! `/dec/tokens` and `/dec/offers`: the tokens, who has them, and who sells them.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{self as shape, U64};
use ledger::reader::ReadError;
use ledger_types::{Address, AddressPrefix};
use txfamilies::dec::{Holding, OpenOffer, RecordGroup, RecordName, SideRecord, Token, TokenItem, Violation};

use super::listing::{Listing, account_parameter};
use super::records::{damaged, decode, holding, kind_shape, parse_account, record, text, token};
use crate::handlers::state::page_under;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::Page;
use crate::http::query::PageRequest;
use crate::reading::committed::StateAtHeight;
use crate::reading::record_index::{Search, Term};
use crate::reading::scan::{ALL_ADDRESSES, ScannedState, ScannedValue, ascending};
use crate::reading::shared::ApiContext;

/// `GET /dec/tokens`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let (pin, _) = shared.state_at(call.query.head()?)?;
            let page = page_under(shared, &call, RecordGroup::Tokens.prefix(), None, pin, &request)?;
            page.respond(&call, &request, pin.id, |(_, value)| Ok(token_shape(&decode(&value)?)))
        })
        .await
}

/// `GET /dec/tokens/{token}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let (pin, state) = shared.state_at(call.query.head()?)?;
    Ok(envelope::pinned(token_shape(&token(state, call.last_segment())?), &call, pin.id))
}

/// `GET /dec/tokens/{token}/holders`.
pub(crate) async fn holders(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let listing = Listing::of(shared, &call)?;
            let token = token(listing.state, call.segment_before_last())?.id;
            let search = Search::by(RecordGroup::Holdings, Some(Term::Token(token.clone())));
            listing.respond(
                search,
                |holding: &Holding| holding.token == token,
                |holding| {
                    Ok(shape::TokenHolder {
                        account: holding.account.to_string(),
                        amount: holding.amount().to_string(),
                    })
                },
            )
        })
        .await
}

/// `GET /dec/accounts/{account}/holdings`.
pub(crate) async fn holdings(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let account = parse_account(call.segment_before_last())?;
            let search = Search::under(RecordGroup::Holdings, RecordGroup::Holdings.prefix_within(&account));
            let is_own = |holding: &Holding| holding.account == account;
            Listing::of(shared, &call)?.respond(search, is_own, |found| Ok(holding(found)))
        })
        .await
}

/// `GET /dec/tokens/{token}/items`.
pub(crate) async fn items(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let holder = account_parameter(&call, "holder")?;
            let listing = Listing::of(shared, &call)?;
            let (group, token) = (RecordGroup::Items, token(listing.state, call.segment_before_last())?.id);
            let search = match call.query.get("item").map(str::parse) {
                None => Search { group, prefix: group.prefix_within(&token), term: holder.map(Term::Party) },
                Some(Ok(item)) => {
                    Search::under(group, RecordName::TokenItem(token.clone(), item).address().into())
                }
                Some(Err(_)) => return Err(ErrorKind::ItemNameInvalid.into()),
            };
            let is_wanted = |item: &TokenItem| {
                item.token == token && holder.is_none_or(|holder| item.holder == Some(holder))
            };
            listing.respond(search, is_wanted, |item| Ok(item_shape(item)))
        })
        .await
}

/// `GET /dec/accounts/{account}/items`.
pub(crate) async fn items_of_account(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let holder = parse_account(call.segment_before_last())?;
            let search = Search::by(RecordGroup::Items, Some(Term::Party(holder)));
            let is_held = |item: &TokenItem| item.holder == Some(holder);
            Listing::of(shared, &call)?.respond(search, is_held, |item| Ok(item_shape(item)))
        })
        .await
}

/// `GET /dec/offers`.
pub(crate) async fn offers(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let party = call.query.get("account").map(parse_account).transpose()?;
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let offers = values(state, OpenOffer::list(party, state.block_time_ms()?), &request)?;
            let page = Page::collect(offers, &request)?;
            page.respond(&call, &request, pin.id, |(_, value)| Ok(offer_shape(state, &value)?))
        })
        .await
}

/// The values under a prefix, from the requested position on, but from no lower address than `first`.
fn values<'a>(
    state: StateAtHeight<'a>,
    (prefix, first): (AddressPrefix, Address),
    request: &PageRequest,
) -> Result<impl Iterator<Item = ScannedValue> + use<'a>, ErrorKind> {
    let start = match request.start() {
        None => first,
        Some(text) => {
            text.parse().ok().filter(|start| prefix.covers(start)).ok_or(ErrorKind::PagingInvalid)?
        }
    };
    Ok(ascending(ScannedState::Pinned(state), prefix, start.max(first)..=*ALL_ADDRESSES.end()))
}

fn token_shape(token: &Token) -> shape::Token {
    shape::Token {
        cap: token.amount(token.cap).to_string(),
        decimals: token.kind.decimals(),
        issuer: token.issuer.to_string(),
        kind: kind_shape(token.kind),
        supply: token.amount(token.supply).to_string(),
        token: token.id.to_string(),
    }
}

fn item_shape(item: &TokenItem) -> shape::TokenItem {
    shape::TokenItem {
        holder: item.holder.map(|holder| holder.to_string()),
        item: text(&item.name),
        token: item.token.to_string(),
    }
}

fn offer_shape(state: StateAtHeight<'_>, value: &[u8]) -> Result<shape::Offer, ReadError> {
    let unreadable = || damaged(Violation::Unreadable);
    let Ok(SideRecord::Offer(OpenOffer { seller, id, buyer, terms, until_ms })) = SideRecord::decode(value)
    else {
        return Err(unreadable());
    };
    let token: Token = record(state, &RecordName::Token(terms.token))?.ok_or_else(unreadable)?;
    Ok(shape::Offer {
        amount: terms.quantity.amount().map(|amount| amount.to_string()),
        buyer: buyer.to_string(),
        id: text(&id),
        issuer: token.issuer.to_string(),
        item: terms.quantity.item().map(text),
        price: terms.price.to_string(),
        seller: seller.to_string(),
        token: token.id.to_string(),
        until_ms: U64(until_ms),
    })
}
