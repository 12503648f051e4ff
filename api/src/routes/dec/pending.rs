//! `/dec/pending`: the orders that await approval.
//!
//! Approvals are in their accounts, under every protocol. So the list is a search of one account, or of all.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::State;
use data_encoding::HEXLOWER;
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
    /// Also returns the position of the next page. It names a transfer id, so approvals between two pages skip nothing.
    fn page(&self, request: &PageRequest) -> ApiResult<(Vec<PendingOrder>, Option<String>)> {
        let prefix = match self.account {
            Some(account) => RecordName::Account(account).address().into(),
            None => RecordGroup::Accounts.prefix(),
        };
        let (first, first_id) = match request.start() {
            None => (Address::ZERO, Vec::new()),
            Some(start) => {
                parse_position(start).filter(|(at, _)| prefix.covers(at)).ok_or(ErrorKind::PagingInvalid)?
            }
        };
        let (mut orders, mut bytes, now_ms) = (Vec::new(), 0, self.state.block_time_ms()?);
        // The first account and order are always read, so that every page makes progress.
        let (began, mut has_advanced) = (Instant::now(), false);
        for found in ascending(ScannedState::Pinned(self.state), prefix, first..=*ALL_ADDRESSES.end()) {
            let (address, value) = found?;
            if has_advanced && began.elapsed() >= SEARCH_TIME {
                return Ok((orders, Some(position(address, b""))));
            }
            let mut account: Account = decode(&value)?;
            let owners = account.signers(|| coin(self.state))?;
            account.approvals.prune(&owners, now_ms);
            let is_wanted = self.owner.is_none_or(|owner| owners.terms.contains_key(&owner));
            for (tid, approvals) in account.approvals.pending.iter().filter(|_| is_wanted) {
                let id = tid.as_str().as_bytes();
                if address == first && id < &first_id[..] {
                    continue;
                }
                // An order can take the reading of a whole block.
                let is_late = has_advanced && began.elapsed() >= SEARCH_TIME;
                if is_late || orders.len() >= request.items || bytes > request.bytes {
                    return Ok((orders, Some(position(address, id))));
                }
                let pending =
                    PendingTransfer::find(&self.state, (account.id.into(), &owners), (tid, approvals))?;
                bytes += ORDER_BYTES + pending.call.as_ref().map_or(0, |call| call.payload.len());
                orders.push(pending_shape(self.state, &pending)?);
                has_advanced = true;
            }
            has_advanced = true;
        }
        Ok((orders, None))
    }
}

fn position(account: Address, id: &[u8]) -> String {
    format!("{account}-{}", HEXLOWER.encode(id))
}

fn parse_position(text: &str) -> Option<(Address, Vec<u8>)> {
    let (address, id) = text.split_once('-')?;
    Some((address.parse().ok()?, HEXLOWER.decode(id.as_bytes()).ok()?))
}
