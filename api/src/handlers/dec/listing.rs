//! Pages of the records that a [`Search`] finds.

use ledger::reader::ReadError;
use ledger_types::{Address, AddressPrefix, BlockId};
use serde::Serialize;
use txfamilies::dec::{AccountId, DecRecord, RecordKind, Violation};

use super::records::{damaged, parse_account};
use crate::http::call::Call;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{ListFilter, Page, SEARCH_TIME};
use crate::http::query::PageRequest;
use crate::reading::committed::StateAtHeight;
use crate::reading::record_index::{Candidate, Search};
use crate::reading::shared::ApiContext;

/// A request for one page of a list.
pub(super) struct Listing<'a> {
    shared: &'a ApiContext,
    call: &'a Call,
    request: PageRequest,
    head: BlockId,
    pub(super) state: StateAtHeight<'a>,
}

impl<'a> Listing<'a> {
    pub(super) fn of(shared: &'a ApiContext, call: &'a Call) -> ApiResult<Self> {
        let request = call.query.page(&shared.limits)?;
        let (pin, state) = shared.state_at(call.query.head()?)?;
        Ok(Self { shared, call, request, head: pin.id, state })
    }

    /// Responds with the records that `is_wanted` accepts. All of them must have the search's term.
    pub(super) fn respond<T: RecordKind, S: Serialize>(
        &self,
        search: Search,
        is_wanted: impl Fn(&T) -> bool,
        shape: impl Fn(&T) -> ApiResult<S>,
    ) -> ApiResult {
        let start = self.start(search.prefix)?;
        let candidates = self.shared.record_index.candidates(self.state, search, start);
        // A record of another kind is kept, so that the response reports the damage.
        let accepts = |record: &DecRecord| T::of(record).is_none_or(&is_wanted);
        self.respond_with(candidates, accepts, |candidate| {
            shape(candidate.record.as_ref().and_then(T::of).ok_or_else(|| damaged(Violation::Unreadable))?)
        })
    }

    pub(super) fn respond_with<S: Serialize>(
        &self,
        candidates: impl Iterator<Item = Result<Candidate, ReadError>>,
        is_wanted: impl Fn(&DecRecord) -> bool,
        shape: impl FnMut(Candidate) -> ApiResult<S>,
    ) -> ApiResult {
        let accepts = |candidate: &Candidate| candidate.record.as_ref().is_some_and(&is_wanted);
        let filter = ListFilter { accepts: &accepts, time_limit: SEARCH_TIME };
        let page = Page::select(candidates, &self.request, Some(&filter))?;
        // An item's name may contain any text.
        page.respond(&self.call.percent_encoded(), &self.request, self.head, shape)
    }

    /// The address at which the page begins. No record needs to be there, so a list can go on at a newer block.
    pub(super) fn start(&self, prefix: AddressPrefix) -> Result<Address, ErrorKind> {
        let Some(text) = self.request.start() else { return Ok(Address::ZERO) };
        text.parse().ok().filter(|start| prefix.covers(start)).ok_or(ErrorKind::PagingInvalid)
    }
}

/// The account in a query parameter.
pub(super) fn account_parameter(call: &Call, name: &str) -> Result<Option<AccountId>, ErrorKind> {
    call.query.get(name).map(parse_account).transpose()
}
