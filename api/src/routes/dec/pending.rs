//! `/dec/pending`: the orders that await approval.
//!
//! Approvals are in their accounts, under every protocol. So the list is a search of one account, or of all.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::State;
use dgt_api_types::PendingOrder;
use ledger_types::Address;
use txfamilies::dec::{Account, AccountId, PendingTransfer, RecordGroup, RecordName};

use super::orders::pending_shape;
use super::records::{coin, decode, parse_account};
use crate::http::call::Call;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Page, SEARCH_TIME};
use crate::http::query::PageRequest;
use crate::reading::committed::StateAtHeight;
use crate::reading::scan::{ALL_ADDRESSES, ScannedState, ascending};
use crate::reading::shared::ApiContext;

/// The approximate size of an order without its call.
const ORDER_BYTES: usize = 1_200;

/// `GET /dec/pending`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let [account, owner] =
                ["account", "owner"].map(|name| call.query.get(name).map(parse_account).transpose());
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let (orders, next) = Search { state, account: account?, owner: owner? }.page(&request)?;
            Page::of(orders, next, &request).respond(&call, &request, pin.id, Ok)
        })
        .await
}

struct Search<'a> {
    state: StateAtHeight<'a>,
    account: Option<AccountId>,
    owner: Option<AccountId>,
}

impl Search<'_> {
    /// Also returns the position of the next page: an account's address, and how many of its orders come before.
    fn page(&self, request: &PageRequest) -> ApiResult<(Vec<PendingOrder>, Option<String>)> {
        let prefix = match self.account {
            Some(account) => RecordName::Account(account).address().into(),
            None => RecordGroup::Accounts.prefix(),
        };
        let (first, mut skipped) = match request.start() {
            None => (Address::ZERO, 0),
            Some(start) => {
                parse_position(start).filter(|(at, _)| prefix.covers(at)).ok_or(ErrorKind::PagingInvalid)?
            }
        };
        let (mut orders, mut bytes, now_ms) = (Vec::new(), 0, self.state.block_time_ms()?);
        let mut began: Option<Instant> = None;
        for found in ascending(ScannedState::Pinned(self.state), prefix, first..=*ALL_ADDRESSES.end()) {
            let (address, value) = found?;
            // The first account is always examined, so that every page makes progress.
            if began.is_some_and(|began| began.elapsed() >= SEARCH_TIME) {
                return Ok((orders, Some(format!("{address}-0"))));
            }
            began.get_or_insert_with(Instant::now);
            let mut account: Account = decode(&value)?;
            let owners = account.signers(|| coin(self.state))?;
            account.approvals.prune(&owners, now_ms);
            let is_wanted = self.owner.is_none_or(|owner| owners.terms.contains_key(&owner));
            let approvals = account.approvals.pending.iter().filter(|_| is_wanted).enumerate();
            for (number, pending) in approvals.skip(std::mem::take(&mut skipped)) {
                if orders.len() >= request.items || bytes > request.bytes {
                    return Ok((orders, Some(format!("{address}-{number}"))));
                }
                let pending = PendingTransfer::find(&self.state, (account.id.into(), &owners), pending)?;
                bytes += ORDER_BYTES + pending.call.as_ref().map_or(0, |call| call.payload.len());
                orders.push(pending_shape(self.state, &pending)?);
            }
        }
        Ok((orders, None))
    }
}

fn parse_position(text: &str) -> Option<(Address, usize)> {
    let (address, skipped) = text.split_once('-')?;
    Some((address.parse().ok()?, skipped.parse().ok()?))
}
