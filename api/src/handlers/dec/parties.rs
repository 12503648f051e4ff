//! `/dec/accounts/{account}/records`: the stored records that name an account, for clients that decode records.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Base64, StateValue};
use txfamilies::dec::{AccountId, Coin, DecRecord, RecordGroup, RecordName};

use super::listing::Listing;
use super::records::{is_owner, parse_account, record};
use crate::http::call::Call;
use crate::http::error::ApiResult;
use crate::http::query::parse_prefix;
use crate::reading::record_index::{Search, Term};
use crate::reading::shared::ApiContext;

/// Items are left out, since their holder's holding counts them.
const GROUPS: [RecordGroup; 6] = [
    RecordGroup::Accounts,
    RecordGroup::Emissions,
    RecordGroup::Holdings,
    RecordGroup::Holds,
    RecordGroup::Targets,
    RecordGroup::Tokens,
];

/// `GET /dec/accounts/{account}/records`.
pub(crate) async fn records(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let party = parse_account(call.segment_before_last())?;
            let wanted = parse_prefix(call.query.get("address").unwrap_or_default())?;
            let listing = Listing::of(shared, &call)?;
            let start = listing.start(wanted)?;
            let mut searches = Vec::from_iter(GROUPS.into_iter().filter_map(|group| {
                // Of two prefixes that overlap, the longer sorts last.
                let overlaps = wanted.covers_all_of(&group.prefix()) || group.prefix().covers_all_of(&wanted);
                let term = if group == RecordGroup::Emissions { Term::Pending } else { Term::Party(party) };
                overlaps.then(|| Search { group, prefix: wanted.max(group.prefix()), term: Some(term) })
            }));
            searches.sort_by_key(|search| search.prefix);
            let candidates = searches
                .into_iter()
                .flat_map(|search| shared.record_index.candidates(listing.state, search, start));
            let coin: Option<Coin> = record(listing.state, &RecordName::Coin)?;
            listing.respond_with(
                candidates,
                |record| coin.as_ref().is_some_and(|coin| names(record, party, coin)),
                |found| Ok(StateValue { address: found.address, data: Base64(found.value) }),
            )
        })
        .await
}

fn names(record: &DecRecord, party: AccountId, coin: &Coin) -> bool {
    match record {
        DecRecord::Account(account) => account.id == party || is_owner(party, account, coin),
        DecRecord::PayoutApprovals(payout) => payout.approvals.pending.values().any(|pending| {
            coin.issuers.terms.contains_key(&party) || pending.approved_by.contains_key(&party)
        }),
        other => Term::of(other).contains(&Term::Party(party)),
    }
}
