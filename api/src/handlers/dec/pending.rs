//! `/dec/pending`: the orders that await approval.
//!
//! Approvals are in their accounts, under every protocol. So the list reads one account, or those that the index
//! proposes.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::State;
use data_encoding::HEXLOWER;
use dgt_api_types::PendingOrder;
use ledger_types::Address;
use txfamilies::dec::{AccountId, DecRecord, PendingTransfer, RecordGroup, RecordName};

use super::listing::account_parameter;
use super::orders::pending_shape;
use super::records::coin;
use super::signers;
use crate::http::call::Call;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Page, SEARCH_TIME};
use crate::http::query::PageRequest;
use crate::reading::committed::StateAtHeight;
use crate::reading::record_index::{Candidate, Search, Term};
use crate::reading::shared::ApiContext;

/// The approximate size of an order without its call.
const ORDER_BYTES: usize = 1_200;

/// `GET /dec/pending`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let [account, owner] = ["account", "owner"].map(|name| account_parameter(&call, name));
            let (pin, state) = shared.state_at(call.query.head()?)?;
            let wanted =
                WantedOrders { shared, state, account: account?, owner: owner?, id: call.query.get("id") };
            let (orders, next) = wanted.page(&request)?;
            Page::of(orders, next, &request).respond(&call.percent_encoded(), &request, pin.id, Ok)
        })
        .await
}

struct WantedOrders<'a> {
    shared: &'a ApiContext,
    state: StateAtHeight<'a>,
    account: Option<AccountId>,
    owner: Option<AccountId>,
    id: Option<&'a str>,
}

impl WantedOrders<'_> {
    /// Also returns the position of the next page. It names a transfer id, so approvals between two pages skip nothing.
    fn page(&self, request: &PageRequest) -> ApiResult<(Vec<PendingOrder>, Option<String>)> {
        let group = RecordGroup::Accounts;
        let search = match self.account {
            Some(account) => Search::under(group, RecordName::Account(account).address().into()),
            None => Search::by(group, Some(self.owner.map_or(Term::Pending, Term::PendingFor))),
        };
        let prefix = search.prefix;
        let (first, first_id) = match request.start() {
            None => (Address::ZERO, Vec::new()),
            Some(start) => {
                parse_position(start).filter(|(at, _)| prefix.covers(at)).ok_or(ErrorKind::PagingInvalid)?
            }
        };
        let (mut orders, mut bytes, now_ms) = (Vec::new(), 0, self.state.block_time_ms()?);
        let candidates = self.shared.record_index.candidates(self.state, search, first);
        // The first account and order are always read, so that every page makes progress.
        let (began, mut has_advanced) = (Instant::now(), false);
        for found in candidates {
            let Candidate { address, record, .. } = found?;
            if has_advanced && began.elapsed() >= SEARCH_TIME {
                return Ok((orders, Some(position(address, b""))));
            }
            let Some(DecRecord::Account(mut account)) = record else {
                has_advanced = true;
                continue;
            };
            let owners = account.signers(|| coin(self.state))?;
            account.approvals.prune(&owners, now_ms);
            let is_wanted = self.owner.is_none_or(|owner| owners.terms.contains_key(&owner));
            for (tid, approvals) in account.approvals.pending.iter().filter(|_| is_wanted) {
                let id = tid.as_str().as_bytes();
                if (address == first && id < &first_id[..])
                    || self.id.is_some_and(|wanted| wanted != tid.as_str())
                {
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
                let signers = signers::of_pending(
                    self.shared,
                    self.state,
                    (account.id, &pending),
                    signers::deadline(),
                )?;
                orders.push(PendingOrder { signers, ..pending_shape(self.state, &pending)? });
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
