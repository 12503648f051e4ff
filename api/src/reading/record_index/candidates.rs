//! Iterates over the records that may belong to a list, in the order of their addresses.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use ledger::reader::ReadError;
use ledger_types::{Address, AddressPrefix};
use txfamilies::dec::{Coin, DecRecord, RecordGroup, RecordName, Violation};

use super::{RecordIndex, Source, Term};
use crate::http::paging::Listed;
use crate::reading::committed::StateAtHeight;
use crate::reading::scan::{ScannedState, addresses_under, adjacent, ascending};

/// How many addresses are taken from the index at a time.
const ADDRESSES: usize = 128;

/// The records among which a list is found.
pub(crate) struct Search {
    pub(crate) group: RecordGroup,
    /// The group's prefix, or a longer one.
    pub(crate) prefix: AddressPrefix,
    /// A term that all records of the list have. Without one, all records under the prefix are read.
    pub(crate) term: Option<Term>,
}

impl Search {
    pub(crate) fn by(group: RecordGroup, term: Option<Term>) -> Self {
        Self { group, prefix: group.prefix(), term }
    }

    pub(crate) fn under(group: RecordGroup, prefix: AddressPrefix) -> Self {
        Self { group, prefix, term: None }
    }
}

/// An address that a list has examined. One without a record is returned too, so that the caller can limit its time.
pub(crate) struct Candidate {
    pub(crate) address: Address,
    pub(crate) record: Option<DecRecord>,
    /// The record as it is stored.
    pub(crate) value: Bytes,
}

impl Candidate {
    fn decode(address: Address, value: Option<Bytes>) -> Result<Self, ReadError> {
        let record = value.as_deref().map(DecRecord::decode).transpose().map_err(damaged)?;
        Ok(Self { address, record, value: value.unwrap_or_default() })
    }
}

impl Listed for Candidate {
    fn position(&self) -> String {
        self.address.to_string()
    }

    fn content_bytes(&self) -> usize {
        Address::LEN + self.value.len()
    }
}

impl RecordIndex {
    /// All records from the address `start` on that the search means, and possibly others. Ends after an error.
    pub(crate) fn candidates<'a>(
        self: &'a Arc<Self>,
        state: StateAtHeight<'a>,
        search: Search,
        start: Address,
    ) -> impl Iterator<Item = Result<Candidate, ReadError>> + use<'a> {
        if search.term.is_some() {
            self.prepare(Source::Records(search.group), state.height);
        }
        let addresses = addresses_under(search.prefix);
        let rest = Some(start.max(*addresses.start())).filter(|first| addresses.contains(first));
        let mut cursor =
            Cursor { index: self, state, search, proposed: BTreeSet::new(), rest, is_scanning: false };
        std::iter::from_fn(move || {
            cursor.next().inspect_err(|_| (cursor.proposed, cursor.rest) = Default::default()).transpose()
        })
    }
}

struct Cursor<'a> {
    index: &'a RecordIndex,
    state: StateAtHeight<'a>,
    search: Search,
    /// The addresses below `rest` that are still to be read.
    proposed: BTreeSet<Address>,
    rest: Option<Address>,
    /// Whether the rest of this page is read without the index.
    is_scanning: bool,
}

impl Cursor<'_> {
    fn next(&mut self) -> Result<Option<Candidate>, ReadError> {
        if self.proposed.is_empty() && (self.is_scanning || !self.propose()?) {
            self.is_scanning = true;
            return self.scan();
        }
        let Some(address) = self.proposed.pop_first() else { return Ok(None) };
        self.index.metrics.from_index.inc();
        let StateAtHeight { reader, height } = self.state;
        let candidate = Candidate::decode(address, reader.proven_state(&address, height)?)?;
        if let Some(term) = &self.search.term
            && !candidate.record.as_ref().is_some_and(|record| Term::of(record).contains(term))
        {
            self.index.report_absent(term, address, height);
        }
        Ok(Some(candidate))
    }

    /// Takes the next addresses from the index. Returns whether the index could serve the list.
    fn propose(&mut self) -> Result<bool, ReadError> {
        let Search { group, prefix, term } = &self.search;
        let (Some(term), Some(first)) = (term, self.rest) else { return Ok(false) };
        let range = first..=*addresses_under(*prefix).end();
        let Some(addresses) = self.index.addresses((*group, term), &range, self.state.height, ADDRESSES)
        else {
            return Ok(false);
        };
        let last = addresses.get(ADDRESSES - 1).copied();
        self.rest = last.and_then(|last| adjacent(&last, u8::overflowing_add));
        self.proposed.extend(addresses);
        let covered = first..=last.unwrap_or(*range.end());
        let unindexed = self.unindexed_accounts(term)?;
        self.proposed.extend(unindexed.into_iter().filter(|address| covered.contains(address)));
        Ok(true)
    }

    /// The accounts that an owner may have without an entry in the index: its own, and the consortium's.
    fn unindexed_accounts(&self, term: &Term) -> Result<Vec<Address>, ReadError> {
        let Some(owner) = term.account().filter(|_| self.search.group == RecordGroup::Accounts) else {
            return Ok(Vec::new());
        };
        let coin = self.state.reader.proven_state(&RecordName::Coin.address(), self.state.height)?;
        let coin = coin.map(|value| DecRecord::decode_as::<Coin>(&value)).transpose().map_err(damaged)?;
        let accounts = [owner].into_iter().chain(coin.map(|coin| coin.charter.consortium));
        Ok(accounts.map(|account| RecordName::Account(account).address()).collect())
    }

    fn scan(&mut self) -> Result<Option<Candidate>, ReadError> {
        let (Some(first), prefix) = (self.rest.take(), self.search.prefix) else { return Ok(None) };
        let range = first..=*addresses_under(prefix).end();
        let Some(found) = ascending(ScannedState::Pinned(self.state), prefix, range).next() else {
            return Ok(None);
        };
        let (address, value) = found?;
        if self.search.term.is_some() {
            self.index.metrics.searched.inc();
        }
        self.rest = adjacent(&address, u8::overflowing_add).filter(|next| prefix.covers(next));
        Candidate::decode(address, Some(value)).map(Some)
    }
}

fn damaged(violation: Violation) -> ReadError {
    ReadError::damaged("state", "of the dec family", violation)
}
